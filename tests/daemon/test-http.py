#!/usr/bin/env python3
"""Tests the HTTP API with Python's own client. Arguments: infinity.

Covers every route with valid and invalid input, cross-origin requests, and clients that are slow,
numerous, never finish or disconnect.
"""

import concurrent.futures
import contextlib
import hashlib
import http.client
import http.server
import itertools
import json
import os
import pathlib
import re
import select
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.parse

from http_node import BIG_BYTES, TIMEOUT_S, Node, matches

PROMTOOL = os.path.join(os.environ.get("INFINITY_TEST_ROOT", "build"), "checkers", "promtool")
SAME = ((["peers"], "/api/peers"), (["jobs", "--all"], "/api/jobs"), (["results"], "/api/results"),
        (["credits"], "/api/credits"), (["credits", "history"], "/api/credits/history"))


def test_description(node):
    node.put("/api/dht/user/greeting", b"hello")
    description = node.get("/api/openapi.json")
    names = {"{hash}": node.hash, "{peer}": "oak", "{part}": "page.js", "{key}": "user/greeting"}
    for template, operations in description["paths"].items():
        path = template
        for pattern, name in names.items():
            path = path.replace(pattern, name)
        for method, operation in operations.items():
            if operation.get("security") != []:
                node.must_fail(401, method.upper(), path, token="")
            if method != "get" or "{" in path or template in ("/", "/api/node/resources/find", "/api/supernode/search"):
                continue
            data = node.get(path)
            content = operation["responses"]["200"].get("content", {})
            if "application/json" in content:
                assert matches(data, content["application/json"]["schema"], description["components"]["schemas"]), (
                    path, data)


def test_same_as_the_command_line(node):
    # The election must not fall between two queries.
    deadline = time.monotonic() + TIMEOUT_S
    while not node.get("/api/peers")[0]["supernode"]:
        assert time.monotonic() < deadline, "the node did not become a supernode"
        time.sleep(0.05)
    for words, path in SAME:
        shown, told = json.loads(node.run(*words, "--json")), node.get(path)
        for each in (shown, told):
            for peer in each if path == "/api/peers" else []:
                for key in ("load-milli", "expires-unix", "coordinate"):
                    del peer[key]
        assert shown == told, (path, shown, told)
    status, told = json.loads(node.run("status", "--json")), node.get("/api/node")
    assert all(told[key] == value for key, value in status.items()), (status, told)


def test_health_is_open(node):
    status, _, data = node.call("GET", "/api/node/health", token="")
    assert (status, data) == (200, {"status": "ok"})
    assert node.call("HEAD", "/api/node/health", token="")[0] == 200


def test_bad_requests(node):
    absent = "0" * 64
    for status, method, path in (
            (404, "GET", "/api"), (404, "GET", "/api/jobs/"), (404, "GET", "/api/jobs/none"), (405, "PUT", "/api/jobs"),
            (404, "DELETE", "/api/jobs/none"), (404, "GET", "/api/jobs/none/log"), (400, "GET", "/api/jobs?state=asleep"),
            (400, "GET", "/api/jobs?limit=-1"), (400, "GET", "/api/credits/history?offset=x"),
            (404, "GET", "/api/peers/elm"), (400, "GET", "/api/results/..%2f"), (404, "GET", "/api/results/none"),
            (404, "GET", "/api/results/none/output?name=../../identity"), (404, "GET", "/page/openapi.json"),
            (400, "GET", "/api/node/resources/xyz"), (400, "GET", "/api/supernode/search"),
            (400, "GET", "/api/supernode/search?hash_ids=xyz"), (400, "GET", "/api/supernode/search/xyz"),
            (404, "GET", "/api/dht/user/none"), (400, "GET", "/api/dht/a%09b"), (404, "GET", "/api/dht/user/none?after=1"),
            (404, "GET", f"/api/node/resources/{absent}"),
            (400, "GET", "/api/node/resources/find"), (400, "GET", f"/api/node/resources/find?hash_ids={node.hash},x"),
            (404, "GET", "/api/peers/%ff"), (400, "GET", "/api/jobs?state=%ff")):
        node.must_fail(status, method, path)


