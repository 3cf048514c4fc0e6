"""Scenarios without clients, or without keys in the slot at risk, that must not pass."""

import json

import pytest

from harness import find_violation, split_report

pytestmark = pytest.mark.check_options("--no-frequency")

IMPORTING = "to: B, send: CLUSTER SETSLOT 7 IMPORTING A"
MIGRATING = "to: A, send: CLUSTER SETSLOT 7 MIGRATING B"
MIGRATE = "migrate-keys: 7, from: A, to: B"
ASSIGN = [f"to: {node}, send: CLUSTER SETSLOT 7 NODE B" for node in "BAC"]
CLOSE = [f"to: {node}, send: CLUSTER SETSLOT 7 STABLE" for node in "AB"]
STEAL = [f"to: B, send: CLUSTER {each}" for each in ("DELSLOTS 7", "ADDSLOTS 7", "BUMPEPOCH")]
COPY = """to: A, send: 'MIGRATE B "" 0 5000 COPY KEYS k1{41432}'"""
READER = "clients: {sessions: {c: {program: [GET foo]}}}\n"
DOCUMENTED = [IMPORTING, MIGRATING, MIGRATE, *ASSIGN]
EMPTY = "{masters: 3, keys: {0: 0}}"  # Otherwise, a master that is flushed gets keys.


def make_scenario(steps, cluster="{masters: 3}"):
    lines = "".join(f"    - {{step: {i}, {step}}}\n" for i, step in enumerate(steps, 1))
    return f"title: t\ndialect: redis-8\ncluster: {cluster}\noperator:\n  steps:\n{lines}"


# Each failure in this file is confirmed with --server on Redis 8.8.0 or Valkey 9.1.0.
@pytest.mark.parametrize(
    "text",
    (
        make_scenario([IMPORTING, MIGRATING, *CLOSE]),
        make_scenario([IMPORTING, MIGRATE, *ASSIGN]),
        make_scenario([*DOCUMENTED, "to: A, send: FLUSHALL"], EMPTY),
        make_scenario([IMPORTING, MIGRATING, *ASSIGN], "{masters: 3, keys: {12182: [foo]}}"),
        make_scenario(STEAL),
        make_scenario([*DOCUMENTED, "to: A, send: FLUSHALL"], EMPTY).replace(" 7", " 5460"),
        make_scenario([IMPORTING, MIGRATING, *CLOSE]) + READER,
        make_scenario([IMPORTING, MIGRATING, COPY, f"{MIGRATE}, replace: true", *ASSIGN]),
    ),
    ids="cancel no-MIGRATING flush keys-elsewhere steal last-slot reader DEL".split(),
)
@pytest.mark.long
def test_procedure_loses_a_key_that_the_file_does_not_state(slotlab, write_file, tmp_path, text):
    path, trace = write_file(text), tmp_path / "run.trace"
    report = slotlab.json("check", path, "--trace", trace, status=1)
    assert find_violation(report)["name"] in ("no-lost-writes", "linearizable")
    assert "clients:" in trace.read_text()
    slotlab.output("show", trace, status=1)


@pytest.mark.parametrize(
    "question", ("--dialect valkey-9 --partition A,B", "--pause B --replicas 0")
)
def test_atomic_migration_loses_a_write_after_a_fault(slotlab, question):
    args = ("check", "--atomic", *question.split(), "--delays", 1)
    assert "resume-writes" in find_violation(slotlab.json(*args, status=1))["mechanism"]


def test_documented_steps_pass_and_state_the_assumption(slotlab, write_file):
    text = make_scenario(DOCUMENTED) + "network: {streams: 1}\n"  # so that the proof fits
    report = slotlab.json("check", write_file(text))
    assert report["answer"] == "PASS"
    assert "no-clients" in report["assumptions"]


def test_success_without_a_move_is_reported(slotlab, write_file):
    poll = "to: B, send: CLUSTER MIGRATION STATUS ALL, until: lacks running, retries: unlimited"
    text = make_scenario(["to: B, send: CLUSTER MIGRATION IMPORT 7 7", poll])
    text += "faults: [{crash: B}]\nclients: {sessions: {c: {program: [GET foo]}}}\n"
    output = slotlab.output("check", write_file(text), "--delays", 1)
    assert "slot 7 unmoved" in split_report(output)["Also"]


