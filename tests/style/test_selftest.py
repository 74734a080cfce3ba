# SPDX-License-Identifier: GPL-2.0-only
"""Every style check can fail: each error is planted in a copy of the project."""

import shutil

import pytest

import support
from style import test_compilers, test_layers, test_netlink, test_sources

pytestmark = pytest.mark.release

SPEC = 'Documentation/netlink/specs/vcs.yaml'
HIGH_LAYER = {'vcs/admin/high.h': 'int high(void);', 'vcs/admin/high.c': 'int high(void)\n{\n}'}


def module(code):
    return {'Kbuild': 'obj-m += bad.o',
            'bad.c': f'#include <linux/module.h>\n{code}\nMODULE_LICENSE("GPL");'}


@pytest.fixture
def plant(tmp_path):
    """Return a function that writes files to a copy in which git tracks only these."""
    tree = shutil.copytree(support.TOP, tmp_path / 'tree', symlinks=True,
                           ignore=shutil.ignore_patterns('.git', 'build'))
    support.run('git', 'init', cwd=tree)

    def write(files):
        for name, text in files.items():
            (tree / name).write_text(text + '\n')
        support.run('git', 'add', *files, cwd=tree)
        return tree
    return write


ERRORS = [
    (test_sources.test_spdx, {'notes.rst': 'Notes'}, 'notes.rst:1: no SPDX'),
    (test_sources.test_no_unfinished_work, {'notes.rst': 'fixme'.upper()}, 'notes.rst:1: FIX'),
    (test_sources.test_vocabulary, {'bad.c': 'int dlm_ros' + 'ter_size;'}, 'use: member list'),
    (test_sources.test_vocabulary, {'bad.c': '/* The decision\n * log */'}, 'use: cluster log'),
    (test_sources.test_shell, {'bad.sh': 'if true; do'}, 'syntax error'),
    (test_sources.test_shell, {'bad': '#!/bin/bash\nrm -rf "$nothing"/'}, 'SC2154'),
    (test_sources.test_maintainers_patterns_match_files, {'MAINTAINERS': 'F:\tmodules/'},
     'no file matches modules/'),
    (test_sources.test_python, {'bad.py': 'def f(:'}, 'bad.py:1:'),
    (test_sources.test_python, {'bad.py': 'print(typo)'}, 'undefined name'),
    (test_sources.test_python, {'bad.py': r'print("\d")'}, 'invalid escape'),
    (test_sources.test_checkpatch, {'tools/bad.c': 'int a; \t'}, 'TRAILING_WHITESPACE'),
    (test_sources.test_kernel_doc,
     {'include/bad.h': '/**\n * bad() - takes a number\n */\nint bad(int b);'}, 'not described'),
    (test_sources.test_exports_are_gpl_and_documented, {'bad.c': 'EXPORT_SYMBOL(bad);'},
     'use EXPORT_SYMBOL_GPL'),
    (test_sources.test_exports_are_gpl_and_documented, {'bad.c': 'EXPORT_SYMBOL_GPL(bad);'},
     'bad is exported without kernel-doc'),
    (test_layers.test_layers, {**HIGH_LAYER, 'vcs/core/low.c': '#include "admin/high.h"'},
     'low.c:1: includes vcs/admin/high.h'),
    (test_layers.test_layers, {**HIGH_LAYER, 'vcs/core/low.c': 'int low(void)\n{\n\thigh();\n}'},
     'low.c:3: calls high'),
    (test_layers.test_layers, {**HIGH_LAYER, 'vcs/admin/other.h': 'int high(void);'},
     'is in vcs/admin/high.c'),
    (test_layers.test_tools_are_independent,
     {'tools/one/one.c': '#include "two/two.h"', 'tools/two/two.h': ''},
     'includes tools/two/two.h'),
    (test_compilers.test_modules_with_gcc_and_sparse, module('int bad(void) { return 1; }'),
     'no previous prototype'),
    (test_compilers.test_modules_with_gcc_and_sparse,
     module('static __maybe_unused __le32 bad(u32 a) { return a; }'), 'incorrect type in return'),
    (test_compilers.test_userspace_with_clang,
     {'tools/bad.c': 'int main(void) { int unused; return 0; }'}, 'unused variable'),
    (test_netlink.test_generated_code_is_current,
     {'tools/libvcs/names.c': ''.join(
         f'\t/* scripts/netlink-generate: the set "{name}" of {spec}.yaml */\n\n' for name, spec in
         (('vcs', 'vcs'), ('bridge', 'vcs_userbridge'), ('node', 'vcs_userbridge')))},
     'names.c: differs'),
]


@pytest.mark.parametrize('index', range(len(ERRORS)), ids=[row[2] for row in ERRORS])
def test_planted_error_is_found(plant, index):
    check, files, message = ERRORS[index]
    with pytest.raises(pytest.fail.Exception, match=message):
        check(tree=plant(files))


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
def test_spec_that_differs_from_the_code_is_found(plant, old, new, message):
    with pytest.raises(pytest.fail.Exception, match=message):
        test_netlink.test_generated_code_is_current(plant(edited_spec(old, new)))


def test_unprivileged_command_is_found(plant):
    with pytest.raises(pytest.fail.Exception, match='join is not a get, but lacks admin-perm'):
        test_netlink.test_only_get_commands_are_unprivileged(
            plant(edited_spec('flags: [admin-perm]', 'flags: []')))
