#!/usr/bin/env python3
"""Measures what a standby costs: the delay of `submit` and of a job's start, the traffic for a
short job, and the traffic, memory and disk space for 500 waiting jobs of one Python project."""

import importlib.util
import json
import os
import pathlib
import shutil
import statistics
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any

import rows
from lab_grid import HOME, SUBMITTER, LabGrid, core_seconds, run

N_SAMPLES = 10
N_SHORT_JOBS = 3
N_WAITING = 100
N_PROJECT_JOBS = 500
IDLE_WINDOW_S = 15
TIMEOUT_S = 300
MIB = 1 << 20
SETTINGS = ("auto", "none")

# Commands are timed inside the host, to exclude the cost of entering it. The job prints its start.
TIMED = f"""for _ in $(seq {N_SAMPLES}); do
  began=$EPOCHREALTIME; job=$(infinity submit -q date +%s.%N); ended=$EPOCHREALTIME
  sleep 0.3; infinity job wait $job >/dev/null
  echo $began $ended $(infinity job log $job)
done"""
# Importing Meson would raise the question about the system folders that its modules name.
PROGRAM = """import ast, pathlib, sys
paths = sorted(pathlib.Path().rglob("*.py"))
print(len(ast.parse(paths[int(sys.argv[1]) % len(paths)].read_bytes()).body))
"""


def wait_until(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"timed out waiting until {what}")
        time.sleep(0.2)


class StandbyGrid(LabGrid):
    """oak submits from `directory`. The hosts have no Python, so it has to be sent."""

    def __init__(self, build_dir: str) -> None:
        super().__init__(build_dir, 4, policy=["--slots", "2"], bare=True)

    def type(self, line: str, node: str = SUBMITTER) -> str:
        return self.on(node, "env", "LC_ALL=C.UTF-8", "bash", "-ec", f'PATH=${{0%/*}}:/usr/bin; cd "$1"; {line}',
                       self.infinity, self.directory)

    def query(self, arguments: str, node: str = SUBMITTER) -> Any:
        return json.loads(self.type(f"infinity {arguments} --json", node))

    def choose(self, setting: str) -> None:
        self.type(f"infinity host set --standby {setting}")

    def await_state(self, *states: str) -> None:
        wait_until(lambda: self.query("status")["standby"]["state"] in states, f"the standby's state is {states[0]}")

    def pause(self, *hosts: str) -> None:
        for host in hosts:
            self.type("infinity host pause", host)
        self.await_agreement()

    def list_held(self, host: str) -> list[dict[str, Any]]:
        return self.query("host show", host)["held-jobs"]

    def await_none_held(self) -> None:
        wait_until(lambda: not any(map(self.list_held, self.hosts[1:])), "the copy is deleted")

    def count_received_bytes(self, host: str) -> int:
        lines = pathlib.Path(f"/proc/{self.pids[host]}/net/dev").read_text("ascii").splitlines()
        return next(int(line.split()[1]) for line in lines if line.split()[0] == "eth0:")

    def read_memory_mib(self, host: str, field: str = "VmRSS") -> float:
        lines = pathlib.Path(f"/proc/{self.daemon_pid(host)}/status").read_text("ascii").splitlines()
        return next(int(line.split()[1]) for line in lines if line.startswith(f"{field}:")) / 1024

    def read_disk_mib(self, host: str) -> float:
        # `du` fails if a file disappears during its scan.
        return int(self.type(f"du -sk {HOME}/infinity 2>/dev/null || true", host).split()[0]) / 1024

    def measure_cpu_percent(self, *hosts: str) -> list[float]:
        pids = [self.daemon_pid(host) for host in hosts]
        before = [core_seconds(pid) for pid in pids]
        time.sleep(IDLE_WINDOW_S)
        return [100 * (core_seconds(pid) - earlier) / IDLE_WINDOW_S for pid, earlier in zip(pids, before, strict=True)]


def figure(what: str, unit: str, value: float, limit: str) -> rows.Row:
    return rows.Row(what, unit, value, None, None, limit)


