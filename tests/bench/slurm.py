"""Runs Slurm with its default scheduler on one lab host, as a reference for the job queue."""

import os
import subprocess
import sys
import time

PACKAGES = ["slurmctld", "slurmd", "slurm-client", "munge"]
STARTUP_S = 30
CONFIG = """ClusterName=bench
SlurmctldHost={host}(127.0.0.1)
SlurmUser={user}
SlurmdUser={user}
AuthInfo=socket={dir}/munge.socket
StateSaveLocation={dir}/state
SlurmdSpoolDir={dir}/spool
SlurmctldPidFile={dir}/slurmctld.pid
SlurmdPidFile={dir}/slurmd.pid
SlurmctldLogFile={dir}/log
SlurmdLogFile={dir}/log
ProctrackType=proctrack/linuxproc
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SlurmdParameters=config_overrides
NodeName={host} NodeAddr=127.0.0.1 CPUs={slots}
PartitionName=all Nodes={host} Default=YES
"""


def ensure(may_install):
    """Checks that Slurm is available, and installs it if `may_install` is set, which needs root."""
    if all(os.path.exists(f"/usr/sbin/{name}") for name in ("slurmctld", "slurmd", "munged")):
        return
    if not may_install:
        sys.exit("this benchmark needs Slurm; use --install to install it")
    subprocess.run(["apt-get", "install", "-y", "-qq", "--no-install-recommends", *PACKAGES], check=True,
                   stdout=sys.stderr, env={**os.environ, "DEBIAN_FRONTEND": "noninteractive"})


def start(lab, host, slots):
    """Starts a one-node cluster that stops with the lab. Returns the value for SLURM_CONF."""
    directory = os.path.join(lab.directory, "slurm")
    os.mkdir(directory)
    with open(f"{directory}/slurm.conf", "w", encoding="utf-8") as file:
        file.write(CONFIG.format(host=host, user=lab.on(host, "id", "-un").strip(), dir=directory, slots=slots))
    setting = f"SLURM_CONF={directory}/slurm.conf"
    lab.on(host, "/usr/sbin/mungekey", "--keyfile", f"{directory}/munge.key-file")
    lab.on(host, "/usr/sbin/munged", "--force", *(f"--{name}={directory}/munge.{name}" for name in
                                                  ("socket", "key-file", "pid-file", "log-file", "seed-file")))
    for daemon in ("slurmctld", "slurmd"):
        lab.on(host, "env", setting, f"/usr/sbin/{daemon}")
    deadline = time.monotonic() + STARTUP_S
    while lab.on(host, "env", setting, "sinfo", "--noheader", "--format=%T").strip() != "idle":
        if time.monotonic() > deadline:
            sys.exit("Slurm did not start:\n" + lab.on(host, "cat", f"{directory}/log"))
        time.sleep(0.1)
    return f"{directory}/slurm.conf"