def test_jobs(node):
    for job in ({}, {"program": ""}, {"program": "taskadd", "nodes": "many"},
                {"program": "taskadd", "color": "red"}, {"program": "taskadd", "nodes": 2 ** 32 + 1}, [], 7):
        assert node.post("/api/jobs", job)[0] == 400, job
    # A byte order mark and a quoted number are accepted, so the error is about the range.
    status, _, problem = node.call("POST", "/api/jobs", '{"program": "taskadd", "nodes": "251"}'.encode("utf-8-sig"),
                                   Content_Type="application/json")
    assert status == 400 and "'nodes' must be at most 250" in problem["detail"], (status, problem)
    assert node.get("/api/jobs?limit") == []
    for command in ([2 ** 32 + 1, "true", []], [1, "true"]):
        status, _, problem = node.post("/api/jobs", {"program": "true", "ranks": 1, "commands": [command]})
        assert status == 400 and "invalid job spec: 'commands'" in str(problem), (status, problem)
    for hostile in ("{" * 100000, "['\"', " + "[" * 1000000, '[/* " */' + "[" * 1000000, '{"a": "\\ud800\\u0041"}'):
        node.must_fail(400, "POST", "/api/jobs", hostile, Content_Type="application/json")
    node.must_fail(400, "POST", "/api/jobs", "[Infinity Job]\nVersion=2\n", Content_Type="application/x-infinity-job")
    node.must_fail(413, "POST", "/api/jobs", b" " * 300000, Content_Type="application/x-infinity-job")

    # Request more hosts than exist, so that both jobs wait until they are cancelled.
    status, headers, job = node.post("/api/jobs", {"program": "taskadd", "args": ["--generate", "10"], "nodes": 3,
                                                   "wait-for-hosts": True, "name": "first"})
    assert status == 201 and headers["Location"] == f"/api/jobs/{job['id']}" and job["name"] == "first-1", job
    file = "[Infinity Job]\nVersion=1\nProgram=taskadd\nArguments=--generate;10;\nNodes=3\nWaitForHosts=true\nName=second\n"
    assert node.call("POST", "/api/jobs", file, Content_Type="application/x-infinity-job")[0] == 201
    assert [each["name"] for each in node.get("/api/jobs?state=active")] == ["second-1", "first-1"]
    assert node.call("GET", "/api/jobs?offset=1&limit=1")[1]["X-Total-Count"] == "2"
    assert [each["name"] for each in node.get("/api/jobs?offset=1&limit=1")] == ["first-1"]
    assert isinstance(node.get("/api/jobs/first-1/log"), bytes)
    for name in ("first-1", "second-1"):
        status, _, data = node.call("DELETE", f"/api/jobs/{name}")
        assert (status, data) == (204, b"")
        assert node.get(f"/api/jobs/{name}")["state"] == "cancelled"

    status, _, problem = node.post("/api/jobs", {"program": "no-such-program"})
    assert status == 400 and "no-software" in problem["detail"], problem
    status, _, job = node.post("/api/jobs", {"program": "true", "nodes": 3, "wait-for-hosts": True})
    assert status == 201 and job["program"] == "/usr/bin/true" and job["software"]["files"] > 0, job
    assert node.call("DELETE", f"/api/jobs/{job['id']}")[0] == 204


def form(*parts):
    return "".join(f"--bb\r\nContent-Disposition: form-data; {field}\r\n\r\n{content}\r\n" for field, content in parts) + "--bb--\r\n"


def test_arrays(node):
    # The tasks need more hosts than exist, so they stay queued.
    spec = {"program": "true", "nodes": 3, "wait-for-hosts": True}
    for more in ({"array": "2-1"}, {"array": "0", "each": "/*"}, {"each": "*"}, {"each-line": "/dev/stdin"}, {"max-fails": 1},
                 {"array": "1", "checkpoint-files": ["a"]}, {"array": "1", "program": "taskadd"}):
        assert node.post("/api/jobs", spec | more)[0] == 400, more
    for more, values in (({"each": "*.fa"}, ["a.fa", "b.fa"]), ({"each-line": "list"}, ["x", "y"])):
        files = [(f'name="input"; filename="{name}"', "x\ny") for name in ("b.fa", "list", "a.fa")]
        status, headers, job = node.call("POST", "/api/uploads", form(('name="spec"', json.dumps(spec | more)), *files),
                                         Content_Type="multipart/form-data; boundary=bb")
        assert status == 201 and job["array"]["tasks"] == 2, job
        path = headers["Location"]
        assert [task["value"] for task in node.get(f"{path}/tasks")] == values
        assert node.get(f"{path}/tasks/log?index=1") == b""
        node.must_fail(400, "DELETE", f"{path}/tasks")
        assert node.call("DELETE", f"{path}/tasks?indices=2")[0] == 204
        assert [task["index"] for task in node.get(f"{path}/tasks?state=cancelled")] == [2]
        assert node.call("DELETE", path)[0] == 204


def test_a_script_gets_only_its_folder_and_its_inputs(node):
    with tempfile.TemporaryDirectory() as folder:
        repository = pathlib.Path(folder).resolve()
        (repository / ".git").mkdir()
        run = repository / "run"
        run.mkdir()
        for name in ("run/own", "input", "sibling", "named", "linked"):
            (repository / name).write_text(f"content of {name}\n")
            (repository / name).chmod(0o644)
        (run / "link").symlink_to("../linked")
        script = run / "job.sh"
        script.write_text(f"#!/bin/sh\n#SBATCH -t 1\ncat own link ../input ../sib* {repository}/named\necho end\n")
        inputs = [[str(repository / "input")] * 2]
        node.run("host", "start")
        status, headers, job = node.post("/api/jobs", {"program": str(script), "inputs": inputs, "wait-for-hosts": True})
        assert status == 201, job
        deadline = time.monotonic() + TIMEOUT_S
        while job["state"] not in ("done", "failed"):
            assert time.monotonic() < deadline, job
            time.sleep(0.1)
            job = node.get(headers["Location"])
        log = node.get(f"{headers['Location']}/log").decode()
        assert job["state"] == "done", (job, log)
        assert re.findall(r"content of (.*)", log) == ["run/own", "input"], log