def note(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def measure_short_job(grid: StandbyGrid) -> Iterator[rows.Row]:
    """The job runs on elm, so that ash and fir receive only what the grid sends without a job."""
    others = ("ash", "fir")
    grid.pause(*others)
    grid.type("mkdir short; head -c 4M /dev/urandom >short/input; cd short; infinity run -q sh -c 'wc -c input'")
    received: dict[str, list[float]] = {setting: [] for setting in SETTINGS}
    n_held = 0
    for setting in SETTINGS * N_SHORT_JOBS:
        grid.choose(setting)
        before = sum(map(grid.count_received_bytes, others))
        deadline = time.monotonic() + 12
        job = grid.type("cd short; infinity submit -q sh -c 'wc -c input; sleep 8'").strip()
        while time.monotonic() < deadline:
            n_held = max(n_held, sum(len(grid.list_held(host)) for host in grid.hosts[1:]))
            time.sleep(0.5)
        received[setting].append((sum(map(grid.count_received_bytes, others)) - before) / 1000)
        grid.type(f"infinity job wait {job}")
    n_leases = sum("standby" in json.dumps(row) for node in grid.hosts for row in grid.query("credits history", node))
    own, plain = received["auto"], received["none"]
    ours, theirs = statistics.median(own), statistics.median(plain)
    yield figure("8 s job: copies held", "copies", n_held, "<= 0")
    yield figure("8 s job: standby leases", "leases", n_leases, "<= 0")
    yield rows.Row("8 s job: traffic to the other hosts; no standby", "kB", ours, theirs, ours / theirs, "<= 1.5", own, plain)


def time_jobs_ms(grid: StandbyGrid, setting: str, has_queue: bool) -> list[float]:
    """Returns the median times until `submit` returns, and until the program starts."""
    grid.choose(setting)
    if setting == "auto" and has_queue:
        grid.await_state("ready")
    else:
        grid.await_none_held()
    samples = [list(map(float, line.split())) for line in grid.type(f"cd timed; {TIMED}").splitlines()]
    return [1000 * statistics.median(sample[column] - sample[0] for sample in samples) for column in (1, 2)]


def compare_delays(grid: StandbyGrid, rounds: int, n_waiting: int) -> Iterator[rows.Row]:
    """The waiting jobs exclude elm, the only host that is not paused."""
    grid.type(f"mkdir -p timed; cd timed; for i in $(seq {n_waiting}); do infinity submit -q --exclude elm echo $i; done;"
              "infinity run -q date")
    pairs = [[time_jobs_ms(grid, setting, n_waiting > 0) for setting in SETTINGS] for _ in range(rounds)]
    for column, what in enumerate(("submit", "start of a job")):
        own, plain = ([pair[side][column] for pair in pairs] for side in (0, 1))
        theirs, ours, ratio = rows.medians(list(zip(plain, own, strict=True)))
        yield rows.Row(f"{what}, {n_waiting} waiting jobs; no standby", "ms", ours, theirs, ratio, "<= 1.1", own, plain)


def measure_delays(grid: StandbyGrid, rounds: int) -> Iterator[rows.Row]:
    grid.pause("ash", "fir")
    for n_waiting in (0, N_WAITING):
        yield from compare_delays(grid, rounds, n_waiting)


def make_project(grid: StandbyGrid) -> None:
    """Meson is a Python program of a few hundred files that every developer has."""
    spec = importlib.util.find_spec("mesonbuild")
    if not spec or not spec.origin:
        sys.exit("cannot find Meson's Python package, mesonbuild")
    project = pathlib.Path(grid.directory, "project")
    shutil.copytree(pathlib.Path(spec.origin).parent, project / "mesonbuild", ignore=shutil.ignore_patterns("__pycache__"))
    (project / "main.py").write_text(PROGRAM, "ascii")
    run(["git", "init", "-q", str(project)])
    run(["git", "-C", str(project), "add", "."])
    sizes = [path.stat().st_size for path in project.glob("mesonbuild/**/*") if path.is_file()]
    note(f"project: {len(sizes)} files, {sum(sizes) / MIB:.1f} MiB")


def copy_project_jobs(grid: StandbyGrid, standby: str, n_jobs: int) -> tuple[float, float]:
    """Returns the MiB that the standby has received, and the seconds from the last `submit` to "ready"."""
    grid.choose(standby)
    before = grid.count_received_bytes(standby)
    began = time.monotonic()
    grid.type(f"cd project; for i in $(seq {n_jobs}); do infinity submit -q --name sweep python3 -B main.py $i; done")
    submitted = time.monotonic()
    grid.await_state("ready")
    ready_s = time.monotonic() - submitted
    received_mib = (grid.count_received_bytes(standby) - before) / MIB
    wait_until(lambda: [held["jobs"] for held in grid.list_held(standby)] == [n_jobs], "the standby lists the jobs")
    note(f"{n_jobs} jobs: submitted in {submitted - began:.1f} s, ready {ready_s:.1f} s later; {received_mib:.1f} MiB "
         f"received, {grid.list_held(standby)[0]['size-bytes'] / MIB:.1f} MiB held")
    return received_mib, ready_s


def measure_project(grid: StandbyGrid) -> Iterator[rows.Row]:
    """The reference is a copy of one job on ash, which has each file of the project and its software once."""
    make_project(grid)
    grid.pause(*grid.hosts[1:])
    files_mib = -grid.read_disk_mib("ash")
    once_mib, _ = copy_project_jobs(grid, "ash", 1)
    files_mib += grid.read_disk_mib("ash")
    note(f"the files take {files_mib:.1f} MiB on disk")
    grid.type("infinity job cancel sweep-1")
    grid.await_none_held()
    memory_mib, disk_mib = grid.read_memory_mib("elm"), grid.read_disk_mib("elm") + files_mib

    def measure_growth(phase: str, field: str) -> Iterator[rows.Row]:
        yield figure(f"{phase}: the standby's extra memory", "MiB", grid.read_memory_mib("elm", field) - memory_mib, "<= 100")
        yield figure(f"{phase}: its disk space beyond the files", "MiB", grid.read_disk_mib("elm") - disk_mib, "<= 100")

    received_mib, ready_s = copy_project_jobs(grid, "elm", N_PROJECT_JOBS)
    yield rows.Row(f"{N_PROJECT_JOBS} jobs: bytes sent to the standby; for one job", "MiB", received_mib, once_mib,
                   received_mib / once_mib, "<= 1.5")
    yield figure("from the last submit until ready", "s", ready_s, "<= 30")
    submitter_percent, standby_percent = grid.measure_cpu_percent(SUBMITTER, "elm")
    yield figure("holding: the submitter's CPU use", "% of a core", submitter_percent, "<= 5")
    yield figure("holding: the standby's CPU use", "% of a core", standby_percent, "<= 1")
    yield from measure_growth("holding", "VmRSS")

    grid.type("infinity daemon stop")
    wait_until(lambda: grid.list_held("elm")[0]["acting"], "the standby has taken over")
    time.sleep(5)  # to load the queue
    yield figure("acting: the standby's CPU use", "% of a core", grid.measure_cpu_percent("elm")[0], "<= 5")
    yield from measure_growth("acting", "VmRSS")
    grid.type("infinity host resume", "fir")
    wait_until(lambda: len(grid.query("host history", "fir")) >= 20, "the standby has run 20 jobs")
    yield from measure_growth("after 20 jobs, at the peak", "VmHWM")


def main() -> int:
    parser = rows.parser(__doc__)
    parser.add_argument("--only", choices=("short", "delays", "project"), help="run only one part (default: all)")
    options = parser.parse_args()
    os.environ.pop("INFINITY_NO_STANDBY", None)
    parts = {"short": measure_short_job, "delays": lambda grid: measure_delays(grid, options.rounds),
             "project": measure_project}
    table: list[rows.Row] = []
    for name in [options.only] if options.only else parts:
        with StandbyGrid(options.build_dir) as grid:
            table += parts[name](grid)
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
