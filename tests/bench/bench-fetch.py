#!/usr/bin/env python3
"""Compares taskfetch with curl --parallel, and measures the effect of more ranks, --static and
the proxy."""

import asyncio
import os
import random
import re
import resource
import subprocess
import sys
import time

import lab_grid
import nginx
import references
import rows

N_SMALL = 20_000
N_SLOW = 10_000
N_LARGE = 1000
DELAYS_MS = (50, 500)
IN_FLIGHT = 32
HOST = "elm"
SERVER = "example.org"
SERVER_ADDRESS = "93.184.216.34"
SLOW_PORT = 8081


async def respond(reader, writer):
    """Serves HTTP requests. The first path component is the delay in milliseconds."""
    try:
        head = b""
        while b"Connection: close" not in head:
            head = await reader.readuntil(b"\r\n\r\n")
            delay = head.split(b"/", 2)[1]
            await asyncio.sleep(int(delay) / 1000 if delay.isdigit() else 0)
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n%s\r\nslow\n"
                         % (b"Connection: close\r\n" if b"Connection: close" in head else b""))
    except (asyncio.IncompleteReadError, ConnectionError):
        pass
    writer.close()


async def serve_slowly():
    server = await asyncio.start_server(respond, "0.0.0.0", SLOW_PORT, backlog=1024)
    print("ready", flush=True)
    await server.serve_forever()


def measure(lab, host, *command):
    """Runs a command. Returns its wall time, its CPU time including children, and its output."""
    before, started = resource.getrusage(resource.RUSAGE_CHILDREN), time.monotonic()
    printed = lab_grid.run([*lab.enter(host), "env", "-C", lab.directory, *command])
    elapsed, after = time.monotonic() - started, resource.getrusage(resource.RUSAGE_CHILDREN)
    return elapsed, after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, printed


class Fetcher:
    def __init__(self, build_dir, lab):
        self.program = os.path.join(build_dir, "tasks", "taskfetch")
        self.lab = lab

    def run(self, n_ranks, urls_file, *options, as_job=False, by_nginx=False):
        """Returns the same as measure(). A job uses the host's proxy; plain mpiexec on that host
        does not."""
        start = ([lab_grid.SUBMITTER, self.lab.infinity, "run", "--wait", "--force", "--to", ".", "--slots", str(n_ranks), "taskfetch"]
                 if as_job else [HOST, *([f"http_proxy=http://127.0.0.1:{nginx.PORT}"] if by_nginx else []),
                                 "mpiexec", "--allow-run-as-root", "--oversubscribe", "-np", str(n_ranks), self.program])
        measured = measure(self.lab, *start, "--input", urls_file, "--concurrency", str(IN_FLIGHT), "--per-host", "1000", *options)
        with open(os.path.join(self.lab.directory, "fetch.jsonl"), encoding="utf-8") as file:
            lines = file.readlines()
        os.unlink(file.name)
        with open(os.path.join(self.lab.directory, urls_file), encoding="utf-8") as file:
            n_urls = len(file.readlines())
        if len(lines) != n_urls or any('"status": 200' not in line for line in lines):
            sys.exit("some URLs were not fetched, so the measurement is invalid")
        return measured

    def time(self, *arguments, **options):
        """Returns the time that taskfetch reports, which excludes MPI startup."""
        return float(re.search(r"fetched .* in ([0-9.]+) s:", self.run(*arguments, **options)[2])[1])