def test_foreign_pages(node):
    """Cross-origin requests are refused even with a valid cookie, and get no CORS headers."""
    job, form = json.dumps({"program": "taskadd"}), "application/x-www-form-urlencoded"
    cookie = log_in(node)
    for headers in ({"Origin": "https://evil.example"}, {"Origin": "null"}, {"Host": f"evil.example:{node.address.port}"},
                    {"Origin": f"http://{node.address.hostname}:1"}):
        for method, path, body in (("GET", "/api/jobs", None), ("POST", "/api/jobs", job), ("OPTIONS", "/api/jobs", None)):
            status, answered, _ = node.call(method, path, body, token="", Cookie=cookie, Content_Type="application/json",
                                            Access_Control_Request_Method="POST", **headers)
            assert status == 403 and not [name for name in answered if name.lower().startswith("access-control")]
    for kind in (form, "text/plain", "multipart/form-data; boundary=a", None):
        node.must_fail(415, "POST", "/api/jobs", job, Content_Type=kind)
    node.must_fail(401, "POST", "/api/jobs", job, token="", Cookie=cookie, Content_Type="application/json")
    assert node.get("/api/jobs?state=active") == []


def log_in(node):
    """Returns the cookie that a browser has after `infinity web`."""
    address = urllib.parse.urlsplit(node.run("web"))
    assert address.hostname.endswith(".localhost"), address
    path = f"/?{address.query}"
    status, headers, _ = node.call("GET", path, token="", Host=address.netloc)
    assert status == 200
    first, *attributes = headers["Set-Cookie"].split("; ")
    assert "SameSite=Strict" in attributes and "HttpOnly" in attributes and "Path=/" in attributes, attributes
    with contextlib.closing(http.client.HTTPConnection(node.address.netloc, timeout=TIMEOUT_S)) as connection:
        connection.request("GET", path)
        assert connection.getresponse().status == 401, "it let two in"
    return first


def test_cookie(node):
    cookie = log_in(node)
    status, headers, page = node.call("GET", "/", token="", Cookie=cookie)
    assert status == 200 and b"<main>" in page and "script-src 'self'" in headers["Content-Security-Policy"]
    assert node.get("/api/node", token="", Cookie=f"a=b; {cookie}")["name"] == "oak"
    assert node.call("GET", "/", token="")[0] == 401
    node.must_fail(401, "GET", "/api/node", token="", Cookie=cookie[:-1])


def test_invalid_uploads(node):
    spec, file = ('name="spec"', '{"program": "taskadd"}'), ('name="input"; filename="a"', "1")
    before = node.get("/api/jobs")
    for body in ("", "--bb", form(file), form(spec, spec), form(spec, ('name="input"', "1")), form(spec, file, file),
                 form(spec, ('name="input"; filename=".."', "1")), form(('name="spec"', "[")), form(('name="spec"', "")),
                 form(('name="spec"', '{"program": "taskadd", "inputs": []}'), file),
                 form(('name="spec"', ""), file).replace("\r\n" * 3, "\r\n" * 2),
                 form(spec, *[file] * 2_000)):
        node.must_fail(400, "POST", "/api/uploads", body, Content_Type="multipart/form-data; boundary=bb")
    node.must_fail(400, "POST", "/api/uploads", form(spec, file), Content_Type="multipart/form-data")
    node.must_fail(401, "POST", "/api/uploads", form(spec, file), token="", Cookie=log_in(node),
                   Content_Type="multipart/form-data; boundary=bb")
    assert node.get("/api/jobs") == before


def test_upload_parsing(node):
    """The tasks need more hosts than exist, so they stay queued. They are named after the files."""
    spec = ('name="spec"', json.dumps({"program": "true", "nodes": 3, "wait-for-hosts": True, "each": "*"}))
    kind = {"Content_Type": "multipart/form-data; boundary=bb"}

    def upload(body, **headers):
        status, answer, job = node.call("POST", "/api/uploads", body, **kind, **headers)
        assert status == 201, job
        names = [task["value"] for task in node.get(f"{answer['Location']}/tasks")]
        node.call("DELETE", answer["Location"])
        return sorted(names)

    def trickle(data):
        for i in range(len(data)):
            time.sleep(0.001)
            yield data[i:i + 1]

    files = {"empty": "", "empty too": "", "a;b=c": "\r\n--", "größe": "\0\r", "x%22y": "--b"}
    parts = [(f'name="input"; filename="{name}"', content) for name, content in files.items()]
    body = form(spec, *parts).encode()
    assert upload(body) == sorted(files)
    assert upload(trickle(body), Content_Length=str(len(body))) == sorted(files)
    assert upload(form(('name="input"; filename="big"', "x\r\n-" * 5_000_000), spec)) == ["big"]

    before = node.get("/api/jobs")
    invalid = [body[:length] for length in range(len(body) - len("\r\n"))]
    invalid += [form(spec, (f'name="input"; filename="{name}"', "1")).encode("latin-1")
                for name in ("", "../a", "/etc/passwd", "\xff", 'a\\"b', "a\nb", "a" * 5000, "a" * 100_000)]
    invalid += [form(spec, ("", "1")), form(spec, (f'name="{"n" * 100_000}"', "1")), form(('name="spec"', "[" * 8_000_000)),
                "-" * 8_000_000]
    for each in invalid:
        assert node.call("POST", "/api/uploads", each, **kind)[0] == 400, each[-200:]
    node.must_fail(400, "POST", "/api/uploads", "{}", Content_Type="application/json")
    node.must_fail(413, "POST", "/api/uploads", Content_Length=str(64 * 1024 * 1024 + 1), **kind)
    assert node.get("/api/jobs") == before


