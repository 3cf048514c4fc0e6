"""Tests the commonest reasons why a reshard stops, and the built-in operations.

The expected results are those of ordinary servers; see tests/bench/real_reshards.json. Each
assertion is true of every run, unless it says otherwise.
"""

import json

import pytest

from harness import ROOT, SEED

RUNS = 10
SECOND = 1_000_000


def check(slotlab, *args, runs=RUNS):
    """Returns the exit status and the timed runs."""
    result = slotlab.run("check", *args, "--delays", 0, "--runs", runs, "--seed", SEED, "--json")
    return result.returncode, json.loads(result.stdout)["timed_runs"]


def move_one_key(times, timeout_ms=15000, replicas=1):
    return f"""title: t
cluster: {{masters: 3, replicas: {replicas}, keys: {{7: 1}}}}
operator: {{migrate: 7, from: A, to: B}}
servers: {{node-timeout-ms: {timeout_ms}}}
timed-runs: {{{times}}}
"""


@pytest.mark.parametrize("dialect", ["redis-8", "valkey-9"])
@pytest.mark.parametrize("work", ["key", "config-write"])
def test_clients_wait_for_a_busy_node(slotlab, write_file, dialect, work):
    _, runs = check(slotlab, write_file(move_one_key(f"{work}: 1s")), "--dialect", dialect)
    assert runs["outcomes"]["done"]["runs"] == RUNS and runs["extent"]["failovers"]["runs"] == 0
    assert 0.9 * SECOND < runs["extent"]["unavailable_us"]["median"] < 2.5 * SECOND


def test_a_node_that_is_busy_for_long_is_replaced(slotlab, write_file):
    status, runs = check(slotlab, write_file(move_one_key("key: 15s", timeout_ms=1000)))
    assert runs["extent"]["failovers"]["runs"] == runs["stopped_runs"] == RUNS
    assert status != 0


def test_saves_that_outlast_the_node_timeout_have_no_outcome(slotlab, write_file):
    """Each node that flags a silent one has to save, and is then silent itself."""
    status, runs = check(slotlab, write_file(move_one_key("config-write: 15s", timeout_ms=1000)))
    assert status == 3 and runs["runs"] == 0 and "quiescent" in runs["unchecked"]


def test_migrate_times_out_only_if_the_destination_is_too_slow(slotlab, write_file):
    """The timeout of 60 s does not cover the work of the source."""
    _, runs = check(slotlab, write_file(move_one_key("key: 100s", 600_000, replicas=0)))
    assert runs["outcomes"]["done"]["runs"] == RUNS
    _, runs = check(slotlab, write_file(move_one_key("key: 200s", 600_000, replicas=0)))
    assert "IOERR" in runs["stop"]


def test_valkey_cannot_replicate_step_4_to_a_busy_replica(slotlab, write_file):
    status, runs = check(slotlab, write_file(move_one_key("key: 6s")), "--dialect", "valkey-9")
    assert status != 0 and "step 4: NOREPLICAS" in runs["stop"]


def test_a_slow_command_is_unchecked_on_a_binary(slotlab, write_file):
    path = write_file(move_one_key("key: 101ms"))
    status, runs = check(slotlab, path, "--server", "redis-server")
    assert status == 3 and runs["runs"] == 0 and "100ms" in runs["unchecked"]


def test_a_new_master_is_not_ready_at_once(slotlab, write_file):
    """With a single other master, gossip cannot take as long as the delay."""
    text = """title: t
cluster: {A: {slots: [0-16383]}, D: {joined: false}}
operators:
  move: {migrate: 7, from: A, to: D, wait-for: join}
  join:
    retries: unlimited
    steps:
      - {step: meet, to: A, send: CLUSTER MEET D}
      - {step: a, to: A, send: CLUSTER NODES, until: master D}
      - {step: d, to: D, send: CLUSTER NODES, until: owner 7 A}
"""
    status, runs = check(slotlab, write_file(text))
    assert status == 3 and runs["stopped_runs"] == RUNS and "CLUSTERDOWN" in runs["stop"]
    text += '      - {step: ok, to: D, send: CLUSTER INFO, until: "contains cluster_state:ok"}\n'
    status, runs = check(slotlab, write_file(text))
    assert status == 0 and runs["extent"]["duration_us"]["median"] > 5 * SECOND


