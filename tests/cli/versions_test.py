#!/usr/bin/env python3
"""A server version gets its own rules, wherever it is named or detected."""

import json
import pathlib
import subprocess
import tempfile
import unittest

import program
from program import run

FINDINGS = ("scenarios/findings/failover-before-all-have-heard.yaml",
            "scenarios/findings/new-masters-epoch-goes-back.yaml")
# Redis 7.0 added the rule that a replica of a replica moves to the top master.
CHAINED_REPLICA = """\
title: A second replica receives the demoted master's heartbeat first
teaches: Before Redis 7.0 it remains the replica of a replica.
dialect: [{}]
cluster:
  A: {{slots: [7, home]}}
  A1: {{replica of: A}}
  A2: {{replica of: A}}
network: {{silent: [A1]}}
operator:
  fair: on
  steps:
    - {{step: f, to: A2, send: CLUSTER FAILOVER}}
check: {{eventually always: [replicas-follow]}}
expect:
  replicas-follow: holds
  redis-6.2: {{replicas-follow: violated}}
"""


def check(path, dialect):
    return json.loads(run("check", path, "--dialect", dialect, "--json").stdout)


class Versions(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_findings_agree_with_real_servers(self):
        # With the order of messages forced, 7.2.11 and 7.4.7 lose the slot and 7.0.15 keeps it.
        for path in FINDINGS:
            for dialect, verdict in (("redis-7.0.15", "holds"), ("redis-7.2.11", "violated"),
                                     ("redis-7.4", "violated"), ("redis-7.4.7", "violated")):
                with self.subTest(path=path, dialect=dialect):
                    self.assertEqual(check(path, dialect)["verdict"], verdict)

    def test_expectations_are_per_version(self):
        path = self.directory / "chained.yaml"
        path.write_text(CHAINED_REPLICA.format("redis-6.2, redis-7.0"))
        for dialect, verdict in (("redis-6.2", "violated"), ("redis-6.2.14", "violated"),
                                 ("redis-7.0", "holds")):
            report = check(path, dialect)
            self.assertEqual((report["verdict"], report["as_expected"]), (verdict, True), dialect)
        path.write_text(CHAINED_REPLICA.format("redis-6.2, redis-6.2.14"))
        self.assertIs(check(path, "redis-6.2.14")["as_expected"], False)

    def test_a_trace_keeps_its_version(self):
        trace = self.directory / "trace"
        run("check", FINDINGS[1], "--dialect", "redis-7.2.12", "--trace", trace)
        shown = run("show", trace)
        self.assertEqual(shown.stderr, "")
        self.assertIn("redis-7.2.12", shown.stdout)

    def test_diagnose_detects_the_patch_release(self):
        saved = self.directory / "saved.yaml"
        for version in ("redis-6.2.6", "redis-7.2.11", "valkey-9.0.3"):
            command = [program.PROGRAM, "serve", "scenarios/manual/right-order.yaml",
                       "--dialect", version]
            with subprocess.Popen(command, cwd=program.ROOT, text=True, stdin=subprocess.PIPE,
                                  stdout=subprocess.PIPE) as server:
                server.stdout.readline()
                nodes = json.loads(server.stdout.readline())["nodes"]
                run("diagnose", "--from", nodes["A"], "--scenario", saved)
                server.communicate()
            self.assertRegex(saved.read_text(), f"dialect: .*{version}")


if __name__ == "__main__":
    program.set_program_from_arguments()
    unittest.main()
