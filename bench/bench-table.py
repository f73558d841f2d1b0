#!/usr/bin/python3
"""Compares the DHT on eight nodes with OpenDHT and Redis (one replica, in memory) and etcd
(three replicas), and checks for lost writes."""

import json
import os
import statistics
import subprocess
import sys
import time

import lab_grid
import references
import rows
import table_clients

N_NODES = 8
CLIENT = lab_grid.SUBMITTER
VERBS = ("put", "get", "del")
IN_FLIGHT = 64
START_TIMEOUT_S = 120


def wait_until(condition, what):
    deadline = time.monotonic() + START_TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"timed out after {START_TIMEOUT_S} s waiting until {what}")
        time.sleep(0.1)


class TableGrid(lab_grid.LabGrid):
    """A grid of table-node-N_OWNERS nodes, all in the DHT. With one replica, their state is on a
    tmpfs."""

    def __init__(self, options, n_owners):
        super().__init__(options.build_dir, N_NODES)
        self.program = os.path.join(os.path.abspath(options.build_dir), "bench", f"table-node-{n_owners}")
        self.is_in_memory = n_owners == 1
        self.n_keys = options.keys
        self.rounds = range(options.rounds)

    def start(self, host, *command):
        """Starts a process that stops with the lab."""
        return subprocess.Popen([*self.enter(host), *command], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                stderr=subprocess.DEVNULL, text=True)

    def succeeds(self, host, *command):
        return subprocess.run([*self.enter(host), *command], capture_output=True, check=False).returncode == 0

    def client(self, host, *words):
        return json.loads(lab_grid.run([*self.enter(host), sys.executable, table_clients.__file__, *words]))

    def _has_settled(self, host):
        stats = json.loads(self.on(host, self.infinity, "dht", "stats", "--json"))
        return stats["members"] == N_NODES and stats["ready"] == stats["shards"]

    def _prepare(self):
        for host in self.hosts if self.is_in_memory else ():
            self.on(host, "mount", "--mkdir", "-t", "tmpfs", "-o", "mode=700", "none", f"{lab_grid.HOME}/infinity")
        self.nodes = {host: self.start(host, self.program) for host in self.hosts}
        wait_until(lambda: all(self.succeeds(host, "test", "-S", f"{lab_grid.HOME}/infinity/bus") for host in self.hosts), "all nodes run")
        super()._prepare()
        wait_until(lambda: all(map(self._has_settled, self.hosts)), "all nodes are in the DHT")
        self.node_pids = [self.find_pid(host, os.path.basename(self.program)) for host in self.hosts]
        self.keys = {host: self.client(host, "keys_owned_elsewhere", host, str(self.n_keys)) for host in self.hosts}

    def operate(self, verb, n_clients=1, in_flight=1):
        """Returns the median and total time of the operations, in seconds, on the slowest node."""
        for host in self.hosts[:n_clients]:
            print(verb, in_flight, *self.keys[host], file=self.nodes[host].stdin, flush=True)
        answers = [self.nodes[host].stdout.readline().split() for host in self.hosts[:n_clients]]
        if not all(answers):
            sys.exit(f"a {verb} failed, so the measurement is invalid")
        return [max(map(float, column)) for column in zip(*answers)]

    def latencies_ms(self, measure_reference):
        """Returns the latency of each operation inside the node, over D-Bus, and for the
        reference."""
        runs = [({verb: self.operate(verb)[0] for verb in VERBS}, self.client(CLIENT, "through_socket", *self.keys[CLIENT]),
                 measure_reference()) for _ in self.rounds]
        return [{verb: statistics.median(run[verb] for run in side) * 1000 for verb in side[0]} for side in zip(*runs)]

    def throughput(self, n_clients):
        """Returns operations per second, and per CPU second of all nodes."""
        before_s = sum(map(lab_grid.core_seconds, self.node_pids))
        elapsed_s = sum(self.operate(verb, n_clients)[1] for verb in VERBS)
        n_operations = len(VERBS) * n_clients * self.n_keys
        return n_operations / elapsed_s, n_operations / (sum(map(lab_grid.core_seconds, self.node_pids)) - before_s)


