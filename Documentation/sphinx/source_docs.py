# SPDX-License-Identifier: GPL-2.0-only
"""Sphinx directives for documentation that is kept outside the manual's pages.

.. kernel-doc:: FILE    renders the kernel-doc comments of a C file
.. sysfs-abi:: FILE     renders a file in the format of the kernel's ABI directory
.. wait-causes:: FILE   renders vcsctl's table of wait causes

FILE is relative to the top of the source tree.
"""

import glob
import os
import pathlib
import re
import subprocess

from docutils import nodes
from docutils.statemachine import StringList
from sphinx.util.docutils import SphinxDirective, switch_source_input
from sphinx.util.nodes import nested_parse_with_titles

import wait_causes

# Debian's linux-kbuild packages, which the kernel headers depend on, contain the script.
KERNEL_DOC = '/usr/lib/linux-kbuild-*/scripts/kernel-doc'

PAGE_PATH = re.compile(r'\bDocumentation(/[\w/-]+)\.rst\b')
# The first alternative consumes inline literals and roles, which must stay as they are.
API_NAME = re.compile(r'`+[^`]*`+|\b(?P<function>vcs_\w+)\(\)|'
                      r'\b(?P<kind>struct|enum) (?P<type>vcs_\w+)\b')


class SourceDirective(SphinxDirective):
    """Subclasses implement convert(path), which yields (line number, line of reStructuredText)."""

    required_arguments = 1

    def run(self):
        path = pathlib.Path(self.env.srcdir).parent / self.arguments[0]
        self.env.note_dependency(str(path))
        content = StringList()
        for number, line in self.convert(path):
            content.append(PAGE_PATH.sub(r':doc:`\1`', line), str(path), number)
        parent = nodes.section()
        with switch_source_input(self.state, content):
            nested_parse_with_titles(self.state, content, parent)
        return parent.children


class KernelDoc(SourceDirective):
    def find_script(self):
        """Return $KERNEL_DOC, or else the kernel-doc script of the newest installed kernel."""
        scripts = sorted(glob.glob(os.environ.get('KERNEL_DOC', KERNEL_DOC)),
                         key=lambda name: [int(number) for number in re.findall(r'\d+', name)])
        if not scripts:
            raise self.severe('kernel-doc is missing: run scripts/deps htmldocs, or set KERNEL_DOC')
        return scripts[-1]

    def convert(self, path):
        # Without -sphinx-version, the script would run sphinx-build to choose its markup.
        result = subprocess.run(
            [self.find_script(), '-rst', '-enable-lineno', '-sphinx-version', '5.3.0', path],
            capture_output=True, text=True, check=False)
        if result.returncode:
            raise self.severe(f'kernel-doc failed: {result.stderr}')
        declared = set(re.findall(r'^\.\. c:(?:struct|enum):: (\w+)', result.stdout, re.MULTILINE))
        # Sphinx does not let a structure share its name with a function, so qualify such a name.
        functions = re.findall(r'^\.\. c:function:: .*?(\w+) ?\(', result.stdout, re.MULTILINE)
        targets = {name: f'tag.{name}' if name in functions else name for name in declared}

        def link(match):
            if match['function']:
                return f':c:func:`{match["function"]}`'
            if match['type'] in declared:
                return f':c:{match["kind"]}:`{match[0]} <{targets[match["type"]]}>`'
            return match[0]

        number, in_definition, qualified = 0, False, False
        for line in result.stdout.splitlines():
            if marker := re.fullmatch(r'\.\. LINENO (\d+)', line):
                number = int(marker[1]) - 1
                continue
            if heading := re.match(r'\s*\*\*(Definition|Members)\*\*', line):
                in_definition = heading[1] == 'Definition'
            is_code = in_definition or line.startswith('.. c:')
            if line.startswith('.. c:'):
                if qualified:
                    yield from ((number, '.. c:namespace-pop::'), (number, ''))
                if qualified := '.' in targets.get(line.split()[-1], ''):
                    yield from ((number, '.. c:namespace-push:: tag'), (number, ''))
            yield number, line if is_code else API_NAME.sub(link, line)


def escape(text):
    return re.sub(r'([*`|\\]|_(?!\w))', r'\\\1', text)


def format_abi_paragraph(paragraph):
    """Convert a paragraph to reStructuredText. Two tab-separated columns become a table."""
    if '\t' not in paragraph:
        return escape(paragraph)
    rows = re.findall(r'^ *([^\t\n]+)\t+(.*(?:\n\t.*)*)', paragraph, re.MULTILINE)
    return '.. list-table::\n   :widths: 1 3\n\n' + ''.join(
        f'   * - ``{name}``\n     - {escape(" ".join(text.split()))}\n' for name, text in rows)


class SysfsAbi(SourceDirective):
    def convert(self, path):
        text = path.read_text()
        for entry in re.finditer(r'((?:^What:.*\n)+)(?:.*\n)*?Description:\n((?:\t.*\n|\n)+)', text,
                                 re.MULTILINE):
            files = re.findall(r'What:\s*(\S+)', entry[1])
            description = re.sub(r'^\t\t', '', entry[2], flags=re.MULTILINE).strip('\n')
            body = '\n\n'.join(map(format_abi_paragraph, description.split('\n\n')))
            # Several files of one directory are written as DIRECTORY/{A, B}.
            term = files[0] if len(files) == 1 else '%s/{%s}' % (
                os.path.dirname(files[0]), ', '.join(map(os.path.basename, files)))
            number = text.count('\n', 0, entry.start())
            for line in f'``{term}``', *(f'   {line}' for line in body.splitlines()), '':
                yield number, line


class WaitCauses(SourceDirective):
    def convert(self, path):
        def sentence(text):
            text = text.replace('{node}', 'node N').replace('{arg}', 'N')
            if not text.startswith('vcs-'):
                text = text[:1].upper() + text[1:]
            return re.sub('"(.*?)"', r'``\1``', text) + '.' * bool(text)

        for number, pattern, kind, meaning, remedy in wait_causes.read_rows(path):
            fault = ' (a fault)' * (kind == 'WAIT_FAULT')
            for line in f'``{pattern}``{fault}', f'   {sentence(meaning)} {sentence(remedy)}', '':
                yield number, line


def setup(app):
    app.add_directive('kernel-doc', KernelDoc)
    app.add_directive('sysfs-abi', SysfsAbi)
    app.add_directive('wait-causes', WaitCauses)
    return {'parallel_read_safe': True}
