"""Starts a simulated Redis Cluster for client tests. Copy this file into your test directory.

    def test_client_follows_ask(slotlab):
        client = RedisCluster.from_url("redis://" + slotlab.seeds[0])
        client.set("{b}1", "old")
        slotlab.step("until", 3)              # stop in the middle of migrating slot 3300
        assert client.get("{b}1") == b"old"
        assert [entry["command"] for entry in slotlab.log("B")][-2:] == ["ASKING", "GET"]

Each control command is a method that returns once the command has taken effect. Set SLOTLAB if the
program is not on PATH. For the pytest fixture, SLOTLAB_SCENARIO selects the scenario and
SLOTLAB_SERVER a server binary instead of model nodes.
"""
import json
import os
import subprocess


class Cluster:
    def __init__(self, scenario, *options):
        self.process = subprocess.Popen(
            [os.environ.get("SLOTLAB", "slotlab"), "serve", str(scenario), *map(str, options)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        first = self.process.stdout.readline()
        if not first:
            raise RuntimeError(f"slotlab serve exited with status {self.process.wait()}")
        self.seeds = first.strip().split(",")               # "127.0.0.1:18001" of each master
        self.info = json.loads(self.process.stdout.readline())
        self.nodes = self.info["nodes"]                    # addresses by name

    def send(self, *args):
        """Sends a control command without waiting for its reply, as `block` requires."""
        self.process.stdin.write(json.dumps([str(arg) for arg in args]) + "\n")
        self.process.stdin.flush()

    def read_reply(self):
        reply = json.loads(self.process.stdout.readline())
        if "error" in reply:
            raise RuntimeError(reply["error"])
        return reply

    def __getattr__(self, command):
        def control(*args):
            self.send(command, *args)
            reply = self.read_reply()
            return reply.get("log", reply)
        return control

    def close(self):
        self.process.stdin.close()  # the server exits at the end of its input
        self.process.stdout.close()
        return self.process.wait(600)

    def __enter__(self):
        return self

    def __exit__(self, *exception):
        self.close()


try:
    import pytest
except ImportError:
    pass
else:
    @pytest.fixture(scope="session")
    def slotlab_process():
        scenario = os.environ.get("SLOTLAB_SCENARIO", "serve/six-nodes")
        server = os.environ.get("SLOTLAB_SERVER")
        with Cluster(scenario, *(["--server", server] if server else [])) as process:
            yield process

    @pytest.fixture
    def slotlab(slotlab_process):
        slotlab_process.reset()  # takes a few milliseconds
        return slotlab_process
