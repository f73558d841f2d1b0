#!/usr/bin/python3
"""Checks the file system semantics of the shared folder with two ranks on two hosts.

usage, as a job: cases.py RANK RANK

Both ranks run each case in its own directory, the first as A and the second as B. A `yield`
is a barrier and returns the value that the other side yielded. Operations are retried only
where the kernel works in the background or caches briefly. Prints "passed NAME" for each
case."""

import errno
import fcntl
import mmap
import os
import pickle
import random
import shutil
import signal
import socket
import stat
import struct
import subprocess
import sys
import time
from pathlib import Path

PORT = 5000
CASES = []
A = B = False


def case(function):
    CASES.append(function)
    return function


def put(name, content):
    Path(name).write_bytes(content)


def get(name):
    return Path(name).read_bytes()


def error_of(function, *arguments):
    try:
        function(*arguments)
    except OSError as error:
        return error.errno
    return 0


def eventually(condition):
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.005)


def opened(content, flags=os.O_RDWR):
    """A creates the file "f", and both ranks open it."""
    if A:
        put("f", content)
    yield
    fd = os.open("f", flags)
    yield
    return fd


def try_lock(fd, *extent):
    return error_of(fcntl.lockf, fd, fcntl.LOCK_EX | fcntl.LOCK_NB, *extent)


