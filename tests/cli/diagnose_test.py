#!/usr/bin/env python3
"""`slotlab diagnose` with texts as people have them, and with virtual nodes that it asks."""

import contextlib
import json
import pathlib
import re
import socket
import subprocess
import unittest

import program
from program import run
from program_test import Folder

HALF_MOVED = program.ROOT / "tests/data/dumps/half-moved.txt"
HANGS = """\
title: A migration that hangs
teaches: What is said of it.
dialect: {0}
cluster:
  A: {{epoch: 1, slots: [3300, home]}}
  B: {{epoch: 2, slots: [home]}}
  C: {{epoch: 3, slots: [home]}}
operator:
  steps:
    - {{step: hold, to: A, send: DEBUG SLOTMIGRATION PREVENT-PAUSE 1}}
    - {{step: begin, to: {1}}}
check: {{always: [owned]}}
expect: {{owned: holds}}
"""


@contextlib.contextmanager
def serving(file):
    """The addresses of the scenario's nodes, after two steps of its operator."""
    process = subprocess.Popen([program.PROGRAM, "serve", str(file)], stdin=subprocess.PIPE,
                               stdout=subprocess.PIPE, text=True)
    with process:
        process.stdout.readline()
        nodes = json.loads(process.stdout.readline())["nodes"]
        process.stdin.write("step 2\nsettle\n")
        process.stdin.flush()
        for _ in range(2):
            assert json.loads(process.stdout.readline())["ok"]
        yield nodes
        process.stdin.close()


def typed(address, *words):
    """What redis-cli prints if its output is no terminal."""
    host, port = address.split(":")
    with socket.create_connection((host, int(port)), 10) as link, link.makefile("rb") as source:
        link.sendall(" ".join(words).encode() + b"\r\n")

        def reply():
            line = source.readline().decode().rstrip("\r\n")
            if line[0] == "*":
                return "".join(reply() for _ in range(int(line[1:])))
            if line[0] == "$":
                return source.read(int(line[1:]) + 2).decode().rstrip("\r\n") + "\n"
            return line[1:] + "\n"
        return reply()


