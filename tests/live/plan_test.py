"""Runs the script that a rehearsal prints on an ordinary cluster, and compares the result."""

import json
import os
import pathlib
import subprocess

import servers


class Cluster(servers.Cluster):
    def server_args(self, _port):
        return ["--repl-diskless-sync-delay", "0", "--cluster-port", str(servers.find_port())]


def rehearse(slotlab, options, cluster, directory, operation):
    """Returns the printed script, and the predicted number of nodes and slots of each shard."""
    dump = directory / "nodes.txt"
    dump.write_text(cluster.nodes[0]("CLUSTER", "NODES"))
    args = ("check", f"operations/{operation}", "--nodes", dump, "--dialect", options.dialect,
            "--runs", 1, "--keys", 1, "--traffic", 0, "--delays", 0)
    script = slotlab.run(*args).stdout.split("as a script for sh -e:\n")[1]
    report = json.loads(slotlab.run(*args, "--json").stdout)
    assert report["timed_runs"]["outcomes"]["done"]["runs"] == 1
    shards = [each["after"] for each in report["afterwards"]["shards"]]
    return script, sorted((len(each["nodes"]), each["slots"]) for each in shards if each["nodes"])


def run_script(options, script, **variables):
    path = f"{pathlib.Path(options.tool).parent}:{os.environ['PATH']}"
    return subprocess.run(["sh", "-ec", script], env={"PATH": path, **variables}, check=False,
                          stdout=subprocess.DEVNULL, timeout=600).returncode


def list_shards(cluster):
    lines = cluster.nodes[0].local_view().values()
    return sorted((1 + sum(other[3] == line[0] for other in lines), len(servers.parse_slots(line)))
                  for line in lines if "master" in line[2])


def test_printed_scripts_give_the_predicted_shards(timed, live_options, tmp_path):
    with Cluster(live_options, masters=3, replicas=3) as cluster:
        keys = [key for key in (f"k{i}" for i in range(300)) if servers.key_slot(key) < 5461]
        for key in keys:
            assert cluster.nodes[0]("SET", key, key) == "OK"
        script, predicted = rehearse(timed, live_options, cluster, tmp_path, "add-a-shard")
        assert run_script(live_options, script) != 0  # It lacks the addresses of the new nodes.
        added = [cluster.start(cluster.cleanup) for _ in range(2)]
        assert run_script(live_options, script, D_HOST="127.0.0.1", D_PORT=str(added[0].port),
                          D1_HOST="127.0.0.1", D1_PORT=str(added[1].port)) == 0
        cluster.nodes += added
        cluster.settle()
        assert list_shards(cluster) == predicted

        before = predicted
        script, predicted = rehearse(timed, live_options, cluster, tmp_path, "remove-a-shard")
        without_rebalance = "\n".join(x for x in script.split("\n") if "rebalance" not in x)
        assert run_script(live_options, without_rebalance) != 0
        assert list_shards(cluster) == before
        assert run_script(live_options, script) == 0
        cluster.nodes = [each for each in cluster.nodes if len(each.local_view()) > 1]
        cluster.settle()
        assert list_shards(cluster) == predicted
        assert all(key in [node("GET", key) for node in cluster.nodes] for key in keys)
