"""Rebuilds of public bug reports, on the releases that have them."""

import json
import random

import pytest

import operations
from harness import ROOT, install_server, list_replays

pytestmark = pytest.mark.check_options("--no-frequency")

REDIS, VALKEY = "redis-8.8.0", "valkey-9.1.0"
NONE = "NO FAILURE FOUND"


@pytest.mark.parametrize(
    "name, release, status, answer, evidence",
    [
        ("slot-left-out", VALKEY, 1, "FAIL Outage: slot 5461 has no owner", "but not slot 5461"),
        ("restart-reopens-a-slot", REDIS, 0, NONE, "no-open-slots"),
        ("replica-of-a-replica", REDIS, 1, "FAIL Unfinished: A2 replicates", "A2 does not follow"),
        ("replica-of-a-replica", VALKEY, 0, NONE, "replicas-have-master"),
        ("migration-fails-later", VALKEY, 3, "INCONCLUSIVE", "NOPERM"),
        ("new-master-not-ready", REDIS, 3, "INCONCLUSIVE", "stopped at step 3: ERR Target"),
        ("replica-too-stale", VALKEY, 1, "FAIL", "cluster-replica-validity-factor"),
        ("wrong-database", VALKEY, 1, "FAIL", "whose last write B lacks"),
        ("wrong-database", VALKEY, 1, "FAIL", "B has the key {b}zero in database 1"),
        ("add-node-after-pod-loss", REDIS, 0, NONE, "membership (1)"),
    ],
)
def test_report(slotlab, name, release, status, answer, evidence):
    args = [ROOT / f"tests/data/field/{name}.yaml", "--server", install_server(release)]
    text = " ".join(slotlab.output("check", *args, "--runs", 1, "--verbose", status=status).split())
    assert text.startswith(answer) and evidence in text and "New" not in text


@pytest.mark.parametrize(
    "release, question",
    [
        (VALKEY, "tests/data/field/source-dies-among-five.yaml"),
        (VALKEY, "--masters 20 --crash A --atomic --delays 1"),
        (REDIS, "--masters 5 --crash A --atomic --delays 1"),  # replicates a snapshot and a trim
        (REDIS, "--pause A --atomic --masters 3 --replicas 0 --no-frequency"),
        (VALKEY, "--pause A --atomic --masters 3 --replicas 0 --no-frequency"),
        (REDIS, "--failover A"),
        (REDIS, "--restart A+A1 --delays 0 --runs 1"),
        (REDIS, "--pause A+B1 --delays 0 --runs 1"),
        (VALKEY, "--failover B --delays 1"),
        (REDIS, "tests/data/field/migrate-errors-ignored.yaml --delays 0 --runs 1"),
    ],
)
def test_failure_is_confirmed(slotlab, release, question):
    args = ["check", *question.split(), "--server", install_server(release)]
    report = slotlab.json(*args, status=1)
    assert report["answer"] == "FAIL" and "confirmed" in list_replays(report)


@pytest.mark.parametrize("release", [REDIS, VALKEY])
def test_two_of_three_masters_crash_together(timed, release):
    """Neither is replaced. If they crashed in turn, both could be."""
    args = ["--crash", "A+B", "--delays", 0, "--runs", 3, "--server", install_server(release)]
    report = timed.json("check", *args, status=1)
    assert set(list_replays(report)) == {"confirmed"}
    timed_runs = report["timed_runs"]
    assert timed_runs["server"] and timed_runs["failed"]["runs"] == 3
    assert timed_runs["extent"]["slots_without_owner"]["median"] > 10000


def test_first_paragraph_says_that_the_binary_diverges(slotlab):
    wrong_model = ["--dialect", "redis-8-bump-on-import", "--crash", "none"]
    text = slotlab.output("check", *wrong_model, "--runs", 1, "--server", install_server(REDIS))
    banner = " ".join(text.split("\n\n")[0].split())
    assert "diverges" in banner
    assert "no run that was tried ends" not in banner  # A run of the model loses data.


def test_promoted_replica_trims_a_completed_export(slotlab):
    trace = ROOT / "tests/data/released/106042ba/field/promoted-replica-trims.trace"
    slotlab.expect(1, "confirmed on", "check", trace, "--server", install_server(REDIS))


@pytest.mark.parametrize("database", [0, 1])
def test_write_of_a_program_outside_database_0(slotlab, write_file, database):
    path = write_file(
        "title: Two databases\ncluster: {A: {slots: [0-16383], keys: {3300: [b]}}}\n"
        "servers: {options: {cluster-databases: 2}}\n"
    )
    args = ["--server", install_server(VALKEY), "--faults", 0, "--goal", "owner(3300) = A"]
    program = ["redis-cli", "-p", "{A.port}", "-n", database, "SET", "f", 1]
    text = " ".join(slotlab.output("test", path, *args, "--", *program).split())
    assert ("outside database 0" in text) == (database != 0)


def test_other_order_of_a_join_does_not_refute_a_counterexample(slotlab, write_file):
    masters, rng = "ABCDE", random.Random(0)
    operators = operations.make_operators(rng, "new master", "redis-8", masters, 1, True)
    cluster = operations.make_cluster(masters, 100) | {"New": {"joined": False}}
    path = write_file(json.dumps({"title": "t", "cluster": cluster, "operators": operators}))
    args = ("--failover", "A", "--delays", 1, "--runs", 1, "--server", install_server(REDIS))
    report = json.loads(slotlab.run("check", path, *args, "--json").stdout)
    assert report["status"] != "passed"
    assert report["server"]["replays"][0]["status"] in ("confirmed", "inconclusive")
