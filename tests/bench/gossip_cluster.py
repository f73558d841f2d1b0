"""Runs one gossip implementation with a node on each lab host, behind a common interface to
start, kill, pause, disconnect and observe nodes."""

import math
import os
import re
import selectors
import shutil
import signal
import subprocess
import threading
import time
from dataclasses import dataclass

from lab_grid import Lab, run

READY_S = 60
IP_AND_UDP_HEADER_BYTES = 28
# Counts outgoing UDP and TCP traffic. Loss applies to all incoming packets.
RULES = """*filter
:INPUT ACCEPT
:OUTPUT ACCEPT
-A OUTPUT -o eth0 -p udp
-A OUTPUT -o eth0 -p tcp
{loss}COMMIT
"""
LOSS = "-A INPUT -i eth0 -m statistic --mode random --probability {probability} -j DROP\n"

interrupted = threading.Event()


@dataclass
class Event:
    time_us: int
    observer: int
    what: str  # joined, suspect, dead, left
    subject: str


class Node:
    """A node's process. `process` is nsenter, and `pid` is the program itself."""

    def __init__(self, number, command):
        self.number = number
        self.view = {}  # name -> join time
        self.is_ready = False
        self.rest = b""
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        stderr=subprocess.DEVNULL, bufsize=0)

    @property
    def pid(self):
        nsenter = self.process.pid
        with open(f"/proc/{nsenter}/task/{nsenter}/children", encoding="utf-8") as file:
            return int(file.read().split()[0])

    def send(self, line):
        self.process.stdin.write(line.encode() + b"\n")


class Cluster:
    """A context manager for a lab with nodes n1 to nN. Subclasses choose the program and parse
    its output."""

    name = ""
    port = 0

    def __init__(self, build_dir, n):
        self.build_dir = os.path.abspath(build_dir)
        self.n = n
        self.lab = Lab(build_dir, n, f"bench-{os.getpid()}-{self.name}")
        self.nodes = {}
        self.events = []
        self.selector = selectors.DefaultSelector()

    def __enter__(self):
        self.lab.__enter__()
        try:
            self.lab.add_arp_entries()
        except BaseException:
            self.lab.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.lab.__exit__()  # also kills the nodes
        self.nodes = {}

    def _host(self, number):
        return self.lab.hosts[number - 1]

    def _address(self, number):
        return f"{self.lab.addresses[self._host(number)]}:{self.port}"

    def _program(self, number):
        raise NotImplementedError

    def _parse(self, line):
        """Parses a line into (microseconds, event, subject), or returns None."""
        words = line.split()
        return (int(words[0]), words[1], words[2]) if len(words) == 3 and words[0].isdigit() else None

    def spawn(self, number):
        node = Node(number, [*self.lab.enter(self._host(number)), *self._program(number)])
        self.nodes[number] = node
        self.selector.register(node.process.stdout, selectors.EVENT_READ, node)

    def join(self, number):
        """Makes a ready node join n1. Returns the time in microseconds."""
        now_us = time.monotonic_ns() // 1000
        self.nodes[number].send(f"join {self._address(1)}")
        return now_us

    def _read(self, node):
        data = os.read(node.process.stdout.fileno(), 1 << 16)
        if not data:
            self.selector.unregister(node.process.stdout)
            return
        *lines, node.rest = (node.rest + data).split(b"\n")
        for line in lines:
            found = self._parse(line.decode(errors="replace"))
            if found:
                self._record(node, *found)

    def _record(self, node, time_us, what, subject):
        if what == "ready":
            node.is_ready = True
        elif what == "joined":
            node.view[subject] = time_us
        elif what in ("dead", "left"):
            node.view.pop(subject, None)
        self.events.append(Event(time_us, node.number, what, subject))

    def wait(self, condition, timeout_s):
        """Reads the nodes' output until the condition holds. Returns False on timeout."""
        deadline = time.monotonic() + timeout_s
        while not condition():
            left_s = deadline - time.monotonic()
            if left_s <= 0:
                return False
            if interrupted.is_set():
                raise KeyboardInterrupt
            for key, _ in self.selector.select(min(left_s, 0.5)):
                self._read(key.data)
        return True

    def listen(self, duration_s):
        self.wait(lambda: False, duration_s)

    def is_complete(self):
        return len(self.nodes) == self.n and all(len(node.view) == self.n - 1 for node in self.nodes.values())

    def _prepare(self):
        """Creates the nodes' initial state on disk, with no known peers."""

    def start_all(self):
        """Starts all nodes and makes them join at once. Returns the time in microseconds."""
        self._prepare()
        for number in range(1, self.n + 1):
            self.spawn(number)
        if not self.wait(lambda: all(node.is_ready for node in self.nodes.values()), READY_S):
            raise RuntimeError(f"{self.name}: not all nodes started")
        return [self.join(number) for number in range(1, self.n + 1)][0]

    def stop(self):
        for node in self.nodes.values():
            self._end(node)
        self.nodes = {}
        self.events = []

    def _end(self, node):
        try:
            os.kill(node.pid, signal.SIGKILL)
        except (OSError, IndexError):
            node.process.kill()
        node.process.wait()
        node.process.stdin.close()
        if node.process.stdout in [key.fileobj for key in self.selector.get_map().values()]:
            self.selector.unregister(node.process.stdout)
        node.process.stdout.close()

    def kill(self, number):
        """Kills a node with SIGKILL. Returns the time in microseconds."""
        node = self.nodes.pop(number)
        now_us = time.monotonic_ns() // 1000
        self._end(node)
        return now_us

    def restart(self, number, timeout_s):
        """Restarts a killed node. Returns whether all nodes saw each other before the timeout."""
        self.spawn(number)
        self.wait(lambda: self.nodes[number].is_ready, READY_S)
        self.join(number)
        return self.wait(self.is_complete, timeout_s)

    def signal(self, number, which):
        os.kill(self.nodes[number].pid, which)

    def cut(self, number):
        run([self.lab.infinity, "lab", "cut", "--name", self.lab.name, self._host(number)])

    def heal(self, number):
        run([self.lab.infinity, "lab", "heal", "--name", self.lab.name, self._host(number)])

    def _in_network(self, number, *command, **options):
        return run([*self.lab.enter(self._host(number), "--net"), *command], **options)

    def set_loss(self, fraction):
        """Drops that fraction of incoming UDP and TCP packets, and resets the counters."""
        loss = LOSS.format(probability=fraction) if fraction > 0 else ""
        for number in range(1, self.n + 1):
            self._in_network(number, "iptables-restore", text_input=RULES.format(loss=loss))

    def sent_bytes(self):
        """Returns the bytes sent by all hosts: UDP payload, and whole IP packets for TCP."""
        udp_bytes = tcp_bytes = 0
        for number in range(1, self.n + 1):
            saved = self._in_network(number, "iptables-save", "-c", "-t", "filter")
            for packets, size, protocol in re.findall(r"\[(\d+):(\d+)\] -A OUTPUT .*-p (udp|tcp)", saved):
                if protocol == "udp":
                    udp_bytes += int(size) - IP_AND_UDP_HEADER_BYTES * int(packets)
                else:
                    tcp_bytes += int(size)
        return udp_bytes, tcp_bytes

    def time_until_known(self, subject, since_us, share, timeout_s):
        """Returns the seconds from `since_us` until `share` of the live nodes have declared the
        subject dead, or `timeout_s` if they have not by then."""
        needed = math.ceil(share * len(self.nodes))

        def times():
            first = {}
            for event in self.events:
                if event.what == "dead" and event.subject == subject and event.time_us >= since_us:
                    first.setdefault(event.observer, event.time_us)
            return sorted(first.values())

        is_known = self.wait(lambda: len(times()) >= needed, timeout_s)
        return (times()[needed - 1] - since_us) / 1e6 if is_known else timeout_s


