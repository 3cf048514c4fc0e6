#!/usr/bin/env python3
"""The verbs that find runs and say why, from outside: answers, statuses, keys, same bytes."""

import json
import pathlib
import shutil
import tempfile
import unittest
import xml.etree.ElementTree as xml

import program
from program import ROOT, run

RIGHT = "scenarios/manual/right-order-without-faults.yaml"
WRONG = "scenarios/manual/wrong-order.yaml"
EQUAL = "textbook:migrate-core/3-right-0-0-ab-equal"

# What `explain` says after "because".
CAUSES = {
    "crashes/power-loss-forgets-importing": "B takes slot 7 (step 4) after B loses power",
    "findings/moves-both-ways":
        "B begins a MIGRATE to A after A begins a MIGRATE to B and before it hears from A",
    "findings/reshard-after-fix":
        "D takes slot 12182 (step 4) before it has heard S's new config epoch 4",
    "findings/two-reshards-at-once": "O takes slot 12182 (two's step second 4) before it has heard "
                                     "D's new config epoch 4",
    "left-out/without-step-4":
        "A gives slot 7 away (step 5), and nothing that can follow mends it",
    "manual/wrong-order": "operator stops or B crashes for good after A gives slot 7 away (step 5) "
                          "and before B takes slot 7 (step 4)",
    "order/steps-4-and-5-swapped-but-finished":
        "A gives slot 7 away (step 5) before B takes slot 7 (step 4), in every run",
}


