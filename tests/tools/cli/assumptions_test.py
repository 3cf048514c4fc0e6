"""`check` states its assumptions and never reports success for unchecked work."""

import json
import shutil
import signal
import subprocess
import xml.etree.ElementTree

import pytest

from harness import ROOT, is_unchecked

pytestmark = pytest.mark.check_options("--no-frequency")

DATA = ROOT / "tests/data/assumptions"
RIGHT_WITH_FAULTS = ROOT / "scenarios/manual/right-order.yaml"
ELECTION = DATA / "election-bound-reported-as-violation.yaml"
TWO_MASTERS = "title: t\ncluster:\n  A: {slots: [7, anchor]}\n  B: {slots: [anchor]}\n"
CHECK_OWNER = "check: {always: [slot-has-owner]}\nexpect: {slot-has-owner: holds}\n"


def check(slotlab, *args):
    return json.loads(slotlab.run("check", "--json", *args).stdout)


def test_only_applicable_assumptions_are_listed(slotlab):
    plain = check(slotlab, RIGHT_WITH_FAULTS)["assumptions"]
    for args, name, text in [
        ([DATA / "holds-for-one-order-of-epochs.yaml"], "initial-order", "epochs B < A"),
        ([DATA / "pruning-keeps-the-stale-observer.yaml"], "suppressed-heartbeats", "(A->C)"),
        ([DATA / "restarted-replica.yaml"], "missing-rules", "too stale for an election"),
        (["upgrade/old-to-new"], "initial-sync", ""),
        (["atomic/replica-takes-over-unaware"], "missing-rules", "a write pause that expires"),
        ([DATA / "suppression-hides-a-lost-slot.yaml"], "partial-resync", ""),
        (["findings/failover-before-first-sync"], "missing-rules", "equal offsets but no sync"),
        (["upgrade/rolling-upgrade", "--delays", 0], "node-versions", "A1 on redis-7.2.11 until"),
        ([RIGHT_WITH_FAULTS, "--dialect", "redis-6.2"], "version", "redis-6.2"),
    ]:
        assert text in check(slotlab, "--max-states", 100, *args)["assumptions"][name]
        assert name not in plain or text not in plain[name]
    assert "no-failure-detection" not in check(slotlab, ELECTION, "--max-states", 1)["assumptions"]


@pytest.mark.parametrize(
    "name, assumption", (("no-key-loss", "no-keys"), ("linearizable", "no-clients"))
)
def test_properties_that_have_nothing_to_check_are_flagged(slotlab, write_file, name, assumption):
    path = write_file(TWO_MASTERS + CHECK_OWNER.replace("slot-has-owner", name))
    assert assumption in check(slotlab, path)["assumptions"]


def test_report_says_which_nodes_are_kept(slotlab, write_file):
    cluster = TWO_MASTERS + "  C: {slots: [anchor]}\n"
    report = slotlab.json("check", write_file(cluster + CHECK_OWNER), "--delays", 1)
    assert report["pruned_nodes"] == ["B", "C"] and "pruned-nodes" in report["assumptions"]
    proof = slotlab.json("check", write_file(cluster + CHECK_OWNER))
    assert (proof["answer"], proof["pruned_nodes"]) == ("PASS", [])
    cluster += "  B1: {replica-of: B}\n  C1: {replica-of: C}\n"
    assert check(slotlab, write_file(cluster + CHECK_OWNER))["pruned_nodes"] == []


@pytest.mark.parametrize("name", ("replicas-that-disagree", "the-stale-observer"))
def test_violations_that_need_a_replica_are_found(slotlab, name):
    result = check(slotlab, DATA / f"pruning-keeps-{name}.yaml", "--delays", 2)
    assert result["verdict"] == "violated", name


