"""Options and fixtures of the Python tests. A skipped test fails the run.

To run one file: python3 -B -m pytest tests/tools/cli/check_test.py [--slotlab=PATH]
"""

import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import types

import pytest

sys.dont_write_bytecode = True
pytest.register_assert_rewrite("harness")


def pytest_addoption(parser):
    build = pathlib.Path(__file__).resolve().parents[1] / "build"
    add = parser.getgroup("slotlab").addoption
    for option, default, description in [
        ("--slotlab", "release/slotlab", "program under test"),
        ("--reference", "release/slotlab", "program that same_bytes_test compares with"),
        ("--build-dir", "release", "build directory for install_test"),
        ("--download-dir", "download", "release artifacts for download_test"),
    ]:
        add(option, type=pathlib.Path, default=build / default, metavar="PATH", help=description)
    add("--server", default="redis-server", help="server binary for live tests")
    add("--tool", default="redis-cli", help="redis-cli or valkey-cli binary for live tests")
    add("--browser", default="chromium", choices=["chromium", "firefox"], help="for the page")
    add("--wasm", action="store_true", help="test the site's page with its WebAssembly engine")
    add("--accept", action="store_true", help="update the output shown in the documentation")
    add("--exhaustive", action="store_true", help="use all faults or seeds, not a sample")
    add("--scenarios", type=int, help="sample size of the tests that generate scenarios")
    add("--max-threads", type=int, default=2, help="maximum thread count in same_bytes_test")
    add("--ranks", default="2,3", help="comma-separated MPI rank counts for mpi_test")


def pytest_configure():
    # ./dev links the distribution's Redis there. Some tests need that version.
    links = pathlib.Path(__file__).parents[1] / "build/redis"
    os.environ["PATH"] = f"{links}{os.pathsep}{os.environ['PATH']}"
    # Unwind on SIGTERM, so that tests stop the servers that they started.
    signal.signal(signal.SIGTERM, signal.default_int_handler)


def pytest_make_parametrize_id(val, argname):
    """Keeps long inputs out of test IDs."""
    return argname if isinstance(val, (str, bytes)) and len(val) > 60 else None


def pytest_sessionfinish(session):
    reporter = session.config.pluginmanager.get_plugin("terminalreporter")
    for outcome in ("skipped", "xfailed"):
        for report in reporter.stats.get(outcome, []):
            reporter.write_line(f"\nerror: {report.nodeid} was {outcome}")
            session.exitstatus = pytest.ExitCode.TESTS_FAILED


@pytest.fixture(scope="session")
def timed(pytestconfig):
    """The program under test with its default options, and so with timed runs."""
    from harness import Slotlab  # imported late so that pytest rewrites its assertions

    path = pytestconfig.getoption("slotlab").resolve()
    assert path.is_file(), f"{path} does not exist; build it or pass --slotlab=PATH"
    return Slotlab(path)


@pytest.fixture(scope="module")
def slotlab(request, timed):
    """The program under test, with the options that the file states in the mark `check_options`."""
    mark = request.node.get_closest_marker("check_options")
    return type(timed)(timed.path, mark.args) if mark else timed


@pytest.fixture(scope="module")
def server(slotlab):
    """A running `slotlab learn`."""
    from harness import serve_page

    with serve_page(slotlab) as client:
        yield client


@pytest.fixture(scope="session")
def live_options(pytestconfig, timed):
    """The binaries for a test against real servers, and the matching dialect."""
    server = shutil.which(pytestconfig.getoption("server"))  # DEBUG RESTART needs the full path
    assert server, "server not found; install redis-server or pass --server=PATH"
    banner = subprocess.check_output([server, "--version"], text=True).lower()
    dialect = "-".join(re.match(r"(\w+) server v=([\d.]+)", banner).groups())
    return types.SimpleNamespace(
        slotlab=timed.path, resume=timed.resume_path, server=server,
        tool=pytestconfig.getoption("tool"), dialect=dialect
    )


@pytest.fixture
def write_file(tmp_path):
    """A function that writes text to a temporary file and returns its path."""

    def write(text, name="scenario.yaml"):
        path = tmp_path / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text, encoding="utf-8")
        return path

    return write
