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

# The only real-time variant in which tests with portable=False also run.
UML_SMP = 'uml-smp'

# Other kernels and machines that a test can be repeated on.
VARIANTS = {
    'debug': {'kernel': 'uml-debug'},
    'uml-trixie': {'kernel': 'uml-trixie'},
    'realtime': {'mode': 'realtime'},
    'qemu': {'mode': 'qemu'},
    'smp': {'mode': 'qemu', 'cpus': 2},
    'sid': {'mode': 'qemu', 'kernel': 'sid'},
    'trixie': {'mode': 'qemu', 'kernel': 'trixie'},
    'newest': {'mode': 'qemu', 'kernel': 'newest'},
    UML_SMP: {'mode': 'realtime', 'cpus': 2, 'kernel': 'uml-smp-debug'},
    'reverted': {},
}
# These variants exist only for tests that use the DLM.
DLM_VARIANTS = ('uml-trixie', 'trixie', 'newest', UML_SMP)
# Lockdep and KASAN cost 2.5 times as much, so the release tier repeats only one test in this many.
DEBUG_SAMPLE = 8

# Real-time tests fail if they lack CPU time. Each xdist group runs on a single worker, so the
# number of groups limits how many of these tests run at once. There is one worker for each CPU.
CPUS_PER_REALTIME_TEST = 4
WORKERS = int(os.environ.get('PYTEST_XDIST_WORKER_COUNT', 1))
realtime_groups = itertools.cycle(
    f'realtime{group}' for group in range(max(1, WORKERS // CPUS_PER_REALTIME_TEST)))

BLOCKED_GLOCKS = "grep -s -B3 ' H: .* f:[^ ]*W' /sys/kernel/debug/gfs2/*/glocks"


@dataclasses.dataclass(frozen=True)
class Configuration:
    """What one run of a test uses. variant is None for the test's own kernel and machine."""

    needs: Needs
    provider: str
    variant: str


def parse_share(text):
    return [int(number) for number in text.split('/')]


def pytest_configure(config):
    option = config.option
    if option.variant not in (None, *VARIANTS):
        raise pytest.UsageError(f'unknown variant "{option.variant}": use one of {list(VARIANTS)}')
    if option.share and not (re.fullmatch(r'\d+/\d+', option.share) and
                             1 <= parse_share(option.share)[0] <= parse_share(option.share)[1]):
        raise pytest.UsageError(f'"{option.share}" is not K/N with K between 1 and N, such as 2/4')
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


def apply_variant(needs, variant, portable, fix):
    """Return the needs of a test in a variant, or None if the variant does not apply to it."""
    changes = VARIANTS[variant] | ({'reverted': fix} if variant == 'reverted' else {})
    changed = dataclasses.replace(needs, **changes)
    if (changed == needs or (variant in DLM_VARIANTS and not needs.dlm) or
            (changed.mode != needs.mode and not portable and variant != UML_SMP) or
            (variant in ('debug', 'realtime', 'uml-trixie', UML_SMP) and needs.mode == 'qemu') or
            (needs.kernel and changed.kernel != needs.kernel)):
        return None
    return changed


def configurations(node):
    """Return {ID: Configuration} of a test. The first is its default.

    Providers and variants hardly interact, so only the first provider runs in the variants.
    """
    arguments = merge_markers(node, 'lab')
    first, *others = arguments.pop('providers', list(PROVIDERS)) or [None]
    limits = [arguments.pop('portable', True), arguments.pop('fix', None)]
    needs = Needs(**arguments)
    return ({provider or 'default': Configuration(needs, provider, None)
             for provider in (first, *others)} |
            {variant: Configuration(changed, first, variant) for variant in VARIANTS
             if (changed := apply_variant(needs, variant, *limits))})


def is_sampled(node):
    """Select every DEBUG_SAMPLE-th test of a file. The file's name determines the first one."""
    names = [name for name in vars(node.module) if name.startswith('test_')]
    return (names.index(node.name) + zlib.crc32(node.path.name.encode())) % DEBUG_SAMPLE == 0


def select_by_tier(node, available):
    """Return {ID: its tier, or None for the tier of the test} of what the tiers run."""
    default = next(iter(available))
    also = {name: tier for tier, names in merge_markers(node, 'also').items() for name in names}
    if unknown := also.keys() - available.keys():
        raise ValueError(f'{node.nodeid}: "also" names {unknown}, not one of {list(available)}')
    if 'debug' in available and available[default].needs.mode == 'virtual' and is_sampled(node):
        also.setdefault('debug', 'release')
    return also | {default: None} | ({'reverted': 'release'} if 'reverted' in available else {})


def select(node, available, config):
    """Like select_by_tier(), but for the command line."""
    option = config.option
    named = {name: None for name in available for argument in config.args
             if re.search(rf'::{node.name}\[(.*-)?{name}(-.*)?]$', argument)}
    if option.variant or option.provider:
        return {name: None for name, configuration in available.items()
                if configuration.variant == option.variant and
                option.provider in (None, configuration.provider)}
    if option.tier:
        return select_by_tier(node, available)
    return {next(iter(available)): None} | named


def part_for(needs):
    return 'debian' if needs.debian else 'cluster' if needs.mode == 'virtual' else 'machines'


# Without tryfirst, the order of the parameters in a test ID would depend on when pytest loads this
# file, and so on the paths on the command line.
@pytest.hookimpl(tryfirst=True)
def pytest_generate_tests(metafunc):
    if 'lab' not in metafunc.fixturenames:
        return
    available = configurations(metafunc.definition)
    parameters = []
    for name, tier in select(metafunc.definition, available, metafunc.config).items():
        needs = available[name].needs
        marks = [pytest.mark.part(part_for(needs)), *([getattr(pytest.mark, tier)] if tier else [])]
        if needs.reverted:
            marks.append(pytest.mark.xfail(reason='the fix is reverted', strict=True,
                                           raises=(AssertionError, LabError)))
        if needs.mode != 'virtual':
            marks.append(pytest.mark.xdist_group(next(realtime_groups)))
        parameters.append(pytest.param(available[name], id=name, marks=marks))
    # pytest would report a test without parameters as skipped.
    metafunc.parametrize('variant', parameters or [None])


def is_selected(item, share):
    if 'lab' not in item.fixturenames:
        return True
    # Hash the name, so that adding or selecting other tests does not change a test's share.
    number, total = parse_share(share or '1/1')
    return item.callspec.params['variant'] and zlib.crc32(item.name.encode()) % total == number - 1


def pytest_collection_modifyitems(config, items):
    items[:] = [item for item in items if is_selected(item, config.option.share)]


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
