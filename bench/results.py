# SPDX-License-Identifier: GPL-2.0-only
"""Benchmark results, and their tables in Documentation/reference/performance.rst."""

import json
import re
import typing

import support

DIRECTORY = support.BUILD / 'bench'
DOCUMENT = support.TOP / 'Documentation/reference/performance.rst'


class Part(typing.NamedTuple):
    """One benchmark. measure(options) yields its results, and report(results) formats them."""

    summary: str
    measure: typing.Callable
    report: typing.Callable
    chart: typing.Callable = None


def load(part):
    path = DIRECTORY / f'{part}.json'
    return [json.loads(line) for line in path.read_text().splitlines()] if path.exists() else []


def format_range(numbers):
    """Return "3" if all numbers are 3, or a range such as "1 to 3"."""
    return ' to '.join(map(str, sorted({min(numbers), max(numbers)})))


def rst_table(headings, rows):
    """Return a simple table in reStructuredText."""
    rows = [headings, *rows]
    widths = [max(map(len, column)) for column in zip(*rows)]
    rule = '  '.join('=' * width for width in widths)
    head, *body = ['  '.join(map(str.ljust, row, widths)).rstrip() for row in rows]
    return '\n'.join((rule, head, rule, *body, rule)) + '\n'


def update_document(part, text):
    """Replace the generated section for a benchmark, if the document has such a section."""
    begin, end = f'.. generated from build/bench/{part}.json\n', '.. end of generated text\n'
    DOCUMENT.write_text(re.sub(f'{re.escape(begin)}.*?{re.escape(end)}',
                               lambda _: f'{begin}\n{text}\n{end}',
                               DOCUMENT.read_text(), flags=re.DOTALL))
