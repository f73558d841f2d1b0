#!/usr/bin/env python3
"""Sixteen people in a chat room, each on a host of their own: how long a message takes to all others, what the processes of one
who says nothing take, and whether anything is lost, doubled or swapped while somebody is killed every second."""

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
from lab_grid import SUBMITTER, LabGrid, run

ENTER_TIMEOUT_S = 60
MPI_TIMEOUT_S = 180
QUIET_TIMEOUT_S = 60
BETWEEN_S = 0.1
IDLE_S = 10
KILL_EVERY_S = 1
# A room takes five a second of each.
SAY_EVERY_S = 0.26
MAX_TABLE_MEMBERS = 31


class Person:
    """`infinity chat` on a host, from its start to its end. What it prints is kept with the time when that was read."""

    number = 0

    def __init__(self, lab, host):
        Person.number += 1
        self.name = f"{host}-{Person.number}"
        self.host = host
        self.process = subprocess.Popen([*lab.enter(host), lab.infinity, "chat", "--json"], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, bufsize=0)
        os.set_blocking(self.process.stdout.fileno(), False)
        self.rest = b""
        self.way = None  # None before it is in
        self.heard = []  # (text, when) of what was said
        self.n_said = 0

    def say(self):
        """The next of its own messages; its text."""
        text = f"{self.name} {self.n_said}"
        self.n_said += 1
        self.process.stdin.write(text.encode() + b"\n")
        return text

    def read(self):
        """What there is to read; False at the end."""
        try:
            data = self.process.stdout.read(1 << 20)
        except BlockingIOError:
            return True
        now = time.monotonic()
        if data is None:
            return True
        *lines, self.rest = (self.rest + data).split(b"\n")
        for line in lines:
            self._take(json.loads(line), now)
        return bool(data)

    def _take(self, event, now):
        if event["event"] in ("entered", "way"):
            self.way = event["way"]
        elif event["event"] == "said":
            self.heard.append((event["text"], now))
        elif event["event"] in ("refused", "closed"):
            sys.exit(f"{self.name}: {event}")

    def get_pid(self):
        """Of the program itself, which nsenter waits for."""
        with open(f"/proc/{self.process.pid}/task/{self.process.pid}/children", encoding="utf-8") as file:
            return int(file.read().split()[0])

    def kill(self):
        if self.process.poll() is None:
            os.kill(self.get_pid(), signal.SIGKILL)
        self.process.wait()
        self.process.stdin.close()
        self.process.stdout.close()


class Room:
    """All who are in it; the first host serves it."""

    def __init__(self, lab):
        self.lab = lab
        self.selector = selectors.DefaultSelector()
        self.people = []
        self.gone = []

    def __enter__(self):
        self.lab.on(SUBMITTER, self.lab.infinity, "chat", "serve")
        for host in self.lab.hosts:
            self.enter(host)
        self.listen_until("everybody in the room", lambda: all(person.way for person in self.people), ENTER_TIMEOUT_S)
        return self

    def __exit__(self, *_):
        while self.people:
            self.kill(self.people[0])

    def enter(self, host):
        person = Person(self.lab, host)
        self.people.append(person)
        self.selector.register(person.process.stdout, selectors.EVENT_READ, person)

    def kill(self, person):
        self.people.remove(person)
        self.selector.unregister(person.process.stdout)
        person.read()
        person.kill()
        self.gone.append(person)

    def listen(self, until):
        """Reads what comes, until that time or the first of it."""
        for key, _ in self.selector.select(max(until - time.monotonic(), 0)):
            if not key.data.read():
                sys.exit(f"{key.data.name} has ended")

    def listen_until(self, what, condition, timeout_s):
        deadline = time.monotonic() + timeout_s
        while not condition():
            if time.monotonic() > deadline:
                sys.exit(f"never came: {what}")
            self.listen(deadline)


def ping_pong_ms(lab):
    """There and back between two ranks on two hosts, as a job has it."""
    ping = json.loads(run([*lab.enter(SUBMITTER), lab.infinity, "run", "--quiet", "--nodes", "2",
                           os.path.join(os.path.dirname(lab.infinity), "..", "tasks", "taskping"), "--json"]))
    return 1000 * ping["pairs"][0]["round_trip_s"][0]


def has_table_settled(lab):
    """A minute after the start all nodes take over their parts of it, once, which is no work of the chat's."""
    stats = (json.loads(lab.on(host, lab.infinity, "table", "stats", "--json")) for host in lab.hosts)
    return all(each["members"] == min(len(lab.hosts), MAX_TABLE_MEMBERS) and each["ready"] == each["shards"] for each in stats)


