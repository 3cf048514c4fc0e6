"""Tests the release artifacts: the static binary, the Debian package and the GitHub action.

--download-dir is the output of `./dev release`. The chroot needs root or user namespaces.
"""

import os
import re
import shutil
import subprocess
import sys
import time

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
    start = time.monotonic()
    text = run_in_chroot(tmp_path, download_dir, "check", "manual/wrong-order")
    print(f"\nfrom the download to a verdict: {time.monotonic() - start:.1f} s", file=sys.stderr)
    assert "slot 7 has no owner after 4 events (as expected)" in text
    assert time.monotonic() - start < 10


def test_scenarios_are_built_in(tmp_path, download_dir):
    listed = re.findall(
        r"^  (scenarios/\S+)",
        run_in_chroot(tmp_path, download_dir, "list", "scenarios"),
        re.MULTILINE,
    )
    assert listed == sorted(
        path.relative_to(ROOT).as_posix() for path in (ROOT / "scenarios").rglob("*.yaml")
    )
    assert "4 cases passed, 0 failed" in run_in_chroot(
        tmp_path, download_dir, "check", "scenarios/manual"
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
    assert (tmp_path / "root/usr/share/doc/slotlab/copyright").is_file()


def test_action_checks_a_directory(tmp_path):
    """Runs the action's script as GitHub does; it builds this checkout."""
    text = (ROOT / "action.yml").read_text(encoding="utf-8")
    script = re.sub(r"^ {8}", "", text.split("      run: |\n")[1], flags=re.MULTILINE)
    user_path = tmp_path / "mine"
    user_path.mkdir()
    wrong = (ROOT / "scenarios/manual/wrong-order.yaml").read_text(encoding="utf-8")
    (user_path / "a.yaml").write_text(wrong, encoding="utf-8")
    environment = {
        **os.environ,
        "GITHUB_ACTION_PATH": str(ROOT),
        "SCENARIOS": "mine",
        "OPTIONS": "--max-time 60s --max-memory 4G",
    }

    def run(status):
        return call(
            "bash",
            "--noprofile",
            "--norc",
            "-eo",
            "pipefail",
            "-c",
            script,
            status=status,
            cwd=tmp_path,
            env=environment,
        )

    assert "1 case passed, 0 failed" in run(0)
    (user_path / "b.yaml").write_text(
        wrong.replace("slot-has-owner: violated", "slot-has-owner: holds"), encoding="utf-8"
    )
    assert "1 case passed, 1 failed" in run(1)


def test_checksums_and_licenses(download_dir):
    assert "slotlab: OK" in call("sha256sum", "-c", "sha256sums", cwd=download_dir)
    licenses = (download_dir / "copyright").read_text(encoding="utf-8")
    for name in ("Slotlab", "libyaml-cpp-dev", "libc6-dev", "libcli11-dev"):
        assert name in licenses
    copied = re.search(r"^COPY (.*) /$", (download_dir / "Dockerfile").read_text(), re.MULTILINE)[1]
    for name in copied.split():
        assert (download_dir / name).is_file()
