"""Tests the commonest reasons why a reshard stops, and the built-in operations.

The expected results are those of ordinary servers; see tests/bench/real_reshards.json. Each
assertion is true of every run, unless it says otherwise.
"""

import json

import pytest

from harness import ROOT, SEED, flatten, split_report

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
    text = text.replace("- {step: ready", "# ").replace("100, wait-for: ready", "1, wait-for: join")
    assert check(slotlab, write_file(text), "--traffic", 0, runs=100)[1]["stopped_runs"] > 69


@pytest.mark.parametrize("dialect, least, most", [("redis-8", 5, 13), ("valkey-9", 44, 140)])
def test_an_atomic_migration_has_a_fixed_cost(slotlab, dialect, least, most):
    _, runs = check(slotlab, "--atomic", "--crash", "none", "--masters", 3, "--dialect", dialect)
    assert least <= runs["extent"]["duration_us"]["median"] / 1000 <= most


@pytest.mark.long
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


FIVE_SHARDS = ("--nodes", "tests/data/nodes/five-shards.txt")
THREE_SHARDS = ("--nodes", "tests/data/nodes/three-shards.txt")


def check_shards(slotlab, *args, status=0):
    """Returns what the report says of the cluster afterwards, and each shard's nodes and slots."""
    report = slotlab.json("check", *args, "--delays", 0, "--runs", 1, "--seed", SEED, status=status)
    shards = [each["after"] for each in report["afterwards"]["shards"]]
    return report["afterwards"], {" ".join(each["nodes"]): each["slots"] for each in shards}


@pytest.mark.long
@pytest.mark.parametrize("name, slots", [
    ("add-a-shard", [2730] * 5 + [2734]), ("remove-a-shard", [4096] * 4 + [0])])
def test_an_operation_ends_as_on_the_real_cluster(slotlab, name, slots):
    """The numbers are those of redis-cli on the cluster of Redis 8.8.0 that has given the dump."""
    change, shards = check_shards(slotlab, f"operations/{name}", *FIVE_SHARDS)
    assert shards == {f"{n} {n}1" * (count > 0): count for n, count in zip("ABCDEF", slots)}
    assert not change["not_removed"] and not change["not_joined"]


@pytest.mark.long
def test_a_new_shard_gets_the_slots_that_are_asked_for(slotlab, tmp_path):
    args = ("operations/add-a-shard", *THREE_SHARDS, "--slots", "5459-5462")
    change, shards = check_shards(slotlab, *args, "--out", tmp_path / "mine.yaml")
    assert shards == {"A A1": 5459, "B B1": 5460, "C C1": 5461, "D D1": 4}
    assert check_shards(slotlab, tmp_path / "mine.yaml")[0] == change
    assert check_shards(slotlab, *args, "--atomic")[1] == shards


def test_the_table_has_the_most_keys_of_a_shard(slotlab, write_file):
    change, _ = check_shards(slotlab, write_file("""title: t
cluster: {A: {slots: [0-9], keys: {0-9: 1}}, B: {slots: [10-19], keys: {10-19: 2}},
          C: {slots: [20-16383]}}
operators:
  first: {tool: reshard 7.0, from: B, to: A, slots: 2}
  second: {tool: reshard 7.0, from: A, to: C, slots: 3, wait-for: first}
"""))
    keys = [(s["before"]["keys"], s["most_keys"], s["after"]["keys"]) for s in change["shards"]]
    assert keys == [(10, 14, 11), (20, 20, 16), (0, 3, 3)]


def check_unfinished(slotlab, path):
    """Returns the report. Releases after Redis 7.0 would gossip a FORGET to the other nodes."""
    text = slotlab.run("check", path, "--dialect", "redis-7.0", "--delays", 0, "--runs", 1).stdout
    assert "Unfinished in 1 of" in flatten(text.split("\n\n")[0])
    return flatten(text)


@pytest.mark.long
def test_a_node_that_was_meant_to_go_stands_out(slotlab, write_file):
    text = (ROOT / "scenarios/operations/remove-a-shard.yaml").read_text()
    report = check_unfinished(slotlab, write_file(text.replace("- {step: B-forgets-D,", "# ")))
    assert "D is NOT REMOVED" in report and "still lists D" in report


def test_a_failover_that_is_only_requested_is_unfinished(slotlab, write_file):
    """A1 replies OK, but gets no majority."""
    assert "A1 has NOT TAKEN OVER" in check_unfinished(slotlab, write_file("""title: t
cluster: {masters: 3, replicas: 1}
operator: {steps: [{step: 1, to: B, send: PING}, {step: 2, to: A1, send: CLUSTER FAILOVER}]}
faults: [{partition: [A1, [B, C]], before-step: 2, heals: never}]
"""))


FORGET_B1 = "; ".join(f"{node}> FORGET B1" for node in ("A", "B", "C"))


