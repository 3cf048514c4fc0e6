"""Limits and signals end every stage. The work would take hours, so no test measures time."""

import json
import os
import pty
import re
import select
import signal
import subprocess

import pytest

from harness import HANG_SECONDS, wait_for_sigint_handler

pytestmark = pytest.mark.check_options("--no-frequency")

# The search has no clock, but one timed run simulates days of heartbeats on 20 nodes.
ENDLESS_RUN = """title: t
cluster: {masters: 10, replicas: 1}
operator: {migrate: 7, from: A, to: B}
faults: [{crash: A, restart: never}]
servers: {node-timeout-ms: 86400000}
"""
WITHOUT_MIGRATE = ("--order", "1,2,4,5,6", "--crash", "none")  # Every run loses the keys.
SHORT_SEARCH = ("--max-depth", "1", "--delays", "0")


def signal_at_progress(slotlab, pattern, number, *args):
    """Sends a signal once the progress line matches. Returns the exit status and the report."""
    reader, terminal = pty.openpty()
    command = [slotlab.path, *map(str, args), "--json"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=terminal) as process:
        os.close(terminal)
        try:
            progress = b""
            while not re.search(pattern, progress):
                progress += os.read(reader, 4096)
            process.send_signal(number)
            output = process.communicate(timeout=HANG_SECONDS)[0]
        finally:
            process.kill()
            os.close(reader)
    return process.returncode, json.loads(output)


@pytest.mark.long
def test_time_limit_ends_a_timed_run(timed, write_file):
    path = write_file(ENDLESS_RUN)
    report = timed.json("check", path, *SHORT_SEARCH, "--max-time", "2s", status=3)
    assert report["timed_runs"]["unchecked"] == "time limit reached"


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_signal_ends_a_timed_run(slotlab, write_file, number):
    args = ("check", write_file(ENDLESS_RUN), *SHORT_SEARCH)
    status, report = signal_at_progress(slotlab, b"timed runs", number, *args)
    assert (status, report["timed_runs"]["runs"]) == (3, 0)


def test_timed_runs_are_counted_and_a_signal_keeps_the_sample(slotlab):
    args = ("check", *WITHOUT_MIGRATE, "--runs", 100_000)
    status, report = signal_at_progress(slotlab, b"[1-9] of 100,000 timed", signal.SIGINT, *args)
    assert status == 1
    assert 0 < report["timed_runs"]["runs"] < 100_000
    assert "interrupted" in report["timed_runs"]["unchecked"]


def test_progress_says_that_a_failure_is_found(slotlab):
    args = ("check", *WITHOUT_MIGRATE, "--runs", 100_000)
    assert signal_at_progress(slotlab, b"failure found; [0-9]+ of", signal.SIGINT, *args)[0] == 1


def test_a_signal_during_the_advice_keeps_the_verdict(slotlab):
    question = "check --abort --between 2,3 --masters 3 --keys 20000 --delays 0 --runs 3"
    assert signal_at_progress(slotlab, b"recovered run", signal.SIGINT, *question.split())[0] == 0


def test_a_repeated_sigterm_keeps_the_report(slotlab, write_file):
    """`timeout` sends one to the process, and one to its group."""
    command = [slotlab.path, "check", write_file(ENDLESS_RUN), *SHORT_SEARCH]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
        wait_for_sigint_handler(process)
        while not select.select([process.stdout], [], [], 0)[0]:
            process.terminate()
        assert process.communicate(timeout=HANG_SECONDS)[0].startswith(b"INCONCLUSIVE")


@pytest.mark.long
def test_memory_limit_ends_shrinking(slotlab):
    """The first replay of the counterexample would take the process beyond 400 MB."""
    size = ("--masters", 25, "--replicas", 3, "--delays", 0, "--threads", 1)
    report = slotlab.json("check", *size, "--no-reduction", "--max-memory", "200M", status=3)
    assert report["stopped_by"] == "memory"
    assert report["peak_memory_bytes"] < 300 << 20


def test_time_limit_ends_a_run_on_a_binary(timed, write_file):
    script = "script:\n" + "  - {sleep: 600s}\n" * 200
    path = write_file("title: t\ncluster: {masters: 10, replicas: 1}\n" + script)
    timed.expect(3, "limit on time", "check", path, "--server", "redis-server", "--max-time", "3s")


def test_a_limit_before_any_work_on_a_binary_still_gives_a_report(timed):
    report = timed.json("check", "--server", "redis-server", "--max-time", "1us", status=3)
    assert (report["answer"], report["stopped_by"]) == ("INCONCLUSIVE", "time")


def test_signal_ends_show(slotlab, write_file):
    command = [slotlab.path, "show", write_file(ENDLESS_RUN), "--seed", "1"]
    with subprocess.Popen(command) as process:
        wait_for_sigint_handler(process)
        process.send_signal(signal.SIGINT)
    assert process.returncode == 3
