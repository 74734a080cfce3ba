# SPDX-License-Identifier: GPL-2.0-only
"""Runs a program that uses driver.c and reports its seeds and cases."""

import os
import re
import subprocess

import pytest

import support

# If set, run_cases() runs only the cases that match this shell pattern.
CASE = os.environ.get('CASE', '')


class Model:
    """A built model. Its methods pass their options to the program as arguments."""

    def __init__(self, program, tally):
        self._program = program
        self._tally = tally

    def _run_model(self, *args):
        return subprocess.run([self._program, *map(str, args)], cwd=support.TOP,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True,
                              errors='replace', check=False)

    @staticmethod
    def _require_success(result):
        if result.returncode:
            # Only the end of the output is shown, so drop passed cases and repeated lines.
            output = re.sub(r'^ok \S+\n', '', result.stdout, flags=re.MULTILINE)
            output = re.sub(r'^(.*\n)\1+', r'\1', output, flags=re.MULTILINE)
            pytest.fail(output[-8000:], pytrace=False)

    def run_seeds(self, first, count, *options, coverage=False):
        """Run consecutive seeds and return the output.

        With coverage, every event that the model requires must happen. Use it
        with fixed seeds only: a fresh range may miss a rare event.
        """
        required = ['--require-coverage'] if coverage else []
        result = self._run_model('--from', first, '--seeds', count, *required, *options)
        self._require_success(result)
        self._tally.add_seeds(count)
        return result.stdout

    def run_cases(self, name, seed, *options):
        """Run the scripted cases and count each as the test name/CASE."""
        result = self._run_model('--case', CASE or '*', '--from', seed, *options)
        lines = re.findall(r'^(ok|not ok) (\S+)$', result.stdout, re.MULTILINE)
        self._tally.add_cases({f'{name}/{case}': 'passed' if status == 'ok' else 'failed'
                               for status, case in lines})
        self._require_success(result)
