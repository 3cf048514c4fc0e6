"""Tests `cmake --install` and the Debian package of --build-dir outside the source tree."""

import json
import os
import re
import shutil
import subprocess
import sys

import pytest

from harness import ROOT, SEED, Slotlab
from questions import DEFAULT_BUDGET_STATES, generate_question

pytestmark = pytest.mark.check_options("--no-frequency")


@pytest.fixture(scope="module")
def build_dir(pytestconfig):
    return pytestconfig.getoption("build_dir").resolve()


def call(*args, status=0, **options):
    result = subprocess.run(
        [str(w) for w in args], text=True, capture_output=True, check=False, timeout=1000, **options
    )
    assert result.returncode == status, f"{args}\n{result.stdout}\n{result.stderr}"
    return result.stdout


def check_installation(tmp_path, prefix):
    """Checks the programs, scenarios and man page installed under `prefix`."""
    scenarios = prefix / "share/slotlab/scenarios"
    assert {p.relative_to(scenarios) for p in scenarios.rglob("*.yaml")} == {
        p.relative_to(ROOT / "scenarios") for p in (ROOT / "scenarios").rglob("*.yaml")
    }
    text = call(
        prefix / "bin/slotlab", "check", scenarios / "manual/wrong-order.yaml", cwd=tmp_path
    )
    assert "Slot 7 has no owner" in " ".join(text.split())
    version = call(prefix / "bin/slotlab", "--version").split()[1]
    assert call(prefix / "bin/slotlab-resume", "--version") == f"slotlab-resume {version}\n"
    documents = prefix / "share/doc/slotlab"
    assert (documents / "LICENSE").is_file()
    assert (documents / "tests/data/nodes/six-shards.txt").is_file()  # for the README's example
    assert {p.relative_to(documents) for p in documents.glob("docs/**/*.md")} == {
        p.relative_to(ROOT) for p in ROOT.glob("docs/**/*.md")
    }
    for path in documents.rglob("*.md"):
        for link in re.findall(r"\]\(([^):#\s]+)[#)]", path.read_text(encoding="utf-8")):
            assert (path.parent / link).exists(), f"{path}: {link}"
    page = (prefix / "share/man/man1/slotlab.1").read_text(encoding="utf-8")
    for command in Slotlab(prefix / "bin/slotlab").list_commands():
        assert f".SS {command}\n" in page


@pytest.mark.long
def test_the_build_of_the_demo_installs_and_runs_the_first_example(tmp_path, build_dir):
    """This build has the tests too, so it might hide an installed file that the demo lacks."""
    targets = re.search(r"build_installed_files\(\) { build release (.*);",
                        (ROOT / "dev").read_text())[1].split()
    commands = call("ninja", "-C", build_dir, "-t", "commands", *targets)
    call("cmake", "--install", build_dir, "--prefix", tmp_path / "usr")
    for path in [*tmp_path.glob("usr/bin/*"), *tmp_path.glob("usr/**/*.a")]:
        assert re.search(rf"[ /]{re.escape(path.name)}\s", commands), path
    (tmp_path / "empty").mkdir()
    example = re.search(r"(?s)\$ slotlab (.*?)\n(.*?)```", (ROOT / "README.md").read_text())
    installed, first = (call(program, *example[1].split(), cwd=tmp_path / "empty", status=1)
                        for program in (tmp_path / "usr/bin/slotlab",
                                        build_dir / "tools/cli/first_answer"))
    assert example[2] == installed == first
    assert len(installed.splitlines()) <= 35
    pages = re.findall(r"docs/\S+\.md", installed)
    assert pages and all((tmp_path / "usr/share/doc/slotlab" / page).is_file() for page in pages)


def test_installed_program_and_completion(tmp_path, build_dir):
    call("cmake", "--install", build_dir, "--prefix", tmp_path)
    check_installation(tmp_path, tmp_path)
    completion = tmp_path / "share/bash-completion/completions/slotlab"
    environment = {**os.environ, "PATH": f"{tmp_path / 'bin'}:{os.environ['PATH']}"}
    script = (
        "source {}; COMP_WORDS=({}); COMP_CWORD={}; _slotlab; printf '%s\\n' \"${{COMPREPLY[@]}}\""
    )
    found = call("bash", "-c", script.format(completion, "slotlab ch", 1), env=environment)
    assert "check" in found.split()
    found = call("bash", "-c", script.format(completion, "slotlab check --max", 2), env=environment)
    assert set(found.split()) == {"--max-depth", "--max-states", "--max-memory", "--max-time"}
    line = "slotlab crash-points --repair fix-"
    found = call("bash", "-c", script.format(completion, line, 3), env=environment)
    assert set(found.split()) == {"fix-replace", "fix-unreachable"}


