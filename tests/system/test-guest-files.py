#!/usr/bin/env python3
"""Searches and lists the files of members and HTTP guests, and lets guests download members' files.

usage: test-guest-files.py BUILD-DIR [NAME…]

oak, elm and ash are members. The guests run on fir and register with elm. They use only curl and
Python's http.server."""

import contextlib
import hashlib
import json
import os
import subprocess
import sys
import time
import traceback
import urllib.parse
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "bench"))
from lab_grid import HOME, Lab, preload

TIMEOUT_S = 60
MEMBERS = ("oak", "elm", "ash")
RESOURCES = "api/node/resources"
# The last one is large enough for a transfer in chunks.
SIZES = (1000, 5 << 20)


def eventually(condition):
    deadline = time.monotonic() + TIMEOUT_S
    while not (value := condition()):
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.1)
    return value


def sha256(content):
    return hashlib.sha256(content).hexdigest()


def write(path, content):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)
    return path


class Grid(Lab):
    def _prepare(self):
        self.folder = Path(self.directory)
        self.last_port = 8000
        self.run("oak", "grid", "create", "wood", "--node-name", "oak")
        for host in MEMBERS[1:]:
            self.run(host, "grid", "join", self.run("oak", "grid", "invite").split()[0], "--node-name", host)
        self.await_agreement(MEMBERS)
        self.run("elm", "web", "address", "all")
        self.url = self.run("elm", "web", "address").strip()
        self.certificate = write(self.folder / "elm.pem",
                                 self.on("elm", "openssl", "x509", "-in", f"{HOME}/infinity/web-certificate").encode())
        self.token = self.make_token("reader")

    def call(self, host, *command):
        return subprocess.run(self.command(host, *map(str, command)), stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, check=False, timeout=TIMEOUT_S)

    def run(self, host, *words):
        done = self.call(host, self.infinity, *words)
        assert done.returncode == 0, done
        return done.stdout

    def fail(self, host, *words):
        done = self.call(host, self.infinity, *words)
        assert done.returncode != 0, done
        return done.stderr

    def list(self, host, *words):
        return json.loads(self.run(host, *words, "--json"))

    def search(self, host, *terms):
        return sorted((file["folder"], file["name"]) for file in self.list(host, "files", "search", *terms))

    def await_file(self, host, term):
        eventually(lambda: self.list(host, "files", "search", term))

    def make_token(self, guest):
        return self.run("elm", "web", "token", "--node", guest).strip()

    def curl(self, path, *options, token=None):
        """Sends a request to the URL that `infinity web address` printed, and verifies the certificate."""
        return self.call("fir", "curl", "-sSf", "--cacert", self.certificate, "-H",
                         f"Authorization: Bearer {token or self.token}", f"{self.url}/{path}", *options)

    def download(self, hash_id, path):
        return self.curl(f"{RESOURCES}/{hash_id}", "-H", "Accept: application/octet-stream", "-o", path)

    def start_server(self, make_arguments):
        """Starts Python on fir until the lab stops, and returns the port and the log."""
        self.last_port += 1
        log = self.folder / f"{self.last_port}.log"
        with log.open("w") as file:
            SERVERS.append(subprocess.Popen(self.command("fir", "/usr/bin/python3", *make_arguments(str(self.last_port))),
                                            stdin=subprocess.DEVNULL, stdout=file, stderr=file))
        eventually(lambda: self.call("fir", "curl", "-sf", f"localhost:{self.last_port}/api/node/health").returncode == 0)
        return self.last_port, log

    def serve(self, name, contents):
        """Serves `contents`, a dictionary by hash, with an unmodified http.server."""
        write(self.folder / name / "api/node/health", b"")
        for hash_id, content in contents.items():
            write(self.folder / name / RESOURCES / hash_id, content)
        return self.start_server(lambda port: ["-m", "http.server", "--directory", str(self.folder / name), port])

    def register(self, name, port, resources):
        body = json.dumps({"location": f"http://{self.addresses['fir']}:{port}", "resources": resources})
        done = self.curl("api/supernode/register", "--json", f"@{write(self.folder / 'body', body.encode())}",
                         token=self.make_token(name))
        assert done.returncode == 0, done

    def add_guest(self, name, files):
        """`files` has the content of each name. Returns the server's log."""
        port, log = self.serve(name, {sha256(content): content for content in files.values()})
        self.register(name, port, [{"hash_id": sha256(content), "file_name": path} for path, content in files.items()])
        return log

    def list_objects(self, host):
        """Lists the files in the store, including temporary and partial ones."""
        return sorted(self.on(host, "find", f"{HOME}/infinity/objects", "-type", "f").split())


SERVERS = []


