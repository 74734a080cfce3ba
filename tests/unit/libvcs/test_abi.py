# SPDX-License-Identifier: GPL-2.0-only
"""The symbols of libvcs agree with its version script and its header."""

import re

import pytest

import support

pytestmark = pytest.mark.quick

SOURCE = support.TOP / 'tools/libvcs'


def symbols_in_map():
    """Return the (function, version) pairs of the version script."""
    blocks = re.findall(r'^(LIBVCS_\S+) {(.*?)}', (SOURCE / 'libvcs.map').read_text(),
                        re.MULTILINE | re.DOTALL)
    symbols = {(name, version) for version, block in blocks
               for name in re.findall(r'(\w+);', block)}
    assert symbols
    return symbols


def test_exported_symbols_match_the_map(tools):
    listing = support.run('nm', '-D', '--defined-only', tools / 'lib/libvcs.so.6')
    assert set(re.findall(r' T (\w+)@*(.*)', listing)) == symbols_in_map()


def test_header_declares_and_documents_the_mapped_symbols():
    header = (SOURCE / 'libvcs.h').read_text()
    declared = set(re.findall(r'^(?:[a-z].*?| *\*?)\b(vcs_\w+)\(', header, re.MULTILINE))
    assert declared == {name for name, _ in symbols_in_map()}
    assert declared == set(re.findall(r'^ \* (vcs_\w+)\(\) - ', header, re.MULTILINE))


def test_soname(tools):
    assert 'soname: [libvcs.so.6]' in support.run(
        'env', 'LC_ALL=C', 'readelf', '-d', tools / 'lib/libvcs.so.6')


def test_static_library_defines_only_prefixed_symbols(tools):
    listing = support.run('nm', '-g', '--defined-only', tools / 'lib/libvcs.a')
    assert re.findall(r'^\w+ \w (?!vcsi?_)(.*)', listing, re.MULTILINE) == []
