"""MPI ranks give the same results as a single process. Needs the mpi preset; see --ranks."""

import json
import os
import subprocess
import sys

import pytest

from harness import ROOT, make_dump

MPIRUN = ["mpirun", "--quiet", "--oversubscribe", "--mca", "mpi_yield_when_idle", "1", "-n"]
ALLOW_ROOT = {"OMPI_ALLOW_RUN_AS_ROOT": "1", "OMPI_ALLOW_RUN_AS_ROOT_CONFIRM": "1"}
MEASURED = ("seconds", "bytes", "memory")


def strip_measurements(value):
    if isinstance(value, dict):
        return {
            name: strip_measurements(item)
            for name, item in value.items()
            if not any(token in name for token in MEASURED)
        }
    if isinstance(value, list):
        return [strip_measurements(item) for item in value]
    return value


def run_ranks(slotlab, args, ranks=None):
    command = [slotlab.path, *args]
    if ranks:
        command = MPIRUN + [str(ranks)] + command
    result = subprocess.run(command, capture_output=True, text=True, env=os.environ | ALLOW_ROOT)
    assert result.returncode in (0, 1, 3), (command, result.stderr)
    return result.returncode, strip_measurements(json.loads(result.stdout))


def make_commands(path):
    yield ["check", "--json", "--threads", "1", "--max-states", "60000", str(path)]
    if str(path).endswith(".yaml"):
        yield ["check", "--json", "--delays", "1", "--max-states", "60000", str(path)]
        yield [
            "test",
            "--json",
            "--seeds=2",
            "--budget=3000",
            str(path),
            "--",
            "redis-cli",
            "--cluster",
            "reshard",
            "{A}",
            "--cluster-from",
            "{A.id}",
            "--cluster-to",
            "{B.id}",
            "--cluster-slots",
            "1",
            "--cluster-yes",
        ]


@pytest.mark.parametrize(
    "path", sorted(ROOT.glob("scenarios/manual/*.yaml")), ids=lambda path: path.stem
)
def test_ranks_match_a_single_process(slotlab, pytestconfig, path):
    for args in make_commands(path):
        expected = run_ranks(slotlab, args)
        for ranks in pytestconfig.getoption("ranks").split(","):
            assert run_ranks(slotlab, args, ranks) == expected


def test_ranks_share_a_large_level(slotlab, pytestconfig):
    args = ["check", "--json", "--delays", "0", str(next(ROOT.glob("tests/data/ladder/8-*")))]
    expected = run_ranks(slotlab, args)
    for ranks in pytestconfig.getoption("ranks").split(","):
        assert run_ranks(slotlab, args, ranks) == expected


def test_ranks_share_generated_scenarios(slotlab, pytestconfig):
    args = ["fuzz", "--json", "--dialect", "redis-7.0", "--count", "12", "--runs", "8"]
    status, report = run_ranks(slotlab, args)
    assert report["findings"]
    for ranks in pytestconfig.getoption("ranks").split(","):
        assert run_ranks(slotlab, args, ranks) == (status, report)


def test_ranks_share_runs_on_servers(slotlab, pytestconfig):
    race = "findings/two-reshards-at-once"
    args = ["check", race, "--json", "--server", "redis-server", "--seed", "31", "--runs", "200"]
    status, report = run_ranks(slotlab, args)
    assert report["findings"]
    for ranks in pytestconfig.getoption("ranks").split(","):
        assert run_ranks(slotlab, args, ranks) == (status, report)


def test_ranks_share_a_comparison(slotlab, pytestconfig):
    args = ["compare", "redis-7.2", "--against", "redis-7.0", "--json", "--only", "probe"]
    status, report = run_ranks(slotlab, args)
    assert report["findings"]
    for ranks in pytestconfig.getoption("ranks").split(","):
        assert run_ranks(slotlab, args, ranks) == (status, report)


def run_on_two_hosts(slotlab, *args):
    """Returns the status, the output, and the bytes that have gone from one host to the other."""
    result = subprocess.run(
        ["unshare", "--map-root-user", "--net", "--mount", sys.executable,
         ROOT / "tests/tools/cli/two_hosts.py", slotlab.path, *args],
        capture_output=True, text=True, check=False)
    assert result.returncode in (0, 1) and result.stdout, result.stderr
    return result.returncode, result.stdout, int(result.stderr.split()[-1])


def test_two_hosts_share_an_exhaustive_search(slotlab):
    args = ("check", "textbook:two-phase-commit/7")
    status, output, received = run_on_two_hosts(slotlab, *args, "--json")
    states = 2**7 + 4**7 + 6**7  # the published count
    assert (status, json.loads(output)["states"]) == (0, states)
    assert received > states
    args = ("check", "network/two-streams", "--max-states", "20M")
    alone = slotlab.run(*args)
    assert run_on_two_hosts(slotlab, *args)[:2] == (alone.returncode, alone.stdout)


def test_two_hosts_share_the_timed_runs_of_a_large_cluster(slotlab, write_file):
    dump = write_file(make_dump(60), "nodes.txt")
    args = ("check", "--nodes", str(dump), "--crash", "B", "--delays", "0", "--runs", "8")
    alone = slotlab.run(*args)
    assert "8 " in alone.stdout.splitlines()[0]
    assert run_on_two_hosts(slotlab, *args)[:2] == (alone.returncode, alone.stdout)
