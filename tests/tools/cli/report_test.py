"""The result that all commands share, and `check --goal`."""

import pytest

from harness import RIGHT_ORDER, ROOT, TRANSCRIPT, UNREACHABLE_FAULT, WRONG_ORDER

pytestmark = pytest.mark.check_options("--no-frequency")

COMMON_KEYS = ["format", "status", "findings", "unchecked", "assumptions"]
FINDING_KEYS = ["property", "severity", "outcome", "cause", "seed", "reproduce"]
STATUSES = {0: "passed", 1: "failed", 3: "inconclusive"}
ORDERS = ["--permute-steps", "--keep", "1<2<3<4<6,3<5<6"]
OWNER = "slot-has-owner"


@pytest.mark.parametrize(
    "args, status, found",
    [
        (["check", RIGHT_ORDER], 0, None),
        (["check", WRONG_ORDER], 0, OWNER),  # expected
        (["check", WRONG_ORDER, "--crash", "B"], 1, OWNER),
        (["check", RIGHT_ORDER, "--max-depth", 2], 3, None),
        (["check", RIGHT_ORDER, WRONG_ORDER], 0, None),
        (["check", RIGHT_ORDER, WRONG_ORDER, "--dialect", "redis-7.0-bump-on-import"], 1, OWNER),
        (["check", RIGHT_ORDER, WRONG_ORDER, "--max-depth", 2], 3, None),
        (["crash-points", WRONG_ORDER, "--process", "operator"], 1, OWNER),
        (["crash-points", "reshard", "--process", "operator", "--max-states", 2], 3, None),
        (["crash-points", WRONG_ORDER, *ORDERS], 1, OWNER),
        (["crash-points", RIGHT_ORDER, *ORDERS, "--keep", "4<5", "--max-states", 2], 3, None),
        (["compare", TRANSCRIPT], 0, None),
    ],
    ids=lambda value: " ".join(map(str, value)) if isinstance(value, list) else None,
)
def test_common_keys(slotlab, args, status, found):
    report = slotlab.json(*args, status=status)
    assert list(report)[:5] == COMMON_KEYS and report["status"] == STATUSES[status]
    assert all(isinstance(text, str) for text in report["assumptions"].values())
    assert report["unchecked"] or status != 3
    assert all(list(finding)[:6] == FINDING_KEYS for finding in report["findings"])
    properties = [finding["property"] for finding in report["findings"]]
    assert found in properties if found else not properties


def test_missing_violation_is_a_finding(slotlab, write_file):
    text = (ROOT / RIGHT_ORDER).read_text().replace(f"{OWNER}: holds", f"{OWNER}: violated")
    (finding,) = slotlab.json("check", write_file(text), status=1)["findings"]
    assert (finding["property"], finding["severity"], finding["expected"]) == (OWNER, None, False)


@pytest.mark.parametrize(
    "args", [["check", "--delays", 0], ["show"], ["crash-points", "--max-states", 1]]
)
def test_every_search_names_the_bound_on_imports(slotlab, args):
    path = ROOT / "tests/data/assumptions/import-retried-forever.yaml"
    output = slotlab.run(*args, path, "--json").stdout
    assert '"import-bound": "at most 3 attempts of an atomic import"' in output


def decide_goal(slotlab, status, path, goal, *options):
    report = slotlab.json("check", path, "--goal", goal, *options, status=status)
    (result,) = report["properties"]
    assert (result["name"], result["modality"]) == (goal, "sometimes")
    return result["verdict"], result["depth"], report["complete"]


def test_goal_is_reached(slotlab, tmp_path):
    goal = "A.owner(7) = B and B.state = permanently-down"
    saved = tmp_path / "goal.trace"
    assert decide_goal(slotlab, 0, WRONG_ORDER, goal, "--trace", saved)[:2] == ("holds", 5)
    assert "B crashes permanently" in slotlab.output("show", saved, status=1)


def test_goal_is_unreachable_only_after_a_complete_search(slotlab, write_file):
    assert decide_goal(slotlab, 1, RIGHT_ORDER, "unowned") == ("violated", None, True)
    slotlab.expect(1, "unowned is unreachable", "check", RIGHT_ORDER, "--goal", "unowned")
    for limit in (["--max-depth", 2], ["--delays", 1]):
        assert decide_goal(slotlab, 3, RIGHT_ORDER, "unowned", *limit)[0] == "inconclusive"
    slotlab.expect(3, "no run reaches", "check", write_file(UNREACHABLE_FAULT), "--goal", "unowned")


@pytest.mark.parametrize(
    "message, goal",
    [
        ("--goal:1:3", "A.ower(7) = B"),
        ("--goal:1:14", "A.owner(7) = D"),
        ("--goal:1:9", "A.owner(99) = B"),
        ("end of input", "not (unowned"),
        ("longer than 4096 bytes", "not " * 22000 + "crashed"),
        ("control character 0x0a", "A.owner(7)\n= B"),
    ],
)
def test_invalid_goal(slotlab, message, goal):
    slotlab.expect_error(message, "check", RIGHT_ORDER, "--goal", goal)


@pytest.mark.parametrize(
    "message, args",
    [
        ("a node or of an operator", ["findings/fix-under-traffic"]),
        ("textbook model", ["textbook:two-phase-commit/3"]),
        ("require a single scenario", [RIGHT_ORDER, WRONG_ORDER]),
    ],
)
def test_goal_is_never_ignored(slotlab, message, args):
    slotlab.expect_error(message, "check", *args, "--goal", "clients.state = done")