def test_repeated_parameters(node):
    """Every value of a parameter counts if it is described as an array. Any other repetition is an error."""
    for template, operations in node.get("/api/openapi.json")["paths"].items():
        for method, operation in operations.items():
            for each in operation.get("parameters", []):
                if each["in"] == "query" and each["schema"]["type"] != "array":
                    path = re.sub(r"{\w+}", "x", template) + f"?{each['name']}=1&{each['name']}=2"
                    status, _, problem = node.call(method.upper(), path)
                    assert status == 400 and f"'{each['name']}' can be given only once" in problem["detail"], (path, problem)
    for route, name, value, other in (("node/resources/find", "hash_ids", node.hash, "0" * 64),
                                      ("supernode/search", "hash_ids", node.hash, "0" * 64),
                                      ("supernode/search", "file_name", "big", "none"),
                                      ("supernode/search", "node_name", "oak", "none")):
        for values in ([value, other], [other, value]):
            found = node.get(f"/api/{route}?" + urllib.parse.urlencode({name: values}, doseq=True))
            assert [file["sha256"] for file in found] == [node.hash], (route, values, found)


def test_search_takes_the_stated_number_of_hashes(node):
    def search(n_hashes):
        hashes = [f"{i:064x}" for i in range(n_hashes - 1)] + [node.hash]
        return node.call("GET", "/api/supernode/search?hash_ids=" + ",".join(hashes))

    limit = int(re.search(r"1 to (\d+) hashes", search(100)[2]["detail"])[1])
    status, _, found = search(limit)
    assert status == 200 and [file["sha256"] for file in found] == [node.hash], found
    assert search(limit + 1)[0] >= 400


def test_node_token(node):
    """A guest token allows only the description, downloads, and the routes under /api/supernode/."""
    token = node.run("web", "token", "--node", "ash")
    assert node.get("/api/openapi.json", token=token) == node.get("/api/openapi.json")
    for method, path in (("GET", "/api/jobs"), ("POST", "/api/jobs"), ("GET", "/api/node"), ("GET", "/metrics"),
                         ("GET", "/api/results/none/output?name=x")):
        node.must_fail(403, method, path, token=token)
    assert node.get(f"/api/node/resources/{node.hash}", token=token, Accept="application/octet-stream") == node.bytes
    node.must_fail(401, "GET", "/api/jobs", token=token[:-1])
    nameless = subprocess.run([node.infinity, "web", "token", "--node", ""], env=node.environment, capture_output=True, check=False)
    assert (nameless.returncode, nameless.stdout) == (2, b""), nameless


def test_resources(node):
    file, = node.get("/api/node/resources")
    assert (file["sha256"], file["size"], file["name"]) == (node.hash, BIG_BYTES, "big file"), file
    assert node.get(f"/api/node/resources/{node.hash}") == file
    assert node.get(f"/api/node/resources/find?hash_ids={'0' * 64},{node.hash}") == [file]
    path, wanted = f"/api/node/resources/{node.hash}", {"Accept": "application/octet-stream"}
    status, headers, data = node.call("GET", path, **wanted)
    assert status == 200 and hashlib.sha256(data).hexdigest() == node.hash
    assert headers["Content-Disposition"] == "attachment; filename*=UTF-8''big%20file"
    end = BIG_BYTES - 1
    for asked, begin, last in (("0-0", 0, 0), ("5-99", 5, 99), (f"{end}-", end, end), ("-7", end - 6, end),
                               (f"1000-{BIG_BYTES * 9}", 1000, end), (f"-{BIG_BYTES * 9}", 0, end)):
        status, headers, data = node.call("GET", path, Range=f"bytes={asked}", **wanted)
        assert status == 206 and data == node.bytes[begin:last + 1], (asked, status, len(data))
        assert headers["Content-Range"] == f"bytes {begin}-{last}/{BIG_BYTES}", headers["Content-Range"]
    for asked in ("5-1", "x", "0-1,5-6"):
        status, _, data = node.call("GET", path, Range=f"bytes={asked}", **wanted)
        assert status == 200 and len(data) == BIG_BYTES, (asked, status)
    node.must_fail(416, "GET", path, Range=f"bytes={BIG_BYTES}-", **wanted)


def test_only_files_support_ranges(node):
    for path in ("/page/page.js", "/api/node/health"):
        whole = node.get(path)
        for asked in ("0-99999999", "-99999999", ",".join(["0-"] * 9000)):
            assert node.get(path, token="", Range=f"bytes={asked}") == whole


