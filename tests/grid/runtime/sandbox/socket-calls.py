#!/usr/bin/python3
"""Checks that sockets behave as usual between two ranks on two hosts, on either path.

Both ranks run each test. Rank 0 listens, and rank 1 connects."""

import ctypes
import errno
import faulthandler
import os
import resource
import select
import signal
import socket
import struct
import tempfile
import threading
import time

IS_SERVER = os.environ["OMPI_COMM_WORLD_RANK"] == "0"
SERVER, CLIENT = "10.77.0.2", "10.77.0.3"
TARGET = (SERVER, 5000)


def connect(address=TARGET, pause_s=0.02):
    while True:
        try:
            return socket.create_connection(address)
        except ConnectionRefusedError:
            time.sleep(pause_s)


def pair():
    return listener.accept()[0] if IS_SERVER else connect()


def exchange(connection, value):
    connection.sendall(repr(value).encode().ljust(100))
    return connection.recv(100, socket.MSG_WAITALL).decode().strip()


def test_addresses_are_the_jobs_and_unique():
    connections = [pair() for _ in range(100)]
    for each in connections:
        assert each.getsockname()[0] == (SERVER if IS_SERVER else CLIENT)
        assert exchange(each, each.getsockname()) == repr(each.getpeername())
    assert len({(each.getsockname(), each.getpeername()) for each in connections}) == 100


def test_ipv6_sockets_carry_mapped_addresses():
    if not socket.has_dualstack_ipv6():
        return
    if IS_SERVER:
        with socket.create_server(("", 5001), family=socket.AF_INET6, dualstack_ipv6=True) as dual:
            connection, address = dual.accept()
        assert address[0] == "::ffff:" + CLIENT
    else:
        connection = connect(("::ffff:" + SERVER, 5001))
    assert exchange(connection, connection.getsockname()) == repr(connection.getpeername())


def test_flags_options_and_bound_port_survive_connect():
    if IS_SERVER:
        connection, address = listener.accept()
        assert address == (CLIENT, 5002)
    else:
        connection = socket.socket()
        connection.bind(("", 5002))
        connection.setsockopt(socket.SOL_TCP, socket.TCP_NODELAY, 1)
        connection.settimeout(60)
        connection.connect(TARGET)
        assert connection.getsockopt(socket.SOL_TCP, socket.TCP_NODELAY)
    assert os.get_blocking(connection.fileno()) == IS_SERVER
    assert not connection.get_inheritable()


def test_epoll_and_dup_before_connect():
    if IS_SERVER:
        for _ in range(2):
            pair().send(b"x")
        return
    with socket.socket() as watched, select.epoll() as epoll:
        epoll.register(watched, select.EPOLLIN)
        watched.connect(TARGET)
        assert epoll.poll() and watched.recv(1) == b"x"
    with socket.socket() as original, original.dup() as copy:
        original.connect(TARGET)
        assert copy.recv(1) == b"x"


def test_closed_listener_ends_its_backlog_and_refuses():
    if IS_SERVER:
        with socket.create_server(("", 5003)):
            pair()
        return
    unaccepted = connect((SERVER, 5003))
    pair()
    assert select.select([unaccepted], [], [])
    assert unaccepted.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == errno.ECONNRESET
    assert socket.socket().connect_ex((SERVER, 5003)) == errno.ECONNREFUSED


def test_port_that_opens_between_retries_gets_the_usual_path():
    so_netns_cookie = 71
    usual = pair().getsockopt(socket.SOL_SOCKET, so_netns_cookie, 8)
    for port in range(5100, 5140):
        if IS_SERVER:
            time.sleep(0.02)  # Let the client's attempts begin.
            connection = socket.create_server(("", port)).accept()[0]
        else:
            connection = connect((SERVER, port), pause_s=0)
        assert connection.getsockopt(socket.SOL_SOCKET, so_netns_cookie, 8) == usual


def test_both_sides_can_send_before_reading():
    with pair() as connection:
        connection.sendall(b"plaintext" * 50_000)
        assert connection.recv(450_000, socket.MSG_WAITALL) == b"plaintext" * 50_000


