#!/usr/bin/env python3
"""Installs Infinity into a directory and runs jobs from there, on one node and in a lab.

usage: test-install.py BUILD PREFIX APPS MESON…

PREFIX is the prefix that BUILD is configured for. APPS is "true" if the apps were built.
MESON is the command that runs Meson."""

import configparser
import contextlib
import os
import platform
import re
import shutil
import subprocess
import sys
import tempfile

TIMEOUT_S = 60
PROGRAMS = ("infinity", "infinityd", "taskadd", "taskmult", "taskfetch")
HELPERS = ("infinity-sandbox", "infinity-step", "infinity-tee", "infinity-folder", "infinity-chat-rank",
           "infinity-add-driver", "infinity-gpu-test",
           "infinity-idle", "infinity-mmap.so", "infinity-opens.so", "infinity-mpi.so", "allow-namespaces.sh")
if platform.machine() == "x86_64":
    HELPERS += ("infinity-seal.so", "infinity-cipher.so")
DATA = ("share/infinity/dbus/org.infinitygrid.xml", "share/infinity/tasks/taskadd.task",
        "share/infinity/tasks/taskmult.task", "share/infinity/tasks/taskfetch.task",
        "share/man/man1/infinity.1",
        "share/man/man1/infinityd.1", "share/man/man1/taskadd.1", "share/man/man1/taskmult.1",
        "share/man/man1/taskfetch.1",
        "share/bash-completion/completions/infinity.bash", "share/zsh/site-functions/_infinity",
        "share/fish/vendor_completions.d/infinity.fish", "lib/systemd/user/infinityd.service")
APPS = {"org.infinitygrid.Host": "infinity-host", "org.infinitygrid.Client": "infinity-client"}
DATA_OF_APP = ("share/applications/{}.desktop", "share/dbus-1/services/{}.service", "share/glib-2.0/schemas/{}.gschema.xml",
               "share/icons/hicolor/scalable/apps/{}.svg", "share/icons/hicolor/symbolic/apps/{}-symbolic.svg",
               "share/metainfo/{}.metainfo.xml")
# The MIME types that each app opens.
MIME_TYPES = {"org.infinitygrid.Host": "x-scheme-handler/infinity;", "org.infinitygrid.Client": "application/x-infinity-job;"}


def run(command, **variables):
    environment = {key: value for key, value in os.environ.items()
                   if key in ("INFINITY_NORMAL_PRIORITY", "INFINITY_LOAD") or not key.startswith(("INFINITY_", "MESON"))}
    environment.update(variables)
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          env=environment, encoding="utf-8", errors="replace", timeout=TIMEOUT_S, check=False)
    assert done.returncode == 0, f"{command}: status {done.returncode}\n{done.stdout}\n{done.stderr}"
    return done.stdout


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def check_files(root, prefix):
    for name in [f"bin/{name}" for name in PROGRAMS] + [f"libexec/infinity/{name}" for name in HELPERS]:
        assert os.access(os.path.join(root, name), os.X_OK), f"{name} was not installed"
    # Jobs bring their own C library, which may be older than the host's.
    for name in (name for name in HELPERS if name.endswith(".so")):
        symbols = run(["nm", "--dynamic", "--undefined-only", os.path.join(root, "libexec/infinity", name)])
        assert not re.search("@GLIBC|__isoc23| U dl(?!_iterate_phdr)", symbols), f"{name} needs a particular C library:\n{symbols}"
    for name in DATA:
        assert os.path.getsize(os.path.join(root, name)) > 0, f"{name} was not installed"
    assert not [name for _, _, names in os.walk(root) for name in names if "infinity-lab" in name]
    assert "comes with Infinity's source" in run(["sh", "-c", '! "$0" lab list 2>&1', os.path.join(root, "bin/infinity")])
    unit = read(os.path.join(root, "lib/systemd/user/infinityd.service"))
    assert f"ExecStart={prefix}/bin/infinityd\n" in unit, unit


def read_entries(path):
    entries = configparser.ConfigParser(interpolation=None)
    entries.optionxform = str
    entries.read(path, encoding="utf-8")
    return entries