def test_gossip_about_a_new_master_is_faster_than_its_delay(slotlab, write_file):
    """Redis 8.8.0 stops in 10 of 10 runs, so in over 69 % of all. The model does in 92 %."""
    text = (ROOT / "scenarios/operations/add-a-shard.yaml").read_text()
    text = text.replace("- {step: ready", "# ").replace("slots: 100", "slots: 1")
    assert check(slotlab, write_file(text), "--traffic", 0, runs=100)[1]["stopped_runs"] > 69


@pytest.mark.parametrize("dialect, least, most", [("redis-8", 5, 13), ("valkey-9", 44, 140)])
def test_an_atomic_migration_has_a_fixed_cost(slotlab, dialect, least, most):
    _, runs = check(slotlab, "--atomic", "--crash", "none", "--masters", 3, "--dialect", dialect)
    assert least <= runs["extent"]["duration_us"]["median"] / 1000 <= most


def test_a_paused_source_sends_no_snapshot(slotlab):
    """Otherwise it hands over when it resumes, in a fifth of the runs. Redis 8.8.0 seldom does."""
    args = "--atomic --pause A --masters 3 --delays 0 --runs 400 --traffic 100 --json".split()
    runs = json.loads(slotlab.run("check", *args, "--seed", SEED).stdout)["timed_runs"]
    assert runs["outcomes"]["data loss"]["runs"] < 40  # At 2 %, a false alarm is below 1e-6.


def test_the_last_slot_of_valkey_does_not_stay_open(slotlab, write_file):
    path = write_file("""title: t
dialect: valkey-9
cluster: {A: {slots: [0]}, A1: {replica-of: A}, B: {slots: [1-16383]}, B1: {replica-of: B}}
operator: {migrate: 0, from: A, to: B}
""")
    text = " ".join(slotlab.run("check", path, "--no-frequency", "--delays", 0).stdout.split())
    assert "only with masters" in text and "open" not in text


@pytest.mark.long
@pytest.mark.parametrize("name, status", [
    ("add-a-shard", 0), ("remove-a-shard", 0), ("rolling-failover", 1), ("zone-loss", 1)])
def test_builtin_operation(slotlab, name, status):
    runs = slotlab.json("check", f"operations/{name}", "--runs", RUNS, status=status)["timed_runs"]
    assert status == 1 or runs["outcomes"]["done"]["runs"] == RUNS


def test_a_suite_checks_an_edited_copy_of_an_operation(slotlab, write_file, tmp_path):
    write_file((ROOT / "scenarios/demo/right-order.yaml").read_text())
    write_file("title: mine\n", "operations/add-a-shard.yaml")
    assert slotlab.run("check", tmp_path).returncode == 2


@pytest.mark.parametrize("tool, error", [
    ("reshard 7.0, from: [A, C], to: B, slots: 2", "fix your cluster problems before resharding"),
    ("rebalance 7.0", "fix your cluster problems before rebalancing"),
])
def test_a_tool_refuses_a_cluster_with_a_dead_master(slotlab, write_file, tool, error):
    """So do the tools of Redis 8.8.0 and Valkey 9.1.0, with status 1."""
    path = write_file(f"""title: t
cluster: {{A: {{slots: [0-9]}}, A1: {{replica-of: A}}, B: {{slots: [10]}}, C: {{slots: [11-14]}}}}
operators:
  first: {{steps: [{{step: 1, to: B, send: PING}}, {{step: 2, to: B, send: PING}}]}}
  move: {{tool: {tool}, wait-for: first}}
faults: [{{crash: A, restart: never, between-steps: [1, 2]}}]
""")
    text = " ".join(slotlab.output("show", path, "--seed", SEED).split())
    assert "Unfinished" in text and error in text


def test_a_reshard_refuses_a_source_that_has_been_replaced(slotlab, write_file):
    path = write_file("""title: t
cluster: {masters: 3, replicas: 1}
operators:
  first:
    steps:
      - {step: 1, to: A1, send: CLUSTER FAILOVER}
      - {step: 2, to: A, send: CLUSTER NODES, until: owner 0 A1, retries: unlimited}
  move: {tool: reshard 7.0, from: [A, C], to: B, slots: 2, wait-for: first}
""")
    status, runs = check(slotlab, path)
    assert status != 0 and "not a master" in runs["stop"]
