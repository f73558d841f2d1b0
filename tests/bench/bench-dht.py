#!/usr/bin/python3
"""Compares the DHT on eight nodes with etcd (three nodes), OpenDHT (two nodes) and Redis (one
server, in memory), and measures the memory of infinityd."""

import json
import subprocess
import sys
import time

import dht_clients
import lab_grid
import references
import rows

N_NODES = 8
CLIENT = lab_grid.SUBMITTER
IN_FLIGHT = dht_clients.IN_FLIGHT
N_THROUGHPUT_REQUESTS = 20_000
N_MEMORY_KEYS = 100_000
START_TIMEOUT_S = 120


def wait_until(condition, what):
    deadline = time.monotonic() + START_TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"timed out after {START_TIMEOUT_S} s waiting until {what}")
        time.sleep(0.1)


class DhtGrid(lab_grid.LabGrid):
    def start(self, host, *command):
        """Starts a process that stops with the lab."""
        return subprocess.Popen([*self.enter(host), *command], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                stderr=subprocess.DEVNULL, text=True)

    def succeeds(self, host, *command):
        return subprocess.run([*self.enter(host), *command], capture_output=True, check=False).returncode == 0

    def client(self, *words):
        return json.loads(lab_grid.run([*self.enter(CLIENT), sys.executable, dht_clients.__file__, *words]))

    def stats(self, host):
        return json.loads(self.on(host, self.infinity, "dht", "stats", "--json"))

    def wait_until_replicated(self):
        def is_replicated(stats):
            return (stats["nodes"] == N_NODES and stats["current-shards"] == stats["shards"]
                    and stats["under-replicated-keys"] == 0)

        wait_until(lambda: all(is_replicated(self.stats(host)) for host in self.hosts), "all nodes have caught up")


def start_etcd(lab, hosts):
    """Starts etcd. Returns the address of its leader, which responds fastest."""
    peers = {host: f"http://{lab.addresses[host]}:2380" for host in hosts}
    for host in hosts:
        lab.start(host, "etcd", "--name", host, "--data-dir", f"{lab_grid.HOME}/etcd", "--listen-peer-urls", peers[host],
                  "--initial-advertise-peer-urls", peers[host], "--initial-cluster", ",".join(map("=".join, peers.items())),
                  "--listen-client-urls", "http://0.0.0.0:2379", "--advertise-client-urls", f"http://{lab.addresses[host]}:2379")

    def leads(host):
        return lab.succeeds(host, "sh", "-c", "curl -sm 2 127.0.0.1:2379/metrics | grep '^etcd_server_is_leader 1'")

    wait_until(lambda: any(map(leads, hosts)), "etcd has a leader")
    return lab.addresses[next(filter(leads, hosts))]


def latency(lab, options):
    """The references' clients are one network hop from a server, and so is infinityd from the
    replicas. Infinity's times also include the D-Bus call to infinityd."""
    keys = [f"bench/{i}" for i in range(options.keys)]
    server = lab.hosts[4]
    leader = start_etcd(lab, lab.hosts[1:4])
    lab.start(server, sys.executable, dht_clients.__file__, "serve_opendht").stdout.readline()
    runs = [(lab.client("through_socket", *keys),
             {"put": lab.client("etcd", leader, *keys),
              "get": lab.client("query_opendht", lab.addresses[server], *keys)["get"]})
            for _ in range(options.rounds)]
    for operation, reference, limit in (("put", "etcd", "<= 2"), ("get", "OpenDHT", "<= 2.5")):
        pairs = [(theirs[operation] * 1000, ours[operation] * 1000) for ours, theirs in runs]
        theirs_ms, ours_ms, ratio = rows.medians(pairs)
        yield rows.Row(f"{operation}, median; {reference}", "ms", ours_ms, theirs_ms, ratio,
                       limit, [ours for _, ours in pairs], [theirs for theirs, _ in pairs])


def throughput(lab, options):
    server = lab.hosts[1]
    lab.start(server, "redis-server", "--save", "", "--protected-mode", "no", "--dir", "/tmp")
    wait_until(lambda: lab.succeeds(server, "redis-cli", "ping"), "Redis runs")

    def redis_gets_per_s():
        report = lab.on(CLIENT, "redis-benchmark", "-h", lab.addresses[server], "-c", str(IN_FLIGHT),
                        "-n", str(N_THROUGHPUT_REQUESTS), "-d", str(len(dht_clients.VALUE)), "-t", "set,get", "--csv")
        return float(report.splitlines()[-1].split('"')[3])

    lab.client("fill", str(N_THROUGHPUT_REQUESTS))
    pairs = [(redis_gets_per_s() / 1000, lab.client("gets_per_s", str(N_THROUGHPUT_REQUESTS)) / 1000)
             for _ in range(options.rounds)]
    theirs, ours, ratio = rows.medians(pairs)
    yield rows.Row(f"gets, {IN_FLIGHT} in flight; Redis", "thousand/s", ours, theirs, ratio, ">= 0.04",
                   [ours for _, ours in pairs], [theirs for theirs, _ in pairs])


def peak_mib(lab, host):
    with open(f"/proc/{lab.daemon_pid(host)}/status", encoding="utf-8") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmHWM:")) / 1024


def memory(lab, _options):
    """Ends with a single node, so that it holds every key."""
    lab.client("fill", str(N_MEMORY_KEYS))
    lab.wait_until_replicated()
    peaks = [peak_mib(lab, host) for host in lab.hosts]
    stops = [subprocess.Popen([*lab.enter(host), lab.infinity, "daemon", "stop"]) for host in lab.hosts[:-1]]
    if any([stop.wait() for stop in stops]) or lab.stats(lab.hosts[-1])["keys"] != N_MEMORY_KEYS:
        sys.exit(f"the last node did not receive all keys: {lab.stats(lab.hosts[-1])}")
    yield rows.Row(f"peak memory with {N_MEMORY_KEYS} keys, largest of {N_NODES} nodes", "MiB", max(peaks), None, None, "<= 100")
    yield rows.Row("peak memory of the last node online, with all keys", "MiB", peak_mib(lab, lab.hosts[-1]), None, None, "<= 100")


def main():
    parser = rows.parser(__doc__)
    parser.add_argument("--install", action="store_true", help="install etcd, Redis and OpenDHT if missing")
    parser.add_argument("--keys", type=int, default=1000, help="number of keys for latencies (default: 1000)")
    options = parser.parse_args()
    references.require(options.install, "etcd-server", "redis-server", "python3-opendht", "curl")
    table = []
    for measure in (latency, throughput, memory):
        with DhtGrid(options.build_dir, N_NODES) as lab:
            lab.wait_until_replicated()
            table += measure(lab, options)
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
