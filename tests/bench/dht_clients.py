"""Clients that bench-dht.py runs in lab hosts. `dht_clients.py FUNCTION ARGUMENT…` prints
the function's result as JSON."""

import json
import signal
import socket
import statistics
import sys
import time

import bare_bus

from gi.repository import GLib

VALUE = bytes(100)
IN_FLIGHT = 64
OPENDHT_PORT = 4222


def median_s(send, requests, check):
    times = []
    for request in requests:
        began = time.monotonic()
        response = send(request)
        times.append(time.monotonic() - began)
        assert check(response), response
    return statistics.median(times)


def calls_per_s(n_keys, method, signature, *arguments):
    requests = [bare_bus.encode("Dht1", method, GLib.Variant(signature, (f"bench/{i}", *arguments))) for i in range(int(n_keys))]
    began = time.monotonic()
    replies = bare_bus.Connection().call_all(requests, IN_FLIGHT)
    elapsed_s = time.monotonic() - began
    for reply in replies:
        bare_bus.decode(reply)
    return len(replies) / elapsed_s


def fill(n_keys):
    return calls_per_s(n_keys, "Put", "(saya{sv})", VALUE, {})


def gets_per_s(n_keys):
    return calls_per_s(n_keys, "Get", "(s)")


def through_socket(*keys):
    bus = bare_bus.Connection()

    def time_method(method, signature, *arguments):
        requests = [bare_bus.encode("Dht1", method, GLib.Variant(signature, (key, *arguments))) for key in keys]
        return median_s(bus.call, requests, lambda reply: bare_bus.decode(reply) is not None)

    return {"put": time_method("Put", "(saya{sv})", VALUE, {}), "get": time_method("Get", "(s)"),
            "del": time_method("Delete", "(sa{sv})", {})}


def etcd(address, *keys):
    """Times puts with hand-encoded gRPC (RFC 9113), because a Python library would be slower
    than etcd itself."""
    data, headers, settings, window_update, end_stream, end_headers = 0, 1, 4, 8, 1, 4

    def frame(kind, flags, stream, payload=b""):
        return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload

    def sized(text):
        return bytes([len(text)]) + text

    def encode(stream, key):
        fields = {b":method": b"POST", b":scheme": b"http", b":path": b"/etcdserverpb.KV/Put", b":authority": b"etcd",
                  b"content-type": b"application/grpc"}
        message = b"\x0a" + sized(key.encode()) + b"\x12" + sized(VALUE)
        return (frame(headers, end_headers, stream, b"".join(b"\0" + sized(name) + sized(text) for name, text in fields.items()))
                + frame(data, end_stream, stream, len(message).to_bytes(5, "big") + message))

    def send(request):
        """Returns whether the request succeeded. An error response has only headers."""
        server.sendall(request)
        has_data = False
        while True:
            head = answers.read(9)
            answers.read(int.from_bytes(head[:3], "big"))
            has_data |= head[3] == data
            if head[3] == headers and head[4] & end_stream:
                return has_data

    server = socket.create_connection((address, 2379), timeout=30)
    server.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    answers = server.makefile("rb")
    server.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(settings, 0, 0) + frame(window_update, 0, 0, b"\x40\0\0\0"))
    return median_s(send, [encode(2 * i + 1, key) for i, key in enumerate(keys)], bool)


def start_opendht():
    import opendht
    config, node = opendht.DhtConfig(), opendht.DhtRunner()
    config.setRateLimit(-1, -1)
    node.run(port=OPENDHT_PORT, config=config)
    return opendht, node


def serve_opendht():
    _, _node = start_opendht()  # the node runs while it has a reference
    print("ready", flush=True)
    signal.pause()


def query_opendht(address, *keys):
    opendht, node = start_opendht()
    node.bootstrap(address, str(OPENDHT_PORT))
    hashes = [opendht.InfoHash.get(key) for key in keys]
    node.get(hashes[0])  # returns once the other node is known
    times = {"put": median_s(lambda key: node.put(key, opendht.Value(VALUE)), hashes, bool), "get": median_s(node.get, hashes, bool)}
    node.join()
    return times


if __name__ == "__main__":
    print(json.dumps(globals()[sys.argv[1]](*sys.argv[2:])))
