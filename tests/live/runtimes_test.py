"""Tests `slotlab test` with programs whose timers take real time. Needs Go, Java and Node.js."""

import resource
import subprocess

import pytest

from harness import ROOT, SIX_NODES, THREE_NODES

JAVA_SLEEP = """class Wait {
  public static void main(String[] args) throws Exception { Thread.sleep(1500); }
}
"""


@pytest.fixture(scope="module")
def run_controller(slotlab, tmp_path_factory):
    directory = tmp_path_factory.mktemp("go")
    program, scenario = directory / "controller", directory / "scenario.yaml"
    subprocess.run(["go", "build", "-o", program, ROOT / "tests/live/controller.go"], check=True)
    text = (ROOT / SIX_NODES).read_text(encoding="utf-8")
    scenario.write_text(text.replace("[3300, anchor]", "[3300, anchor], keys: {3300: 2}"))

    def run(status, message, *options, bug=()):
        goal = ["--controller", "--goal", "owner(3300) = B", "--timeout", "2s", "--seeds", 1]
        args = [program, "{A},{B},{C},{A1},{B1},{C1}", 3300, "{B.id}", *bug]
        return slotlab.expect(status, message, "test", scenario, *goal, *options, "--", *args)

    return run


@pytest.mark.parametrize("backend", [[], ["--server", "redis-server"]], ids=["model", "binary"])
def test_controller_must_follow_a_failover(run_controller, backend):
    options = [*backend, "--inject", "9 crash B"]
    run_controller(0, "stopped at the goal", *options)
    run_controller(1, "SETSLOT only with masters", *options, bug=["ignore-failover"])


def test_controller_that_only_logs_while_a_node_is_down(run_controller):
    run_controller(0, "stopped at the goal", "--inject", "9 crash A")


def test_all_faults_in_a_controller(run_controller):
    run_controller(0, " 0 permanent")
    run_controller(1, "B crashes", bug=["ignore-failover"])


@pytest.mark.parametrize("runtime", ["node", "java"])
def test_cluster_advances_during_a_timer(slotlab, write_file, runtime):
    wait = {
        "node": "node -e 'setTimeout(() => 0, 1500)'",
        "java": f"java {write_file(JAVA_SLEEP, 'Wait.java')}",
    }[runtime]
    cli = "redis-cli -u redis://{A1}"
    script = f"{cli} cluster failover; {wait}; {cli} role | grep -q master"
    options = ["--faults", 0, "--seeds", 1, "--timeout", "60s"]
    slotlab.expect(0, "not deterministic", "test", SIX_NODES, *options, "--", "sh", "-c", script)


def test_all_faults_in_a_long_reshard(slotlab):
    tool = "redis-cli --cluster reshard {A} --cluster-from {A.id} --cluster-to {B.id} --cluster-yes"
    args = ["--goal", "owner(0-4095) = B", "--", *tool.split(), "--cluster-slots", 4096]
    slotlab.expect(0, "groups of equivalent points", "test", THREE_NODES, *args, timeout=3000)
    assert resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss < 1 << 20  # KiB
