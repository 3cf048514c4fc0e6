"""This build and the --reference build produce the same JSON (except measurements) and traces.

--scenarios replaces the default scenarios by a random sample; see also --max-threads.
"""

import filecmp
import pathlib
import random
import subprocess

import pytest

from harness import ROOT, SEED, mask_json

pytestmark = pytest.mark.check_options("--no-frequency")

SCENARIOS = [
    "scenarios/manual/right-order.yaml",
    "scenarios/manual/wrong-order.yaml",
    "scenarios/crashes/destination-dies-after-step-4.yaml",
    "scenarios/network/dropped-replies.yaml",
]


def capture_output(executable, *args):
    result = subprocess.run(
        [executable, *args], cwd=ROOT, text=True, capture_output=True, timeout=600, check=False
    )
    assert result.returncode in (0, 1, 3), (args, result.returncode, result.stderr)
    return result.stdout


def capture_trace(executable, directory, command, *args):
    path = pathlib.Path(directory) / "run.trace"
    capture_output(executable, command, *args, "--trace", str(path))
    text = path.read_text() if path.exists() else ""
    path.unlink(missing_ok=True)
    return text


def pytest_generate_tests(metafunc):
    scenarios = SCENARIOS
    if count := metafunc.config.getoption("scenarios"):
        paths = sorted(p for p in ROOT.glob("scenarios/**/*.yaml")
                       if p.parent.name not in ("large", "operations"))
        sample = random.Random(SEED).sample(paths, count)
        scenarios = [str(path.relative_to(ROOT)) for path in sample]
    metafunc.parametrize("scenario", scenarios)


@pytest.fixture
def reference(slotlab, pytestconfig):
    path = pytestconfig.getoption("reference").resolve()
    assert not filecmp.cmp(slotlab.path, path, shallow=False), "the two programs are identical"
    return path


def test_json_is_identical(slotlab, pytestconfig, reference, scenario):
    thread_counts = range(1, pytestconfig.getoption("max_threads") + 1)
    for args in [
        *(("check", scenario, "--threads", str(count)) for count in thread_counts),
        ("show", scenario, "--seed", "7"),
    ]:
        expected = mask_json(capture_output(reference, *args, "--json"))
        assert mask_json(capture_output(slotlab.path, *args, "--json")) == expected


def test_traces_are_identical(slotlab, tmp_path, reference, scenario):
    for args in [("check", scenario), ("show", scenario, "--seed", "7")]:
        assert capture_trace(slotlab.path, tmp_path, *args) == capture_trace(
            reference, tmp_path, *args
        )
