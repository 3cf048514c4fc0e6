"""Questions of new users, whose reports are easy to misread. consistency_test.py has the rules that
hold for every report."""

import re

import pytest

from harness import ROOT, SEED, split_report

CASES = ROOT / "tests/data/first-use"
SWAPPED = ("--order", "1,2,3,5,4,6")


def read_report(slotlab, *args, status):
    return split_report(slotlab.output("check", *args, "--delays", 0, status=status))


@pytest.mark.long
def test_story_is_that_of_a_counted_run(slotlab):
    """Over a fifth of the runs have an outage, so a false alarm is below 1e-6."""
    args = ("--restart", "B", "--keys", 50, "--runs", 60, "--seed", SEED)
    report = read_report(slotlab, *args, status=1)
    assert re.match(r"FAIL If B crashes and restarts .* of 60 runs .*outage", report["Answer"])
    story = r"That run \(--seed \d+\).* ms .*B crashes.* s .*B1 is promoted.* B restarts"
    assert re.match(story, report["Story"])
    assert "Repair" in report and not {"Setting", "Searched", "Assumes"} & set(report)


@pytest.mark.long
def test_changed_steps_are_not_called_safer_by_chance(slotlab):
    """Of 2,000 runs, 25 have an outage with the wait, and 33 without."""
    args = ("check", CASES / "wait-for-replica.yaml", "--delays", 1, "--seed", SEED)
    compared = split_report(slotlab.output(*args, "--runs", 200, status=1)).get("Compared", "")
    assert "safer" not in compared
    other = slotlab.json(*args, "--runs", 200, status=1)["alternatives"][0]
    assert (other["documented_steps"], other["runs"]) == (True, 200)
    assert not other["safer"] and not other["riskier"]
    if other["outcomes"]["outage"]["runs"]:
        assert compared.startswith("No difference was measured")


@pytest.mark.long
def test_no_sample_clears_fix(slotlab):
    """SOURCE: finding 1 in docs/findings.md. In this sample, `fix` happens to delete no key."""
    args = ("--abort", "--slots", "0-49", "--keys", 100, "--runs", 5)
    assert slotlab.json("check", *args, "--delays", 0)["recovery"]["fix"]["loses_data"] == 0
    assert "Avoid --cluster fix, which can delete keys" in read_report(slotlab, *args, status=0)[
        "Repair"]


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


@pytest.mark.long
def test_known_risk_is_not_hidden_by_a_milder_failure(slotlab):
    """SOURCE: the cluster specification. Replication is asynchronous, also that of MIGRATE."""
    args = ("check", "--crash", "B", "--between", "3,5", "--masters", 3, "--runs", 20)
    report = split_report(slotlab.output(*args, status=1))
    assert re.search("loses .*keys.* known risk", report["Worse"])


def test_loop_of_redirections_has_its_duration(slotlab):
    """SOURCE: the documentation of CLUSTER SETSLOT. A step takes about a millisecond."""
    report = read_report(slotlab, *SWAPPED, "--crash", "none", "--runs", 10, status=0)
    loop = r"redirected in a loop until step 4 has run.* lasts [\d.]+ ms"
    assert re.search(loop, report["Answer"]) and "loop" in report["Clients"]
    assert report["Avoid"].startswith("Use the documented steps")


def test_advice_for_swapped_steps_is_to_restore_the_order(slotlab):
    args = (*SWAPPED, "--crash", "B", "--between", "5,4", "--runs", 20)
    advice = read_report(slotlab, *args, status=1)["Avoid"]
    assert advice.startswith("Use the documented steps") and "Valkey" not in advice


def test_all_clear_names_its_fault_and_its_limit(slotlab):
    report = read_report(slotlab, "--crash", "C", "--masters", 3, "--runs", 20, status=0)
    assert report["Answer"].startswith("NO FAILURE FOUND If C crashes while slot 7 moves")
    assert "on 3 masters" in report["Not proof"]


def test_run_with_fewer_faults_does_not_displace_the_answer(slotlab):
    """SOURCE: Redis 8.8.0 replies CLUSTERDOWN, and serves again after this `fix`."""
    report = read_report(slotlab, "tests/data/field/master-then-replica.yaml", "--runs", 20,
                         status=1)
    assert "all 20 runs lose data" in report["Answer"] and "CLUSTERDOWN" in report["Answer"]
    assert "B crashes" in report["Story"] and "B1 crashes" in report["Story"]
    assert re.search("unreachable-masters restores service.* without the lost", report["Repair"])


def test_line_on_clients_says_which_client_it_measures(slotlab):
    report = read_report(slotlab, "tests/data/field/client-without-ask.yaml", "--runs", 3, status=0)
    assert "the client app can fail" in report["Answer"]
    assert "not that of the scenario" in report["Clients"]
