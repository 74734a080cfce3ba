# SPDX-License-Identifier: GPL-2.0-only
"""Verify that each style check detects an error that is injected into a copy of the project."""

import shutil

import pytest

import support
from style import test_compilers, test_documentation, test_layers, test_netlink, test_sources

pytestmark = pytest.mark.release

SPEC = 'Documentation/netlink/specs/vcs.yaml'
HIGH_LAYER = {'vcs/admin/high.h': 'int high(void);', 'vcs/admin/high.c': 'int high(void)\n{\n}'}


def module_files(code):
    return {'Kbuild': 'obj-m += bad.o',
            'bad.c': f'#include <linux/module.h>\n{code}\nMODULE_LICENSE("GPL");'}


@pytest.fixture
def plant_files(tmp_path):
    """Return a function that writes files into a copy of the project and returns that copy.

    In the copy, git tracks only the written files, so the checks examine nothing else.
    """
    tree = shutil.copytree(support.TOP, tmp_path / 'tree', symlinks=True,
                           ignore=shutil.ignore_patterns('.git', 'build'))
    support.run('git', 'init', cwd=tree)

    def write(files):
        for name, text in files.items():
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            (tree / name).write_text(text + '\n')
        support.run('git', 'add', *files, cwd=tree)
        return tree
    return write


ERRORS = [
    (test_sources.test_files_have_spdx_identifier, {'notes.rst': 'Notes'}, 'notes.rst:1: no SPDX'),
    (test_sources.test_no_todo_markers, {'notes.rst': 'fixme'.upper()}, 'notes.rst:1: FIX'),
    (test_sources.test_no_retired_terms, {'bad.c': 'int dlm_ros' + 'ter_size;'},
     'use: member list'),
    (test_sources.test_no_retired_terms, {'bad.c': '/* The decision\n * log */'},
     'use: cluster log'),
    (test_sources.test_shell_scripts_pass_shellcheck, {'bad.sh': 'if true; do'}, 'syntax error'),
    (test_sources.test_shell_scripts_pass_shellcheck, {'bad': '#!/bin/bash\nrm -rf "$nothing"/'},
     'SC2154'),
    (test_sources.test_maintainers_patterns_match_files, {'MAINTAINERS': 'F:\tmodules/'},
     'no file matches modules/'),
    (test_sources.test_python_has_no_warnings, {'bad.py': 'def f(:'}, 'bad.py:1:'),
    (test_sources.test_python_has_no_warnings, {'bad.py': 'print(typo)'}, 'undefined name'),
    (test_sources.test_python_has_no_warnings, {'bad.py': r'print("\d")'}, 'invalid escape'),
    (test_sources.test_sources_pass_checkpatch, {'tools/bad.c': 'int a; \t'},
     'TRAILING_WHITESPACE'),
    (test_sources.test_kernel_doc_is_valid,
     {'include/bad.h': '/**\n * bad() - takes a number\n */\nint bad(int b);'}, 'not described'),
    (test_sources.test_exports_are_gpl_and_documented, {'bad.c': 'EXPORT_SYMBOL(bad);'},
     'use EXPORT_SYMBOL_GPL'),
    (test_sources.test_exports_are_gpl_and_documented, {'bad.c': 'EXPORT_SYMBOL_GPL(bad);'},
     'bad is exported without kernel-doc'),
    (test_sources.test_consumer_api_is_small,
     {'include/linux/vcs.h': 'const struct vcs_view *vcs_f(void);\n' * 13}, '13 functions'),
    (test_sources.test_consumer_api_is_small,
     {'include/linux/vcs.h': '\tvoid (*f)(void);\n' * 7}, '7 callbacks'),
    (test_documentation.test_manual_builds_without_warnings,
     {'Documentation/bad.rst': ':c:func:`vcs_bad`'}, 'target not found: vcs_bad'),
    (test_documentation.test_prose_is_wrapped, {'bad.rst': 'Run::\n\n\tls\n\n' + 'text ' * 17},
     'bad.rst:5: longer than'),
    (test_documentation.test_documentation_paths_exist, {'bad.c': '/* Documentation/bad/ */'},
     'Documentation/bad/ does not exist'),
    (test_documentation.test_mentioned_pages_exist, {'bad.c': '/* api/safety.rst */'},
     'no page api/safety.rst'),
    (test_layers.test_no_upward_dependencies,
     {**HIGH_LAYER, 'vcs/core/low.c': '#include "admin/high.h"'},
     'low.c:1: includes vcs/admin/high.h'),
    (test_layers.test_no_upward_dependencies,
     {**HIGH_LAYER, 'vcs/core/low.c': 'int low(void)\n{\n\thigh();\n}'},
     'low.c:3: calls high'),
    (test_layers.test_no_upward_dependencies,
     {**HIGH_LAYER, 'vcs/admin/other.h': 'int high(void);'},
     'is in vcs/admin/high.c'),
    (test_layers.test_no_upward_dependencies,
     {'tools/vcsctl/model/low.c': '#include "vcsctl/commands/high.h"',
      'tools/vcsctl/commands/high.h': ''},
     'low.c:1: includes tools/vcsctl/commands/high.h'),
    (test_layers.test_no_upward_dependencies,
     {'tools/lib/disk/low.c': 'int low(void)\n{\n\thigh();\n}',
      'tools/lib/fence/high.c': 'int high(void)\n{\n}'},
     'low.c:3: calls high'),
    (test_layers.test_tools_do_not_include_each_other,
     {'tools/one/one.c': '#include "two/two.h"', 'tools/two/two.h': ''},
     'includes tools/two/two.h'),
    (test_compilers.test_modules_pass_gcc_and_sparse, module_files('int bad(void) { return 1; }'),
     'no previous prototype'),
    (test_compilers.test_modules_pass_gcc_and_sparse,
     module_files('static __maybe_unused __le32 bad(u32 a) { return a; }'),
     'incorrect type in return'),
    (test_compilers.test_userspace_has_no_clang_warnings,
     {'tools/bad.c': 'int main(void) { int unused; return 0; }'}, 'unused variable'),
    (test_netlink.test_generated_code_is_current,
     {'tools/libvcs/names.c': ''.join(
         f'\t/* Generated by scripts/netlink-generate from attribute set "{name}". '
         'Do not edit. */\n\n' for name in ('vcs', 'bridge', 'node'))},
     'names.c: differs'),
]


