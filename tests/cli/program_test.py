"""Tests the top level of the program: help, completion, argument errors and output handling."""

import json
import os
import re
import shutil
import subprocess

import pytest

from harness import (
    RIGHT_ORDER,
    ROOT,
    SMALL_MODEL,
    THREE_NODES,
    TRANSCRIPT,
    WRONG_ORDER,
    assert_rejected,
)


def test_help_lists_exit_statuses(slotlab):
    result = slotlab.run("--help")
    assert result.returncode == 0
    for status in ("  0 ", "  1 ", "  2 ", "  3 ", "  70 "):
        assert status in result.stdout
    assert re.search(r"^slotlab \d+\.\d+\.\d+\n$", slotlab.run("--version").stdout)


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
        (["check"], "PATH"),
        ([], "A subcommand is required"),
        (["check", RIGHT_ORDER, "--thread", "2"], "did you mean '--threads'"),
        (["check", RIGHT_ORDER, "--threads", "0"], "from 1 to 64"),
        (["check", RIGHT_ORDER, "--threads", "65"], "from 1 to 64"),
        (["check", RIGHT_ORDER, "--threads", "two"], "from 1 to 64"),
        (["check", RIGHT_ORDER, "--threads"], "--threads"),
        (["check", RIGHT_ORDER, "--memory", "4X"], "4G"),
        (["check", RIGHT_ORDER, "--memory", "99999999999999G"], "4G"),
        (["check", RIGHT_ORDER, "--time", "-1"], "--time"),
        (["check", RIGHT_ORDER, "--max-states", "0"], "from 1"),
        (["check", RIGHT_ORDER, "--max-depth", "x"], "whole number"),
        (["check", RIGHT_ORDER, "--search", "ful"], "full}"),
        (["explain", RIGHT_ORDER, "--search", "full"], "no option '--search'"),
        (["check", RIGHT_ORDER, "--dialect", "redis-7"], "redis-7.0"),
        (["explain", RIGHT_ORDER, WRONG_ORDER], "one argument too many"),
        (["check", RIGHT_ORDER, WRONG_ORDER, "--trace", "a.trace"], "one scenario file"),
        (["find", RIGHT_ORDER, "--driver", "pcd"], "{random,pct,both}"),
        (["show", RIGHT_ORDER, "--seed", "18446744073709551616"], "--seed"),
        (["show", RIGHT_ORDER, "--steps", "3"], "--steps requires --seed"),
        (["find", RIGHT_ORDER, "--max-states", "3"], "--max-states requires --goal"),
        (["show", SMALL_MODEL], "textbook model"),
        (["list", "faults", "dialects"], "too many"),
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
    (tmp_path / "key.yaml").write_text("title: T\nteaches: U\nclutser: {}\n", encoding="utf-8")
    for name, message in [
        ("missing.yaml", "missing.yaml"),
        ("junk.yaml", "junk.yaml"),
        ("empty.yaml", "empty.yaml"),
        ("key.yaml", "key.yaml:3:1"),
    ]:
        for command in ("check", "show"):
            assert_rejected(slotlab.run(command, tmp_path / name), message)
    assert_rejected(slotlab.run("show", tmp_path / "missing.trace"), "missing.trace")
    assert_rejected(slotlab.run("explain", "scenarios/manual"), "a folder", "'slotlab check'")
    assert slotlab.run("show", RIGHT_ORDER, "--trace", tmp_path / "a.trace").returncode == 0
    assert_rejected(
        slotlab.run("check", tmp_path / "a.trace"), "a.trace: it is a saved run", "'slotlab show'"
    )
    assert_rejected(slotlab.run("check", tmp_path / "nowhere" / ".."), "nowhere")
    empty = tmp_path / "nothing"
    empty.mkdir()
    assert_rejected(slotlab.run("check", empty), "no scenario")


@pytest.mark.parametrize(
    "args, expected",
    [
        (("ch",), {"check"}),
        (("check", "--max"), {"--max-depth", "--max-states"}),
        (("check", "--dialect", "valkey-8"), {"valkey-8.0", "valkey-8.1"}),
        (("explain", "--property", "own"), {"owned", "owner-changed"}),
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
            assert re.search(rf"Examples:\n  slotlab {args[0]} ", page)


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
        timeout=60,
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
            timeout=60,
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
        ("check", user_path, "--checkpoint", tmp_path / "." / "mine.yaml"),
        ("find", user_path, "--trace", user_path),
    ):
        slotlab.expect_error("is what is read", *args)
    assert user_path.read_bytes() == before
    both = tmp_path / "both"
    slotlab.expect_error(
        "is written by --junit as well", "check", user_path, "--junit", both, "--sarif", both
    )
    assert not both.exists()


@pytest.mark.no_sanitize
def test_builtin_scenarios(slotlab, tmp_path):
    """A name that matches no file refers to a built-in scenario."""

    def run_outside_tree(*args, status=0):
        result = slotlab.run(*args, cwd=tmp_path)
        assert result.returncode == status, result.stdout + result.stderr
        return result.stdout + result.stderr

    assert f"  {WRONG_ORDER} " in run_outside_tree("list", "scenarios")
    for name in (WRONG_ORDER, "manual/wrong-order", "manual/wrong-order.yaml"):
        assert "slot 7 has no owner" in run_outside_tree("check", name, "--quiet")
    assert "4 cases as expected" in run_outside_tree("check", "scenarios/manual")
    assert "there is no 'manual/none'" in run_outside_tree(
        "check", "manual/none", "manual", status=2
    )
    assert "manual/none: cannot be read" in run_outside_tree("check", "manual/none", status=2)
    run_outside_tree("show", "manual/wrong-order", "--as", "scenario", "-o", "mine.yaml")
    assert (tmp_path / "mine.yaml").read_text() == (ROOT / WRONG_ORDER).read_text()
    (tmp_path / "scenarios/manual").mkdir(parents=True)
    (tmp_path / WRONG_ORDER).write_text("title: mine\n")  # a file takes precedence
    assert f"{WRONG_ORDER}:1" in run_outside_tree("check", WRONG_ORDER, status=2)


@pytest.mark.parametrize(
    "args",
    (
        ("table", RIGHT_ORDER, "--process", "operator"),
        ("show", RIGHT_ORDER),
        ("table", RIGHT_ORDER, "--orders", "--keep", "1<2<3<4<5<6"),
        ("find", RIGHT_ORDER, "--goal", "unowned"),
        ("survey", "--situations", 1, "--runs", 1, "--seed", 2),
    ),
)
def test_assumptions_are_printed(slotlab, args):
    slotlab.expect(0, "no automatic failover", *args)
    slotlab.expect(0, "no-failure-detection", *args, "--json")


@pytest.mark.parametrize(
    "args",
    (
        ["list"],
        ["show", RIGHT_ORDER],
        ["step", RIGHT_ORDER],
        ["serve", THREE_NODES],
        ["--help"],
        ["conform", TRANSCRIPT],
        ["table", RIGHT_ORDER, "--process", "operator"],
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
