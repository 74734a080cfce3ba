# SPDX-License-Identifier: GPL-2.0-only
"""Benchmark results, and their tables in Documentation/reference/performance.rst."""

import json
import re
import statistics
import textwrap
import typing

import support

DIRECTORY = support.BUILD / 'bench'
DOCUMENT = support.TOP / 'Documentation/reference/performance.rst'
# The fields of a result that describe the machine.
CONDITIONS = 'kernel', 'accelerator', 'host_cpus', 'host_load'


class Part(typing.NamedTuple):
    """One benchmark. measure(options) yields its results, and report(results) formats them."""

    summary: str
    measure: typing.Callable
    report: typing.Callable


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


def format_median(spec):
    return lambda values: format(statistics.median(values), spec)


def comparison_table(heading, rows, format_cell, ratio=False):
    """Return a table with a line for each "case" and a column for each "stack" of the results.

    format_cell gets the values of all rounds. The ratio is that of the first two stacks' medians.
    """
    stacks = list(dict.fromkeys(row['stack'] for row in rows))
    cases = {}
    for row in rows:
        cases.setdefault(row['case'], {stack: [] for stack in stacks})[row['stack']].append(
            row['value'])
    lines = []
    for case, cells in cases.items():
        lines.append([case, *(format_cell(values) if values else '' for values in cells.values())])
        if ratio:
            medians = [statistics.median(values) for values in cells.values() if values]
            lines[-1].append(f'{medians[0] / medians[1]:.2f}' if len(medians) > 1 else '')
    return rst_table([heading, *stacks, *['ratio'] * ratio], lines)


def describe_machine(rows):
    """Return a paragraph about the conditions of results that were measured in real time."""
    load = format_range([round(row['host_load'], 1) for row in rows])
    return textwrap.fill(f'Kernel {rows[0]["kernel"]}, {rows[0]["accelerator"]}. The host had '
                         f'{rows[0]["host_cpus"]} CPUs and a load average of {load}.',
                         80, break_on_hyphens=False) + '\n'


def update_document(part, text):
    """Replace the generated section for a benchmark, if the document has such a section."""
    begin, end = f'.. generated from build/bench/{part}.json\n', '.. end of generated text\n'
    DOCUMENT.write_text(re.sub(f'{re.escape(begin)}.*?{re.escape(end)}',
                               lambda _: f'{begin}\n{text}\n{end}',
                               DOCUMENT.read_text(), flags=re.DOTALL))