@case
def two_append_to_one_log():
    fd = os.open("log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    yield
    for number in range(1000):
        os.write(fd, b"%d %061d\n" % (B, number))
    yield
    assert sorted(get("log").splitlines()) == [b"%d %061d" % (who, n) for who in (0, 1) for n in range(1000)]


@case
def fcntl_lock():
    fd = yield from opened(b"0")
    if A:
        fcntl.lockf(fd, fcntl.LOCK_EX, 10, 5)
    yield
    if B:
        assert try_lock(fd, 1, 14) == errno.EAGAIN and try_lock(fd, 1, 15) == 0
        held = fcntl.fcntl(fd, fcntl.F_GETLK, struct.pack("hhqqi4x", fcntl.F_WRLCK, 0, 0, 0, 0))
        assert struct.unpack("hhqqi4x", held)[:4] == (fcntl.F_WRLCK, 0, 5, 10)
    yield
    if A:
        os.pwrite(fd, b"1", 0)
        os.close(os.dup(fd))
    if B:
        fcntl.lockf(fd, fcntl.LOCK_EX)
        assert os.pread(fd, 1, 0) == b"1"


@case
def flock():
    fd = yield from opened(b"0")
    if A:
        fcntl.flock(fd, fcntl.LOCK_EX)
    yield
    assert A or error_of(fcntl.flock, fd, fcntl.LOCK_EX | fcntl.LOCK_NB) == errno.EAGAIN
    yield
    if A:
        os.close(fd)
    if B:
        fcntl.flock(fd, fcntl.LOCK_EX)


@case
def counter_under_a_lock():
    fd = yield from opened(b"0")
    for _ in range(300):
        fcntl.lockf(fd, fcntl.LOCK_EX)
        os.pwrite(fd, b"%d" % (int(os.pread(fd, 9, 0)) + 1), 0)
        fcntl.lockf(fd, fcntl.LOCK_UN)
    yield
    assert get("f") == b"600"


@case
def lock_of_a_killed_program():
    fd = yield from opened(b"0")
    if A:
        holder = os.fork()
        if holder == 0:
            fcntl.lockf(fd, fcntl.LOCK_EX)
            os.kill(os.getpid(), signal.SIGSTOP)
        os.waitpid(holder, os.WUNTRACED)
    yield
    assert try_lock(fd) == errno.EAGAIN
    yield
    if A:
        os.kill(holder, signal.SIGKILL)
        os.waitpid(holder, 0)
    if B:
        fcntl.lockf(fd, fcntl.LOCK_EX)


@case
def exclusive_creation():
    for number in range(100):
        error = error_of(os.open, str(number), os.O_CREAT | os.O_EXCL | os.O_WRONLY)
        assert {error, (yield error)} == {0, errno.EEXIST}


@case
def rename_over_an_open_file():
    fd = yield from opened(b"old", os.O_RDONLY)
    if A:
        put("g", b"newer")
        os.rename("g", "f")
    yield
    assert (os.pread(fd, 9, 0), os.fstat(fd).st_size, get("f")) == (b"old", 3, b"newer")


@case
def rename_over_seen_elsewhere():
    os.close((yield from opened(b"000")))
    for number in range(200):
        if A:
            put("g", b"%03d" % number)
            os.rename("g", "f")
        assert len(get("f")) == 3
    yield
    assert get("f") == b"199"


def write_is_seen(finish):
    reader = yield from opened(b"0000", os.O_RDONLY)
    assert os.pread(reader, 9, 0) == b"0000"
    for number in range(1, 20):
        yield
        if A:
            writer = os.open("f", os.O_WRONLY)
            os.write(writer, b"%04d" % number)
            finish(writer)
        yield
        assert os.pread(reader, 4, 0) == b"%04d" % number


@case
def write_seen_at_once():
    yield from write_is_seen(lambda fd: None)


@case
def write_seen_after_fsync():
    yield from write_is_seen(os.fsync)


@case
def write_seen_after_close():
    yield from write_is_seen(os.close)


@case
def size_seen_at_once():
    fd = yield from opened(b"ab", os.O_WRONLY | os.O_APPEND)
    assert os.stat("f").st_size == 2
    yield
    if A:
        os.write(fd, b"cdef")
    yield
    assert os.fstat(fd).st_size == os.stat("f").st_size == 6


@case
def growing_file():
    fd = yield from opened(b"ab", os.O_RDONLY)
    assert (os.read(fd, 9), os.read(fd, 9)) == (b"ab", b"")
    yield
    if A:
        os.write(os.open("f", os.O_WRONLY | os.O_APPEND), b"cdef")
    yield
    assert os.read(fd, 9) == b"cdef"


@case
def new_and_removed_names():
    for make, remove in 2 * [(os.mknod, os.unlink), (os.mkdir, os.rmdir)]:
        for change in make, remove:
            if A:
                change("f")
            yield
            assert os.path.exists("f") == (change is make)
            yield


@case
def listing_is_fresh():
    assert os.listdir() == []
    yield
    if A:
        put("f", b"")
    yield
    assert os.listdir() == ["f"]


@case
def truncated_elsewhere():
    fd = yield from opened(b"12345678", os.O_RDONLY)
    assert os.pread(fd, 8, 0) == b"12345678"
    yield
    if A:
        put("f", b"ab")
    yield
    assert os.pread(fd, 8, 0) == b"ab"


@case
def mmap_private_read():
    fd = yield from opened(b"hello" * 9999, os.O_RDONLY)
    assert mmap.mmap(fd, 0, mmap.MAP_PRIVATE, mmap.PROT_READ)[:] == b"hello" * 9999


@case
def mmap_shared_read():
    fd = yield from opened(b"hello" * 9999, os.O_RDONLY)
    assert mmap.mmap(fd, 0, mmap.MAP_SHARED, mmap.PROT_READ)[:] == b"hello" * 9999


@case
def mmap_shared_write():
    fd = yield from opened(b"hello")
    if B:
        mapped = mmap.mmap(fd, 0)
        mapped[:] = b"HELLO"
        mapped.flush()
    yield
    assert get("f") == b"HELLO"


@case
def mmap_sees_later_writes():
    """As on NFS, a mapping shows remote writes only after the file is opened again."""
    fd = yield from opened(b"hello", os.O_RDONLY)
    mapped = mmap.mmap(fd, 0, mmap.MAP_SHARED, mmap.PROT_READ)
    assert mapped[:] == b"hello"
    yield
    if A:
        os.write(os.open("f", os.O_WRONLY), b"j")
    yield
    os.open("f", os.O_RDONLY)
    assert mapped[:] == b"jello"


@case
def execute_a_program():
    if A:
        shutil.copy("/bin/echo", "echo")
    yield
    eventually(lambda: error_of(subprocess.call, ["./echo", "-n"]) != errno.ETXTBSY)
    assert subprocess.check_output(["./echo", "run"]) == b"run\n"


@case
def sparse_file():
    fd = yield from opened(b"")
    if A:
        os.posix_fallocate(fd, 0, 8192)
        os.ftruncate(fd, 6 << 30)
        os.pwrite(fd, b"end", (6 << 30) - 3)
    yield
    assert os.fstat(fd).st_size == 6 << 30 and os.fstat(fd).st_blocks < 1 << 16
    assert os.pread(fd, 9, (6 << 30) - 4) == b"\0end" and os.lseek(fd, 1 << 30, os.SEEK_DATA) > 5 << 30
    yield
    os.ftruncate(fd, 0)


def survives(is_changer, change, names):
    fd = yield from opened(b"data")
    if is_changer:
        change("f")
    yield
    if B:
        os.pwrite(fd, b"more", 4)
        os.ftruncate(fd, 6)
    yield
    assert (os.pread(fd, 9, 0), os.fstat(fd).st_size, os.listdir()) == (b"datamo", 6, names)


@case
def deleted_while_open_here():
    yield from survives(B, os.unlink, [])


@case
def deleted_while_open_elsewhere():
    yield from survives(A, os.unlink, [])


@case
def renamed_while_open_elsewhere():
    yield from survives(A, lambda name: os.rename(name, "g"), ["g"])


@case
def symbolic_links():
    targets = {"relative": "f", "dangling": "nowhere", "absolute": "/tmp/own"}
    put("/tmp/own", b"%d" % A)
    if A:
        put("f", b"t")
        for name, target in targets.items():
            os.symlink(target, name)
    yield
    assert {name: os.readlink(name) for name in targets} == targets
    assert (get("relative"), get("absolute")) == (b"t", b"%d" % A)


@case
def hard_links():
    if A:
        put("f", b"h")
        os.link("f", "g")
    yield
    assert os.path.samefile("f", "g") and os.stat("f").st_nlink == 2


@case
def odd_names():
    names = [os.fsdecode(b'a\xff\xfe \n"b'), "n" * 255]
    for name in names if A else []:
        put(name, b"q")
    yield
    assert sorted(os.listdir()) == names and all(get(name) == b"q" for name in names)
    assert error_of(put, "n" * 256, b"") == errno.ENAMETOOLONG


@case
def created_read_only_and_written():
    if A:
        os.write(os.open("f", os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o444), b"a")
    yield
    assert get("f") == b"a" and error_of(put, "f", b"") == errno.EACCES


@case
def metadata():
    if A:
        put("f", b"meta")
        os.truncate("f", 1)
        os.chmod("f", 0o751)
        os.utime("f", ns=(1, 1000000001987654321))
        os.mkfifo("fifo")
    yield
    info = os.stat("f")
    assert (info.st_size, info.st_mode, info.st_mtime_ns, info.st_uid) == (1, 0o100751, 1000000001987654321, os.getuid())
    assert stat.S_ISFIFO(os.stat("fifo").st_mode)
    assert os.statvfs(".").f_blocks == (yield os.statvfs(".").f_blocks)


@case
def remove_a_tree():
    """Uses more files than a rank has file descriptors."""
    if A:
        os.mkdir("many")
        for number in range(4200):
            os.mknod(f"many/{number}")
    yield
    if B:
        assert len(os.listdir("many")) == 4200
        subprocess.check_call(["rm", "-r", "many"])
    yield
    assert not os.path.exists("many")


@case
def directory_replaced_elsewhere():
    for content in b"old", b"new":
        if A:
            error_of(os.rename, "d", "before")
            os.makedirs("d/e")
            put("d/e/f", content)
        yield
        assert get("d/e/f") == content
        yield
    assert get("before/e/f") == b"old"


@case
def directory_replaced_by_a_file():
    os.makedirs("d", exist_ok=True)
    yield
    if A:
        os.rmdir("d")
    yield
    eventually(lambda: error_of(put, "d", b"") == 0)


@case
def made_and_removed_by_both():
    yield
    for _ in range(100):
        put("f", b"")
        assert error_of(os.unlink, "f") in (0, errno.ENOENT)


@case
def written_ahead_of_a_reader():
    half = 4 << 20
    old, new = (random.Random(seed).randbytes(half) for seed in (1, 2))
    fd = yield from opened(old + old, os.O_RDONLY)
    assert os.read(fd, half) == old
    yield
    if A:
        with open("f", "r+b") as file:
            file.write(old + new)
    yield
    assert os.read(fd, half) == new


def bytes_fetched_for(content):
    def received():
        return int(get("/proc/net/dev").partition(b"job0:")[2].split()[0])

    before = received()
    assert get("f") == content
    return received() - before


@case
def cached_until_changed():
    """The change must be detected although the size and mtime stay the same."""
    for content in b"old" * 99999, b"new" * 99999:
        if A:
            put("f", content)
            os.utime("f", (1, 1))
        yield
        # FUSE reports a close late. If the change comes first, the file is not cached again.
        eventually(lambda: bytes_fetched_for(content) < len(content) or content.startswith(b"new"))
        yield


@case
def waiting_for_a_lock_is_interrupted():
    fd = yield from opened(b"0")
    if A:
        fcntl.lockf(fd, fcntl.LOCK_EX)
    yield
    if B:
        if os.fork() == 0:
            signal.setitimer(signal.ITIMER_REAL, 0.05)
            fcntl.lockf(fd, fcntl.LOCK_EX)
            os._exit(0)
        assert os.wait()[1] == signal.SIGALRM
    yield
    if A:
        fcntl.lockf(fd, fcntl.LOCK_UN)
        fcntl.lockf(fd, fcntl.LOCK_EX)


@case
def staged_inputs_change():
    """Each input file was staged with its own name as content."""
    os.chdir("../inputs")
    fds = {name: os.open(name, os.O_RDONLY) for name in ("written", "unread", "renamed", "removed")}
    assert os.pread(fds["written"], 9, 0) == b"written"
    yield
    if A:
        put("written", b"WRITTEN")
        put("unread", b"UNREAD")
        os.rename("renamed", "replaced")
        os.unlink("removed")
    yield
    assert [os.pread(fd, 9, 0) for fd in fds.values()] == [b"WRITTEN", b"UNREAD", b"renamed", b"removed"]
    assert {name: get(name) for name in os.listdir()} == {"written": b"WRITTEN", "unread": b"UNREAD", "replaced": b"renamed"}


def connect(a_rank):
    if A:
        connection = socket.create_server(("", PORT)).accept()[0]
    else:
        connection = socket.socket()
        eventually(lambda: connection.connect_ex((f"job-{a_rank + 2}", PORT)) == 0)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection.makefile("rwb")


def main():
    global A, B
    A, B = (os.environ["OMPI_COMM_WORLD_RANK"] == rank for rank in sys.argv[1:])
    if not A and not B:
        return
    other = connect(int(sys.argv[1]))

    def exchange(value):
        pickle.dump(value, other)
        other.flush()
        return pickle.load(other)

    top = os.getcwd()
    for function in CASES:
        os.makedirs(f"{top}/{function.__name__}", exist_ok=True)
        os.chdir(f"{top}/{function.__name__}")
        steps, theirs = function(), None
        try:
            while True:
                theirs = exchange(steps.send(theirs))
        except StopIteration:
            exchange(None)
        if A:
            print("passed", function.__name__, flush=True)


if __name__ == "__main__":
    main()
