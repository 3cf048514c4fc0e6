"""`expect` with an outcome is compared with the worst ending."""

import pytest

from harness import ROOT

CASES = ROOT / "tests/data/first-use"


@pytest.mark.parametrize("name, expected, worst", (
    ("rollback", "outage", "outage"),
    ("rollback", "data loss", "outage"),
    ("rollback", "done", "outage"),
    ("deletes", "outage", "data loss"),
    ("deletes", "data loss", "data loss"),
))
def test_expected_outcome_is_the_worst_one(slotlab, write_file, name, expected, worst):
    text = (CASES / f"{name}.yaml").read_text().replace("expect: outage", f"expect: {expected}")
    args = ("check", write_file(text + "max-delays: 0\n"), "--runs", 3, "--traffic", 0)
    report = slotlab.json(*args, status=expected != worst)
    assert (report["outcome"], report["as_expected"]) == (worst, expected == worst)
    if expected != worst:
        slotlab.expect(1, f"'{expected}', but the worst is '{worst}'", *args, "--quiet")


@pytest.mark.long
@pytest.mark.parametrize("name, status", (("rollback", 0), ("deletes", 1)))
def test_expected_outage_with_the_default_options(slotlab, name, status):
    slotlab.output("check", CASES / f"{name}.yaml", status=status)


def test_expected_outage_fails_without_damage(slotlab, write_file):
    text = "title: t\ncluster: {masters: 2}\noperator: {migrate: 7, to: B}\nexpect: "
    options = ("--runs", 3, "--delays", 0)
    slotlab.output("check", write_file(text + "done"), *options)
    slotlab.expect(1, "but the worst is 'done'", "check", write_file(text + "outage"), *options)
    slotlab.expect_error("'outage'", "check", write_file(text + "outgae"))


CRASH_AT_THE_END = """title: t
cluster: {masters: 3, replicas: 1, keys: {7: 1}}
operator: {migrate: 7, from: A, to: B%s}
faults: [{crash: B, restart: never, after-step: 4}]
max-delays: 1
expect: outage
"""


@pytest.mark.parametrize("operator, servers, status, reason", [
    ("", "", 0, "Not proof"),
    (", on-error: continue", "", 3, "if MIGRATE is refused"),
    ("", "servers: {options: {appendonly: no}}", 3, "ignores the scenario's option"),
])
@pytest.mark.long
def test_expected_outage_passes_only_if_loss_was_looked_for(slotlab, write_file, operator, servers,
                                                            status, reason):
    path = write_file(CRASH_AT_THE_END % operator + servers)
    assert reason in " ".join(slotlab.output("check", path, "--runs", 3, status=status).split())


def test_search_that_is_cut_off_does_not_refute_an_expected_loss(slotlab, write_file):
    path = write_file((CRASH_AT_THE_END % "").replace("outage", "data loss"))
    slotlab.output("check", path, "--no-frequency", "--max-states", 2000, status=3)