def test_a_search_returns_the_address_of_a_guest(grid):
    content = b"rain"
    log = grid.add_guest("station", {"rain.csv": content})
    address = f"{grid.addresses['fir']}:{grid.last_port}"
    url = f"http://{address}/{RESOURCES}/{sha256(content)}"
    for host in ("oak", "elm"):
        grid.await_file(host, "rain.csv")
        assert f"station ({address})" in grid.run(host, "files", "search", "rain.csv")
        assert url in grid.fail(host, "files", "get", "rain.csv", "--to", grid.folder)
    assert address in grid.curl("api/supernode/search?file_name=rain.csv").stdout
    assert url in grid.curl(f"{RESOURCES}/{sha256(content)}", "-H", "Accept: application/octet-stream", "--no-fail").stdout
    assert RESOURCES not in log.read_text(), "no node downloads from a guest"
    assert grid.call("oak", "curl", "-sSf", url).stdout == "rain"
    # A guest's claim does not hide a member's copy.
    grid.run("ash", "files", "add", write(grid.folder / "wet.csv", content))
    grid.await_file("oak", "wet.csv")
    grid.run("oak", "files", "get", sha256(content), "--to", grid.folder / "copy.csv")


def test_a_guest_downloads_from_members(grid):
    """ash has the files, and the guest's token is valid only on elm."""
    contents = [os.urandom(size + 1) for size in SIZES]
    before, transfers = grid.list_objects("elm"), grid.list("elm", "files", "transfers")
    for number, content in enumerate(contents):
        grid.run("ash", "files", "add", write(grid.folder / f"from-member-{number}", content))
    for content in contents:
        grid.await_file("elm", sha256(content))
        done = grid.download(sha256(content), grid.folder / "got")
        assert done.returncode == 0 and (grid.folder / "got").read_bytes() == content, done
    eventually(lambda: grid.list_objects("elm") == before)
    assert grid.list("elm", "files", "transfers") == transfers
    assert "404" in grid.download("0" * 64, grid.folder / "none").stderr


