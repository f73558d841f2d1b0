#!/usr/bin/env python3
"""Compares MPI between lab hosts with plain mpiexec: over direct sockets, with and without
encryption, and forwarded. Encrypted direct sockets need the kernel's tls module, or --vm."""

import json
import os
import pathlib
import re
import shutil
import statistics
import sys

import references
import rows
from lab_grid import SUBMITTER, LabGrid, run
from plain_mpi import remote_shell, write_agent

HERE = pathlib.Path(__file__).resolve().parent
HAS_TLS = os.path.exists("/proc/net/tls_stat")

# The paths that messages take. `infinity job show` has the same names for the first three.
ENCRYPTED = "direct sockets, encrypted"
UNENCRYPTED = "direct sockets, unencrypted"
FORWARDED = "forwarded"
ONE_HOST = "one host"
PLAIN = "plain mpiexec"


def by_infinity(lab, hosts, path, command):
    return [*lab.enter(SUBMITTER), lab.infinity, "run", "--quiet", "--no-software",
            *(["--unencrypted"] if path == UNENCRYPTED else []),
            "--host", ",".join(dict.fromkeys(hosts)), "-n", str(len(hosts)), *command]


def by_mpiexec(lab, hosts, command):
    """Returns a tuned mpiexec command. Ranks are unbound because each host sees all cores, yield
    when they outnumber the cores, and poll their sockets as often as a job's ranks do."""
    is_crowded = len(hosts) > len(os.sched_getaffinity(0))
    return [*lab.enter(SUBMITTER, "--net", "--uts"), f"TMPDIR={lab.directory}", "mpiexec", "--allow-run-as-root",
            *remote_shell(write_agent(lab)), "--mca", "mpi_event_tick_rate", "5" if len(set(hosts)) > 1 else "-1",
            "--bind-to", "none", "--mca", "pml", "ob1", "--mca", "btl", "self,vader,tcp", "--mca", "mpi_yield_when_idle", str(int(is_crowded)),
            "-x", "OMP_NUM_THREADS=1", "--wdir", lab.directory, "--host", ",".join(hosts), *command]


def count_tls_sockets(lab, host):
    """Returns how many sockets the kernel has encrypted in the host's network namespace."""
    if not HAS_TLS:
        return 0
    counters = pathlib.Path(f"/proc/{lab.pids[host]}/net/tls_stat").read_text("ascii")
    return int(re.search(r"TlsTxSw\s+(\d+)", counters)[1])


def run_job(lab, hosts, path, command, text_input):
    """Returns a job's output. Exits unless both the job and the kernel report that it took `path`."""
    for host in set(hosts):
        lab.on(host, lab.infinity, "host", "set", "--direct-sockets", "no" if path == FORWARDED else "yes")
    n_before = {host: count_tls_sockets(lab, host) for host in hosts}
    printed = run(by_infinity(lab, hosts, path, command), text_input)

    for host in hosts:
        n_encrypted = count_tls_sockets(lab, host) - n_before[host]
        if (n_encrypted > 0) != (path == ENCRYPTED):
            sys.exit(f"expected {path}, but the kernel encrypted {n_encrypted} sockets on {host}")
    job = max(json.loads(lab.on(SUBMITTER, lab.infinity, "jobs", "--all", "--json")), key=lambda each: each["submitted-unix"])
    job = json.loads(lab.on(SUBMITTER, lab.infinity, "job", "show", "--json", job["id"]))
    if path != ONE_HOST and job["network"].partition(":")[0] != path:
        sys.exit(f"expected {path}, but the job's network was {job['network']}")
    return printed


def in_turn(options, lab, hosts, paths, command, text_input=""):
    """Returns, for each round, the output by path. `hosts` has an entry for each rank."""
    rounds = []
    for _ in range(options.rounds):
        printed = {path: run_job(lab, hosts, path, command, text_input) for path in paths if HAS_TLS or path != ENCRYPTED}
        printed[PLAIN] = run(by_mpiexec(lab, hosts, command), text_input)
        rounds.append(printed)
    return rounds


