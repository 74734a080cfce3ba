# SPDX-License-Identifier: GPL-2.0-only
"""The symbols of libvcs agree with its version script and its header."""

import re

import pytest

import support

pytestmark = pytest.mark.quick

SOURCE = support.TOP / 'tools/libvcs'


def read_version_script_symbols():
    """Return the (function, version) pairs of the version script."""
    blocks = re.findall(r'^(LIBVCS_\S+) {(.*?)}', (SOURCE / 'libvcs.map').read_text(),
                        re.MULTILINE | re.DOTALL)
    symbols = {(name, version) for version, block in blocks
               for name in re.findall(r'(\w+);', block)}
    assert symbols
    return symbols


def test_exported_symbols_match_the_version_script(tools):
    listing = support.run('nm', '-D', '--defined-only', tools / 'lib/libvcs.so.6')
    assert set(re.findall(r' T (\w+)@*(.*)', listing)) == read_version_script_symbols()


def test_header_declares_and_documents_the_exported_symbols():
    header = (SOURCE / 'libvcs.h').read_text()
    declared = set(re.findall(r'^(?:[a-z].*?| *\*?)\b(vcs_\w+)\(', header, re.MULTILINE))
    assert declared == {name for name, _ in read_version_script_symbols()}
    assert declared == set(re.findall(r'^ \* (vcs_\w+)\(\) - ', header, re.MULTILINE))


def test_shared_library_has_the_expected_soname(tools):
    assert 'soname: [libvcs.so.6]' in support.run(
        'env', 'LC_ALL=C', 'readelf', '-d', tools / 'lib/libvcs.so.6')


def test_static_library_defines_only_prefixed_symbols(tools):
    listing = support.run('nm', '-g', '--defined-only', tools / 'lib/libvcs.a')
    assert re.findall(r'^\w+ \w (?!vcsi?_)(.*)', listing, re.MULTILINE) == []
