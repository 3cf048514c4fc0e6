"""What users have saved keeps opening, and a trace is a regression test.

The files in tests/data/released were written by the program of that commit. Never edit them.
"""

import hashlib
import json
import random
import re
import shlex
import subprocess
import xml.dom.minidom

import pytest

from harness import HANG_SECONDS, ROOT, SEED, WRONG_ORDER, flatten, install_server, split_report
from questions import generate_question

RELEASED = ROOT / "tests/data/released"
# The model no longer makes these runs. Each has the first event that differs.
CHANGED = {
    "106042ba/walks/redis-8.6.2/keys-of-a-sub-replica.trace": 70,
    "106042ba/walks/valkey-9.1.0/master-that-failed-before-it-was-followed.trace": 51,
    "106042ba/timed.trace": 2,
}
CRASH = """title: B crashes
cluster: {masters: 3, replicas: 1}
operator: {migrate: 7, from: A, to: B}
faults: [{crash: B, between-steps: [3, 4], restart: never}]
"""


def list_released(pattern):
    return sorted(str(path.relative_to(RELEASED)) for path in RELEASED.rglob(pattern))


def edit(path, pattern, replacement):
    """Also removes the hash of the scenario, as the manual says."""
    text, count = re.subn(pattern, replacement, path.read_text(), flags=re.M)
    assert count > 0
    path.write_text(re.sub(r"(?m)^scenario-hash: .*\n", "", text))
    return path


def list_events(path):
    return re.findall(r"(?m)^ *\d+  .*", path.read_text().split("\n--- ")[0])


@pytest.fixture
def timed_trace(slotlab, write_file, tmp_path):
    path = tmp_path / "timed.trace"
    slotlab.output("show", write_file(CRASH), "--seed", SEED, "--trace", path, status=1)
    return path


@pytest.mark.parametrize("commit", sorted(path.name for path in RELEASED.iterdir()))
def test_released_files_are_as_they_were_written(commit):
    lines = (RELEASED / commit / "SHA256SUMS").read_text().splitlines()
    assert {name: digest for digest, name in map(str.split, lines)} == {
        str(path.relative_to(RELEASED / commit)): hashlib.sha256(path.read_bytes()).hexdigest()
        for path in (RELEASED / commit).rglob("*") if path.is_file() and path.name != "SHA256SUMS"
    }


@pytest.mark.parametrize("name", [
    name for name in list_released("*.trace") if name not in CHANGED and "a-binary" not in name
])
def test_a_released_trace_replays(slotlab, name):
    text = (RELEASED / name).read_text()
    result = slotlab.run("show", RELEASED / name)
    assert result.returncode in (0, 1, 3) and "the run has changed" not in result.stdout.lower()
    if "\nproperty: " in text and "driver: binaries" not in text:
        assert result.returncode == 1
    if "driver: served" not in text:
        events = json.loads(slotlab.run("show", RELEASED / name, "--json").stdout)["events"]
        assert len(events) == len(list_events(RELEASED / name))
    scenario = slotlab.run("show", RELEASED / name, "--format", "scenario").stdout
    assert scenario.strip() == text.split("--- scenario\n")[1].strip()


@pytest.mark.parametrize("name", CHANGED)
def test_a_released_trace_that_has_changed_is_shown_as_recorded(slotlab, name):
    labels = [line.split("  # ", 1)[1] for line in list_events(RELEASED / name)]
    report = slotlab.json("show", RELEASED / name, status=3)
    assert [event["text"] for event in report["events"]] == labels
    assert report["first_difference"]["event"] == CHANGED[name]
    text = slotlab.output("show", RELEASED / name, status=3)
    assert text.startswith("INCONCLUSIVE  The run has changed")
    assert re.search(rf"(?m)^ *{CHANGED[name]}  .*\n\^\^\^\^", text) and labels[-1] in text


@pytest.mark.parametrize("name", [name for name in list_released("*.yaml") if "script" not in name])
def test_a_released_scenario_opens(slotlab, name):
    slotlab.output("step", RELEASED / name, "--do", "state")


