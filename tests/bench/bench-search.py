#!/usr/bin/python3
"""Measures a search for one file hash, with eight supernodes that have ten thousand files each.

The time includes the D-Bus call, the queries to all eight supernodes and their replies. The
reference round trip is the time for eight plain UDP echoes between the same hosts."""

import contextlib
import hashlib
import os
import random
import socket
import sqlite3
import statistics
import subprocess
import sys
import time

import bare_bus
import lab_grid
import rows

from gi.repository import GLib

N_SUPERNODES = 8
FOUND_TIMEOUT_S = 60
PAUSE_S = 0.002  # before each search and echo, to stay within the limit of 500 queries per second
ECHO_PORT = 7
# See discovery/files/inf-owner-files.c.
LIST_SCHEMA = """PRAGMA application_id = 0x496e6646; PRAGMA user_version = 1;
CREATE TABLE files (id BLOB PRIMARY KEY, name TEXT NOT NULL, added INTEGER NOT NULL) STRICT, WITHOUT ROWID;"""


def content(host, number):
    return f"{host} {number}\n".encode()


def fill(host, n_files):
    """Runs on `host` while infinityd is stopped. Writes the state that `infinity files add`
    would create."""
    home = os.environ["INFINITY_HOME"]
    entries = []
    for number in range(n_files):
        data = content(host, number)
        digest = hashlib.sha256(data)
        path = os.path.join(home, "objects", digest.hexdigest()[:2], digest.hexdigest()[2:])
        os.makedirs(os.path.dirname(path), mode=0o700, exist_ok=True)
        with open(path, "wb") as file:
            file.write(data)
        os.chmod(path, 0o400)
        entries.append((digest.digest(), f"{host}-{number}.txt", number))
    with contextlib.closing(sqlite3.connect(os.path.join(home, "files"))) as db, db:
        db.executescript(LIST_SCHEMA)
        db.executemany("INSERT INTO files VALUES (?, ?, ?)", entries)


def probe(n_searches, n_files, hosts):
    """Runs on the searching host. Prints the median search time in milliseconds."""
    connection = bare_bus.Connection()

    def search(host, number):
        term = hashlib.sha256(content(host, number)).hexdigest()
        call = bare_bus.encode("Files1", "Search", GLib.Variant("(as)", ([term],)))
        time.sleep(PAUSE_S)
        began = time.monotonic()
        reply = connection.call(call)
        took_ms = (time.monotonic() - began) * 1000
        return took_ms, [each["peer-name"] for each in bare_bus.decode(reply)[0]] == [host]

    deadline = time.monotonic() + FOUND_TIMEOUT_S
    while not all(search(host, n_files - 1)[1] for host in hosts):
        if time.monotonic() > deadline:
            sys.exit(f"some files were not found within {FOUND_TIMEOUT_S} s")
        time.sleep(0.1)
    choice = random.Random(1)
    took = [search(choice.choice(hosts), choice.randrange(n_files)) for _ in range(n_searches)]
    assert all(is_found for _, is_found in took)
    print(statistics.median(milliseconds for milliseconds, _ in took))


def echo():
    """Runs on a supernode. Echoes datagrams until it is killed."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as here:
        here.bind(("", ECHO_PORT))
        print("ready", flush=True)
        while True:
            data, sender = here.recvfrom(2048)
            here.sendto(data, sender)


def ping(n_times, addresses):
    """Runs on the searching host. Prints the median time until all addresses have replied, in
    milliseconds."""
    took = []
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as here:
        here.settimeout(10)
        for _ in range(n_times):
            time.sleep(PAUSE_S)
            began = time.monotonic()
            for address in addresses:
                here.sendto(b"x" * 150, (address, ECHO_PORT))
            for _ in addresses:
                here.recvfrom(2048)
            took.append((time.monotonic() - began) * 1000)
    print(statistics.median(took))


def main():
    parser = rows.parser(__doc__)
    parser.add_argument("--files", type=int, default=10000, help="number of files per supernode (default: 10000)")
    parser.add_argument("--searches", type=int, default=300, help="number of searches per round (default: 300)")
    options = parser.parse_args()
    with lab_grid.LabGrid(options.build_dir, N_SUPERNODES + 1) as lab:
        def here(host, *words):
            return lab_grid.run([*lab.enter(host), sys.executable, os.path.abspath(__file__), *words])

        supernodes = lab.hosts[1:]
        lab.on(lab_grid.SUBMITTER, lab.infinity, "host", "set", "--supernode", "no")
        for host in supernodes:
            lab.on(host, lab.infinity, "host", "set", "--supernode", "yes")
            lab.on(host, lab.infinity, "daemon", "stop")
            here(host, "fill", host, str(options.files))
            lab.on(host, lab.infinity, "daemon", "start")
        for host in supernodes:  # the echo servers stop with the lab
            echo = [*lab.enter(host), sys.executable, os.path.abspath(__file__), "echo"]
            subprocess.Popen(echo, stdout=subprocess.PIPE).stdout.readline()
        ours, reference = [], []
        for _ in range(options.rounds):
            rtt_ms = float(here(lab_grid.SUBMITTER, "ping", str(options.searches),
                                *(lab.addresses[host] for host in supernodes)))
            reference.append(2 * rtt_ms + 1)
            ours.append(float(here(lab_grid.SUBMITTER, "probe", str(options.searches), str(options.files),
                                   *supernodes)))
    ratio = statistics.median(one / other for one, other in zip(ours, reference))
    return rows.finish([rows.Row(
        f"search for one hash, {N_SUPERNODES} supernodes with {options.files} files each; two round trips + 1 ms",
        "ms", statistics.median(ours), statistics.median(reference), ratio, "<= 1", ours, reference)], options.json)


if __name__ == "__main__":
    if sys.argv[1:2] == ["fill"]:
        fill(sys.argv[2], int(sys.argv[3]))
    elif sys.argv[1:2] == ["probe"]:
        probe(int(sys.argv[2]), int(sys.argv[3]), sys.argv[4:])
    elif sys.argv[1:2] == ["ping"]:
        ping(int(sys.argv[2]), sys.argv[3:])
    elif sys.argv[1:2] == ["echo"]:
        echo()
    else:
        sys.exit(main())
