#!/usr/bin/env python3
"""`check` and `explain` state their assumptions and never report success for unchecked work."""

import json
import pathlib
import shutil
import signal
import subprocess
import tempfile
import unittest
import xml.etree.ElementTree

import program
from program import ROOT, run

DATA = ROOT / "tests/data/assumptions"
RIGHT = ROOT / "scenarios/manual/right-order.yaml"
ELECTION = DATA / "election-bound-reported-as-violation.yaml"
TWO_MASTERS = "title: t\nteaches: t\ncluster:\n  A: {slots: [7, home]}\n  B: {slots: [home]}\n"
OWNED = "check: {always: [owned]}\nexpect: {owned: holds}\n"


def check(*arguments):
    return json.loads(run("check", "--json", *arguments).stdout)


def unwrapped(*arguments):
    return " ".join(run(*arguments).stdout.split())


class Case(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, text, name="scenario.yaml"):
        path = self.directory / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        return path


class Assumptions(Case):
    def test_every_form_of_the_verdict_has_them(self):
        for arguments in (["check"], ["check", "--quiet"], ["check", "--verbose"], ["explain"],
                          ["check", "--json"], ["check", RIGHT], ["explain", "--json"]):
            with self.subTest(arguments):
                self.assertIn("no automatic failover", unwrapped(*arguments, RIGHT))

    def test_each_is_printed_only_where_it_applies(self):
        plain = unwrapped("check", RIGHT)
        for arguments, text in [
                ([DATA / "holds-for-one-order-of-epochs.yaml"], "initial epochs B < A"),
                ([DATA / "focus-drops-the-stale-observer.yaml"], "heartbeats suppressed (A->C)"),
                ([DATA / "restarted-replica.yaml"], "replica validity factor"),
                ([DATA / "silence-hides-a-lost-slot.yaml"], "partial resync"),
                ([RIGHT, "--dialect", "redis-6.2"], "redis-6.2")]:
            with self.subTest(text):
                self.assertIn(text, unwrapped("check", "--quiet", "--max-states", 100, *arguments))
                self.assertNotIn(text, plain)
        self.assertNotIn("no-failure-detection", check(ELECTION, "--max-states", 1)["assumptions"])

    def test_properties_that_have_nothing_to_check_are_flagged(self):
        for name, assumption in (("keys-kept", "no-keys"), ("linearizable", "no-clients")):
            path = self.write(TWO_MASTERS + OWNED.replace("owned", name))
            self.assertIn(assumption, check(path)["assumptions"])

    def test_only_masters_without_replicas_are_pruned(self):
        cluster = TWO_MASTERS + "  C: {slots: [home]}\n"
        self.assertIn("pruned: B", unwrapped("check", "--quiet", self.write(cluster + OWNED)))
        cluster += "  B1: {replica of: B}\n  C1: {replica of: C}\n"
        self.assertEqual(check(self.write(cluster + OWNED))["left_out"], [])

    def test_violations_that_need_a_replica_are_found(self):
        for name in ("replicas-that-disagree", "the-stale-observer"):
            result = check(DATA / f"focus-drops-{name}.yaml", "--max-states", 300000)
            self.assertEqual(result["verdict"], "violated", name)

    def test_keys_that_are_created_during_the_run_are_migrated(self):
        text = TWO_MASTERS.replace("[7,", "[12182,") + """check: {sometimes: [two-copies]}
expect: {two-copies: reached}
operator:
  steps:
    - {step: 0, to: A, send: PING}
    - {step: 1, to: B, send: CLUSTER SETSLOT 12182 IMPORTING A}
    - {step: 2, move keys: 12182, from: A, to: B}
"""
        by_client = text + "clients: {sessions: {c: {program: [SET foo 1]}}}\n"
        by_operator = text.replace("PING", "MSET foo 1").replace("two-copies", "procedure-done")
        for variant in (by_client, by_operator):
            self.assertTrue(check(self.write(variant))["as_expected"], variant)
        for variant in (by_client, by_operator):
            path = self.write(variant.replace("check: {", "check: {always: [keys-kept], ")
                              .replace("expect: {", "expect: {keys-kept: holds, "))
            self.assertIn("untracked-keys", check(path)["assumptions"])

    def test_a_replica_that_is_added_during_the_run_receives_the_keys(self):
        path = self.write("""title: t
teaches: t
cluster:
  A: {slots: [12182, home], keys: {12182: [foo]}}
  B: {slots: []}
operator:
  fair: on
  retries: any number
  steps:
    - {step: 1, to: B, send: CLUSTER REPLICATE A}
    - {step: 2, to: A, send: "SET {foo}new 1"}
    - {step: 3, to: B, send: CLUSTER GETKEYSINSLOT 12182 9, until: contains new}
check: {eventually always: [procedure-ends]}
expect: {procedure-ends: holds}
""")
        self.assertTrue(check(path)["as_expected"])