def test_released_files_run_on_a_binary(slotlab):
    server, directory = install_server("redis-8.8.0"), RELEASED / "822612aa"
    timed = directory / "timed-on-a-binary.trace"
    slotlab.expect(3, "needs --server", "show", timed)
    slotlab.expect(1, "unreadable", "show", timed, "--server", server)
    for name in (*list_released("binaries.trace"), "822612aa/script.yaml"):
        slotlab.expect(1, "slot 7 has no owner", "check", RELEASED / name, "--server", server)
    runs = ("--run", directory / "loop.runs", "--only", "own")
    slotlab.expect(0, "SAME", "compare", server, "--against", server, *runs)


@pytest.mark.parametrize("argument, hint", [
    ("%A.port", "<A.port>"), ("@A", "<A.id>"), ("<A.ip>", ".host")])
def test_a_wrong_placeholder_is_refused_on_a_binary(slotlab, write_file, argument, hint):
    server = install_server("redis-8.8.0")
    path = write_file(f"runs: {{kill: B> DEBUG CLUSTERLINK KILL ALL {argument}}}", "old.runs")
    slotlab.expect_error(hint, "compare", server, "--against", server, "--run", path)


def test_a_trace_keeps_the_defaults_that_it_has_recorded(slotlab, write_file, tmp_path):
    """An edit makes it the trace of a version in which a crash is permanent by default."""
    stated, path = ", restart: never", tmp_path / "run.trace"
    scenario = write_file((ROOT / WRONG_ORDER).read_text())
    slotlab.output("step", scenario, "--do", f"step until 5; take B crashes; save {path}")
    events = slotlab.output("show", path, status=1)
    assert "--- scenario\n" + scenario.read_text() in path.read_text()
    slotlab.expect(3, "the run has changed", "show", edit(path, stated, ""))
    result = slotlab.run("show", edit(path, "^defaults: .*", r"\g<0> fault.restart=never"))
    assert result.stdout == events and "fault.restart=never" in result.stderr
    slotlab.output("show", path, "--trace", tmp_path / "shown.trace", status=1)
    slotlab.output("step", path, "--do", f"goto 5; save {tmp_path}/stepped.trace")
    for name in ("shown.trace", "stepped.trace"):
        assert slotlab.output("show", tmp_path / name, status=1) == events


@pytest.mark.parametrize("case", range(8))
def test_a_generated_timed_run_replays_without_its_seed(slotlab, tmp_path, case):
    seed, path, copy = 1000 * SEED + case, tmp_path / "run.trace", tmp_path / "copy.trace"
    dialect, question = generate_question(seed, tmp_path)
    size = random.Random(seed).choice([(), ("--keys", 60), ("--traffic", 0)])
    slotlab.run("check", *question, *size, "--dialect", dialect, "--out", tmp_path / "q.yaml",
                "--max-time", "100ms")  # It saves the scenario first.
    status = slotlab.run("show", tmp_path / "q.yaml", "--seed", seed, "--trace", path).returncode
    slotlab.output("show", edit(path, "^seed: ", "seed: 1"), "--trace", copy, status=status)
    assert list_events(copy) == list_events(path) != []


@pytest.mark.parametrize("pattern, replacement", [
    (r"^faults: \[.*", ""),
    (r"^title: .*", "title: t\nservers: {node-timeout-ms: 5000}"),
    (r"^(fault 1: .*) \d+$", r"\1 999999"),
    (r"^fault 1: .*", "fault 1: 1 99999 99999 18446744073709551615"),
    (r"^setting ending: .*", "setting ending: done"),
])
def test_a_timed_run_that_has_changed_is_no_success(slotlab, timed_trace, pattern, replacement):
    slotlab.output("show", timed_trace, status=1)
    slotlab.expect(3, "the run has changed", "show", edit(timed_trace, pattern, replacement))


def test_more_damage_after_the_same_events_is_a_change(slotlab, write_file, tmp_path):
    text = CRASH.replace("replicas: 1", "keys: {7: 3, 16000: 1}").replace("crash: B", "crash: C")
    path = tmp_path / "run.trace"
    slotlab.output("show", write_file(text), "--seed", SEED, "--trace", path)
    slotlab.output("show", path)
    slotlab.expect(3, "the run has changed", "show", edit(path, "16000: 1", "16000: 500"))