@pytest.mark.parametrize(
    "step, dialect",
    (
        ("to: B, send: CLUSTER MIGRATION IMPORT 7 7", "redis-8"),
        ("to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B", "valkey-9"),
    ),
)
def test_slot_of_an_atomic_migration_has_a_key(slotlab, write_file, step, dialect):
    args = (write_file(make_scenario([step])), "--dialect", dialect, "--delays", 0)
    assert "no-keys" not in slotlab.json("check", *args)["assumptions"]


@pytest.mark.parametrize("operator", ("tool: rebalance 7.0, weights: {A: 1, B: 3}",
                                      "tool: reshard 7.0, from: [A], to: B, slots: 50"))
@pytest.mark.long
def test_keys_of_the_timed_runs_are_searched_too(slotlab, write_file, operator):
    """Redis does not replicate the importing state, so B1 does not serve the moved keys."""
    nodes = "A: {slots: [0-99]}, B: {slots: [100-199]}, C: {slots: [200-299]}, B1: {replica-of: B}"
    path = write_file(f"title: t\ncluster: {{{nodes}}}\noperator: {{{operator}}}\n")
    args = ("check", path, "--failover", "B", "--delays", 0, "--keys", 10)
    assert "keys" in slotlab.output(*args, status=1).split("\n\n")[0]
    assert "no-keys" not in slotlab.json(*args, status=1)["assumptions"]


def test_keys_of_a_slot_that_is_taken_without_a_migration_are_searched(slotlab, write_file):
    commands = ("DELSLOTS 7", "ADDSLOTS 7", "BUMPEPOCH")
    path = write_file(json.dumps({
        "title": "t", "cluster": {"A": {"slots": ["0-99"]}, "B": {"slots": ["100-199"]}},
        "operator": {"steps": [{"step": number, "to": "B", "send": f"CLUSTER {each}"}
                               for number, each in enumerate(commands, 1)]},
        "check": {"always": ["no-key-loss"]}}))
    report = slotlab.json("check", path, "--keys", 20, "--delays", 0, status=1)
    assert (report["outcome"], find_violation(report)["name"]) == ("data loss", "no-key-loss")


@pytest.mark.long
def test_command_to_a_bystander_does_not_change_the_destination(slotlab, write_file):
    text = make_scenario([*DOCUMENTED[:-1], "to: C, send: CLUSTER SETSLOT 7 NODE A"])
    assert "B still owns" not in slotlab.output("check", write_file(text))


def test_write_that_was_handed_over_but_never_replicated_is_a_documented_loss(slotlab, write_file):
    start = "to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B"
    poll = "to: B, send: CLUSTER NODES, until: owner 7 B, retries: unlimited"
    masters = "A: {slots: [7, anchor]}, B: {slots: [anchor]}, C: {slots: [anchor]}"
    text = make_scenario([start, poll], f"{{{masters}, A1: {{replica-of: A}}}}")
    text += 'clients: {sessions: {c: {program: ["SET n{41432} 1"], map: {7: A}}}}\n'
    text += "faults: [{crash: A, restart: never}]\ncheck: {always: [no-lost-writes]}\n"
    args = ("check", write_file(text), "--dialect", "handover", "--delays", 1)
    assert find_violation(slotlab.json(*args, status=1))["severity"] == "documented"


def test_probes_beside_other_clients_are_named_as_a_sample(slotlab, write_file):
    report = slotlab.json("check", write_file(make_scenario(DOCUMENTED) + READER), "--delays", 0)
    assert "sample" in report["assumptions"]["no-clients"]


@pytest.mark.long
def test_the_sample_with_a_fault_and_a_delay_reaches_a_write_after_a_failover(slotlab):
    """A1 accepts a write while the restarted A still hands the slot over. With the same command
    as a client of the scenario, a whole level finds that."""
    args = ("--atomic", "--restart", "A", "--between", "1,2", "--masters", 3, "--delays", 1)
    assert slotlab.json("check", *args, status=1)["extent"]["writes_lost"] == 1