def delays_ms(room, n_messages):
    """Of one message at a time, to each of the others."""
    delays = []
    for number in range(n_messages):
        author = room.people[number % len(room.people)]
        marks = {person: len(person.heard) for person in room.people}
        began = time.monotonic()
        text = author.say()
        room.listen_until(text, lambda marks=marks: all(len(person.heard) > mark for person, mark in marks.items()),
                          QUIET_TIMEOUT_S)
        delays += [1000 * (person.heard[mark][1] - began) for person, mark in marks.items() if person is not author]
        pause = time.monotonic() + BETWEEN_S
        while time.monotonic() < pause:
            room.listen(pause)
    return sorted(delays)


def processes_of(lab):
    """The host of each process in the lab, by its number here."""
    parents = {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
                rest = file.read().rpartition(")")[2]
        except OSError:
            continue  # ended meanwhile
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


def processor_s(pid):
    """Of all threads, in nanosecond steps."""
    used = 0
    for thread in os.listdir(f"/proc/{pid}/task"):
        with open(f"/proc/{pid}/task/{thread}/schedstat", encoding="utf-8") as file:
            used += int(file.read().split()[0])
    return used / 1e9


def idle_percent(lab, room):
    """Of a core: what all processes of the busiest guest's host take, and what the room's host has for one guest."""
    watched = processes_of(lab)
    # they are started from outside
    watched.update({person.get_pid(): person.host for person in room.people})
    before = {pid: processor_s(pid) for pid in watched}
    began = time.monotonic()
    while time.monotonic() < began + IDLE_S:
        room.listen(began + IDLE_S)
    used = collections.Counter()
    for pid, host in watched.items():
        if os.path.exists(f"/proc/{pid}"):
            used[host] += 100 * (processor_s(pid) - before[pid]) / (time.monotonic() - began)
    server = used.pop(SUBMITTER)
    return max(used.values()), server / (len(room.people) - 1)


def talk(room, n_messages):
    """All at once, while one of them is killed and another comes every second."""
    turn = kill = time.monotonic()
    n_said = 0
    while n_said < n_messages:
        for person in room.people:
            if person.way:
                person.say()
                n_said += 1
        if time.monotonic() > kill:
            kill += KILL_EVERY_S
            victim = random.choice(room.people)
            room.kill(victim)
            room.enter(victim.host)
        turn = max(turn + SAY_EVERY_S, time.monotonic())
        while time.monotonic() < turn:
            room.listen(turn)
    living = {person.name: person.n_said for person in room.people if person.n_said}

    def has_all(person):
        latest = dict(text.split() for text, _ in person.heard)
        return all(int(latest.get(name, -1)) == said - 1 for name, said in living.items())
    room.listen_until("all that the living said", lambda: all(map(has_all, room.people)), QUIET_TIMEOUT_S)


def count_faults(people):
    """What somebody was not shown, or twice, or too early: of each author, one number has to follow the other."""
    faults = 0
    for person in people:
        last = {}
        for text, _ in person.heard:
            name, number = text.split()
            faults += name in last and int(number) != last[name] + 1
            last[name] = int(number)
    return faults


def main():
    parser = rows.parser(__doc__)
    parser.add_argument("--people", type=int, default=16, help="how many, each on a host")
    parser.add_argument("--messages", type=int, default=20000, help="how many are said while people are killed")
    options = parser.parse_args()
    with LabGrid(options.build_dir, n_hosts=options.people) as lab:
        deadline = time.monotonic() + MPI_TIMEOUT_S
        while not has_table_settled(lab):
            if time.monotonic() > deadline:
                sys.exit("the table does not settle")
            time.sleep(1)
        ping_ms = ping_pong_ms(lab)
        with Room(lab) as room:
            by_link = delays_ms(room, 10 * options.rounds)
            room.listen_until("all by MPI", lambda: all(person.way == "mpi" for person in room.people
                                                        if person.host != SUBMITTER), MPI_TIMEOUT_S)
            delays = delays_ms(room, 20 * options.rounds)
            guest, server = idle_percent(lab, room)
            talk(room, options.messages)
            faults = count_faults(room.people + room.gone)
            n_killed = len(room.gone)
    p50, p99 = statistics.median(delays), delays[int(len(delays) * 0.99)]
    print(f"beside: p50 is {p50 / ping_ms:.1f} times MPI's ping-pong; over links, before MPI is there, it is "
          f"{statistics.median(by_link):.2f} ms; {n_killed} were killed", file=sys.stderr)
    return rows.finish([
        rows.Row("said, shown at all others, p50; MPI ping-pong between two hosts", "ms", p50, ping_ms, None, "<= 20"),
        rows.Row("the same, p99", "ms", p99, ping_ms, None, "<= 45"),
        rows.Row("an idle guest's processes", "% of a core", guest, None, None, "<= 2"),
        rows.Row("the room's processes for an idle guest", "% of a core", server, None, None, "<= 1"),
        rows.Row(f"lost, doubled or swapped of {options.messages} messages, one killed a second", "messages", faults,
                 None, None, "<= 0")], options.json)


if __name__ == "__main__":
    sys.exit(main())
