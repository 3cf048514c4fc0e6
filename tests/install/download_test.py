"""Tests the release artifacts: the static binary, the Debian package and the GitHub action.

--download-dir is the output of `./dev nightly release`. The chroot needs root or user namespaces.
"""

import os
import re
import shutil
import subprocess

import pytest

from harness import ROOT


@pytest.fixture
def download_dir(pytestconfig):
    return pytestconfig.getoption("download_dir").resolve()


def call(*args, status=0, **options):
    result = subprocess.run(
        [str(arg) for arg in args],
        text=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        check=False,
        timeout=3600,
        **options,
    )
    assert result.returncode == status, f"{args}\n{result.stdout}"
    return result.stdout


def run_in_chroot(tmp_path, download_dir, *args, status=0):
    """Runs the program in an otherwise empty root directory and returns its output."""
    if not (tmp_path / "slotlab").exists():
        shutil.copy(download_dir / "slotlab", tmp_path)
    as_root = [] if os.geteuid() == 0 else ["unshare", "--map-root-user"]
    return call(*as_root, "chroot", tmp_path, "/slotlab", *args, status=status)


def test_check_runs_in_an_empty_root(tmp_path, download_dir):
    text = run_in_chroot(tmp_path, download_dir, "check", "manual/wrong-order")
    assert "slot 7 has no owner" in " ".join(text.split())


def test_binary_runs_a_server(download_dir):
    server = shutil.which("redis-server")
    args = ("check", "demo/wrong-order", "--server", server)
    text = call(download_dir / "slotlab", *args, status=1)
    assert re.search(r"^Server +confirmed", text, re.MULTILINE)


def test_scenarios_are_built_in(tmp_path, download_dir):
    listed = re.findall(
        r"^  (\S+/\S+)",
        run_in_chroot(tmp_path, download_dir, "list", "scenarios", "--all"),
        re.MULTILINE,
    )
    assert listed == sorted(
        path.relative_to(ROOT / "scenarios").with_suffix("").as_posix()
        for path in (ROOT / "scenarios").rglob("*.yaml")
    )
    assert "4 cases passed, 0 failed" in run_in_chroot(
        tmp_path, download_dir, "check", "manual"
    )
    assert "'manual/none' not found" in run_in_chroot(
        tmp_path, download_dir, "check", "manual/none", "manual", status=2
    )
    args = ("show", "manual/wrong-order", "--format", "scenario", "-o", "mine.yaml")
    run_in_chroot(tmp_path, download_dir, *args)
    assert (tmp_path / "mine.yaml").read_bytes() == (
        ROOT / "scenarios/manual/wrong-order.yaml"
    ).read_bytes()


def test_package_has_no_dependencies(tmp_path, download_dir):
    (package,) = download_dir.glob("*.deb")
    assert call("dpkg-deb", "-f", package, "Depends").strip() == ""
    call("dpkg-deb", "-x", package, tmp_path / "root")
    assert "slotlab " in call(tmp_path / "root/usr/bin/slotlab", "--version")
    assert "slotlab-resume " in call(tmp_path / "root/usr/bin/slotlab-resume", "--version")
    assert (tmp_path / "root/usr/share/doc/slotlab/copyright").is_file()


@pytest.fixture
def run_action(tmp_path, download_dir):
    """Runs the action's script as GitHub does, with a local copy of the release v1."""
    text = (ROOT / "action.yml").read_text(encoding="utf-8")
    script = re.sub(r"^ {8}", "", text.split("      run: |\n")[1], flags=re.MULTILINE)
    shutil.copytree(download_dir, tmp_path / "repository/releases/download/v1")
    (tmp_path / "mine").mkdir()
    shutil.copy(ROOT / "scenarios/manual/wrong-order.yaml", tmp_path / "mine/a.yaml")

    def run(release, status):
        environment = {
            **os.environ,
            "GITHUB_ACTION_PATH": str(ROOT),
            "RUNNER_TEMP": str(tmp_path),
            "SCENARIOS": "mine",
            "OPTIONS": "--max-time 60s --max-memory 4G",
            "SERVER": tmp_path.as_uri(),
            "REPOSITORY": "repository",
            "RELEASE": release,
        }
        shell = ("bash", "--noprofile", "--norc", "-eo", "pipefail", "-c")
        return call(*shell, script, status=status, cwd=tmp_path, env=environment)

    return run


def test_action_downloads_a_release(tmp_path, run_action):
    output = run_action("v1", 0)
    assert "1 case passed, 0 failed" in output and "from source" not in output
    text = (tmp_path / "mine/a.yaml").read_text(encoding="utf-8")
    (tmp_path / "mine/b.yaml").write_text(
        text.replace("slot-has-owner: violated", "slot-has-owner: holds"), encoding="utf-8"
    )
    assert "1 case passed, 1 failed" in run_action("v1", 1)


def test_action_rejects_a_damaged_download(tmp_path, run_action):
    with open(tmp_path / "repository/releases/download/v1/slotlab", "ab") as program:
        program.write(b"x")
    assert "FAILED" in run_action("v1", 1)


def test_action_builds_the_source_without_a_release(run_action):
    output = run_action("v2", 0)
    assert "from source" in output and "1 case passed, 0 failed" in output


def test_checksums_and_licenses(download_dir):
    assert "slotlab: OK" in call("sha256sum", "-c", "sha256sums", cwd=download_dir)
    licenses = (download_dir / "copyright").read_text(encoding="utf-8")
    for name in ("Slotlab", "libyaml-cpp-dev", "libc6-dev", "libcli11-dev"):
        assert name in licenses
    copied = re.search(r"^COPY (.*) /$", (download_dir / "Dockerfile").read_text(), re.MULTILINE)[1]
    for name in copied.split():
        assert (download_dir / name).is_file()