class Diagnose(Folder):
    DUMPS = [program.ROOT / "tests/data/dumps" / name
             for name in ("half-told-a.txt", "half-told-b.txt")]

    def diagnosed(self, *words):
        done = run("diagnose", *words, "--json")
        self.assertEqual((done.returncode, done.stderr), (1, ""))
        return json.loads(done.stdout)

    def test_the_scenario_that_it_writes_can_be_checked(self):
        made = self.folder / "made.yaml"
        self.assertEqual(run("diagnose", *self.DUMPS, "--scenario", made).returncode, 1)
        check = json.loads(run("check", made, "--json").stdout)
        owned = next(p for p in check["properties"] if p["name"] == "owned")
        self.assertEqual((owned["verdict"], owned["depth"]), ("violated", 0))

    def test_texts_come_as_people_paste_them(self):
        texts = HALF_MOVED.read_text(encoding="utf-8")
        lines = texts.splitlines()
        texts = [lines[i:i + len(lines) // 3] for i in range(0, len(lines), len(lines) // 3)]
        pasted = self.folder / "pasted.txt"
        pasted.write_text("\r\n\r\n".join(
            f"me@host:~$ redis-cli -h 10.0.0.{i} -p 7400 -a secret --user me CLUSTER NODES\r\n"
            "Warning: Using a password on the command line may not be safe.\r\n" +
            "\r\n".join(text) for i, text in enumerate(texts)), encoding="utf-8")
        plain = program.ROOT / "tests/data/dumps/half-moved.txt"
        self.assertEqual(self.diagnosed(pasted), self.diagnosed(plain))
        finding, = self.diagnosed(plain)["findings"]
        self.assertEqual(finding["slots"], [38])
        self.assertEqual(finding["keys_unknown_at"], ["127.0.0.1:7400", "127.0.0.1:7401"])
        self.assertIn("half migrated", finding["wrong"])
        self.assertTrue(finding["commands"])

    def test_the_destination_is_told_what_it_was_not(self):
        finding, = self.diagnosed(
            program.ROOT / "tests/data/dumps/source-told-first.txt")["findings"]
        self.assertEqual(finding["slots"], [40])
        self.assertEqual(finding["commands"], [
            "On 127.0.0.1:7401: CLUSTER SETSLOT 40 NODE "
            "e44c6ded61e4fbc0039006fa731644a749b98e36"])

    def test_the_printed_plan_is_the_checked_plan(self):
        text = " ".join(run("diagnose", HALF_MOVED).stdout.split())
        self.assertNotRegex(text, r"set -e|xargs|\$\(")
        report = self.diagnosed(HALF_MOVED, "--why")
        finding, = report["findings"]
        for number, (command, step) in enumerate(zip(finding["commands"], finding["steps"]), 1):
            printed = text.split(f" {number}. {command} Requires: ")[1]
            conditions, reply = printed.split("Reply: ")[:2]
            self.assertTrue(reply.startswith(" or ".join(step["expect"])))
            for condition in step["preconditions"]:
                self.assertIn(condition["text"], conditions)
        self.assertEqual(finding["scenario"].count("{step:"), len(finding["steps"]))
        self.assertEqual(re.findall(r"on (error|no answer): (\w+)", finding["scenario"]),
                         [("error", "stop"), ("no answer", "stop")])
        for statement in ("On error: stop", "without replicas and failover", "version unknown",
                          "keys in db0 only", "delete keys even on an idle Redis 8 or Valkey 9"):
            self.assertIn(statement, text)

    ANSWERS = """\
me@host:~$ redis-cli -h 127.0.0.1 -p 7400 CLUSTER COUNTKEYSINSLOT 38
{0}redis-cli -h 127.0.0.1 -p 7401 CLUSTER COUNTKEYSINSLOT 38
{1}me@host:~$
"""

    def diagnosed_with(self, pasted, *more):
        answers = self.folder / "answers.txt"
        answers.write_text(pasted, encoding="utf-8")
        return self.diagnosed(HALF_MOVED, answers, *more)["findings"][0]

    def test_answers_about_keys_can_be_pasted(self):
        known = self.diagnosed(HALF_MOVED, "--keys", "127.0.0.1:7400=5", "--keys",
                               "127.0.0.1:7401=1")["findings"][0]
        self.assertEqual(known["keys"], {"127.0.0.1:7400": 5, "127.0.0.1:7401": 1})
        five, one = "(integer) 5\n", "(integer) 1\n"
        # A terminal shows answers after each command, or after all that were pasted at once.
        self.assertEqual(self.diagnosed_with(self.ANSWERS.format(five, one)), known)
        self.assertEqual(self.diagnosed_with(self.ANSWERS.format("", five + one)), known)
        self.assertEqual(self.diagnosed_with(
            "127.0.0.1:7400> cluster countkeysinslot 38\r\n(integer) 5\r\n"
            "127.0.0.1:7401> cluster getkeysinslot 38 100\r\n1) \"b{1}\"\r\n")["keys_unknown_at"],
            ["127.0.0.1:7401"])  # that key is of another slot

    def test_an_answer_that_is_missing_is_no_other_node_s(self):
        finding = self.diagnosed_with(self.ANSWERS.format(
            "", "Could not connect to Redis at 127.0.0.1:7400: Connection refused\n(integer) 1\n"))
        self.assertEqual(finding["keys"], {"127.0.0.1:7401": 1})
        self.assertEqual(finding["keys_unknown_at"], ["127.0.0.1:7400"])

    def test_whoever_answered_must_be_known(self):
        answers = self.folder / "answers.txt"
        answers.write_text("$ redis-cli cluster countkeysinslot 38\n5\n", encoding="utf-8")
        self.assert_refused(run("diagnose", HALF_MOVED, answers), "answers.txt:1", "127.0.0.1:6379")

    def test_harm_is_certain_or_depends_on_the_order(self):
        harms = self.diagnosed(HALF_MOVED, "--why")["findings"][0]["harm"]
        self.assertEqual([harm["certain"] for harm in harms], [True, True, False])
        for harm in harms:
            trace = self.folder / "run.trace"
            trace.write_text(harm["replay"], encoding="utf-8")
            shown = run("show", trace)
            self.assertRegex(shown.stdout, "VIOLATED|and so it stays|for ever", shown.stderr)

    def test_migrations_of_the_servers_own_that_hang(self):
        for dialect, begin, ask, cancel in (
                ("valkey-9", "A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B",
                 ["CLUSTER", "GETSLOTMIGRATIONS"], ["CLUSTER CANCELSLOTMIGRATIONS"]),
                ("redis-8", "B, send: CLUSTER MIGRATION IMPORT 3300 3300",
                 ["CLUSTER", "MIGRATION", "STATUS", "ALL"], ["CLUSTER MIGRATION CANCEL ALL"] * 2)):
            file = self.folder / "cluster.yaml"
            file.write_text(HANGS.format(dialect, begin), encoding="utf-8")
            with serving(file) as nodes:
                asked = self.diagnosed("--from", nodes["C"])["findings"]
                texts = "".join(typed(nodes[name], "CLUSTER", "NODES") for name in "ABC")
                answers = "".join(f"{nodes[name]}> {' '.join(ask)}\n{typed(nodes[name], *ask)}"
                                  for name in "AB")
            pasted = self.folder / "pasted.txt"
            pasted.write_text(texts + answers, encoding="utf-8")
            for findings in (asked, self.diagnosed(pasted)["findings"]):
                finding, = findings
                self.assertEqual((finding["slots"], finding["by_servers"]), ([3300], True))
                self.assertEqual([line.split(" ", 2)[2] for line in finding["commands"]], cancel)
            pasted.write_text(texts, encoding="utf-8")
            silent = json.loads(run("diagnose", pasted, "--dialect", dialect, "--json").stdout)
            self.assertEqual((silent["findings"], silent["status"]), ([], "inconclusive"))
            self.assertEqual(silent["migrations_unknown_at"], [nodes[name] for name in "ABC"])

    def test_bad_texts_are_refused(self):
        bad = self.folder / "bad.txt"
        bad.write_text("$ redis-cli\n0123456789abcdef0123 not a node\n", encoding="utf-8")
        self.assert_refused(run("diagnose", bad), "bad.txt:2")
        self.assert_refused(run("diagnose", self.folder / "none.txt"), "none.txt")
        self.assert_refused(run("diagnose", self.DUMPS[0], self.DUMPS[0]), "same node")
        self.assert_refused(run("diagnose", self.DUMPS[0], "--keys", "A=1"), "ADDRESS=N")
        self.assert_refused(run("diagnose", self.DUMPS[0], "--dialect", "redis"), "--dialect")
        self.assert_refused(run("diagnose"), "--from")
        self.assert_refused(run("diagnose", "--from", "127.0.0.1:1"), "127.0.0.1:1")


if __name__ == "__main__":
    program.set_program_from_arguments()
    unittest.main()
