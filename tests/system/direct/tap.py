"""Captures the packets of a lab host."""

import contextlib
import pathlib
import socket
import subprocess

from array_grid import expect

PAYLOAD = b"payload of a rank"


@contextlib.contextmanager
def observe(grid, host, peer=None):
    """Yields a list that holds the host's packets after the block. With `peer`, it has only those to and from that
    host, and the host needs no Python."""
    packets = []
    observer = ["python3", "-c", pathlib.Path(__file__).with_name("observer.py").read_text()]
    command = [*grid.enter(host, "--net"), *observer, grid.addresses[peer]] if peer else grid.command(host, *observer)
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        expect(process.stdout.readline(), "ready\n")
        try:
            yield packets
        finally:
            packets += map(bytes.fromhex, process.communicate()[0].split())
    assert process.returncode == 0 and (packets or host not in grid.hosts)


def list_tcp_segments(packets):
    """Returns the data of each TCP segment, without retransmissions."""
    segments = {}
    for packet in packets:
        tcp = packet[(packet[0] & 15) * 4:]
        if packet[9] == socket.IPPROTO_TCP and (data := tcp[(tcp[12] >> 4) * 4:]):
            segments[packet[12:20] + tcp[:8]] = data  # by addresses, ports and sequence number
    return segments.values()
