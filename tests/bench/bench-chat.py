#!/usr/bin/env python3
"""Measures a chat room with sixteen users on separate hosts: latency, idle CPU use, and whether
messages are lost, duplicated or reordered while one user is killed every second."""

import collections
import json
import os
import random
import selectors
import signal
import statistics
import subprocess
import sys
import time

import rows
from lab_grid import SUBMITTER, LabGrid, core_seconds, run

ENTER_TIMEOUT_S = 60
MPI_TIMEOUT_S = 180
QUIET_TIMEOUT_S = 60
BETWEEN_S = 0.1
IDLE_S = 10
KILL_EVERY_S = 1
# A room accepts five messages per second from each user.
SEND_EVERY_S = 0.26


class User:
    """One `infinity chat` process on a host. Records each message with the time it was read."""

    number = 0

    def __init__(self, lab, host):
        User.number += 1
        self.name = f"{host}-{User.number}"
        self.host = host
        self.process = subprocess.Popen([*lab.enter(host), lab.infinity, "chat", "--json"], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, bufsize=0)
        os.set_blocking(self.process.stdout.fileno(), False)
        self.rest = b""
        self.transport = None  # None until the user has entered the room
        self.received = []  # (text, time received)
        self.n_sent = 0

    def send(self):
        """Sends the next numbered message and returns its text."""
        text = f"{self.name} {self.n_sent}"
        self.n_sent += 1
        self.process.stdin.write(text.encode() + b"\n")
        return text

    def read(self):
        """Reads the available output. Returns False at end of file."""
        try:
            data = self.process.stdout.read(1 << 20)
        except BlockingIOError:
            return True
        now = time.monotonic()
        if data is None:
            return True
        *lines, self.rest = (self.rest + data).split(b"\n")
        for line in lines:
            self._handle_event(json.loads(line), now)
        return bool(data)

    def _handle_event(self, event, now):
        if event["event"] in ("entered", "transport"):
            self.transport = event["transport"]
        elif event["event"] == "message":
            self.received.append((event["text"], now))
        elif event["event"] in ("refused", "closed"):
            sys.exit(f"{self.name}: {event}")

    def get_pid(self):
        """Returns the PID of the chat program, which is a child of nsenter."""
        with open(f"/proc/{self.process.pid}/task/{self.process.pid}/children", encoding="utf-8") as file:
            return int(file.read().split()[0])

    def kill(self):
        if self.process.poll() is None:
            os.kill(self.get_pid(), signal.SIGKILL)
        self.process.wait()
        self.process.stdin.close()
        self.process.stdout.close()


class Room:
    """All users in the room. The first host serves the room."""

    def __init__(self, lab):
        self.lab = lab
        self.selector = selectors.DefaultSelector()
        self.people = []
        self.gone = []

    def __enter__(self):
        self.lab.on(SUBMITTER, self.lab.infinity, "chat", "serve")
        for host in self.lab.hosts:
            self.enter(host)
        self.listen_until("all users to enter the room", lambda: all(person.transport for person in self.people), ENTER_TIMEOUT_S)
        return self

    def __exit__(self, *_):
        while self.people:
            self.kill(self.people[0])

    def enter(self, host):
        person = User(self.lab, host)
        self.people.append(person)
        self.selector.register(person.process.stdout, selectors.EVENT_READ, person)

    def kill(self, person):
        self.people.remove(person)
        self.selector.unregister(person.process.stdout)
        person.read()
        person.kill()
        self.gone.append(person)

    def listen(self, until):
        """Waits for output until the time `until`, and reads it."""
        for key, _ in self.selector.select(max(until - time.monotonic(), 0)):
            if not key.data.read():
                sys.exit(f"{key.data.name} exited unexpectedly")

    def listen_until(self, what, condition, timeout_s):
        deadline = time.monotonic() + timeout_s
        while not condition():
            if time.monotonic() > deadline:
                sys.exit(f"timed out waiting for: {what}")
            self.listen(deadline)


def ping_pong_ms(lab):
    """Returns the round-trip time between two ranks of a job on two hosts."""
    probe = os.path.join(os.path.dirname(lab.infinity), "..", "tests", "bench", "job-network-probe")
    printed = run([*lab.enter(SUBMITTER), lab.infinity, "run", "--quiet", "--nodes", "2", probe, "mpi"])
    return float(dict(line.split() for line in printed.splitlines())["mpi_us"]) / 1000


def has_dht_settled(lab):
    """The DHT synchronizes after nodes join. That work must not be counted as chat load."""
    stats = (json.loads(lab.on(host, lab.infinity, "dht", "stats", "--json")) for host in lab.hosts)
    return all(each["nodes"] == len(lab.hosts) and each["current-shards"] == each["shards"] for each in stats)


