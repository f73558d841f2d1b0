#!/usr/bin/env python3
"""Compares a job's shared folder with sshfs, and staged inputs with the host's local disk. Both
file systems are measured over the encrypted job network and over a plain socket."""

import collections
import os
import shutil
import subprocess
import sys

import folder_work
import references
import rows
from lab_grid import SUBMITTER, LabGrid, run

# Caching is off, because hosts would otherwise not see each other's changes.
SSHFS_OPTIONS = "directport=2222,direct_io,sshfs_sync,dir_cache=no,attr_timeout=0,entry_timeout=0"
SIDES = ("job", "sshfs-job", "bare", "sshfs")
DISTANT_MIB = 32


class Sides:
    """Gives ash access to elm's job directory, in a job and at /tmp/SIDE. All processes stop
    with the lab."""

    def __init__(self, lab, build_dir, divisor):
        self.divisor = divisor
        self.lab = lab
        self.work = shutil.copy(folder_work.__file__, lab.directory)
        self.on(SUBMITTER, "write", "/tmp/input")
        self.job = self.start(SUBMITTER, "env", "-C", "/", lab.infinity, "run", "-q", "--host", "elm,ash",
                              "--input", "/tmp/input=input", self.work, "rank")
        self.job.stdout.readline()
        # The job folder is an overlay, which only the sandbox's helper has mounted.
        find_dir = "echo /proc/$(pgrep -P $(pgrep -o -x infinity-sandbo))/root/tmp/job/job"
        self.dirs = {host: lab.on(host, "sh", "-c", find_dir).strip() for host in ("elm", "ash")}

        program = os.path.join(os.path.abspath(build_dir), "grid", "infinity-folder")
        lab.on("ash", "mkdir", "/tmp/bare", "/tmp/sshfs", "/tmp/sshfs-job")
        self.start("elm", "env", "-C", self.dirs["elm"], self.work, "serve", "7847", program, "server")
        self.start("ash", self.work, "mount", "/tmp/bare", program, "client", lab.addresses["elm"])
        in_job_network = ["sh", "-c", 'exec nsenter --net --target "$(pgrep -o -x bwrap)" "$@"', "sh"]
        for side, enter, address in ("sshfs", [], lab.addresses["elm"]), ("sshfs-job", in_job_network, "10.77.0.2"):
            self.start("elm", *enter, self.work, "serve", "2222", "/usr/lib/openssh/sftp-server")
            lab.on("ash", *enter, "sshfs", "-o", SSHFS_OPTIONS, f"{address}:{self.dirs['elm']}", f"/tmp/{side}")

    def start(self, host, *command):
        process = subprocess.Popen(self.lab.command(host, *command), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                   stderr=subprocess.STDOUT, text=True)
        line = process.stdout.readline()
        if line != "ready\n":
            sys.exit(f"{' '.join(command)}: {line}")
        return process

    def on(self, host, work, path):
        return float(self.lab.on(host, self.work, work, path, str(self.divisor)))

    def in_job(self, work, name, rank=1):
        # If the node runs as root, the job runs as another user and cannot remove root's files.
        self.lab.on("elm", "env", "-C", self.dirs["elm"], "sh", "-ec",
                    f"ln -s '{work} {name} {self.divisor}' next; chown -h --reference . next; mv next order-{rank}")
        return float(self.job.stdout.readline())

    def seconds(self, side, work, name):
        return self.in_job(work, name) if side == "job" else self.on("ash", work, f"/tmp/{side}/{name}")

    def remove(self, name):
        self.lab.on("elm", "rm", f"{self.dirs['elm']}/{name}")


def measure_round(sides, number, times):
    times["rank 0", "write"].append(sides.in_job("write", "large", rank=0))
    for side in SIDES:
        times[side, "read"].append(sides.seconds(side, "read", "large"))
    sides.remove("large")
    for side in SIDES:
        times[side, "write"].append(sides.seconds(side, "write", "large"))
        sides.remove("large")
        for work in "make", "ls":
            times[side, work].append(sides.seconds(side, work, f"{side}-{number}"))

    copy = f"{sides.dirs['ash']}/input"
    # Do a warm-up read, because a disk's own cache would favor the second reader.
    for work in "uncache", "read", "uncache":
        sides.on("ash", work, copy)
    times["disk", "cold"].append(sides.on("ash", "read", copy))
    for work in "warm", "again":
        times["disk", work].append(sides.on("ash", "read", copy))
    sides.on("ash", "uncache", copy)
    for work in "cold", "warm", "again":
        if work != "again":
            sides.in_job("uncache", "input")
        times["job", work].append(sides.in_job("read", "input"))


def measure_distant(sides, n_rounds, times):
    sides.divisor = 1024 // DISTANT_MIB
    run([sides.lab.infinity, "lab", "delay", "--name", sides.lab.name, "ash", "5"])
    for number in range(-1, n_rounds):  # round -1 lets TCP adapt to the delay
        sides.in_job("write", "large", rank=0)
        for side in "job", "sshfs-job":
            seconds = sides.seconds(side, "read", "large")
            if number >= 0:
                times[side, "distant"].append(seconds)
        sides.remove("large")


def make_table(times, divisor):
    size, n_files = f"{1024 // divisor:,} MiB", f"{10000 // divisor:,}"

    def row(what, side, reference, work, limit):
        return rows.Row(what, "s", *rows.medians(list(zip(times[side, work], times[reference, work]))), f">= {limit}")

    table = [row(f"{size} written by rank 0 to its local disk; sshfs", "rank 0", "sshfs", "write", 0.9)]
    for side, reference, where, (write, read, make, ls) in (
            ("job", "sshfs", "in a job; sshfs on a bare socket", (0.25, 0.35, 0.55, 0.6)),
            ("job", "sshfs-job", "in a job; sshfs over the job network", (0.7, 0.8, 1.3, 1.5)),
            ("bare", "sshfs", "on a bare socket; sshfs too", (0.35, 0.6, 0.7, 5))):
        table += [row(f"{size} written on another host, {where}", side, reference, "write", write),
                  row(f"{size} read on another host, {where}", side, reference, "read", read),
                  row(f"{n_files} small files created, {where}", side, reference, "make", make),
                  row(f"ls -l of those files, {where}", side, reference, "ls", ls)]
    table.append(row(f"{DISTANT_MIB} MiB read with a round trip of 10 ms, in a job; sshfs over the job network", "job", "sshfs-job", "distant", 0.8))
    for work, how, limit in (("cold", "from the disk", 0.15), ("warm", "from the host's memory", 0.1),
                             ("again", "a second time", 0.25)):
        table.append(row(f"{size} of staged input read {how}; the host's local copy", "job", "disk", work, limit))
    return table


def main():
    parser = rows.parser(__doc__)
    parser.add_argument("--install", action="store_true", help="install sshfs if it is missing")
    parser.add_argument("--divide", type=int, default=1, metavar="N", help="divide the 1 GiB file and the 10,000 files by N")
    options = parser.parse_args()
    references.require(options.install, "sshfs", "openssh-sftp-server")
    times = collections.defaultdict(list)
    with LabGrid(options.build_dir, n_hosts=3) as lab:
        if not lab.shares_folders():
            sys.exit("/dev/fuse is not accessible to all users; see tests/with-fuse.sh")
        sides = Sides(lab, options.build_dir, options.divide)
        for number in range(options.rounds):
            measure_round(sides, number, times)
        measure_distant(sides, options.rounds, times)
    return rows.finish(make_table(times, options.divide), options.json)


if __name__ == "__main__":
    sys.exit(main())
