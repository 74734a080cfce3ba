# SPDX-License-Identifier: GPL-2.0-only
"""Run benchmarks, write their results to build/bench/PART.json, and print them.

A slow result is never treated as a failure. Run the benchmarks on an otherwise idle machine.
"""

import argparse
import json
import sys

import support
from lab.errors import CheckFailed, LabError
from stack.filesystems import recommended_journal_size

from . import comparison, interfaces, results, scaling

PARTS = {**comparison.PARTS, **comparison.INSTALLED_PARTS, **scaling.PARTS, **interfaces.PARTS}


def parse_arguments():
    parser = argparse.ArgumentParser(
        prog='bench', description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog='parts:\n' + ''.join(f'  {name:10}{part.summary}\n' for name, part in PARTS.items()))
    parser.add_argument('parts', nargs='*', metavar='PART',
                        help=f'default: {" ".join(comparison.PARTS)}')
    parser.add_argument('--rounds', type=int, help='repetitions; the default depends on the part')
    parser.add_argument('--nodes', type=int, nargs='+', help='for scale and native')
    parser.add_argument('--filesystems', type=int, nargs='+', help='for scale and native')
    parser.add_argument('--journal', type=int, default=recommended_journal_size(), metavar='MIB',
                        help='journal size; default: as in the tutorial')
    parser.add_argument('--append', action='store_true',
                        help='add rounds or sizes to the previous results')
    parser.add_argument('--report-only', action='store_true', help='print the previous results')
    parser.add_argument('--document', action='store_true',
                        help='update Documentation/reference/performance.rst and its charts')
    options = parser.parse_args()
    if unknown := set(options.parts) - set(PARTS):
        parser.error(f'unknown part "{unknown.pop()}": use one of {", ".join(PARTS)}')
    return options


def run_benchmark(name, options):
    part = PARTS[name]
    if not options.report_only:
        results.DIRECTORY.mkdir(parents=True, exist_ok=True)
        mode = 'a' if options.append else 'w'
        with open(results.DIRECTORY / f'{name}.json', mode, 1, encoding='utf-8') as file:
            for result in part.measure(options):
                print(json.dumps(result), file=file)
                print(f'{name}: {json.dumps(result)[:200]}', flush=True)
    rows = results.load(name)
    if not rows:
        raise LabError(f'there are no results yet: run "make bench PARTS={name}"')
    text = part.report(rows)
    print(f'\n{text}')
    if options.document:
        results.update_document(name, text)
        if part.chart:
            part.chart()


def main():
    options = parse_arguments()
    try:
        for name in options.parts or comparison.PARTS:
            run_benchmark(name, options)
    except (CheckFailed, LabError, support.CommandFailed) as error:
        sys.exit(f'bench: {error}')


main()
