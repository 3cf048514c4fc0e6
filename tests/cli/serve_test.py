#!/usr/bin/env python3
"""`slotlab serve` as clients and tests meet it: sockets, bytes, controls.

What is compared byte by byte was answered by Redis 7.0.15. All is on loopback, at ports that the
program picks. Needs nothing but Python's own library; the tests of redis-cli are skipped, and say
so, where it is not installed.
"""

import contextlib
import importlib.util
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import unittest.mock

import program
from program import ROOT

SCENARIO = ROOT / "scenarios/serve/six-nodes.yaml"
SLOT = 3300  # of {b}, at A


def helper():
    """The file that authors of clients copy."""
    path = ROOT / "docs/clients/slotlab_serve.py"
    spec = importlib.util.spec_from_file_location("slotlab_serve", path)
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


class Link:
    """One connection of a client: bytes, or commands and their replies in RESP 2."""

    def __init__(self, address, timeout=10):
        host, port = address.split(":")
        self.socket = socket.create_connection((host, int(port)), timeout)
        self.source = self.socket.makefile("rb")

    def send(self, *words):
        parts = [b"*%d\r\n" % len(words)]
        for word in words:
            word = word if isinstance(word, bytes) else str(word).encode()
            parts.append(b"$%d\r\n%s\r\n" % (len(word), word))
        self.socket.sendall(b"".join(parts))

    def read(self):
        line = self.source.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("closed")
        kind, rest = line[:1], line[1:-2].decode()
        if kind in b"+-":
            return line[:-2].decode()
        if kind == b":":
            return int(rest)
        if rest == "-1":
            return None
        if kind == b"$":
            return self.source.read(int(rest) + 2)[:-2].decode()
        return [self.read() for _ in range(int(rest))]

    def ask(self, *words):
        self.send(*words)
        return self.read()

    def exchange(self, sent, length):
        """What is answered to raw bytes, `length` of it."""
        self.socket.sendall(sent)
        return self.source.read(length)

    def is_closed(self):
        try:
            return self.source.read(1) == b""
        except ConnectionError:
            return True

    def close(self):
        self.source.close()
        self.socket.close()


class Served(unittest.TestCase):
    """A cluster for all tests of a class; each begins with its start."""

    @classmethod
    def setUpClass(cls):
        os.environ["SLOTLAB"] = program.PROGRAM
        cls.cluster = helper().Cluster(SCENARIO)

    @classmethod
    def tearDownClass(cls):
        assert cls.cluster.close() == 0

    def setUp(self):
        self.cluster.reset()

    def link(self, node, timeout=10):
        link = Link(self.cluster.nodes[node], timeout)
        self.addCleanup(link.close)
        return link

    def moved(self, node):
        return f"-MOVED {SLOT} {self.cluster.nodes[node]}"

    def ask_for(self, node):
        return f"-ASK {SLOT} {self.cluster.nodes[node]}"


