"""Tests that a signal stops a long command of `serve` and `step`.

Each command would compute for far longer than the test takes to send the signal.
"""

import contextlib
import json
import os
import pty
import signal
import subprocess

import pytest

from harness import SIX_NODES, Connection

SIGNALS = (signal.SIGINT, signal.SIGTERM)
LARGE = "title: t\ncluster: {masters: 25, replicas: 3}\n"


@pytest.mark.parametrize("number", SIGNALS)
@pytest.mark.parametrize("backend", ("model", "binary"))
def test_serve_stops_and_saves_its_trace(slotlab, request, tmp_path, backend, number):
    server = ("--server", request.config.getoption("server")) if backend == "binary" else ()
    trace = tmp_path / "run.trace"
    with slotlab.serve(SIX_NODES, "--trace", trace, *server) as cluster:
        request.addfinalizer(cluster.process.kill)
        with contextlib.closing(Connection(cluster.nodes["A"], timeout=600)) as client:
            assert client.call("PING") == "+PONG"
        print("state\nadvance 3600000s", file=cluster.process.stdin, flush=True)
        cluster.read_reply()  # Both lines have been read.
        cluster.process.send_signal(number)
        assert cluster.process.wait(60) == 3
        assert json.loads(cluster.process.stdout.readline())["error"] == "interrupted"
    assert "advance" not in trace.read_text().split("title:")[0]
    assert "PING" in slotlab.expect(0, "same replies", "show", trace, *server)


@pytest.mark.parametrize("number", SIGNALS)
def test_step_stops_a_script(slotlab, write_file, number):
    command = [slotlab.path, "step", write_file(LARGE), "--do", "crash A; settle; log"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as child:
        assert "> settle\n" in child.stdout
        child.send_signal(number)
        rest = child.stdout.read()
    assert child.returncode == 3 and "Interrupted" in rest and "> log" not in rest


def test_ctrl_c_cancels_one_line_of_step(slotlab, write_file):
    scenario = write_file(LARGE)
    pid, terminal = pty.fork()
    if pid == 0:
        os.execve(slotlab.path, [slotlab.path, "step", scenario], {**os.environ, "TERM": "xterm"})

    def type_until(keys, text):
        os.write(terminal, keys)
        output = b""
        while text not in output:
            output += os.read(terminal, 1)
        return output

    try:
        type_until(b"", b"\nA> ")
        type_until(b"crash A\n", b"\nA> ")
        for keys, echo in (b"crash B", b"crash B"), (b"settle\n", b"\n"), (b"", b""):
            type_until(keys, echo)
            type_until(b"\x03", b"A> ")
            assert type_until(b"log\n", b"\nA> ").split()[-4:] == [b"1", b"crash", b"A", b"A>"]
    finally:
        os.kill(pid, signal.SIGTERM)
        status = os.waitpid(pid, 0)[1]
        os.close(terminal)
    assert os.waitstatus_to_exitcode(status) == 3