class Verbs(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)

    def answer(self, *words, status=0):
        done = run(*words)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stdout

    def json(self, *words, status=0):
        return json.loads(self.answer(*words, "--json", status=status))

    def refused(self, text, *words):
        done = run(*words)
        self.assertEqual(done.returncode, 2, done.stdout + done.stderr)
        self.assertEqual(done.stdout, "")
        self.assertIn(text, done.stderr)

    def trace(self, *words):
        path = self.folder / "found.trace"
        self.answer("show", WRONG, "--seed", "32", "--trace", path, *words, status=1)
        return path

    def test_explain_names_what_decides_in_the_wrong_order(self):
        page = self.json("explain", WRONG)
        self.assertEqual(page["question"], "for good")
        self.assertTrue(page["exact"])
        self.assertEqual(page["point_of_no_return"]["event"], 5)
        texts = sorted(each["text"] for each in page["deciding_orderings"])
        between = "after step 5 reaches A and before step 4 reaches B"
        self.assertEqual(texts, [f"B crashes for good {between}", f"operator stops {between}"])
        self.assertEqual([each["text"] for each in page["unavoidable_steps"]],
                         ["step 1 reaches B", "step 2 reaches A", "step 3 reaches A",
                          "step 5 reaches A"])
        self.assertEqual(page["nearest_safe_run"]["first_difference"], 5)
        self.assertEqual(page["nearest_safe_run"]["does"]["text"], "step 4 reaches B")

    def test_explain_gives_the_cause_in_one_sentence(self):
        for file, cause in CAUSES.items():
            with self.subTest(file):
                self.assertEqual(self.json("explain", f"scenarios/{file}.yaml")["cause"], cause)

    def test_explain_tries_another_order_of_the_steps(self):
        self.assertRegex(self.json("explain", WRONG)["try"],
                         "^step 4 before step 5: then 'owned' holds in all [0-9,]+ states, "
                         "but for a crash of B for good between steps 4 and 5$")
        # No order of two steps helps an operator who stops between them.
        stops = self.json("explain", "scenarios/operator-stops/after-step-1.yaml")
        self.assertIsNone(stops["try"])

    def test_explain_of_a_trace_adds_what_seals_it(self):
        path = self.folder / "shortest.trace"
        self.answer("check", WRONG, "--trace", path)
        page = self.answer("explain", path)
        self.assertIn("added", page)
        self.assertIn("exactly when", page)

    def test_explain_of_equal_epochs_names_the_claim_that_wins(self):
        page = self.json("explain", EQUAL)
        self.assertTrue(page["exact"])
        self.assertIn("A", page["cause"])

    def test_explain_finds_nothing_where_nothing_is_violated(self):
        page = self.json("explain", RIGHT)
        self.assertIsNone(page["property"])
        self.assertIsNone(page["deciding_orderings"])
        self.assertIn("nothing to explain", self.answer("explain", RIGHT))
        self.refused("--property", "explain", RIGHT, "--property", "ownd")
        self.answer("explain", WRONG, "--max-states", "10", status=3)

    def test_find_is_the_same_at_any_number_of_threads_and_from_its_own_line(self):
        one = self.json("find", WRONG, "--threads", "1", status=1)
        self.assertEqual(one, self.json("find", WRONG, "--threads", "3", status=1))
        again = self.json(*one["seeds"]["again"].split()[1:], status=1)
        self.assertEqual(again["events"], one["events"])
        self.assertEqual([each["name"] for each in one["seeds"]["faults"]],
                         ["stop of operator", "crash of B for good between steps 5 and 4"])

    def test_find_says_that_faults_never_fired(self):
        page = self.answer("find", WRONG, "--property", "owned", "--steps", "1", "--seeds",
                           "64", status=3)
        self.assertIn("crash of B for good between steps 5 and 4", page)
        self.assertIn("NEVER FIRED", page)

    # The operator who idles, the one judged in the long run, and faults when nothing else happens.
    def test_find_finds_planted_faults(self):
        for name, dialect, violated in (
                ("no-collision-resolution", "redis-7.0-epoch-collision-resolved", "unique-epochs"),
                ("update-to-replicas", "redis-7.0-update-to-replicas",
                 "procedure-done leads to agreed")):
            file = f"scenarios/rules/{name}.yaml"
            words = ("find", file, "--property", violated, "--seeds", "256")
            self.answer(*words, "--dialect", dialect, status=1)
            self.answer(*words, status=3)  # with the rule on

    def test_no_output_over_an_input_or_another_output(self):
        mine = self.folder / "mine.yaml"
        shutil.copy(ROOT / WRONG, mine)
        before = mine.read_bytes()
        for words in (("check", mine, "--trace", mine), ("show", mine, "-o", mine),
                      ("check", mine, "--checkpoint", self.folder / "." / "mine.yaml"),
                      ("find", mine, "--trace", mine)):
            self.refused("is what is read", *words)
        self.assertEqual(mine.read_bytes(), before)
        both = self.folder / "both"
        self.refused("is written by --junit as well",
                     "check", mine, "--junit", both, "--sarif", both)
        self.assertFalse(both.exists())

    def test_show_of_what_is_too_large_to_search_shows_a_timed_run_and_says_so(self):
        page = self.json("show", WRONG, "--max-states", "1", status=1)
        self.assertIn("the search was ended by states; a run in virtual time", page["origin"])
        self.assertIn("which 'owned' is violated", self.json("show", WRONG, status=1)["origin"])

    # Nothing can happen any more: no state comes again.
    def test_find_finds_who_waits_for_each_other(self):
        page = self.json("find", "scenarios/findings/moves-both-ways.yaml", status=1)
        self.assertEqual(page["property"], "procedure-ends")

    # The second situation of redis-7.0 is two moves, and one node gives and takes.
    def test_survey_finds_what_is_known_of_two_moves_and_can_pass_it_over(self):
        words = ("survey", "--seed", "2", "--situations", "1")
        page = self.json(*words, "--threads", "1", "--out", self.folder, status=1)
        self.assertEqual(page, self.json(*words, "--threads", "2", status=1))
        self.assertEqual({cause["property"] for cause in page["causes"]}, {"keys-kept"})
        self.assertIn("epoch kept: already the greatest", page["causes"][0]["reasons"])
        shown = self.answer("show", self.folder / "cause-1.trace", status=1)
        self.assertIn("CLUSTER SETSLOT", shown)
        finding = "scenarios/findings/two-reshards-at-once.yaml"
        known = self.json(*words, "--known", finding)
        self.assertEqual([cause["known"] for cause in known["causes"]], [finding])
        for dialect in ("redis-3.0", "redis-8", "valkey-9"):  # all that is drawn can be read
            page = self.json("survey", "--dialect", dialect, "--situations", "200", "--runs", "1",
                             "--steps", "1", status=1)
            self.assertEqual(page["situations"], 200)
        self.refused("there is no 'redis-1'", "survey", "--dialect", "redis-1")
        self.refused("survey: there is no 'nowhere'", "survey", "--known", "nowhere")

    def test_find_makes_a_saved_run_smaller(self):
        big = self.trace()
        small = self.folder / "small.trace"
        page = self.json("find", big, "--trace", small)
        self.assertTrue(page["smallest"])
        self.assertEqual(page["after"], {"faults": 0, "events": 4, "switches": 0})
        self.answer("show", small, status=1)
        first = small.read_bytes()
        self.answer("find", big, "--trace", small)
        self.assertEqual(small.read_bytes(), first)
        self.refused("violates nothing", "find", self.quiet_trace())
        self.refused("is made smaller", "find", big, "--goal", "unowned")

    def quiet_trace(self):
        path = self.folder / "quiet.trace"
        self.answer("show", RIGHT, "--seed", "1", "--trace", path)
        return path

    def test_find_reaches_a_goal_or_proves_that_there_is_no_way(self):
        goal = "A.owner(7) = B and B.state = gone"
        saved = self.folder / "goal.trace"
        page = self.json("find", WRONG, "--goal", goal, "--trace", saved)
        self.assertEqual((page["answer"], len(page["events"])), ("found", 5))
        self.assertEqual(self.json("find", saved)["goal"], goal)
        by_chance = self.json("find", WRONG, "--goal", goal, "--seeds", "1000")
        self.assertEqual((by_chance["answer"], len(by_chance["events"])), ("found", 5))
        self.assertEqual(self.json("find", RIGHT, "--goal", "unowned")["answer"], "there is none")
        self.answer("find", RIGHT, "--goal", "unowned", "--max-depth", "2", status=3)
        self.answer("find", RIGHT, "--goal", "unowned", "--seeds", "10", status=3)
        self.refused("--goal:1:3", "find", RIGHT, "--goal", "A.ower(7) = B")
        self.refused("--goal:1:14", "find", RIGHT, "--goal", "A.owner(7) = D")
        self.refused("--goal:1:9", "find", RIGHT, "--goal", "A.owner(99) = B")
        self.refused("the end", "find", RIGHT, "--goal", "not (unowned")
        self.refused("longer than 4096 bytes", "find", RIGHT, "--goal", "not " * 22000 + "owned")
        self.refused("control character 0x0a", "find", RIGHT, "--goal", "A.owner(7)\n= B")

    def test_orders_says_which_steps_decide(self):
        page = self.json("table", WRONG, "--orders", "--keep", "1<2<3<4<6")
        self.assertEqual(page["conclusion"], "safe exactly with step 4 before step 5")
        safe = [" ".join(each["steps"]) for each in page["orders"] if each["safety"] == "safe"]
        self.assertEqual(safe, ["1 2 3 4 5 6", "1 2 3 4 6 5"])
        self.refused("no step '9'", "table", WRONG, "--orders", "--keep", "1<9")
        many = "scenarios/reports/late-rumour-reverts-a-finished-move.yaml"  # eight steps
        self.refused(f"{many}:18:", "table", many, "--orders")
        self.refused("--orders", "table", WRONG, "--keep", "1<2")
        self.refused("--orders excludes --repair", "table", WRONG, "--orders", "--repair", "fix")
        cut = self.json("table", WRONG, "--orders", "--keep", "1<2<3<4<6", "--max-depth", "1",
                        status=3)
        self.assertEqual({each["safety"] for each in cut["orders"]}, {"inconclusive", "UNSAFE"})
        self.refused("no order keeps", "table", WRONG, "--orders", "--keep", "1<2", "--keep", "2<1")

    def test_a_tool_that_waits_for_another_is_refused(self):
        self.refused("waits for others", "table", "scenarios/tools/one-right-after-the-other.yaml")

    def test_crash_table_has_every_step_and_every_process(self):
        keys = "scenarios/manual/right-order-with-keys.yaml"
        page = self.json("table", keys)
        self.assertTrue(page["complete"])
        rows = {(row["step"], row["when"], row["process"], row["death"]): row
                for row in page["rows"]}
        self.assertEqual(len(rows), len(page["rows"]))
        for step in "123456":
            self.assertIn((step, "before", "operator", "for good"), rows)
            for node in "ABC":
                for death in ("for good", "comes back"):
                    self.assertIn((step, "before", node, death), rows)
        # The source gives nothing away that it has not been told to be stored.
        for (_, _, process, death), row in rows.items():
            if process == "operator" or death == "comes back":
                self.assertFalse(row["lost"] or row["lost_after_repair"], row)
        self.assertTrue(all(rows[("4", "before", "B", "for good")]["ends"][0]["before"]
                            ["properties"][name] for name in ("owned", "agreed")))
        lost = rows[("4", "before", "B", "for good")]["ends"][0]["before"]["lost"]
        self.assertEqual([text.split()[0] for text in lost], ["key", "key"])
        both = [key for end in rows[("3", "within", "A", "comes back")]["ends"]
                for key in end["before"]["keys"] if key["at"] == ["A", "B"]]
        self.assertTrue(both)

    def test_route_tells_who_serves_a_key_and_what_the_others_say(self):
        half = ("--nodes", ROOT / "tests/data/dumps/half-moved.txt")
        one, other = self.json("route", "11316", "foo", *half)["routes"]
        self.assertEqual((one["slots"], other["slots"]), ([38], [12182]))
        asks = [each for each in one["answers"] if each["has_none"].startswith("ASK 38 ")]
        self.assertEqual([(each["serves"], each["has_all"]) for each in asks], [(True, "")])
        self.assertEqual(sum(each["serves"] for each in other["answers"]), 1)
        both = self.json("route", "11316", "a{11316}", "--together", *half)["routes"][0]
        self.assertTrue(any(each["has_some"].startswith("TRYAGAIN") for each in both["answers"]))
        cross = self.json("route", "foo", "bar", "--together", *half, status=1)["routes"][0]
        self.assertTrue(all(each["has_all"].startswith("CROSSSLOT") for each in cross["answers"]))
        groups = self.answer("route", "foo", "x{foo}", "bar", "--by", "node", *half).splitlines()
        self.assertEqual(groups[0].split()[1:], ["foo", "x{foo}"])
        self.refused("--from", "route", "foo")

    def test_table_knows_the_tools_that_people_use(self):
        page = self.json("table", "reshard", "--process", "operator")
        self.assertEqual([row["step"] for row in page["rows"] if row["when"] == "before"],
                         ["1", "2", "3", "4", "5", "6"])
        self.assertFalse(any(row["lost"] for row in page["rows"]))
        # Redis 3.0 told the source first: killed then, nobody has the slot.
        old = self.json("table", "reshard", "--process", "operator", "--dialect", "redis-3.0")
        self.assertEqual([row["step"] for row in old["rows"] if row["lost"]], ["5"])
        fix = run("table", "fix", "--process", "operator").stdout
        self.assertIn("fix does not repair an abort before 8, before 9", fix)
        self.refused("'redis-1' is none", "table", "reshard", "--dialect", "redis-1")

    def test_crash_table_tells_repairs_apart(self):
        keys = "scenarios/manual/right-order-with-keys.yaml"
        words = ("table", keys, "--process", "A")
        def owner(row):
            return [after["owners"][0]["owner"] for end in row["ends"] for after in end["after"]]
        for repair, owners, said in (("fix", ["A"], "will not"), ("fix-unreachable", ["B"], "done"),
                                     ("manual", ["B"], "done"), ("none", [], "")):
            row = self.json(*words, "--repair", repair)["rows"][0]
            self.assertEqual((row["step"], row["death"]), ("1", "for good"))
            self.assertEqual(owner(row), owners, repair)
            for after in row["ends"][0]["after"]:
                self.assertTrue(after["repair"].startswith(said), after)

    def test_crash_table_sees_the_gap_of_the_wrong_order(self):
        rows = self.json("table", WRONG, "--process", "operator")["rows"]
        lost = [(row["step"], row["when"]) for row in rows if row["lost"]]
        self.assertEqual(lost, [("4", "before")])
        self.assertEqual(self.answer("table", WRONG, "--threads", "1"),
                         self.answer("table", WRONG, "--threads", "2"))

    def test_crash_table_refuses(self):
        self.refused("textbook model", "table", EQUAL)
        self.refused("no operator", "table", "scenarios/lessons/04-ask.yaml")
        self.refused("there is no 'D'", "table", WRONG, "--process", "D")
        self.refused("--repair", "table", WRONG, "--repair", "glue")
        self.refused("--dialect", "table", WRONG, "--dialect", "redis-9.9")
        self.refused("No such file", "table", "scenarios/none.yaml")
        cut = self.json("table", WRONG, "--max-states", "10", status=3)
        self.assertEqual((cut["complete"], cut["rows"]), (False, []))

    def test_the_state_graph_is_one(self):
        for words in ((self.trace(),), (WRONG,), (EQUAL,)):
            dot = self.answer("show", *words, "--as", "dot")
            self.assertTrue(dot.startswith("digraph slotlab {"))
            self.assertTrue(dot.endswith("}\n"))
        self.answer("show", WRONG, "--as", "dot", "--max-states", "10", status=3)

    def test_scenarios_come_with_the_program(self):
        """Where there is no such file, the name means the one that was built in."""
        def away(*words, status=0):
            done = run(*words, cwd=self.folder)
            self.assertEqual(done.returncode, status, done.stdout + done.stderr)
            return done.stdout + done.stderr
        self.assertIn(f"  {WRONG} ", away("list", "scenarios"))
        for name in (WRONG, "manual/wrong-order", "manual/wrong-order.yaml"):
            self.assertIn("slot 7 has no owner", away("check", name, "--quiet"))
        self.assertIn("4 cases as expected", away("check", "scenarios/manual"))
        self.assertIn("there is no 'manual/none'", away("check", "manual/none", "manual", status=2))
        self.assertIn("manual/none: cannot be read", away("check", "manual/none", status=2))
        away("show", "manual/wrong-order", "--as", "scenario", "-o", "mine.yaml")
        self.assertEqual((self.folder / "mine.yaml").read_text(), (ROOT / WRONG).read_text())
        (self.folder / "scenarios/manual").mkdir(parents=True)
        (self.folder / WRONG).write_text("title: mine\n")  # what is there goes first
        self.assertIn(f"{WRONG}:1", away("check", WRONG, status=2))

    def test_exports_are_what_viewers_read(self):
        trace = self.trace()
        itf = self.folder / "run.itf.json"
        self.answer("show", trace, "--as", "itf", "-o", itf)
        again = self.answer("show", itf, "--as", "itf")
        self.assertEqual(again, itf.read_text())
        self.assertEqual(self.answer("show", itf, status=1),
                         self.answer("show", trace, status=1))
        events = json.loads(self.answer("show", trace, "--as", "perfetto"))["traceEvents"]
        sent = [each["id"] for each in events if each["ph"] == "s"]
        self.assertEqual(sent, [each["id"] for each in events if each["ph"] == "f"])
        lines = self.answer("show", trace, "--as", "shiviz").splitlines()
        for clock in lines[::2]:
            self.assertTrue(json.loads(clock.split(" ", 1)[1]))
        diagram = self.answer("show", trace, "--as", "mermaid")
        self.assertIn("sequenceDiagram", diagram)
        itf.write_text('{"#meta": {}, "states": [}')
        self.refused("1:26", "show", itf)
        itf.write_text('{"#meta": {}, "states": []}')
        self.refused("/#meta/slotlab", "show", itf)

    def test_long_pipelines_and_transactions(self):
        path = self.folder / "long.yaml"
        writes = ", ".join(f"SET k {i}" for i in range(200))
        for item in (f"[{writes}]", f"{{transaction: [{writes}]}}"):
            path.write_text("title: Long\nteaches: nothing\ndialect: redis-7.0\n"
                            "cluster:\n  A: {slots: [home]}\n"
                            f"clients:\n  sessions:\n    c: {{program: [{item}, GET k]}}\n"
                            "check: {always: [linearizable]}\nexpect: {linearizable: holds}\n")
            self.answer("check", path, "--quiet")

    def test_reports_for_build_servers(self):
        junit, sarif = self.folder / "junit.xml", self.folder / "report.sarif"
        bad = self.folder / "bad.yaml"
        bad.write_text("title: <&>\nteaches: 7\nbogus: 1\n")
        done = run("check", RIGHT, bad, "--junit", junit, "--sarif", sarif)
        self.assertEqual(done.returncode, 2)
        suite = xml.parse(junit).getroot()[0]
        self.assertEqual((suite.get("tests"), suite.get("errors")), ("2", "1"))
        results = json.loads(sarif.read_text())["runs"][0]["results"]
        self.assertEqual([each["ruleId"] for each in results], ["bad-input"])

    def test_a_failure_begins_with_its_cause_and_the_line_of_the_step(self):
        path, sarif = self.folder / "wish.yaml", self.folder / "report.sarif"
        text = (ROOT / WRONG).read_text().replace("owned: violated", "owned: holds")
        path.write_text(text)
        done = run("check", path, "--sarif", sarif)
        self.assertEqual(done.returncode, 1)
        self.assertIn("because     operator stops or B crashes for good after A gives slot 7 away",
                      done.stdout)
        result = json.loads(sarif.read_text())["runs"][0]["results"][0]
        self.assertIn("slot 7 has no owner, for good, because", result["message"]["text"])
        line = result["locations"][0]["physicalLocation"]["region"]["startLine"]
        self.assertIn("step: 5", text.splitlines()[line - 1])


if __name__ == "__main__":
    program.set_program_from_arguments()
    unittest.main()
