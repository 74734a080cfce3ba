# SPDX-License-Identifier: GPL-2.0-only
"""Builds KUnit modules, runs them in User-mode Linux and parses the log."""

import collections
import os
import pathlib
import re
import shutil
import subprocess

import support

HERE = pathlib.Path(__file__).parent
MEMORY = {'uml-plain': '64M', 'uml-debug': '256M'}

SPLAT = re.compile(
    r'WARNING:|BUG[: ]|KASAN:|UBSAN:|ODEBUG:|INFO: (task|rcu|trying|lockdep|Slab)|Oops|'
    r'Kernel panic|general protection|refcount_t:|list_(add|del) corruption|'
    r'unreferenced object|ref_tracker:|to become free|page allocation failure')
SPLAT_LINES = 15
# The kernel's own maple tree code triggers this warning during boot.
KNOWN_SPLAT = re.compile(r'WARNING: suspicious RCU usage\n(?:(?!.*suspicious rcu_).*\n){0,4}'
                         r'lib/maple_tree\.c:\d+ suspicious rcu_')
BAD_TAINTS = 1 << 5 | 1 << 7 | 1 << 9  # bad page, oops, warning


def build_modules(kernel, kdir, directory, *variables):
    """Build the modules of a directory and return their paths."""
    tree = pathlib.Path(support.run(support.SCRIPTS / 'module-build', '-m', directory,
                                    kernel, kdir, *variables))
    # module-build passes the tree to Kbuild as /proc/self/fd/N, so strip that prefix.
    order = re.findall(r'/proc/self/fd/\d+/(.*)', (tree / directory / 'modules.order').read_text())
    return [(tree / name).with_suffix('.ko') for name in order]


def make_initramfs(kdir, modules, work):
    release = (kdir / 'include/config/kernel.release').read_text().strip()
    target = work / 'lib/modules' / release
    target.mkdir(parents=True)
    for path in *modules, kdir / 'modules.order', *kdir.glob('modules.builtin*'):
        shutil.copy(path, target)
    support.run('depmod', '-b', work, release)
    inside = f'/lib/modules/{release}'
    (work / 'list').write_text('\n'.join([
        *(f'dir {name} 755 0 0' for name in ('/bin', '/dev', '/lib', '/lib/modules', inside)),
        'nod /dev/console 600 0 0 c 5 1',
        f'file /init {HERE}/init 755 0 0',
        f'file /bin/busybox {shutil.which("busybox")} 755 0 0',
        *(f'file {inside}/{path.name} {path} 644 0 0' for path in target.iterdir()), '']))
    # Unlike cpio, gen_init_cpio can create device nodes without privileges.
    with open(work / 'initramfs', 'wb') as archive:
        subprocess.run([kdir / 'usr/gen_init_cpio', work / 'list'], stdout=archive, check=True)


def run_suites(kernel, directory, suites, work, timeout=900):
    """Run the given suites of a directory in one boot and return the kernel log."""
    kdir = pathlib.Path(support.run(support.SCRIPTS / 'kernel-build', kernel))
    # Lock the build: a concurrent run with other suites would relink the same test modules.
    with support.locked(support.BUILD / 'locks' / f'kunit-{kernel}'):
        product = [path for path in build_modules(kernel, kdir, '.')
                   if path.parent.parent.name != 'samples']
        tests = build_modules(kernel, kdir, directory, f'SUITES={" ".join(suites)}')
        make_initramfs(kdir, product + tests, work)
    support.run('cc', '-O2', '-fPIC', '-shared', '-Wl,-z,now', '-o', work / 'xsave.so',
                support.TOP / 'tests/kernels/um-xsave.c')
    command = [
        'timeout', '--signal=KILL', str(timeout),
        # Ending the PID namespace kills all host processes of the UML kernel.
        'unshare', *(['--map-root-user'] if os.geteuid() else []),
        '--pid', '--fork', '--kill-child=KILL',
        # A UML kernel panics by calling abort(), which PID 1 cannot do. So sh stays PID 1.
        'sh', '-c', 'LD_PRELOAD=./xsave.so "$@"; exit', 'sh',
        # A randomized heap can overlap the memory of the guest.
        'setarch', '-R', kdir / 'linux', f'mem={MEMORY[kernel]}', 'initrd=initramfs',
        'uml_dir=.', 'umid=kunit', 'con=null', 'con0=null,fd:1',
        'time-travel', 'printk.devkmsg=on', 'kunit.enable=1',
        f'modules="{" ".join(path.stem for path in product)}"',
        f'suites="{" ".join(path.stem for path in tests)}"']
    return subprocess.run(command, cwd=work, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors='replace',
                          check=False).stdout


