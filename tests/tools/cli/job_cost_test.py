"""Tests that written-out steps are reduced like a range, and that a timed run has a bound."""

import pytest

from harness import flatten

STEPS = ("to: B, send: CLUSTER SETSLOT # IMPORTING A", "to: A, send: CLUSTER SETSLOT # MIGRATING B",
         "migrate-keys: #, from: A, to: B", "to: B, send: CLUSTER SETSLOT # NODE B",
         "to: A, send: CLUSTER SETSLOT # NODE B")
CHEAP = ("--delays", 0, "--no-frequency")


def write_out(slots, omitted=None, extra="", steps=STEPS):
    """The label of each step is its number and its slot, as in s3-12."""
    lines = [f"    - {{step: s{number}-{slot}, {step.replace('#', str(slot))}}}\n"
             for slot in range(slots) for number, step in enumerate(steps, 1)
             if (number, slot) != omitted]
    return (f"title: t\ncluster: {{masters: 3, replicas: 1, keys: {{0-{slots - 1}: 1}}}}\n"
            f"operator:\n  steps:\n{''.join(lines)}{extra}")


def test_alike_slots_get_the_jobs_of_their_range(slotlab, write_file):
    ranged = write_file("title: t\ncluster: {masters: 3, replicas: 1, keys: {0-19: 1}}\n"
                        "operator: {migrate: 0-19, from: A, to: B}\n", "range.yaml")
    written = write_file(write_out(20))
    jobs = [slotlab.json("check", each, *CHEAP)["jobs"] for each in (written, ranged)]
    assert [each["added_command"] for each in jobs[0]] == [
        each["added_command"] for each in jobs[1]]
    assert "2 of 20 moving slots" in flatten(slotlab.output("check", written, *CHEAP, "--verbose"))


def test_one_slot_with_other_steps_is_searched(slotlab, write_file, tmp_path):
    trace = tmp_path / "run.trace"
    path = write_file(write_out(20, omitted=(3, 11)))
    assert "slot 11" in slotlab.output("check", path, *CHEAP, "--trace", trace, status=1).lower()
    assert "SETSLOT 11 NODE B" in slotlab.output("show", trace, status=1)


def test_a_window_keeps_its_slot_and_its_labels(slotlab, write_file):
    fault = "faults: [{crash: A, restart: never, between-steps: [s2-11, s3-11]}]\n"
    report = slotlab.output("check", write_file(write_out(20, extra=fault)), *CHEAP, status=1)
    assert "slot 11" in report.lower() and "s3-11" in report


@pytest.mark.long
@pytest.mark.no_sanitize
def test_the_odd_slot_of_a_long_procedure_gets_a_client(slotlab, write_file):
    steps = (*STEPS, "to: A, send: CLUSTER SAVECONFIG")
    path = write_file(write_out(16, omitted=(2, 5), steps=steps))
    assert "slot 5" in slotlab.json("check", path, *CHEAP, status=1)["headline"].lower()


@pytest.mark.long
@pytest.mark.no_sanitize
@pytest.mark.parametrize("fault", ["none", "C1"])
def test_traffic_that_outgrows_the_migration_is_named(slotlab, fault):
    args = ("--slots", "0-99", "--traffic", 100_000, "--crash", fault, "--delays", 0, "--runs", 5)
    report = slotlab.output("check", *args, "--threads", 1, status=3)
    assert "because of the traffic" in flatten(report.split("\n\n")[0])
