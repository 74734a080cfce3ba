# SPDX-License-Identifier: GPL-2.0-only
"""libFuzzer on the packet decoders and the state machine.

Inputs that reach new code are kept in build/fuzz/corpus for the next run. To
repeat a failure, pass the input file from its report to build/fuzz/wire_fuzz.
"""

import re
import subprocess

import pytest

import support


@pytest.mark.parametrize('variant', [pytest.param(15, marks=pytest.mark.slow),
                                     pytest.param(60, marks=pytest.mark.release)])
def test_fuzzed_packets_cause_no_crash(variant, seed):
    """The "variant" parameter is the fuzzing time in seconds."""
    support.make('tests/model/fuzz')
    out = support.BUILD / 'fuzz'
    log = support.run(out / 'wire_fuzz', f'-seed={seed}', f'-max_total_time={variant}',
                      '-max_len=4096', '-timeout=10', f'-artifact_prefix={out}/',
                      out / 'corpus', out / 'seeds', stderr=subprocess.STDOUT)
    # Each fuzz target must accept some input; otherwise only its error path was tested.
    accepting = re.findall(r'^(\w+): \d+ inputs, [1-9]\d* accepted$', log, re.MULTILINE)
    assert accepting == ['messages', 'values', 'discovering', 'member']
