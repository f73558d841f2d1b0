#!/usr/bin/env python3
"""Compares file transfer to one and to eight hosts with scp, rsync, iperf3 and libtorrent, and
measures what unchanged files cost a job."""

import contextlib
import functools
import json
import os
import shutil
import statistics
import subprocess
import sys
import time

import job_costs
import lab_grid
import openssh
import rows
import small_files

SENDER, RECEIVER = "oak", "elm"
CIPHER = "aes128-gcm@openssh.com"  # OpenSSH's fastest cipher on CPUs with AES instructions
LARGE_MIB = 1024
N_SMALL, SMALL_BYTES = 10_000, 4096
SWARM_MIB, SWARM_HOSTS = 256, 8
HUGE_MIB = 10 * 1024
N_INPUTS, INPUT_BYTES = 1000, 20_000
CLEANUP_S = 1
TORRENT = ["/usr/bin/python3", os.path.join(os.path.dirname(os.path.abspath(__file__)), "torrent_peer.py")]


class Folder:
    """A folder on the sender, served by `files-probe`, with a method to download it with each
    program."""

    def __init__(self, lab, servers, build_dir, name, sizes):
        self.lab = lab
        self.probe = os.path.join(build_dir, "tests", "bench", "files-probe")
        self.path = os.path.join(lab.directory, name)
        self.list = self.path + ".list"
        self.target = self.path + ".got"
        self.ssh = f"ssh -F {servers.client_config} -c {CIPHER}"
        os.mkdir(self.path)
        for number, size in enumerate(sizes):
            with open(os.path.join(self.path, str(number)), "wb") as file:
                block = os.urandom(min(size, 1 << 20))  # none of the programs compresses or deduplicates
                for _ in range(0, size, 1 << 20):
                    file.write(block)
        self.receiver_mib = []

    @contextlib.contextmanager
    def served(self):
        """Serves the folder. Afterward, `sender_mib` is the sender's memory growth."""
        process = subprocess.Popen(
            [*self.lab.enter(SENDER), self.probe, "serve", self.path, self.path + ".store", self.list],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.peer, port = process.stdout.readline().split()
        self.address = f"{self.lab.addresses[SENDER]}:{port}"
        os.sync()
        yield
        self.sender_mib = float(process.communicate()[0])

    def time(self, *command):
        """Returns the seconds and output of a download. Deletes the downloaded files before the
        next one."""
        os.mkdir(self.target)
        begin = time.monotonic()
        output = lab_grid.run([*self.lab.enter(RECEIVER), *command])
        took_s = time.monotonic() - begin
        shutil.rmtree(self.target)
        return took_s, output

    def ours(self):
        took_s, output = self.time(self.probe, "fetch", self.peer, self.address, self.list, self.target)
        self.receiver_mib.append(float(output))
        return took_s

    def scp(self):
        return self.time("scp", "-q", "-O", "-r", "-F", self.ssh.split()[2], "-c", CIPHER,
                         f"{SENDER}:{self.path}", self.target)[0]

    def rsync(self):
        return self.time("rsync", "-a", "-e", self.ssh, f"{SENDER}:{self.path}/", self.target)[0]


def compare(folder, rounds, what, limit, *references):
    """Returns a row that compares Infinity with the fastest reference."""
    ours, others = [], {reference.__name__: [] for reference in references}
    for _ in range(rounds):
        ours.append(folder.ours())
        for reference in references:
            others[reference.__name__].append(reference())
    best = min(others, key=lambda name: statistics.median(others[name]))
    ratio = statistics.median(other / own for own, other in zip(ours, others[best]))
    return rows.Row(f"{what}; {best}", "s", statistics.median(ours), statistics.median(others[best]),
                    ratio, limit, ours, others[best])


def shape(lab, mbit):
    for host in lab.hosts:
        lab_grid.run([lab.infinity, "lab", "rate", "--name", lab.name, host, str(mbit)])


def iperf_mbit(lab):
    with subprocess.Popen([*lab.enter(SENDER), "iperf3", "--server", "--one-off", "--forceflush"],
                          stdout=subprocess.PIPE) as server:
        server.stdout.readline()
        report = lab.on(RECEIVER, "iperf3", "--client", lab.addresses[SENDER], "--reverse", "--time", "4", "--json")
        server.communicate()
    return json.loads(report)["end"]["sum_received"]["bits_per_second"] / 1e6


def measure_pair(build_dir, rounds):
    with lab_grid.Lab(build_dir, 2) as lab, openssh.Servers(lab, [SENDER]) as servers:
        small = Folder(lab, servers, build_dir, "small", [SMALL_BYTES] * N_SMALL)
        with small.served():
            yield compare(small, rounds, f"{N_SMALL} files of 4 KiB", ">= 1", small.rsync)
        large = Folder(lab, servers, build_dir, "large", [LARGE_MIB << 20])
        with large.served():
            yield compare(large, rounds, f"a file of {LARGE_MIB} MiB", ">= 0.7", large.scp, large.rsync)
            shape(lab, 1000)
            ours, wire = (LARGE_MIB << 23) / 1e6 / large.ours(), iperf_mbit(lab)
            yield rows.Row("the same file at 1 Gbit/s; iperf3", "Mbit/s", ours, wire, ours / wire, ">= 0.9")


def measure_get(build_dir, rounds):
    """Measures all of `infinity files get`, which syncs the file to disk."""
    with lab_grid.LabGrid(build_dir, 2) as lab, openssh.Servers(lab, [SENDER]) as servers:
        large = Folder(lab, servers, build_dir, "large", [LARGE_MIB << 20])
        os.rename(f"{large.path}/0", f"{large.path}/large")
        lab.on(SENDER, lab.infinity, "files", "add", f"{large.path}/large")
        os.sync()

        def get():
            took_s, _ = large.time(lab.infinity, "files", "get", "--to", f"{large.target}/large", "large")
            lab.on(RECEIVER, lab.infinity, "files", "remove", "large")
            job_costs.await_idle(lab)
            return took_s

        yield rows.Row(f"files get of {LARGE_MIB} MiB; rsync", "s", *rows.measure_in_turn(rounds, get, large.rsync), ">= 0.5")


def measure_memory(build_dir, _):
    with lab_grid.Lab(build_dir, 2) as lab:
        huge = Folder(lab, openssh.Servers(lab, []), build_dir, "huge", [HUGE_MIB << 20])
        with huge.served():
            shutil.rmtree(huge.path)
            huge.ours()
    for end, mib in (("sender", huge.sender_mib), ("receiver", huge.receiver_mib[0])):
        yield rows.Row(f"memory growth of the {end} during a {HUGE_MIB} MiB transfer", "MiB", mib, None, None, "<= 40")


def time_lines(commands, is_done):
    """Starts all commands at once. Returns the seconds until each has printed a line matching
    `is_done`."""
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


def measure_swarm(mbit, limit, build_dir, _):
    """Measures full nodes, from `infinity run` until the job leaves the "staging" state."""
    with lab_grid.LabGrid(build_dir, 1 + SWARM_HOSTS) as lab:
        path = os.path.join(lab.directory, "input")
        shape(lab, mbit)

        def stage(n_hosts):
            with open(path, "wb") as file:  # new contents, so that no host has them cached
                file.write(os.urandom(SWARM_MIB << 20))
            begin = time.time()
            job = json.loads(lab.on(SENDER, lab.infinity, "run", "--quiet", "--json", "--nodes", str(n_hosts),
                                    "--time-limit", "1m", "--input", path, "/usr/bin/true"))
            return next(step["end-unix"] for step in job["steps"] if step["step"] == "staging") / 1e6 - begin

        one_s, all_s = stage(1), stage(SWARM_HOSTS)
        what = f"{SWARM_MIB} MiB to {SWARM_HOSTS} hosts at {mbit} Mbit/s"
        yield rows.Row(f"{what}; to one host", "s", all_s, one_s, all_s / one_s, limit)
        if mbit < 200:
            return

        lab_grid.run([*TORRENT, "make", path])
        torrent_s = time_lines(
            [[*lab.enter(host, "--net"), *TORRENT, "join", path, lab.directory if host == SENDER else f"{path}.{host}",
              *(lab.addresses[other] for other in lab.hosts[:i + 1])] for i, host in enumerate(lab.hosts)],
            lambda line: line == "complete\n")
        yield rows.Row(f"{what}; libtorrent", "s", all_s, torrent_s, torrent_s / all_s, ">= 1")

        with openssh.Servers(lab, [SENDER]) as servers:
            begin = time.monotonic()
            for host in lab.hosts[1:]:
                lab.on(host, "scp", "-q", "-O", "-F", servers.client_config, "-c", CIPHER, f"{SENDER}:{path}", "/dev/null")
            scp_s = time.monotonic() - begin
        yield rows.Row(f"{what}; scp to each in turn", "s", all_s, scp_s, scp_s / all_s, ">= 4")


def measure_simulated(build_dir, rounds):
    for n_hosts in (64, 1000):
        runs = [map(float, subprocess.run([os.path.join(build_dir, "tests", "sim", "swarm"), str(n_hosts), str(seed)],
                                          stdout=subprocess.PIPE, check=False).stdout.split()) for seed in range(rounds)]
        claims = (("99 % of hosts done", "<= 1.3"), ("all done", "<= 1.5"), ("sent by the origin", "<= 2"))
        for (what, limit), values in zip(claims, zip(*runs), strict=True):
            yield rows.Row(f"simulated, {n_hosts} hosts: {what}", "× one", max(values), None, None, limit, values)


def measure_outputs(build_dir, _):
    """Measures all of `infinity run`, including the download of the output files."""
    with lab_grid.LabGrid(build_dir, 2) as lab:
        lab_grid.run([lab.infinity, "lab", "delay", "--name", lab.name, RECEIVER, "25"])
        for n_files, limit in ((4096, "<= 10"), (20000, "<= 60")):
            folder = os.path.join(lab.directory, str(n_files))
            os.mkdir(folder)
            begin = time.monotonic()
            lab.on(SENDER, "env", "-C", folder, lab.infinity, "run", "--wait", "--", "/bin/sh", "-c",
                   f"head -c {n_files}K /dev/urandom | split -a4 -b1K")
            yield rows.Row(f"a job with {n_files} outputs of 1 KiB, 50 ms round trip", "s", time.monotonic() - begin, None, None, limit)


def measure_repeated_job(build_dir, rounds):
    """Measures a job script in an unchanged folder, on a host that has run it before. The processor
    time is that of both daemons, and includes their cleanup after the job."""
    with lab_grid.LabGrid(build_dir, 2) as lab:
        folder = os.path.join(lab.directory, "case")
        os.mkdir(folder)
        for number in range(N_INPUTS):
            with open(f"{folder}/{number}.dat", "wb") as file:
                file.write(os.urandom(INPUT_BYTES))
        with open(f"{folder}/job.sh", "w", encoding="utf-8") as file:
            file.write(f"#!/bin/sh\n#SBATCH --nodes=1\ntest $(cat *.dat | wc -c) = {N_INPUTS * INPUT_BYTES}\n")
        pids = [lab.daemon_pid(host) for host in lab.hosts]

        def read_counters():
            return sum(map(lab_grid.core_seconds, pids)), job_costs.count_received_bytes(pids[1])

        def run_job():
            before = read_counters()
            lab_grid.run([*lab.enter(SENDER), "env", "-C", folder, lab.infinity, "run", "./job.sh"])
            time.sleep(CLEANUP_S)
            return [end - begin for begin, end in zip(before, read_counters())]

        time.sleep(3)  # the hashes of files that have just changed are not cached
        first_s, _ = run_job()
        times, sizes = zip(*(run_job() for _ in range(rounds)))
    what, cpu_s = f"a repeated job with {N_INPUTS} inputs of 20 kB", statistics.median(times)
    yield rows.Row(f"{what}, processor time; the first job", "s", cpu_s, first_s, cpu_s / first_s, "<= 0.5", times)
    yield rows.Row(f"{what}, traffic to the host", "% of the inputs",
                   100 * max(sizes) / (N_INPUTS * INPUT_BYTES), None, None, "<= 1")


def measure_deaths(build_dir, _):
    """Measures search after nodes are killed. The searcher is blocked from the sharer, so it
    needs a supernode."""
    with lab_grid.LabGrid(build_dir, 5, policy=["--supernode", "no"]) as lab:
        first, second, sharer, searcher, _ = lab.hosts

        def control(verb, *hosts):
            lab_grid.run([lab.infinity, "lab", verb, "--name", lab.name, *hosts])

        def await_search(host, finds):
            begin = time.monotonic()
            while bool(lab.on(host, lab.infinity, "files", "search", "--quiet", "passwd")) != finds:
                if time.monotonic() - begin > 60:
                    sys.exit(f"search results on {host} did not change within a minute")
                time.sleep(0.05)
            return time.monotonic() - begin

        control("block", sharer, searcher)
        lab.on(sharer, lab.infinity, "files", "add", "/etc/passwd")
        await_search(searcher, True)
        control("kill", first)
        begin = time.monotonic()
        lab.on(second, lab.infinity, "host", "set", "--supernode", "yes")
        await_search(searcher, True)
        yield rows.Row("supernode killed: time until its files are found again", "s", time.monotonic() - begin, None, None, "<= 10")
        control("unblock", sharer, searcher)
        control("kill", sharer)
        yield rows.Row("node killed: time until its file leaves the search results", "s", await_search(second, False), None, None, "<= 5")


def ensure_packages(packages, may_install):
    if subprocess.run(["dpkg", "--status", *packages], capture_output=True, check=False).returncode == 0:
        return
    if not may_install:
        sys.exit(f"this benchmark needs {', '.join(packages)}; use --install to install them")
    subprocess.run(["apt-get", "install", "-y", "-qq", "--no-install-recommends", *packages], check=True,
                   stdout=sys.stderr, env={**os.environ, "DEBIAN_FRONTEND": "noninteractive"})


def main():
    # Nine nodes at 200 Mbit/s saturate two cores. The slow swarm measures the protocol rather than
    # the CPU.
    parts = {"pair": measure_pair, "swarm": functools.partial(measure_swarm, 200, "<= 1.7"),
             "slow-swarm": functools.partial(measure_swarm, 50, "<= 1.3"),
             "simulated": measure_simulated, "memory": measure_memory,
             "outputs": measure_outputs, "repeated-job": measure_repeated_job, "deaths": measure_deaths, "get": measure_get,
             "small-files": functools.partial(job_costs.run_as_user, small_files.measure),
             **{name: functools.partial(job_costs.measure, part) for name, part in job_costs.PARTS.items()}}
    parser = rows.parser(__doc__)
    parser.add_argument("--install", action="store_true", help="install the reference programs if missing")
    parser.add_argument("--only", choices=parts, help="run only this part")
    options = parser.parse_args()
    if options.only in (None, "pair", "swarm", "get"):
        openssh.ensure(options.install)
        ensure_packages(["iperf3", "python3-libtorrent"], options.install)
    if options.only in (None, "pair", "get", "small-files"):
        ensure_packages(["rsync"], options.install)
    table = [row for name, measure in parts.items() if options.only in (None, name)
             for row in measure(os.path.abspath(options.build_dir), options.rounds)]
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
