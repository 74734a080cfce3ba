# SPDX-License-Identifier: GPL-2.0-only
"""Read the table of wait causes from the source of vcsctl."""

import re

STRING = r'"(?:[^"\\]|\\.)*"'


def read_rows(path):
    """Yield the line number, pattern, kind, meaning and remedy of each row."""
    text = path.read_text()
    macros = dict(re.findall(rf'^#define (\w+)[\s\\]+({STRING})', text, re.MULTILINE))
    probe = (path.parents[2] / 'lib/net/tcp_probe.h').read_text()
    macros['REACH_PORT_TEXT'] = '"%s"' % re.search(r'#define REACH_PORT\s+(\d+)', probe)[1]

    def evaluate(expression):
        return ''.join(macros.get(token, token)[1:-1].replace('\\"', '"')
                       for token in re.findall(rf'{STRING}|\w+', expression))

    value = rf'((?:\s*(?:{STRING}|[A-Z_]+\b))+)'
    for row in re.finditer(rf'^\t\{{ "([^"]+)", (\w+),{value},{value}\s*\}}', text, re.MULTILINE):
        yield text.count('\n', 0, row.start()), row[1], row[2], evaluate(row[3]), evaluate(row[4])
