"""Tests the rule for output files on every option and typed command that writes one."""

import os
import re
import shlex
import subprocess

import pytest

from harness import ROOT, THREE_NODES, TRANSCRIPT, WRONG_ORDER, assert_rejected

pytestmark = pytest.mark.check_options("--no-frequency")

TEST = "test serve/three-nodes --faults 0 --seeds 1 %s -- redis-cli -p {A.port} cluster delslots 1"
SHOW = "show manual/wrong-order "
FUZZ = "fuzz --dialect redis-7.0 --seed 2 --count 1 "
# Each command line that writes the file OUT, and the kind of that file.
WRITERS = {
    "check manual/wrong-order --out OUT": "scenario",
    "check manual/wrong-order --trace OUT": "trace",
    "check manual/wrong-order --junit OUT": "junit",
    "check manual/wrong-order --sarif OUT": "sarif",
    "crash-points manual/wrong-order --process operator --delays 0 --out OUT": "scenario",
    FUZZ + "--runs 1 --junit OUT": "junit",
    SHOW + "--out OUT": "text",
    SHOW + "--json --out OUT": "json",
    SHOW + "--format html --out OUT": "page",
    SHOW + "--format mermaid --out OUT": "diagram",
    SHOW + "--format scenario --out OUT": "scenario",
    SHOW + "--trace OUT": "trace",
    f"compare {shlex.quote(str(ROOT / TRANSCRIPT))} --junit OUT": "junit",
    TEST % "--record OUT": "scenario",
    TEST % "--junit OUT": "junit",
    TEST % "--sarif OUT": "sarif",
    "serve serve/three-nodes --trace OUT": "trace",
    "step manual/wrong-order --do 'save OUT'": "trace",
}
# These need a directory, the WebAssembly engine and a certain extension.
OTHER_WRITERS = [FUZZ + "--out OUT", "learn --out OUT", "step --do 'save OUT.yaml'"]
READERS = {("compare", "--run")}
READERS |= {(command, "--nodes") for command in ("check", "crash-points", "route")}
FOREIGN = [
    (ROOT / WRONG_ORDER).read_text() + "# edited\n",
    '<?xml version="1.0" encoding="UTF-8"?>\n<testsuites>\n  <testsuite name="pytest" tests="1">',
    '{\n  "$schema": "https://json.schemastore.org/sarif-2.1.0.json",\n  "runs": []\n}\n',
    '<!doctype html>\n<html lang="en">\n<title>Slotlab</title>\n<p>My notes',
    '---\ntitle: "Mine"\n---\nsequenceDiagram\n  participant p0 as A\n',
    "\0binary",
]


@pytest.fixture
def run(slotlab, tmp_path):
    def run_line(line, out="out", **options):
        args = shlex.split(re.sub(r"\bOUT\b", out, line))
        return slotlab.run(*args, cwd=tmp_path, input="", **options)

    return run_line


def read_files(directory):
    return {path.name: path.read_text() for path in directory.iterdir()}


def test_every_writer_is_listed(slotlab):
    pages = {name: slotlab.output(name, "--help") for name in slotlab.list_commands()}
    pages["step"] += slotlab.output("step", "--do", "help")
    with slotlab.serve(THREE_NODES) as cluster:
        pages["serve"] += cluster.help()["help"]
    pattern = re.compile(r"^ {0,6}(?:-\w, ?)?([a-z-]+) \[?(?:FILE|DIR)\b", re.MULTILINE)
    offered = {(name, option) for name, page in pages.items() for option in pattern.findall(page)}
    lines = [*WRITERS, *OTHER_WRITERS]
    listed = {(line.split()[0], re.search(r"([a-z-]+) OUT", line)[1]) for line in lines}
    assert offered - READERS == listed


@pytest.mark.parametrize("line", [*WRITERS, *OTHER_WRITERS])
def test_foreign_file_is_kept(run, tmp_path, line):
    name = "out.yaml" if "OUT.yaml" in line else "out"
    for text in FOREIGN:
        (tmp_path / name).write_text(text)
        result = run(line)
        assert result.returncode == 2 and "cannot " in result.stderr
        assert result.stdout == "" or line.startswith("step")
        assert read_files(tmp_path) == {name: text}


@pytest.mark.parametrize("line", WRITERS)
def test_own_output_is_replaced_unless_it_is_an_edited_scenario(run, tmp_path, line):
    path = tmp_path / "out"
    path.touch()
    status = run(line).returncode
    assert status in (0, 1, 3) and path.read_text()
    assert run(line).returncode == status
    edited = path.read_text() + "# edited\n"
    path.write_text(edited)
    for kind, other in {kind: other for other, kind in reversed(WRITERS.items())}.items():
        assert kind == WRITERS[line] or run(other).returncode == 2, other
    is_kept = WRITERS[line] == "scenario"
    assert run(line).returncode == (2 if is_kept else status)
    assert (path.read_text() == edited) == is_kept


@pytest.mark.parametrize("line", WRITERS)
def test_devices_and_descriptors(run, tmp_path, line):
    status = run(line, "/dev/null").returncode
    assert status in (0, 1, 3) and not read_files(tmp_path)
    with open(tmp_path / "log", "w") as log:
        print("earlier", file=log, flush=True)
        assert run(line, f"/dev/fd/{log.fileno()}", pass_fds=[log.fileno()]).returncode == status
    first, second, *_ = (tmp_path / "log").read_text().splitlines()
    assert first == "earlier" and second in run(line, "/dev/stdout").stdout
    assert run(line, "/dev/full").returncode == 2


def test_fifo(run, tmp_path):
    os.mkfifo(tmp_path / "out")
    with subprocess.Popen(["cat", tmp_path / "out"], stdout=subprocess.PIPE, text=True) as reader:
        try:
            assert run(SHOW + "--format scenario --out OUT").returncode == 0
            assert reader.stdout.read() == (ROOT / WRONG_ORDER).read_text()
        finally:
            reader.kill()
    assert (tmp_path / "out").is_fifo()


@pytest.mark.parametrize(
    "line",
    [
        "check manual/wrong-order --out %s --trace %s",
        "check manual/wrong-order --junit %s --sarif %s",
        SHOW + "--out %s --trace %s",
        FUZZ + "--out %s --junit %s",
        TEST % "--record %s --junit %s",
    ],
)
def test_one_refused_path_prevents_all_writes(run, tmp_path, line):
    (tmp_path / "mine").write_text("mine")
    for paths in ("new", "mine"), ("mine", "new"), ("new", tmp_path / "new"):
        assert_rejected(run(line % paths))
        assert read_files(tmp_path) == {"mine": "mine"}


def test_two_options_can_share_a_device(run):
    assert run("check manual/wrong-order --junit OUT --sarif OUT", "/dev/null").returncode == 0


def test_step_continues_after_a_refusal(run, tmp_path):
    (tmp_path / "out").write_text("mine")
    assert run("step manual/wrong-order --do 'save OUT; save other'").returncode == 2
    assert (tmp_path / "other").exists()


def test_fuzz_skips_a_name_that_has_a_log(run, tmp_path):
    (tmp_path / "violation-1.A.log").write_text("mine")
    assert run(FUZZ + "--out .").returncode == 1
    assert [path.name for path in tmp_path.glob("violation-1.*")] == ["violation-1.A.log"]