@pytest.mark.parametrize('index', range(len(ERRORS)), ids=[row[2] for row in ERRORS])
def test_planted_error_is_found(plant_files, index):
    check, files, message = ERRORS[index]
    with pytest.raises(pytest.fail.Exception, match=message):
        check(tree=plant_files(files))


def edited_spec(old, new):
    text = (support.TOP / SPEC).read_text()
    assert old in text
    return {SPEC: text.replace(old, new, 1)}


@pytest.mark.parametrize('old, new, message', [
    ('value: 31', 'value: 30', 'linux/vcs.h: differs'),
    ('name: leave\n      doc', 'name: put\n      doc', 'genl_ops.c: differs'),
    ('- cluster\n            - force', '- key', 'genl_policy.c: differs'),
    ('\nprotocol:', '\nunknown: 1\nprotocol:', "Failed validating 'additionalProperties'"),
])
def test_netlink_spec_mismatch_is_detected(plant_files, old, new, message):
    with pytest.raises(pytest.fail.Exception, match=message):
        test_netlink.test_generated_code_is_current(plant_files(edited_spec(old, new)))


def test_missing_admin_perm_is_detected(plant_files):
    with pytest.raises(pytest.fail.Exception, match='join is not a get, but lacks admin-perm'):
        test_netlink.test_only_get_commands_are_unprivileged(
            plant_files(edited_spec('flags: [admin-perm]', 'flags: []')))
