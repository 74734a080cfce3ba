# SPDX-License-Identifier: GPL-2.0-only
"""Helpers for the style checks.

Each check takes the tree to examine as an argument, which defaults to the project.
test_selftest.py passes a tree with a deliberate error instead.
"""

import concurrent.futures
import os
import pathlib
import re
import subprocess

import pytest

import support


def tracked_files(tree, *patterns):
    """Return the relative paths of the matching files that git tracks."""
    names = support.run('git', 'ls-files', '--', *patterns, cwd=tree).splitlines()
    return [name for name in names if (tree / name).is_file()]


def read(tree, name):
    return (tree / name).read_text(errors='replace')


def find_scripts(tree, interpreter):
    return [name for name in tracked_files(tree)
            if re.match(rf'#!.*[/ ]{interpreter}\s', read(tree, name))]


def is_userspace(tree, name):
    """Return whether a source file is user-space code.

    Kernel code is in include/ or in a directory with a Kbuild file, and does not use libc.
    """
    in_kernel_directory = name.startswith('include/') or any(
        (tree / parent / 'Kbuild').exists() for parent in pathlib.Path(name).parents[:-1])
    return not in_kernel_directory or bool(
        re.search(r'^#include <(stdio|stdlib)\.h>', read(tree, name), re.MULTILINE)
        and not name.startswith('cman_plugin/'))


def kernel_source():
    return pathlib.Path(support.run(support.SCRIPTS / 'kernel-source'))


def run_checkers(tree, *commands):
    """Run checkers in parallel, and return their output, which is empty on success."""
    def run_checker(command):
        result = subprocess.run(command, cwd=tree, stdin=subprocess.DEVNULL, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        return result.stdout.splitlines() or (
            [f'{command[0]}: exit status {result.returncode}'] if result.returncode else [])

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return [line for lines in pool.map(run_checker, commands) for line in lines]


def assert_no_findings(findings):
    if text := '\n'.join(findings):
        pytest.fail(text, pytrace=False)