class ExhaustedBounds(Case):
    def election(self, check_section, name, elections=1):
        text = ELECTION.read_text().split("check:")[0]
        text = text.replace("detection: on", f"detection: on, elections: {elections}")
        return self.write(f"{text}network: {{silent: [A, A1]}}\ncheck: {{{check_section}}}\n"
                          f"expect: {{{name}: holds}}\n")

    def assert_inconclusive(self, path, reason):
        for command in ("check", "explain"):
            done = run(command, path)
            self.assertEqual(done.returncode, 3, done.stdout + done.stderr)
            self.assertIn(reason, done.stdout)

    def test_an_expired_last_election_is_no_counterexample(self):
        self.assert_inconclusive(ELECTION, "more than 1 election")
        self.assert_inconclusive(DATA / "plain-failover.yaml", "more than 1 election")
        self.assert_inconclusive(self.election("eventually always: [owned]", "owned", 0),
                                 "more than 0 election")
        self.assert_inconclusive(
            self.election("leads to: [{crashed: owned}]", "crashed leads to owned"),
            "more than 1 election")

    def test_random_search_agrees(self):
        done = run("find", self.election("eventually always: [owned]", "owned", 0), "--seeds", 30)
        self.assertIn(done.returncode, (0, 3), done.stdout + done.stderr)

    def test_a_violation_that_further_elections_do_not_fix_is_reported(self):
        path = self.election("eventually always: [closed]", "closed", 0)
        path.write_text(path.read_text() + "views: {B: {importing: {7: C}}}\n")
        self.assertEqual(check(path)["verdict"], "violated")
        # valkey-io/valkey#2169: the voters reject every attempt.
        path = ROOT / "scenarios/reports/destination-dies-and-no-election-succeeds.yaml"
        self.assertEqual(check(path, "--dialect", "valkey-8.0")["verdict"], "violated")

    def test_a_permitted_migrate_timeout_resolves_a_deadlock(self):
        path = DATA / "mutual-migrate.yaml"
        self.assertIn("no MIGRATE timeout", unwrapped("check", path))
        path = self.write(path.read_text() + "servers: {slow targets: 2}\n")
        self.assertEqual(check(path)["verdict"], "holds")

    def test_a_message_lost_at_a_full_link_is_no_counterexample(self):
        text = TWO_MASTERS + """operator:
  fair: on
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 3, to: B, send: CLUSTER SETSLOT 8 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 8 NODE B}
network: {silent: [A, B], messages in flight: CAPACITY}
check: {eventually always: [agreed]}
expect: {agreed: holds}
"""
        for capacity, verdict in (("1", "inconclusive"), ("8", "holds")):
            path = self.write(text.replace("[7,", "[7, 8,").replace("CAPACITY", capacity))
            self.assertEqual(check(path)["verdict"], verdict)

    def test_a_truncated_search_reports_no_spurious_run(self):
        done = run("check", "scenarios/atomic/one-command.yaml", "--max-states", 300)
        self.assertEqual(done.returncode, 3, done.stdout + done.stderr)

    def test_unreached_steps_and_faults_are_reported(self):
        text = TWO_MASTERS + OWNED + """operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 MIGRATING A}  # rejected: B is not the owner
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 NODE B}
"""
        self.assert_inconclusive(self.write(text), "no run completes step 1")
        for fault in ("crash: A", "lose reply: operator"):
            self.assert_inconclusive(self.write(f"{text}faults: [{{{fault}, after step: 1}}]\n"),
                                     "no run reaches the fault")


class Suites(Case):
    def test_a_directory_called_large_is_checked(self):
        shutil.copy(RIGHT, self.directory)
        self.write(TWO_MASTERS + OWNED.replace("holds", "violated"), "large/own.yaml")
        self.assertEqual(run("check", self.directory).returncode, 1)

    def test_the_omitted_builtin_scenario_is_named(self):
        shutil.copy(RIGHT, self.directory)
        shutil.copytree(ROOT / "scenarios/large", self.directory / "large")
        self.assertIn("NOT CHECKED", run("check", "--quiet", self.directory).stdout)

    def test_an_interrupted_suite_reports_the_cases_that_it_did_not_run(self):
        small, report = self.write(TWO_MASTERS + OWNED), self.directory / "report.xml"
        with subprocess.Popen([program.PROGRAM, "check", small, "textbook:two-phase-commit/11",
                               small, "--junit", report], stdout=subprocess.PIPE) as process:
            process.stdout.readline()
            process.send_signal(signal.SIGTERM)
            process.communicate()
        self.assertEqual(process.returncode, 3)
        suite = xml.etree.ElementTree.parse(report).find("testsuite")
        self.assertEqual((suite.get("tests"), suite.get("errors")), ("3", "2"))


if __name__ == "__main__":
    program.set_program_from_arguments()
    unittest.main()
