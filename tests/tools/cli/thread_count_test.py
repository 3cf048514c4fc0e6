"""Search results do not depend on the thread count. --scenarios sets the sample size."""

import pytest

from harness import ROOT, mask_json

pytestmark = pytest.mark.check_options("--no-frequency")


def test_result_is_independent_of_thread_count(slotlab, pytestconfig):
    count = pytestconfig.getoption("scenarios") or 8
    files = sorted(
        path for path in (ROOT / "scenarios").rglob("*.yaml")
        if path.parent.name not in ("large", "operations")
    )
    for path in files[:: max(1, len(files) // count)][:count]:
        name = path.relative_to(ROOT)
        outputs = {
            mask_json(slotlab.run("check", name, "--json", "--threads", threads).stdout)
            for threads in (1, 2, 3, 4)
        }
        assert len(outputs) == 1, f"{name} depends on the number of threads"