def test_a_guest_cannot_claim_a_private_file(grid):
    """A file that elm is sending to one node is in its store, but knowing the hash is not enough."""
    content = b"for oak only"
    SERVERS.append(subprocess.Popen(grid.command("elm", grid.infinity, "files", "send", str(write(grid.folder / "private", content)), "oak"),
                                    stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
    offer, = eventually(lambda: [each for each in grid.list("oak", "files", "transfers") if each["state"] == "offered"])
    assert "404" in grid.download(sha256(content), grid.folder / "stolen").stderr
    grid.register("thief", grid.serve("thief", {})[0], [{"hash_id": sha256(content), "size": len(content)}])
    assert "404" in grid.download(sha256(content), grid.folder / "stolen").stderr
    grid.run("oak", "files", "cancel", offer["id"])


def test_stalled_downloads_block_only_their_client_and_end_with_it(grid):
    grid.run("ash", "host", "set", "--upload-rate", "1K")
    slow = [grid.run("ash", "files", "add", write(grid.folder / f"slow-{i}", os.urandom(SIZES[-1]))).split()[0] for i in range(4)]
    grid.run("oak", "files", "add", write(grid.folder / "small", b"small"))
    for hash_id in *slow, sha256(b"small"):
        grid.await_file("elm", hash_id)
    before, stop = grid.list_objects("elm"), grid.folder / "stop"
    request = ["curl", "-s", "--cacert", str(grid.certificate), "-H", f"Authorization: Bearer {grid.token}",
               "-H", "Accept: application/octet-stream"]
    script = (f'for hash in {" ".join(slow)}; do "$@" {grid.url}/{RESOURCES}/$hash & pids="$pids $!"; done; '
              f'until [ -e {stop} ]; do sleep 0.1; done; kill $pids')
    SERVERS.append(subprocess.Popen(grid.command("fir", "sh", "-c", script, "sh", *request), stdin=subprocess.DEVNULL))
    try:
        eventually(lambda: len(grid.list_objects("elm")) >= len(before) + 4)
        assert "409" in grid.download(sha256(b"small"), grid.folder / "got").stderr
        assert grid.curl(f"{RESOURCES}/{sha256(b'small')}", "-H", "Accept: application/octet-stream",
                         token=grid.make_token("other")).stdout == "small"
        stop.touch()
        eventually(lambda: grid.list_objects("elm") == before)
    finally:
        stop.touch()
        grid.run("ash", "host", "set", "--upload-rate", "0")
    assert grid.download(sha256(b"small"), grid.folder / "got").returncode == 0


def test_a_lying_member_cannot_serve_a_guest(grid):
    """ash sends zeros instead of the file. The same bytes in elm's store are private."""
    content = os.urandom(SIZES[-1])
    module = Path(grid.infinity).parents[1] / "tests/system/grid-corrupt.so"
    grid.run("ash", "daemon", "stop")
    grid.on("ash", "touch", "/tmp/send-zeros")
    grid.on("ash", "env", "ASAN_OPTIONS=verify_asan_link_order=0", *preload(module), grid.infinity, "daemon", "start")
    grid.run("ash", "files", "add", write(grid.folder / "disputed", content))
    grid.await_file("elm", "disputed")
    before = grid.list_objects("elm")

    def check_refusal():
        done = grid.curl(f"{RESOURCES}/{sha256(content)}", "-H", "Accept: application/octet-stream", "--no-fail")
        assert json.loads(done.stdout)["status"] == 502 and "ash: checksum mismatch" in done.stdout, done.stdout[:500]

    check_refusal()
    eventually(lambda: grid.list_objects("elm") == before)
    SERVERS.append(subprocess.Popen(grid.command("elm", grid.infinity, "files", "send", str(grid.folder / "disputed"), "oak"),
                                    stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
    offer, = eventually(lambda: [each for each in grid.list("oak", "files", "transfers") if each["state"] == "offered"])
    check_refusal()
    grid.run("oak", "files", "cancel", offer["id"])
    grid.on("ash", "rm", "/tmp/send-zeros")


def test_ranges_are_served_while_the_file_is_shared(grid):
    content = b"0123456789"
    grid.run("ash", "files", "add", write(grid.folder / "digits", content))
    grid.await_file("elm", "digits")

    def get(first):
        return grid.curl(f"{RESOURCES}/{sha256(content)}", "-H", "Accept: application/octet-stream", "-r", f"{first}-{first + 3}")

    assert [get(first).stdout for first in (0, 4, 8)] == ["0123", "4567", "89"]
    grid.run("ash", "files", "remove", sha256(content))
    eventually(lambda: "404" in get(0).stderr)


def test_search_matches_any_part_and_shows_folders(grid):
    for path in ("run1/final-Mesh.dat", "run2/final-Mesh.dat", "Überblick.txt"):
        write(grid.folder / "study" / path, path.encode())
    grid.run("ash", "files", "add", grid.folder / "study")
    meshes = [("study/run1", "final-Mesh.dat"), ("study/run2", "final-Mesh.dat")]
    eventually(lambda: len(grid.search("oak", "study")) == 3)
    assert grid.search("oak", "mesh") == meshes and grid.search("oak", "run2") == meshes[1:]
    assert grid.search("oak", "überBLICK") == [("study", "Überblick.txt")]
    assert grid.search("oak", grid.folder.name) == [], "the folders above the shared one are private"
    assert "study/run2" in grid.run("oak", "files", "search", "mesh")
    found = json.loads(grid.curl("api/supernode/search?" + urllib.parse.urlencode({"file_name": "l-mesh.d"})).stdout)
    assert sorted((file["folder"], file["name"]) for file in found) == meshes
    assert "matches several files" in grid.fail("oak", "files", "get", "final-Mesh.dat")
    (grid.folder / "meshes").mkdir()
    grid.run("oak", "files", "get", "run2/final-Mesh.dat", "--to", grid.folder / "meshes")
    assert (grid.folder / "meshes/final-Mesh.dat").read_bytes() == b"run2/final-Mesh.dat"


def test_sixteen_hashes_reach_other_nodes(grid):
    hashes = grid.run("ash", "files", "add", *(write(grid.folder / f"part-{i}", b"part %d" % i) for i in range(16))).split()[::2]
    eventually(lambda: len(grid.list("oak", "files", "search", *hashes)) == 16)
    assert "1 to 16 hashes" in grid.fail("oak", "files", "search", *hashes, "0" * 64)


def test_list_is_complete(grid):
    """The lists are longer than a search result, and end inside and at the end of a page."""
    paths = [f"many/{i % 7}/{i}" for i in range(1100)]
    for path in paths:
        write(grid.folder / path, b"the same content")
    grid.run("oak", "files", "add", grid.folder / "many")
    for host in ("oak", "ash"):
        listed = [f"{file['folder']}/{file['name']}" for file in grid.list(host, "files", "list", "oak") if file["folder"]]
        assert listed == sorted(paths), len(listed)
    resources = [{"hash_id": sha256(b"%d" % i), "file_name": f"{i:04}.csv"} for i in range(2000)]
    grid.register("archive", grid.serve("archive", {})[0], resources)
    grid.await_file("ash", "0000.csv")
    assert [file["name"] for file in grid.list("ash", "files", "list", "archive")] == [each["file_name"] for each in resources]
    assert grid.run("ash", "files", "list", "archive").split()[-1] == "-", "the size is unknown, not 0"
    assert "0000.csv" not in grid.run("ash", "files", "list", "elm")
    assert "nobody" in grid.fail("ash", "files", "list", "nobody")
    grid.run("oak", "daemon", "stop")
    eventually(lambda: "offline" in grid.fail("ash", "files", "list", "oak"))


def main():
    tests = [test for name, test in globals().items() if name.startswith("test_") and name in (sys.argv[2:] or [name])]
    with contextlib.ExitStack() as stack:
        stack.callback(lambda: [server.wait(TIMEOUT_S) for server in SERVERS])
        grid = stack.enter_context(Grid(sys.argv[1], n_hosts=4))
        print(f"1..{len(tests)}")
        for number, test in enumerate(tests, 1):
            try:
                test(grid)
                print(f"ok {number} {test.__name__}", flush=True)
            except AssertionError:
                traceback.print_exc()
                print(f"not ok {number} {test.__name__}", flush=True)


if __name__ == "__main__":
    main()
