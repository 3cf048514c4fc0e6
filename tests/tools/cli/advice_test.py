"""The advice and the other lines beside the table. endings_test.py checks the table itself."""

import json
import re

import pytest

from harness import ROOT, SEED, split_report

CASES = ROOT / "tests/data/first-use"
SWAPPED = ("--order", "1,2,3,5,4,6")


def read_report(slotlab, *args, status):
    return split_report(slotlab.output("check", *args, "--delays", 0, status=status))


def test_equal_epochs_get_their_remedy(slotlab, write_file):
    """SOURCE: "configEpoch conflicts resolution algorithm" in the cluster specification."""
    text = """title: t
cluster:
  A: {epoch: 2, id: "%s", slots: [0-5460], keys: {7: 1}}
  B: {epoch: %d, id: "%s", slots: [5461-10922]}
  C: {epoch: 1, slots: [10923-16383]}
operator: {migrate: 7, from: A, to: B}
"""
    equal, different = (write_file(text % ("1" * 40, epoch, "2" * 40), f"{epoch}.yaml")
                        for epoch in (2, 3))
    assert "different config epochs" in read_report(slotlab, equal, status=1)["Prevent"]
    assert "Prevent" not in read_report(slotlab, different, status=0)


@pytest.mark.long
def test_source_that_is_blocked_in_migrate_gets_its_remedy(slotlab, write_file):
    """SOURCE: the documentation of MIGRATE, which blocks its node until the timeout."""
    text = """title: t
cluster:
  A: {slots: [0-5460], keys: {7: ["k{41432}"]}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  A1: {replica-of: A}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, to: A, send: 'MIGRATE B "" 0 %d KEYS k{41432}'}
faults: [{partition: [B, A], between-steps: [2, 3]}, {pause: B, between-steps: [2, 3]}]
timed-runs: {pause: 25s, partition: 25s}
"""
    options = ("--delays", 0, "--runs", 20, "--seed", SEED)
    report = read_report(slotlab, write_file(text % 60000), *options[2:], status=1)
    assert re.search("A is blocked in MIGRATE to B .* A1 is promoted", report["Story"])
    assert "timeout well below cluster-node-timeout" in report["Prevent"]
    followed = slotlab.run("check", write_file(text % 1000), *options, "--json").stdout
    assert "in place of A" not in json.dumps(json.loads(followed)["endings"])


def test_ignored_error_is_the_cause_and_not_the_order(slotlab, write_file):
    """SOURCE: Redis 8.8.0 refuses SETSLOT NODE while it has keys of the slot."""
    path = write_file("""title: t
cluster: {masters: 3, keys: {7: 2}}
operator:
  on-error: continue
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: B, send: CLUSTER SETSLOT 7 NODE B}
""")
    report = read_report(slotlab, path, "--runs", 5, status=1)
    assert "Step 4: A answers SETSLOT NODE with \"ERR Can't assign hashslot" in report["Story"]
    assert report["Prevent"].startswith("Stop at a step") and "before" not in report["Prevent"]


def test_cancelled_migration_says_who_owns_the_slot(slotlab, write_file):
    path = write_file("""title: t
dialect: valkey-9
cluster: {masters: 3, replicas: 1, keys: {7: 50}}
operator:
  steps:
    - {step: start, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B}
    - {step: cancel, to: A, send: CLUSTER CANCELSLOTMIGRATIONS, on-error: continue}
""")
    report = read_report(slotlab, path, "--runs", 20, status=0)
    assert "cancelled" in report["Answer"] and "20 done no A owns slot 7." in report["Table"]


@pytest.mark.long
def test_changed_steps_are_not_called_safer_by_chance(slotlab):
    """Of 2,000 runs, 25 have an outage with the wait, and 33 without."""
    args = ("check", CASES / "wait-for-replica.yaml", "--delays", 1, "--seed", SEED)
    compared = split_report(slotlab.output(*args, "--runs", 200, status=1)).get("Compared", "")
    assert "less damage" not in compared
    other = slotlab.json(*args, "--runs", 200, status=1)["alternatives"][0]
    assert (other["documented_steps"], other["runs"]) == (True, 200)
    assert not other["safer"] and not other["riskier"]
    assert compared.endswith("Any difference may be chance.")


@pytest.mark.long
def test_no_sample_clears_fix(slotlab):
    """SOURCE: finding 1 in docs/findings.md. In this sample, `fix` happens to delete no key."""
    args = ("--abort", "--slots", "0-49", "--keys", 100, "--runs", 5)
    assert slotlab.json("check", *args, "--delays", 0)["recovery"]["fix"]["loses_data"] == 0
    assert "Avoid --cluster fix, which can delete keys" in read_report(slotlab, *args, status=0)[
        "Repair"]


@pytest.mark.long
def test_known_risk_is_not_hidden_by_a_milder_failure(slotlab):
    """SOURCE: the cluster specification. Replication is asynchronous, also that of MIGRATE."""
    args = ("check", "--crash", "B", "--between", "3,5", "--masters", 3, "--runs", 20)
    report = split_report(slotlab.output(*args, status=1))
    assert re.search("rare data loss .*loses .*keys.* permits", report["Table"])


def test_loop_of_redirections_has_its_duration(slotlab):
    """SOURCE: the documentation of CLUSTER SETSLOT. A step takes about a millisecond."""
    report = read_report(slotlab, *SWAPPED, "--crash", "none", "--runs", 10, status=0)
    loop = r"redirected in a loop until step 4 has run.* lasts [\d.]+ ms"
    assert re.search(loop, report["Answer"]) and "loop" in report["Clients"]
    assert report["Prevent"].startswith("Use the documented steps")


def test_advice_for_swapped_steps_is_to_restore_the_order(slotlab):
    args = (*SWAPPED, "--crash", "B", "--between", "5,4", "--runs", 20)
    advice = read_report(slotlab, *args, status=1)["Prevent"]
    assert advice.startswith("Use the documented steps") and "Valkey" not in advice


def test_all_clear_names_its_fault_and_its_limit(slotlab):
    report = read_report(slotlab, "--crash", "C", "--masters", 3, "--runs", 20, status=0)
    assert re.match("NO FAILURE FOUND Done in all 20 runs.* C crashes while", report["Answer"])
    assert "on 3 masters" in report["Not proof"]


def test_run_with_fewer_faults_does_not_displace_the_answer(slotlab):
    """SOURCE: Redis 8.8.0 replies CLUSTERDOWN, and serves again after this `fix`."""
    report = read_report(slotlab, "tests/data/field/master-then-replica.yaml", "--runs", 20,
                         status=1)
    assert "Data loss in all 20 runs" in report["Answer"] and "lose all data" in report["Table"]
    assert "B crashes" in report["Story"] and "B1 crashes" in report["Story"]
    assert re.search("unreachable-masters restores service.* without the lost", report["Repair"])


def test_line_on_clients_says_which_client_it_measures(slotlab):
    report = read_report(slotlab, "tests/data/field/client-without-ask.yaml", "--runs", 3, status=0)
    assert "the client app can fail" in report["Answer"]
    assert "not that of the scenario" in report["Clients"]
