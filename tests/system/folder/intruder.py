#!/usr/bin/python3
"""Connects directly to the shared folder's server, as a hostile host would. The structures are
those of linux/fuse.h."""

import os
import socket
import struct
from errno import EBADF, EFBIG, EINVAL, ENOTDIR, EPERM, ESTALE

LOOKUP, SETATTR, SYMLINK, MKNOD, RENAME, LINK, OPEN, READ, WRITE = 1, 4, 6, 8, 12, 13, 14, 15, 16
INIT, OPENDIR, CREATE, FALLOCATE = 26, 27, 35, 43
FUSE_ROOT = 1

server = socket.create_connection(("job-2", 7847))


def send(opcode, node, body):
    server.sendall(struct.pack("IIQQ16x", 40 + len(body), opcode, 2, node) + body)


def call(*request):
    send(*request)
    length, error, _ = struct.unpack("IiQ", server.recv(16, socket.MSG_WAITALL))
    return -error, server.recv(length - 16, socket.MSG_WAITALL) if length > 16 else b""


def refused(expected, *request):
    assert call(*request)[0] == expected, request


def node_of(*request):
    return struct.unpack_from("Q", call(*request)[1])[0]


def creation(name):
    return struct.pack("II8x", os.O_RDWR, 0o644) + name + b"\0"


def truncation(size):
    return struct.pack("I12xQ64x", 1 << 3, size)


send(INIT, 0, struct.pack("II", 1, 0))
# The folder mirrors the file system, so the working directory is some levels below its root.
workdir = FUSE_ROOT
for component in os.getcwdb().split(b"/")[1:]:
    workdir = node_of(LOOKUP, workdir, component + b"\0")
own = os.environ["OMPI_COMM_WORLD_RANK"].encode()
file, handle = struct.unpack("Q120xQ8x", call(CREATE, workdir, creation(own))[1])

for name in b"..", b".", b"", b"../usr", b"/usr":
    refused(EINVAL, LOOKUP, FUSE_ROOT, name + b"\0")
    refused(EINVAL, CREATE, workdir, creation(name))
    refused(EINVAL, RENAME, workdir, struct.pack("Q", workdir) + own + b"\0" + name + b"\0")

# All these targets exist in the server's sandbox, so a refusal must come from the server.
for number, target in enumerate([b"..", b"/usr", b"/usr/bin/env"]):
    name = b"link-%s-%d" % (own, number)
    link = node_of(SYMLINK, workdir, name + b"\0" + target + b"\0")
    refused(ENOTDIR, LOOKUP, link, b"bin\0")
    refused(ENOTDIR, OPENDIR, link, bytes(8))
    refused(EINVAL, OPEN, link, bytes(8))
    refused(EINVAL, SETATTR, link, truncation(0))
    refused(ESTALE, CREATE, workdir, creation(name))
    assert node_of(LINK, workdir, struct.pack("Q", link) + name + b"-hard\0") == link

os.mkdir(b"swapped" + own)
swapped = node_of(LOOKUP, workdir, b"swapped" + own + b"\0")
os.rmdir(b"swapped" + own)
os.symlink("/usr", b"swapped" + own)
refused(ESTALE, LOOKUP, swapped, b"bin\0")

refused(EFBIG, SETATTR, file, truncation(2**63))
refused(EFBIG, WRITE, file, struct.pack("QQI20x", handle, 2**63 - 1, 1) + b"x")
refused(EFBIG, FALLOCATE, file, struct.pack("QQQ8x", handle, 0, 2**63))
refused(EINVAL, READ, file, struct.pack("QQI20x", handle, 0, 2**31))
refused(EBADF, READ, file, struct.pack("QQI20x", 0, 0, 1))
refused(ESTALE, OPEN, 2**40, bytes(8))
refused(EPERM, MKNOD, workdir, struct.pack("II8x", 0o20666, 0) + b"device\0")

server.sendall(struct.pack("I", 2**31))
assert server.recv(1) == b""
assert os.path.getsize(own) == 0, "the others are still served"
print("confined")
