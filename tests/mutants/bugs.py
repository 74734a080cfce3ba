# SPDX-License-Identifier: GPL-2.0-only
"""Reads the planted bugs, AREA.toml, and finds their places in the source.

CONTRIBUTING.md, "Adding a planted bug", describes the format.
"""

import dataclasses
import functools
import pathlib
import re
import tomllib

import support

TOKEN = re.compile(r'''/\*.*?\*/ | "(?:\\.|[^"\\\n])*" | '(?:\\.|[^'\\\n])' | \w+
                       | -> | && | \|\| | \+\+ | -- | << | >> | [-+|&<>=!]= | \S''',
                   re.DOTALL | re.VERBOSE)


def tokens(text):
    """Return the matches of the C tokens in text. Comments count as white space."""
    return [token for token in TOKEN.finditer(text) if not token[0].startswith('/*')]


@functools.cache
def normalized(text):
    """Return text with a newline before and after each token."""
    return ''.join(f'\n{token[0]}' for token in tokens(text)) + '\n'


@functools.cache
def sources(scope):
    """Return {relative path: text} for a file, or for the C files below a directory."""
    path = support.TOP / scope
    return {file.relative_to(support.TOP): file.read_text()
            for file in ([path] if path.is_file() else sorted(path.rglob('*.[ch]')))}


def search(scope, text):
    """Yield (path, index of the first token) for each occurrence of text in scope."""
    wanted = normalized(text)
    longest = max(wanted.split('\n'), key=len)
    for path, source in sources(scope).items():
        offset = -1
        while longest in source and (offset := normalized(source).find(wanted, offset + 1)) >= 0:
            yield path, normalized(source).count('\n', 0, offset)


@dataclasses.dataclass(frozen=True, kw_only=True)
class Bug:
    name: str
    rule: str
    bug: str
    within: str
    find: str
    replace: str
    test: str
    case: str = ''
    expect: str = '^not ok '

    def locate(self):
        """Return the only result of search(). Raises LookupError."""
        places = list(search(self.within, self.find))
        if len(places) != 1:
            files = ''.join(f' {path}' for path in sorted({path for path, _ in places}))
            raise LookupError(f'{self.name}: {self.find!r} occurs {len(places)} times in '
                              f'{self.within}{files and ":"}{files}')
        return places[0]

    def plant(self):
        """Return the relative path of the affected file, and its text with the bug."""
        path, first = self.locate()
        source = sources(self.within)[path]
        found = tokens(source)[first:first + len(tokens(self.find))]
        return path, source[:found[0].start()] + self.replace + source[found[-1].end():]


def load():
    return [Bug(name=name, **fields)
            for file in sorted(pathlib.Path(__file__).parent.glob('*.toml'))
            for name, fields in tomllib.loads(file.read_text()).items()]