def test_metrics(node):
    text = node.get("/metrics")
    assert b"infinity_connected 1\n" in text and b'infinity_node_info{name="oak",grid="wood"' in text, text
    families = re.findall(rb"# HELP (\w+) [^\n]+\.\n# TYPE \1 (?:gauge|counter)\n(?:\1(?:{[^\n]*})? [-+.e\d]+\n)+", text)
    assert text.count(b"# HELP") == len(families) == len(set(families)) > 10, text


def test_prometheus_accepts_the_metrics(node):
    if not os.path.exists(PROMTOOL):
        raise unittest.SkipTest("there is no promtool; tests/fetch-checkers.sh fetches it")

    def check(text):
        return subprocess.run([PROMTOOL, "check", "metrics"], input=text, capture_output=True, check=False, timeout=TIMEOUT_S)

    text = node.get("/metrics")
    done = check(text)
    assert done.returncode == 0, done.stderr
    assert check(text.replace(b" gauge\n", b" counter\n")).returncode != 0, "it takes anything"


def test_disconnecting_clients(node):
    """Clients that disconnect during a request or a response do not harm the node."""
    head = f"GET /api/node/resources/{node.hash} HTTP/1.1\r\nHost: localhost\r\n" \
           f"Authorization: Bearer {node.token}\r\nAccept: application/octet-stream\r\n\r\n".encode()
    for length in (0, 3, len(head) - 2, len(head)):
        for _ in range(5):
            with node.connect() as client:
                client.sendall(head[:length])
                if length == len(head):
                    client.recv(1000)
    test_health_is_open(node)


def test_a_file_shrinks(node):
    """A file that shrinks during a download ends the response, and the node keeps running."""
    path = os.path.join(node.home, "objects", node.hash[:2], node.hash[2:])
    with contextlib.closing(http.client.HTTPConnection(node.address.netloc, timeout=TIMEOUT_S)) as connection:
        connection.request("GET", f"/api/node/resources/{node.hash}",
                           headers={"Authorization": f"Bearer {node.token}", "Accept": "application/octet-stream"})
        answer = connection.getresponse()
        os.chmod(path, 0o600)
        os.truncate(path, 0)
        with contextlib.suppress(http.client.IncompleteRead, ConnectionResetError):
            answer.read()
            raise AssertionError("all of it came")
    assert node.get("/api/node")["name"] == "oak"


def test_ambiguous_length(node):
    """The connection is closed, so that a request that is hidden in the body is not served."""
    hidden = b"GET /api/node/health HTTP/1.1\r\nHost: localhost\r\n\r\n"
    for rest in (b"Content-Length:\r\n %d\r\n\r\n" % len(hidden),
                 b"Content-Length: %d\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n" % (5 + len(hidden)),
                 b"Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n"):
        with node.connect() as client:
            client.sendall(b"POST /api/jobs HTTP/1.1\r\nHost: localhost\r\n" + rest + hidden)
            received = client.makefile("rb").read()
        assert received.startswith(b"HTTP/1.1 4") and b"200 OK" not in received, (rest, received)


def test_endless_requests(node):
    """Endless headers or bodies are cut off, while other clients are still served."""
    bodies = ((b"GET /", b"a" * 65536), (b"GET / HTTP/1.1\r\n", b"A: b\r\n" * 10000),
              (b"POST /api/jobs HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n",
               b"10000\r\n" + b"a" * 65536 + b"\r\n"),
              (b"POST /api/jobs HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999999999\r\n\r\n", b"a" * 65536))
    for head, more in bodies:
        with node.connect() as client:
            sent = 0
            try:
                client.sendall(head)
                while sent < 1024 * 1024 * 1024:
                    client.sendall(more)
                    sent += len(more)
                raise AssertionError(f"{head} goes on for ever")
            except (ConnectionResetError, BrokenPipeError):
                pass
    test_health_is_open(node)


def test_slow_and_many_clients(node):
    """500 slow or idle clients do not lock others out, and are disconnected."""
    clients = []
    try:
        for i in range(500):
            clients.append(node.connect())
            if i % 2:
                clients[-1].sendall(b"GET /api")
            if i % 100 == 0:
                test_health_is_open(node)
        test_health_is_open(node)
        began = time.monotonic()
        for client in clients:
            with contextlib.suppress(ConnectionResetError):
                while client.recv(1000):
                    pass
        assert time.monotonic() - began < TIMEOUT_S
    finally:
        for client in clients:
            client.close()


def test_unauthenticated_bodies_are_discarded(node):
    """Unauthenticated bodies are discarded, even if the target or the length is invalid."""
    for target, length in (("*", 1 << 40), ("/%", 1 << 40), ("/", -1)):
        before_mib = node.read_memory_mib()
        with node.connect() as client, contextlib.suppress(ConnectionError):
            client.sendall(f"GET {target} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {length}\r\n\r\n".encode())
            client.sendall(bytes(128 << 20))
            assert node.read_memory_mib() < before_mib + 64, target


