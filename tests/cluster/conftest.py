# SPDX-License-Identifier: GPL-2.0-only
"""The lab fixture and its markers; README.rst explains them."""

import contextlib
import dataclasses
import itertools
import os
import pathlib
import re
import traceback
import zlib

import pytest

import support
from checker.answers import Answers
from lab import process, terminal
from lab.disk import Disk
from lab.errors import LabError
from lab.lab import Lab, Needs
from stack.providers import PROVIDERS, external_provider

KERNEL_DLM = {'kernel_dlm': True}

# The only real-time variant in which tests with portable=False also run.
UML_SMP = 'uml-smp'

# Other kernels and machines that a test can be repeated on.
VARIANTS = {
    'debug': {'kernel': 'uml-debug'},
    'realtime': {'mode': 'realtime'},
    'qemu': {'mode': 'qemu'},
    'smp': {'mode': 'qemu', 'cpus': 2},
    'smp-debug': {'mode': 'qemu', 'cpus': 2, 'kernel': 'x86-debug'},
    'sid': {'mode': 'qemu', 'kernel': 'sid'},
    'trixie': {'mode': 'qemu', 'kernel': 'trixie'},
    'newest': {'mode': 'qemu', 'kernel': 'newest'},
    UML_SMP: {'mode': 'realtime', 'cpus': 2, 'kernel': 'uml-smp-debug'},
    'kernel-dlm': KERNEL_DLM,
    'debug-kernel-dlm': {**KERNEL_DLM, 'kernel': 'uml-debug'},
    'smp-debug-kernel-dlm': {**KERNEL_DLM, 'mode': 'qemu', 'cpus': 2, 'kernel': 'x86-debug'},
    'trixie-kernel-dlm': {**KERNEL_DLM, 'mode': 'qemu', 'kernel': 'trixie'},
    'reverted': {},
}
# These variants exist only for tests that use the DLM.
DLM_VARIANTS = ('trixie', 'newest', UML_SMP)
# The variants of the release tier, keyed by the "portable" argument of the test's lab marker.
RELEASE_VARIANTS = {
    True: ('qemu', 'smp-debug', 'sid', 'trixie', 'kernel-dlm', 'smp-debug-kernel-dlm', 'reverted'),
    False: ('debug', UML_SMP, 'kernel-dlm', 'debug-kernel-dlm', 'reverted'),
}

