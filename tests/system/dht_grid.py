"""A lab grid that records what its DHT has acknowledged, so that tests can compare reads with it."""

import collections
import concurrent.futures
import contextlib
import itertools
import json
import pathlib
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "bench"))
from lab_grid import HOME, Lab, preload, run

TIMEOUT_S = 90
N_COPIES = 5
STATE_DIR = f"{HOME}/infinity"

# Runs many commands in a host with one `lab exec`.
RUNNER = """import json, subprocess, sys, time
results = []
for command in json.load(sys.stdin):
    began = time.monotonic()
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
    results.append([done.returncode, done.stdout, done.stderr, time.monotonic() - began])
json.dump(results, sys.stdout)
"""

Result = collections.namedtuple("Result", "status out err seconds")


def poll(condition, description):
    """`description` is a function that describes the last state, for the error message."""
    deadline = time.monotonic() + TIMEOUT_S
    pause_s = 0.1
    while not condition():
        assert time.monotonic() < deadline, f"timed out: {description()}"
        time.sleep(pause_s)
        # Most conditions start processes, so long waits poll less often.
        pause_s = min(1.2 * pause_s, 0.8)


def at_once(function, items):
    with concurrent.futures.ThreadPoolExecutor(len(items)) as pool:
        return list(pool.map(function, items))


class DhtGrid(Lab):
    """`values` maps each key to its last acknowledged value, or to None if it was deleted. The
    clocks of the hosts in `ahead` are two hours fast."""

    def __init__(self, n_hosts, ahead=()):
        super().__init__(sys.argv[1], n_hosts, name=f"dht-{time.monotonic_ns()}")
        self.values = {}
        self._ahead = ahead
        self._numbers = itertools.count()
        self._slowest_s = 0

    def _prepare(self):
        clock = pathlib.Path(self.infinity).parents[1] / "tests/system/grid-clock.so"
        for host in self._ahead:
            self.on(host, "env", "ASAN_OPTIONS=verify_asan_link_order=0", *preload(clock),
                    "GRID_CLOCK_AHEAD_S=7200", self.infinity, "daemon", "start")
        self.must("oak", "grid", "create", "test", "--node-name", "oak")
        for host in self.hosts[1:]:
            self.must(host, "grid", "join", self.must("oak", "grid", "invite").split()[0], "--node-name", host)
        self.await_replicated(self.hosts)

    def __exit__(self, kind=None, *rest):
        for host in getattr(self, "hosts", ()) if kind else ():
            with contextlib.suppress(SystemExit):
                print(f"--- daemon.log of {host}\n{self.on(host, 'tail', '-20', f'{STATE_DIR}/daemon.log')}",
                      file=sys.stderr)
        super().__exit__()

    def must(self, host, *arguments):
        return self.on(host, self.infinity, *arguments)

    def shell(self, host, script):
        return self.on(host, "sh", "-ec", script)

    def call_each(self, host, commands):
        """Runs `infinity` with each list of arguments in turn, and returns the results."""
        printed = run(self.command(host, sys.executable, "-ISc", RUNNER),
                      json.dumps([[self.infinity, *arguments] for arguments in commands]))
        results = [Result(*row) for row in json.loads(printed)]
        self._slowest_s = max([self._slowest_s] + [result.seconds for result in results])
        return results

    def call(self, host, *arguments):
        return self.call_each(host, [arguments])[0]

    @contextlib.contextmanager
    def measure(self, label):
        """Reports the slowest command in the block as a TAP comment."""
        self._slowest_s = 0
        yield
        print(f"# {label}: the slowest operation took {self._slowest_s:.2f} s", flush=True)

    def _write(self, host, changes, options=()):
        results = self.call_each(host, [["del", key] if value is None else ["put", *options, key, value]
                                        for key, value in changes.items()])
        failed = [result.err for result in results if result.status != 0]
        assert not failed, f"{len(failed)} writes failed on {host}: {failed[:5]}"
        self.values.update(changes)

    def put(self, host, keys, *options):
        """Gives each key a value that it never had before."""
        self._write(host, {key: f"{host}-{next(self._numbers)}" for key in keys}, options)

    def delete(self, host, keys):
        self._write(host, dict.fromkeys(keys))

    def find_mismatches(self, host, keys):
        """Returns the results of the gets that differ from the last acknowledged write, by key."""
        def matches(value, result):
            return (result.status, result.out) == (0, value) or (
                value is None and result.status == 1 and "not found" in result.err)

        results = zip(keys, self.call_each(host, [["get", key] for key in keys]))
        return {key: result for key, result in results if not matches(self.values[key], result)}

    def check(self, hosts, keys=None):
        """Reads each key once, or all keys. The hosts share the work."""
        keys = list(keys or self.values)
        parts = at_once(lambda i: self.find_mismatches(hosts[i], keys[i::len(hosts)]), range(len(hosts)))
        wrong = [(host, key, self.values[key], result) for host, part in zip(hosts, parts)
                 for key, result in part.items()]
        assert not wrong, f"{len(wrong)} of {len(keys)} gets are wrong: {wrong[:5]}"

    def check_listing(self, host):
        listed = [key for key in self.must(host, "dht", "list", "--quiet").split() if not key.startswith("account/")]
        expected = sorted(key for key, value in self.values.items() if value is not None)
        assert listed == expected, set(listed) ^ set(expected)

    @contextlib.contextmanager
    def traffic(self, host, keys):
        """Puts, deletes and gets `keys` on `host` while the block runs. Every command must work."""
        stop = threading.Event()

        def work():
            upcoming = itertools.cycle(keys)
            while not stop.is_set():
                some = list(itertools.islice(upcoming, 6))
                self.put(host, some[:4])
                self.delete(host, some[:1])
                wrong = self.find_mismatches(host, some)
                assert not wrong, wrong

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            worker = pool.submit(work)
            try:
                yield
            finally:
                stop.set()
            worker.result()

    def stats(self, host):
        return json.loads(self.must(host, "dht", "stats", "--json"))

    def await_stats(self, hosts, condition):
        for host in hosts:
            poll(lambda: condition(self.stats(host)), lambda: f"{host} reports {self.stats(host)}")

    def await_replicated(self, hosts):
        """Waits until `hosts` are the whole DHT, and each key is on exactly its replicas."""
        self.await_stats(hosts, lambda stats: stats["nodes"] == len(hosts) and stats["under-replicated-keys"] == 0
                         and stats["current-shards"] == stats["shards"])

        def counts():
            n_keys = len(self.must(hosts[0], "dht", "list", "--quiet").split())
            return n_keys * min(len(hosts), N_COPIES), sum(self.stats(host)["keys"] for host in hosts)

        poll(lambda: len(set(counts())) == 1, lambda: f"the expected and stored copies are {counts()}")
