"""The failover defaults and the commands that guard a migration."""

import json

import pytest

pytestmark = pytest.mark.check_options("--no-frequency")

FOUR_NODES = """title: t
cluster:
  A: {slots: [7, anchor]}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  A1: {replica-of: A}
"""
A_FAILS = "faults: [{crash: A, restart: never}]\n"


def check(slotlab, *args):
    return json.loads(slotlab.run("check", "--json", "--threads", 1, *args).stdout)


def make_operator(*steps):
    lines = "".join(f"    - {{step: {i}, {step}}}\n" for i, step in enumerate(steps))
    return "operator:\n  fair: true\n  retries: unlimited\n  steps:\n" + lines


@pytest.fixture
def reaches(slotlab, write_file):
    def run(text, goal, delays=0):
        path = write_file(f"{text}check: {{sometimes: [{goal}]}}\nexpect: {{{goal}: reached}}\n")
        return check(slotlab, path, "--delays", delays)["properties"][0]["trace"] is not None

    return run


def test_failover_is_on_unless_it_is_disabled(reaches):
    assert reaches(FOUR_NODES + A_FAILS, "promoted")
    assert not reaches(FOUR_NODES + A_FAILS + "servers: {failure-detection: false}\n", "promoted")
    with_flag = FOUR_NODES.replace("of: A", "of: A, no-failover: true")
    assert not reaches(with_flag + A_FAILS, "promoted")


def test_replica_that_an_operator_adds_is_promoted(reaches):
    text = FOUR_NODES.replace("replica-of: A", "slots: []") + A_FAILS
    assert reaches(text + make_operator("to: A1, send: CLUSTER REPLICATE A"), "promoted")


def test_election_is_retried(reaches):
    # The first election is in epoch 4.
    text = FOUR_NODES + A_FAILS + make_operator("to: A1, send: CLUSTER NODES, until: epoch 5 A1")
    assert reaches(text, "procedure-done", delays=1)
    assert not reaches(text + "servers: {max-elections: 1}\n", "procedure-done", delays=1)


def test_each_failure_gets_its_election(reaches):
    text = FOUR_NODES + "faults: [{crash: [A, A1], max: 3}]\n"
    text += make_operator("to: A1, send: CLUSTER NODES, until: epoch 6 A1")
    assert reaches(text, "procedure-done")


def test_brief_recovery_after_the_election_bound_does_not_count(slotlab, write_file):
    text = FOUR_NODES + A_FAILS + "servers: {max-elections: 0}\n"
    text += make_operator(
        "to: A1, send: CLUSTER NODES, until: master A1", "to: A1, send: CLUSTER SETSLOT 7 NODE B"
    )
    text += "check: {eventually-always: [slot-has-owner]}\nexpect: {slot-has-owner: violated}\n"
    result = check(slotlab, write_file(text), "--delays", 0)
    assert result["verdict"] == "violated"
    assert result["assumptions"]["election-bound"] == "at most 0 elections per run"


def test_demotion_unblocks_wait(reaches):
    text = FOUR_NODES + make_operator(
        "to: A1, send: CLUSTER FAILOVER",
        "to: A, send: WAIT 2 0, ignore-errors: UNBLOCKED",
    )
    assert reaches(text, "procedure-done", delays=1)


@pytest.mark.parametrize("dialect, can_lag", (("redis-7.0", False), ("redis-7.2", True)))
def test_wait_covers_migrated_keys_only_before_7_2(reaches, dialect, can_lag):
    text = FOUR_NODES.replace("B: {slots: [anchor]", "B: {slots: [8, anchor], keys: {8: 1}")
    text += f"dialect: {dialect}\n" + make_operator(
        "to: A, send: CLUSTER SETSLOT 8 IMPORTING B",
        "migrate-keys: 8, from: B, to: A",
        "to: A, send: PING",
        "to: A, send: WAIT 1 0",
        "to: A1, send: CLUSTER COUNTKEYSINSLOT 8, expect: is 1",
    )
    assert reaches(text, "procedure-done")
    assert reaches(text, "command-refused", delays=1) == can_lag


ONE_SHARD = """title: t
dialect: valkey-9
cluster:
  A: {slots: [12182, anchor], keys: {12182: [foo]}}
  A1: {replica-of: A}
"""


# SOURCE: Redis 8.8.0 loses the key in this scenario in random runs.
def test_replica_copies_a_master_that_restarts_empty(slotlab, write_file):
    text = ONE_SHARD + "faults: [{crash: A}]\nservers: {persist-keys: false}\n"
    text += "check: {always: [no-key-loss]}\nexpect: {no-key-loss: violated}\n"
    assert check(slotlab, write_file(text))["properties"][0]["severity"] == "documented"


@pytest.mark.parametrize("fault", ["crash: A", "pause: A1"])
def test_replica_reconnects_after_a_fault(slotlab, write_file, fault):
    text = ONE_SHARD + f"faults: [{{{fault}}}]\n"
    text += make_operator('to: A, send: INFO replication, until: "contains connected_slaves:1"')
    text += "check: {eventually-always: [procedure-done]}\nexpect: {procedure-done: holds}\n"
    assert check(slotlab, write_file(text))["verdict"] == "holds"


def test_refused_sync_does_not_starve_gossip(slotlab, write_file):
    # A2 misses the failover, and then requests a sync from A until gossip corrects it.
    text = FOUR_NODES + "  A2: {replica-of: A}\nfaults: [{crash: A2}]\ndialect: redis-8\n"
    text += make_operator("to: A1, send: CLUSTER FAILOVER")
    text += "check: {always: [views-agree]}\nexpect: {views-agree: violated}\n"
    report = check(slotlab, write_file(text), "--delays", 0)
    assert report["properties"][0]["severity"] == "transient"


@pytest.mark.long
def test_disabled_elections_are_not_hidden(slotlab, write_file):
    text = FOUR_NODES + A_FAILS + "servers: {max-elections: 0}\n"
    text += make_operator("to: B, send: CLUSTER SETSLOT 7 IMPORTING A")
    path = write_file(text + "check: {always: [one-owner]}\nexpect: {one-owner: holds}\n")
    assumptions = slotlab.json("check", path)["assumptions"]
    assert assumptions["election-bound"] == "at most 0 elections per run"
    options = ["--process", "A", "--delays", 0]
    grid = slotlab.json("crash-points", path, *options)
    assert grid["assumptions"]["election-bound"] == assumptions["election-bound"]
