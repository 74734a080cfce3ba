# SPDX-License-Identifier: GPL-2.0-only
"""Checks that read the source files without compiling them."""

import collections
import fnmatch
import hashlib
import os
import re
import sys
import warnings

import pytest

import support
from style.files import (assert_no_findings, find_scripts, is_userspace, kernel_source, read,
                         run_checkers, tracked_files)
from style.test_layers import without_comments_and_strings
from support import TOP

pytestmark = pytest.mark.slow

# Files that need no SPDX line: the licence texts, and formats without comments.
WITHOUT_SPDX = re.compile(r'LICENSES/|tests/stored/\d|.*\.(json|png|svg)$|patches/linux/.*\.patch$|'
                          r'debian/(changelog|copyright|source/format|.*\.doc-base)$')

CONSUMER_FUNCTIONS_MAX = 15
CONSUMER_CALLBACKS_MAX = 7

# Maps a retired term (a regex) to its replacement. Words that also have a valid use are omitted.
RETIRED_TERMS = {
    'vouch': 'renew the lease, confirm or assert',
    'attest': 'join information',
    'overdue': 'timed out',
    'enrol(?!l)': 'register',  # "enroll" is the term of Secure Boot
    'cannot_stop': 'self_fence',
    'seeker': 'discovery',
    'outsider|stranger': 'unknown node or non-member',
    'rival': 'duplicate node ID',
    'roster': 'member list',
    'folder': 'directory',
    '(stands?|standing|stood) still': 'stalled or hung',
    r'puts? out\b': 'evicted',
    r'(lets?|letting) go\b': 'release or unregister',
    'head start': 'fence delay',
    'for people': 'human-readable',
    'table of nodes|node table': 'nodelist',
    r'decision logs?\b': 'cluster log',
    'fence-first': 'pre-quorum fencing',
    'VCS_WORD_': 'VCS_LISTENER_OP_',
}


def grep(tree, regex, *patterns):
    """Yield "FILE:LINE" and the match for each match in the tracked files."""
    for name in tracked_files(tree, *patterns):
        text = read(tree, name)
        for match in re.finditer(regex, text, re.MULTILINE) if '\0' not in text else ():
            line = text.count('\n', 0, match.start()) + 1
            yield f'{name}:{line}', match


def test_files_have_spdx_identifier(tree=TOP):
    assert_no_findings(f'{name}:1: no SPDX-License-Identifier in the first three lines'
                       for name in tracked_files(tree) if not WITHOUT_SPDX.match(name) and
                       not re.match(r'(.*\n){0,2}.*SPDX-License-Identifier: ', read(tree, name)))


def test_no_todo_markers(tree=TOP):
    # The brackets keep the pattern from matching its own source text.
    assert_no_findings(f'{place}: {match[0]}' for place, match in
                       grep(tree, r'\b(TO[D]O|FIX[M]E|X[X]X|HA[C]K)\b', ':!LICENSES'))


def test_no_retired_terms(tree=TOP):
    """Also find a retired term inside an identifier or a file name, or split over two lines."""
    regex = re.compile('(?<![a-z])(?:%s)' % '|'.join(
        f'(?P<term{index}>{term})'.replace(' ', r'[-_\s*#]+')
        for index, term in enumerate(RETIRED_TERMS)), re.IGNORECASE)
    replacements = {f'term{index}': term for index, term in enumerate(RETIRED_TERMS.values())}
    findings = []
    for name in tracked_files(tree, ':!LICENSES', ':!tests/kernels',
                              ':!tests/style/test_sources.py', ':!tests/stored',
                              ':!tools/vcs-upgrade/convert.c'):
        # The file name counts as line 0.
        text = f'{name}\n{read(tree, name)}'
        if name.startswith('patches/linux/') and 'diff --git' in text:
            # Skip the context and the removed lines, which are the kernel's own text.
            message, mark, diff = text.partition('diff --git')
            text = message + mark + re.sub(r'^[- ].*', '', diff, flags=re.MULTILINE)
        for match in regex.finditer(text) if '\0' not in text else ():
            line = text.count('\n', 0, match.start())
            findings.append(f'{name}:{line}: instead of {match[0]!r}, '
                            f'use: {replacements[match.lastgroup]}')
    assert_no_findings(findings)


def test_maintainers_patterns_match_files(tree=TOP):
    files = tracked_files(tree)
    assert_no_findings(f'{place}: no file matches {match[1]}'
                       for place, match in grep(tree, r'^F:\t(.*)', 'MAINTAINERS')
                       if not fnmatch.filter(files, re.sub('/$', '/*', match[1])))


def test_exports_are_gpl_and_documented(tree=TOP):
    documented = {match[1] for _, match in grep(tree, r'^ \* (\w+)(\(\))? - .', '*.[ch]')}
    exports = list(grep(tree, r'^[ \t]*EXPORT_SYMBOL(?:_NS)?(_GPL)?\((\w+)', '*.[ch]'))
    assert_no_findings(f'{place}: {match[2]} is exported without kernel-doc' if match[1] else
                       f'{place}: use EXPORT_SYMBOL_GPL'
                       for place, match in exports if not match[1] or match[2] not in documented)


