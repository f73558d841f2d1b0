#!/usr/bin/env python3
"""Checks which packets pass each kind of router.

usage: test-routers.py BUILD-DIR"""

import pathlib
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "bench"))
from lab_grid import Lab, skip_without_routers

# Replies with the sender's address and port.
SERVER = """import os, select, socket
tcp = socket.create_server(("", 7848), family=socket.AF_INET6, dualstack_ipv6=True)
udp = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
udp.bind(("", 7848))
if not os.fork():
    os.setsid()
    os.closerange(0, 3)
    while True:
        is_tcp = tcp in select.select([tcp, udp], [], [])[0]
        reply, sender = tcp.accept() if is_tcp else (udp, udp.recvfrom(1)[1])
        reply.sendto(f"{sender[0].removeprefix('::ffff:')} {sender[1]}".encode(), sender)"""
CLIENT = """import socket, sys
address, kind, timeout_s = sys.argv[1:]
client = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, getattr(socket, kind))
client.settimeout(float(timeout_s))
try:
    client.connect((address, 7848))
    client.send(b"")
    source, port = client.recv(100).decode().split()
    print(source + ("" if int(port) == client.getsockname()[1] else ", another port"))
except TimeoutError:
    pass"""


def check(lab, host, address, source, kind="SOCK_STREAM"):
    """`source` is the address that the server sees, or empty if the packets vanish."""
    found = lab.on(host, sys.executable, "-c", CLIENT, address, kind, "60" if source else "0.3").strip()
    assert found == source, f"{host} to {address}: expected {source!r}, found {found!r}"


def main():
    skip_without_routers(sys.argv[1])
    with Lab(sys.argv[1], 3, routers=["public oak", "nat elm ash"]) as lab:
        for host in lab.hosts:
            lab.on(host, sys.executable, "-c", SERVER)
        oak = lab.addresses["oak"]
        check(lab, "ash", oak, "203.0.113.2")
        check(lab, "ash", oak, "203.0.113.2", "SOCK_DGRAM")
        check(lab, "ash", "192.168.1.2", "192.168.1.3")
        check(lab, "oak", "192.168.1.2", "")
        check(lab, "oak", "203.0.113.2", "")
        lab.control("router", "random-nat", "elm")
        check(lab, "ash", oak, "203.0.113.2, another port")
        lab.control("router", "forward", "elm")
        check(lab, "oak", "203.0.113.2", oak)
        lab.control("router", "firewall", "elm")
        check(lab, "ash", oak, "198.51.100.3")
        check(lab, "ash", oak, "", "SOCK_DGRAM")
        check(lab, "oak", "198.51.100.3", "")
        lab.control("router", "ipv6", "ash")
        lab.control("router", "ipv6", "elm")
        check(lab, "ash", "2001:db8:2::2", "2001:db8:3::3")
        for fault in ("delay ash 5", "rate ash 10", "cut ash", "kill ash", "boot ash", "router nat elm ash"):
            lab.control(*fault.split())
        check(lab, "ash", oak, "")
        for repair in ("heal ash", "delay ash 0"):
            lab.control(*repair.split())
            check(lab, "ash", oak, "203.0.113.2")
        for invalid in ("router hub elm", "block oak elm", "loss elm 5"):
            assert subprocess.call([lab.infinity, "lab", *invalid.split(), "--name", lab.name]) == 2
    print("1..1\nok 1 routers")


if __name__ == "__main__":
    main()
