#!/usr/bin/env python3
"""No command reports success for something that it did not check. Needs Redis on the PATH."""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest
import xml.etree.ElementTree as xml

import program
from program import ROOT, run
from serve_test import Link, helper

THREE = "scenarios/serve/three-nodes.yaml"
SIX = "scenarios/serve/six-nodes.yaml"
RIGHT = "scenarios/manual/right-order-without-faults.yaml"
WRONG = "scenarios/manual/wrong-order.yaml"
TRANSCRIPT = "tests/data/transcripts/bumpepoch-alone.json"
CLI = "redis-cli -u redis://{A}"
RESHARD = ("redis-cli --cluster reshard {A} --cluster-from {A.id} --cluster-to {B.id} "
           "--cluster-yes --cluster-slots 1")
# Step 1 is refused, so the procedure never reaches the fault's window.
REFUSED = """title: t
teaches: t
cluster: {A: {slots: [7, home]}, B: {slots: [home]}}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 MIGRATING A}
    - {step: 2, to: B, send: CLUSTER SETSLOT 7 STABLE}
    - {step: 3, to: A, send: CLUSTER SETSLOT 7 STABLE}
faults:
  - {crash: B, between steps: [2, 3]}
check: {always: [owned]}
expect: {owned: holds}
"""


class Case(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.directory)

    def write(self, name, text):
        (self.directory / name).write_text(text)
        return self.directory / name

    def expect(self, status, message, *arguments, **options):
        """Checks the exit status and that `message` is printed, ignoring line breaks."""
        done = run(*arguments, **options)
        output = done.stdout + done.stderr
        self.assertEqual(done.returncode, status, output)
        self.assertIn(message, " ".join(output.split()))
        return output


class ToolTest(Case):
    def verdict(self, status, message, script, *options, scenario=THREE):
        """Tests a shell script. Text, JSON and JUnit must agree with the exit status."""
        junit = self.directory / "junit.xml"
        arguments = [scenario, "--limit", "500s", *(options or ("--faults", 0)), "--", "sh", "-c",
                     script]
        text = self.expect(status, message, "test", "--junit", junit, *arguments)
        name = {0: "passed", 1: "failed", 3: "inconclusive"}[status]
        self.assertTrue(text.startswith(name.upper()), text)
        self.assertEqual(json.loads(run("test", "--json", *arguments).stdout)["verdict"], name)
        tags = {element.tag for element in xml.parse(junit).iter()}
        self.assertEqual(1 if "failure" in tags else 3 if "error" in tags else 0, status)
        return text

    def test_a_run_without_key_transfer_says_so(self):
        self.verdict(0, "MIGRATE (none was sent)", CLI + " ping", "--faults", 0, "--goal",
                     "A.owner(0) = A")

    def test_a_pass_states_its_scope(self):
        self.assertIn("assumes", self.verdict(0, "not checked values of keys", RESHARD))

    def test_no_command(self):
        self.verdict(1, "sent no command", "true")
        self.verdict(1, "sent no command", "false", "--at", "1 lose")

    def test_failure_shows_both_streams(self):
        self.verdict(1, "| out | err", RESHARD + "; echo out; echo err >&2; exit 4")
        self.verdict(1, "not found", "no-such-tool")

    def test_output_is_bounded_and_escaped(self):
        text = self.verdict(1, r"\x1b[2J\xff", r"seq 200000; printf '\033[2J\377'")
        self.assertLess(len(text), 10_000)

    def test_open_slot(self):
        self.verdict(1, "left a slot open", CLI + " cluster setslot 0 migrating {B.id}")

    def test_stopped_owner(self):
        self.verdict(1, "is not served", CLI + " shutdown; true")

    def test_a_removed_node_is_not_an_open_slot(self):
        done = run("test", SIX, "--json", "--faults", 0, "--limit", "500s", "--", "redis-cli",
                   "--cluster", "del-node", "{A}", "{A1.id}")
        self.assertEqual(json.loads(done.stdout)["runs"][0]["open"], [])
        self.assertNotEqual(done.returncode, 1)

    def test_no_change(self):
        self.verdict(3, "changed no slot", CLI + " set {06S}1 garbage")
        self.verdict(3, "changed no slot", CLI + " cluster setslot 0 bogus", "--at", "1 lose")

    def test_goal(self):
        self.verdict(0, "", RESHARD, "--faults", 0, "--goal", "B.owner(0) = B")
        self.verdict(1, "goal is not met", RESHARD, "--goal", "B.owner(1) = B")
        self.expect(2, "--goal", "test", THREE, "--goal", "D.owner(0) = B", "--", "true")

    def test_slot_stays_with_a_replaced_master(self):
        self.verdict(1, "B1 was promoted without it", RESHARD, "--dialect", "redis-8", "--at",
                     "18 crash B", scenario=SIX)

    def test_placeholders(self):
        self.expect(2, "unknown placeholder '{A.port}'", "test", THREE, "--", "echo", "{A.port}")
        self.verdict(0, "unchanged: {b}, {user.id}", f"{CLI} mget {{b}}1 {{user.id}}; {RESHARD}")

    def test_invalid_faults(self):
        for fault in ("1 crash NOSUCH", "1 cut A", "1 pause A B", "1 advance soon", "1 midway lose",
                      "1 state", "1 crash 'A"):
            with self.subTest(fault):
                self.expect(2, "--at", "test", THREE, "--at", fault, "--", "true")

    def test_faults_that_never_fire(self):
        for fault in ("99 crash A", "1 restart A", "1 midway crash A", "1 crash A bogus"):
            with self.subTest(fault):
                self.verdict(3, f"never fired: at {fault}", RESHARD, "--at", fault)

    def test_a_program_that_stops_sending_commands(self):
        log = self.directory / "starts"
        self.expect(3, "command 1 was never sent", "test", THREE, "--", "sh", "-c",
                    f"echo >>{log}; [ $(wc -l <{log}) -gt 2 ] || {CLI} ping")

    def test_truncated_search(self):
        self.verdict(3, "stopped at 1 state", RESHARD, "--at", "1 pace 0ms", "--max-states", 1)

    def test_command_log_overflow(self):
        self.verdict(3, "more than 10,000 commands", f"seq -f 'echo x%g' 10001 | {CLI}")

    def test_interrupt(self):
        # The program signals Slotlab in the first run in which its command fails.
        for name in ("INT", "TERM"):
            self.verdict(3, "of 15 runs", f"{CLI} ping || kill -{name} $PPID", "--threads", 1)
        self.verdict(3, "interrupted", f"{RESHARD} || kill $PPID", "--threads", 1)


