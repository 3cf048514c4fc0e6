"""Confirms on a binary that each precondition of the ownership property is needed.

tests/data/ownership has a counterexample for each; see docs/internals/conformance.md.
"""

import pytest

from harness import ROOT, install_server

pytestmark = pytest.mark.check_options("--no-frequency")

# Only releases before 6.2 lack the broadcast, and the matrix has none.
FILES = [path for path in (ROOT / "tests/data/ownership").iterdir() if path.stem != "no-broadcast"]


@pytest.mark.parametrize("path", sorted(FILES), ids=lambda path: path.stem)
def test_counterexample_is_confirmed(slotlab, path):
    server = ("--server", install_server("redis-7.0.15"), "--dialect", "redis-7.0")
    (replay,) = slotlab.json("check", path, *server, status=1)["server"]["replays"]
    assert (replay["property"], replay["status"]) == ("slot-has-owner", "confirmed")
