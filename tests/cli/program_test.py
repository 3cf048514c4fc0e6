#!/usr/bin/env python3
"""The program from outside: exit statuses, JSON keys, determinism, bad input, signals, pipes."""

import json
import os
import pathlib
import pty
import select
import shutil
import signal
import subprocess
import tempfile
import time
import unittest

import program
from program import ROOT, masked_json, run

RIGHT = "scenarios/manual/right-order-without-faults.yaml"
WRONG = "scenarios/manual/wrong-order.yaml"
SMALL = "textbook:two-phase-commit/3"
LONG = "textbook:two-phase-commit/10"

CHECK_KEYS = [
    "format", "subject", "title", "dialect", "verdict", "as_expected", "properties", "assumptions",
    "states", "transitions", "states_generated", "depth", "levels", "rounds", "complete",
    "stopped_by", "states_waiting", "states_left_estimate", "bounds_hit", "bounds", "left_out",
    "settings", "figures", "collision_probability", "trace", "seconds", "cpu_seconds",
    "peak_memory_bytes", "spilled_bytes", "visited_bytes", "states_bytes", "tables_bytes",
    "sent_bytes",]
PROPERTY_KEYS = ["name", "modality", "verdict", "expected", "states", "depth", "explanation",
                 "trace", "cycle_start"]


class Folder(unittest.TestCase):
    """A test with a folder of its own."""

    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)

    def inverted(self, name):
        """A copy of a scenario that expects the opposite of everything."""
        text = (ROOT / name).read_text(encoding="utf-8")
        head, expect = text.split("\nexpect:", 1)
        swapped = expect.replace("violated", "\0").replace("holds", "violated")
        swapped = swapped.replace("\0", "holds")
        self.assertNotEqual(swapped, expect)
        path = self.folder / "inverted.yaml"
        path.write_text(head + "\nexpect:" + swapped, encoding="utf-8")
        return path

    def assert_refused(self, done, *words):
        """Exit 2, nothing on standard output, one line of error with these words."""
        self.assertEqual(done.returncode, 2, done.stderr + done.stdout)
        self.assertEqual(done.stdout, "")
        self.assertTrue(done.stderr.startswith("slotlab: error: "), done.stderr)
        self.assertEqual(done.stderr.count("\n"), 1, done.stderr)
        for word in words:
            self.assertIn(word, done.stderr)


class ExitStatus(Folder):
    def test_as_expected_is_0_even_if_something_is_violated(self):
        self.assertEqual(run("check", RIGHT).returncode, 0)
        done = run("check", WRONG)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("VIOLATED", done.stdout)

    def test_not_as_expected_is_1(self):
        self.assertEqual(run("check", self.inverted(WRONG)).returncode, 1)
        self.assertEqual(run("check", self.inverted(RIGHT)).returncode, 1)

    def test_a_textbook_model_that_holds_is_0(self):
        self.assertEqual(run("check", SMALL).returncode, 0)

    def test_a_textbook_model_that_is_violated_is_1(self):
        self.assertEqual(run("check", "textbook:migrate-core/3-wrong-0-0").returncode, 1)

    def test_a_search_cut_short_is_3_and_never_holds(self):
        for flags in (("--max-states", "50"), ("--max-depth", "3")):
            done = run("check", SMALL, *flags, "--json")
            self.assertEqual(done.returncode, 3)
            found = json.loads(done.stdout)
            self.assertEqual(found["verdict"], "inconclusive")
            self.assertFalse(found["complete"])
            self.assertEqual(len(found["bounds_hit"]), 1)

    def test_help_is_0_and_lists_the_statuses(self):
        done = run("--help")
        self.assertEqual(done.returncode, 0)
        for status in ("  0 ", "  1 ", "  2 ", "  3 ", "  70 "):
            self.assertIn(status, done.stdout)
        self.assertRegex(run("--version").stdout, r"^slotlab \d+\.\d+\.\d+\n$")

    def test_the_suite_of_scenarios(self):
        folder = self.folder / "suite"
        folder.mkdir()
        shutil.copy(ROOT / RIGHT, folder)
        shutil.copy(ROOT / WRONG, folder)
        done = run("check", folder)
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertIn("0 not", done.stdout)
        shutil.copy(self.inverted(WRONG), folder)
        done = run("check", folder)
        self.assertEqual(done.returncode, 1)
        self.assertIn("NOT AS EXPECTED", done.stdout)
        self.assertIn("CLUSTER SETSLOT", done.stdout)  # the run is shown
        (folder / "broken.yaml").write_text("title: [\n", encoding="utf-8")
        done = run("check", folder, "--json")
        self.assertEqual(done.returncode, 2)
        totals = json.loads(done.stdout)["totals"]
        self.assertEqual(totals["bad_input"], 1)
        self.assertGreaterEqual(totals["not_as_expected"], 1)


