#!/usr/bin/python3
"""The workloads that bench-folder.py runs in the hosts.

  folder_work.py WORK PATH DIVISOR     runs one workload and prints its duration in seconds
  folder_work.py rank                  runs a workload whenever a symlink order-RANK to "WORK PATH DIVISOR" appears
  folder_work.py serve PORT COMMAND…   starts a server
  folder_work.py mount PATH COMMAND…   mounts Infinity's shared folder client
"""

import ctypes
import os
import socket
import subprocess
import sys
import time

N_MIB = N_FILES = 0


def write(path):
    piece = os.urandom(1 << 20)
    with open(path, "xb", buffering=0) as file:
        assert sum(file.write(piece) for _ in range(N_MIB)) == N_MIB << 20


def read(path):
    piece = bytearray(1 << 20)
    with open(path, "rb", buffering=0) as file:
        assert sum(iter(lambda: file.readinto(piece), 0)) == N_MIB << 20


def uncache(path):
    with open(path, "rb") as file:
        os.fsync(file)
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def make(path):
    os.mkdir(path)
    for number in range(N_FILES):
        fd = os.open(f"{path}/{number}", os.O_WRONLY | os.O_CREAT, 0o644)
        os.write(fd, b"small\n")
        os.close(fd)


def ls(path):
    assert subprocess.check_output(["ls", "-l", path]).count(b"\n") == N_FILES + 1


def measure(work, path, divisor):
    global N_MIB, N_FILES
    N_MIB, N_FILES = 1024 // int(divisor), 10000 // int(divisor)
    began = time.monotonic()
    {each.__name__: each for each in (write, read, uncache, make, ls)}[work](path)
    print(time.monotonic() - began, flush=True)


def rank():
    order = f"order-{os.environ['OMPI_COMM_WORLD_RANK']}"
    print("ready", flush=True)
    while True:
        time.sleep(0.05)
        if os.path.islink(order):
            words = os.readlink(order).split()
            os.unlink(order)
            measure(*words)


def serve(port, *command):
    listener = socket.create_server(("", int(port)))
    listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    print("ready", flush=True)
    if command[0].endswith("sftp-server"):
        connection = listener.accept()[0]
        subprocess.call(command, stdin=connection, stdout=connection)
    else:
        subprocess.call(command, stdin=listener, stdout=subprocess.DEVNULL)


def mount(path, *command):
    fd = os.open("/dev/fuse", os.O_RDWR | os.O_NONBLOCK)
    assert ctypes.CDLL(None).mount(b"job", path.encode(), b"fuse", 0, b"fd=%d,rootmode=40000,user_id=0,group_id=0" % fd) == 0
    print("ready", flush=True)
    subprocess.call(command, stdin=fd)


if __name__ == "__main__":
    ROLES = {each.__name__: each for each in (rank, serve, mount)}
    if sys.argv[1] in ROLES:
        ROLES[sys.argv[1]](*sys.argv[2:])
    else:
        measure(*sys.argv[1:])
