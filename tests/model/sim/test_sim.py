# SPDX-License-Identifier: GPL-2.0-only
"""The cluster protocol in the simulator, and an exhaustive search of Paxos."""

import pytest

import support

OPTIONS = {'plain': [], 'daemon': ['--daemon'], 'reconfig': ['--reconfig'],
           'daemon-reconfig': ['--daemon', '--reconfig'], 'even-splits': ['--even-splits'],
           'even-splits-reconfig': ['--even-splits', '--reconfig', '--links'],
           'timeouts': ['--even-splits', '--reconfig', '--links', '--timeouts'],
           'witness': ['--witness'], 'power-cuts': ['--power-cuts', '--even-splits'],
           'power-cuts-witness': ['--power-cuts', '--witness'], 'lost-witness': ['--lost-witness'],
           'reconfig-witness': ['--even-splits', '--reconfig', '--witness'],
           'detection': ['--detection'],
           'wide': ['--wide', '--even-splits'], 'wide-reconfig': ['--wide', '--reconfig']}

# The first seed and the number of seeds. Each range triggers all required coverage events. The
# mutation tests in tests/mutants rely on these ranges to detect their mutants.
FIXED_SEEDS = {'plain': (1, 250), 'daemon': (868, 100), 'reconfig': (421, 80),
               'daemon-reconfig': (1, 30), 'even-splits': (1, 250),
               'even-splits-reconfig': (421, 80), 'timeouts': (421, 80),
               'witness': (1, 250), 'power-cuts': (1, 400), 'power-cuts-witness': (1, 300),
               'lost-witness': (1, 200), 'reconfig-witness': (421, 80), 'detection': (1, 300),
               'wide': (1, 60), 'wide-reconfig': (421, 20)}

# Seeds that once exposed a real bug, or that are needed to detect a mutant.
REGRESSION_SEEDS = {
    'plain': [4370, 107802, 114874, 323578, 901722580, 901723219, 12320006563],
    'reconfig': [5, 6028629, 6029554],  # and 500, which is in the fixed range
    'daemon-reconfig': [1747339501],
    'even-splits-reconfig': [20270110448, 20270234483, 20270105069373, 20270106200067,
                             20270108228323, 20270108443087],
    'timeouts': [20270104010524, 20270104015728, 20270105090827, 20270105098647, 20270108315722],
}

# For each workload, the number of seeds that run in about one CPU second.
SEEDS_PER_SECOND = {'plain': 32, 'daemon': 26, 'reconfig': 14, 'daemon-reconfig': 16,
                    'even-splits': 32, 'even-splits-reconfig': 14, 'timeouts': 14,
                    'witness': 32, 'power-cuts': 80, 'power-cuts-witness': 100,
                    'lost-witness': 50, 'reconfig-witness': 14, 'detection': 80,
                    'wide': 16, 'wide-reconfig': 8}


@pytest.fixture
def sim(model):
    return model('tests/model/sim', 'sim/sim')


@pytest.mark.quick
def test_paxos_exhaustively():
    support.make('tests/model/sim')
    assert 'each slot has one value' in support.run(support.BUILD / 'sim/search')


@pytest.mark.quick
@pytest.mark.parametrize('workload', OPTIONS)
def test_fixed_seeds(sim, workload):
    sim.run_seeds(*FIXED_SEEDS[workload], *OPTIONS[workload], coverage=True)


@pytest.mark.quick
def test_regression_seeds(sim):
    for workload, seeds in REGRESSION_SEEDS.items():
        for seed in seeds:
            sim.run_seeds(seed, 1, *OPTIONS[workload])


@pytest.fixture
def forced_quorum(model):
    return model('tests/model/sim', 'sim/forced_quorum')


@pytest.mark.quick
def test_forced_quorum_with_fixed_seeds(forced_quorum):
    forced_quorum.run_seeds(1, 700, coverage=True)
    # Seeds with rare events, each of which is needed to detect a mutant.
    for seed in 750, 3929, 4366, 4563:
        forced_quorum.run_seeds(seed, 1)


@pytest.mark.quick
def test_forced_quorum_scenarios(forced_quorum, seed):
    forced_quorum.run_cases('forced_quorum', seed)


@pytest.mark.parametrize('variant', [pytest.param(5000, marks=pytest.mark.slow),
                                     pytest.param(20000, marks=pytest.mark.release)])
def test_forced_quorum_with_fresh_seeds(forced_quorum, variant, fresh_seed):
    forced_quorum.run_seeds(fresh_seed, variant)


@pytest.mark.quick
def test_run_fails_without_required_coverage(sim):
    with pytest.raises(pytest.fail.Exception, match='REQUIRED, but never happened'):
        sim.run_seeds(1, 1, '--reconfig', coverage=True)


@pytest.mark.quick
def test_seed_is_reproducible(sim, fresh_seed):
    assert sim.run_seeds(fresh_seed, 1, '-v') == sim.run_seeds(fresh_seed, 1, '-v')


@pytest.mark.parametrize('workload', OPTIONS)
@pytest.mark.parametrize('variant', [
    pytest.param('quick', marks=pytest.mark.quick), 'check',
    pytest.param('slow', marks=pytest.mark.slow),
    pytest.param('release', marks=pytest.mark.release)])
def test_fresh_seeds_pass(sim, workload, variant, fresh_seed):
    offset, seconds = {'quick': (0, 1), 'check': (1, 5), 'slow': (6, 10),
                       'release': (16, 30)}[variant]
    rate = SEEDS_PER_SECOND[workload]
    sim.run_seeds(fresh_seed + offset * rate, seconds * rate, *OPTIONS[workload])


@pytest.mark.parametrize('workload', OPTIONS)
@pytest.mark.parametrize('variant', [1, pytest.param(10, marks=pytest.mark.release)])
def test_seeds_pass_with_sanitizers(model, workload, variant, seed):
    sim = model('tests/model/sim', 'sim-sanitized/sim', 'SANITIZE=1')
    sim.run_seeds(seed, variant * SEEDS_PER_SECOND[workload] // 2, *OPTIONS[workload])
