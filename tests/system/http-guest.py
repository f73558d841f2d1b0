#!/usr/bin/env python3
"""Shares the files of a folder through the HTTP API, without running Infinity.

usage: http-guest.py SUPERNODE-URL TOKEN PORT FOLDER

Get the token on the supernode with `infinity web token --node NAME`."""

import hashlib
import http.server
import json
import pathlib
import sys
import threading
import urllib.request

SUPERNODE, TOKEN, PORT, FOLDER = sys.argv[1:]
FILES = {hashlib.sha256(path.read_bytes()).hexdigest(): path for path in pathlib.Path(FOLDER).iterdir()}


class Node(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        path = FILES.get(self.path.removeprefix("/api/node/resources/"))
        self.send_response(200 if path or self.path == "/api/node/health" else 404)
        self.end_headers()
        if path:
            self.wfile.write(path.read_bytes())


def register():
    """Registers every minute, because a supernode loses its registrations on restart."""
    again = threading.Timer(60, register)
    again.daemon = True
    again.start()
    resources = [{"hash_id": hash_id, "file_name": path.name, "size": path.stat().st_size}
                 for hash_id, path in FILES.items()]
    body = json.dumps({"location": f"http://localhost:{PORT}", "resources": resources}).encode()
    headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"}
    urllib.request.urlopen(urllib.request.Request(f"{SUPERNODE}/api/supernode/register", body, headers), timeout=10)


server = http.server.ThreadingHTTPServer(("", int(PORT)), Node)
register()
server.serve_forever()