def test_resume_is_one_file_that_needs_only_redis_py(tmp_path, build_dir):
    program = shutil.copy(build_dir / "slotlab-resume", tmp_path / "copy")
    for python, message in [([], "Cannot read CLUSTER NODES"),
                            ([sys.executable, "-S"], "-m pip install --upgrade redis")]:
        result = subprocess.run([*python, program, "127.0.0.1:1"], cwd=tmp_path, text=True,
                                capture_output=True, check=False)
        assert result.returncode == 2 and message in result.stderr, result.stderr
        assert "--timeout" in call(*python, program, "--help")


@pytest.mark.parametrize("words, message", [("127.0.0.1:1 --askpass", "no password"),
                                            ("127.0.0.1 1", "HOST:PORT")])
def test_resume_names_a_slip_in_its_arguments(build_dir, words, message):
    result = subprocess.run([build_dir / "slotlab-resume", *words.split()], input="", text=True,
                            capture_output=True, check=False, start_new_session=True)
    assert result.returncode == 2 and message in result.stderr.splitlines()[-1], result.stderr


def test_only_public_headers_are_installed(tmp_path, build_dir):
    call("cmake", "--install", build_dir, "--prefix", tmp_path)
    include = tmp_path / "include/slotlab"
    assert {path.name for path in include.iterdir()} == {"slotlab.h", "sim"}
    assert not (include / "sim/bounded").exists()
    assert not re.search(r"#include (?!<[a-z_]+>)", (include / "slotlab.h").read_text())
    for header in include.rglob("*.h"):
        for name in re.findall(r'#include "(.*?)"', header.read_text()):
            assert (include / name).is_file(), header


def find_api_blocks(language):
    page = (ROOT / "docs/reference/api.md").read_text(encoding="utf-8")
    return re.findall(rf"(?ms)^```{language}\n(.*?)^```$", page)


def test_api_page_shows_the_examples():
    consumer = ROOT / "tests/install/consumer"
    names = ["story_test.cc", "property_test.cc", "resume_test.cc", "migration_test.cc"]
    examples = [(consumer / name).read_text() for name in names]
    assert find_api_blocks("cpp") == examples
    assert all(len(example.splitlines()) <= 30 for example in examples)
    [cmake] = find_api_blocks("cmake")
    assert cmake in (consumer / "CMakeLists.txt").read_text()


def check_api_example(directory, executable):
    """The example passes for a safe procedure, and prints a counterexample for an unsafe one."""
    shutil.copy(ROOT / "scenarios/manual/right-order.yaml", directory / "migration.yaml")
    assert "[  PASSED  ] 1 test" in call(executable, cwd=directory)
    shutil.copy(ROOT / "scenarios/manual/wrong-order.yaml", directory / "migration.yaml")
    assert "counterexample for slot-has-owner" in call(executable, cwd=directory, status=1)


@pytest.fixture(scope="module")
def programs(tmp_path_factory, build_dir):
    """The directory in which tests/install/consumer is built with the installed package."""
    tmp_path = tmp_path_factory.mktemp("consumer")
    call("cmake", "--install", build_dir, "--prefix", tmp_path / "usr")
    consumer = ROOT / "tests/install/consumer"
    call(
        "cmake",
        "-S",
        consumer,
        "-B",
        tmp_path / "build",
        "-G",
        "Ninja",
        f"-DCMAKE_PREFIX_PATH={tmp_path / 'usr'}",
    )
    call("cmake", "--build", tmp_path / "build")
    return tmp_path / "build"


@pytest.mark.long
def test_consumer_finds_the_package(tmp_path, programs):
    check_api_example(tmp_path, programs / "migration_test")
    assert call(programs / "lost_update") == find_api_blocks("text")[-1]


@pytest.mark.long
def test_story_and_property_of_the_api_page_pass(programs):
    environment = {**os.environ, "RC_PARAMS": f"seed={SEED}"}
    assert "[  PASSED  ] 3 tests" in call(programs / "cluster_test", env=environment)