class Ours(Cluster):
    name = "infinity"
    port = 7848

    @property
    def node_program(self):
        return os.path.join(self.build_dir, "tests", "bench", "gossip-node")

    def _prepare(self):
        for name in os.listdir(self.lab.directory):
            shutil.rmtree(os.path.join(self.lab.directory, name))
        run([self.node_program, "make", self.lab.directory, str(self.n)])

    def _program(self, number):
        return [self.node_program, "run", os.path.join(self.lab.directory, str(number)), str(self.port)]


class Memberlist(Cluster):
    name = "memberlist"
    port = 7946

    def _program(self, number):
        address = self.lab.addresses[self._host(number)]
        return [os.path.join(self.build_dir, "tests", "bench", "memberlist-node"), f"n{number}", address, str(self.port)]


class Serf(Cluster):
    """serf's agent joins at startup and has no precise timestamps, so each line is timed when it
    is read."""

    name = "serf"
    port = 7946
    EVENTS = {"EventMemberJoin": "joined", "EventMemberFailed": "dead", "EventMemberLeave": "left",
              "EventMemberReap": "left"}

    def _program(self, number):
        return ["serf", "agent", f"-node=n{number}", f"-bind={self._address(number)}",
                f"-retry-join={self._address(1)}", "-retry-interval=1s"]

    def _parse(self, line):
        now_us = time.monotonic_ns() // 1000
        if "Serf agent starting" in line:
            return now_us, "ready", "-"
        found = re.search(r"serf: (EventMember\w+): (n\d+)", line)
        if not found or found.group(1) not in self.EVENTS:
            return None
        return now_us, self.EVENTS[found.group(1)], found.group(2)

    def _record(self, node, time_us, what, subject):
        if subject != f"n{node.number}":
            super()._record(node, time_us, what, subject)

    def spawn(self, number):
        super().spawn(number)
        self.spawned_us = time.monotonic_ns() // 1000

    def join(self, number):
        return self.spawned_us
