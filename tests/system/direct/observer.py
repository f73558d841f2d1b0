"""Runs in a lab host until standard input ends, then prints every IPv4 packet of that host in hex.
Meanwhile it listens where the attacks of socket-ranks.c aim."""

import mmap
import os
import socket
import struct
import sys

SOL_PACKET, PACKET_RX_RING, PACKET_STATISTICS, PACKET_VERSION, TPACKET_V3, ETH_P_ALL = 263, 5, 6, 10, 2, 3
BLOCK_BYTES, N_BLOCKS, BLOCK_TIMEOUT_MS = 4 << 20, 8, 60000
PATH = "/var/tmp/victim"

os.umask(0)
victims = [socket.create_server(("", 9000)), socket.create_server(PATH, family=socket.AF_UNIX)]
# An ordinary user's receive buffer overflows on a busy machine, but a ring can hold everything.
tap = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_ALL))
tap.setsockopt(SOL_PACKET, PACKET_VERSION, TPACKET_V3)
tap.setsockopt(SOL_PACKET, PACKET_RX_RING, struct.pack("7I", *[BLOCK_BYTES, N_BLOCKS] * 2, BLOCK_TIMEOUT_MS, 0, 0))
ring = mmap.mmap(tap.fileno(), BLOCK_BYTES * N_BLOCKS)
print("ready", flush=True)
sys.stdin.read()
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
