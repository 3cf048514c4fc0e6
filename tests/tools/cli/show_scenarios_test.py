"""`show` displays the run of `check`, whichever search has found it."""

import pytest

from harness import compare_show_with_check

pytestmark = pytest.mark.check_options("--no-frequency")

SCENARIOS = [
    "atomic/late-takeover",
    "failover/documented",
    "network/split-brain",
    "redirections/source-first",
    "upgrade/old-master-is-replaced",
]


@pytest.mark.parametrize("name", SCENARIOS)
def test_show_displays_the_run_of_check(slotlab, tmp_path, name):
    assert compare_show_with_check(slotlab, tmp_path, f"scenarios/{name}.yaml")