class Report:
    """The results in a kernel log.

    cases maps a suite to the outcome of each case. problems maps a suite to
    the reasons why it failed. Problems outside any suite have the key None.
    """

    def __init__(self, log, suites, debug):
        self.cases = collections.defaultdict(dict)
        self.problems = collections.defaultdict(list)
        log = re.sub(r'^\[ *[0-9.]+\] ', '', log, flags=re.MULTILINE)
        boot, mark, rest = log.partition('### suites\n')
        log = KNOWN_SPLAT.sub('', boot) + mark + rest
        # The output of a suite ends at its result line. Without that line, the output ends at the
        # next suite, the next ### line or the end of the log.
        parts = re.split(r'^    # Subtest: (.*)\n((?s:.*?))'
                         r'(?:^(ok|not ok) \d+ |(?=^    # Subtest: |^###)|\Z)',
                         log, flags=re.MULTILINE)
        for suite, text, result in zip(parts[1::4], parts[2::4], parts[3::4]):
            self._parse_suite(suite, text, result)
        for suite in set(suites) - set(parts[1::4]):
            self.problems[suite].append(
                f'{suite} did not run: it is not in Kbuild, or the kernel failed earlier')
        self._find_splats(None, ''.join(parts[::4]))
        self._check_final_state(log, debug)

    def _find_splats(self, suite, text):
        lines = text.splitlines()
        for number, line in enumerate(lines):
            # Inside a suite, indented lines are the messages of its cases.
            if SPLAT.search(line) and not (suite and line.startswith('    ')):
                self.problems[suite].append(
                    'kernel splat: ' + '\n'.join(lines[number:number + SPLAT_LINES]))

    def _parse_suite(self, suite, text, result):
        cases, problems = self.cases[suite], self.problems[suite]
        *results, tail = re.split(r'^    (ok|not ok) \d+ (?:- )?(\S+)( # SKIP)?.*\n',
                                  text, flags=re.MULTILINE)
        for output, status, name, skip in zip(*(results[i::4] for i in range(4))):
            cases[name] = 'skipped' if skip else 'passed' if status == 'ok' else 'failed'
            if cases[name] == 'failed':
                problems.append(f'{suite}.{name} failed:\n{output}')
        plan = re.search(r'^    1\.\.(\d+)', text, re.MULTILINE)
        planned, finished = int(plan[1]) if plan else 0, len(results) // 4
        if not result or not planned or finished != planned:
            problems.append(f'{suite} stopped after {finished} of {planned} cases:\n{tail}')
        elif result != 'ok' and not problems:
            problems.append(f'{suite}: suite setup failed:\n{tail}')
        self._find_splats(suite, text)

    def _check_final_state(self, log, debug):
        """Evaluate the lines that init writes; they begin with ###."""
        problems = self.problems[None]
        problems += re.findall(r'^### error (.*)', log, re.MULTILINE)
        state = dict(re.findall(r'^### (\w+) ?(.*)', log, re.MULTILINE))
        if 'end' not in state:
            problems.append('the kernel crashed or hung')
            return
        if int(state['tainted']) & BAD_TAINTS:
            problems.append(f'the kernel is tainted: {state["tainted"]}')
        if debug and state.get('lockdep') != '1':
            problems.append('lockdep is off at the end of the run')
        if debug and 'leaks' not in state:
            problems.append('kmemleak did not run')