def test_connections_do_not_leak(node):
    """Connections do not leak, whether the node closes them, the client does, or the TLS
    handshake fails."""
    def connect_often(n, headers):
        for _ in range(n):
            with node.connect() as client, contextlib.suppress(ConnectionError):
                client.sendall(b"GET /api/node/health HTTP/1.1\r\nHost: localhost\r\n%s\r\n" % headers)
                client.recv(1000)
        return node.read_memory_mib()

    for place, n, headers in (("local", 8000, b"Connection: close\r\n"), ("local", 1000, b""), ("127.0.0.1", 300, b"")):
        node.listen(place)
        before_mib = connect_often(100, headers)
        assert connect_often(n, headers) < before_mib + 2, (place, headers)
    node.listen("local")


def test_closed_in_mid_handshake(node):
    """The node survives closing the listener during a stalled TLS handshake."""
    node.listen("127.0.0.1")
    context = ssl.create_default_context(cafile=os.path.join(node.home, "web-certificate"))
    with node.connect(), context.wrap_socket(node.connect(), server_hostname="localhost"):
        node.listen("local")
    test_health_is_open(node)


def test_long_polls_are_evicted(node):
    """When long polls exceed the connection limit, some are evicted and a new request is served."""
    version = node.put("/api/dht/user/awaited", b"")[2]["version"]
    with contextlib.ExitStack() as stack:
        clients = []
        for _ in range(140):
            clients.append(stack.enter_context(node.connect()))
            clients[-1].sendall(f"GET /api/dht/user/awaited?after={version} HTTP/1.1\r\nHost: localhost\r\n"
                                f"Authorization: Bearer {node.token}\r\n\r\n".encode())
        test_health_is_open(node)
        assert select.select(clients, [], [], TIMEOUT_S)[0]
    assert node.put("/api/dht/user/awaited", b"now")[0] == 200


def test_anonymous_clients_do_not_evict_downloads(node):
    with contextlib.ExitStack() as stack:
        connection = stack.enter_context(contextlib.closing(http.client.HTTPConnection(node.address.netloc, timeout=TIMEOUT_S)))
        connection.request("GET", f"/api/node/resources/{node.hash}",
                           headers={"Authorization": f"Bearer {node.token}", "Accept": "application/octet-stream"})
        answer = connection.getresponse()
        for _ in range(200):
            stack.enter_context(node.connect()).sendall(b"POST /api/jobs HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n")
        test_health_is_open(node)
        assert answer.read() == node.bytes
        connection.request("GET", "/api/node/health")
        assert json.load(connection.getresponse()) == {"status": "ok"}


def test_tls(node):
    """A public listener uses TLS, and the reported fingerprint matches the certificate."""
    node.run("web", "address", "127.0.0.1")
    address = urllib.parse.urlsplit(node.run("web", "address"))
    context = ssl.create_default_context(cafile=os.path.join(node.home, "web-certificate"))
    with contextlib.closing(http.client.HTTPSConnection("localhost", address.port, timeout=TIMEOUT_S, context=context)) as connection:
        connection.request("GET", "/api/jobs", headers={"Authorization": f"Bearer {node.token}"})
        answer = connection.getresponse()
        assert answer.status == 200 and isinstance(json.load(answer), list)
        connection.request("GET", f"/api/node/resources/{node.hash}",
                           headers={"Authorization": f"Bearer {node.token}", "Accept": "application/octet-stream"})
        assert connection.getresponse().read() == node.bytes
        found = hashlib.sha256(connection.sock.getpeercert(binary_form=True)).hexdigest().upper()
    done = subprocess.run([node.infinity, "web"], env=node.environment, capture_output=True, text=True, timeout=TIMEOUT_S, check=True)
    assert ":".join(found[i:i + 2] for i in range(0, 64, 2)) in done.stderr, done
    node.run("web", "address", "--plain", "127.0.0.1")
    assert node.run("web", "address").startswith("http://")
    node.listen("local")
    test_health_is_open(node)


def test_certificate_covers_the_address(node):
    """The certificate is replaced only for an address that it does not cover yet."""
    certificates = []
    for place in ("127.0.0.1", "127.0.0.2", "127.0.0.1"):
        node.listen(place)
        context = ssl.create_default_context(cafile=os.path.join(node.home, "web-certificate"))
        with context.wrap_socket(node.connect(), server_hostname=node.address.hostname) as connection:
            certificates.append(connection.getpeercert(binary_form=True))
    assert certificates[0] != certificates[1] == certificates[2]
    node.listen("local")


def test_dht(node):
    path = "/api/dht/user/a/b"
    status, headers, told = node.put(path, "ä".encode())
    assert status == 200
    found = node.get(path)
    assert (found["value"], found["version"], found["writer-name"]) == ("ä", told["version"], "oak"), found
    assert node.get(path, Accept="application/octet-stream") == "ä".encode()
    assert node.put(f"{path}?if-version=0", b"")[0] == 409
    assert node.put(f"{path}?if-version={told['version']}", b"\xff\0")[0] == 200
    assert node.get(path)["value-base64"] == "/wA="
    node.must_fail(415, "PUT", path, b"x", Content_Type="text/plain")
    assert node.put("/api/dht/account/1", b"x")[0] == 403 and node.put(path, b"x" * 70000)[0] == 413
    with concurrent.futures.ThreadPoolExecutor() as pool:
        version = node.get(path)["version"]
        waiting = pool.submit(node.get, f"{path}?after={version}")
        node.put(path, b"news")
        assert waiting.result(TIMEOUT_S)["value"] == "news"
    assert node.call("DELETE", path)[0] == 204
    node.must_fail(404, "GET", path)