def write_lists(directory, n_slow):
    delays = [DELAYS_MS[0] + (DELAYS_MS[1] - DELAYS_MS[0]) * i // n_slow for i in range(n_slow)]
    slow = [f"http://{SERVER}:{SLOW_PORT}/{delay}/{i}" for i, delay in enumerate(reversed(delays))]
    small = [f"http://{SERVER}:{nginx.PORT}/{i}" for i in range(N_SMALL)]
    files = {"small": small, "small.curl": [f'url = "{url}"\noutput = "/dev/null"' for url in small],
             "slowest-first": slow, "slow": random.Random(20).sample(slow, n_slow),
             "large": [f"http://{SERVER}:{nginx.PORT}/files/mebibyte?{i}" for i in range(N_LARGE)],
             "mebibyte": ["x" * 1023] * 1024}
    for name, lines in files.items():
        with open(os.path.join(directory, name), "w", encoding="utf-8") as file:
            file.writelines(line + "\n" for line in lines)


def small_pages(fetcher, rounds):
    curl = ["curl", "--silent", "--no-progress-meter", "--compressed", "--parallel", "--parallel-max", "64", "--config", "small.curl"]
    runs = [(fetcher.run(2, "small"), measure(fetcher.lab, HOST, *curl)) for _ in range(rounds)]
    for i, what in ((0, "time"), (1, "core-seconds")):
        ours, reference, ratio = rows.medians([(a[i], b[i]) for a, b in runs])
        yield rows.Row(f"{N_SMALL} small pages, 2 ranks, {what}; curl --parallel-max 64", "s", ours, reference, ratio, ">= 0.7")


def slow_pages(fetcher, n_slow):
    direct = {n_ranks: fetcher.time(n_ranks, "slow") for n_ranks in (1, 2, 4, 8)}
    for n_ranks in (2, 4, 8):
        linear = direct[1] / n_ranks
        yield rows.Row(f"{n_slow} slow pages, {n_ranks} ranks; one rank, divided by {n_ranks}", "s", direct[n_ranks], linear,
                       linear / direct[n_ranks], ">= 0.9")
    dealt, static = fetcher.time(8, "slowest-first"), fetcher.time(8, "slowest-first", "--static")
    yield rows.Row("slowest pages first, 8 ranks; --static", "s", dealt, static, static / dealt, ">= 1.3")
    proxied = fetcher.time(2, "slow", as_job=True)
    yield rows.Row(f"through the proxy, {n_slow} slow pages; direct", "s", proxied, direct[2], direct[2] / proxied, ">= 0.8")


def without_delay(fetcher, urls_file, what, limit, rounds):
    measured = rows.measure_in_turn(rounds, lambda: fetcher.time(2, urls_file, as_job=True), lambda: fetcher.time(2, urls_file))
    others = rows.measure_in_turn(rounds, lambda: fetcher.time(2, urls_file, by_nginx=True), lambda: fetcher.time(2, urls_file))
    return rows.Row(f"through the proxy, {what} without delay (through nginx {others[2]:.2f}); direct", "s", *measured, limit)


def main():
    parser = rows.parser(__doc__)
    parser.add_argument("--install", action="store_true", help="install nginx and curl if missing")
    parser.add_argument("--slow-pages", type=int, default=N_SLOW, help="number of slow pages; 0 skips those measurements")
    options = parser.parse_args()
    references.require(options.install, "nginx", "curl")
    with lab_grid.LabGrid(options.build_dir, 2, outside=f"{SERVER}={SERVER_ADDRESS}") as lab:
        lab.on(HOST, lab.infinity, "host", "set", "--slots=2", "--internet=yes", "--internet-rate=0", "--internet-volume=0")
        write_lists(lab.directory, options.slow_pages)
        nginx.start(lab, lab.hosts[-1])
        nginx.start(lab, HOST, proxy_for=SERVER_ADDRESS)
        serve = [*lab.enter(lab.hosts[-1]), sys.executable, os.path.abspath(__file__), "serve"]
        subprocess.Popen(serve, stdout=subprocess.PIPE).stdout.readline()  # stops with the lab
        fetcher = Fetcher(os.path.abspath(options.build_dir), lab)
        table = [*small_pages(fetcher, options.rounds),
                 *(slow_pages(fetcher, options.slow_pages) if options.slow_pages else ()),
                 without_delay(fetcher, "large", f"{N_LARGE} pages of 1 MiB", ">= 0.5", options.rounds),
                 without_delay(fetcher, "small", f"{N_SMALL} small pages", ">= 0.25", options.rounds)]
    return rows.finish(table, options.json)


if __name__ == "__main__":
    if sys.argv[1:] == ["serve"]:
        asyncio.run(serve_slowly())
    else:
        sys.exit(main())
