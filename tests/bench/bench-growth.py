#!/usr/bin/python3
"""Runs every command, D-Bus method and HTTP route that takes or lists something, at a usual size and
at ten times that. Measures the processor time and peak memory of the command and of infinityd.

Ten times the work may cost twelve times as much, and an answer of constant size twice as much. The
cases are in growth_cases.py. Each group of them gets two new grids, one for each size."""

import argparse
import concurrent.futures
import contextlib
import dataclasses
import os
import pathlib
import subprocess
import sys
import time
from collections.abc import Iterator

import growth_coverage
import references
import rows
from growth_cases import FACTOR, GROUPS, Case, Group
from lab_grid import LabGrid, core_seconds

CASE_TIMEOUT_S = 60
IDLE_WINDOW_S = 0.04
IDLE_CORE_S = 0.002
# Smaller costs are lost in the noise, so a ratio's denominator is at least this.
FLOOR_MS = 3
FLOOR_MIB = 4
NOISE_FACTOR = 3
SHELL_FUNCTIONS = pathlib.Path(__file__).resolve().with_name("growth-functions.sh")


class CaseError(Exception):
    pass


class CaseTimeoutError(CaseError):
    """The daemons may still be working, so the group cannot continue."""


@dataclasses.dataclass
class Cost:
    """The daemons' memory is their rise above the level at the start of the case."""

    client_ms: float
    client_mib: float
    daemon_ms: float
    daemon_mib: float

    def merge(self, later: "Cost") -> "Cost":
        """Noise only adds time. A later run reuses the daemons' memory, so the first one counts."""
        return dataclasses.replace(self, client_ms=min(self.client_ms, later.client_ms),
                                   daemon_ms=min(self.daemon_ms, later.daemon_ms))


def read_memory_mib(pid: int, field: str) -> float:
    lines = pathlib.Path(f"/proc/{pid}/status").read_text("ascii").splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(f"{field}:")) / 1024


class GrowthGrid(LabGrid):
    """A grid for one size of a group. Only the daemons of the first two nodes are measured."""

    def __init__(self, build_dir: str, group: Group, size: int) -> None:
        super().__init__(build_dir, size if group.sizes_grid else 2, name=f"bench-{os.getpid()}-{size}",
                         policy=["--slots", "2", "--managed", "yes", "--offers", "true,sleep,wc"])
        self.size = size
        self._daemons: list[int] = []

    def type(self, case: Case) -> list[float]:
        """Returns the peak memory in KiB, the user time and the system time of each `infinity` command."""
        report = pathlib.Path(self.directory, "report")
        report.write_text("", "ascii")
        command = self.command(case.node, "env", f"N={self.size}", f"INFINITY={self.infinity}", f"SHARED={self.directory}",
                               "bash", "-ec", f'. "$0"\n{case.line}', str(SHELL_FUNCTIONS))
        try:
            done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                                  text=True, timeout=CASE_TIMEOUT_S, check=False)
        except subprocess.TimeoutExpired:
            raise CaseTimeoutError(f"with N={self.size}, timed out after {CASE_TIMEOUT_S} s") from None
        if done.returncode != 0:
            raise CaseError(f"with N={self.size}, exit status {done.returncode}:\n{done.stderr[-2000:]}")
        return [float(word) for word in report.read_text("ascii").split()]

    def await_idle(self) -> float:
        """Waits for the work that the daemons have deferred. Returns their processor time."""
        if not self._daemons or not all(os.path.exists(f"/proc/{pid}/exe") for pid in self._daemons):
            self._daemons = [self.daemon_pid(host) for host in self.hosts[:2]]
        used_s = sum(map(core_seconds, self._daemons))
        deadline = time.monotonic() + CASE_TIMEOUT_S
        while time.monotonic() < deadline:
            time.sleep(IDLE_WINDOW_S)
            before_s, used_s = used_s, sum(map(core_seconds, self._daemons))
            if used_s - before_s < IDLE_CORE_S:
                return used_s
        raise CaseTimeoutError(f"with N={self.size}, the daemons are still busy after {CASE_TIMEOUT_S} s")

    def measure(self, case: Case) -> Cost:
        before_s = self.await_idle()
        for pid in self._daemons:
            # This resets VmHWM; see proc(5).
            pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5", "ascii")
        before_mib = sum(read_memory_mib(pid, "VmRSS") for pid in self._daemons)
        report = self.type(case)
        daemon_s = self.await_idle() - before_s
        peak_mib = sum(read_memory_mib(pid, "VmHWM") for pid in self._daemons)
        return Cost(client_ms=1000 * (sum(report[1::3]) + sum(report[2::3])), client_mib=max(report[::3], default=0) / 1024,
                    daemon_ms=1000 * daemon_s, daemon_mib=max(peak_mib - before_mib, 0))


