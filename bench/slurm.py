"""Slurm on one host of a lab, with its default scheduler: what the queue is measured against."""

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
    """Installs Slurm where it is missing, when asked to; that needs root."""
    if all(os.path.exists(f"/usr/sbin/{name}") for name in ("slurmctld", "slurmd", "munged")):
        return
    if not may_install:
        sys.exit("there is no Slurm to measure against; --install installs it")
    subprocess.run(["apt-get", "install", "-y", "-qq", "--no-install-recommends", *PACKAGES], check=True,
                   stdout=sys.stderr, env={**os.environ, "DEBIAN_FRONTEND": "noninteractive"})


def start(lab, host, slots):
    """A cluster of one node, which ends with the lab. Returns what its commands need as SLURM_CONF."""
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
            sys.exit("Slurm does not start:\n" + lab.on(host, "cat", f"{directory}/log"))
        time.sleep(0.1)
    return f"{directory}/slurm.conf"
