"""A minimal D-Bus client that encodes calls in advance, so that timings exclude the library."""

import os
import socket

from gi.repository import Gio


def encode(interface, method, arguments):
    message = Gio.DBusMessage.new_method_call(None, "/org/infinitygrid", f"org.infinitygrid.{interface}", method)
    message.set_body(arguments)
    message.set_serial(1)
    return message.to_blob(Gio.DBusCapabilityFlags.NONE)


def decode(reply):
    """Returns the reply's values, or raises its error."""
    message = Gio.DBusMessage.new_from_blob(reply, Gio.DBusCapabilityFlags.NONE)
    message.to_gerror()
    return message.get_body().unpack() if message.get_body() else ()


class Connection:
    """A connection to the node on this host."""

    def __init__(self):
        self._socket = socket.socket(socket.AF_UNIX)
        self._socket.connect(f"{os.environ['INFINITY_HOME']}/bus")
        self._input = self._socket.makefile("rb")
        self._socket.sendall(f"\0AUTH EXTERNAL {str(os.geteuid()).encode().hex()}\r\n".encode())
        assert self._input.readline().startswith(b"OK")
        self._socket.sendall(b"BEGIN\r\n")

    def call(self, request):
        """Sends a request from encode() and returns the raw reply."""
        self._socket.sendall(request)
        return self._receive()

    def call_all(self, requests, in_flight):
        """Returns the raw replies to all requests, in the order of their arrival."""
        self._socket.sendall(b"".join(requests[:in_flight]))
        replies = []
        for request in requests[in_flight:]:
            replies.append(self._receive())
            self._socket.sendall(request)
        return replies + [self._receive() for _ in requests[:in_flight]]

    def _receive(self):
        while True:
            head = self._input.read(16)
            order = "little" if head.startswith(b"l") else "big"
            body_bytes, fields_bytes = int.from_bytes(head[4:8], order), int.from_bytes(head[12:], order)
            rest = self._input.read((fields_bytes + 7) // 8 * 8 + body_bytes)
            if head[1] != Gio.DBusMessageType.SIGNAL:
                return head + rest
