"""A search that resumes from a checkpoint gives the same result as an uninterrupted one."""

import json
import subprocess
import time

import pytest

from harness import ROOT, mask_json

MODEL = "textbook:migrate-core/3-right-1-1-all-equal-safety"
SMALL = "textbook:migrate-core/3-right-1-1-safety"
MEDIUM = "textbook:migrate-core/3-right-1-1-ab-equal-safety"
ROUNDS = "scenarios/manual/wrong-order.yaml"


@pytest.fixture
def checkpoint(tmp_path):
    return tmp_path / "search.checkpoint"


@pytest.fixture(scope="module")
def baseline(slotlab):
    """The JSON output of an uninterrupted search of MODEL."""
    return slotlab.run("check", MODEL, "--json").stdout


def check(slotlab, *args):
    result = slotlab.run("check", *args, "--json")
    assert result.returncode in (0, 1, 3), result.stderr
    return result.stdout


def check_rejected(slotlab, *args):
    result = slotlab.run("check", *args)
    assert result.returncode == 2, result.stdout + result.stderr
    assert result.stdout == ""
    return result.stderr


@pytest.mark.parametrize("target, states", ((SMALL, 9000), (ROUNDS, 700), (MEDIUM, 300000)))
def test_resumed_search_gives_the_same_result(slotlab, checkpoint, target, states):
    complete = mask_json(check(slotlab, target, "--threads", 1))
    for threads in (1, 2):
        truncated = check(
            slotlab,
            target,
            "--threads",
            threads,
            "--max-states",
            states,
            "--checkpoint",
            checkpoint,
        )
        assert not json.loads(truncated)["complete"]
        assert json.loads(truncated)["frontier_size"] > 0
        resumed = check(slotlab, target, "--threads", 3 - threads, "--resume", checkpoint)
        assert mask_json(resumed) == complete


def test_survives_being_killed(slotlab, checkpoint, baseline):
    process = subprocess.Popen(
        [
            slotlab.path,
            "check",
            MODEL,
            "--checkpoint",
            checkpoint,
            "--checkpoint-every",
            "1s",
            "--threads",
            "1",
        ],
        cwd=ROOT,
        stdout=subprocess.DEVNULL,
    )
    for _ in range(600):
        if checkpoint.exists() and checkpoint.stat().st_size > 0:
            break
        time.sleep(0.05)
    process.kill()
    process.wait()
    assert mask_json(check(slotlab, MODEL, "--resume", checkpoint)) == mask_json(baseline)


def test_interval_requires_a_checkpoint_file(slotlab, checkpoint):
    check(slotlab, ROUNDS, "--max-states", 700, "--checkpoint", checkpoint)
    slotlab.output("check", ROUNDS, "--checkpoint-every", "1s", "--resume", checkpoint)
    assert "requires --checkpoint" in check_rejected(slotlab, ROUNDS, "--checkpoint-every", "1s")


def test_invalid_checkpoint_is_rejected(slotlab, tmp_path, checkpoint):
    check(slotlab, SMALL, "--max-states", 9000, "--checkpoint", checkpoint)
    assert "but this search is for" in check_rejected(slotlab, ROUNDS, "--resume", checkpoint)
    assert "search full" in check_rejected(
        slotlab, SMALL, "--search", "exact", "--resume", checkpoint
    )
    complete = checkpoint.read_bytes()
    checkpoint.write_bytes(complete[: len(complete) // 2])
    assert "corrupt or truncated" in check_rejected(slotlab, SMALL, "--resume", checkpoint)
    damaged = bytearray(complete)
    damaged[len(complete) // 3] ^= 1
    checkpoint.write_bytes(damaged)
    assert "corrupt or truncated" in check_rejected(slotlab, SMALL, "--resume", checkpoint)
    checkpoint.write_text("no checkpoint at all\n")
    assert "not a checkpoint" in check_rejected(slotlab, SMALL, "--resume", checkpoint)
    checkpoint.unlink()
    assert "cannot read" in check_rejected(slotlab, SMALL, "--resume", checkpoint)


def test_memory_limit(slotlab, checkpoint, baseline):
    budget = 60 << 20
    truncated = json.loads(check(slotlab, MODEL, "--max-memory", "60M", "--checkpoint", checkpoint))
    assert truncated["stopped_by"] == "memory"
    assert truncated["verdict"] == "violated"  # found before the limit was reached
    assert truncated["peak_memory_bytes"] <= budget
    complete = json.loads(baseline)
    resumed = json.loads(check(slotlab, MODEL, "--resume", checkpoint))
    assert resumed["states"] == complete["states"]
    assert resumed["trace"] == complete["trace"]
