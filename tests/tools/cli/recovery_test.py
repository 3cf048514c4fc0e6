"""Tests the tools `resume` and `fix`, and the stage of `check` that tries them.

The expected results are those of ordinary servers; see tests/bench/real_reshards.json.
"""

import json
import random
import re
import sys

import pytest

from harness import SEED, bound_count

MOVE = "{migrate: 0-3, from: A, to: B, on-no-reply: stop}"


def check(slotlab, *args, runs=10):
    result = slotlab.run("check", *args, "--delays", 0, "--runs", runs, "--seed", SEED, "--json")
    return json.loads(result.stdout)


def write_steps(*steps):
    """Returns an operator that takes these steps after it has moved one of 3 keys, and stops."""
    steps = ["to: B, send: CLUSTER SETSLOT 7 IMPORTING A",
             "to: A, send: CLUSTER SETSLOT 7 MIGRATING B",
             'to: A, send: "MIGRATE B k1{41432} 0 1000"', *steps,
             "to: C, send: PING, expect: is STOP", "to: B, send: CLUSTER SETSLOT 7 NODE B"]
    return ("title: t\ncluster: {masters: 3, replicas: 1, keys: {7: 3}}\ntimed-runs: {traffic: 0}\n"
            "operator:\n  retries: unlimited\n  steps:\n"
            + "".join(f"    - {{step: s{i}, {step}}}\n" for i, step in enumerate(steps)))


@pytest.mark.parametrize("dialect", ["redis-8", "valkey-9"])
@pytest.mark.parametrize("fault", ["--crash A", "--crash B", "--failover A", "--failover B"])
def test_resuming_repairs_an_interrupted_slot(slotlab, dialect, fault):
    args = [*fault.split(), "--between", "2,3", "--keys", 100, "--masters", 3, "--dialect", dialect]
    report = check(slotlab, *args)
    found, extent = report["recovery"], report["timed_runs"]["extent"]
    # In a sample of 1,440 runs, all were interrupted. None of 240 recoveries lost data.
    assert found["runs"] >= 10 - bound_count(10, 0.01)
    assert found["resume"]["loses_data"] <= bound_count(10, 0.01)
    repaired = found["resume"]["outcomes"]["done"]
    assert repaired >= found["runs"] - found["lost_before"] - found["resume"]["loses_data"]
    assert (found["fix"]["with_unreachable_masters"] > 0) == fault.startswith("--crash")
    with_gone = found["resume"]["with_unreachable_masters"]
    if (dialect, fault) == ("redis-8", "--crash B"):
        assert with_gone <= bound_count(10, 0.1)  # Only once the last of 10 batches has left A.
        most_moved = extent["keys_unreadable"]["worst"] + extent["keys_lost"]["worst"]
        assert with_gone == 0 or most_moved >= 100
    else:
        assert with_gone == found["runs"] * (fault == "--crash B")


@pytest.mark.parametrize("is_gone", [False, True])
def test_resuming_waits_for_a_former_destination(slotlab, write_file, is_gone):
    path = write_file(f"""title: t
dialect: valkey-9
cluster: {{masters: 3, replicas: 1, keys: {{7: 3}}}}
operators:
  move: {{migrate: 7, from: A, to: B, on-no-reply: stop}}
  again: {{tool: resume, wait-for: move, with-unreachable-masters: {json.dumps(is_gone)}}}
faults: [{{crash: B, restart: never, between-steps: [2, 3]}}]
timed-runs: {{traffic: 0}}
""")
    runs = check(slotlab, path, "--max-depth", 1)["timed_runs"]
    assert (runs["outcomes"]["done"]["runs"] > 0) == is_gone


@pytest.mark.parametrize("steps, needs_gone", [("1,2", False), ("3,4", True)])
def test_redis_needs_gone_only_if_the_source_has_no_keys(slotlab, write_file, steps, needs_gone):
    path = write_file(f"""title: t
dialect: redis-8
cluster: {{masters: 3, replicas: 1, keys: {{7: 100}}}}
operator: {{migrate: 7, from: A, to: B, on-no-reply: stop}}
faults: [{{crash: B, restart: never, between-steps: [{steps}]}}]
timed-runs: {{traffic: 0}}
""")
    # The epochs permit the collision in two thirds of the runs, so a false alarm is below 1e-6.
    resumed = check(slotlab, path, "--max-depth", 1, runs=40)["recovery"]["resume"]
    assert (resumed["with_unreachable_masters"] > 0) == needs_gone and not resumed["stops"]


