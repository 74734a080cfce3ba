# SPDX-License-Identifier: GPL-2.0-only
"""Build and run the cmocka programs, PROGRAM/NAME_test.c."""

import os
import pathlib
import re
import subprocess

import pytest

import support

pytestmark = pytest.mark.quick

HERE = pathlib.Path(__file__).parent
PROGRAMS = sorted(str(source.relative_to(HERE)).removesuffix('_test.c')
                  for source in HERE.glob('*/*_test.c'))

# A test case whose last output line is RUN has crashed the program, and counts as failed.
OUTCOMES = {'RUN': 'failed', 'OK': 'passed', 'FAILED': 'failed',
            'ERROR': 'failed', 'SKIPPED': 'skipped'}
RESULT = re.compile(rf'\[ +({"|".join(OUTCOMES)}) +\] (\w+)$', re.MULTILINE)


@pytest.mark.usefixtures('tools')
@pytest.mark.parametrize('program', PROGRAMS)
def test_cmocka(program, tally):
    support.make('tests/unit', f'{program}_test')
    result = subprocess.run(
        [support.BUILD / 'unit' / f'{program}_test'],
        env={**os.environ, 'CMOCKA_MESSAGE_OUTPUT': 'stdout'},
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        text=True, errors='replace', timeout=600, check=False)
    print(result.stdout)
    cases = {f'unit/{program}.{case}': OUTCOMES[word]
             for word, case in RESULT.findall(result.stdout)}
    tally.add_cases(cases)
    failed = [case for case in cases if cases[case] == 'failed']
    assert not failed, ' '.join(failed)
    assert result.returncode == 0
    assert 'passed' in cases.values()
