"""Search results do not depend on the thread count, or on being killed and resumed at random times.

--kills and --scenarios set the sample sizes. The CPU time lost since the last checkpoint depends on
the machine, so it is printed (pytest -s) but not checked.
"""

import os
import pathlib
import random
import subprocess
import time

from harness import ROOT, SEED, mask_json

INTERVAL = 0.3  # seconds between two checkpoints
# Each search takes a few seconds. Together they cover every kind of property.
SEARCHES = [
    ["textbook:migrate-core/3-right-1-1-ab-equal"],
    ["textbook:migrate-core/3-right-1-1-all-equal-safety"],
    ["scenarios/hazards/h13-forget-unassigns.yaml", "--dialect", "valkey-8.0"],
    ["scenarios/network/two-streams.yaml"],
]
TICKS = os.sysconf("SC_CLK_TCK")


def read_cpu_time(pid):
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / TICKS


def read_mtime(file):
    return file.stat().st_mtime_ns if file.exists() else 0


def run_and_kill(slotlab, args, file, cpu_limit):
    """Kills the search after `cpu_limit` seconds of CPU time.

    Returns the CPU seconds since the last checkpoint, or None if the search finished first.
    """
    with subprocess.Popen(
        [slotlab.path, "check", *args],
        cwd=ROOT,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    ) as process:
        mtime, saved, before = read_mtime(file), 0, 0
        while process.poll() is None:
            elapsed = read_cpu_time(process.pid)
            if read_mtime(file) != mtime:
                mtime, saved = read_mtime(file), before
            if elapsed >= cpu_limit:
                process.kill()
                process.wait()
                return elapsed - saved
            before = elapsed
            time.sleep(0.01)
    return None


def kill_and_resume(slotlab, search, kills, rng, directory):
    """Kills and resumes a search, checks its result, and returns the CPU seconds lost per kill."""
    complete = slotlab.run("check", *search, "--json")
    assert complete.returncode in (0, 1), complete.stderr
    start = os.times()
    slotlab.run("check", *search, "--quiet")
    length = sum(os.times()[2:4]) - sum(start[2:4])
    file = pathlib.Path(directory) / "run.checkpoint"
    losses = []
    while len(losses) < kills:
        resume = ["--resume", str(file)] if file.exists() else []
        lost = run_and_kill(
            slotlab,
            [
                *search,
                *resume,
                "--checkpoint",
                str(file),
                "--checkpoint-every",
                f"{int(INTERVAL * 1000)}ms",
                "--threads",
                str(rng.randint(1, 2)),
            ],
            file,
            rng.uniform(0, length),
        )
        if lost is None:
            file.unlink(missing_ok=True)  # the search finished; start over
        else:
            losses.append(lost)
    resume = ["--resume", str(file)] if file.exists() else []
    resumed = slotlab.run("check", *search, *resume, "--json")
    assert resumed.returncode == complete.returncode, (search, resumed.stderr)
    assert mask_json(resumed.stdout) == mask_json(complete.stdout), search
    file.unlink(missing_ok=True)
    return losses


def test_killed_searches_resume(slotlab, tmp_path, pytestconfig):
    kills = pytestconfig.getoption("kills")
    rng = random.Random(SEED)
    losses = []
    while len(losses) < kills:
        for search in SEARCHES:
            count = min(rng.randint(1, 4), kills - len(losses))
            if count > 0:
                losses += kill_and_resume(slotlab, search, count, rng, tmp_path)
    print(
        f"{len(losses)} kills, the same result each time; {INTERVAL} s between checkpoints, "
        f"not saved: at most {max(losses):.2f} s, on average {sum(losses) / len(losses):.2f} s"
    )


def test_result_is_independent_of_thread_count(slotlab, pytestconfig):
    count = pytestconfig.getoption("scenarios") or 8
    files = sorted(
        path for path in (ROOT / "scenarios").rglob("*.yaml") if path.parent.name != "large"
    )
    for path in files[:: max(1, len(files) // count)][:count]:
        name = path.relative_to(ROOT)
        outputs = {
            mask_json(slotlab.run("check", name, "--json", "--threads", threads).stdout)
            for threads in (1, 2, 3, 4)
        }
        assert len(outputs) == 1, f"{name} depends on the number of threads"
