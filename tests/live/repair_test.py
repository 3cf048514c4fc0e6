"""Runs the cases of production/ with `slotlab diagnose` and `slotlab repair` on real servers.

The cases mostly wait for gossip, so the selected ones run concurrently, each on its own cluster.
`-k core` selects the set of `./dev live`.
"""

import concurrent.futures
import contextlib

import pytest

pytest.register_assert_rewrite("production")

from production import (  # noqa: E402, F401
    connection_cases,
    diagnosis_cases,
    node_cases,
    replica_cases,
    slot_cases,
)
from production.lab import CASES, Lab, identify  # noqa: E402

CONCURRENT_CASES = 10


def pytest_generate_tests(metafunc):
    product, version = identify(metafunc.config.getoption("server"))
    names = [name for name, case in CASES.items() if version >= case.since[product]]
    ids = [("core-" if CASES[name].core else "") + name for name in names]
    metafunc.parametrize("name", names, ids=ids)


def run_case(case, options, outputs):
    with contextlib.ExitStack() as cleanup:
        lab = Lab(options, cleanup)
        cleanup.callback(lambda: outputs.append(lab.output))
        case.function(lab, *case.args)


@pytest.fixture(scope="module")
def runs(request, live_options):
    """The future and the output of each selected case."""
    pool, started = concurrent.futures.ThreadPoolExecutor(CONCURRENT_CASES), {}
    for item in request.session.items:
        if item.module is request.module:
            name, outputs = item.callspec.params["name"], []
            started[name] = pool.submit(run_case, CASES[name], live_options, outputs), outputs
    yield started
    pool.shutdown(cancel_futures=True)


def test_case(name, runs):
    future, outputs = runs[name]
    try:
        future.result()
    finally:
        print(*outputs)