def test_step_saves_under_a_quoted_name(slotlab, tmp_path):
    slotlab.output("step", "--do", f'SET a 1; save "{tmp_path}/my run.trace"')
    assert list_events(tmp_path / "my run.trace")


def test_the_missing_fault_is_the_first_difference(slotlab, write_file):
    text = (RELEASED / "822612aa/timed.trace").read_text()
    report = slotlab.json("show", edit(write_file(text, "old.trace"), r"^faults: .*", ""), status=3)
    assert report["events"][report["first_difference"]["event"] - 1]["text"] == "crash B"


def test_the_answer_of_a_timed_run_is_not_read_from_its_trace(slotlab, timed_trace):
    report = slotlab.output("show", timed_trace, status=1)
    edit(timed_trace, "^(setting (outcome|cause)): .*", r"\1: edited")
    assert slotlab.output("show", timed_trace, status=1) == report


def test_a_trace_has_the_story_of_its_check(slotlab, tmp_path):
    path = tmp_path / "run.trace"
    checked = slotlab.output("check", "epochs/collision-loses-a-slot", "--trace", path)
    shown = split_report(slotlab.output("show", path, status=1))
    assert shown["Story"] == split_report(checked)["Story"]


@pytest.mark.parametrize("command, path", [
    (["step", "--do", "state"], RELEASED / "822612aa/short.yaml"),
    (["show"], RELEASED / "822612aa/exhaustive.trace"),
    (["route", "foo", "--nodes"], ROOT / "tests/data/nodes/redis-8.8.0-nodes.conf"),
])
def test_a_file_as_people_save_it(slotlab, tmp_path, command, path):
    def run(data):
        (tmp_path / "file").write_bytes(data)
        result = slotlab.run(*command, tmp_path / "file")
        return result.returncode, result.stdout, flatten(result.stderr)

    text = path.read_text().rstrip()
    clean = run(path.read_bytes())
    assert clean[0] in (0, 1)
    for variant in (text, "\ufeff" + text.replace("\n", " \r\n") + "\r\n\r\n", f"\n{text}\n \t"):
        assert run(variant.encode()) == clean
    for encoding in ("utf-16", "utf-16-le"):
        status, _, error = run(text.encode(encoding))
        assert status == 2 and "Out-File -Encoding utf8" in error


@pytest.mark.parametrize("old, new, cause", [
    ("cluster: {masters: 3, replicas: 1}", "cluster:\n\tmasters: 3", "line 3 has a tab"),
    ("B crashes", "Test: B crashes", "put a text that has one in quotes"),
    ("cluster: ", "cluster:\u00a0", "a no-break space (U+00A0) in column 9"),
    ("to: B", "to: B\u200b", "line 3 has a zero-width character (U+200B)"),
    ("title", "```yaml\ntitle", "remove the lines with '```'"),
])
def test_an_error_names_its_cause(slotlab, write_file, old, new, cause):
    slotlab.expect_error(cause, "check", write_file(CRASH.replace(old, new)))


def test_reports_for_ci_have_any_name(slotlab, write_file, tmp_path):
    text = (ROOT / WRONG_ORDER).read_text().replace("owner: violated", "owner: holds")
    path, junit, sarif = write_file(text, "{0}<&\ufffe\x01.yaml"), tmp_path / "j", tmp_path / "s"
    slotlab.output("check", path, "--junit", junit, "--sarif", sarif, status=1)
    case = xml.dom.minidom.parse(str(junit)).getElementsByTagName("testcase")[0]
    assert case.getAttribute("classname").endswith(r"{0}<&\xef\xbf\xbe\x01.yaml")
    assert "{{0}}" in sarif.read_text()


@pytest.mark.parametrize("name", ["-v", "a  'b' $(c)", "a\nb\\n'"])
def test_a_printed_command_works_for_any_name(slotlab, tmp_path, name):
    report = slotlab.run("check", ROOT / WRONG_ORDER, f"--trace={name}", cwd=tmp_path).stdout
    arguments = re.search(r"Watch +slotlab (.*) --open", report)[1]
    result = subprocess.run(["bash", "-c", f"{shlex.quote(slotlab.path)} {arguments}"],
                            cwd=tmp_path, capture_output=True, timeout=HANG_SECONDS, check=False)
    assert result.returncode == 1, result.stderr
