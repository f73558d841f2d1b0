#!/usr/bin/python3
"""A job that uses plain sockets instead of MPI. Rank N runs on the host job-(N+2).

The other ranks connect to rank 0, as in torch.distributed, Dask and ZeroMQ. The program
raises an exception if the job's network behaves differently from an ordinary one."""

import asyncio
import errno
import os
import socket

MASTER_PORT = 29500  # every rank listens on this port
READY_PORT = 1024
CLOSING_PORT = 65535
OWN_PORT = 20000
CONNECTIONS_AT_ONCE = 200

rank = int(os.environ["OMPI_COMM_WORLD_RANK"])
n_ranks = int(os.environ["OMPI_COMM_WORLD_SIZE"])


def host(of_rank):
    return f"job-{of_rank + 2}"


def address(of_rank):
    return f"10.77.0.{of_rank + 2}"


def listen(port):
    """Listens without SO_REUSEADDR, because earlier connections must not block the port."""
    listener = socket.socket()
    listener.bind(("", port))
    listener.listen(CONNECTIONS_AT_ONCE)
    return listener


def connect_with_retry(of_rank, port):
    """Retries until the port is open. Returns the connection and the number of refusals."""
    n_refused = 0
    while True:
        try:
            return socket.create_connection((host(of_rank), port)), n_refused
        except ConnectionRefusedError:
            n_refused += 1


def read_all(connection):
    with connection, connection.makefile() as lines:
        return lines.read()


def check_names(connection, peer_rank):
    """Checks that both ends report the same addresses and ports."""
    own, peer = connection.getsockname(), connection.getpeername()
    assert (own[0], peer[0]) == (address(rank), address(peer_rank)), (own, peer)
    connection.sendall(f"{own} {peer}".encode())
    connection.shutdown(socket.SHUT_WR)
    assert read_all(connection) == f"{peer} {own}"


def master():
    """Listens only after every other rank has been refused once, then connects to each."""
    ready = listen(READY_PORT)
    closing = listen(CLOSING_PORT)
    refused = [ready.accept()[0] for _ in range(1, n_ranks)]
    listener = listen(MASTER_PORT)
    for connection in refused:
        assert read_all(connection) == "refused"
    for _ in range(1, n_ranks):
        connection, (peer, _) = listener.accept()
        check_names(connection, int(peer.split(".")[3]) - 2)
    for _ in range(3 * (n_ranks - 1)):
        closing.accept()[0].close()
    for other in range(1, n_ranks):
        check_names(connect_with_retry(other, MASTER_PORT)[0], other)
    asyncio.run(serve_many(listener))


def check_end():
    """Checks that the server can close at once, and that the source port can be reused."""
    with socket.socket() as caller:
        caller.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        caller.bind(("", OWN_PORT))
        caller.connect((host(0), CLOSING_PORT))
        assert caller.recv(1) == b""


def worker():
    try:
        socket.create_connection((host(0), MASTER_PORT))
        raise AssertionError("connected to a closed port")
    except ConnectionRefusedError:
        connect_with_retry(0, READY_PORT)[0].sendall(b"refused")
    check_names(connect_with_retry(0, MASTER_PORT)[0], 0)
    for _ in range(3):
        check_end()
    check_names(listen(MASTER_PORT).accept()[0], 0)
    asyncio.run(connect_many())
    check_datagrams()


async def serve_many(listener):
    """Echoes data until every other rank has completed all its connections."""
    left = CONNECTIONS_AT_ONCE * (n_ranks - 1)
    done = asyncio.Event()

    async def echo(reader, writer):
        nonlocal left
        writer.write(await reader.read())
        writer.close()
        left -= 1
        if left == 0:
            done.set()

    async with await asyncio.start_server(echo, sock=listener, backlog=left):
        await done.wait()


async def connect_many():
    async def call(number):
        reader, writer = await asyncio.open_connection(host(0), MASTER_PORT)
        writer.write(b"%d" % number)
        writer.write_eof()
        assert await reader.read() == b"%d" % number
        writer.close()

    await asyncio.gather(*(call(number) for number in range(CONNECTIONS_AT_ONCE)))


def check_datagrams():
    """Checks that UDP between hosts fails with an error instead of being dropped."""
    with socket.socket(type=socket.SOCK_DGRAM) as datagrams:
        try:
            datagrams.connect((host(0), MASTER_PORT))
            raise AssertionError("a datagram can be sent")
        except OSError as error:
            assert error.errno == errno.ENETUNREACH, error


if rank == 0:
    master()
else:
    worker()
print(f"rank {rank} passed")
