"""Tests `slotlab route`."""

from harness import ROOT


def test_reports_owner_and_redirections(slotlab):
    half = ("--nodes", ROOT / "tests/data/dumps/half-moved.txt")
    one, other = slotlab.json("route", "11316", "foo", *half)["routes"]
    assert (one["slots"], other["slots"]) == ([38], [12182])
    asks = [item for item in one["replies"] if item["has_none"].startswith("ASK 38 ")]
    assert [(item["serves"], item["has_all"]) for item in asks] == [(True, "")]
    assert sum(item["serves"] for item in other["replies"]) == 1
    both = slotlab.json("route", "11316", "a{11316}", "--multi-key", *half)["routes"][0]
    assert any(item["has_some"].startswith("TRYAGAIN") for item in both["replies"])
    cross = slotlab.json("route", "foo", "bar", "--multi-key", *half, status=1)["routes"][0]
    assert all(item["has_all"].startswith("CROSSSLOT") for item in cross["replies"])
    groups = slotlab.output("route", "foo", "x{foo}", "bar", "--by", "node", *half).splitlines()
    assert groups[0].split()[1:] == ["foo", "x{foo}"]


# SOURCE: CLUSTER KEYSLOT gives 12182 for foo and 5061 for bar.
def test_groups_keys_without_a_cluster(slotlab):
    result = slotlab.run("route", "foo", "bar", "x{foo}", "--by", "slot")
    assert result.stdout == "C  slot 12182  foo x{foo}\nA  slot 5061  bar\n"
    assert "without --from or --nodes" in result.stderr


def test_groups_unassigned_keys_by_slot(slotlab):
    args = ("route", "foo", "bar", "x{foo}", "--by", "node", "--nodes", "manual/wrong-order")
    lines = slotlab.output(*args, status=1).splitlines()
    assert lines == ["no node  slot 12182  foo x{foo}", "no node  slot 5061  bar"]