def test_fix_deletes_keys_if_the_destination_has_most(slotlab, write_file):
    path = write_file(write_steps('to: A, send: "MIGRATE B k2{41432} 0 1000"'))
    found = check(slotlab, path, runs=40)["recovery"]
    assert found["runs"] == found["resume"]["outcomes"]["done"] == 30
    assert found["fix"]["loses_data"] == found["fix"]["outcomes"]["data loss"] > 0


def test_a_slot_that_both_sides_have_forgotten(slotlab, write_file):
    path = write_file(write_steps(*(f"to: {n}, send: CLUSTER SETSLOT 7 STABLE" for n in "AB")))
    found = check(slotlab, path)["recovery"]
    assert found["resume"]["outcomes"]["done"] == found["fix"]["outcomes"]["outage"] == 10


def test_resuming_stops_in_an_unknown_state(slotlab, write_file):
    path = write_file(write_steps("to: C, send: CLUSTER SETSLOT 7 IMPORTING A"))
    resumed = check(slotlab, path)["recovery"]["resume"]
    assert resumed["outcomes"]["unfinished"] == 10 and "two shards" in min(resumed["stops"])


def test_resuming_stops_at_a_move_in_the_other_direction(slotlab, write_file):
    path = write_file("""title: t
cluster: {A: {slots: [0-99], keys: {7: 3}}, B: {slots: [100-16383]}}
views: {A: {migrating: {7: B}}, B: {importing: {7: A}}}
operator: {tool: resume, slot: 7, from: B, to: A}
""")
    assert "is moving to B" in check(slotlab, path)["timed_runs"]["stop"]


def generate_views(generator):
    """Returns a scenario with slot 7 in a state that gossip does not change, and a destination."""
    cluster = {"A": {"slots": ["0-6"]}, "B": {"slots": ["8-99"]}, "C": {"slots": ["100-16383"]}}
    cluster["A"]["keys"] = {0: 1}  # Without any keys, the model would add some to slot 7.
    owner, has_owner = generator.choice([("A", True), ("A", True), ("B", True), ("A", False)])
    cluster[owner]["slots"].append(7)
    destination = generator.choice([None, "B"])
    peers = "AB" if destination else "ABABC"  # The model also takes the source, which is A.
    views = {name: {} for name in cluster}
    for name, likely in (("A", "migrating"), ("B", "importing"), ("C", "importing")):
        if generator.random() < (0.15 if name == "C" else 0.7):
            views[name][likely] = {7: generator.choice(peers.replace(name, ""))}
        if generator.random() < (0.15 if name == "C" else 0.6):
            cluster[name].setdefault("keys", {})[7] = [f"{name}{{41432}}"]
    if not has_owner:
        views["A"]["owners"] = {7: "B"}
    return {"title": "t", "dialect": generator.choice(["redis-7.0", "redis-8"]),
            "cluster": cluster, "views": views}, destination


def list_changes(commands):
    """Returns the SETSLOT commands, except for the transactions that only look at hidden keys."""
    text = re.sub(r"(?s)MULTI.*?EXEC", "", "\n".join(commands))
    return re.findall(r"\w+: CLUSTER SETSLOT .*", text)


@pytest.mark.long
@pytest.mark.no_sanitize
def test_the_model_sends_what_the_program_sends(slotlab, write_file, pytestconfig):
    """A third of the states are repaired and a third refused, so a false alarm is below 1e-6."""
    generator, repairs = random.Random(SEED), set()
    for _ in range(pytestconfig.getoption("scenarios") or 60):
        scenario, destination = generate_views(generator)
        arguments = ["--slot", 7, "--to", "{B}"] if destination else []
        report = json.loads(slotlab.run(
            "test", write_file(json.dumps(scenario)), "--faults", 0, "--seeds", 1, "--json", "--",
            sys.executable, slotlab.resume_path, "{A}", "--apply", *arguments).stdout)
        sent = list_changes(f"{each['node']}: {each['command']}" for each in report["commands"])
        move = {"slot": 7, "from": "A", "to": "B"} if destination else {}
        scenario |= {"timed-runs": {"traffic": 0}, "operators": {
            "first": {"steps": [{"step": 1, "to": "C", "send": "PING"}]},
            "recover": {"tool": "resume", "wait-for": "first", **move}}}
        shown = slotlab.run("show", write_file(json.dumps(scenario)), "--seed", 1).stdout
        assert list_changes(re.findall(r"recover -> (.*)", shown)) == sent, scenario
        repairs.add(bool(sent))
    assert repairs == {False, True}


