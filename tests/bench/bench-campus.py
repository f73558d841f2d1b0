#!/usr/bin/env python3
"""Compares the cost of one node in a grid of 100 hosts with that in a grid of 25.

In each grid, the hosts join eight at a time, stay idle, and run an array with three tasks of 20 s
for each host. The large grid then runs an MPI job on 64 hosts, and another array during which a
tenth of the hosts lose power. CPU time is that of infinityd, averaged over all nodes."""

import collections
import concurrent.futures
import json
import os
import pathlib
import signal
import statistics
import subprocess
import sys
import time

import rows
from lab_grid import SUBMITTER, Lab, core_seconds

SMALL_GRID = 25
N_JOINING_AT_ONCE = 8
# Joining causes work that follows later, such as a second synchronization of the DHT.
JOIN_TAIL_S = 15
IDLE_AFTER_S = 120
IDLE_WINDOW_S = 30
TASKS_PER_HOST = 3
TASK_S = 20
MPI_HOSTS = 64
SAMPLE_INTERVAL_S = 4

Costs = collections.namedtuple("Costs", "join_s idle_ms_per_s array_s links")


def report(text):
    print(text, file=sys.stderr, flush=True)


class Campus(Lab):
    """A submitter and `n_hosts` hosts with one slot each."""

    def __init__(self, build_dir, n_hosts):
        super().__init__(build_dir, n_hosts + 1)
        self.workers = []
        self.daemons = {}

    def _prepare(self):
        self.workers = self.hosts[1:]
        self.add_arp_entries()
        self.on(SUBMITTER, self.infinity, "grid", "create", "campus", "--node-name", SUBMITTER)
        self.on(SUBMITTER, self.infinity, "host", "stop")

    def report(self, text):
        report(f"{len(self.workers)} hosts: {text}")

    def query(self, host, *arguments):
        return json.loads(self.on(host, self.infinity, *arguments, "--json"))

    def cpu_seconds(self):
        return statistics.mean(core_seconds(pid) for pid in self.daemons.values())

    def mean_links(self):
        return statistics.mean(self.count_links(host) for host in self.workers)

    def _join(self, host):
        token = self.on(SUBMITTER, self.infinity, "grid", "invite").split()[0]
        self.on(host, self.infinity, "host", "set", "--slots", "1")
        self.on(host, self.infinity, "grid", "join", token, "--node-name", host)

    def join_all(self):
        """Returns the CPU seconds of each node."""
        began = time.monotonic()
        pool = concurrent.futures.ThreadPoolExecutor(N_JOINING_AT_ONCE)
        try:
            list(pool.map(self._join, self.workers))
        finally:
            pool.shutdown(wait=False, cancel_futures=True)
        for host in self.hosts:
            while self.query(host, "status")["peers-alive"] < len(self.workers):
                time.sleep(1)
        took_s = time.monotonic() - began
        links = self.mean_links()
        self.daemons = {host: self.find_pid(host, "infinityd") for host in self.hosts}
        time.sleep(JOIN_TAIL_S)
        cpu_s = self.cpu_seconds()
        self.report(f"joined in {took_s:.0f} s, with {cpu_s:.2f} s of CPU time and {links:.0f} links each")
        return cpu_s

    def stay_idle(self):
        """Returns the milliseconds of CPU time per second of each node."""
        time.sleep(IDLE_AFTER_S - JOIN_TAIL_S)
        before_s = self.cpu_seconds()
        time.sleep(IDLE_WINDOW_S)
        rate = (self.cpu_seconds() - before_s) * 1000 / IDLE_WINDOW_S
        self.report(f"idle with {rate:.2f} ms/s and {self.mean_links():.0f} links each")
        return rate

    def start_job(self, name, *arguments):
        """Starts `infinity run` in a new folder of that name. Its output goes to NAME.out."""
        folder = pathlib.Path(self.directory, name)
        folder.mkdir()
        command = self.command(SUBMITTER, "env", "-C", str(folder), self.infinity, "run", "--name", name, *arguments)
        with open(f"{folder}.out", "w", encoding="utf-8") as output:
            return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output)

    def start_array(self, name):
        """Each task prints its row, and appends it to one table."""
        return self.start_job(name, "--array", f"1-{TASKS_PER_HOST * len(self.workers)}", "--time-limit", "10m",
                              "sh", "-c", f"sleep {TASK_S}; echo row {{}} | tee -a table.txt")

    def count_wrong_rows(self, name):
        """Returns how many of the array's rows are missing or repeated, in its output and its table."""
        expected = collections.Counter(f"row {i + 1}" for i in range(TASKS_PER_HOST * len(self.workers)))
        n_wrong = 0
        for path in (pathlib.Path(self.directory, f"{name}.out"), pathlib.Path(self.directory, name, "table.txt")):
            found = collections.Counter(path.read_text("utf-8").splitlines() if path.exists() else ())
            n_wrong += (found - expected).total() + (expected - found).total()
        return n_wrong

    def run_array(self):
        """Returns the CPU seconds of each node, and the mean of the hosts' highest numbers of links."""
        began = time.monotonic()
        before_s = self.cpu_seconds()
        submitter_before_s = core_seconds(self.daemons[SUBMITTER])
        most_links = dict.fromkeys(self.workers, 0)
        array = self.start_array("sweep")
        while array.poll() is None:
            most_links = {host: max(most, self.count_links(host)) for host, most in most_links.items()}
            time.sleep(SAMPLE_INTERVAL_S)
        cpu_s = self.cpu_seconds() - before_s
        if array.returncode != 0 or self.count_wrong_rows("sweep") > 0:
            sys.exit(f"the array ended with status {array.returncode} and {self.count_wrong_rows('sweep')} wrong rows")
        links = statistics.mean(most_links.values())
        self.report(f"ran the array in {time.monotonic() - began:.0f} s, with {cpu_s:.2f} s of CPU time each, and "
                    f"{core_seconds(self.daemons[SUBMITTER]) - submitter_before_s:.1f} s on the submitter; "
                    f"{links:.0f} links each, and at most {max(most_links.values())}; {self.count_repeats('sweep')} repeats")
        return cpu_s, links

    def measure(self):
        return Costs(self.join_all(), self.stay_idle(), *self.run_array())

    def run_mpi_job(self, build_dir):
        """Returns on how many hosts the job succeeded."""
        began = time.monotonic()
        program = os.path.join(os.path.abspath(build_dir), "tests", "bench", "trivial-mpi")
        if self.start_job("mpi", "-n", str(MPI_HOSTS), program).wait() != 0:
            return 0
        self.report(f"ran the MPI job in {time.monotonic() - began:.0f} s")
        return len(self.query(SUBMITTER, "job", "show", "mpi")["hosts"])

    def run_array_with_outage(self):
        """Returns the number of wrong rows, or None if the array failed."""
        began = time.monotonic()
        victims = self.workers[::10]
        array = self.start_array("outage")
        # By then, the hosts have saved results and are running further tasks.
        while array.poll() is None and self.count_tasks("outage", "done") < len(self.workers):
            time.sleep(SAMPLE_INTERVAL_S)
        running = [task for task in self.query(SUBMITTER, "job", "tasks", "outage")
                   if task["state"] == "running" and task["host"] in victims]
        if not running:
            sys.exit("no task runs on the hosts that are to lose power")
        for host in victims:
            self.control("kill", host)
        if array.wait() != 0:
            return None
        self.report(f"lost {len(victims)} hosts with {len(running)} running tasks, "
                    f"and ran the array in {time.monotonic() - began:.0f} s, with {self.count_repeats('outage')} repeats")
        return self.count_wrong_rows("outage")

    def count_repeats(self, name):
        """Returns how many tasks were interrupted or ran twice."""
        return self.query(SUBMITTER, "job", "show", name)["array"]["discarded"]

    def count_tasks(self, name, state):
        return sum(job["array"][state] for job in self.query(SUBMITTER, "jobs") if job["name"] == f"{name}-1")


