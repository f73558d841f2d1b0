#!/usr/bin/env python3
"""Files from one host of a lab to another and to eight, against scp, rsync, iperf3 and libtorrent."""

import contextlib
import functools
import json
import os
import shutil
import statistics
import subprocess
import sys
import time

import lab_grid
import openssh
import rows

SENDER, RECEIVER = "oak", "elm"
CIPHER = "aes128-gcm@openssh.com"  # the fastest that OpenSSH has where the processor knows AES
LARGE_MIB = 1024
N_SMALL, SMALL_BYTES = 10_000, 4096
SWARM_MIB, SWARM_HOSTS = 256, 8
HUGE_MIB = 10 * 1024
TORRENT = ["/usr/bin/python3", os.path.join(os.path.dirname(os.path.abspath(__file__)), "torrent_peer.py")]


class Folder:
    """Files at the sender, `files-probe` that serves them, and what fetches them by each program."""

    def __init__(self, lab, servers, build_dir, name, sizes):
        self.lab = lab
        self.probe = os.path.join(build_dir, "bench", "files-probe")
        self.path = os.path.join(lab.directory, name)
        self.list = self.path + ".list"
        self.got = self.path + ".got"
        self.ssh = f"ssh -F {servers.client_config} -c {CIPHER}"
        os.mkdir(self.path)
        for number, size in enumerate(sizes):
            with open(os.path.join(self.path, str(number)), "wb") as file:
                block = os.urandom(min(size, 1 << 20))  # nobody compresses, or looks for equal blocks
                for _ in range(0, size, 1 << 20):
                    file.write(block)
        self.receiver_mib = []

    @contextlib.contextmanager
    def served(self):
        """Ends with how much memory that took, in `sender_mib`."""
        process = subprocess.Popen(
            [*self.lab.enter(SENDER), self.probe, "serve", self.path, self.path + ".store", self.list],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.peer, port = process.stdout.readline().split()
        self.address = f"{self.lab.addresses[SENDER]}:{port}"
        os.sync()
        yield
        self.sender_mib = float(process.communicate()[0])

    def _time(self, *command):
        """Seconds; what came is removed before the clock of anybody else starts."""
        os.mkdir(self.got)
        begin = time.monotonic()
        output = lab_grid.run([*self.lab.enter(RECEIVER), *command])
        took_s = time.monotonic() - begin
        shutil.rmtree(self.got)
        return took_s, output

    def ours(self):
        took_s, output = self._time(self.probe, "fetch", self.peer, self.address, self.list, self.got)
        self.receiver_mib.append(float(output))
        return took_s

    def scp(self):
        return self._time("scp", "-q", "-O", "-r", "-F", self.ssh.split()[2], "-c", CIPHER,
                          f"{SENDER}:{self.path}", self.got)[0]

    def rsync(self):
        return self._time("rsync", "-a", "-e", self.ssh, f"{SENDER}:{self.path}/", self.got)[0]


def compare(folder, rounds, what, *references):
    """A row against the fastest of the references."""
    ours, others = [], {reference.__name__: [] for reference in references}
    for _ in range(rounds):
        ours.append(folder.ours())
        for reference in references:
            others[reference.__name__].append(reference())
    best = min(others, key=lambda name: statistics.median(others[name]))
    ratio = statistics.median(other / own for own, other in zip(ours, others[best]))
    return rows.Row(f"{what}; {best}", "s", statistics.median(ours), statistics.median(others[best]),
                    ratio, ">= 1.0", ours, others[best])


def shape(lab, mbit):
    for host in lab.hosts:
        lab_grid.run([lab.infinity, "lab", "rate", "--name", lab.name, host, str(mbit)])


def iperf_mbit(lab):
    with subprocess.Popen([*lab.enter(SENDER), "iperf3", "--server", "--one-off", "--forceflush"],
                          stdout=subprocess.PIPE) as server:
        server.stdout.readline()
        told = lab.on(RECEIVER, "iperf3", "--client", lab.addresses[SENDER], "--reverse", "--time", "4", "--json")
        server.communicate()
    return json.loads(told)["end"]["sum_received"]["bits_per_second"] / 1e6


def measure_pair(build_dir, rounds):
    with lab_grid.Lab(build_dir, 2) as lab, openssh.Servers(lab, [SENDER]) as servers:
        small = Folder(lab, servers, build_dir, "small", [SMALL_BYTES] * N_SMALL)
        with small.served():
            yield compare(small, rounds, f"{N_SMALL} files of 4 KiB", small.rsync)
        large = Folder(lab, servers, build_dir, "large", [LARGE_MIB << 20])
        with large.served():
            yield compare(large, rounds, f"a file of {LARGE_MIB} MiB", large.scp, large.rsync)
            shape(lab, 1000)
            ours, wire = (LARGE_MIB << 23) / 1e6 / large.ours(), iperf_mbit(lab)
            yield rows.Row("the same at 1 Gbit/s; iperf3", "Mbit/s", ours, wire, ours / wire, ">= 0.9")


def measure_memory(build_dir, _):
    with lab_grid.Lab(build_dir, 2) as lab:
        huge = Folder(lab, openssh.Servers(lab, []), build_dir, "huge", [HUGE_MIB << 20])
        with huge.served():
            shutil.rmtree(huge.path)
            huge.ours()
    for end, mib in (("sender", huge.sender_mib), ("receiver", huge.receiver_mib[0])):
        yield rows.Row(f"memory of the {end} while {HUGE_MIB} MiB move", "MiB", mib, None, None, "<= 40")


def time_lines(commands, is_done):
    """Starts all at once: seconds until each has printed a line that `is_done` takes."""
    begin = time.monotonic()
    processes = [subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                  text=True) for command in commands]
    for process in processes:
        if not any(map(is_done, process.stdout)):
            sys.exit(f"{' '.join(process.args)} did not finish")
    took_s = time.monotonic() - begin
    for process in processes:
        process.communicate()
    return took_s