def find_cell(slotlab, args, bounds):
    """Returns the cell of `crash-points` in a question's window, or None for other faults."""
    rows = {"--crash": "crashes", "--restart": "restarts", "--failover": "fails over"}
    if "--between" not in args or args[-4] not in rows:
        return None
    *size, fault, node, _, window = args
    table = slotlab.run("crash-points", *size, *bounds, "--process", node, "--json").stdout
    row = [each for each in json.loads(table)["cells"] if each["failure"] == rows[fault]]
    return next(each for each in row if each["between"] == window)


def ask_all_callers(slotlab, programs, path, dialect, args, delays, states=DEFAULT_BUDGET_STATES):
    """Asserts that the text, the JSON, the API and a cell agree. Returns the JSON."""
    runs = 10
    bounds = ("--dialect", dialect, "--delays", delays, "--runs", runs, "--max-states", states)
    cell = find_cell(slotlab, args, bounds)
    if cell and "--masters" not in args and not str(args[0]).endswith(".yaml"):
        args = ["--masters", 3, *args]  # A cell does not try a larger cluster.
    text = slotlab.run("check", *args, *bounds, "--out", path)
    report = slotlab.json("check", *args, *bounds, status=text.returncode)
    assert text.stdout.split("  ")[0] == report["answer"], args
    assert report["status"] == {0: "passed", 1: "failed", 3: "inconclusive"}[text.returncode]
    timed = report["timed_runs"]
    damaged = sum(timed["outcomes"][n]["runs"] for n in ("outage", "data loss") if timed["runs"])
    api = call(programs / "answer", path, dialect, delays, runs, states, status=text.returncode)
    assert api == f"{report['answer']}\n{timed['runs']}\n{damaged}\n", args
    for key in ("answer", "status", "timed_runs") if cell else ():
        assert cell[key] == report[key], args
    return report


@pytest.mark.long
def test_callers_agree_on_generated_questions(timed, programs, tmp_path, pytestconfig):
    for seed in range(SEED, SEED + (pytestconfig.getoption("scenarios") or 3)):
        question = generate_question(seed, tmp_path)
        ask_all_callers(timed, programs, tmp_path / f"{seed}.yaml", *question, delays=0)


@pytest.mark.long
def test_callers_agree_on_a_failure_of_only_the_timed_runs(timed, programs, tmp_path):
    args = ["--crash", "B", "--between", "3,4"]
    report = ask_all_callers(timed, programs, tmp_path / "a.yaml", "redis-8", args, 0, states=1)
    assert (report["verdict"], report["answer"]) == ("violated", "FAIL")


def test_debian_package(tmp_path, build_dir):
    call("cpack", "--config", build_dir / "CPackConfig.cmake", "-B", tmp_path)
    packages = list(tmp_path.glob("*.deb"))
    assert len(packages) == 1
    assert "libfmt" in call("dpkg-deb", "-f", packages[0], "Depends")
    call("dpkg-deb", "-x", packages[0], tmp_path / "root")
    check_installation(tmp_path, tmp_path / "root/usr")


def test_subproject_leaves_its_parent_alone(tmp_path):
    """FetchContent clones the last commit, so this does not see uncommitted changes."""
    commit = call("git", "-C", ROOT, "rev-parse", "HEAD").strip()
    call("cmake", "-S", ROOT / "tests/install/parent", "-B", tmp_path, "-G", "Ninja",
         f"-DSLOTLAB_URL={ROOT.as_uri()}", f"-DSLOTLAB_COMMIT={commit}")
    assert "\nCMAKE_BUILD_TYPE:STRING=\n" in (tmp_path / "CMakeCache.txt").read_text()
    commands = call("ninja", "-C", tmp_path, "-t", "commands").splitlines()
    own = [each for each in commands if re.search(r"-c \S+/tests/install/", each)]
    assert len(own) == 2 and not re.search(r" -(O|W|DNDEBUG|-param)", " ".join(own))
    call("cmake", "--build", tmp_path)
    libraries = {path.stem.removeprefix("libslotlab_") for path in tmp_path.rglob("*.a")}
    assert libraries == set("sim sim_process models cluster check servers_process api".split())
    assert "[  PASSED  ] 2 tests" in call(tmp_path / "cluster_test")
