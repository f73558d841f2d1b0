#!/usr/bin/python3
"""Compares the HTTP API with nginx for small responses and a large file, and with D-Bus for
search."""

import json
import os
import re
import socket
import statistics
import sys
import time
import urllib.parse

import bare_bus
import lab_grid
import nginx
import references
import rows

from gi.repository import GLib

N_SUPERNODES = 3
N_SEARCHES = 500
N_CONNECTIONS = 16
LOAD_S = 2
FOUND_TIMEOUT_S = 60
SERVER, CLIENT, HOLDER = "oak", "elm", "ash"


def compare(what, unit, limit, pairs):
    """Returns a row from one (ours, reference) pair per round."""
    ours, reference, inverse = rows.medians(pairs)
    return rows.Row(what, unit, ours, reference, 1 / inverse, limit, *zip(*pairs))


def responses_per_core_second(lab, program, url, *options):
    """Returns thousands of responses per second of the server's CPU time."""
    pid = lab.find_pid(SERVER, program)
    before_s = lab_grid.core_seconds(pid)
    report = lab.on(CLIENT, "wrk", "-t1", f"-c{N_CONNECTIONS}", f"-d{LOAD_S}", *options, url)
    if "Non-2xx" in report or "Socket errors" in report:
        sys.exit(f"{program} did not answer every request:\n{report}")
    return int(re.search(r"(\d+) requests in", report)[1]) / (lab_grid.core_seconds(pid) - before_s) / 1000


def health(lab, node_url, nginx_url, rounds):
    for what, limit, options in ((f"{N_CONNECTIONS} connections kept open", ">= 0.07", []),
                                 ("one connection per request", ">= 0.18", ["-H", "Connection: close"])):
        yield compare(f"health, {what}; nginx", "thousand/core-second", limit, [
            (responses_per_core_second(lab, "infinityd", f"{node_url}/api/node/health", *options),
             responses_per_core_second(lab, "nginx", f"{nginx_url}/", *options)) for _ in range(rounds)])


def probe_searches(node_url, token, wanted):
    """Runs on the searching host. Prints the median search time by HTTP and by D-Bus, in
    milliseconds."""
    address = urllib.parse.urlsplit(node_url)
    web, bus = socket.create_connection((address.hostname, address.port)), bare_bus.Connection()
    call = bare_bus.encode("Files1", "Search", GLib.Variant("(as)", ([wanted],)))
    request = (f"GET /api/supernode/search/{wanted} HTTP/1.1\r\nHost: localhost\r\n"
               f"Authorization: Bearer {token}\r\n\r\n").encode()
    answers = web.makefile("rb")

    def search_by_http():
        web.sendall(request)
        head = b"".join(iter(answers.readline, b"\r\n"))
        return answers.read(int(re.search(rb"Content-Length: (\d+)", head)[1]))

    def time_ms(send, decode):
        began = time.monotonic()
        response = send()
        elapsed_ms = (time.monotonic() - began) * 1000
        assert [each["peer-name"] for each in decode(response)] == [HOLDER], response
        return elapsed_ms

    deadline = time.monotonic() + FOUND_TIMEOUT_S
    while not json.loads(search_by_http()):
        if time.monotonic() > deadline:
            sys.exit(f"the file was not found within {FOUND_TIMEOUT_S} s")
        time.sleep(0.1)
    pairs = [(time_ms(search_by_http, json.loads), time_ms(lambda: bus.call(call), lambda reply: bare_bus.decode(reply)[0]))
             for _ in range(N_SEARCHES)]
    print(json.dumps([statistics.median(side) for side in zip(*pairs)]))


def search(lab, node_url, token, rounds):
    wanted = lab.on(HOLDER, lab.infinity, "files", "add", "/etc/hosts").split()[0]
    command = [*lab.enter(SERVER), sys.executable, os.path.abspath(__file__), "probe", node_url, token, wanted]
    return compare(f"search across {N_SUPERNODES} supernodes; D-Bus", "ms", "<= 1.5",
                   [json.loads(lab_grid.run(command)) for _ in range(rounds)])


def large_file(lab, node_url, token, nginx_url, size_mib, rounds):
    path, block = os.path.join(lab.directory, "large"), os.urandom(1 << 20)
    with open(path, "wb") as file:
        file.writelines([block] * size_mib)
        os.fsync(file)
    wanted = lab.on(SERVER, lab.infinity, "files", "add", path).split()[0]

    def mib_per_second(url):
        size_bytes, seconds = lab.on(CLIENT, "curl", "-sSf", "-o", "/dev/null", "-w", "%{size_download} %{time_total}",
                                     "-H", f"Authorization: Bearer {token}", "-H", "Accept: application/octet-stream",
                                     url).split()
        assert int(size_bytes) == size_mib << 20
        return size_mib / float(seconds)

    return compare(f"{size_mib} MiB by curl from one host to another; nginx", "MiB/s", ">= 0.7", [
        (mib_per_second(f"{node_url}/api/node/resources/{wanted}"), mib_per_second(f"{nginx_url}/files/large"))
        for _ in range(rounds)])


def main():
    parser = rows.parser(__doc__)
    parser.add_argument("--install", action="store_true", help="install nginx, wrk and curl if missing")
    parser.add_argument("--mebibytes", type=int, default=1024, help="size of the large file in MiB (default: 1024)")
    options = parser.parse_args()
    references.require(options.install, "nginx", "wrk", "curl")
    with lab_grid.LabGrid(options.build_dir, N_SUPERNODES) as lab:
        for host in lab.hosts:
            lab.on(host, lab.infinity, "host", "set", "--supernode", "yes")
        lab.on(SERVER, lab.infinity, "web", "address", "--plain", lab.addresses[SERVER])
        node_url, token = (lab.on(SERVER, lab.infinity, "web", what).strip() for what in ("address", "token"))
        nginx.start(lab, SERVER)
        nginx_url = f"http://{lab.addresses[SERVER]}:{nginx.PORT}"
        table = [*health(lab, node_url, nginx_url, options.rounds), search(lab, node_url, token, options.rounds),
                 large_file(lab, node_url, token, nginx_url, options.mebibytes, options.rounds)]
    return rows.finish(table, options.json)


if __name__ == "__main__":
    if sys.argv[1:2] == ["probe"]:
        probe_searches(*sys.argv[2:])
    else:
        sys.exit(main())
