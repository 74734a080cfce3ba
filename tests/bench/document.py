# SPDX-License-Identifier: GPL-2.0-only
"""Results of benchmarks: where they are, and how they come into Documentation/performance.rst."""

import json
import pathlib
import re

TOP = pathlib.Path(__file__).resolve().parents[2]
RESULTS = TOP / 'build' / 'bench'
DOCUMENT = TOP / 'Documentation' / 'performance.rst'


def rows(part):
    path = RESULTS / f'{part}.json'
    return [json.loads(line) for line in path.read_text().splitlines()] \
        if path.exists() else []


def grid(heads, lines):
    """A simple table of reStructuredText."""
    lines = [heads, *lines]
    widths = [max(len(line[column]) for line in lines) for column in range(len(heads))]
    rule = '  '.join('=' * width for width in widths)
    body = ['  '.join(cell.ljust(width) for cell, width in zip(line, widths)).rstrip()
            for line in lines]
    return '\n'.join((rule, body[0], rule, *body[1:], rule)) + '\n'


def replace(part, text):
    """What the document has of this part."""
    begin, end = f'.. made of build/bench/{part}.json\n', '.. end of that\n'
    DOCUMENT.write_text(re.sub(f'{re.escape(begin)}.*?{re.escape(end)}',
                               lambda _: f'{begin}\n{text}\n{end}',
                               DOCUMENT.read_text(), flags=re.DOTALL))
