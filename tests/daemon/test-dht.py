#!/usr/bin/env python3
"""Tests the DHT commands and routes on a grid of one node. Arguments: infinity."""

import base64
import json
import os
import subprocess
import sys
import tempfile
import time

from http_node import TIMEOUT_S, Node

ALL_BYTES = bytes(range(256)) * 256


def run(node, *words, stdin=b"", status=0):
    done = subprocess.run([node.infinity, *words], env=node.environment, input=stdin, capture_output=True,
                          timeout=TIMEOUT_S, check=False)
    assert done.returncode == status, (words, done.returncode, done.stderr)
    return done


def get(node, key):
    return run(node, "get", key).stdout


def export(node, *prefix):
    return [json.loads(line) for line in run(node, "dht", "export", *prefix).stdout.splitlines()]


def to_lines(records):
    return "".join(json.dumps(record) + "\n" for record in records).encode()


def test_keys_need_no_namespace(node):
    for key in ("abc", "keys", "job", "other/a"):
        run(node, "put", key, "def")
        assert get(node, key) == b"def" and node.get(f"/api/dht/{key}")["value"] == "def"
    assert b"oak" in run(node, "dht", "stats", "abc").stdout
    for key in ("account/a", "service/a", "peer/a/b", "job/a/b"):
        assert key.encode() in run(node, "put", key, "x", status=1).stderr


def test_values_start_with_a_dash(node):
    for words, value in ((["-5"], b"-5"), (["-fast", "--ttl", "1h"], b"-fast"), (["--ttl", "1h", "-.5"], b"-.5"),
                         (["--", "--x"], b"--x"), (["--", "-f"], b"-f"), (["--", "--"], b"--")):
        run(node, "put", "dash", *words)
        assert get(node, "dash") == value, words
    for words in (["--jsno"], ["-5", "6"], ["5", "-6"], ["-5", "--ttl"], ["5", "--ttl", "0"]):
        run(node, "put", "dash", *words, status=2)
    assert get(node, "dash") == b"--"


def test_values_from_standard_input(node):
    for words, value in (([], ALL_BYTES), (["-"], b"line\n"), (["--file", "-"], b"\0"), ([], b"")):
        run(node, "put", "piped", *words, stdin=value)
        assert get(node, "piped") == value == node.get("/api/dht/piped", Accept="application/octet-stream")
    run(node, "put", "piped", "", stdin=b"ignored")
    assert json.loads(run(node, "get", "--json", "piped").stdout)["value"] == ""
    assert b"too large" in run(node, "put", "piped", "--file", "/dev/zero", status=1).stderr


def test_get_writes_files_in_place(node):
    run(node, "put", "saved", "value")
    with tempfile.TemporaryDirectory() as directory:
        os.symlink("/proc/self/fd/1", f"{directory}/stdout")
        for path in (f"{directory}/stdout", "-"):
            assert run(node, "get", "saved", "--file", path).stdout == b"value", path


def test_mistyped_options_are_errors(node):
    node.put("/api/dht/strict", b"old")
    for query in ("if_version=1", "ttl=5", "ttl-s=soon", "ttl-s=-1", "if-version=", "ttl-s=5&expires-unix=5"):
        assert node.put(f"/api/dht/strict?{query}", b"new")[0] == 400, query
    for query in ("ifversion=1", "ttl-s=5"):
        node.must_fail(400, "DELETE", f"/api/dht/strict?{query}")
    assert get(node, "strict") == b"old"


def test_curl_reuses_its_connection(node):
    common = ["-s", "-o", "/dev/null", "-w", "%{http_code} %{num_connects},", "-H", f"Authorization: Bearer {node.token}",
              f"{node.address.geturl().rstrip('/')}/api/dht/curl", "--next"]
    put = ["-X", "PUT", "-H", "Content-Type: application/octet-stream", "-d", "1", *common]
    words = (put + ["-X", "DELETE", *common] * 2) * 2
    done = subprocess.run(["curl", *words[:-1]], capture_output=True, timeout=TIMEOUT_S, check=True)
    assert done.stdout == b"200 1,204 0,404 0,200 0,204 0,404 0,", done


def test_export_and_import_keep_everything(node):
    text = "".join(map(chr, [*range(1, 0x300), 0x2028, 0xfeff, 0xffff, 0x1f600, 0xe0001, 0x10ffff])) + "\\u0000"
    values = {"copy/binary": ALL_BYTES, "copy/empty": b"", "copy/text": text.encode(), 'copy/ä "q" \\': b"\x01" * 65536}
    for key, value in values.items():
        run(node, "put", key, "--ttl", "1h", stdin=value)
    lines = run(node, "dht", "export", "copy/").stdout
    records = export(node, "copy/")
    assert values == {each["key"]: each["value"].encode() if "value" in each else base64.b64decode(each["value-base64"])
                      for each in records}
    assert all(abs(each["expires-unix"] / 1e6 - time.time() - 3600) < 1800 for each in records)
    for key in values:
        run(node, "del", key)
    assert not export(node, "copy/")
    run(node, "dht", "import", stdin=lines)
    assert export(node, "copy/") == records


def test_export_and_import_span_pages(node):
    records = [{"key": f"many/{i:04}", "value": str(i)} for i in range(1100)]
    path = os.path.join(node.home, "keys.jsonl")
    with open(path, "wb") as file:
        file.write(to_lines([{"key": "many/0000", "value": "replaced"}, *records]))
    assert b"Imported 1101 keys" in run(node, "dht", "import", path).stderr
    assert export(node, "many/") == records
    with open("/dev/full", "wb") as full:
        assert subprocess.run([node.infinity, "dht", "export"], env=node.environment, stdout=full,
                              stderr=subprocess.DEVNULL, timeout=TIMEOUT_S, check=False).returncode == 1


def test_import_reports_each_bad_line(node):
    bad = [{"key": "account/a", "value": "1"}, {"key": "peer/a/b", "value": "1"}, {"key": "", "value": "1"},
           {"key": "bad/a"}, {"key": "bad/a", "value": 1}, {"key": "bad/a", "value": "a\0b"},
           {"key": "bad/a", "value-base64": "AA!A"}, {"key": "bad/a", "value": "1", "value-base64": "AAAA"},
           {"key": "bad/a", "value": "1", "ttl": 5}, {"key": "bad/a", "value": "x" * 65537},
           {"key": "bad/a", "value": "x" * 500000}]
    lines = to_lines([*bad, {"key": "bad/good", "value": "1"}]) + b'\n{"key": "bad/a", "value": "cut'
    errors = run(node, "dht", "import", stdin=lines, status=1).stderr.decode()
    assert [i for i in range(1, 16) if f"line {i}:" in errors] == [*range(1, 12), 14], errors
    assert export(node, "bad/") == [{"key": "bad/good", "value": "1"}]


def test_import_skips_expired_keys(node):
    run(node, "put", "expired", "new")
    lines = to_lines([{"key": "expired", "value": "old", "expires-unix": 5}])
    assert b"Skipped 1 expired key" in run(node, "dht", "import", stdin=lines).stderr
    assert get(node, "expired") == b"new"


def main():
    tests = [value for name, value in globals().items() if name.startswith("test_")]
    node = Node(sys.argv[1])
    try:
        print(f"1..{len(tests)}", flush=True)
        for number, test in enumerate(tests, 1):
            test(node)
            print(f"ok {number} {test.__name__.removeprefix('test_').replace('_', ' ')}", flush=True)
    finally:
        node.end()


if __name__ == "__main__":
    main()