class CheckJson(Folder):
    def test_its_keys(self):
        for subject in (SMALL, WRONG):
            found = json.loads(run("check", subject, "--json").stdout)
            self.assertEqual(list(found), CHECK_KEYS)
            self.assertEqual(found["format"], "slotlab-check/2")
            for each in found["properties"]:
                self.assertEqual(list(each), PROPERTY_KEYS)
        document = (ROOT / "docs/json.md").read_text(encoding="utf-8")
        for key in CHECK_KEYS + PROPERTY_KEYS:
            self.assertIn(f"`{key}`", document)

    def test_textbook_counts(self):
        found = json.loads(run("check", SMALL, "--json").stdout)
        self.assertEqual(found["states"], 2**3 + 4**3 + 6**3)
        self.assertEqual(found["states_generated"],
                         2 + (3 + 1) * 4**3 + 3 * 2**3 + 4 * 3 * 6**3 // 3)
        self.assertEqual(found["verdict"], "holds")
        self.assertIsNone(found["as_expected"])
        self.assertIsNone(found["trace"])

    def test_a_violation_carries_its_run(self):
        found = json.loads(run("check", WRONG, "--json").stdout)
        self.assertEqual(found["verdict"], "violated")
        self.assertIs(found["as_expected"], True)
        owned = next(p for p in found["properties"] if p["name"] == "owned")
        self.assertEqual(owned["verdict"], "violated")
        self.assertEqual(len(owned["trace"]), owned["depth"])
        self.assertIn("CLUSTER SETSLOT", found["trace"][-1])

    def test_quiet_prints_the_verdicts_and_assumptions(self):
        done = run("check", WRONG, "--quiet")
        count = len(json.loads(run("check", WRONG, "--json").stdout)["properties"])
        verdicts, assumptions = done.stdout.split("\n\n")
        self.assertEqual(len(verdicts.splitlines()), count)
        self.assertTrue(assumptions.startswith("assumes "))

    def test_show_chooses_whose_run_is_printed_and_saved(self):
        for name, words in [("crashed", "in which 'crashed' is reached"),
                            ("agreed", "in which 'agreed' is violated")]:
            with self.subTest(name):
                path = self.folder / f"{name}.trace"
                done = run("check", WRONG, "--show", name, "--trace", path)
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertIn(words, done.stdout)
                # The line to have it again.
                self.assertIn(f"--show {name} --trace", run("check", WRONG, "--show", name).stdout)
                event = "B crashes" if name == "crashed" else "and so it stays"
                self.assertIn(event, run("show", path).stdout)
        # Not what was asked for by default, and what has no run has none to show.
        self.assertNotIn("in which 'crashed'", run("check", WRONG).stdout)
        done = run("check", RIGHT, "--show", "owned", "--trace", self.folder / "none.trace")
        self.assertFalse((self.folder / "none.trace").exists(), done.stdout)
        self.assert_refused(run("check", WRONG, "--show", "onwed"), "--show", "'owned'")

    def test_every_verb_that_prints_a_result_prints_json(self):
        trace = self.folder / "run.trace"
        self.assertEqual(run("check", WRONG, "--trace", trace).returncode, 0)
        for words in (["show", RIGHT], ["show", trace], ["check", RIGHT, WRONG], ["list"],
                      ["list", "dialects"]):
            found = json.loads(run(*words, "--json").stdout)
            self.assertRegex(found["format"], r"^slotlab-\w+/\d+$")


class Determinism(Folder):
    def test_check_is_the_same_in_two_processes_and_at_any_number_of_threads(self):
        for subject in (SMALL, WRONG, "textbook:migrate-core/3-wrong-1-1"):
            outputs, traces = set(), set()
            for threads in (1, 1, 2, 3):
                trace = self.folder / "run.trace"
                done = run("check", subject, "--json", "--threads", threads, "--trace", trace)
                outputs.add(masked_json(done.stdout))
                traces.add(trace.read_bytes() if trace.exists() else b"")
            self.assertEqual(len(outputs), 1, subject)
            self.assertEqual(len(traces), 1, subject)

    def test_a_timed_run_is_the_same_for_one_seed_and_another_for_another(self):
        texts, traces = [], []
        for seed in (7, 7, 8):
            trace = self.folder / "timed.trace"
            texts.append(run("show", RIGHT, "--seed", seed, "--trace", trace).stdout)
            traces.append(trace.read_bytes())
        self.assertEqual(texts[0], texts[1])
        self.assertEqual(traces[0], traces[1])
        self.assertNotEqual(traces[0], traces[2])


class SavedRuns(Folder):
    def test_the_saved_run_of_a_violation_is_violated_again(self):
        trace = self.folder / "wrong order.trace"
        done = run("check", WRONG, "--trace", trace)
        self.assertIn(f"slotlab show '{trace}'", done.stdout)
        again = run("show", trace)
        self.assertEqual(again.returncode, 1, again.stderr)
        self.assertRegex(again.stdout, r"owned +VIOLATED after event \d")

    def test_a_timed_run_replays_to_the_same_events(self):
        trace = self.folder / "timed.trace"
        first = json.loads(run("show", WRONG, "--seed", 3, "--trace", trace, "--json").stdout)
        again = json.loads(run("show", trace, "--json").stdout)
        self.assertEqual(first["events"], again["events"])
        self.assertEqual(first["fingerprint"], again["fingerprint"])

    def test_a_textbook_run_replays(self):
        trace = self.folder / "core.trace"
        run("check", "textbook:migrate-core/3-wrong-0-0", "--trace", trace)
        again = run("show", trace)
        self.assertEqual(again.returncode, 1, again.stderr)

    def test_a_damaged_trace_is_refused(self):
        trace = self.folder / "run.trace"
        run("check", WRONG, "--trace", trace)
        text = trace.read_text(encoding="utf-8")
        for damaged in (text.replace("SETSLOT 7", "SETSLOT 8", 1), text[:-20], "", "junk\n"):
            trace.write_text(damaged, encoding="utf-8")
            done = run("show", trace)
            self.assertEqual(done.returncode, 2, done.stdout)
            self.assertIn("run.trace", done.stderr)



class BadInput(Folder):
    def test_flags_and_values(self):
        for words, said in [
                (["chek", RIGHT], "did you mean 'check'"),
                (["check"], "PATH"),
                ([], "A subcommand is required"),
                (["check", RIGHT, "--thread", "2"], "did you mean '--threads'"),
                (["check", RIGHT, "--threads", "0"], "from 1 to 64"),
                (["check", RIGHT, "--threads", "65"], "from 1 to 64"),
                (["check", RIGHT, "--threads", "two"], "from 1 to 64"),
                (["check", RIGHT, "--threads"], "--threads"),
                (["check", RIGHT, "--memory", "4X"], "4G"),
                (["check", RIGHT, "--memory", "99999999999999G"], "4G"),
                (["check", RIGHT, "--time", "-1"], "--time"),
                (["check", RIGHT, "--max-states", "0"], "from 1"),
                (["check", RIGHT, "--max-depth", "x"], "whole number"),
                (["check", RIGHT, "--search", "quik"], "{exact,quick,full}"),
                (["check", RIGHT, "--search", "quick", "--checkpoint", "no.checkpoint"],
                 "expected exact"),
                (["explain", RIGHT, "--search", "quick"], "no option '--search'"),
                (["check", RIGHT, "--dialect", "redis-7"], "redis-7.0"),
                (["explain", RIGHT, WRONG], "one argument too many"),
                (["check", RIGHT, WRONG, "--trace", "a.trace"], "one scenario file"),
                (["find", RIGHT, "--driver", "pcd"], "{random,pct,both}"),
                (["show", RIGHT, "--seed", "18446744073709551616"], "--seed"),
                (["show", RIGHT, "--steps", "3"], "--steps requires --seed"),
                (["find", RIGHT, "--max-states", "3"], "--max-states requires --goal"),
                (["show", SMALL], "textbook model"),
                (["list", "faults", "dialects"], "too many"),
                (["check", "textbook:two-phase-comit/3"], "two-phase-commit"),
                (["check", "textbook:two-phase-commit/0"], "two-phase-commit"),
                (["check", "textbook:migrate-core/3-left-0-0"], "migrate-core"),
        ]:
            with self.subTest(words=words):
                self.assert_refused(run(*words), said)

    def test_files(self):
        (self.folder / "junk.yaml").write_bytes(bytes(range(256)) * 10)
        (self.folder / "empty.yaml").write_text("", encoding="utf-8")
        (self.folder / "key.yaml").write_text("title: T\nteaches: U\nclutser: {}\n",
                                              encoding="utf-8")
        for name, said in [("missing.yaml", "missing.yaml"), ("junk.yaml", "junk.yaml"),
                           ("empty.yaml", "empty.yaml"), ("key.yaml", "key.yaml:3:1")]:
            for verb in ("check", "show"):
                with self.subTest(name=name, verb=verb):
                    self.assert_refused(run(verb, self.folder / name), said)
        self.assert_refused(run("show", self.folder / "missing.trace"), "missing.trace")
        self.assert_refused(run("explain", "scenarios/manual"), "a folder", "'slotlab check'")
        self.assertEqual(run("show", RIGHT, "--trace", self.folder / "a.trace").returncode, 0)
        self.assert_refused(run("check", self.folder / "a.trace"), "a.trace: it is a saved run",
                            "'slotlab show'")
        self.assert_refused(run("check", self.folder / "nowhere" / ".."), "nowhere")
        empty = self.folder / "nothing"
        empty.mkdir()
        self.assert_refused(run("check", empty), "no scenario")

    def test_a_trace_that_cannot_be_written_is_refused_before_the_search(self):
        start = time.monotonic()
        for path in (self.folder / "no" / "such" / "run.trace", self.folder, ""):
            with self.subTest(path=path):
                self.assert_refused(run("check", LONG, "--trace", path), "--trace")
        self.assertLess(time.monotonic() - start, 10)
        self.assertEqual(list(self.folder.iterdir()), [])

    def test_a_trace_is_written_whole_or_not_at_all(self):
        trace = self.folder / "run.trace"
        run("check", WRONG, "--trace", trace)
        self.assertEqual([p.name for p in self.folder.iterdir()], ["run.trace"])
        done = run("check", RIGHT, "--trace", self.folder / "none.trace")
        self.assertEqual(done.returncode, 0)
        self.assertIn("no violating run", done.stderr)
        self.assertEqual([p.name for p in self.folder.iterdir()], ["run.trace"])

    def test_what_is_no_file_is_not_replaced(self):
        pipe = self.folder / "pipe"
        os.mkfifo(pipe)
        self.assert_refused(run("check", WRONG, "--trace", pipe), "no regular file")
        self.assertTrue(pipe.is_fifo())
        link = self.folder / "link"
        link.symlink_to("target")
        run("check", WRONG, "--trace", link)
        self.assertTrue(link.is_symlink())
        self.assertTrue((self.folder / "target").is_file())


class Interrupts(Folder):
    def start(self, **options):
        return subprocess.Popen([program.PROGRAM, "check", LONG, "--json"], cwd=ROOT, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE, **options)

    def test_the_first_ctrl_c_ends_the_search_with_what_is_known(self):
        process = self.start()
        time.sleep(1)
        process.send_signal(signal.SIGINT)
        out, err = process.communicate(timeout=60)
        self.assertEqual(process.returncode, 3, err)
        found = json.loads(out)
        self.assertEqual(found["verdict"], "inconclusive")
        self.assertEqual(found["stopped_by"], "interrupt")
        self.assertGreater(found["states"], 0)
        self.assertEqual(err, "")  # no progress where nobody watches

    def test_the_second_ctrl_c_kills(self):
        # Two signals in one go: the second arrives while the first is still being honoured, or the
        # search has ended by then, which is as good.
        process = self.start()
        time.sleep(1)
        process.send_signal(signal.SIGINT)
        process.send_signal(signal.SIGINT)
        process.communicate(timeout=60)
        self.assertIn(process.returncode, (-signal.SIGINT, 3))

    def test_progress_shows_on_a_terminal(self):
        master, slave = pty.openpty()
        process = subprocess.Popen([program.PROGRAM, "check", LONG], cwd=ROOT, stderr=slave,
                                   stdout=subprocess.DEVNULL)
        os.close(slave)
        seen = b""
        while b"states" not in seen and select.select([master], [], [], 30)[0]:
            seen += os.read(master, 4096)
        process.send_signal(signal.SIGINT)
        process.wait(timeout=60)
        os.close(master)
        for word in (b"states", b"/s", b"depth", b"waiting"):
            self.assertIn(word, seen)


class Colours(Folder):
    def on_a_terminal(self, *words, **environment):
        master, slave = pty.openpty()
        subprocess.run([program.PROGRAM, *words], cwd=ROOT, stdout=slave, check=False, timeout=60,
                       env={"TERM": "xterm", **environment})
        os.close(slave)
        seen = b""
        try:
            while part := os.read(master, 65536):
                seen += part
        except OSError:  # all has been read
            pass
        os.close(master)
        return seen

    def test_verdicts_are_red_and_green_on_a_terminal_only(self):
        seen = self.on_a_terminal("check", WRONG, "--quiet")
        self.assertIn(b"\x1b[31mVIOLATED", seen)
        self.assertIn(b"\x1b[32mreached", seen)
        for plain in (self.on_a_terminal("check", WRONG, "--quiet", NO_COLOR="1"),
                      self.on_a_terminal("check", WRONG, "--quiet", TERM="dumb"),
                      run("check", WRONG).stdout.encode()):
            self.assertIn(b"VIOLATED", plain)
            self.assertNotIn(b"\x1b", plain)

    def test_reports_have_none(self):
        report = self.folder / "report.xml"
        self.on_a_terminal("check", self.inverted(WRONG), "--junit", report)
        self.assertIn("VIOLATED", report.read_text())
        self.assertNotIn("\x1b", report.read_text())


class Completion(unittest.TestCase):
    def test_what_may_come_next(self):
        for words, expected in [(("ch",), {"check"}), (("check", "--max"), {"--max-depth",
                                                                            "--max-states"}),
                                (("check", "--dialect", "valkey-8"), {"valkey-8.0", "valkey-8.1"}),
                                (("explain", "--property", "own"), {"owned", "owner-changed"}),
                                (("list", "f"), {"faults"}), (("check", "scen"), set()),
                                (("nothing", ""), set())]:
            with self.subTest(words=words):
                lines = run("--complete", *words).stdout.splitlines()
                self.assertEqual({line.split("\t")[0] for line in lines}, expected)


class Help(unittest.TestCase):
    def test_every_page_fits_80_columns_and_has_an_example_that_is_understood(self):
        verbs = [line.split("\t")[0] for line in run("--complete", "").stdout.splitlines()]
        self.assertGreater(len(verbs), 5)
        for words in [[], *([verb] for verb in verbs)]:
            page = run(*words, "--help").stdout
            self.assertLessEqual(max(map(len, page.splitlines())), 80, words)
            if words:
                self.assertRegex(page, rf"Examples:\n  slotlab {words[0]} ")


class Pipes(Folder):
    def test_a_reader_that_goes_away_is_no_error(self):
        for words in (["check", WRONG], ["list"], ["check", SMALL, "--json"]):
            read, write = os.pipe()
            os.close(read)
            done = subprocess.run([program.PROGRAM, *words], cwd=ROOT, stdout=write,
                                  stderr=subprocess.PIPE, text=True, timeout=60, check=False)
            os.close(write)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual(done.stderr, "")

    @unittest.skipUnless(os.path.exists("/dev/full"), "needs a device that is always full")
    def test_a_full_disk_is_told(self):
        with open("/dev/full", "w", encoding="utf-8") as full:
            done = subprocess.run([program.PROGRAM, "list"], cwd=ROOT, stdout=full,
                                  stderr=subprocess.PIPE, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, 2)
        self.assertIn("standard output", done.stderr)


class Conform(Folder):
    TRANSCRIPTS = program.ROOT / "tests/data/transcripts"

    def test_a_transcript_passes_and_a_wrong_one_differs(self):
        good = self.TRANSCRIPTS / "addslots-guards.json"
        done = run("conform", good)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertIn("1 transcript: 1 passed", done.stdout)
        wrong = self.folder / "wrong.json"
        text = good.read_text(encoding="utf-8")
        wrong.write_text(text.replace("ERR Slot 100 is already busy", "ERR Slot 100 is free"),
                         encoding="utf-8")
        done = run("conform", wrong)
        self.assertEqual(done.returncode, 1)
        self.assertIn("ERR Slot 100 is free", done.stdout)
        self.assertEqual(json.loads(run("conform", wrong, "--json").stdout)["differ"], 1)

    def test_bad_input(self):
        broken = self.folder / "broken.json"
        broken.write_text("{\n  \"name\": 3\n}", encoding="utf-8")
        empty = self.folder / "empty"
        empty.mkdir()
        for words, said in [(["conform"], "TRANSCRIPT"), (["conform", broken], "broken.json:"),
                            (["conform", self.folder / "none.json"], "none.json"),
                            (["conform", "--random", "3"], "--live"),
                            (["conform", "--random", "0", "--live", "redis-server"], "--random"),
                            (["conform", empty], "no transcripts"),
                            (["conform", self.TRANSCRIPTS, "--live", "true"], "server"),
                            (["conform", self.TRANSCRIPTS, "--dialect", "x"], "dialect")]:
            with self.subTest(words=words):
                self.assert_refused(run(*words), said)


class List(Folder):
    def test_each_thing_has_a_line(self):
        text = run("list").stdout
        for word in ("scenarios/manual/right-order.yaml", "owned", "lose reply", "redis-7.0",
                     "textbook:two-phase-commit"):
            self.assertIn(word, text)

    def test_the_matrix_of_rules(self):
        matrix = json.loads(run("list", "dialects", "--json").stdout)["dialects"]
        self.assertGreater(len(matrix), 10)
        for row in matrix:
            self.assertIn("redis-7.0", row["in"])
            self.assertTrue(row["line"])


if __name__ == "__main__":
    program.set_program_from_arguments()
    unittest.main()
