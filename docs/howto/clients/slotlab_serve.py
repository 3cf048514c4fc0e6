"""A cluster of virtual Redis nodes for the tests of a client. Copy this file beside your tests.

    def test_client_follows_ask(slotlab):
        client = RedisCluster.from_url("redis://" + slotlab.seeds[0])
        client.set("{b}1", "old")
        slotlab.step("until", 3)              # slot 3300 is half moved, and stays so
        assert client.get("{b}1") == b"old"
        assert [each["command"] for each in slotlab.log("B")][-2:] == ["ASKING", "GET"]

Every verb that `help` lists is a method. It returns when its effect is complete. The environment
variable SLOTLAB names the program, if it is not in the path, and SLOTLAB_SCENARIO the file.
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
            raise RuntimeError(f"slotlab serve ended with status {self.process.wait()}")
        self.seeds = first.strip().split(",")               # "127.0.0.1:18001" of each master
        self.about = json.loads(self.process.stdout.readline())
        self.nodes = self.about["nodes"]                    # addresses by name

    def tell(self, *words):
        """Asks without waiting: for `wait`, while this thread makes the commands come."""
        self.process.stdin.write(json.dumps([str(word) for word in words]) + "\n")
        self.process.stdin.flush()

    def answer(self):
        answer = json.loads(self.process.stdout.readline())
        if "error" in answer:
            raise RuntimeError(answer["error"])
        return answer

    def __getattr__(self, verb):
        def ask(*words):
            self.tell(verb, *words)
            answer = self.answer()
            return answer.get("log", answer)
        return ask

    def close(self):
        self.process.stdin.close()  # its end is the end of the cluster
        self.process.stdout.close()
        return self.process.wait(10)

    def __enter__(self):
        return self

    def __exit__(self, *problem):
        self.close()


try:
    import pytest
except ImportError:
    pass
else:
    @pytest.fixture(scope="session")
    def slotlab_process():
        with Cluster(os.environ.get("SLOTLAB_SCENARIO", "scenarios/serve/six-nodes.yaml")) as one:
            yield one

    @pytest.fixture
    def slotlab(slotlab_process):
        slotlab_process.reset()  # a start for each test, in a few milliseconds
        return slotlab_process