def test_consumer_api_is_small(tree=TOP):
    """Limit the number of functions and callbacks: a consumer's author must learn them all."""
    header = 'include/linux/vcs.h'
    code = without_comments_and_strings(read(tree, header))
    functions = re.findall(r'^\w[^(;\n]*\b(vcs_\w+)\(', code, re.MULTILINE)
    callbacks = re.findall(r'\(\*(\w+)\)\(', code)
    assert_no_findings(f'{header}: {len(names)} {kind}, expected 1 to {limit}: {", ".join(names)}'
                       for kind, names, limit in (('functions', functions, CONSUMER_FUNCTIONS_MAX),
                                                  ('callbacks', callbacks, CONSUMER_CALLBACKS_MAX))
                       if not 0 < len(names) <= limit)


def test_kernel_doc_is_valid(tree=TOP):
    files = [name for name in tracked_files(tree, '*.[ch]') if name.startswith('include/') or
             re.search(r'^/\*\*$|EXPORT_SYMBOL', read(tree, name), re.MULTILINE)]
    assert files
    assert_no_findings(run_checkers(
        tree, ['perl', kernel_source() / 'scripts/kernel-doc', '-none', '-Werror', *files]))


def test_shell_scripts_pass_shellcheck(tree=TOP):
    bash, sh = find_scripts(tree, 'bash') + tracked_files(tree, '*.sh'), find_scripts(tree, 'sh')
    # SC3043: POSIX has no "local", but dash and busybox do.
    assert_no_findings(run_checkers(
        tree, *(['bash', '-n', name] for name in bash), *(['sh', '-n', name] for name in sh),
        ['shellcheck', '-fgcc', '-Swarning', '-eSC3043', '-x', '-PSCRIPTDIR', *bash, *sh]))


def test_python_has_no_warnings(tree=TOP):
    files = sorted({*tracked_files(tree, '*.py'), *find_scripts(tree, 'python3')})
    assert_no_findings(run_checkers(tree, [sys.executable, '-m', 'pyflakes', *files]))
    # Also compile each file, because pyflakes does not report the compiler's warnings.
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter('always')
        for name in files:
            compile(read(tree, name), name, 'exec')
    assert_no_findings(f'{item.filename}:{item.lineno}: {item.message}' for item in caught)


DECLARATION_WORDS = r'autofree|autoclose|auto_release\(\w+\)|constexpr|'


def checkpatch_exceptions(tree, name):
    rows = re.findall(r'^([^#\s]+)\s+(\S+)', read(TOP, 'tests/style/checkpatch.ignore'),
                      re.MULTILINE)
    return ','.join(types for glob, types in rows if fnmatch.fnmatch(name, glob) or
                    glob == 'USERSPACE' and is_userspace(tree, name))


def checkpatch_for_c23():
    """Return a copy of checkpatch that knows the words with which a declaration may begin."""
    scripts, directory = kernel_source() / 'scripts', support.BUILD / 'checkpatch'
    directory.mkdir(parents=True, exist_ok=True)
    text, count = re.subn(r'^our \$Storage\s*= qr\{', lambda match: match[0] + DECLARATION_WORDS,
                          (scripts / 'checkpatch.pl').read_text(), flags=re.MULTILINE)
    assert count == 1
    text = text.replace('our $typeC99Typedefs = qr{', r'our $typeC99Typedefs = qr{xml[A-Z]\w*|DIR|')
    for name, content in {'checkpatch.pl': text, **{
            name: (scripts / name).read_text()
            for name in ('spelling.txt', 'const_structs.checkpatch')}}.items():
        # Another test may be reading the file.
        (directory / f'{name}.{os.getpid()}').write_text(content)
        (directory / f'{name}.{os.getpid()}').replace(directory / name)
    return directory / 'checkpatch.pl'


def test_sources_pass_checkpatch(tree=TOP):
    """checkpatch is slow, so files that have passed are remembered in the cache."""
    checkpatch = checkpatch_for_c23()
    cache = support.cache_dir() / (
        'checkpatch-' + hashlib.sha256(checkpatch.read_bytes()).hexdigest()[:12])
    cache.touch()
    passed = set(cache.read_text().split())
    pending = collections.defaultdict(dict)
    for name in tracked_files(tree, '*.[ch]'):
        ignored = checkpatch_exceptions(tree, name)
        digest = hashlib.sha256(f'{name} {ignored} {read(tree, name)}'.encode()).hexdigest()
        if digest not in passed:
            pending[ignored][name] = digest
    findings = run_checkers(tree, *(
        ['perl', checkpatch, '--strict', '--no-tree', '--terse', '--no-summary', '--show-types',
         '--quiet', '--ignore', ignored, '-f', *list(files)[start:start + 10]]
        for ignored, files in pending.items() for start in range(0, len(files), 10)))
    digests = {name: digest for files in pending.values() for name, digest in files.items()}
    failed = {line.partition(':')[0] for line in findings}
    # Update the cache only if all findings name a file. Other output means that checkpatch failed.
    if failed <= set(digests):
        with cache.open('a') as output:
            output.writelines(f'{digests[name]}\n' for name in set(digests) - failed)
    assert_no_findings(findings)
