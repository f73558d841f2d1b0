#!/usr/bin/env python3
"""Compares TCP over the job network with ssh -L, and MPI between two hosts with minimal TLS
tunnels."""

import contextlib
import os
import statistics
import subprocess
import sys
import time

import openssh
import rows
import tls_tunnel
from lab_grid import SUBMITTER, LabGrid, run

SERVED_PORT = 9001
FORWARDED_PORT = 9002
STARTUP_S = 10


def figures(text):
    """Parses the probe's `NAME NUMBER` lines."""
    pairs = (line.split() for line in text.splitlines())
    return {pair[0]: float(pair[1]) for pair in pairs if len(pair) == 2 and pair[0].endswith(("_us", "_mib_s"))}


@contextlib.contextmanager
def running(command):
    process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
    try:
        yield
    finally:
        process.terminate()
        process.wait()


def wait_for_forwarding(lab, host):
    command = lab.command(host, "python3", "-c", "import socket; "
                          f"socket.create_connection(('127.0.0.1', {FORWARDED_PORT}), 1)")
    deadline = time.monotonic() + STARTUP_S
    while subprocess.run(command, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                         check=False).returncode != 0:
        if time.monotonic() > deadline:
            sys.exit("timed out waiting for ssh -L to forward the port")
        time.sleep(0.05)


def measure(options, lab, ssh_config):
    programs = os.path.join(os.path.abspath(options.build_dir), "tests", "bench")
    probe = os.path.join(programs, "job-network-probe")
    near, far = lab.hosts[1:3]
    sides = {
        "job": [*lab.enter(SUBMITTER), lab.infinity, "run", "--quiet", "--nodes", "2", probe],
        "ssh": [*lab.enter(near), probe, "127.0.0.1", str(FORWARDED_PORT)],
        "loopback": tls_tunnel.command(lab, options.build_dir, near, near),
        "veth": [*lab.enter(near), probe, lab.addresses[far], str(SERVED_PORT)],
    }
    forward = ["ssh", "-F", ssh_config, "-N", "-L",
               f"127.0.0.1:{FORWARDED_PORT}:127.0.0.1:{SERVED_PORT}", far]
    with running(lab.command(far, probe, "serve", "0.0.0.0", str(SERVED_PORT))):
        with running(lab.command(near, *forward)):
            wait_for_forwarding(lab, near)
            return [{side: figures(run(command)) for side, command in sides.items()}
                    for _ in range(options.rounds)]


def measure_ranks(options, lab):
    """Alternates between ranks and tunnels, because the machine's speed can change within
    seconds."""
    probe = os.path.join(os.path.abspath(options.build_dir), "tests", "bench", "job-network-probe")
    job = [*lab.enter(SUBMITTER), lab.infinity, "run", "--quiet", "--nodes", "2", probe, "mpi"]
    tunnel = tls_tunnel.command(lab, options.build_dir, *lab.hosts[1:3])
    return [{"job": figures(run(job)), "tunnel": figures(run(tunnel))} for _ in range(options.rank_rounds)]


def row(rounds, what, unit, limit, ours, side, theirs):
    return rows.Row(what, unit,
                    statistics.median(each["job"][ours] for each in rounds),
                    statistics.median(each[side][theirs] for each in rounds),
                    statistics.median(each["job"][ours] / each[side][theirs] for each in rounds), limit,
                    [each["job"][ours] for each in rounds], [each[side][theirs] for each in rounds])


def print_notes(rounds):
    """Prints additional figures that have no limit."""
    median = {(side, name): statistics.median(each[side][name] for each in rounds)
              for side, names in rounds[0].items() for name in names}
    print(f"note: a plain veth {median['veth', 'tcp_us']:.1f} us, {median['veth', 'tcp_mib_s']:.0f} MiB/s; "
          f"both tunnels on one host {median['loopback', 'tunnel_us']:.1f} us, {median['loopback', 'tunnel_mib_s']:.0f} MiB/s",
          file=sys.stderr)


def main():
    parser = rows.parser(__doc__)
    parser.add_argument("--install", action="store_true", help="install OpenSSH's server if it is missing")
    parser.add_argument("--rank-rounds", type=int, default=21, help="number of rounds for the MPI measurements (default: 21)")
    options = parser.parse_args()
    openssh.ensure(options.install)
    with LabGrid(options.build_dir, n_hosts=3, policy=["--direct-sockets", "no"]) as lab:
        with openssh.Servers(lab, lab.hosts[1:]) as servers:
            rounds = measure(options, lab, servers.client_config)
        ranks = measure_ranks(options, lab)
    print_notes(rounds)
    table = [
        row(rounds, "1-byte TCP round trip over the job network; ssh -L", "us", "<= 1.1",
            "tcp_us", "ssh", "tcp_us"),
        row(rounds, "1 GiB over TCP over the job network; ssh -L", "MiB/s", ">= 1.2",
            "tcp_mib_s", "ssh", "tcp_mib_s"),
        row(ranks, "1-byte MPI round trip; minimal TLS tunnel", "us", "<= 2",
            "mpi_us", "tunnel", "tunnel_us"),
        row(ranks, "1 MiB MPI ping-pong; minimal TLS tunnel", "MiB/s", ">= 0.85",
            "mpi_mib_s", "tunnel", "tunnel_mib_s")]
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