RECORDED = [
    (b"SUBSCRIBE a b\r\nPING\r\nPING x\r\nGET {b}a\r\nUNSUBSCRIBE b a\r\nUNSUBSCRIBE\r\nQUIT\r\n",
     b"*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n*3\r\n$9\r\nsubscribe\r\n$1\r\nb\r\n:2\r\n"
     b"*2\r\n$4\r\npong\r\n$0\r\n\r\n*2\r\n$4\r\npong\r\n$1\r\nx\r\n"
     b"-ERR Can't execute 'get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are "
     b"allowed in this context\r\n"
     b"*3\r\n$11\r\nunsubscribe\r\n$1\r\nb\r\n:1\r\n*3\r\n$11\r\nunsubscribe\r\n$1\r\na\r\n:0\r\n"
     b"*3\r\n$11\r\nunsubscribe\r\n$-1\r\n:0\r\n+OK\r\n"),
    (b"HELLO 3\r\nPSUBSCRIBE a*\r\nSUBSCRIBE a\r\nPUBLISH a hi\r\nQUIT\r\n",
     b"%7\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n$6\r\n7.0.15\r\n$5\r\nproto\r\n:3\r\n"
     b"$2\r\nid\r\n:ID\r\n$4\r\nmode\r\n$7\r\ncluster\r\n$4\r\nrole\r\n$6\r\nmaster\r\n"
     b"$7\r\nmodules\r\n*0\r\n>3\r\n$10\r\npsubscribe\r\n$2\r\na*\r\n:1\r\n"
     b">3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:2\r\n>3\r\n$7\r\nmessage\r\n$1\r\na\r\n$2\r\nhi\r\n"
     b">4\r\n$8\r\npmessage\r\n$2\r\na*\r\n$1\r\na\r\n$2\r\nhi\r\n:2\r\n+OK\r\n"),
    (b"*x\r\n", b"-ERR Protocol error: invalid multibulk length\r\n"),
    (b"*1\r\n$600000000\r\n", b"-ERR Protocol error: invalid bulk length\r\n"),
    (b"a" * 70000, b"-ERR Protocol error: too big inline request\r\n"),
    (b"WATCH {b}a\r\nSET {b}a 1\r\nMULTI\r\nEXEC\r\nQUIT now\r\n",
     b"+OK\r\n+OK\r\n+OK\r\n*-1\r\n+OK\r\n"),
    (b"HELLO 3\r\nROLE\r\nCONFIG GET save\r\nCOMMAND GETKEYS MGET a b\r\nCLIENT SETNAME \"a b\"\r\n"
     b"SCAN 0 COUNT\r\nHELLO 4\r\nHELLO 2 foo\r\nNOSUCH a b\r\nRESET\r\nCLIENT FOO\r\nQUIT\r\n",
     b"%7\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n$6\r\n7.0.15\r\n$5\r\nproto\r\n:3\r\n"
     b"$2\r\nid\r\n:ID\r\n$4\r\nmode\r\n$7\r\ncluster\r\n$4\r\nrole\r\n$6\r\nmaster\r\n"
     b"$7\r\nmodules\r\n*0\r\n*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n%1\r\n$4\r\nsave\r\n$0\r\n\r\n"
     b"*2\r\n$1\r\na\r\n$1\r\nb\r\n"
     b"-ERR Client names cannot contain spaces, newlines or special characters.\r\n"
     b"-ERR syntax error\r\n-NOPROTO unsupported protocol version\r\n"
     b"-ERR Syntax error in HELLO option 'foo'\r\n"
     b"-ERR unknown command 'NOSUCH', with args beginning with: 'a' 'b' \r\n+RESET\r\n"
     b"-ERR unknown subcommand 'FOO'. Try CLIENT HELP.\r\n+OK\r\n"),
]


class Protocol(Served):
    def test_bytes_are_those_of_a_real_server(self):
        for sent, expected in RECORDED:
            with self.subTest(sent[:60]):
                link = self.link("A")
                link.socket.sendall(sent)
                answer = re.sub(rb"(\r\n\$2\r\nid\r\n):\d+", rb"\1:ID", link.source.read())
                # Here A has a replica.
                answer = re.sub(rb":\d+\r\n\*1\r\n\*3\r\n(\$\d+\r\n[\d.]+\r\n){3}", b":0\r\n*0\r\n",
                                answer)
                self.assertEqual(answer, expected)

    def test_pieces_and_heaps(self):
        link = self.link("A")
        link.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for byte in b"*2\r\n$3\r\nGET\r\n$4\r\n{b}1\r\n":
            link.socket.sendall(bytes([byte]))
        self.assertIsNone(link.read())
        count = 20000
        link.socket.sendall(b"".join(b"SET {b}%d %d\r\nGET {b}%d\r\n" % (i, i, i)
                                     for i in range(count)))
        for i in range(count):
            self.assertEqual((link.read(), link.read()), ("+OK", str(i)))

    def test_the_map_covers_all_slots_and_names_addresses_alike(self):
        slots = self.link("C1").ask("CLUSTER", "SLOTS")
        self.assertEqual([slots[0][0], slots[-1][1]], [0, 16383])
        for before, after in zip(slots, slots[1:]):
            self.assertEqual(before[1] + 1, after[0])
        addresses = {f"{node[0]}:{node[1]}" for each in slots for node in each[2:]}
        self.assertEqual(addresses, set(self.cluster.nodes.values()))
        self.assertEqual([f"{each[2][0]}:{each[2][1]}" for each in slots], self.cluster.seeds)

    def test_messages_reach_subscribers_at_other_nodes(self):
        listener, speaker = self.link("A"), self.link("B")
        listener.ask("SUBSCRIBE", "news")
        self.assertEqual(speaker.ask("PUBLISH", "news", "hello"), 0)
        self.assertEqual(listener.read(), ["message", "news", "hello"])

    def test_scan_meets_every_key(self):
        link, keys = self.link("A"), {f"{{b}}{i}" for i in range(50)} | {"{a1}1", "{a8}2"}
        for key in keys:
            reply = link.ask("SET", key, "v")
            if reply != "+OK":
                self.assertTrue(reply.startswith("-MOVED"))
        found, cursor = set(), "0"
        while True:
            cursor, some = link.ask("SCAN", cursor, "MATCH", "{b}*", "COUNT", 7)
            found |= set(some)
            if cursor == "0":
                break
        self.assertEqual(found, {f"{{b}}{i}" for i in range(50)})