@pytest.mark.parametrize("commands, problem", [
    ("B> FORGET B1; B> MEET B1", None),
    ("D> RESET HARD; D> MEET A", None),  # D joins with a new ID.
    ("A> FORGET B1; B1> RESET HARD", "B1 is NOT REMOVED"),  # B and C list its old ID.
    (FORGET_B1 + "; B1> RESET SOFT; B1> MEET D", "B1 and D have NOT JOINED"),
    # D does not know B yet, and so stays a master, but of nothing.
    ("D> MEET A; D> REPLICATE B; D> FAILOVER", "D has NOT TAKEN OVER"),
])
def test_the_last_command_about_a_node_must_have_its_effect(slotlab, write_file, commands, problem):
    steps = [{"step": number, "to": node.strip(), "send": "CLUSTER" + command,
              "on-error": "continue"}
             for number, (node, command) in enumerate(c.split(">") for c in commands.split(";"))]
    path = write_file(f"""title: t
cluster:
  A: {{slots: [0-5460]}}
  B: {{slots: [5461-10922]}}
  C: {{slots: [10923-16383]}}
  B1: {{replica-of: B}}
  D: {{joined: false}}
operator: {{steps: {json.dumps(steps)}}}
""")
    if problem:
        assert problem in check_unfinished(slotlab, path)
    else:
        args = ("--dialect", "redis-7.0", "--delays", 0, "--runs", 1)
        assert "Done in 1 of" in flatten(slotlab.run("check", path, *args).stdout)


@pytest.mark.long
def test_a_new_replica_belongs_to_the_shard_of_its_crashed_master(slotlab, tmp_path):
    path = tmp_path / "mine.yaml"
    check_shards(slotlab, "operations/add-a-shard", *THREE_SHARDS, "--slots", "0-9", "--out", path)
    path.write_text(path.read_text() + "faults: [{crash: D, restart: never, after-step: 6}]\n")
    result = slotlab.run("check", path, "--delays", 0, "--runs", 1, "--json")
    *_, added = shards = json.loads(result.stdout)["afterwards"]["shards"]
    assert len(shards) == 4 and added["after"]["nodes"] == ["D1"] and added["most_keys"] >= 3


def test_a_plain_move_has_no_table(slotlab):
    assert slotlab.json("check", "--crash", "none", "--masters", 3, "--delays", 0,
                        "--runs", 1)["afterwards"] is None


@pytest.mark.long
def test_a_scale_in_of_three_shards_has_an_answer(slotlab, write_file):
    """Before the rebalance, A has its own slots and those of three others, with a key in each."""
    report = slotlab.json("check", write_file("""title: t
cluster: {masters: 6, keys: {0-16383: 1}}
operators:
  f: {tool: reshard 7.0, from: F, to: A, slots: 2731}
  e: {tool: reshard 7.0, from: E, to: A, slots: 2730, wait-for: f}
  d: {tool: reshard 7.0, from: D, to: A, slots: 2731, wait-for: e}
  even: {tool: rebalance 7.0, wait-for: d}
"""))
    assert report["afterwards"]["shards"][0]["most_keys"] == 2731 * 3 + 2730
    assert "of the possible orders of config epochs" in json.dumps(report)


def test_an_oversized_check_says_so_before_it_begins(slotlab):
    args = ("--slots", "0-999", "--keys", 2000, "--masters", 3, "--max-time", "1ms")
    result = slotlab.run("check", *args)
    assert result.returncode == 3 and "only that run" in flatten(result.stderr)


def test_an_endless_poll_of_a_drained_master_has_its_cause(slotlab, write_file):
    """On Valkey 9.1.0, the job was gone after 5.6 s."""
    path = write_file("""title: t
dialect: valkey-9
cluster: {A: {slots: [0-16382]}, D: {slots: [16383]}}
operator:
  steps:
    - {step: move, to: D, send: CLUSTER MIGRATESLOTS SLOTSRANGE 16383 16383 NODE A}
    - {step: wait, to: D, send: CLUSTER GETSLOTMIGRATIONS, until: migration 16383 success,
       retries: unlimited}
""")
    answer = split_report(slotlab.output("check", path, "--no-frequency", status=3))["Answer"]
    assert "D becomes a replica of A" in answer and "full sync" in answer


def test_evicted_keys_have_their_cause_on_a_binary(slotlab, write_file):
    path = write_file("""title: t
servers: {options: {maxmemory: 4mb, maxmemory-policy: allkeys-lru}}
cluster: {masters: 3, keys: {0-9: 2000, 5461-5470: 2000}}
operator: {tool: reshard 7.0, from: A, to: B, slots: 10}
""")
    args = ("--server", "redis-server", "--delays", 0, "--runs", 1)
    report = split_report(slotlab.output("check", path, *args, status=1))
    assert "B has exceeded its maxmemory" in report["Story"]
