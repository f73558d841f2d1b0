"""The web server of a lab: the tasks' misbehaving test server on port 80, plus a gate that
stalls a job in the middle of its URL list.

The script returns once the server listens. The server keeps running in the background."""

import collections
import os
import socket
import sys
import threading

sys.path.append(os.path.join(os.path.dirname(__file__), "..", "tasks"))
from odd_web_server import OddWebServer, answer  # noqa: E402

N_BEFORE_GATE = 20


class GatedWebServer(OddWebServer):
    """Serves each client's first requests for /gate/… and stalls the rest until /open is
    requested."""

    gate_counts = collections.Counter()
    is_open = False

    async def _answer_gate(self, path, rest, reader, writer):
        client = writer.get_extra_info("peername")[0]
        self.gate_counts[client] += 1
        if not self.is_open and self.gate_counts[client] > N_BEFORE_GATE:
            return await self._answer_stall(path, rest, reader, writer)
        writer.write(answer(path.encode()))
        return True

    async def _answer_open(self, _path, _rest, _reader, writer):
        self.is_open = True
        self.gate_counts.clear()
        writer.write(answer())
        return True

    async def _answer_count(self, _path, _rest, _reader, writer):
        writer.write(answer(b"%d" % self.gate_counts.total()))
        return True


listener = socket.create_server(("", 80), backlog=512)
if os.fork() > 0:
    os._exit(0)
null = os.open(os.devnull, os.O_RDWR)
for fd in range(3):
    os.dup2(null, fd)
GatedWebServer(listener=listener)
threading.Event().wait()