class Serve(Case):
    def test_faults_that_never_fire(self):
        for line in ("at 3 crash A\n", "next A GET close\n", "at 3 crash A"):
            self.expect(3, "never fired", "serve", THREE, input=line)

    def record(self, size, count, status):
        os.environ["SLOTLAB"] = program.PROGRAM
        trace = self.directory / "session.trace"
        with helper().Cluster(THREE, "--hold", "--trace", trace) as cluster:
            link = Link(cluster.nodes["A"], timeout=300)
            for _ in range(count):
                self.assertEqual(link.ask("SET", "{b}1", "x" * size), "+OK")
            link.close()
            cluster.process.stdin.close()
            self.assertEqual(cluster.process.wait(300), status)
        return trace

    def test_a_large_value_replays(self):
        self.expect(0, "same replies", "show", self.record(200_000, 1, status=0))

    def test_truncated_trace(self):
        self.record(13 << 20, 4, status=3)


class Table(Case):
    def test_fix_deletes_keys(self):
        """Observed on Redis 8.6.2 and 8.8.0, Valkey 9.0.3 and 9.1.0: docs/findings.md."""
        for dialect in ("redis-8", "valkey-9"):
            self.expect(0, "fix can LOSE DATA after an abort within 3", "table", "reshard",
                        "--process", "operator", "--dialect", dialect)
        self.expect(0, "fix can delete keys", "table", "fix", "--process", "operator", "--repair",
                    "none")

    def test_unreached_steps(self):
        self.expect(0, "never reaches step 2", "table", self.write("s.yaml", REFUSED))

    def test_the_table_hides_neither_outcomes_nor_the_approximated_fix(self):
        text = self.expect(0, "this version's --cluster fix", "table", "reshard", "--dialect",
                           "redis-8")
        self.assertNotIn("other ends", text)

    def test_truncated_orders(self):
        text = self.expect(3, "", "table", WRONG, "--orders", "--keep", "1<2<3<4<6", "--max-states",
                           100, "--json")
        self.assertFalse(json.loads(text)["complete"])

    def test_orders_without_a_requirement(self):
        text = REFUSED.replace("always", "sometimes").replace("holds", "reached")
        self.expect(2, "no property", "table", self.write("s.yaml", text), "--orders")

    def test_orders_with_an_unreachable_fault(self):
        self.expect(3, "never injected", "table", self.write("s.yaml", REFUSED), "--orders",
                    "--keep", "1<2<3")


