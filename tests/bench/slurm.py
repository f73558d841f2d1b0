"""Runs Slurm in a lab, as a reference for the job queue and for the behavior of job scripts."""

import os
import subprocess
import sys
import time

PACKAGES = ["slurmctld", "slurmd", "slurm-client", "munge"]
ACCOUNTING_PACKAGES = ["slurmdbd", "mariadb-server"]
STARTUP_S = 30
CONFIG = """ClusterName=infinity
SlurmctldHost={host}({address})
SlurmUser={user}
SlurmdUser={user}
AuthInfo=socket={dir}/munge.socket
StateSaveLocation={dir}/state
SlurmdSpoolDir={dir}/spool-%n
SlurmctldPidFile={dir}/slurmctld.pid
SlurmdPidFile={dir}/slurmd-%n.pid
SlurmctldLogFile={dir}/log
SlurmdLogFile={dir}/log
ProctrackType=proctrack/linuxproc
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SlurmdParameters=config_overrides
PartitionName=infinity Nodes=ALL Default=YES
"""
NODE_CONFIG = "NodeName={node} NodeAddr={address} CPUs={slots} RealMemory=4096\n"
ACCOUNTING_CONFIG = """AccountingStorageType=accounting_storage/slurmdbd
AccountingStorageHost={address}
AccountingStoragePass={dir}/munge.socket
"""
DATABASE_CONFIG = """AuthInfo=socket={dir}/munge.socket
DbdHost=localhost
SlurmUser={user}
PidFile={dir}/slurmdbd.pid
LogFile={dir}/log
StorageType=accounting_storage/mysql
StorageHost=127.0.0.1
"""


def ensure(may_install):
    """Checks that Slurm is available, and installs it if `may_install` is set, which needs root."""
    if all(os.path.exists(f"/usr/sbin/{name}") for name in ("slurmctld", "slurmd", "munged")):
        return
    if not may_install:
        sys.exit("this benchmark needs Slurm; use --install to install it")
    subprocess.run(["apt-get", "install", "-y", "-qq", "--no-install-recommends", *PACKAGES], check=True,
                   stdout=sys.stderr, env={**os.environ, "DEBIAN_FRONTEND": "noninteractive"})


def await_output(lab, host, command, expected):
    deadline = time.monotonic() + STARTUP_S
    while lab.on(host, "sh", "-c", f"{command} 2>&1 || true").strip() != expected:
        if time.monotonic() > deadline:
            sys.exit("Slurm did not start:\n" + lab.on(host, "sh", "-c", f"{command}; cat {lab.directory}/slurm/*log"))
        time.sleep(0.1)


def start_accounting(lab, host, values):
    """Starts the database that sacct needs. It listens only inside the host."""
    directory = values["dir"]
    if not all(os.path.exists(f"/usr/sbin/{name}") for name in ("slurmdbd", "mariadbd")):
        sys.exit(f"Slurm's accounting needs these packages: {' '.join(ACCOUNTING_PACKAGES)}")
    with open(f"{directory}/slurmdbd.conf", "w", encoding="utf-8") as file:
        file.write(DATABASE_CONFIG.format(**values))
    os.chmod(f"{directory}/slurmdbd.conf", 0o600)
    os.mkdir(f"{directory}/database")
    lab.on(host, "sh", "-c", f"setsid -f /usr/sbin/mariadbd --no-defaults --user={values['user']} --skip-grant-tables "
                             f"--datadir={directory}/database --socket={directory}/database.socket "
                             f"--bind-address=127.0.0.1 --innodb-flush-method=nosync >{directory}/database.log 2>&1")
    await_output(lab, host, f"mariadb-admin --no-defaults --socket={directory}/database.socket ping", "mysqld is alive")
    setting = f"SLURM_CONF={directory}/slurm.conf"
    lab.on(host, "env", setting, "/usr/sbin/slurmdbd")
    await_output(lab, host, f"{setting} sacctmgr -nP list qos format=name", "normal")


def start(lab, host, slots, nodes=None, settings="", has_accounting=False):
    """Starts a cluster that stops with the lab. Returns the value for SLURM_CONF.

    `host` is the controller, and by default also the only node. `settings` has more lines for slurm.conf."""
    directory = os.path.join(lab.directory, "slurm")
    nodes = nodes or [host]
    values = {"host": host, "address": lab.addresses[host], "user": lab.on(host, "id", "-un").strip(), "dir": directory}
    os.mkdir(directory)
    with open(f"{directory}/slurm.conf", "w", encoding="utf-8") as file:
        file.writelines(NODE_CONFIG.format(node=node, address=lab.addresses[node], slots=slots) for node in nodes)
        file.write((CONFIG + (ACCOUNTING_CONFIG if has_accounting else "")).format(**values) + settings)
    setting = f"SLURM_CONF={directory}/slurm.conf"
    lab.on(host, "/usr/sbin/mungekey", "--keyfile", f"{directory}/munge.key-file")
    lab.on(host, "/usr/sbin/munged", "--force", *(f"--{name}={directory}/munge.{name}" for name in
                                                  ("socket", "key-file", "pid-file", "log-file", "seed-file")))
    if has_accounting:
        start_accounting(lab, host, values)
    lab.on(host, "env", setting, "/usr/sbin/slurmctld")
    for node in nodes:
        lab.on(node, "env", setting, "/usr/sbin/slurmd")
    await_output(lab, host, f"{setting} sinfo --noheader --format=%T", "idle")
    return f"{directory}/slurm.conf"
