#!/usr/bin/python3
"""Measures how long infinityd blocks other clients while it lists ten thousand jobs, and how much
processor time the command and infinityd need together to list and to remove them.

A second connection reads a property in a loop, and its slowest response is the stall. The
jobs are copies of one real job, each with its own ID and name.

It also measures commands whose cost must not depend on the number of a job's outputs, and the
memory for listing a million tasks."""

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

import large_jobs
import references
import rows

from gi.repository import Gio, GLib

RUNS = 7
FEW_OUTPUTS = 10
N_DOWNLOADS = 20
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


def measure_after_outputs(build, n_outputs):
    """Returns the costs of each command, on a node whose first job has n_outputs."""
    with large_jobs.start_node(build) as node:
        # Overwritten files are also listed in the job's notices.
        node.write_outputs("many", n_outputs, overwrites=True)
        other = node.add_project("other")
        # Memory that the job has left would hide what the commands need.
        node.restart()
        get = node.open_web()

        def download():
            for i in range(N_DOWNLOADS):
                assert int(get(f"/api/results/many-1/output?name=out-{i % FEW_OUTPUTS}.txt")) == i % FEW_OUTPUTS
            return 0, 0

        def run_other_job():
            # A new input of this size is looked up in the newest results.
            (other / "input.dat").write_bytes(os.urandom(100_000))
            return node.measure_command("run", "./write", "1", "input.dat", project="other")

        commands = {f"{N_DOWNLOADS} HTTP downloads": lambda: node.measure(download),
                    "job show": lambda: node.measure_command("job", "show", "many-1"),
                    "an unrelated job": run_other_job}
        return {what: [command() for _ in range(RUNS)] for what, command in commands.items()}


def output_rows(options):
    few = measure_after_outputs(options.build_dir, FEW_OUTPUTS)
    for n_outputs in options.outputs:
        for what, costs in measure_after_outputs(options.build_dir, n_outputs).items():
            label = f"{what}, {n_outputs} outputs; {FEW_OUTPUTS} outputs"
            ours, reference = (1000 * statistics.median(cost.cpu_s for cost in side) for side in (costs, few[what]))
            yield rows.Row(f"processor time of {label}", "ms", ours, reference, ours / reference, "<= 2")
            ours, reference = (max(cost.client_mib + cost.daemon_mib for cost in side) for side in (costs, few[what]))
            yield rows.Row(f"additional memory of {label}", "MiB", ours - reference, None, None, "<= 5")


class LineCounter:
    def __init__(self):
        self.began = time.monotonic()
        self.first_s = None
        self.n_answers = 0

    def add(self, line):
        if self.first_s is None:
            self.first_s = time.monotonic() - self.began
        self.n_answers += b"power = " in line


def task_rows(options):
    with large_jobs.start_node(options.build_dir) as node:
        node.add_finished_array("sweep", options.tasks)
        for form in ([], ["--json"], ["--csv"]):
            node.restart()
            lines = LineCounter()
            cost = node.measure_command("job", "tasks", "sweep-1", *form, on_line=lines.add)
            assert lines.n_answers == options.tasks
            label = " ".join(["job tasks", *form]) + f", {options.tasks} tasks"
            print(f"{label}: {cost}", file=sys.stderr)
            if form == ["--csv"]:
                # Its columns depend on all rows.
                yield rows.Row(f"peak memory of {label}, client and infinityd", "MiB",
                               cost.client_mib + cost.daemon_mib, None, None, "<= 600")
                continue
            yield rows.Row(f"time to the first line of {label}", "s", lines.first_s, None, None, "<= 1")
            yield rows.Row(f"peak memory of {label}, client", "MiB", cost.client_mib, None, None, "<= 40")
            yield rows.Row(f"peak memory of {label}, growth of infinityd", "MiB", cost.daemon_mib, None, None, "<= 40")


def job_rows(options):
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
    return table


def main():
    parts = {"jobs": job_rows, "outputs": output_rows, "tasks": task_rows}
    parser = rows.parser(__doc__)
    parser.add_argument("--jobs", type=int, default=10000)
    parser.add_argument("--outputs", type=int, nargs="+", default=[20_000, 50_000])
    parser.add_argument("--tasks", type=int, default=1_000_000, help="a multiple of 100")
    parser.add_argument("--only", choices=parts, help="measure only this part")
    parser.add_argument("--install", action="store_true", help="install GNU time if missing")
    options = parser.parse_args()
    references.require(options.install, "time")
    chosen = [parts[options.only]] if options.only else parts.values()
    return rows.finish([row for part in chosen for row in part(options)], options.json)


if __name__ == "__main__":
    sys.exit(main())
