"""Tests the top level of the program: help, completion, argument errors and output handling."""

import json
import os
import re
import shutil
import subprocess

import pytest

from harness import (
    HANG_SECONDS,
    RIGHT_ORDER,
    ROOT,
    SMALL_MODEL,
    THREE_NODES,
    TRANSCRIPT,
    WRONG_ORDER,
    assert_rejected,
)

pytestmark = pytest.mark.check_options("--no-frequency")


def test_help_lists_exit_statuses(slotlab):
    result = slotlab.run("--help")
    assert result.returncode == 0
    for status in ("  0 ", "  1 ", "  2 ", "  3 ", "  70 "):
        assert status in result.stdout


def test_version_is_that_of_the_cmake_project(slotlab):
    version = re.search(r"project\(slotlab VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]
    assert slotlab.output("--version") == f"slotlab {version}\n"


def test_help_lists_the_commands(slotlab):
    user = slotlab.output("--help")
    pattern = re.compile(r"^  ([a-z][a-z-]+)  ", re.MULTILINE)
    expected = "check crash-points fuzz show compare test serve learn step list route"
    assert pattern.findall(user) == expected.split()
    assert slotlab.output() == user


@pytest.mark.parametrize("command", ("explain", "find", "survey", "table", "play"))
def test_removed_commands_are_errors(slotlab, command):
    slotlab.expect_error(f"unknown command '{command}'", command, WRONG_ORDER)
    slotlab.expect_error(f"unknown command '{command}'", command, "--help")


def test_json_output_has_a_format_version(slotlab, tmp_path):
    trace = tmp_path / "run.trace"
    assert slotlab.run("check", WRONG_ORDER, "--trace", trace).returncode == 0
    for args in (
        ["show", RIGHT_ORDER],
        ["show", trace],
        ["check", RIGHT_ORDER, WRONG_ORDER],
        ["list"],
        ["list", "dialects"],
    ):
        report = json.loads(slotlab.run(*args, "--json").stdout)
        assert re.search(r"^slotlab-\w+/\d+$", report["format"])


@pytest.mark.parametrize(
    "args, message",
    [
        (["chek", RIGHT_ORDER], "did you mean 'check'"),
        (["show"], "required"),
        (["--"], "missing command"),
        (["check", RIGHT_ORDER, "--thread", "2"], "did you mean '--threads'"),
        (["check", RIGHT_ORDER, "--threads", "0"], "from 1 to 64"),
        (["check", RIGHT_ORDER, "--threads", "65"], "from 1 to 64"),
        (["check", RIGHT_ORDER, "--threads", "two"], "from 1 to 64"),
        (["check", RIGHT_ORDER, "--threads"], "--threads"),
        (["check", RIGHT_ORDER, "--max-memory", "4X"], "4G"),
        (["check", RIGHT_ORDER, "--max-memory", "99999999999999G"], "4G"),
        (["check", RIGHT_ORDER, "--max-time", "-1"], "--max-time"),
        (["check", RIGHT_ORDER, "--max-states", "0"], "from 1"),
        (["check", RIGHT_ORDER, "--max-depth", "x"], "an integer"),
        (["check", RIGHT_ORDER, "--search", "ful"], "full}"),
        (["check", RIGHT_ORDER, "--dialect", "redis7.0"], "redis-7.0"),
        (["show", RIGHT_ORDER, WRONG_ORDER], "unexpected argument"),
        (["check", RIGHT_ORDER, WRONG_ORDER, "--trace", "a.trace"], "a single scenario"),
        (["check", RIGHT_ORDER, "--fail-on", "mild"], "{transient,documented,permanent}"),
        (["show", RIGHT_ORDER, "--seed", "18446744073709551616"], "--seed"),
        (["show", RIGHT_ORDER, "--seed", "3", "--format", "mermaid"], "no diagram"),
        (["check", RIGHT_ORDER, "--against", "old"], "--against requires --server"),
        (["show", SMALL_MODEL], "textbook model"),
        (["list", "faults", "dialects"], "unexpected argument"),
        (["check", "textbook:two-phase-comit/3"], "two-phase-commit"),
        (["check", "textbook:two-phase-commit/0"], "two-phase-commit"),
        (["check", "textbook:migrate-core/3-left-0-0"], "migrate-core"),
    ],
)
def test_invalid_arguments(slotlab, args, message):
    assert_rejected(slotlab.run(*args), message)


def test_invalid_input_files(slotlab, tmp_path):
    (tmp_path / "junk.yaml").write_bytes(bytes(range(256)) * 10)
    (tmp_path / "empty.yaml").write_text("", encoding="utf-8")
    (tmp_path / "key.yaml").write_text("title: T\ndescription: U\nclutser: {}\n", encoding="utf-8")
    for name, message in [
        ("missing.yaml", "missing.yaml"),
        ("junk.yaml", "junk.yaml"),
        ("empty.yaml", "empty.yaml"),
        ("key.yaml", "key.yaml:3:1"),
    ]:
        for command in ("check", "show"):
            assert_rejected(slotlab.run(command, tmp_path / name), message)
    assert_rejected(slotlab.run("show", tmp_path / "missing.trace"), "missing.trace")
    assert_rejected(slotlab.run("show", "scenarios/manual"), "a directory", "'slotlab check'")
    assert slotlab.run("show", RIGHT_ORDER, "--trace", tmp_path / "a.trace").returncode == 0
    assert_rejected(
        slotlab.run("check", tmp_path / "a.trace"), "found a trace", "'slotlab show'"
    )
    assert_rejected(slotlab.run("check", tmp_path / "nowhere" / ".."), "nowhere")
    empty = tmp_path / "nothing"
    empty.mkdir()
    assert_rejected(slotlab.run("check", empty), "no scenario")


@pytest.mark.parametrize(
    "args, expected",
    [
        (("ch",), {"check"}),
        (("check", "--max"), {"--max-depth", "--max-states", "--max-memory", "--max-time"}),
        (("check", "--dialect", "valkey-8"), {"valkey-8.0", "valkey-8.1"}),
        (("check", "--property", "slot"), {"slot-has-owner", "slots-moved", "slots-served"}),
        (("list", "f"), {"faults"}),
        (("check", "scen"), set()),
        (("nothing", ""), set()),
    ],
)
def test_shell_completion(slotlab, args, expected):
    lines = slotlab.run("--complete", *args).stdout.splitlines()
    assert {line.split("\t")[0] for line in lines} == expected


def test_help_fits_80_columns_and_has_examples(slotlab):
    commands = [line.split("\t")[0] for line in slotlab.run("--complete", "").stdout.splitlines()]
    assert len(commands) > 5
    for args in [[], *([command] for command in commands)]:
        page = slotlab.run(*args, "--help").stdout
        assert max(map(len, page.splitlines())) <= 80, args
        if args:
            assert re.search(rf"Examples:\n  slotlab {args[0]}\s", page)


@pytest.mark.parametrize(
    "args", (["check", WRONG_ORDER], ["list"], ["check", SMALL_MODEL, "--json"])
)
def test_broken_pipe_is_not_an_error(slotlab, args):
    read, write = os.pipe()
    os.close(read)
    result = subprocess.run(
        [slotlab.path, *args],
        cwd=ROOT,
        stdout=write,
        stderr=subprocess.PIPE,
        text=True,
        timeout=HANG_SECONDS,
        check=False,
    )
    os.close(write)
    assert result.returncode == 0, result.stderr
    assert result.stderr == ""


def test_full_disk_is_reported(slotlab):
    with open("/dev/full", "w", encoding="utf-8") as full:
        result = subprocess.run(
            [slotlab.path, "list"],
            cwd=ROOT,
            stdout=full,
            stderr=subprocess.PIPE,
            text=True,
            timeout=HANG_SECONDS,
            check=False,
        )
    assert result.returncode == 2
    assert "standard output" in result.stderr


@pytest.mark.no_sanitize
def test_output_cannot_overwrite_input_or_other_output(slotlab, tmp_path):
    user_path = tmp_path / "mine.yaml"
    shutil.copy(ROOT / WRONG_ORDER, user_path)
    before = user_path.read_bytes()
    for args in (
        ("check", user_path, "--trace", user_path),
        ("show", user_path, "-o", user_path),
        ("check", user_path, "--trace", tmp_path / "." / "mine.yaml"),
        ("test", user_path, "--record", user_path, "--", "true"),
    ):
        slotlab.expect_error("is also an input", *args)
    assert user_path.read_bytes() == before
    both = tmp_path / "both"
    slotlab.expect_error(
        "is also written by --junit", "check", user_path, "--junit", both, "--sarif", both
    )
    assert not both.exists()


@pytest.mark.no_sanitize
def test_builtin_scenarios(slotlab, tmp_path):
    """A name that matches no file refers to a built-in scenario."""

    def run_outside_tree(*args, status=0):
        result = slotlab.run(*args, cwd=tmp_path)
        assert result.returncode == status, result.stdout + result.stderr
        return result.stdout + result.stderr

    assert "  manual/wrong-order " in run_outside_tree("list", "scenarios", "--all")
    assert "slot 7 has no owner" in run_outside_tree("check", "manual/wrong-order", "--quiet")
    assert "4 cases passed" in run_outside_tree("check", "manual")
    for path in (WRONG_ORDER, "manual/wrong-order.yaml", "./manual", "scenarios/manual"):
        assert "the built-in name is 'manual" in run_outside_tree("check", path, status=2)
    for path in ("scenarios", "scenarios/", "/manual", "scenarios/manual/wrong-order"):
        run_outside_tree("check", path, "--junit", "report.xml", status=2)
    assert "'manual/none' not found" in run_outside_tree(
        "check", "manual/none", "manual", status=2
    )
    assert "manual/none: cannot be read" in run_outside_tree("check", "manual/none", status=2)
    run_outside_tree("show", "manual/wrong-order", "--format", "scenario", "-o", "mine.yaml")
    assert (tmp_path / "mine.yaml").read_text() == (ROOT / WRONG_ORDER).read_text()
    (tmp_path / "manual").mkdir()
    (tmp_path / "manual/wrong-order").write_text("title: mine\n")  # a file takes precedence
    assert "manual/wrong-order:1" in run_outside_tree("check", "manual/wrong-order", status=2)


@pytest.mark.parametrize(
    "args",
    (
        ("crash-points", "rebalance", "--process", "operator"),
        ("show", RIGHT_ORDER),
        ("crash-points", RIGHT_ORDER, "--permute-steps", "--keep", "1<2<3<4<5<6"),
    ),
)
def test_assumptions_are_printed(slotlab, args):
    slotlab.expect(0, "no automatic failover", *args)
    slotlab.expect(0, "no-failure-detection", *args, "--json")


def test_assumptions_of_generated_scenarios_are_printed(slotlab):
    args = ("fuzz", "--count", 1, "--runs", 1, "--seed", 2)
    slotlab.expect(0, "1 heartbeat in flight", *args, "--json")
    slotlab.expect(0, '"missing-rules"', *args, "--json")


@pytest.mark.parametrize(
    "args",
    (
        ["list"],
        ["show", RIGHT_ORDER],
        ["step", RIGHT_ORDER],
        ["serve", THREE_NODES],
        ["--help"],
        ["compare", TRANSCRIPT],
        ["crash-points", RIGHT_ORDER, "--process", "operator"],
    ),
)
def test_failed_writes(slotlab, args):
    with open("/dev/full", "wb") as full:
        result = subprocess.run(
            [slotlab.path, *args],
            cwd=ROOT,
            input=b"",
            stdout=full,
            stderr=subprocess.PIPE,
            timeout=600,
            check=False,
        )
        assert result.returncode == 2, result.stderr


def test_every_numeric_option_names_its_range(timed):
    # Newer versions of CLI11 check the combination of arguments before their values.
    prerequisites = {"--stop-at": ("--server", "redis-server")}
    operands = {"show": [RIGHT_ORDER], "serve": [RIGHT_ORDER], "test": [RIGHT_ORDER, "--", "true"]}
    tried = set()
    for command in timed.list_commands():
        page = timed.output(command, "--help")
        for option in re.findall(r"(?m)^ +(--[a-z-]+) (?:N|K|TIME|SIZE|RANGE)\b", page):
            for value in ("9" * 30, "9" * 12 + "h"):
                required = (*prerequisites.get(option, ()), *operands.get(command, ()))
                result = timed.run(command, option, value, *required)
                assert_rejected(result, option)
                assert re.search(r"from \d\w* to \d", result.stderr)
            tried.add((command, option))
    assert {("learn", "--port"), ("check", "--max-memory"), ("test", "--timeout")} <= tried


@pytest.mark.parametrize(
    "text, is_valid",
    [(text, True) for text in ("2m", "1min", "0.01h", "1.5s", "2500us")]
    + [(text, False) for text in ("2", "1d", "1e3s", "99999999999s", "18446744073709551615us")],
)
def test_durations_have_one_syntax(slotlab, write_file, text, is_valid):
    scenario = write_file((ROOT / RIGHT_ORDER).read_text() + f"timed-runs: {{latency: {text}}}\n")
    for result in (
        slotlab.run("check", SMALL_MODEL, "--max-time", text),
        slotlab.run("step", "--do", f"advance {text}"),
        slotlab.run("serve", THREE_NODES, input=f"advance {text}\n"),
        slotlab.run("show", scenario, "--format", "scenario"),
    ):
        assert result.returncode in ((0, 3) if is_valid else (2,)), result
