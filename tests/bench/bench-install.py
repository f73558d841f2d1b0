#!/usr/bin/env python3
"""Measures the time from installing the package to a first result, and for thirty nodes to join
a grid."""

import glob
import json
import os
import subprocess
import sys
import time

import rows
from lab_grid import SUBMITTER, Lab, run

N_MACHINES = 30
TIMEOUT_S = 180

NEWCOMER = """sudo DEBIAN_FRONTEND=noninteractive apt install -y /tmp/infinity.deb
infinity grid create lab
infinity run taskadd --generate 1000000
test -s .local/state/infinity/results/*/sum.txt"""


def time_classroom_join(build_dir):
    """Returns the seconds until every node sees all others, or None on timeout."""
    with Lab(build_dir, N_MACHINES + 1) as lab:
        lab.on(SUBMITTER, lab.infinity, "grid", "create", "room")
        token = lab.on(SUBMITTER, lab.infinity, "grid", "invite", "--uses", str(N_MACHINES), "--lifetime", "7d").strip()
        boot = 'umask 077; mkdir -p "$INFINITY_HOME"; echo "$1" >"$INFINITY_HOME/invite"; "$0" daemon start'
        start = time.monotonic()
        for machine in [subprocess.Popen(lab.command(host, "sh", "-ec", boot, lab.infinity, token),
                                         stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL) for host in lab.hosts[1:]]:
            machine.wait()
        for host in lab.hosts:
            while json.loads(lab.on(host, lab.infinity, "status", "--json"))["peers-alive"] < N_MACHINES:
                if time.monotonic() > start + TIMEOUT_S:
                    return None
                time.sleep(0.1)
        return time.monotonic() - start


def measure_newcomer(package):
    """Returns the seconds from apt install to the first result, and the megabytes installed, in
    a minimal Debian container."""
    release = "bookworm" if "+debian12_" in package else "trixie"
    print(f"creating a minimal Debian {release} image", file=sys.stderr)
    image = run(["bash", "-o", "pipefail", "-c",
                 f"mmdebstrap --quiet --variant=minbase --include=sudo {release} - | docker import -"]).strip()
    name = f"infinity-bench-{os.getpid()}"

    def shell(script, user="root"):
        return run(["docker", "exec", "--user", user, name, "sh", "-ec", f"cd; {script}"])

    def used_mb():
        return int(shell("du --total --summarize --block-size=1 /usr /etc").split()[-2]) / 1e6

    try:
        run(["docker", "run", "-d", "--init", "--name", name,
             *(f"--security-opt={what}=unconfined" for what in ("seccomp", "systempaths", "apparmor")), image, "sleep", "1h"])
        run(["docker", "cp", package, f"{name}:/tmp/infinity.deb"])
        shell("useradd -m owner; echo 'owner ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/owner; apt-get update")
        before_mb, start = used_mb(), time.monotonic()
        shell(NEWCOMER, "owner")
        return time.monotonic() - start, used_mb() - before_mb
    finally:
        run(["docker", "rm", "-f", name])
        run(["docker", "rmi", image])


def main():
    options = rows.arguments(__doc__)
    table = []
    if runs := [time_classroom_join(options.build_dir) for _ in range(options.rounds)]:
        table.append(rows.Row("thirty nodes join a grid with one invite", "s", None if None in runs else max(runs),
                              None, None, "<= 60", ours_runs=list(filter(None, runs))))
    packages = glob.glob(os.path.join(options.build_dir, "package", "infinity_*+debian1[23]_*.deb"))
    if packages and subprocess.getstatusoutput("docker info")[0] == 0:
        seconds, megabytes = measure_newcomer(packages[0])
        table += [rows.Row("from apt install to the first result", "s", seconds, None, None, "<= 120"),
                  rows.Row("installed size with dependencies", "MB", megabytes, None, None,
                           "<= 200" if "+debian12_" in packages[0] else "<= 450")]
    else:
        print("skipped the installation, which needs ./dev package and a Docker engine", file=sys.stderr)
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