def test_close_with_a_full_buffer_loses_nothing():
    with pair() as control:
        for size in range(1000, 120_000, 3000):
            with pair() as connection:
                if IS_SERVER:
                    sent = int(exchange(control, 0))
                    received = len(connection.makefile("rb").read())
                    assert received == sent, (size, sent, received)
                    continue
                connection.setblocking(False)
                sent = 0
                try:
                    while True:
                        sent += connection.send(bytes(size))
                except BlockingIOError:
                    pass
            exchange(control, sent)


def test_accept_without_a_free_descriptor_keeps_the_connection():
    if IS_SERVER:
        limits = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (3, limits[1]))
        assert ctypes.CDLL(None).accept(listener.fileno(), None, None) == -1
        resource.setrlimit(resource.RLIMIT_NOFILE, limits)
    assert exchange(pair(), 1) == "1"


def test_peek():
    with pair() as connection:
        connection.send(b"ab")
        assert connection.recv(1, socket.MSG_PEEK) == b"a"
        connection.send(b"cd")
        assert connection.recvmsg(4, 0, socket.MSG_PEEK | socket.MSG_WAITALL)[0] == b"abcd"
        assert connection.recv(4) == b"abcd"


def test_peek_returns_a_part_after_a_timeout():
    with pair() as connection:
        if not IS_SERVER:
            assert connection.recv(1, socket.MSG_PEEK) == b"a"
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 100_000))
            assert connection.recv(2, socket.MSG_PEEK | socket.MSG_WAITALL) == b"a"
        connection.send(b"a")
        assert connection.recv(1) == b"a"


def test_signals_repeat_no_call():
    signal.signal(signal.SIGALRM, lambda *_: None)
    signal.siginterrupt(signal.SIGALRM, False)
    # With a periodic timer, a slow machine could restart the same call forever.
    for delay_us in range(20, 2000, 40):
        signal.setitimer(signal.ITIMER_REAL, delay_us / 1e6)
        with socket.create_server(("127.0.0.1", 0)) as local, connect(local.getsockname()):
            local.accept()
    signal.setitimer(signal.ITIMER_REAL, 0)


def test_accept_handles_signals_and_timeouts():
    libc = ctypes.CDLL(None, use_errno=True)  # Python would retry after EINTR.
    wakeup, writer = socket.socketpair()
    writer.setblocking(False)
    signal.signal(signal.SIGALRM, lambda *_: None)
    with socket.create_server(("127.0.0.1", 0)) as idle:
        address = idle.getsockname()
        signal.setitimer(signal.ITIMER_REAL, 0.1, 0.1)
        assert (libc.accept(idle.fileno(), None, None), ctypes.get_errno()) == (-1, errno.EINTR)

        signal.siginterrupt(signal.SIGALRM, False)
        signal.set_wakeup_fd(writer.fileno())
        threading.Thread(target=lambda: wakeup.recv(2, socket.MSG_WAITALL) and connect(address)).start()
        assert libc.accept(idle.fileno(), None, None) >= 0
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.set_wakeup_fd(-1)

        idle.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 100_000))
        assert (libc.accept(idle.fileno(), None, None), ctypes.get_errno()) == (-1, errno.EAGAIN)


def test_unix_paths_and_interfaces_are_the_jobs():
    with tempfile.TemporaryDirectory() as directory, socket.socket(socket.AF_UNIX) as local:
        os.chdir(directory)
        os.umask(0o077)
        local.bind("socket")
        local.listen()
        assert os.stat("socket").st_mode & 0o777 == 0o700
        socket.socket(socket.AF_UNIX).connect(directory + "/socket")
        local.accept()
    assert (socket.if_nametoindex("job0"), "job0") in socket.if_nameindex()


listener = socket.create_server(TARGET) if IS_SERVER else None
for name, test in list(globals().items()):
    if name.startswith("test_"):
        faulthandler.dump_traceback_later(120, exit=True)
        test()
        exchange(pair(), name)
print("passed")