def measure_swarm(mbit, build_dir, _):
    """Whole nodes, from `infinity run` until the job has left the state "staging"."""
    with lab_grid.LabGrid(build_dir, 1 + SWARM_HOSTS) as lab:
        path = os.path.join(lab.directory, "input")
        shape(lab, mbit)

        def stage(n_hosts):
            with open(path, "wb") as file:  # a new one, which no host has kept
                file.write(os.urandom(SWARM_MIB << 20))
            run = [lab.infinity, "run", "--nodes", str(n_hosts), "--time-limit", "1m", "--input", path, "/usr/bin/true"]
            return time_lines([lab.command(SENDER, *run)],
                              lambda line: any(state in line for state in ("checking", "launching", "running")))

        one_s, all_s = stage(1), stage(SWARM_HOSTS)
        what = f"{SWARM_MIB} MiB to {SWARM_HOSTS} hosts at {mbit} Mbit/s"
        yield rows.Row(f"{what}; to one", "s", all_s, one_s, all_s / one_s, "<= 1.3")
        if mbit < 200:
            return

        lab_grid.run([*TORRENT, "make", path])
        torrent_s = time_lines(
            [[*lab.enter(host, "--net"), *TORRENT, "join", path, lab.directory if host == SENDER else f"{path}.{host}",
              *(lab.addresses[other] for other in lab.hosts[:i + 1])] for i, host in enumerate(lab.hosts)],
            lambda line: line == "complete\n")
        yield rows.Row(f"{what}; libtorrent", "s", all_s, torrent_s, torrent_s / all_s, ">= 0")

        with openssh.Servers(lab, [SENDER]) as servers:
            begin = time.monotonic()
            for host in lab.hosts[1:]:
                lab.on(host, "scp", "-q", "-O", "-F", servers.client_config, "-c", CIPHER, f"{SENDER}:{path}", "/dev/null")
            scp_s = time.monotonic() - begin
        yield rows.Row(f"{what}; scp to each in turn", "s", all_s, scp_s, scp_s / all_s, ">= 6")


