"""A test web server that can misbehave in many ways, selected by the request's path.

`requests` lists every (method, path) in order of arrival. `most_at_once` is the peak number
of concurrent requests."""

import asyncio
import gzip
import socket
import struct
import threading
import time
import zlib

TRAILING = b"Server: odd\r\n\r\n"


def answer(body=b"", status="200 OK", headers=()):
    lines = [f"HTTP/1.1 {status}", f"Content-Length: {len(body)}", *headers]
    return "\r\n".join(lines).encode("latin-1") + b"\r\n" + TRAILING + body


def body_of(path):
    return f"This is {path}.\n".encode() * 50


class OddWebServer:
    def __init__(self, robots=None, listener=None):
        self.requests = []
        self.times = []
        self.most_at_once = 0
        self.robots = robots
        self._n_now = 0
        self._loop = asyncio.new_event_loop()
        self._socket = listener or socket.create_server(("127.0.0.1", 0), backlog=512)
        self.url = f"http://127.0.0.1:{self._socket.getsockname()[1]}"
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def close(self):
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()

    def count(self, path):
        return sum(asked == path for _, asked in self.requests)

    def _run(self):
        asyncio.set_event_loop(self._loop)
        server = self._loop.run_until_complete(asyncio.start_server(self._serve, sock=self._socket))
        self._loop.run_forever()
        server.close()
        tasks = asyncio.all_tasks(self._loop)
        for task in tasks:
            task.cancel()
        self._loop.run_until_complete(asyncio.gather(*tasks, return_exceptions=True))
        self._loop.close()

    async def _serve(self, reader, writer):
        try:
            while True:
                head = await reader.readuntil(b"\r\n\r\n")
                method, path, _ = head.decode().split(" ", 2)
                self.requests.append((method, path))
                self.times.append(time.monotonic())
                self._n_now += 1
                self.most_at_once = max(self.most_at_once, self._n_now)
                try:
                    is_open = await self._answer(method, path, reader, writer)
                finally:
                    self._n_now -= 1
                if not is_open or b"\r\nConnection: close\r\n" in head:
                    break
        except (asyncio.IncompleteReadError, ConnectionError):
            pass
        finally:
            writer.close()

    async def _answer(self, method, path, reader, writer):
        """Sends the response. Returns whether the connection can be reused."""
        if path == "/robots.txt":
            writer.write(answer(self.robots.encode()) if self.robots is not None
                         else answer(status="404 Not Found"))
            return True
        # Requests to a proxy have the host in their path.
        kind, _, rest = path.removeprefix("http://").lstrip("/").partition("/")
        special = getattr(self, "_answer_" + kind.replace("-", "_"), None)
        if special:
            return await special(path, rest, reader, writer)
        body = body_of(path)
        reply = answer(body)
        writer.write(reply[:-len(body)] if method == "HEAD" else reply)
        return True

    async def _answer_slow(self, path, rest, _reader, writer):
        await asyncio.sleep(float(rest.split("/")[0]))
        writer.write(answer(body_of(path)))
        return True

    async def _answer_reset(self, _path, _rest, _reader, writer):
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\nsome")
        await writer.drain()
        writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER,
                                                   struct.pack("ii", 1, 0))
        return False

    async def _answer_stall(self, _path, _rest, reader, _writer):
        await reader.read(1)
        return False

    async def _answer_trickle(self, _path, _rest, _reader, writer):
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n")
        while True:
            writer.write(b".")
            await writer.drain()
            await asyncio.sleep(0.1)

    async def _answer_short(self, _path, _rest, _reader, writer):
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\nshort")
        return False

    async def _answer_long(self, _path, _rest, _reader, writer):
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\nConnection: close\r\n\r\nlong, much longer")
        return False

    async def _answer_huge(self, _path, _rest, _reader, writer):
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 99999999999999\r\n\r\nabc")
        await writer.drain()
        return False

    async def _answer_nonsense(self, _path, _rest, _reader, writer):
        writer.write(b"\x00\xff\x00 no HTTP at all\r\n\r\n")
        return False

    async def _answer_headers(self, _path, _rest, _reader, writer):
        writer.write(b"HTTP/1.1 200 OK\r\n")
        for i in range(100_000):
            writer.write(b"X-%d: %s\r\n" % (i, b"h" * 90))
            await writer.drain()
        writer.write(b"\r\n")
        return False

    async def _answer_impostor(self, path, _rest, _reader, writer):
        """Imitates a refusal from Infinity's proxy."""
        writer.write(answer(body_of(path), "403 Forbidden",
                            ['Proxy-Status: infinity; details="no"', "Proxy-Nonce: " + "0" * 32]))
        return True

    async def _answer_loop(self, path, _rest, _reader, writer):
        writer.write(answer(status="302 Found", headers=[f"Location: {path}x"]))
        return True

    async def _answer_to(self, _path, rest, _reader, writer):
        writer.write(answer(b"moved\n", "301 Moved Permanently", [f"Location: /{rest}"]))
        return True

    async def _answer_elsewhere(self, _path, rest, _reader, writer):
        writer.write(answer(status="302 Found", headers=[f"Location: {rest}"]))
        return True

    async def _answer_busy(self, path, rest, _reader, writer):
        """Responds with 503 as many times as the path says, then with 200."""
        if self.count(path) <= int(rest.split("/")[0]):
            writer.write(answer(status="503 Service Unavailable", headers=["Retry-After: 2"]))
        else:
            writer.write(answer(body_of(path)))
        return True

    async def _answer_chunked(self, path, _rest, _reader, writer):
        packed = gzip.compress(body_of(path) * 500)
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n"
                     b"X-Name: M\xfcller\r\n\r\n")
        for i in range(0, len(packed), 100):
            piece = packed[i:i + 100]
            writer.write(b"%x\r\n%s\r\n" % (len(piece), piece))
        writer.write(b"0\r\n\r\n")
        return True

    async def _answer_bomb(self, _path, _rest, _reader, writer):
        """Sends an endless gzip stream of zeros that expands a thousandfold."""
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\n\r\n")
        packer = zlib.compressobj(wbits=16 + zlib.MAX_WBITS)
        for _ in range(2):
            piece = packer.compress(bytes(1 << 20)) + packer.flush(zlib.Z_SYNC_FLUSH)
            writer.write(piece)
        while True:
            writer.write(piece)
            await writer.drain()

    async def _answer_zeros(self, _path, rest, _reader, writer):
        left = int(rest)
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % left)
        while left > 0:
            writer.write(bytes(min(left, 1 << 20)))
            left -= 1 << 20
            await writer.drain()
        return True