def growth(lab, what):
    """Returns the scaling rows, and the operations per second of a single node."""
    (alone, efficiency), *more = [lab.throughput(n_clients) for n_clients in (1, 2, 4, 8)]
    return [rows.Row(f"{what}, {n_clients} nodes at once ({total:.0f} ops/s); one node ({alone:.0f} ops/s)", "ops/core-second", each, efficiency,
                     each / efficiency, ">= 0.9") for n_clients, (total, each) in zip((2, 4, 8), more)], alone


def one_copy(lab):
    server = lab.hosts[1]
    lab.start(server, sys.executable, table_clients.__file__, "serve_opendht").stdout.readline()
    inside, outside, opendht = lab.latencies_ms(lambda: lab.client(CLIENT, "query_opendht", lab.addresses[server], *lab.keys[CLIENT]))
    for verb in VERBS:
        yield rows.Row(f"R = 1, {verb} (over D-Bus {outside[verb]:.2f}); OpenDHT", "ms", inside[verb], opendht.get(verb), None,
                       "<= 0.2", reference_note="" if verb in opendht else "not supported")
    table, alone = growth(lab, "R = 1")
    yield rows.Row("R = 1, one node, sequential", "ops/s", alone, None, None, ">= 5000")
    yield from table

    lab.start(server, "redis-server", "--save", "", "--protected-mode", "no", "--dir", "/tmp")
    wait_until(lambda: lab.succeeds(server, "redis-cli", "ping"), "Redis runs")

    def redis_s(command):
        report = lab.on(CLIENT, "redis-benchmark", "-h", lab.addresses[server], "-c", str(IN_FLIGHT), "-n", "20000",
                        "-d", str(len(table_clients.VALUE)), "-t", command, "--csv")
        return 1 / float(report.splitlines()[-1].split('"')[3])

    for verb, command in (("put", "set"), ("get", "get")):
        ours, redis, ratio = rows.medians([(lab.operate(verb, 1, IN_FLIGHT)[1] / lab.n_keys, redis_s(command)) for _ in lab.rounds])
        yield rows.Row(f"R = 1, {verb}, {IN_FLIGHT} in flight; Redis", "thousand ops/s", 0.001 / ours, 0.001 / redis, ratio, ">= 0.3")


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


def three_copies(lab):
    leader = start_etcd(lab, lab.hosts[1:4])
    inside, outside, etcd = lab.latencies_ms(lambda: {"put": lab.client(CLIENT, "etcd", leader, *lab.keys[CLIENT])})
    for verb in ("put", "del"):
        yield rows.Row(f"R = 3, {verb} (over D-Bus {outside[verb]:.2f}); etcd's put", "ms", inside[verb], etcd["put"],
                       inside[verb] / etcd["put"], "<= 0.5")
    yield rows.Row(f"R = 3, get (over D-Bus {outside['get']:.2f})", "ms", inside["get"], None, None, "<= 0.3")
    yield from growth(lab, "R = 3")[0]


def histories(build_dir, n_runs):
    def passes(case, seed):
        return subprocess.run([os.path.join(build_dir, "tests", "discovery", "table", "test-inf-dht-core"), "-p", case],
                              env={**os.environ, "INFINITY_DHT_SEED": str(seed)}, capture_output=True,
                              check=False).stdout.count(b"\nok 1 ")

    yield rows.Row(f"runs that lose a write, of {n_runs} simulated with kills, restarts and partitions", "runs",
                   sum(not passes("/dht/everything", seed) for seed in range(n_runs)), None, None, "<= 0")
    yield rows.Row("a deliberately lost write", "found", passes("/dht/lost-writes", 0), None, None, ">= 1")


def main():
    parser = rows.parser(__doc__)
    parser.add_argument("--install", action="store_true", help="install etcd, Redis and OpenDHT if missing")
    parser.add_argument("--keys", type=int, default=500, help="number of keys per client node (default: 500)")
    parser.add_argument("--histories", type=int, default=100, help="number of simulated runs; 0 skips them (default: 100)")
    options = parser.parse_args()
    references.require(options.install, "etcd-server", "redis-server", "python3-opendht", "curl")
    table = []
    for n_owners, measure in ((1, one_copy), (3, three_copies)):
        with TableGrid(options, n_owners) as lab:
            table += measure(lab)
    if options.histories:
        table += histories(options.build_dir, options.histories)
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
