"""The search varies what a scenario leaves open, and executes commands that were given up on.

Each failure has a nearest variant that passes. A server binary is the oracle of the failures.
"""

import pytest

from harness import find_violation, list_replays

LATE_COMMAND = """title: Roll back if the source does not answer
cluster: {masters: 2, keys: {7: 1}}
operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B, on-no-reply: skip}
    - {step: undo, to: B, send: CLUSTER SETSLOT 7 STABLE, if: 2 failed}
    - {step: 3, migrate-keys: 7, from: A, to: B, if: 2 succeeded}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B, if: 2 succeeded}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B, if: 2 succeeded}
faults: [{pause: A, between-steps: [1, 2]}]
check: {eventually-always: [slots-served]}
"""
OPEN_EPOCH = """title: An empty slot is given to a new master
cluster:
  A: {epoch: 1, slots: [0-8191]}
  B: {epoch: 2, slots: [8192-16383]}
  D: {}
operator:
  fair: true
  steps:
    - {step: 1, to: D, send: CLUSTER SETSLOT 7 NODE D}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 NODE D}
    - {step: 3, to: B, send: CLUSTER SETSLOT 7 NODE D}
check: {always: [slot-has-owner]}
"""
FIX_TIE = """title: fix when the source has lost its migrating state
cluster:
  A: {slots: [0-8191], keys: {7: ["k1{41432}"]}}
  B: {slots: [8192-16383], keys: {7: ["k2{41432}"]}}
views: {B: {importing: {7: A}}}
operator: {tool: fix 7.0}
check: {always: [no-key-loss]}
"""
LATE_AFTER_PARTITION = LATE_COMMAND.replace("pause: A", "partition: [operator, A]")
LATE_AFTER_RETRY = """title: The first attempt arrives after the last step
cluster: {masters: 2, keys: {7: 1}}
operator:
  fair: true
  on-no-reply: retry
  retries: unlimited
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: B, send: CLUSTER SETSLOT 7 STABLE}
faults: [{partition: [operator, B]}]
check: {eventually-always: [no-open-slots]}
"""
EXECUTED_TWICE = """title: A command is sent again, because a partition has lost its reply
cluster: {masters: 2}
operator:
  fair: true
  steps:
    - {step: 1, to: A, send: CLUSTER DELSLOTS 7}
    - {step: 2, to: A, send: CLUSTER ADDSLOTS 7}
faults: [{partition: [operator, A]}]
"""
BROKEN_TRANSACTION = """title: A command that is sent again is no longer within its transaction
cluster: {masters: 2}
operator:
  steps:
    - {step: 1, to: A, send: MULTI, ignore-errors: ERR MULTI calls}
    - {step: 2, to: A, send: CLUSTER DELSLOTS 7}
    - {step: 3, to: A, send: DISCARD, on-error: continue}
faults: [{partition: [operator, A]}]
"""
CASES = {
    "pause": (LATE_COMMAND, "pause: A", "crash: A"),
    "partition": (LATE_AFTER_PARTITION, "between-steps: [1, 2]", "after-step: 2"),
    "lost reply": (LATE_AFTER_PARTITION.replace("[1, 2]}", "[1, 2], heals: never}"),
                   "between-steps: [1, 2]", "after-step: 2"),
    "twice": (EXECUTED_TWICE, "DELSLOTS 7}", "DELSLOTS 7, on-error: continue}"),
    "new connection": (BROKEN_TRANSACTION, "[operator, A]", "[operator, B]"),
    "retry": (LATE_AFTER_RETRY, "on-no-reply: retry", "on-no-reply: wait"),
    "epoch": (OPEN_EPOCH, "D: {}", "D: {epoch: 3}"),
    "tie": (FIX_TIE, '["k1{41432}"]', '["k1{41432}", "k3{41432}"]'),
}


@pytest.mark.parametrize("case", CASES)
def test_fails_unlike_its_nearest_variant(slotlab, write_file, case):
    text, old, new = CASES[case]
    args = ("--no-frequency", "--threads", 1)
    assert slotlab.json("check", write_file(text), *args, status=1)["answer"] == "FAIL"
    assert slotlab.json("check", write_file(text.replace(old, new)), *args)["answer"] == "PASS"


@pytest.mark.parametrize("case", CASES)
def test_trace_replays(slotlab, write_file, tmp_path, case):
    trace = tmp_path / "run.trace"
    args = ("--no-frequency", "--threads", 1, "--trace", trace)
    report = slotlab.json("check", write_file(CASES[case][0]), *args, status=1)
    slotlab.expect(1, find_violation(report)["name"] + " VIOLATED", "show", trace)


@pytest.mark.parametrize("fault", ("pause: A", "abort: operator, before-step: 1"))
def test_only_a_partition_loses_a_reply(slotlab, write_file, fault):
    text = EXECUTED_TWICE.replace("A]}]", f"A], after-step: 2}}, {{{fault}}}]")
    assert slotlab.json("check", write_file(text), "--no-frequency")["answer"] == "PASS"


def test_cause_names_the_abandoned_step(slotlab, write_file):
    args = (write_file(LATE_COMMAND), "--no-frequency", "--threads", 1)
    report = " ".join(slotlab.output("check", *args, status=1).split())
    assert "After the operator has given up on step 2, A " in report


def test_timed_runs_try_both_winners_of_a_tie(slotlab, write_file):
    """Only B deletes a key when it wins."""
    report = slotlab.json("check", write_file(FIX_TIE), "--runs", 40, "--threads", 1, status=1)
    runs = [each["runs"] for each in report["timed_runs"]["outcomes"].values()]
    assert sum(runs) == 40 and max(runs) < 40


def test_cause_names_the_tie(slotlab, write_file):
    args = (write_file(FIX_TIE), "--no-frequency", "--threads", 1)
    assert "Because fix prefers it in a tie, B takes" in slotlab.output("check", *args, status=1)


@pytest.mark.parametrize("case", CASES)
def test_is_confirmed_on_a_binary(slotlab, live_options, write_file, case):
    args = ("--server", live_options.server, "--dialect", live_options.dialect, "--no-frequency")
    report = slotlab.json("check", write_file(CASES[case][0]), *args, "--threads", 1, status=1)
    assert list_replays(report) == ["confirmed"]
