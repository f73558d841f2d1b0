#!/usr/bin/python3
"""Measures how long infinityd blocks other clients while it lists ten thousand jobs, and how much
processor time the command and infinityd need together to list and to remove them.

A second connection reads a property in a loop, and its slowest response is the stall. The
jobs are copies of one real job, each with its own ID and name."""

import base64
import contextlib
import multiprocessing
import os
import pathlib
import resource
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time

import rows

from gi.repository import Gio, GLib

RUNS = 7
PATH = "/org/infinitygrid"
JOBS = "org.infinitygrid.Jobs1"


def infinity(build, home, *words):
    return subprocess.run([os.path.join(build, "cli", "infinity"), *words], check=True, text=True,
                          env=dict(os.environ, INFINITY_HOME=home), stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL).stdout


def multiply(home, n_jobs):
    """Duplicates the only job in the database. Its record starts with a header of two strings,
    its ID and its name."""
    with contextlib.closing(sqlite3.connect(os.path.join(home, "jobs.db"))) as db, db:
        row = db.execute("SELECT * FROM jobs").fetchone()
        columns = [column[1] for column in db.execute("PRAGMA table_info (jobs)")]
        job = dict(zip(columns, row))
        name = job["name"].encode()
        assert job["record"].count(name) >= 1
        *header, body = job["record"].split(b"\0", 2)
        for i in range(1, n_jobs):
            new_name = b"%0*d" % (len(name), i)
            new_id = i.to_bytes(16, "big")
            record = b"\0".join([*header, new_id + body[16:].replace(name, new_name, 1)])
            copy = dict(job, id=base64.b32encode(new_id).decode().rstrip("=").lower(),
                        name=new_name.decode(), record=record,
                        submitted_unix_us=job["submitted_unix_us"] - i)
            db.execute(f"INSERT INTO jobs VALUES ({','.join('?' * len(columns))})",
                       [copy[column] for column in columns])


def connect(home):
    flags = Gio.DBusConnectionFlags.AUTHENTICATION_CLIENT
    return Gio.DBusConnection.new_for_address_sync(f"unix:path={home}/bus", flags, None, None)


def call(connection, interface, method, arguments):
    return connection.call_sync(None, PATH, interface, method, arguments, None, 0, 60000, None)


def ping(home, ready, ends, worst_s):
    """Runs in a separate process, because GLib reads all of a process's D-Bus connections in one
    thread."""
    connection = connect(home)
    ready.set()
    while not ends.is_set():
        began = time.monotonic()
        call(connection, "org.freedesktop.DBus.Properties", "Get",
             GLib.Variant("(ss)", ("org.infinitygrid.Node1", "Version")))
        worst_s.value = max(worst_s.value, time.monotonic() - began)


def measure(home, work):
    """Returns the longest stall and the duration of `work`, in milliseconds."""
    context = multiprocessing.get_context("spawn")
    ready, ends, worst_s = context.Event(), context.Event(), context.Value("d", 0.0)
    pings = context.Process(target=ping, args=(home, ready, ends, worst_s))
    pings.start()
    ready.wait()
    began = time.monotonic()
    work()
    took_s = time.monotonic() - began
    ends.set()
    pings.join()
    return worst_s.value * 1000, took_s * 1000


def get_processor_time_s(daemon_pid):
    """Returns that of the daemon and of all commands so far."""
    fields = pathlib.Path(f"/proc/{daemon_pid}/stat").read_text().rpartition(")")[2].split()
    commands = resource.getrusage(resource.RUSAGE_CHILDREN)
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK") + commands.ru_utime + commands.ru_stime


def measure_command(build, home, daemon_pid, *words):
    """Returns the command's output, its processor time and its duration, in seconds."""
    used_s, began = get_processor_time_s(daemon_pid), time.monotonic()
    printed = infinity(build, home, *words)
    return printed, get_processor_time_s(daemon_pid) - used_s, time.monotonic() - began


def command_rows(build, home, daemon_pid, n_jobs):
    listings = [measure_command(build, home, daemon_pid, "jobs", "--all") for _ in range(RUNS)]
    assert all(printed.count("\n") == n_jobs + 1 for printed, _, _ in listings)
    yield rows.Row(f"processor time of jobs --all, {n_jobs} jobs, median", "s",
                   statistics.median(used_s for _, used_s, _ in listings), None, None, "<= 1")
    _, used_s, took_s = measure_command(build, home, daemon_pid, "job", "rm", "--older-than", "1s")
    assert infinity(build, home, "jobs", "--all", "--quiet") == ""
    yield rows.Row(f"processor time of job rm, {n_jobs} jobs", "s", used_s, None, None, "<= 10")
    yield rows.Row(f"duration of job rm, {n_jobs} jobs", "s", took_s, None, None, "<= 10")


def main():
    parser = rows.parser(__doc__)
    parser.add_argument("--jobs", type=int, default=10000)
    options = parser.parse_args()
    table = []
    with tempfile.TemporaryDirectory(prefix="inf-list-") as home:
        infinity(options.build_dir, home, "run", "--name", "a-job-of-many", "taskadd", "--generate", "10")
        infinity(options.build_dir, home, "daemon", "stop")
        multiply(home, options.jobs)
        infinity(options.build_dir, home, "daemon", "start")
        try:
            connection = connect(home)
            total, page = call(connection, JOBS, "ListRange", GLib.Variant("(suu)", ("", 0, 1000))).unpack()
            assert total == options.jobs and len({job["id"] for job in page}) == 1000
            calls = {
                "idle": lambda: time.sleep(0.2),
                "List": lambda: call(connection, JOBS, "List", GLib.Variant("(s)", ("",))),
                "List active": lambda: call(connection, JOBS, "List", GLib.Variant("(s)", ("active",))),
                "ListRange of the last 1000": lambda: call(
                    connection, JOBS, "ListRange",
                    GLib.Variant("(suu)", ("done", max(options.jobs - 1000, 0), 1000))),
                "ListRange of 100": lambda: call(connection, JOBS, "ListRange",
                                                 GLib.Variant("(suu)", ("", 5000, 100)))}
            for what, work in calls.items():
                found = [measure(home, work) for _ in range(RUNS)]
                stalls = [stall for stall, _ in found]
                print(f"{what}: {statistics.median(took for _, took in found):.1f} ms", file=sys.stderr)
                limit_ms = 150 if what in ("List", "ListRange of the last 1000") else 50
                table.append(rows.Row(f"stall during {what}, {options.jobs} jobs, median", "ms",
                                      statistics.median(stalls), None, None, f"<= {limit_ms}"))
            daemon_pid = connection.get_stream().get_socket().get_credentials().get_unix_pid()
            table += command_rows(options.build_dir, home, daemon_pid, options.jobs)
        finally:
            infinity(options.build_dir, home, "daemon", "stop")
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