def test_keys_that_are_created_during_the_run_are_migrated(slotlab, write_file):
    text = (
        TWO_MASTERS.replace("[7,", "[12182,")
        + """check: {sometimes: [duplicate-key]}
expect: {duplicate-key: reached}
operator:
  steps:
    - {step: 0, to: A, send: PING}
    - {step: 1, to: B, send: CLUSTER SETSLOT 12182 IMPORTING A}
    - {step: 2, migrate-keys: 12182, from: A, to: B}
"""
    )
    by_client = text + "clients: {sessions: {c: {program: [SET foo 1]}}}\n"
    by_operator = text.replace("PING", "MSET foo 1").replace("duplicate-key", "procedure-done")
    for variant in (by_client, by_operator):
        assert check(slotlab, write_file(variant))["as_expected"], variant
    for variant in (by_client, by_operator):
        path = write_file(
            variant.replace("check: {", "check: {always: [no-key-loss], ").replace(
                "expect: {", "expect: {no-key-loss: holds, "
            )
        )
        assert "untracked-keys" in check(slotlab, path)["assumptions"]


def test_replica_that_is_added_during_the_run_receives_the_keys(slotlab, write_file):
    path = write_file("""title: t
cluster:
  A: {slots: [12182, anchor], keys: {12182: [foo]}}
  B: {slots: []}
operator:
  fair: true
  retries: unlimited
  steps:
    - {step: 1, to: B, send: CLUSTER REPLICATE A}
    - {step: 2, to: A, send: "SET {foo}new 1"}
    - {step: 3, to: B, send: CLUSTER GETKEYSINSLOT 12182 9, until: contains new}
check: {eventually-always: [procedure-terminates]}
expect: {procedure-terminates: holds}
""")
    assert check(slotlab, path)["as_expected"]


def write_election(write_file, check_section, name, elections=1):
    text = ELECTION.read_text().split("check:")[0]
    text = text.replace("detection: true", f"detection: true, max-elections: {elections}")
    return write_file(
        f"{text}network: {{suppress-heartbeats: [A, A1]}}\ncheck: {{{check_section}}}\n"
        f"expect: {{{name}: holds}}\n"
    )


def assert_inconclusive(slotlab, path, reason):
    assert is_unchecked(slotlab.json("check", path, status=3), reason)


@pytest.mark.long
def test_expired_last_election_is_not_a_counterexample(slotlab, write_file):
    for args in ([DATA / "plain-failover.yaml"], [ELECTION, "--delays", 2]):
        report = slotlab.json("check", *args)
        assert (report["verdict"], report["bounded"]["completed_delays"]) == ("bounded", 2)
    assert_inconclusive(
        slotlab,
        write_election(write_file, "eventually-always: [slot-has-owner]", "slot-has-owner", 0),
        "more than 0 elections",
    )
    path = write_election(
        write_file, "leads-to: [{crashed: slot-has-owner}]", "crashed leads to slot-has-owner"
    )
    (result,) = slotlab.json("check", path)["properties"]
    assert "with no delay after 1 election" in result["explanation"]


def test_violation_that_further_elections_do_not_fix_is_reported(slotlab, write_file):
    path = write_election(write_file, "eventually-always: [no-open-slots]", "no-open-slots", 0)
    path.write_text(path.read_text() + "views: {B: {importing: {7: C}}}\n")
    assert check(slotlab, path)["verdict"] == "violated"
    # valkey-io/valkey#2169: the voters reject every attempt.
    path = ROOT / "scenarios/reports/destination-dies-and-no-election-succeeds.yaml"
    assert check(slotlab, path, "--dialect", "valkey-8.0")["verdict"] == "violated"


def test_permitted_migrate_timeout_resolves_a_deadlock(slotlab, write_file):
    path = DATA / "mutual-migrate.yaml"
    assert "no-migrate-timeout" in check(slotlab, path)["assumptions"]
    path = write_file(path.read_text() + "servers: {max-migrate-timeouts: 2}\n")
    assert check(slotlab, path)["verdict"] == "holds"


def test_message_lost_at_a_full_link_is_not_a_counterexample(slotlab, write_file):
    text = (
        TWO_MASTERS
        + """operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 3, to: B, send: CLUSTER SETSLOT 8 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 8 NODE B}
network: {suppress-heartbeats: [A, B], max-messages-in-flight: CAPACITY}
check: {eventually-always: [views-agree]}
expect: {views-agree: holds}
"""
    )
    for capacity, verdict in (("1", "inconclusive"), ("8", "holds")):
        path = write_file(text.replace("[7,", "[7, 8,").replace("CAPACITY", capacity))
        assert check(slotlab, path)["verdict"] == verdict


