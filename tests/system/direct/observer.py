"""Runs in a lab host until standard input ends, then prints every IPv4 packet of that host in hex.
Meanwhile it listens where the attacks of socket-ranks.c aim. Given an address, it only prints the
packets to and from there."""

import ctypes
import mmap
import os
import socket
import struct
import sys

SOL_PACKET, PACKET_RX_RING, PACKET_STATISTICS, PACKET_VERSION, TPACKET_V3, ETH_P_ALL = 263, 5, 6, 10, 2, 3
BLOCK_BYTES, N_BLOCKS, BLOCK_TIMEOUT_MS = 4 << 20, 8, 60000
PATH = "/var/tmp/victim"

# An ordinary user's receive buffer overflows on a busy machine, but a ring can hold everything.
tap = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_ALL))
if sys.argv[1:]:
    SO_ATTACH_FILTER, LOAD, IF_EQUAL, RETURN, SOURCE, DESTINATION = 26, 0x20, 0x15, 0x06, 12, 16
    peer = int.from_bytes(socket.inet_aton(sys.argv[1]), "big")
    steps = [(LOAD, 0, 0, SOURCE), (IF_EQUAL, 2, 0, peer), (LOAD, 0, 0, DESTINATION), (IF_EQUAL, 0, 1, peer),
             (RETURN, 0, 0, BLOCK_BYTES), (RETURN, 0, 0, 0)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    tap.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", len(steps), ctypes.addressof(code)))
else:
    os.umask(0)
    victims = [socket.create_server(("", 9000)), socket.create_server(PATH, family=socket.AF_UNIX)]
tap.setsockopt(SOL_PACKET, PACKET_VERSION, TPACKET_V3)
tap.setsockopt(SOL_PACKET, PACKET_RX_RING, struct.pack("7I", *[BLOCK_BYTES, N_BLOCKS] * 2, BLOCK_TIMEOUT_MS, 0, 0))
ring = mmap.mmap(tap.fileno(), BLOCK_BYTES * N_BLOCKS)
print("ready", flush=True)
sys.stdin.read()
if not sys.argv[1:]:
    os.unlink(PATH)
assert struct.unpack("2I", tap.getsockopt(SOL_PACKET, PACKET_STATISTICS, 8))[1] == 0, "the tap dropped packets"
for block in range(0, len(ring), BLOCK_BYTES):
    n_packets, offset = struct.unpack_from("12x2I", ring, block)  # struct tpacket_block_desc
    for _ in range(n_packets):
        step, size, start = struct.unpack_from("I8xI10xH", ring, block + offset)  # struct tpacket3_hdr
        start += block + offset
        if size and ring[start] >> 4 == 4:
            print(ring[start:start + size].hex())
        offset += step
