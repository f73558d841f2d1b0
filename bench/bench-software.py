#!/usr/bin/env python3
"""Measures sending a job's software: the first run on bare hosts against rsync, the swarm, repeated
runs against installed software, and the memory of infinityd. Needs the packages lammps and rsync."""

import json
import os
import pathlib
import shutil
import sys
import time

sys.dont_write_bytecode = True
import lab_grid
import openssh
import rows
from lab_grid import SUBMITTER

LAMMPS = ["lmp", "-in", "/dev/null", "-log", "none"]
SWARM_HOSTS = 8
SWARM_MBIT = 200


def run_job(lab, *arguments):
    """Returns the seconds from `infinity run` until the end of staging, and until its exit."""
    begin = time.time()
    job = json.loads(lab.on(SUBMITTER, "env", "-C", lab.directory, lab.infinity, "run", "--quiet", "--json",
                            "--time-limit", "1m", *arguments))
    return next(step["end-unix"] for step in job["steps"] if step["step"] == "staging") / 1e6 - begin, time.time() - begin


def make_prefix(lab, n_files):
    """Returns a directory with as many files as a conda environment."""
    prefix = pathlib.Path(lab.directory, f"prefix-{n_files}")
    for number in range(n_files):
        path = prefix / "lib" / "site-packages" / f"package{number // 50}" / f"module{number}.py"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(os.urandom(2000).hex(), encoding="utf-8")
    return str(prefix)


def time_first_run(build_dir):
    """The grid is new, so the submitter has not hashed any file yet."""
    with lab_grid.LabGrid(build_dir, 2, bare=True) as lab, openssh.Servers(lab, [SUBMITTER]) as servers:
        host = lab.hosts[1]
        ours_s = run_job(lab, *LAMMPS)[0]
        files = lab.on(host, "sh", "-c", "find $INFINITY_HOME/software/entries/*/tree ! -type d -printf '%P\\n'")
        begin = time.monotonic()
        lab_grid.run([*lab.enter(host, "--net"), "rsync", "-a", "--files-from=-", "-e", f"ssh -F {servers.client_config}",
                      f"{lab.addresses[SUBMITTER]}:/", f"{lab.directory}/copy"], files)
        return ours_s, time.monotonic() - begin


def measure_first_run(build_dir, rounds):
    ours, theirs = zip(*(time_first_run(build_dir) for _ in range(rounds)))
    ours_s, theirs_s, ratio = rows.medians(list(zip(ours, theirs)))
    yield rows.Row("LAMMPS to a bare host; rsync -a", "s", ours_s, theirs_s, 1 / ratio, "<= 3", ours, theirs)


def measure_swarm(build_dir, _):
    with lab_grid.LabGrid(build_dir, 2 + SWARM_HOSTS, bare=True) as lab:
        run_job(lab, "--host", lab.hosts[-1], *LAMMPS)  # makes the submitter hash the files
        lab.on(lab.hosts[-1], lab.infinity, "cache", "clear")
        for host in lab.hosts:
            lab_grid.run([lab.infinity, "lab", "rate", "--name", lab.name, host, str(SWARM_MBIT)])
        one_s = run_job(lab, "--host", lab.hosts[-1], *LAMMPS)[0]
        all_s = run_job(lab, "--nodes", str(SWARM_HOSTS), "--exclude", lab.hosts[-1], *LAMMPS)[0]
        yield rows.Row(f"LAMMPS to {SWARM_HOSTS} bare hosts at {SWARM_MBIT} Mbit/s; to one", "s", all_s, one_s, all_s / one_s,
                       "<= 2.5")


def measure_repeated_run(build_dir, rounds):
    with lab_grid.LabGrid(build_dir, 2, bare=True) as bare, lab_grid.LabGrid(build_dir, 2, name=f"full-{os.getpid()}") as full:
        lammps = [shutil.which(LAMMPS[0]), *LAMMPS[1:]]
        for what, options, command in (("LAMMPS", [], lammps),
                                       ("10,000 files", ["--with", make_prefix(bare, 10000)], ["/bin/true"])):
            run_job(bare, *options, *command)
            extra = [run_job(bare, *options, *command)[1] - run_job(full, "--no-software", *command)[1] for _ in range(rounds)]
            yield rows.Row(f"repeated run with {what}: longer than with --no-software", "s", max(extra), None, None, "<= 1", extra)


def read_memory_mib(pid, field):
    status = pathlib.Path(f"/proc/{pid}/status").read_text(encoding="utf-8")
    return int(status.split(f"{field}:")[1].split()[0]) / 1024


def measure_memory(build_dir, _):
    with lab_grid.LabGrid(build_dir, 2, bare=True) as lab:
        pids = [lab.daemon_pid(host) for host in lab.hosts]
        idle = [read_memory_mib(pid, "VmRSS") for pid in pids]
        run_job(lab, "--with", make_prefix(lab, 30000), "/bin/true")
        for role, pid, idle_mib in zip(("submitter", "host"), pids, idle):
            yield rows.Row(f"30,000 files: peak memory of the {role} above idle", "MiB",
                           read_memory_mib(pid, "VmHWM") - idle_mib, None, None, "<= 100")


def main():
    parts = {"first-run": measure_first_run, "swarm": measure_swarm, "repeated-run": measure_repeated_run,
             "memory": measure_memory}
    parser = rows.parser(__doc__)
    parser.add_argument("--only", choices=parts, help="run only this part")
    options = parser.parse_args()
    openssh.ensure(False)
    if not shutil.which(LAMMPS[0]) or not shutil.which("rsync"):
        sys.exit("this benchmark needs the packages lammps and rsync")
    table = [row for name, measure in parts.items() if options.only in (None, name)
             for row in measure(os.path.abspath(options.build_dir), options.rounds)]
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
