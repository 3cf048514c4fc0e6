"""`check --server` fails on the release before a fix of redis/redis, and passes on one after it.

Each pair was confirmed on ordinary servers, without Slotlab. `./dev servers` installs them.
"""

import pytest
from harness import ROOT, install_server

pytestmark = pytest.mark.check_options("--no-frequency")

PAIRS = [
    (12344, "7.0.12", "7.2.0", {"views-agree", "slot-has-owner"}, "3300"),
    (11176, "7.0.4", "7.0.10", {"no-server-crash"}, "also_propagate"),
    (10942, "7.0.0", "7.0.4", {"no-server-crash"}, "SEGV"),
    (12604, "7.2.1", "7.2.2", {"no-server-crash"}, "nodes_for_slot"),
    (13422, "7.2.5", "7.2.7", {"topology-replies-agree"}, "with no slots"),
    (13422, "7.4.0", "7.4.7", {"topology-replies-agree"}, "with no slots"),
    (12824, "7.2.4", "7.2.5", {"failures-detected"}, "A1 is down"),
    (9526, "7.0.0", "7.0.4", {"valid-redirections"}, "TRYAGAIN"),
]
# The safe procedures in scenarios/findings.
HARMLESS = [
    "one-reshard-after-the-other",
    "same-source",
    "same-destination",
    "finished-by-hand",
    "there-and-then-back",
    "reshard-after-fix-and-a-pause",
    "new-masters-by-rebalance",
]


def install(version):
    return install_server(f"redis-{version}")


@pytest.mark.parametrize("number, old, new, checks, symptom", PAIRS)
def test_pair(slotlab, number, old, new, checks, symptom):
    (path,) = (ROOT / "tests/live/regressions").glob(f"{number}-*.yaml")
    args = ["check", path, "--runs", 100]
    if "binary: old" in path.read_text():
        args += ["--server", "old=" + install("7.0.12")]
    (finding,) = slotlab.json(*args, "--server", install(old), status=1)["findings"]
    assert finding["property"] in checks
    assert symptom in finding["outcome"]
    unchecked = slotlab.json(*args, "--server", install(new))["unchecked"]
    # The correct reply to a step can be an error, and a key with a TTL is left to an `assert`.
    unchecked = [each for each in unchecked if each != "keys: 'b' after SET with options"]
    if number == 10942:  # Its MEET is meant to have no effect.
        unchecked = [each for each in unchecked if "joined no node" not in each]
    assert [each for each in unchecked if symptom not in each] == []


@pytest.mark.parametrize("name", HARMLESS)
def test_no_false_alarm(slotlab, name):
    path = f"scenarios/findings/{name}.yaml"
    report = slotlab.check_runs(path, "--server", install("8.8.0"), "--runs", 1500)
    assert report["statistics"]["runs"] == 1500
    assert report["tolerated"] == []


def test_shared_counterexample_hides_no_other(slotlab, write_file):
    """Both releases lose the key. Only 7.0 loses the slot, in a race that one run misses."""
    path = write_file("""title: t
cluster:
  A: {epoch: 1, slots: [7, anchor]}
  B: {epoch: 2, slots: [3300, anchor], keys: {3300: [b]}}
  A1: {replica-of: A}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 3, to: A1, send: CLUSTER FAILOVER TAKEOVER}
    - {step: 4, to: B, send: FLUSHALL}
check: {always: [no-key-loss, slot-has-owner]}
expect: {no-key-loss: violated, slot-has-owner: violated}
""")
    server = install_server("redis-7.0.15")
    args = ["check", path, "--server", server, "--runs", 1, "--against"]
    slotlab.expect(0, "NOT WORSE", *args, server)
    (finding,) = slotlab.json(*args, install_server("redis-7.2.11"), status=1)["findings"]
    assert finding["kind"] == "unowned-slots"