def test_truncated_search_reports_no_spurious_run(slotlab):
    args = ("check", "scenarios/atomic/one-command.yaml", "--max-states", 300, "--verbose")
    slotlab.expect(0, "did not fit", *args)


def test_unreached_steps_and_faults_are_reported(slotlab, write_file):
    text = (
        TWO_MASTERS
        + CHECK_OWNER
        + """operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 MIGRATING A}  # rejected: B is not the owner
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 NODE B}
"""
    )
    assert_inconclusive(slotlab, write_file(text), "no run completes step 1")
    for fault in ("crash: A", "drop-reply: operator"):
        assert_inconclusive(
            slotlab,
            write_file(f"{text}faults: [{{{fault}, after-step: 1}}]\n"),
            "no run reaches the fault",
        )


@pytest.mark.parametrize(
    "commands, is_modelled",
    [
        (["CONFIG SET appendonly no"], False),
        (["MULTI", "CONFIG SET appendonly no", "EXEC"], False),
        (["DEBUG RELOAD NOSAVE"], False),
        (["SET {41432} v EXAT 1"], False),  # slot 7, which B does not own yet
        (["CLUSTER ADDSLOTS 7"], True),
    ],
)
def test_command_that_is_not_modelled_is_inconclusive(slotlab, write_file, commands, is_modelled):
    """A server would execute it, so the runs after its error are not those of a server."""
    steps = [{"step": i, "to": "B", "send": each} for i, each in enumerate(commands, 1)]
    operator = json.dumps({"on-error": "continue", "steps": steps})
    path = write_file(f"{TWO_MASTERS}operator: {operator}\n{CHECK_OWNER}")
    for command in (["check"], ["check", "--delays", 0]):
        report = slotlab.json(*command, path, status=0 if is_modelled else 3)
        assert is_unchecked(report, "does not implement") != is_modelled


def test_directory_called_large_is_checked(slotlab, tmp_path, write_file):
    shutil.copy(RIGHT_WITH_FAULTS, tmp_path)
    write_file(TWO_MASTERS + CHECK_OWNER.replace("holds", "violated"), "large/own.yaml")
    assert slotlab.run("check", tmp_path).returncode == 1


def test_interrupted_suite_reports_the_cases_that_it_did_not_run(slotlab, tmp_path, write_file):
    small, report = write_file(TWO_MASTERS + CHECK_OWNER), tmp_path / "report.xml"
    with subprocess.Popen(
        [slotlab.path, "check", small, "textbook:two-phase-commit/11", small, "--junit", report],
        stdout=subprocess.PIPE,
    ) as process:
        process.stdout.readline()
        process.send_signal(signal.SIGTERM)
        process.communicate()
    assert process.returncode == 3
    suite = xml.etree.ElementTree.parse(report).find("testsuite")
    assert (suite.get("tests"), suite.get("errors")) == ("3", "2")


@pytest.mark.parametrize(
    "node, steps, message",
    [
        ("upgrade: true", "", "'upgrade' needs the 'dialect' or 'binary'"),
        ("dialect: redis-1", "", "unknown dialect 'redis-1'"),
        ("dialect: redis-3.0", "", "bus protocols are incompatible"),
        ("dialect: redis-7.4, upgrade: true", "", "could not load its data (RDB version 12)"),
        (
            "dialect: redis-7.2",
            "operator: {steps: [{step: 1, to: B, send: CLUSTER MIGRATION IMPORT 7 7}]}",
            "only if all nodes have the same kind",
        ),
    ],
)
def test_versions_that_are_not_modelled_are_rejected(slotlab, write_file, node, steps, message):
    cluster = TWO_MASTERS.replace("[anchor]}", f"[anchor], {node}}}")
    path = write_file(f"{cluster}dialect: valkey-9\n{CHECK_OWNER}{steps}\n")
    slotlab.expect_error(message, "check", path)
    assert f"{path}:4:" in slotlab.run("check", path).stderr


def test_endless_import_is_bounded(slotlab):
    result = check(slotlab, DATA / "import-retried-forever.yaml", "--max-states", "100k")
    assert result["assumptions"]["import-bound"] == "at most 3 attempts of an atomic import"
    assert "100,000 states" not in result["bounds_hit"]
