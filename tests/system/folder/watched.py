#!/usr/bin/python3
"""Rank 0 keeps changing files while two ranks on each of the other hosts read them.

Each reader prints "nothing wrong" unless it reads a zero byte that was never written, or a
count older than one it has already seen."""

import os
import sys
import time
from pathlib import Path

RANK = int(os.environ["OMPI_COMM_WORLD_RANK"])
READERS = range(2, 6)
N_ROUNDS = 1500


def await_files(*names):
    while not all(map(os.path.exists, names)):
        time.sleep(0.005)


def write():
    for name in "first", "second", "log", "rewritten":
        Path(name).write_bytes(b"%08d" % 0)
    Path("made").touch()
    await_files(*(f"reading-{rank}" for rank in READERS))
    counters = [os.open(name, os.O_WRONLY) for name in ("first", "second")]
    for count in range(1, N_ROUNDS + 1):
        with open("log", "ab") as log:
            log.write(b"line\n")
        Path("rewritten").write_bytes(b"y" * (5000 + count % 7 * 9000))
        for fd in counters:
            os.pwrite(fd, b"%08d" % count, 0)
        time.sleep(0.001)  # let readers also see the files while they are closed


def read():
    await_files("made")
    first, second, log = (os.open(name, os.O_RDONLY) for name in ("first", "second", "log"))
    Path(f"reading-{RANK}").touch()
    count = 0
    while count < N_ROUNDS:
        count = int(os.pread(second, 8, 0))
        if int(os.pread(first, 8, 0)) < count:
            sys.exit(f"the first count is behind {count}")
        if b"\0" in os.read(log, 65536) + Path("rewritten").read_bytes():
            sys.exit("zeros")
    print("nothing wrong")


if RANK == 0:
    write()
elif RANK in READERS:
    read()
