# SPDX-License-Identifier: GPL-2.0-only
"""Run benchmarks, write each result to build/bench/PART.json as it arrives, and print tables.

A slow result is never treated as a failure. The parts in QEMU need an otherwise idle machine.
"""

import argparse
import json
import os
import re
import sys

import support
from lab.errors import CheckFailed, LabError

from . import interfaces, locks, messages, recovery, results, starvation, use

PARTS = {**recovery.PARTS, **use.PARTS, **locks.PARTS, **messages.PARTS, **starvation.PARTS,
         **interfaces.PARTS}
VIRTUAL = ['recovery', 'use', 'locks', 'messages', 'idle']
DEFAULT = [*VIRTUAL, 'qemu-recovery', 'qemu-locks']


def parse_arguments():
    parser = argparse.ArgumentParser(
        prog='bench', description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog='parts:\n' + ''.join(f'  {name:15}{part.summary}\n' for name, part in PARTS.items())
        + f'  {"virtual":15}All parts in virtual time: {" ".join(VIRTUAL)}')
    parser.add_argument('parts', nargs='*', metavar='PART', default=DEFAULT,
                        help='default: virtual qemu-recovery qemu-locks')
    parser.add_argument('--rounds', type=int, help='repetitions; the tables show the median')
    parser.add_argument('--only', default='', metavar='REGEX',
                        help='skip the runs whose "CASE: STACK" does not match')
    parser.add_argument('--nodes', type=int, nargs='+', help='cluster sizes for "messages"')
    parser.add_argument('--append', action='store_true', help='add to the previous results')
    parser.add_argument('--report-only', action='store_true', help='print the previous results')
    parser.add_argument('--document', action='store_true',
                        help='update the tables in Documentation/reference/performance.rst')
    options = parser.parse_args()
    options.parts = [name for word in options.parts
                     for name in (VIRTUAL if word == 'virtual' else [word])]
    if unknown := set(options.parts) - set(PARTS):
        parser.error(f'unknown part "{unknown.pop()}": use one of {", ".join(PARTS)}')
    try:
        re.compile(options.only)
    except re.error as error:
        parser.error(f'--only is not a regular expression: {error}')
    return options


def measure(name, options):
    """Run one part. Its previous results are kept until the first new one has arrived."""
    results.DIRECTORY.mkdir(parents=True, exist_ok=True)
    mode, start = 'a' if options.append else 'w', os.times()
    for result in PARTS[name].measure(options):
        with open(results.DIRECTORY / f'{name}.json', mode, encoding='utf-8') as file:
            print(json.dumps(result), file=file)
        mode = 'a'
        print('    ' + ', '.join(f'{key} {value:.4g}' if isinstance(value, float) else
                                 f'{key} {value}' for key, value in result.items()
                                 if key not in results.CONDITIONS), flush=True)
    print(f'  took {os.times().elapsed - start.elapsed:.0f} s')


def run_benchmark(name, options):
    if not options.report_only:
        measure(name, options)
    rows = results.load(name)
    if not rows:
        raise LabError(f'there are no results yet: run "make bench PARTS={name}"')
    text = PARTS[name].report(rows)
    print(f'\n{text}', flush=True)
    if options.document:
        results.update_document(name, text)


def main():
    options = parse_arguments()
    failed = []
    for number, name in enumerate(options.parts, 1):
        print(f'{name} (part {number} of {len(options.parts)}): {PARTS[name].summary}', flush=True)
        try:
            run_benchmark(name, options)
        except (CheckFailed, LabError, support.CommandFailed) as error:
            print(f'bench: {name}: {error}', file=sys.stderr)
            failed.append(name)
    if failed:
        sys.exit(f'bench: these parts failed: {" ".join(failed)}')


main()
