"""Starts a private node for HTTP tests, and validates responses against openapi.json."""

import contextlib
import http.client
import json
import os
import shutil
import socket
import struct
import subprocess
import tempfile
import unittest
import urllib.parse

TIMEOUT_S = 60
BIG_BYTES = 40 * 1024 * 1024


class Node:
    """A node that has created a grid, shares one large file, and has not run a job yet."""

    def __init__(self, infinity):
        self.infinity = infinity
        self.home = tempfile.mkdtemp(prefix="infinity-http-")
        self.environment = {name: value for name, value in os.environ.items() if "DISPLAY" not in name} | {"INFINITY_HOME": self.home}
        with open(os.path.join(self.home, "settings.ini"), "w", encoding="utf-8") as file:
            file.write("[node]\nport=0\n[web]\nport=0\n")
        self.run("grid", "create", "wood", "--node-name", "oak")
        self.address = urllib.parse.urlsplit(self.run("web", "address"))
        self.token = self.run("web", "token")
        self.file = os.path.join(self.home, "big file")
        with open(self.file, "wb") as file:
            file.write(os.urandom(1024) * (BIG_BYTES // 1024))
        with open(self.file, "rb") as file:
            self.bytes = file.read()
        self.hash = self.run("files", "add", self.file).split()[0]

    def run(self, *words, **variables):
        done = subprocess.run([self.infinity, *words], env=self.environment | variables, check=False,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=TIMEOUT_S)
        assert done.returncode == 0, (words, done)
        return done.stdout.strip()

    def call(self, method, path, body=None, token=None, **headers):
        """Returns the status, the headers and the body. A JSON body is parsed."""
        headers = {name.replace("_", "-"): value for name, value in headers.items() if value is not None}
        if token != "":
            headers["Authorization"] = f"Bearer {token or self.token}"
        with contextlib.closing(http.client.HTTPConnection(self.address.netloc, timeout=TIMEOUT_S)) as connection:
            connection.request(method, path, body, headers)
            answer = connection.getresponse()
            data = answer.read()
        if data and "json" in answer.getheader("Content-Type", ""):
            data = json.loads(data)
        if answer.status >= 400 and path != "/":
            assert answer.getheader("Content-Type") == "application/problem+json", answer.headers
            assert data["status"] == answer.status and data["title"] and data["detail"], data
        return answer.status, answer.headers, data

    def get(self, path, **headers):
        status, _, data = self.call("GET", path, **headers)
        assert status == 200, (path, status, data)
        return data

    def post(self, path, value, **headers):
        return self.call("POST", path, json.dumps(value), Content_Type="application/json", **headers)

    def put(self, path, data):
        return self.call("PUT", path, data, Content_Type="application/octet-stream")

    def must_fail(self, status, method, path, body=None, **headers):
        found = self.call(method, path, body, **headers)
        assert found[0] == status, (method, path, headers, found[0], found[2])

    def listen(self, place):
        self.run("web", "address", place)
        self.address = urllib.parse.urlsplit(self.run("web", "address"))

    def connect(self):
        return socket.create_connection((self.address.hostname, self.address.port), timeout=TIMEOUT_S)

    def read_memory_mib(self):
        with socket.socket(socket.AF_UNIX) as bus:
            bus.connect(os.path.join(self.home, "bus"))
            pid, _, _ = struct.unpack("3i", bus.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
        with open(f"/proc/{pid}/status", encoding="utf-8") as file:
            kib = {line.split(":")[0]: int(line.split()[1]) for line in file if line.endswith(" kB\n")}
        if kib["VmSize"] > 1 << 30:
            raise unittest.SkipTest("a sanitizer holds back what is freed")
        return kib["RssAnon"] / 1024

    def end(self):
        try:
            self.run("daemon", "stop")
        finally:
            shutil.rmtree(self.home)


def matches(value, schema, schemas):
    """Checks a JSON value against the subset of OpenAPI schemas that openapi.json uses."""
    if "$ref" in schema:
        return matches(value, schemas[schema["$ref"].rsplit("/", 1)[1]], schemas)
    kinds = {"object": dict, "array": list, "string": str, "boolean": bool, "integer": int, "number": (int, float)}
    if "const" in schema:
        return value == schema["const"]
    if isinstance(schema["type"], list):
        return any(value is None if kind == "null" else matches(value, {**schema, "type": kind}, schemas)
                   for kind in schema["type"])
    if not isinstance(value, kinds[schema["type"]]):
        return False
    if schema["type"] == "array":
        return all(matches(each, schema.get("items", {"type": "object"}), schemas) for each in value)
    return all(name in value for name in schema.get("required", [])) and all(
        matches(value[name], each, schemas) for name, each in schema.get("properties", {}).items() if name in value)