def test_giving_up_a_shard_is_no_repair(slotlab):
    found = check(slotlab, "--crash", "C+C1", "--masters", 3)["recovery"]
    assert found["fix"]["outcomes"]["data loss"] == found["resume"]["outcomes"]["data loss"] == 10
    assert found["lost_before"] == 10 and found["fix"]["loses_data"] == 0


def test_resuming_stops_with_an_old_replica(slotlab, write_file):
    path = write_file("""title: t
dialect: valkey-9
cluster:
  A: {slots: [0-99], keys: {7: 3}}
  B: {slots: [100-16383]}
  B1: {replica-of: B, dialect: valkey-8.0}
operator: {migrate: 7, from: A, to: B}
faults: [{abort: operator, between-steps: [1, 2]}]
""")
    assert "B1 has another version" in min(check(slotlab, path)["recovery"]["resume"]["stops"])


@pytest.mark.long
def test_the_counterexample_is_continued_if_no_timed_run_is_interrupted(slotlab, write_file):
    """Gossip has left B long before nearly any instant of this window."""
    path = write_file("""title: t
cluster: {masters: 3, replicas: 1, keys: {7: 3}}
operator: {migrate: 7, from: A, to: B}
faults: [{crash: B, restart: never, between-steps: [4, 5]}]
timed-runs: {config-write: 90ms, socket-write: 1us}
""")
    found = slotlab.json("check", path, "--runs", 1, "--seed", SEED, status=1)["recovery"]
    assert found["first_seed"] is None and found["resume"]["outcomes"]["done"] == 1
    assert slotlab.json("check", path, "--no-frequency", status=1)["recovery"] == found


def test_the_counterexample_can_have_an_added_client(slotlab):
    found = check(slotlab, "--order", "1,3,4,5,6", "--crash", "none", "--traffic", 0)
    assert found["answer"] == "FAIL" and found["recovery"] is None


@pytest.mark.long
@pytest.mark.no_sanitize
def test_resume_waits_for_the_failover_and_moves_no_other_slot(slotlab, write_file):
    path = write_file(f"""title: t
cluster: {{masters: 3, replicas: 1, keys: {{0-3: 3}}}}
operators: {{move: {MOVE}, again: {{tool: resume, wait-for: move}}}}
faults: [{{crash: A, restart: never, between-steps: [1, 2]}}]
""")
    runs = check(slotlab, path, runs=60)["timed_runs"]
    assert runs["extent"]["slots_down"]["runs"] == 0 and runs["extent"]["slots_moved"]["runs"] == 60
    assert runs["extent"]["slots_moved"]["median"] < 4
    assert runs["outcomes"]["unfinished"]["runs"] > 0


def test_fix_finds_its_slots(slotlab, write_file):
    path = write_file("""title: t
cluster: {A: {slots: [0-99], keys: {7: 1, 9: 1}}, B: {slots: [100-16383]}}
views: {A: {migrating: {7: B}}, B: {importing: {7: A, 9: A}}}
operators:
  drop: {steps: [{step: 1, to: B, send: CLUSTER DELSLOTSRANGE 200 299}]}
  repair: {tool: fix 7.0, wait-for: drop}
servers: {require-full-coverage: false}
timed-runs: {traffic: 0}
""")
    assert check(slotlab, path)["timed_runs"]["outcomes"]["done"]["runs"] == 10


@pytest.mark.long
def test_a_second_attempt_finishes_the_procedure(slotlab, write_file):
    tool = "tool: reshard 7.0, from: A, to: B, slots: 3"
    path = write_file(f"""title: t
cluster: {{masters: 3, keys: {{0-5: 1}}}}
operators:
  move: {{{tool}}}
  repair: {{tool: resume, wait-for: move}}
  again: {{{tool}, wait-for: repair}}
faults: [{{abort: move}}]
""")
    runs = check(slotlab, path)["timed_runs"]
    assert runs["outcomes"]["done"]["runs"] == runs["runs"] > 0


def test_keys_move_in_a_random_order(slotlab, write_file):
    path = write_file("""title: t
cluster: {masters: 3, keys: {7: 2}}
operator: {migrate: 7, from: A, to: B}
""")
    texts = [slotlab.output("show", path, "--seed", SEED + i) for i in range(40)]
    assert {re.search(r" KEYS (..)", text)[1] for text in texts} == {"k1", "k2", "t:"}
