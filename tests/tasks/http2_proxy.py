"""A test proxy that also plays the TLS and HTTP/2 (RFC 9113) server behind each tunnel. All
paths get the same response."""

import contextlib
import socketserver
import ssl
import struct
import subprocess
import threading

HOST = "secure.invalid"
BODY = b"By HTTP/2.\n"
RESPONSES_PER_CONNECTION = 20
PREFACE_BYTES = 24
DATA, HEADERS, SETTINGS, GOAWAY = 0, 1, 4, 7
END_STREAM, ACK, END_HEADERS = 1, 1, 4
STATUS_200 = b"\x88"


def frame(kind, flags=0, stream=0, payload=b""):
    return struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload


class Tunnel(socketserver.StreamRequestHandler):
    disable_nagle_algorithm = True

    def handle(self):
        with contextlib.suppress(OSError):
            while self.rfile.readline().strip():
                pass
            self.wfile.write(b"HTTP/1.1 200 Connection established\r\nVia: proxy\r\n\r\n")
            with self.server.tls.wrap_socket(self.request, server_side=True) as client, client.makefile("rb") as frames:
                self.answer(client, frames)

    def answer(self, client, frames):
        n_left = RESPONSES_PER_CONNECTION
        frames.read(PREFACE_BYTES)
        client.sendall(frame(SETTINGS) + frame(SETTINGS, ACK))
        while head := frames.read(9):
            length_and_kind, _, stream = struct.unpack(">IBI", head)
            frames.read(length_and_kind >> 8)
            if length_and_kind & 0xff == HEADERS and n_left:
                n_left -= 1
                client.sendall((b"" if n_left else frame(GOAWAY, payload=struct.pack(">II", stream, 0)))
                               + frame(HEADERS, END_HEADERS, stream, STATUS_200) + frame(DATA, END_STREAM, stream, BODY))


@contextlib.contextmanager
def serve(pem_path):
    """Yields the proxy's URL. Writes the server's key and certificate to `pem_path`."""
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", f"/CN={HOST}",
                    "-keyout", pem_path, "-out", pem_path], check=True, capture_output=True)
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Tunnel) as server:
        server.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        server.tls.load_cert_chain(pem_path)
        server.tls.set_alpn_protocols(["h2"])
        threading.Thread(target=server.serve_forever).start()
        try:
            yield f"http://127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()
