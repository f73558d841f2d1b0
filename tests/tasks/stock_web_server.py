"""Python's own file server, plus paths that describe or redirect a request.

As a script, it serves FOLDER on port 8000 in the background."""

import functools
import http.server
import json
import os
import sys
import threading
import urllib.parse


class Handler(http.server.SimpleHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def reply(self, status, body=b"", **headers):
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        request = {"method": self.command, "path": self.path, "body": body.decode("latin-1"),
                   **{name.lower(): value for name, value in self.headers.items()}}
        self.server.requests.append(request)
        if url.path == "/echo":
            self.reply(200, json.dumps(request, sort_keys=True).encode() + b"\n")
        elif url.path == "/drop":
            self.close_connection = True
        elif url.path[1:].isdigit():  # /STATUS?LOCATION
            self.reply(int(url.path[1:]), **({"Location": url.query} if url.query else {}))
        else:
            super().do_GET()

    do_POST = do_PUT = do_GET


class StockWebServer(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, folder, address=("127.0.0.1", 0)):
        super().__init__(address, functools.partial(Handler, directory=folder))
        self.requests = []
        self.url = f"http://127.0.0.1:{self.server_port}"

    def server_bind(self):
        """Skips the base class's reverse DNS lookup, which stalls in a lab."""
        self.socket.bind(self.server_address)
        self.server_port = self.socket.getsockname()[1]

    def start(self):
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


if __name__ == "__main__":
    server = StockWebServer(sys.argv[1], ("", 8000))
    if os.fork() > 0:
        os._exit(0)
    null = os.open(os.devnull, os.O_RDWR)
    for fd in range(3):
        os.dup2(null, fd)
    server.serve_forever()