def compare(rounds, what, unit, limits, label, convert=float):
    """Yields a row for each path that ran, from the number that follows the label in its output."""
    def list_values(path):
        return [convert(re.search(label + r" ([\d.]+)", printed[path])[1]) for printed in rounds]

    reference = list_values(PLAIN)
    for path in filter(rounds[0].get, limits):
        ours = list_values(path)
        yield rows.Row(f"{what}, {path}; {PLAIN}", unit, statistics.median(ours), statistics.median(reference),
                       statistics.median(a / b for a, b in zip(ours, reference)), limits[path], ours, reference)


def probe(options):
    program = os.path.join(os.path.abspath(options.build_dir), "tests", "bench", "job-network-probe")
    return [program, "mpi-short" if options.short else "mpi"]


def round_trips(options, lab, hosts):
    small = {ENCRYPTED: "<= 2", UNENCRYPTED: "<= 1.5", FORWARDED: "<= 25"}
    large = {ENCRYPTED: "<= 10", UNENCRYPTED: "<= 1.5", FORWARDED: "<= 25"}
    rounds = in_turn(options, lab, hosts, small, probe(options))
    yield from compare(rounds, "1-byte round trip", "us", small, "mpi_us")
    yield from compare(rounds, "1 MiB round trip", "us", large, "mpi_mib_s", lambda rate: 2e6 / float(rate))


def lammps(options, lab, hosts, limits):
    melt = (HERE / "in.melt").read_text("utf-8")
    if options.short:
        melt = melt.replace("run 250", "run 25")
    rounds = in_turn(options, lab, hosts, limits, [shutil.which("lmp"), "-log", "none"], melt)
    yield from compare(rounds, f"LAMMPS melt, {len(hosts)} ranks", "s", limits, "Loop time of")


def measure(options, lab):
    one, two, four = lab.hosts[1:2] * 2, lab.hosts[1:3], lab.hosts[1:5]
    yield from round_trips(options, lab, two)
    yield from lammps(options, lab, two, {ENCRYPTED: "<= 1.25", UNENCRYPTED: "<= 1.25", FORWARDED: "<= 3"})
    if options.short:
        return
    yield from lammps(options, lab, four, {ENCRYPTED: "<= 1.6", UNENCRYPTED: "<= 1.6", FORWARDED: "<= 3.5"})
    yield from lammps(options, lab, one, {ONE_HOST: "<= 1.15"})

    for host in two:
        lab.control("rate", host, "1000")
    limits = {ENCRYPTED: ">= 0.7", FORWARDED: ">= 0.7"}
    rounds = in_turn(options, lab, two, limits, probe(options))
    yield from compare(rounds, "messages of 1 MiB at 1 Gbit/s", "MiB/s", limits, "stream_mib_s")


def main():
    parser = rows.parser(__doc__, rounds=11)
    parser.add_argument("--install", action="store_true", help="install missing packages (needs root)")
    parser.add_argument("--short", action="store_true", help="measure only two hosts, with a tenth of the work")
    parser.add_argument("--vm", action="store_true", help="run --short in an emulated machine that has the tls module")
    if parser.parse_args().vm:
        parser.set_defaults(rounds=3)  # Each takes minutes.
    options = parser.parse_args()
    references.require(options.install, "lammps")
    if options.vm:
        references.require(options.install, "qemu-system-x86", "busybox-static", "kmod")
        emulate = HERE.parent / "lab" / "vm" / "emulate.sh"
        os.execv(emulate, [emulate, sys.executable, HERE / "bench-mpi.py", "--short", "--rounds", str(options.rounds),
                           "--build-dir", options.build_dir, *(["--json"] if options.json else [])])
    if not HAS_TLS:
        print("encrypted direct sockets are not measured; run 'sudo modprobe tls', or use --vm", file=sys.stderr)

    with LabGrid(options.build_dir, 3 if options.short else 5, policy=["--slots", "2"]) as lab:
        table = list(measure(options, lab))
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