# Real-time tests fail if they lack CPU time. Each xdist group runs on a single worker, so the
# number of groups limits how many of these tests run at once. There is one worker for each CPU.
CPUS_PER_REALTIME_TEST = 4
WORKERS = int(os.environ.get('PYTEST_XDIST_WORKER_COUNT', 1))
realtime_groups = itertools.cycle(
    f'realtime{group}' for group in range(max(1, WORKERS // CPUS_PER_REALTIME_TEST)))

BLOCKED_GLOCKS = "grep -s -B3 ' H: .* f:[^ ]*W' /sys/kernel/debug/gfs2/*/glocks"


@dataclasses.dataclass(frozen=True)
class Configuration:
    """One combination of provider and variant for a test.

    tier overrides the test's own tier for this configuration. It is None if there is no override.
    """

    needs: Needs
    provider: str
    variant: str
    tier: str


def pytest_configure(config):
    option = config.option
    if option.provider_source:
        source = pathlib.Path(option.provider_source).resolve()
        if not (source / 'Kbuild').exists():
            raise pytest.UsageError(f'{source} has no Kbuild')
        if option.provider in (None, *PROVIDERS):
            raise pytest.UsageError(f'give the name of the provider in {source}, with PROVIDER= '
                                    'for make or --provider for tests/run')
        PROVIDERS[option.provider] = external_provider(option.provider, source,
                                                       option.provider_options)
    elif option.provider not in (None, *PROVIDERS):
        raise pytest.UsageError(f'the provider "{option.provider}" is not built in: give its '
                                'directory, with SOURCE= for make or --provider-source for '
                                'tests/run')


def merge_markers(node, name):
    """Merge the arguments of all markers; the one closest to the test wins."""
    arguments = {}
    for marker in reversed(list(node.iter_markers(name))):
        software = [*arguments.get('software', ()), *marker.kwargs.get('software', ())]
        arguments.update(marker.kwargs, **({'software': tuple(software)} if software else {}))
    return arguments


def apply_variant(needs, variant, any_manager, fix):
    """Return the needs of a test in a variant, or None if the variant does not apply to it."""
    changes = dict(VARIANTS[variant])
    if variant == 'reverted':
        changes['reverted'] = fix
    if changes.get('kernel_dlm') and not (any_manager or needs.kernel_dlm):
        return None
    if variant in DLM_VARIANTS and not needs.dlm:
        return None
    if variant.startswith(('debug', 'realtime', 'uml')) and needs.mode == 'qemu':
        return None
    # A test with kernel="sid" needs a feature of the newest kernel, so never use an older kernel.
    if needs.kernel == 'sid' and changes.get('kernel') == 'x86-debug' and needs.dlm:
        changes['kernel'] = 'sid-debug'
    elif needs.kernel == 'sid' and changes.get('kernel', 'sid') != 'sid':
        return None
    changed = dataclasses.replace(needs, **changes)
    # --variant=kernel-dlm also selects the tests that always use vcs_dlm.
    return None if changed == needs and variant != 'kernel-dlm' else changed


def configurations(node):
    """Yield (ID, Configuration) for each provider and variant of a test."""
    arguments = merge_markers(node, 'lab')
    providers = arguments.pop('providers', list(PROVIDERS)) or [None]
    portable = arguments.pop('portable', True)
    fix = arguments.pop('fix', None)
    any_manager = arguments.pop('any_manager', False)
    needs = Needs(**arguments)
    tiers = {name: tier for tier, names in merge_markers(node, 'also').items() for name in names}
    for provider in providers:
        released = []
        for variant in None, *VARIANTS:
            name = '-'.join(filter(None, (provider, variant))) or 'default'
            changed = apply_variant(needs, variant, any_manager, fix) if variant else needs
            if not changed or (changed.mode != needs.mode and not portable and variant != UML_SMP):
                continue
            if name in tiers:
                tier = tiers.pop(name)
            elif variant:
                release = variant in RELEASE_VARIANTS[portable] and changed not in released
                tier = 'release' if release else 'on request'
            else:
                tier = None if provider == providers[0] else 'release'
            if tier != 'on request':
                released.append(changed)
            yield name, Configuration(changed, provider, variant, tier)
    if tiers:
        raise ValueError(f'{node.nodeid}: unknown configurations in the "also" marker: '
                         f'{list(tiers)}')


# Without tryfirst, the order of the parameters in a test ID would depend on when pytest loads this
# file, and so on the paths on the command line.
@pytest.hookimpl(tryfirst=True)
def pytest_generate_tests(metafunc):
    if 'lab' not in metafunc.fixturenames:
        return
    parameters = []
    for name, configuration in configurations(metafunc.definition):
        marks = []
        if configuration.tier in ('check', 'slow', 'release'):
            marks.append(getattr(pytest.mark, configuration.tier))
        if configuration.needs.reverted:
            marks.append(pytest.mark.xfail(reason='the fix is reverted', strict=True,
                                           raises=(AssertionError, LabError)))
        if configuration.needs.mode != 'virtual':
            marks.append(pytest.mark.xdist_group(next(realtime_groups)))
        parameters.append(pytest.param(configuration, id=name, marks=marks))
    metafunc.parametrize('variant', parameters)


def is_in_part(item, part):
    """Hash the test's name, so that adding or selecting other tests does not change its part."""
    return zlib.crc32(item.name.encode()) % part.total == part.number - 1


def is_selected_by_command_line(item, config):
    """Return whether the command line selects this test's part, provider and variant.

    Unless a tier is selected, a variant runs only with --variant or if its test ID is given.
    """
    variant = item.callspec.params.get('variant') if hasattr(item, 'callspec') else None
    if not isinstance(variant, Configuration):
        return True
    if config.option.part and not is_in_part(item, config.option.part):
        return False
    if config.option.provider not in (None, variant.provider):
        return False
    if config.option.variant:
        return variant.variant == config.option.variant
    if config.option.tier:
        return variant.tier != 'on request'
    return not variant.variant or any(item.name in argument for argument in config.args)


def pytest_collection_modifyitems(config, items):
    items[:] = [item for item in items if is_selected_by_command_line(item, config)]


def log_directory(kind, name):
    return process.BUILD / kind / re.sub(r'\W+', '-', name).strip('-')


def format_failure_report(lab, name):
    lines = []
    for host in lab.hosts.values():
        lines += [f'--- console of {host.name} ({host.state})', host.console_tail(25)]
        with contextlib.suppress(AssertionError, LabError):
            if host.state == 'up':
                lines.append(host.try_run(BLOCKED_GLOCKS, timeout=5)[1])
                if lab.needs.debian:
                    lines += [f'--- journal of {host.name}',
                              host.try_run('journalctl -n 40 --no-pager', timeout=60)[1]]
        lines += [f'--- last events of {host.name}', lab.events.tail(host.nodeid)]
    if isinstance(lab.disk, Disk):
        lines.append(f'--- {Answers(lab.disk.records()).report()}')
    logs = log_directory('failed', name)
    lab.save_logs(logs)
    return '\n'.join([*filter(None, lines), f'--- logs: {logs.relative_to(support.TOP)}'])


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    running = getattr(item, 'funcargs', {}).get('lab')
    if call.when == 'call' and report.failed and running:
        try:
            text = format_failure_report(running, item.name)
        except Exception:
            # An exception in this hook would end the run and hide the test's failure.
            text = f'cannot describe the state of the lab:\n{traceback.format_exc()}'
        report.sections.append(('lab', text))


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem):
    """Boot the hosts and check their logs within the test, so that errors are test failures."""
    running = pyfuncitem.funcargs.get('lab')
    if not running:
        return None
    test = pyfuncitem.obj

    def test_in_lab(**arguments):
        running.boot()
        test(**arguments)
        running.check_kernel_logs()
    pyfuncitem.obj = test_in_lab
    return None


@pytest.fixture
def lab(request, variant, fresh_seed):
    """Yield the lab that the test's markers describe."""
    seed = request.getfixturevalue('seed') if 'seed' in request.fixturenames else fresh_seed
    try:
        running = Lab(variant.needs, seed, PROVIDERS.get(variant.provider))
    except support.CommandFailed as error:
        if error.status == support.EXIT_UNAVAILABLE:
            pytest.skip(error.output.strip())
        raise
    started = sum(os.times()[:4])
    with running:
        yield running
        if variant.needs.debian:
            running.save_logs(log_directory('debian', request.node.name))
        if request.config.option.keep:
            capture = request.config.pluginmanager.getplugin('capturemanager')
            with capture.global_and_fixture_disabled():
                terminal.serve(running)
    with open(process.BUILD / 'cpu.log', 'a', encoding='utf-8') as log:
        print(f'{sum(os.times()[:4]) - started:6.1f} {request.node.nodeid}', file=log)
