# SPDX-License-Identifier: GPL-2.0-only
"""The modules are layered: a file uses only its own layer and those below it.

Calls upward go through functions that the upper layer registers. A function of
a_b.c is declared in a_b.h or a.h, except for the netlink handlers, which the
generated genl.h declares.

Within a directory, no files call each other in a cycle.

The programs in tools/ are independent of each other: what they share is in
tools/lib or libvcs. vcsctl and tools/lib are layered like the modules.
"""

import graphlib
import os
import re

import pytest

from style.files import assert_no_findings, read, tracked_files
from support import TOP

pytestmark = pytest.mark.slow

# Subdirectories, lowest first. The files in the module's top directory are the top layer.
LAYERS = {
    'vcs': ['core', 'msg', 'fence', 'listener', 'membership', 'admin'],
    'cman_plugin': ['proto'],
    'userbridge_plugin': [],
    'reserve_plugin': [],
    'vcs_dlm': [],
}
# Likewise, but an entry may also be a .c file with its header.
TOOL_LAYERS = {
    'tools/lib': ['sys', 'net', 'disk', 'fence', 'cluster'],
    'tools/vcsctl': ['cli', 'config', 'interface', 'module', 'model', 'inspect', 'diagnose',
                     'commands'],
}
TOOL_LIBRARIES = ('lib', 'libvcs', 'service')
FUNCTION = r'^(?!static\b|typedef\b|return\b|else\b)[a-z][^\n;={}()]*?\b(\w+)\([^;{}]*?\)'
DEFINITION = FUNCTION + r'\n\{'
DECLARATION = FUNCTION + r'\s*(?:__\w+(?:\([^)]*\))?\s*)*;'

def without_comments_and_strings(text):
    return re.sub(r'/\*.*?\*/|//[^\n]*|"(\\.|[^"\\\n])*"',
                  lambda match: '\n' * match[0].count('\n') + ' ', text, flags=re.DOTALL)

def layer_violations(tree, module):
    def layer(path):
        layers = (LAYERS | TOOL_LAYERS)[module]
        name = re.split(r'/|\.[ch]$', os.path.relpath(path, module))[0]
        return layers.index(name) if name in layers else len(layers)

    def find_matches(regex, path, text):
        for match in re.finditer(regex, text, re.MULTILINE):
            line = text.count('\n', 0, match.start(1)) + 1
            yield f'{path}:{line}', match[1]

    code = {path: without_comments_and_strings(read(tree, path))
            for path in tracked_files(tree, f'{module}/*.[ch]')}
    defined_in = {name: path for path, text in code.items() if path.endswith('.c')
                  for name in re.findall(DEFINITION, text, re.MULTILINE) if name != 'main'}
    for path, text in code.items():
        for place, name in find_matches(r'^#include "([^"]+)"', path, read(tree, path)):
            candidates = (os.path.normpath(f'{directory}/{name}')
                          for directory in (os.path.dirname(path), module.split('/')[0]))
            header = next((header for header in candidates if header in code), path)
            if layer(header) > layer(path):
                yield f'{place}: includes {header} from a higher layer'
        if path.endswith('/genl.h'):
            continue
        if path.endswith('.h') and module in LAYERS:
            for place, name in find_matches(DECLARATION, path, text):
                source = defined_in.get(name)
                if source and not source.startswith((path[:-2] + '.c', path[:-2] + '_')):
                    yield f'{place}: {name}() is in {source}: declare it in that header'
        else:
            for place, name in find_matches(r'\b([a-z]\w+)\b', path, text):
                if layer(defined_in.get(name, path)) > layer(path):
                    yield f'{place}: calls {name}() from a higher layer, {defined_in[name]}'

def test_no_upward_dependencies(tree=TOP):
    assert_no_findings(text for module in LAYERS | TOOL_LAYERS
                       for text in layer_violations(tree, module))


def find_call_cycle(tree, directory):
    """Describe one cycle of calls between the files of a directory, if there is one."""
    code = {os.path.basename(path): without_comments_and_strings(read(tree, path))
            for path in tracked_files(tree, f'{directory}/*.c')
            if os.path.dirname(path) == directory}
    defined_in = {name: file for file, text in code.items()
                  for name in re.findall(DEFINITION, text, re.MULTILINE)}
    # Taking the address of a function counts as a call; a struct member or tag does not.
    calls = {file: {defined_in[name]: name
                    for name in re.findall(r'(?<!\.)(?<!->)(?<!struct )\b\w+', text)
                    if defined_in.get(name, file) != file}
             for file, text in code.items()}
    try:
        graphlib.TopologicalSorter(calls).prepare()
    except graphlib.CycleError as error:
        cycle = error.args[1][::-1]
        yield f'{directory}: ' + ', '.join(f'{caller} calls {calls[caller][callee]}() in {callee}'
                                           for caller, callee in zip(cycle, cycle[1:]))


def test_no_call_cycles(tree=TOP):
    sources = tracked_files(tree, 'tools/*.c', *(f'{module}/*.c' for module in LAYERS))
    directories = sorted(set(map(os.path.dirname, sources)))
    assert_no_findings(text for directory in directories
                       for text in find_call_cycle(tree, directory))


def test_tools_do_not_include_each_other(tree=TOP):
    """Checking includes is enough: tools/Makefile links no program with another's objects."""
    files = tracked_files(tree, 'tools/*.[ch]')

    def includes_of_other_tools(path):
        allowed = (path.split('/')[1], *TOOL_LIBRARIES)
        for name in re.findall(r'^#include ["<](.+)[">]', read(tree, path), re.MULTILINE):
            for directory in os.path.dirname(path), 'tools':
                header = os.path.normpath(f'{directory}/{name}')
                if header in files and header.split('/')[1] not in allowed:
                    yield f'{path}: includes {header}: move shared code to tools/lib'

    assert_no_findings(text for path in files for text in includes_of_other_tools(path))