class Controls(Served):
    def test_a_slot_stands_still_half_moved(self):
        a, b = self.link("A"), self.link("B")
        a.ask("MSET", "{b}1", "old", "{b}2", "old")
        self.cluster.hold()
        self.assertEqual(self.cluster.step("until", 2)["next"], "3")
        self.assertEqual(a.ask("GET", "{b}1"), "old")
        self.assertEqual(a.ask("GET", "{b}none"), self.ask_for("B"))
        self.assertEqual(a.ask("MGET", "{b}1", "{b}none")[:9], "-TRYAGAIN")
        host, port = self.cluster.nodes["B"].split(":")
        self.assertEqual(a.ask("MIGRATE", host, port, "{b}1", 0, 5000), "+OK")
        self.assertEqual(a.ask("GET", "{b}1"), self.ask_for("B"))
        self.assertEqual(b.ask("GET", "{b}1"), self.moved("A"))
        self.assertEqual([b.ask("ASKING"), b.ask("GET", "{b}1")], ["+OK", "old"])
        self.assertEqual(b.ask("GET", "{b}1"), self.moved("A"), "ASKING is for one command")
        self.assertEqual([b.ask("ASKING"), b.ask("PING"), b.ask("GET", "{b}1")],
                         ["+OK", "+PONG", self.moved("A")])
        state = self.cluster.state()["nodes"]
        self.assertEqual((state["A"]["migrating"], state["B"]["importing"]),
                         ({"3300": "B"}, {"3300": "A"}))
        self.assertEqual((state["A"]["keys"], state["B"]["keys"]), (1, 1))
        self.assertEqual(self.cluster.step("until", 6)["progress"], "done")
        self.assertEqual(a.ask("GET", "{b}2"), self.moved("B"))
        self.assertEqual(b.ask("MGET", "{b}1", "{b}2"), ["old", "old"])

    def test_a_death_is_refused_reset_or_silent(self):
        link = self.link("B")
        self.cluster.crash("B")
        self.assertTrue(link.is_closed())
        self.assertRaises(ConnectionRefusedError, self.link, "B")
        with self.assertRaises(OSError):  # nobody else gets the port meanwhile
            socket.create_server(("127.0.0.1", int(self.cluster.nodes["B"].split(":")[1])))
        self.cluster.restart("B")
        self.assertEqual(self.link("B").ask("PING"), "+PONG")
        self.cluster.crash("B", "reset")
        with self.assertRaises(ConnectionError):  # the reset may come while connecting already
            self.link("B").ask("PING")
        self.cluster.restart("B")
        link = self.link("B", 0.2)
        self.cluster.crash("B", "silent")
        for each in (link, self.link("B", 0.2)):
            self.assertRaises(TimeoutError, each.ask, "PING")
        self.cluster.restart("B")
        self.assertEqual(self.link("B").ask("PING"), "+PONG")

    def test_a_failover_takes_no_real_time(self):
        self.link("A").ask("SET", "{b}1", "v")
        self.cluster.advance("1s")
        began = time.monotonic()
        self.cluster.crash("A")
        self.cluster.settle()
        self.assertLess(time.monotonic() - began, 5)
        self.assertEqual(self.link("A1").ask("GET", "{b}1"), "v")
        self.assertEqual(self.link("C").ask("GET", "{b}1"), self.moved("A1"))

    def test_a_paused_node_answers_later(self):
        link = self.link("A", 0.2)
        self.cluster.pause("A")
        self.assertRaises(TimeoutError, link.ask, "PING")
        self.cluster.resume("A")
        self.assertEqual(Link.read(self.renewed(link)), "+PONG")

    def renewed(self, link):
        """After a time-out the file of a socket cannot be read any more."""
        link.source = link.socket.makefile("rb")
        link.socket.settimeout(10)
        return link

    def test_replies_on_order(self):
        link = self.link("A")
        self.cluster.next("A", "GET", "reply", "-MOVED 7 127.0.0.1:1", "times", 2)
        self.assertEqual([link.ask("GET", "{b}1") for _ in range(3)],
                         ["-MOVED 7 127.0.0.1:1"] * 2 + [None])
        self.assertEqual([each["injected"] for each in self.cluster.log("A")], [True, True, False])
        self.cluster.next("A", "*", "delay", "150ms")
        began = time.monotonic()
        self.assertEqual(link.ask("PING"), "+PONG")
        self.assertGreater(time.monotonic() - began, 0.14)
        self.cluster.next("A", "SET", "close", "before", "reply")
        self.assertRaises(ConnectionError, link.ask, "SET", "{b}1", "v")
        link = self.link("A")
        self.assertEqual(link.ask("GET", "{b}1"), "v", "it was executed")
        self.cluster.next("A", "GET", "close", "after", 5, "bytes")
        link.send("GET", "{b}1")
        self.assertEqual(link.source.read(), b"$1\r\nv")

    def test_the_order_of_two_racing_commands_is_chosen(self):
        first, second = self.link("A"), self.link("A")
        self.cluster.tell("wait", "for", "A", "SET")
        first.send("SET", "{b}1", "first")
        self.assertTrue(self.cluster.answer()["ok"])
        self.assertEqual(second.ask("SET", "{b}1", "second"), "+OK")
        self.cluster.release()
        self.assertEqual(first.read(), "+OK")
        self.assertEqual(second.ask("GET", "{b}1"), "first")

    def test_the_control_port_speaks_json(self):
        with socket.create_connection(self.cluster.about["control"].split(":")) as control:
            lines = control.makefile("r")
            control.sendall(b'["crash", "B"]\nstate\ncrash B\nfly\ncrash Z\n[1\nnext A GET "x\n')
            self.assertEqual(json.loads(lines.readline()), {"ok": True})
            self.assertEqual(json.loads(lines.readline())["nodes"]["B"]["is"], "down")
            for error in ("crash: B is down", "there is no 'fly'; try help",
                          "crash: expected one of A, B, C, A1, B1, C1, found 'Z'",
                          "expected a JSON array of words", "the quotes are not balanced"):
                self.assertEqual(json.loads(lines.readline()), {"error": error})

    def test_a_cut_link_heals(self):
        self.cluster.cut("A", "B")
        self.assertRaisesRegex(RuntimeError, "cut already", self.cluster.cut, "B", "A")
        self.cluster.heal("A", "B")