class OtherCommands(Case):
    def test_assumptions_are_printed(self):
        for arguments in (("table", RIGHT, "--process", "operator"), ("show", RIGHT),
                          ("table", RIGHT, "--orders", "--keep", "1<2<3<4<5<6"),
                          ("find", RIGHT, "--goal", "unowned"),
                          ("survey", "--situations", 1, "--runs", 1, "--seed", 2)):
            with self.subTest(arguments):
                self.expect(0, "no automatic failover", *arguments)
                self.expect(0, "no-failure-detection", *arguments, "--json")

    def test_find_with_an_unreachable_fault(self):
        self.expect(3, "NOT FOUND", "find", self.write("s.yaml", REFUSED), "--goal", "unowned")

    def test_find_stops_shrinking(self):
        trace = self.directory / "run.trace"
        run("show", WRONG, "--seed", 32, "--trace", trace)
        self.expect(3, "shrinking stopped early", "find", trace, "--time", "1ms")

    def test_survey_out_of_time(self):
        self.expect(3, "INCONCLUSIVE", "survey", "--time", "1ms")

    def test_show_after_a_truncated_search(self):
        self.expect(3, "inconclusive", "show", RIGHT, "--max-states", 10)
        self.expect(3, "inconclusive", "show", RIGHT, "--max-states", 10, "--as", "page")
        self.expect(3, "inconclusive", "show", "atomic/one-command", "--max-states", 300)

    def test_show_speaks_only_of_the_requested_property(self):
        self.expect(1, "'agreed' is not violated", "show",
                    "scenarios/order/steps-4-and-5-swapped-but-finished.yaml", "--property",
                    "agreed")

    def test_show_liveness_violations(self):
        text = REFUSED.split("faults:")[0] + ("check: {leads to: [{owned: procedure-done}]}\n"
                                              "expect: {owned leads to procedure-done: violated}\n")
        scenario, trace = self.write("s.yaml", text), self.directory / "run.trace"
        self.expect(1, "is violated", "show", scenario)
        run("check", scenario, "--trace", trace)
        self.expect(1, "counterexample", "show", trace)

    def test_step_cannot_read_its_input(self):
        descriptor = os.open(self.directory, os.O_RDONLY)
        self.addCleanup(os.close, descriptor)
        self.expect(2, "cannot read", "step", RIGHT, stdin=descriptor)

    def test_conform_when_both_sides_time_out(self):
        transcript = json.loads((ROOT / TRANSCRIPT).read_text())
        transcript["steps"].insert(0, {"wait": "A sees 100 at A", "timeout_s": 1})
        self.expect(3, "0 replies and views compared", "conform", "--live", "redis-server",
                    self.write("t.json", json.dumps(transcript)))

    def test_conform_with_an_oversized_version(self):
        for command in ("printf %0200000d 0", "echo Redis server v=99999999999.0.0"):
            server = self.write("server", f"#!/bin/sh\n{command}\n")
            server.chmod(0o755)
            self.expect(2, "does not say", "conform", "--live", server, TRANSCRIPT)

    def test_failed_writes(self):
        for arguments in (["list"], ["show", RIGHT], ["step", RIGHT], ["serve", THREE], ["--help"],
                          ["conform", TRANSCRIPT], ["table", RIGHT, "--process", "operator"]):
            with self.subTest(arguments), open("/dev/full", "wb") as full:
                done = subprocess.run([program.PROGRAM, *arguments], cwd=ROOT, input=b"",
                                      stdout=full, stderr=subprocess.PIPE, timeout=600, check=False)
                self.assertEqual(done.returncode, 2, done.stderr)


if __name__ == "__main__":
    program.set_program_from_arguments()
    unittest.main()
