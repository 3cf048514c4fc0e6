"""Runs redis-cli or valkey-cli under `slotlab test`, on model nodes and on the server binary."""

import contextlib
import json
import subprocess
import sys

import pytest

import servers
from harness import ROOT, SIX_NODES, THREE_NODES

LIFECYCLE = [sys.executable, "-B", ROOT / "tests/live/cluster_lifecycle.py"]
EMPTY_NODES = "scenarios/serve/empty-nodes.yaml"
SPARE_NODE = "scenarios/serve/spare-node.yaml"
# A needs more slots than D has, so another move follows the one of D's last slot.
SMALL_SHARD = """title: A master with two slots
cluster:
  A: {slots: [2-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  D: {slots: [0-1], keys: {0: 1}}
"""


@pytest.fixture(params=["model", "binary"])
def backend(request, live_options):
    if request.param == "model":
        return ["--dialect", live_options.dialect]
    return ["--server", live_options.server]


@pytest.fixture
def expect(slotlab, live_options, backend):
    """A function that tests a subcommand of the tool, and checks the status and a message."""

    def run(status, message, scenario, command, *options):
        tool = [live_options.tool, "--cluster", *command.split(), "--cluster-yes"]
        return slotlab.expect(status, message, "test", scenario, *backend, *options, "--", *tool)

    return run


def get_major_version(options):
    return int(options.dialect.split("-")[1].split(".")[0])


class EmptyServers(servers.Cluster):
    def server_args(self, _port):
        return ["--cluster-node-timeout", "4000", "--repl-diskless-sync-delay", "0"]


@pytest.fixture(scope="module")
def ordinary_results(live_options, tmp_path_factory):
    output = tmp_path_factory.mktemp("ordinary") / "results.json"
    with contextlib.ExitStack() as stack:
        ports = [str(EmptyServers(live_options, 0).start(stack).port) for _ in range(5)]
        subprocess.run([*LIFECYCLE, live_options.tool, output, *ports], check=True, timeout=600)
    return json.loads(output.read_text())


def test_subcommands_end_as_on_an_ordinary_cluster(
    slotlab, live_options, backend, ordinary_results, tmp_path
):
    output = tmp_path / "results.json"
    program = [*LIFECYCLE, live_options.tool, output, *(f"{{{name}.port}}" for name in "ABCDE")]
    options = ["--faults", 0, "--seeds", 1, "--goal", "owner(0) = C, left(D), left(E)"]
    slotlab.expect(0, "NO FAILURE FOUND", "test", EMPTY_NODES, *backend, *options, "--", *program)
    assert json.loads(output.read_text()) == ordinary_results
    assert {step["status"] for step in ordinary_results} == {0}


def test_fix_under_traffic(expect):
    scenario = "scenarios/findings/fix-under-traffic.yaml"
    assert "Cause" in expect(1, "GET {foo}3 returned nil", scenario, "fix {S}", "--faults", 0)


def test_fix_on_an_idle_cluster(expect, live_options):
    """Real servers lose the key only from version 8 on; see docs/findings.md."""
    args = ["scenarios/findings/fix-deletes-keys.yaml", "fix {S}", "--faults", 0, "--seeds", 1]
    if get_major_version(live_options) >= 8:
        assert "BUMPEPOCH" in expect(1, "{foo}1 is lost", *args).split("Program output")[0]
    else:
        expect(0, "NO FAILURE FOUND", *args)


def test_rebalance_that_drains_a_master(expect, live_options, write_file):
    """D becomes a replica and refuses the next SETSLOT, which only valkey-cli tolerates."""
    args = [write_file(SMALL_SHARD), "rebalance {A} --cluster-weight {D.id}=0", "--faults", 0]
    if live_options.dialect.startswith("valkey"):
        expect(0, "NO FAILURE FOUND", *args, "--goal", "slots(D) = 0")
    else:
        expect(1, "failed: ERR Please use SETSLOT only with masters", *args)


def test_all_faults_in_a_reshard(expect, live_options):
    """redis-cli 6.2.6 sends SETSLOT NODE in the order of CLUSTER NODES.

    valkey-cli 9.1.0 exits with status 0 after a failed step, also on an ordinary cluster.
    """
    command = "reshard {C} --cluster-from {B.id} --cluster-to {A.id} --cluster-slots 1"
    if get_major_version(live_options) < 7:
        expect(1, "node A was executed, but A: CLUSTER SETSLOT", THREE_NODES, command)
    elif live_options.dialect.startswith("valkey"):
        expect(1, "exited with status 0 although", THREE_NODES, command)
    else:
        expect(3, " 0 permanent", THREE_NODES, command)  # the slot of B has no keys


@pytest.mark.parametrize(
    "scenario, command, goal",
    [
        (EMPTY_NODES, "create {A} {B} {C}", "owner(0-5460) = A"),
        (SPARE_NODE, "add-node {D} {A}", "joined(D)"),
        (SPARE_NODE, "add-node {D} {A} --cluster-slave --cluster-master-id {B.id}", "D.master = B"),
        (SIX_NODES, "del-node {A} {A1.id}", "left(A1)"),
    ],
)
def test_all_faults_in_a_membership_change(expect, backend, scenario, command, goal):
    # See the known differences in docs/internals/conformance.md.
    is_inconclusive = command.startswith("del-node") and backend[1].startswith("valkey")
    status = 3 if is_inconclusive else 0
    expect(status, " 0 permanent", scenario, command, "--goal", goal, "--seeds", 1)