class HostileInput(Served):
    @classmethod
    def setUpClass(cls):
        # ASan starts with over 100 MB and retains freed memory, so bound the growth, not the total.
        options = os.environ.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=1"
        with unittest.mock.patch.dict(os.environ, ASAN_OPTIONS=options):
            super().setUpClass()
        cls.memory_limit = cls.memory() + 45_000  # KiB

    def test_a_client_that_never_reads_stops_nobody(self):
        greedy, other = self.link("A"), self.link("A")
        other.ask("SET", "{b}big", "x" * 100_000)
        greedy.socket.settimeout(0.3)
        with contextlib.suppress(TimeoutError):
            while True:
                greedy.socket.sendall(b"GET {b}big\r\n" * 5000)
        self.assertEqual(other.ask("PING"), "+PONG")
        self.assertLess(self.memory(), self.memory_limit)

    def test_an_announced_gigabyte_takes_no_memory(self):
        for announced in (b"*1\r\n$1000000000\r\n", b"*1000000000\r\n", b"*2\r\n$16000000\r\n" * 2):
            link = self.link("A")
            link.socket.sendall(announced)
        self.assertLess(self.memory(), self.memory_limit)

    def test_half_a_command_and_a_sudden_end(self):
        for _ in range(200):
            link = Link(self.cluster.nodes["A"])
            link.socket.sendall(b"*3\r\n$3\r\nSET\r\n$4\r\n{b}1")
            link.close()
        self.assertEqual(self.link("A").ask("PING"), "+PONG")

    @classmethod
    def memory(cls):
        """Resident, in KiB."""
        status = pathlib.Path(f"/proc/{cls.cluster.process.pid}/status").read_text()
        return int(re.search(r"VmRSS:\s+(\d+)", status)[1])


