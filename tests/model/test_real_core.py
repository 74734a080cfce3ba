# SPDX-License-Identifier: GPL-2.0-only
"""The models that run on the real core: listeners, vcs_dlm and vcs-guestd."""

import math

import pytest


def parametrize_tiers(*rows):
    """Parametrise a test with rows of (tier, build variant, number of seeds).

    The seeds of each row follow those of the previous row, so no seed runs twice.
    """
    params, offset = [], 0
    for tier, build, count in rows:
        params.append(pytest.param((build, offset, count), id=f'{tier}-{build}',
                                   marks=getattr(pytest.mark, tier)))
        offset += count
    return pytest.mark.parametrize('variant', params)


@pytest.fixture
def build(model):
    return lambda name, variant: model('tests/model', f'model-{variant}/{name}',
                                       f'VARIANT={variant}', name)


@pytest.fixture
def run_seeds(request, build, seed, fresh_seed, variant):
    kind, offset, count = variant
    fresh = seed == fresh_seed
    # Fresh seeds can expose old bugs that are unrelated to the change under test.
    # Outside the release tier, run only a quarter as many.
    if fresh and not request.node.get_closest_marker('release'):
        count = math.ceil(count / 4)
    # Require coverage only in runs of 50 or more fixed seeds: other runs may miss a rare event.
    return lambda name: build(name, kind).run_seeds(seed + offset, count,
                                                    coverage=count >= 50 and not fresh)


@parametrize_tiers(('quick', 'asan', 8), ('check', 'fast', 50), ('slow', 'tsan', 15),
                   ('release', 'asan', 100), ('release', 'tsan', 30))
def test_listeners_survive_random_faults(run_seeds):
    run_seeds('listeners')


@parametrize_tiers(('quick', 'asan', 4), ('check', 'fast', 100), ('slow', 'fast', 100),
                   ('release', 'fast', 1000), ('release', 'asan', 50))
def test_dlm_survives_random_faults(run_seeds):
    run_seeds('dlm')


@pytest.mark.quick
def test_dlm_cases(build, seed):
    build('dlm', 'asan').run_cases('model/dlm', seed)


@parametrize_tiers(('quick', 'asan', 3), ('check', 'fast', 90), ('slow', 'fast', 80),
                   ('release', 'fast', 300), ('release', 'asan', 30))
def test_guestd_survives_random_faults(run_seeds):
    run_seeds('guestd')


@pytest.mark.quick
def test_guestd_cases(build, seed):
    build('guestd', 'asan').run_cases('model/guestd', seed)