def compare(name: str, case: Case, usual: Cost, large: Cost) -> list[rows.Row]:
    def row(what: str, unit: str, ours: float, reference: float, floor: float) -> rows.Row:
        return rows.Row(f"{name}: {case.label}: {what}", unit, ours, reference, ours / max(reference, floor), f"<= {case.limit}")

    client = [row("client time", "ms", large.client_ms, usual.client_ms, FLOOR_MS),
              row("client memory", "MiB", large.client_mib, usual.client_mib, FLOOR_MIB)]
    daemon = [row("daemon time", "ms", large.daemon_ms, usual.daemon_ms, FLOOR_MS),
              row("daemon memory", "MiB", large.daemon_mib, usual.daemon_mib, FLOOR_MIB)]
    return client + daemon if usual.client_mib else daemon


def measure_case(name: str, case: Case, grids: list[GrowthGrid], rounds: int) -> list[rows.Row]:
    """Repeats a case that misses a limit on time by less than NOISE_FACTOR, unless it changes the node."""
    costs = [grid.measure(case) for grid in grids]
    for _ in range(rounds - 1 if case.is_repeatable else 0):
        worst = max(row.ratio or 0 for row in compare(name, case, *costs) if row.unit == "ms")
        if not case.limit < worst < NOISE_FACTOR * case.limit:
            break
        costs = [cost.merge(grid.measure(case)) for cost, grid in zip(costs, grids, strict=True)]
    return compare(name, case, *costs)


def measure_group(name: str, options: argparse.Namespace) -> Iterator[rows.Row]:
    group = GROUPS[name]
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor() as pool:
        grids = [stack.enter_context(GrowthGrid(options.build_dir, group, size)) for size in (group.size, FACTOR * group.size)]
        for case in group.cases:
            if options.verbose:
                print(time.strftime("%T"), case.label, file=sys.stderr)
            try:
                if case.limit:
                    yield from measure_case(name, case, grids, options.rounds)
                else:
                    list(pool.map(GrowthGrid.type, grids, [case, case]))
            except CaseError as error:
                print(f"{case.line}: {error}", file=sys.stderr)
                yield rows.Row(f"{name}: {case.label}", "ms", None, None, None, f"<= {case.limit}", reference_note="failed")
                if not case.limit or isinstance(error, CaseTimeoutError):
                    return


def main() -> int:
    parser = rows.parser(__doc__, rounds=3)
    parser.add_argument("--install", action="store_true", help="install curl and GNU time if missing")
    parser.add_argument("--verbose", action="store_true", help="print each case when it starts")
    parser.add_argument("groups", nargs="*", metavar="GROUP", help=f"one of {', '.join(GROUPS)} (default: all)")
    options = parser.parse_args()
    if not set(options.groups) <= set(GROUPS):
        parser.error(f"no such group; choose from {', '.join(GROUPS)}")
    growth_coverage.check()
    references.require(options.install, "curl", "time")
    table: list[rows.Row] = []
    for name in options.groups or GROUPS:
        began = time.monotonic()
        table += measure_group(name, options)
        group = GROUPS[name]
        print(f"{name}: {group.size:,} and {FACTOR * group.size:,} {group.unit}, {time.monotonic() - began:.0f} s", file=sys.stderr)
    return rows.finish(sorted(table, key=lambda row: not row.holds), options.json)


if __name__ == "__main__":
    sys.exit(main())