def test_connection_is_reused(node):
    """Requests of every kind, including refused ones, leave the connection open."""
    headers = {"Authorization": f"Bearer {node.token}", "Content-Type": "application/octet-stream"}
    with contextlib.closing(http.client.HTTPConnection(node.address.netloc, timeout=TIMEOUT_S)) as connection:
        connection.connect()
        first = connection.sock
        for method, body, status in (("PUT", b"1", 200), ("HEAD", None, 200), ("DELETE", None, 204),
                                     ("GET", None, 404), ("POST", b"1", 405)) * 2:
            connection.request(method, "/api/dht/user/reused", body, headers)
            response = connection.getresponse()
            response.read()
            assert response.status == status and connection.sock is first, (method, response.status)


def test_dht_by_etags(node):
    path, typed = "/api/dht/user/tagged", {"Content_Type": "application/octet-stream"}
    first = node.call("PUT", path, b"1", If_None_Match="*", **typed)[1]["ETag"]
    node.must_fail(412, "PUT", path, b"2", If_None_Match="*", **typed)
    assert node.call("GET", path, If_None_Match=first)[0] == 304
    second = node.call("PUT", path, b"2", If_Match=first, **typed)[1]["ETag"]
    assert node.get(path, If_None_Match=first)["value"] == "2"
    node.must_fail(412, "DELETE", path, If_Match=first)
    for odd in ("*", "", "7", f"W/{second}", f"{first}, {second}"):
        node.must_fail(400, "DELETE", path, If_Match=odd)
    assert node.call("DELETE", path, If_Match=second)[0] == 204


def test_dht_by_prefix(node):
    """Lists more keys than fit in one response."""
    keys = [f"user/many/{i:04}" for i in range(1010)]
    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        list(pool.map(lambda key: node.put(f"/api/dht/{key}", b""), ["user/many", "user/manz", *keys]))
    node.call("DELETE", f"/api/dht/{keys.pop(5)}")
    pages = [node.get("/api/dht?prefix=user/many/")]
    while pages[-1]["next"]:
        pages.append(node.get(f"/api/dht?prefix=user/many/&after={pages[-1]['next']}"))
    assert [each["key"] for page in pages for each in page["keys"]] == keys and len(pages) > 1
    assert not any(page["incomplete"] for page in pages)
    assert node.run("dht", "list", "--quiet", "user/many/").split() == keys
    node.must_fail(413, "GET", f"/api/dht?prefix={'a' * 2000}")


class Guest(http.server.BaseHTTPRequestHandler):
    """A minimal guest, which only responds to health checks."""

    def do_GET(self):
        self.send_response(200 if self.path == "/api/node/health" else 404)
        self.end_headers()

    def log_message(self, format, *args):
        pass


@contextlib.contextmanager
def serve(handler):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        try:
            yield f"http://localhost:{server.server_port}"
        finally:
            server.shutdown()
            thread.join(TIMEOUT_S)


def names_of(living):
    return sorted(each["name"] for each in living)


def test_guests(node):
    """A guest can register only under its own name, and can be found until it stops responding."""
    token, hash_id = node.run("web", "token", "--node", "ash"), "a" * 64
    resources = [{"hash_id": hash_id, "file_name": "weather.csv", "size": 12}, {"hash_id": "b" * 64}]
    with serve(Guest) as location:
        answer = {"location": location, "resources": resources}
        assert node.post("/api/supernode/register", {"name": "elm", **answer}, token=token)[0] == 403
        assert node.post("/api/supernode/register", answer)[0] == 400, "the owner's token says no name"
        for bad in ({"location": "here"}, {"location": "http://192.0.2.1:80"}, {"location": 7}, {"resources": 7}, {"resources": [7]},
                    {"resources": [{"hash_id": "7"}]}, {"location": "https://localhost:1"}, {"location": "http:x"},
                    {"location": "http:///"}, {"resources": [{"hash_id": hash_id, "file_name": "../a"}]}):
            assert node.post("/api/supernode/register", {**answer, **bad}, token=token)[0] == 400, bad
        status, _, told = node.post("/api/supernode/register", answer, token=token)
        assert (status, told["name"], told["resources"]) == (200, "ash", 2), told
        assert node.post("/api/supernode/register", {**answer, "name": "elm"})[0] == 409, "two at one address"
        for query in (f"/{hash_id}", f"?hash_ids={'c' * 64},{hash_id}", "?file_name=Wea", "?file_name=wea&node_name=ash",
                      f"?hash_ids={hash_id}&node_name=ash"):
            found, = node.get(f"/api/supernode/search{query}", token=token)
            assert (found["guest"], found["sha256"], found["name"], found["size"]) == ("ash", hash_id, "weather.csv", 12), found
            assert found["guest-address"] == told["address"]
        assert len(node.get("/api/supernode/search?node_name=ash")) == 2
        for query in ("node_name=", "nodename=ash"):
            node.must_fail(400, "GET", f"/api/supernode/search?{query}")
        assert node.get("/api/supernode/search?file_name=wea&node_name=elm") == []
        assert node.get(f"/api/node/resources/{hash_id}")["found"] == [found]
        node.must_fail(404, "GET", f"/api/node/resources/{hash_id}", Accept="application/octet-stream")
        assert names_of(node.get("/api/supernode/alive", token=token)) == ["ash", "oak"]
        # Registering again replaces the list of files.
        assert node.post("/api/supernode/register", {"location": location, "resources": resources[1:]}, token=token)[0] == 200
        assert node.get(f"/api/supernode/search/{hash_id}") == []
        assert names_of(node.post("/api/supernode/alive", {"node_name": "ash"}, token=token)[2]) == ["ash", "oak"]
    assert names_of(node.post("/api/supernode/alive", {}, token=token)[2]) == ["oak"], "it is dead"
    assert node.get("/api/supernode/search?node_name=ash") == []