class Sessions(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)

    def session(self, name):
        """A client that speaks on one connection while time stands still."""
        path = self.folder / name
        with helper().Cluster(SCENARIO, "--trace", path, "--port", 17401, "--hold") as cluster:
            link = Link(cluster.nodes["A"])
            link.ask("SET", "{b}1", 'a "b" \x01')
            cluster.step("until", 3)
            link.ask("GET", "{b}1")
            cluster.crash("A")
            cluster.settle()
            link.close()
        return path

    def test_a_session_is_a_trace_that_replays(self):
        path = self.session("one.trace")
        text = path.read_text()
        self.assertIn("client 1 -> A: GET {b}1\n", text)
        done = program.run("show", path)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertIn("the same replies", done.stdout)
        changed = self.folder / "changed.trace"
        changed.write_text(re.sub(r"fingerprint: .*\n", "", text).replace("-ASK 3300", "-ASK 7"))
        done = program.run("show", changed)
        self.assertEqual(done.returncode, 2)
        self.assertRegex(done.stderr, r"changed.trace:\d+:\d+: .*different now")

    def test_only_loopback_and_only_ports_that_are_free(self):
        done = program.run("serve", SCENARIO, "--bind", "0.0.0.0")
        self.assertEqual(done.returncode, 2)
        self.assertIn("--bind: '0.0.0.0' is not served", done.stderr)
        with socket.create_server(("127.0.0.1", 0)) as taken:
            port = taken.getsockname()[1]
            done = program.run("serve", SCENARIO, "--control", port)
            self.assertEqual(done.returncode, 2)
            self.assertIn(f"port {port}: Address already in use", done.stderr)


@unittest.skipUnless(shutil.which("redis-cli"), "redis-cli is not installed")
class Tools(Served):
    def tool(self, *words):
        done = subprocess.run(["redis-cli", "--cluster", *map(str, words)], text=True, timeout=60,
                              capture_output=True, check=False)
        return done.returncode, done.stdout + done.stderr

    def test_reshard_and_fix(self):
        seed = self.cluster.seeds[0]
        self.link("A").ask("SET", "{b}1", "v")
        status, text = self.tool("check", seed)
        self.assertEqual(status, 0, text)
        self.assertIn("[OK] All 16384 slots covered.", text)
        state = self.cluster.state()["nodes"]
        status, text = self.tool("reshard", seed, "--cluster-from", state["A"]["id"],
                                 "--cluster-to", state["C"]["id"], "--cluster-slots", 10,
                                 "--cluster-yes")
        self.assertEqual(status, 0, text)
        self.cluster.step("until", 2)
        self.assertNotEqual(self.tool("check", seed)[0], 0, "a slot is open")
        status, text = self.tool("fix", seed)
        self.assertEqual(status, 0, text)
        self.cluster.settle()
        self.assertEqual(self.tool("check", seed)[0], 0)


if __name__ == "__main__":
    program.set_program_from_arguments()
    unittest.main()
