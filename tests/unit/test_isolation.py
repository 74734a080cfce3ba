# SPDX-License-Identifier: GPL-2.0-only
"""The programs that unit tests start can reach only their own loopback interface."""

import os

import pytest

import support

pytestmark = pytest.mark.quick


def test_program_has_its_own_loopback_and_no_other_route():
    assert support.run('readlink', '/proc/self/ns/net') != os.readlink('/proc/self/ns/net')
    routes = support.run('sh', '-c', 'PATH=$PATH:/usr/sbin; ip route show table all').splitlines()
    assert routes and all(' dev lo ' in route for route in routes)


def test_program_keeps_the_user_id():
    assert support.run('id', '-u') == str(os.geteuid())
