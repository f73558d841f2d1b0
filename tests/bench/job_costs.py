"""The parts of bench-files.py that measure what unchanged files cost a job.

Written bytes and processor time are those of all of a node's processes: the command, infinityd,
the sandboxes and the job. They include the cleanup after the job."""

import concurrent.futures
import contextlib
import multiprocessing
import os
import pathlib
import pwd
import statistics
import sys
import tempfile
import time

import rows
from lab_grid import SUBMITTER, LabGrid

HOST = "elm"
MIB = 1 << 20
N_TASKS, REFERENCE_MIB = 80, 300
UNCHANGED_MIB = 1050
OUTPUT_MIB = 1024
N_BYSTANDERS, BYSTANDER_BYTES = 20_000, 1000
HASH_TRUST_S = 3  # the hashes of files that have just changed are not cached
IDLE_SHARE, IDLE_TIMEOUT_S = 0.03, 120


def list_processes(lab, nodes):
    """Returns the fields of /proc/PID/stat after the name, by PID, for all processes of the nodes."""
    stats = {}
    for path in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            stats[int(path.name)] = (path / "stat").read_bytes().rpartition(b")")[2].split()
    pids = [lab.pids[node] for node in nodes]
    for parent in pids:
        pids += [pid for pid, fields in stats.items() if int(fields[1]) == parent]
    return {pid: stats[pid] for pid in pids}


def count_cpu_s(lab):
    """Includes children that have exited."""
    ticks = sum(int(field) for fields in list_processes(lab, lab.hosts).values() for field in fields[11:15])
    return ticks / os.sysconf("SC_CLK_TCK")


def count_written_mib(lab, nodes):
    """Includes children that have exited, and files that were deleted before they reached the disk."""
    reports = [pathlib.Path(f"/proc/{pid}/io").read_text("utf-8").split() for pid in list_processes(lab, nodes)]
    return sum(int(words[words.index("write_bytes:") + 1]) for words in reports) / MIB


def count_received_bytes(pid):
    with open(f"/proc/{pid}/net/dev", encoding="utf-8") as file:
        devices = [line.split(":") for line in file if ":" in line]
    return sum(int(counters.split()[0]) for name, counters in devices if name.strip() != "lo")


def await_idle(lab):
    for _ in range(IDLE_TIMEOUT_S):
        before_s = count_cpu_s(lab)
        time.sleep(1)
        if count_cpu_s(lab) - before_s < IDLE_SHARE:
            return
    sys.exit(f"the nodes are still busy {IDLE_TIMEOUT_S} s after the job")


def make_project(lab, name, script, sizes):
    """Returns a folder with job.sh and random files. `sizes` has their bytes by path."""
    folder = pathlib.Path(lab.directory, name)
    folder.mkdir()
    (folder / "job.sh").write_text(f"#!/bin/sh\n#SBATCH --nodes=1\n{script}\n", "utf-8")
    for path, size in sizes.items():
        (folder / path).parent.mkdir(exist_ok=True)
        with open(folder / path, "wb") as file:
            file.writelines(os.urandom(min(MIB, size - offset)) for offset in range(0, size, MIB))
    time.sleep(HASH_TRUST_S)
    return folder


def measure_job(lab, count, folder, *options):
    """Runs the folder's job, whose size would otherwise need a yes. Returns by how much `count()` has grown."""
    before = count()
    lab.on(SUBMITTER, "env", "-C", str(folder), lab.infinity, "run", "--input", ".", *options, "./job.sh")
    await_idle(lab)
    return count() - before


def check_counted(written_mib, input_mib):
    if written_mib < input_mib:
        sys.exit("the kernel does not count writes to this file system; set TMPDIR to a folder on a disk")


def reference(lab, _):
    folder = make_project(lab, "case", "test $(head -c 9 reference | wc -c) = 9", {"reference": REFERENCE_MIB * MIB})
    mib = measure_job(lab, lambda: count_written_mib(lab, [HOST]), folder, "--array", f"1-{N_TASKS}")
    check_counted(mib, REFERENCE_MIB)
    return rows.Row(f"{N_TASKS} tasks on four slots with a {REFERENCE_MIB} MiB reference: written on the host",
                    "MiB", mib, None, None, "<= 700")


def unchanged_input(lab, _):
    folder = make_project(lab, "case", f"test $(wc -c <data) = {UNCHANGED_MIB * MIB}", {"data": UNCHANGED_MIB * MIB})
    first, second = (measure_job(lab, lambda: count_written_mib(lab, lab.hosts), folder) for _ in range(2))
    check_counted(first, UNCHANGED_MIB)
    return rows.Row(f"a second job with an unchanged input of {UNCHANGED_MIB} MiB: written; the first job",
                    "MiB", second, first, None, "<= 100")


def own_output(lab, _):
    def count_mib():
        return count_received_bytes(lab.pids[HOST]) / MIB

    folder = make_project(lab, "case", f"test -e data || head -c {OUTPUT_MIB}M /dev/urandom >data", {})
    measure_job(lab, count_mib, folder)
    return rows.Row(f"a job after one that wrote {OUTPUT_MIB} MiB: sent to that host",
                    "MiB", measure_job(lab, count_mib, folder), None, None, "<= 50")


def many_files(lab, rounds):
    sizes = {f"{number // 200}/{number}.dat": BYSTANDER_BYTES for number in range(N_BYSTANDERS)}
    folders = make_project(lab, "full", "test -e 0/0.dat && echo hello", sizes), make_project(lab, "empty", "echo hello", {})
    pairs = [[measure_job(lab, lambda: count_cpu_s(lab), folder) for folder in folders] for _ in range(1 + rounds)]
    full, empty = zip(*pairs[1:])
    return rows.Row(f"a repeated small job beside {N_BYSTANDERS} files, processor time; an empty folder", "s",
                    statistics.mean(full), statistics.mean(empty), sum(full) / sum(empty), "<= 10", full, empty)


PARTS = {"reference": reference, "unchanged-input": unchanged_input, "own-output": own_output, "many-files": many_files}


def measure_in_child(part, build_dir, rounds):
    if os.geteuid() == 0:
        user = pwd.getpwnam(os.environ.get("SUDO_USER", "nobody"))
        os.initgroups(user.pw_name, user.pw_gid)
        os.setgid(user.pw_gid)
        os.setuid(user.pw_uid)
        os.chdir("/")
        os.environ.pop("XDG_RUNTIME_DIR", None)
        if not os.access(build_dir, os.X_OK):
            sys.exit(f"this benchmark runs as {user.pw_name}, who cannot read {build_dir}")
    with tempfile.TemporaryDirectory(prefix="infinity-bench-") as home:
        os.environ["HOME"] = home
        with LabGrid(build_dir, 2, policy=["--slots", "4"]) as lab:
            return part(lab, rounds)


def run_as_user(part, build_dir, rounds):
    """Runs a part as an ordinary user, because root's nodes prepare job folders differently."""
    with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context("fork")) as pool:
        return pool.submit(measure_in_child, part, build_dir, rounds).result()


def measure(part, build_dir, rounds):
    yield run_as_user(part, build_dir, rounds)