def check_app(root, prefix, app, program, scratch):
    """Checks an app's desktop integration files and its settings schema."""
    for name in DATA_OF_APP:
        assert os.path.getsize(os.path.join(root, name.format(app))) > 0, f"{name.format(app)} was not installed"
    desktop = os.path.join(root, f"share/applications/{app}.desktop")
    # Hints fail the test too. For example, two main categories list the app twice in a menu.
    hints = run(["desktop-file-validate", desktop])
    assert not hints, hints
    entry = read_entries(desktop)["Desktop Entry"]
    assert entry["Exec"].split()[0] == program and entry["Icon"] == app, dict(entry)
    assert entry["MimeType"] == MIME_TYPES[app], entry["MimeType"]
    service = read_entries(os.path.join(root, f"share/dbus-1/services/{app}.service"))["D-BUS Service"]
    assert service["Name"] == app and service["Exec"].split()[0] == f"{prefix}/bin/{program}", dict(service)
    schemas = os.path.join(scratch, "schemas")
    run(["glib-compile-schemas", "--strict", f"--targetdir={schemas}", os.path.join(root, "share/glib-2.0/schemas")])
    assert run(["gsettings", "list-keys", app], GSETTINGS_SCHEMA_DIR=schemas)


def check_apps(root, prefix, scratch):
    os.mkdir(os.path.join(scratch, "schemas"))
    for app, program in APPS.items():
        assert os.access(os.path.join(root, "bin", program), os.X_OK), f"{program} was not installed"
        check_app(root, prefix, app, program, scratch)
    assert os.path.getsize(os.path.join(root, "share/mime/packages/org.infinitygrid.Client.xml")) > 0
    assert os.path.getsize(os.path.join(root, "share/locale/de/LC_MESSAGES/infinity.mo")) > 0


def check_solo(infinity, scratch):
    home, out = os.path.join(scratch, "home"), os.path.join(scratch, "out")
    try:
        run([infinity, "run", "--to", out, "taskadd", "--generate", "1000"], INFINITY_HOME=home)
        assert re.fullmatch(r"-?\d+\n", read(os.path.join(out, "sum.txt")))
    finally:
        run([infinity, "daemon", "stop"], INFINITY_HOME=home)


def check_lab(built, infinity, scratch):
    """Runs a job on two lab nodes with the installed programs, which the lab shares with them."""
    lab = ["lab", "exec", "oak", "--", infinity], ["lab", "exec", "elm", "--", infinity]
    oak, elm = ([built, *words] for words in lab)
    environment = {"INFINITY_LAB": f"install-{os.getpid()}"}
    run([built, "lab", "start", "--hosts", "2", "--share", scratch], **environment)
    try:
        run([*oak, "grid", "create", "installed", "--node-name", "oak"], **environment)
        token = run([*oak, "grid", "invite"], **environment).splitlines()[0]
        run([*elm, "grid", "join", token, "--node-name", "elm"], **environment)
        out = os.path.join(scratch, "lab-out")
        run([*elm, "run", "--nodes", "2", "--wait", "--time-limit", "30", "--to", out,
             "taskadd", "--generate", "1000"], **environment)
        assert read(os.path.join(out, "sum.txt")) == read(os.path.join(scratch, "out", "sum.txt"))
    finally:
        run([built, "lab", "stop"], **environment)


def main():
    build, prefix, has_apps, meson = sys.argv[1], sys.argv[2], sys.argv[3] == "true", sys.argv[4:]
    scratch = tempfile.mkdtemp(prefix="infinity-install-")
    try:
        # After an installation by root, the log belongs to root and Meson could not write it.
        with contextlib.suppress(FileNotFoundError):
            os.unlink(os.path.join(build, "meson-logs", "install-log.txt"))
        run([*meson, "install", "-C", build, "--no-rebuild", "--quiet", "--destdir", scratch])
        root = scratch + prefix
        infinity = os.path.join(root, "bin", "infinity")
        print("1..4")
        check_files(root, prefix)
        print("ok 1 all files are installed")
        check_solo(infinity, scratch)
        print("ok 2 a job runs on a single node")
        check_lab(os.path.join(build, "cli", "infinity"), infinity, scratch)
        print("ok 3 a job runs on two lab nodes")
        if has_apps:
            check_apps(root, prefix, scratch)
        print("ok 4 the apps' desktop files are valid" + ("" if has_apps else " # SKIP they were not built"))
    finally:
        shutil.rmtree(scratch)


if __name__ == "__main__":
    main()
