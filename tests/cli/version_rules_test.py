#!/usr/bin/env python3
"""Every version rule has a transcript or a scenario verdict that fails when the rule is flipped.

A rule is flipped in each scenario that lists the flipped dialect. It is also turned off in all
transcripts of the dialects that have it, and turned on in those of TURN_ON_IN.
"""

import json
import re
import unittest

import program

# Rules without such a case. The test fails if this list is too short or too long.
NO_CASE = {
    "best-replica-at-once", "config-file-atomic", "crossslot-first", "demote-only-if-all-claimed",
    "demote-within-shard", "epoch-change-broadcast", "equal-offsets-ranked-by-id",
    "failed-masters-ranked", "first-eval-counts-zero-masters", "follow-grand-master",
    "gossip-adds-nodes", "grand-master-at-role-change", "manual-failover-at-once",
    "old-role-dropped", "promotion-always-updates", "replica-epoch-is-masters",
    "replicas-broadcast-fail", "replicate-broadcasts", "reports-need-slots",
    "setslot-takes-timeout", "slots-listed-in-order", "slots-read-first", "todo-read-live",
    "votes-spaced",
}
TURN_ON_IN = ("redis-3.0", "redis-7.2")  # not all dialects, to limit the run time
TRANSCRIPTS = program.ROOT / "tests/data/transcripts"


def run_json(*arguments):
    """Returns the report of a command that reached a verdict. An error is not a failing case."""
    done = program.run(*arguments, "--json")
    assert done.returncode in (0, 1), (arguments[:3], done.returncode, done.stderr)
    return json.loads(done.stdout)


class VersionRules(unittest.TestCase):
    def setUp(self):
        self.scenarios = {path: path.read_text(encoding="utf-8")
                          for path in sorted(program.ROOT.glob("scenarios/**/*.yaml"))}
        self.transcripts = {}  # dialect -> files
        for each in run_json("conform", TRANSCRIPTS)["transcripts"]:
            self.assertEqual(each["verdict"], "passed", each["file"])
            self.transcripts.setdefault(each["dialect"], []).append(each["file"])

    def verdicts(self, path, dialect):
        report = run_json("check", path, "--dialect", dialect, "--threads", 1)
        self.assertTrue(report["as_expected"], (path, dialect))
        return [each["verdict"] for each in report["properties"]]

    def scenario_fails(self, dialect, flipped):
        listed = re.compile(rf"^dialect:\s+\[[^]]*{re.escape(flipped)}[],]", re.MULTILINE)
        return any(self.verdicts(path, dialect) != self.verdicts(path, flipped)
                   for path, text in self.scenarios.items() if listed.search(text))

    def transcript_fails(self, dialect, flipped):
        return run_json("conform", "--dialect", flipped, *self.transcripts[dialect])["differ"] > 0

    def test_each_rule_has_a_case_or_is_listed(self):
        without_case = set()
        for row in run_json("list", "dialects")["dialects"]:
            flips = [(dialect, f"{dialect}{'-' if has else '+'}{row['rule']}")
                     for dialect, has in row["in"].items()]
            if not (any(self.scenario_fails(*flip) for flip in flips) or
                    any(self.transcript_fails(*flip) for flip in flips
                        if row["in"][flip[0]] or flip[0] in TURN_ON_IN)):
                without_case.add(row["rule"])
        self.assertEqual(without_case, NO_CASE)


if __name__ == "__main__":
    program.set_program_from_arguments()
    unittest.main()
