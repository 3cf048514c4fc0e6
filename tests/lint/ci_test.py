"""The CI scripts fail on a skipped test, a failed stage and a missing package manager."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import textwrap

import pytest

from harness import ROOT

HERE = pathlib.Path(__file__).resolve().parent
DEV = HERE.parents[1] / "dev"


def run(*command, **options):
    return subprocess.run(command, capture_output=True, text=True, check=False, **options)


def run_ctest(tmp_path, script, *options):
    (tmp_path / "case.py").write_text(script)
    (tmp_path / "CTestTestfile.cmake").write_text(
        f'add_test(case "{sys.executable}" case.py)\n'
        "set_tests_properties(case PROPERTIES SKIP_RETURN_CODE 77)\n"
    )
    return run(sys.executable, HERE / "run_ctest.py", tmp_path, *options).returncode


@pytest.mark.parametrize(
    "script, status",
    [
        ("pass", 0),
        ("raise SystemExit(1)", 1),
        ("raise SystemExit(77)", 1),
        ("print('x' * 100000); print('[  SKIPPED ] 1 test, listed below:')", 1),
    ],
)
def test_ctest_requires_a_complete_pass(tmp_path, script, status):
    assert run_ctest(tmp_path, script) == status


def test_ctest_names_its_slowest_tests_even_after_a_failure(tmp_path):
    (tmp_path / "CTestTestfile.cmake").write_text("add_test(quick false)\nadd_test(other true)\n")
    output = run(sys.executable, HERE / "run_ctest.py", tmp_path).stdout
    assert sorted(output.partition("The slowest tests:")[2].split()[2::3]) == ["other", "quick"]


def test_empty_ctest_selection_fails(tmp_path):
    assert run_ctest(tmp_path, "pass", "-R", "nothing") == 1


@pytest.mark.parametrize(
    "source, status",
    [
        ("def test(): pass", 0),
        ("def test(): assert False", 1),
        ("def test(): pytest.skip()", 1),
        ("def test(): pytest.xfail()", 1),
        ("pytest.importorskip('no_such_module')", 1),
        ("", 5),
    ],
)
def test_pytest_requires_a_complete_pass(tmp_path, source, status):
    path = tmp_path / "sample_test.py"
    path.write_text(f"import pytest\n{source}\n")
    options = ["-c", ROOT / "tests/pytest.ini", "--noconftest", "-p", "conftest"]
    result = run(sys.executable, "-B", "-m", "pytest", *options, path, cwd=ROOT / "tests")
    assert result.returncode == status, result.stdout + result.stderr


def test_failed_stage_fails_the_run_but_does_not_stop_it():
    assert run(ROOT / ".ci/stages", "help").returncode == 0
    result = run(ROOT / ".ci/stages", "no-such-command", "help")
    assert result.returncode == 1
    assert re.search(r"FAILED .* no-such-command\npassed .* help\n", result.stdout)


def test_the_nightly_workflow_runs_every_shard():
    shards = re.search(r"expected (.*)", run(DEV, "nightly", "no-such-shard").stderr)[1]
    matrix = re.search(r"shard: \[([^]]*)", (ROOT / ".github/workflows/nightly.yml").read_text())[1]
    assert re.findall(r"\w+", matrix) == shards.split()


def test_servers_names_the_missing_package_manager(tmp_path):
    for tool in ("bash", "dirname"):
        (tmp_path / tool).symlink_to(shutil.which(tool))
    result = run(DEV, "servers", env={"PATH": tmp_path, "HOME": tmp_path})
    assert result.returncode == 1
    assert "install micromamba, mamba or conda" in result.stderr


def test_without_dpkg_cmake_names_what_is_missing(tmp_path, write_file):
    for tool in ("bash", "dirname", "grep", "mkdir", "cat", "nproc"):
        (tmp_path / tool).symlink_to(shutil.which(tool))
    write_file("#!/bin/sh\necho Could NOT find Boost; exit 1\n", "cmake").chmod(0o755)
    result = run(shutil.copy(DEV, tmp_path), "build", env={"PATH": tmp_path, "HOME": tmp_path})
    assert result.returncode == 1
    assert "Could NOT find Boost" in result.stderr


def test_the_demo_announces_sudo_and_installs_no_test_tools(tmp_path, write_file):
    for tool, script in ("dpkg-query", "exit 1"), ("sudo", 'echo "sudo $*" >&2'), ("cmake", ""):
        write_file(f"#!/bin/sh\n{script}\n", f"tools/{tool}").chmod(0o755)
    dev = write_file(DEV.read_text().replace("EUID", "1000"), "dev")  # as another user than root
    env = {"HOME": tmp_path, "PATH": f"{tmp_path}/tools:{os.environ['PATH']}"}
    announcement, _, commands = run("bash", dev, "demo", env=env).stderr.partition("\nsudo ")
    assert "sudo apt-get" in announcement and "minutes" in announcement
    (packages,) = re.findall("apt-get install .*", commands)
    assert "redis-tools" in packages and not re.search("test|cov|python|rapidcheck", packages)


def commit_all(directory):
    for command in ("init", "add .", "-c user.name=a -c user.email=a@example.org commit -m a"):
        assert run("git", *command.split(), cwd=directory).returncode == 0


def test_the_action_accepts_a_checkout_of_another_user(tmp_path, write_file):
    script = textwrap.dedent((ROOT / "action.yml").read_text().split("      run: |\n")[1])
    write_file("#!/bin/sh\n", "dev").chmod(0o755)
    (tmp_path / "build").mkdir()
    write_file('#!/bin/sh\necho "$1"\n', "build/release/slotlab").chmod(0o755)
    commit_all(tmp_path)
    env = {"PATH": os.environ["PATH"], "GIT_TEST_ASSUME_DIFFERENT_OWNER": "1", "BASE": "HEAD",
           "BINARY": "server", "RUNNER_TEMP": tmp_path, "GITHUB_ACTION_PATH": tmp_path}
    result = run("bash", "-eo", "pipefail", "-c", script, cwd=tmp_path, env=env)
    assert result.returncode == 0 and result.stdout.endswith("compare\n"), result.stderr


def test_every_test_has_a_timeout(pytestconfig):
    build = pytestconfig.getoption("slotlab").parent
    tests = json.loads(run("ctest", "--test-dir", build / "tests", "--show-only=json-v1").stdout)
    assert len(tests["tests"]) > 50
    for test in tests["tests"]:
        assert "TIMEOUT" in [each["name"] for each in test.get("properties", [])], test["name"]


@pytest.mark.parametrize("page, prefix", [("README.md", ""), ("dev", "Next:  ")])
def test_the_suggested_path_prefers_the_redis_of_the_user(tmp_path, write_file, page, prefix):
    def write_program(path):
        write_file("#!/bin/sh\nprintf installed\n", path).chmod(0o755)

    # ./dev finds every package installed, and compiles nothing.
    write_program("tools/dpkg-query")
    write_program("tools/cmake")
    env = {"HOME": tmp_path, "PATH": f"{tmp_path}/tools:{os.environ['PATH']}"}
    assert run(shutil.copy(DEV, tmp_path), "build", env=env).returncode == 0
    export = re.search(rf"(?m)^{prefix}(export PATH=\S+)", (ROOT / page).read_text())[1]
    for name in ("redis-server", "redis-cli"):
        (link,) = tmp_path.glob(f"build/*/{name}")
        link.unlink()  # Its target exists only on Debian.
        for expected in (link, tmp_path / "own" / name):
            write_program(expected)
            script = f"PATH=$PWD/own; {export}; type -P {name}"
            assert run("bash", "-c", script, cwd=tmp_path).stdout == f"{expected}\n"
