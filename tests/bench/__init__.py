# SPDX-License-Identifier: GPL-2.0-only
"""Benchmarks on the cluster lab; Documentation/reference/performance.rst has the results."""
