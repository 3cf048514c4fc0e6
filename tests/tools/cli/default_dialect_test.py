"""Every command that is given no dialect models the same one as `check`."""

import json

import pytest

from harness import ROOT, SIX_NODES, THREE_NODES, serve_page

pytestmark = pytest.mark.check_options("--no-frequency")

SIZED = "title: t\ncluster: {masters: 3, replicas: 0}\noperator: {migrate: 7, to: B}\n"


@pytest.fixture(scope="module")
def default(slotlab):
    """The dialect of `check` without a file."""
    report = json.loads(slotlab.run("check", "--max-states", 1, "--json").stdout)
    assert report["dialect"] == "redis-8"
    return report["dialect"]


@pytest.mark.parametrize(
    "args",
    [
        ["crash-points", "--max-states", 1, "--delays", 0, "--process", "operator"],
        ["crash-points", "reshard", "--max-states", 1, "--process", "operator"],
        ["fuzz", "--count", 1, "--runs", 1],
        ["test", THREE_NODES, "--", "true"],
    ],
    ids=lambda args: " ".join(map(str, args[:2])),
)
@pytest.mark.long
def test_report_names_the_default(slotlab, default, args):
    report = json.loads(slotlab.run(args[0], "--json", *args[1:]).stdout)
    assert (report.get("dialect") or report["assumptions"]["version"]) == default


def test_help_names_the_default_for_a_cluster_of_unknown_version(slotlab, default):
    slotlab.expect(0, f"else {default})", "route", "--help")


def test_cluster_of_a_given_size(slotlab, default, write_file):
    output = slotlab.run("show", write_file(SIZED), "--seed", 1, "--json").stdout
    assert json.loads(output)["dialect"] == default


def test_sandbox_of_step_and_learn(slotlab, default):
    assert slotlab.output("step", "--do", "view").startswith(f"Sandbox, {default}.")
    level = (ROOT / "tools/learn/levels/00-sandbox.yaml").read_text()
    with serve_page(slotlab) as server:
        assert server.call("open", level=level)["info"]["dialect"] == default


def test_clusters_for_serve_and_test(slotlab, default):
    paths = sorted((ROOT / SIX_NODES).parent.glob("*.yaml"))
    assert paths
    for path in paths:
        info = slotlab.run("serve", path, input="").stdout.splitlines()[1]
        assert json.loads(info)["dialect"] == default, path