def test_a_guest_may_miss_once(node):
    """A guest that misses every second health check stays registered."""
    asked = threading.Semaphore(0)
    statuses = itertools.cycle((503, 200))

    class Moody(Guest):
        def do_GET(self):
            self.send_response(next(statuses))
            self.end_headers()
            asked.release()

    with serve(Moody) as location:
        assert node.post("/api/supernode/register", {"name": "bay", "location": location})[0] == 200
        for _ in range(2):
            assert asked.acquire(timeout=TIMEOUT_S), "it is asked no more"
        assert names_of(node.get("/api/supernode/alive")) == ["bay", "oak"]
    assert node.post("/api/supernode/alive", {"node_name": 7})[0] == 400
    assert names_of(node.post("/api/supernode/alive", {})[2]) == ["oak"]


def test_guest_redirects_are_not_followed(node):
    """A redirect counts as a failed health check and is not followed."""
    followed = threading.Event()

    class Victim(Guest):
        def do_GET(self):
            followed.set()
            super().do_GET()

    with serve(Victim) as victim:
        class Elsewhere(Guest):
            def do_GET(self):
                self.send_response(302)
                self.send_header("Location", f"{victim}/api/node/health")
                self.end_headers()

        with serve(Elsewhere) as location:
            assert node.post("/api/supernode/register", {"name": "fir", "location": location})[0] == 200
            assert names_of(node.post("/api/supernode/alive", {})[2]) == ["oak"]
    assert not followed.is_set()


def test_endless_guest_response(node):
    """An endless health check response does not block the node."""
    over = threading.Event()

    class Endless(Guest):
        def do_GET(self):
            self.send_response(200)
            self.send_header("Content-Length", str(1 << 40))
            self.end_headers()
            over.wait(TIMEOUT_S)

    with serve(Endless) as location:
        assert node.post("/api/supernode/register", {"name": "yew", "location": location})[0] == 200
        began = time.monotonic()
        assert names_of(node.post("/api/supernode/alive", {})[2]) == ["oak", "yew"]
        assert node.get("/api/node/health") == {"status": "ok"}
        assert time.monotonic() - began < TIMEOUT_S / 2
        over.set()
    node.post("/api/supernode/alive", {})


# The memory tests run first, before the node has freed memory that would hide a leak.
TESTS = (test_connections_do_not_leak, test_unauthenticated_bodies_are_discarded,
         test_description, test_same_as_the_command_line, test_health_is_open, test_bad_requests, test_jobs,
         test_foreign_pages, test_cookie, test_invalid_uploads, test_node_token, test_resources, test_dht,
         test_connection_is_reused, test_dht_by_etags, test_dht_by_prefix, test_guests, test_a_guest_may_miss_once,
         test_guest_redirects_are_not_followed, test_endless_guest_response, test_metrics, test_prometheus_accepts_the_metrics,
         test_only_files_support_ranges, test_anonymous_clients_do_not_evict_downloads, test_long_polls_are_evicted,
         test_disconnecting_clients, test_endless_requests, test_slow_and_many_clients, test_tls, test_closed_in_mid_handshake,
         test_repeated_parameters, test_search_takes_the_stated_number_of_hashes, test_certificate_covers_the_address,
         test_ambiguous_length, test_a_file_shrinks, test_arrays, test_a_script_gets_only_its_folder_and_its_inputs,
         test_upload_parsing)


def main():
    node = Node(sys.argv[1])
    try:
        print(f"1..{len(TESTS)}", flush=True)
        for number, test in enumerate(TESTS, 1):
            remark = ""
            try:
                test(node)
            except unittest.SkipTest as reason:
                remark = f" # SKIP {reason}"
            print(f"ok {number} {test.__name__.removeprefix('test_').replace('_', ' ')}{remark}", flush=True)
    finally:
        node.end()


if __name__ == "__main__":
    main()