def compare(n_hosts, large, small):
    figures = [("CPU time of each node to join", "s", "join_s", "<= 5"),
               ("CPU time of each node for an array", "s", "array_s", "<= 2"),
               ("CPU time of each idle node", "ms/s", "idle_ms_per_s", "<= 2"),
               ("links of a host during the array, mean of the peaks", "links", "links", "<= 2")]
    return [rows.Row(f"{what}, {n_hosts} hosts; {SMALL_GRID} hosts", unit, getattr(large, field),
                     getattr(small, field), getattr(large, field) / getattr(small, field), limit)
            for what, unit, field, limit in figures]


def main():
    parser = rows.parser(__doc__)
    parser.add_argument("--hosts", type=int, default=100, help="size of the large grid (default: 100)")
    parser.add_argument("--deadline", type=int, default=1500, help="give up after this many seconds (default: 1500)")
    options = parser.parse_args()
    if options.hosts < MPI_HOSTS:
        parser.error(f"--hosts must be at least {MPI_HOSTS}")
    signal.signal(signal.SIGALRM, lambda *_: sys.exit(f"gave up after {options.deadline} s"))
    signal.alarm(options.deadline)
    # All daemons share the machine's cores with the jobs, which would starve at idle priority.
    os.environ["INFINITY_NORMAL_PRIORITY"] = "1"
    with Campus(options.build_dir, SMALL_GRID) as campus:
        small = campus.measure()
    with Campus(options.build_dir, options.hosts) as campus:
        table = compare(options.hosts, campus.measure(), small)
        table.append(rows.Row("hosts of one MPI job", "hosts", campus.run_mpi_job(options.build_dir), None, None,
                              f">= {MPI_HOSTS}"))
        table.append(rows.Row("missing or repeated rows after a tenth of the hosts lose power", "rows",
                              campus.run_array_with_outage(), None, None, "<= 0"))
        signal.alarm(0)
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