def measure_simulated(build_dir, rounds):
    for n_hosts in (64, 1000):
        runs = [map(float, subprocess.run([os.path.join(build_dir, "tests", "sim", "swarm"), str(n_hosts), str(seed)],
                                          stdout=subprocess.PIPE, check=False).stdout.split()) for seed in range(rounds)]
        claims = (("99 of 100 done", "<= 1.3"), ("all done", "<= 1.5"), ("sent by the origin", "<= 2"))
        for (what, limit), values in zip(claims, zip(*runs), strict=True):
            yield rows.Row(f"simulated, {n_hosts} hosts: {what}", "× one", max(values), None, None, limit, values)


def measure_outputs(build_dir, _):
    """The whole of `infinity run`, until the files are in the result."""
    with lab_grid.LabGrid(build_dir, 2) as lab:
        lab_grid.run([lab.infinity, "lab", "delay", "--name", lab.name, RECEIVER, "25"])
        for n_files, limit in ((4096, "<= 10"), (20000, "<= 60")):
            begin = time.monotonic()
            lab.on(SENDER, lab.infinity, "run", "--wait", "--", "/bin/sh", "-c", f"head -c {n_files}K /dev/urandom | split -a4 -b1K")
            yield rows.Row(f"a job with {n_files} outputs of 1 KiB, 50 ms away", "s", time.monotonic() - begin, None, None, limit)


def measure_deaths(build_dir, _):
    """Machines lose their power. The one that searches can't hear the one that shares, so it needs a supernode."""
    with lab_grid.LabGrid(build_dir, 5, policy=["--supernode", "no"]) as lab:
        first, second, sharer, searcher, _ = lab.hosts

        def control(verb, *hosts):
            lab_grid.run([lab.infinity, "lab", verb, "--name", lab.name, *hosts])

        def await_search(host, finds):
            begin = time.monotonic()
            while bool(lab.on(host, lab.infinity, "files", "search", "--quiet", "passwd")) != finds:
                if time.monotonic() - begin > 60:
                    sys.exit(f"a search on {host} gives the same after a minute")
                time.sleep(0.05)
            return time.monotonic() - begin

        control("block", sharer, searcher)
        lab.on(sharer, lab.infinity, "files", "add", "/etc/passwd")
        await_search(searcher, True)
        control("kill", first)
        begin = time.monotonic()
        lab.on(second, lab.infinity, "host", "set", "--supernode", "yes")
        await_search(searcher, True)
        yield rows.Row("a supernode killed: its node's file is found again", "s", time.monotonic() - begin, None, None, "<= 10")
        control("unblock", sharer, searcher)
        control("kill", sharer)
        yield rows.Row("a node killed: its file is gone", "s", await_search(second, False), None, None, "<= 5")


def ensure_references(may_install):
    openssh.ensure(may_install)
    packages = ["rsync", "iperf3", "python3-libtorrent"]
    if subprocess.run(["dpkg", "--status", *packages], capture_output=True, check=False).returncode == 0:
        return
    if not may_install:
        sys.exit(f"this measures against {', '.join(packages)}; --install installs them")
    subprocess.run(["apt-get", "install", "-y", "-qq", "--no-install-recommends", *packages], check=True,
                   stdout=sys.stderr, env={**os.environ, "DEBIAN_FRONTEND": "noninteractive"})


def main():
    # Nine nodes at 200 Mbit/s fill two cores; on slower wires it is the swarm that is measured.
    parts = {"pair": measure_pair, "swarm": functools.partial(measure_swarm, 200),
             "slow-swarm": functools.partial(measure_swarm, 50), "simulated": measure_simulated, "memory": measure_memory,
             "outputs": measure_outputs, "deaths": measure_deaths}
    parser = rows.parser(__doc__)
    parser.add_argument("--install", action="store_true", help="install what is measured against where it is missing")
    parser.add_argument("--only", choices=parts, help="one part of the table")
    options = parser.parse_args()
    ensure_references(options.install)
    table = [row for name, measure in parts.items() if options.only in (None, name)
             for row in measure(os.path.abspath(options.build_dir), options.rounds)]
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