def delays_ms(room, n_messages):
    """Sends one message at a time and returns the sorted latencies to all other users."""
    delays = []
    for number in range(n_messages):
        author = room.people[number % len(room.people)]
        marks = {person: len(person.received) for person in room.people}
        began = time.monotonic()
        text = author.send()
        room.listen_until(text, lambda marks=marks: all(len(person.received) > mark for person, mark in marks.items()),
                          QUIET_TIMEOUT_S)
        delays += [1000 * (person.received[mark][1] - began) for person, mark in marks.items() if person is not author]
        pause = time.monotonic() + BETWEEN_S
        while time.monotonic() < pause:
            room.listen(pause)
    return sorted(delays)


def processes_of(lab):
    """Maps the PID of each process in the lab to its host."""
    parents = {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
                rest = file.read().rpartition(")")[2]
        except OSError:
            continue  # the process has exited
        parents[int(pid)] = int(rest.split()[1])
    hosts = {pid: host for host, pid in lab.pids.items()}
    found = {}
    for pid in parents:
        above = pid
        while above and above not in hosts:
            above = parents.get(above, 0)
        if above:
            found[pid] = hosts[above]
    return found


def idle_percent(lab, room):
    """Returns the CPU use, in percent of a core, of the busiest guest's host and of the server
    per guest."""
    watched = processes_of(lab)
    # The chat processes are not descendants of a host's init process.
    watched.update({person.get_pid(): person.host for person in room.people})
    before = {pid: core_seconds(pid) for pid in watched}
    began = time.monotonic()
    while time.monotonic() < began + IDLE_S:
        room.listen(began + IDLE_S)
    used = collections.Counter()
    for pid, host in watched.items():
        if os.path.exists(f"/proc/{pid}"):
            used[host] += 100 * (core_seconds(pid) - before[pid]) / (time.monotonic() - began)
    server = used.pop(SUBMITTER)
    return max(used.values()), server / (len(room.people) - 1)


def talk(room, n_messages):
    """Makes all users send messages, while one of them is killed and replaced every second."""
    turn = kill = time.monotonic()
    n_sent = 0
    while n_sent < n_messages:
        for person in room.people:
            if person.transport:
                person.send()
                n_sent += 1
        if time.monotonic() > kill:
            kill += KILL_EVERY_S
            victim = random.choice(room.people)
            room.kill(victim)
            room.enter(victim.host)
        turn = max(turn + SEND_EVERY_S, time.monotonic())
        while time.monotonic() < turn:
            room.listen(turn)
    living = {person.name: person.n_sent for person in room.people if person.n_sent}

    def has_all(person):
        latest = dict(text.split() for text, _ in person.received)
        return all(int(latest.get(name, -1)) == sent - 1 for name, sent in living.items())
    room.listen_until("all messages from the surviving users", lambda: all(map(has_all, room.people)), QUIET_TIMEOUT_S)


def count_faults(people):
    """Counts lost, duplicated and reordered messages, by checking that each author's numbers are
    consecutive."""
    faults = 0
    for person in people:
        last = {}
        for text, _ in person.received:
            name, number = text.split()
            faults += name in last and int(number) != last[name] + 1
            last[name] = int(number)
    return faults


def main():
    parser = rows.parser(__doc__)
    parser.add_argument("--people", type=int, default=16, help="number of users, one per host (default: 16)")
    parser.add_argument("--messages", type=int, default=20000, help="number of messages to send while users are killed (default: 20000)")
    options = parser.parse_args()
    with LabGrid(options.build_dir, n_hosts=options.people) as lab:
        deadline = time.monotonic() + MPI_TIMEOUT_S
        while not has_dht_settled(lab):
            if time.monotonic() > deadline:
                sys.exit("timed out waiting for the DHT to synchronize")
            time.sleep(1)
        ping_ms = ping_pong_ms(lab)
        with Room(lab) as room:
            by_link = delays_ms(room, 10 * options.rounds)
            room.listen_until("all users to switch to MPI", lambda: all(person.transport == "mpi" for person in room.people
                                                        if person.host != SUBMITTER), MPI_TIMEOUT_S)
            delays = delays_ms(room, 20 * options.rounds)
            guest, server = idle_percent(lab, room)
            talk(room, options.messages)
            faults = count_faults(room.people + room.gone)
            n_killed = len(room.gone)
    p50, p99 = statistics.median(delays), delays[int(len(delays) * 0.99)]
    print(f"note: p50 is {p50 / ping_ms:.1f} times MPI's ping-pong; over links, before MPI starts, it is "
          f"{statistics.median(by_link):.2f} ms; {n_killed} users were killed", file=sys.stderr)
    return rows.finish([
        rows.Row("message latency, p50; MPI ping-pong between two hosts", "ms", p50, ping_ms, None, "<= 20"),
        rows.Row("message latency, p99; MPI ping-pong between two hosts", "ms", p99, ping_ms, None, "<= 45"),
        rows.Row("CPU use of the busiest idle guest", "% of a core", guest, None, None, "<= 2"),
        rows.Row("CPU use of the server per idle guest", "% of a core", server, None, None, "<= 1"),
        rows.Row(f"lost, duplicated or reordered of {options.messages} messages, one user killed per second", "messages", faults,
                 None, None, "<= 0")], options.json)


if __name__ == "__main__":
    sys.exit(main())
