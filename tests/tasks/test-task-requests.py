"""Tests taskfetch against Python's http.server: lists, bodies, headers, POST and exit status."""

import collections
import json
import os
import pathlib
import random
import subprocess
import unittest

from mpi_task import QUICK_ENVIRONMENT, TaskCase, command
from stock_web_server import StockWebServer

USAGE = 2
UNAVAILABLE = 69


class RequestCase(TaskCase):
    def setUp(self):
        super().setUp()
        os.mkdir(self.path("www"))
        self.server = self.make_server()
        self.url = self.server.url

    def make_server(self):
        server = StockWebServer(self.path("www"))
        server.start()
        self.addCleanup(server.close)
        return server

    def publish(self, name, contents):
        os.makedirs(os.path.dirname(self.path("www/" + name)), exist_ok=True)
        self.write("www/" + name, contents)

    def fetch(self, n_ranks, *arguments, stdin=b"", status=0):
        done = subprocess.run(command(n_ranks, "taskfetch", *arguments), cwd=self.directory.name,
                              env=QUICK_ENVIRONMENT, input=stdin, capture_output=True, timeout=60)
        self.assertEqual(done.returncode, status, done.stderr)
        return done

    def lines(self):
        with open(self.path("fetch.jsonl"), encoding="utf-8") as file:
            return [json.loads(line) for line in file]

    def echoes(self, *arguments, **options):
        return [json.loads(line) for line in self.fetch(2, "--stdout", *arguments, **options).stdout.splitlines()]


class Lists(RequestCase):
    def test_short_lists_use_all_ranks(self):
        """Even if the server gets fewer requests at a time than there are ranks."""
        for options in ([], ["--per-host", "1"]):
            self.fetch(4, *options, *[f"{self.url}/echo?{i}" for i in range(4)])
            self.assertEqual(sorted(line["rank"] for line in self.lines()), [0, 1, 2, 3])

    def test_malformed_lines_fail_alone(self):
        bad = ["www.example.org", "ftp://a/", 'http://a b/", "error": 1', "http://a:99999/", "http://a/\0\x1b", "x" * 16385]
        text = "\n".join([bad[0], self.url + "/echo", *bad[1:]]).encode()
        done = self.fetch(2, stdin=text)
        self.assertRegex(done.stderr, rb"cannot fetch 'www.example.org' on .*: not a valid http or https URL")
        self.assertNotIn(b"\x1b", done.stderr)
        self.assertRegex(done.stdout, rb"fetched 1 URL .* 6 failed")
        # The earlier response counts, so the run succeeds although it fetches nothing.
        self.fetch(1, "--resume", "fetch.jsonl", "-", stdin=text)
        self.assertCountEqual([(line["url"], "error" in line) for line in self.lines()],
                              [(self.url + "/echo", False), *[(url, True) for url in bad]])

    def test_nothing_fetched_is_a_failure(self):
        done = self.fetch(2, "--retries", "0", "http://127.0.0.1:1/", status=UNAVAILABLE)
        self.assertIn(b"taskfetch: no URL was fetched; see fetch.jsonl\n", done.stderr)
        self.assertIn("error", self.lines()[0])
        done = self.fetch(1, "--stdout", self.url + "/missing", status=UNAVAILABLE)
        self.assertIn(b": HTTP status 404\n", done.stderr)
        self.assertEqual(done.stdout, b"")

    def test_non_ascii_urls_are_encoded(self):
        echo, = self.echoes(self.url + "/echo?q=grün&r=%C3%BC")
        self.assertEqual(echo["path"], "/echo?q=gr%C3%BCn&r=%C3%BC")


class Bodies(RequestCase):
    def test_standard_output_has_the_order_of_the_list(self):
        bodies = [random.Random(i).randbytes(size) for i, size in enumerate((2_500_000, 5, 0, 1_100_000, 70, 1))]
        for i, body in enumerate(bodies):
            self.publish(f"f{i}", body)
        urls = [f"{self.url}/f{i}" for i in range(len(bodies))]
        # The results of an interrupted run have no bodies.
        self.write("fetch-0.jsonl", f'{{"url": "{urls[1]}", "status": 200}}\n')
        done = self.fetch(3, "--stdout", urls[0], self.url + "/missing", *urls[1:])
        self.assertTrue(done.stdout == b"".join(bodies))
        self.assertRegex(done.stderr, rb"fetched 6 URLs .* 1 failed")

    def test_files_have_safe_and_distinct_names(self):
        cases = [("a/x.tar.gz", "a/x.tar.gz", "x.tar.gz"), ("b/x.tar.gz?v=1", "b/x.tar.gz", "x-2.tar.gz"),
                 ("x-2.tar.gz", "x-2.tar.gz", "x-2-2.tar.gz"), (".bashrc", ".bashrc", "_bashrc"), ("-rf", "-rf", "_rf"),
                 ("..%2F..%2Fup", "up", "_._.._up"), ("a%20$(b)%0A", "a $(b)\n", "a___b__"), ("grün", "grün", "grün"),
                 ("%E2%80%AEtxt", "\u202etxt", "___txt"), ("dir", "dir/index.html", "dir"), ("", "index.html", "index.html"),
                 ("a" + "ü" * 120 + ".txt", "a" + "ü" * 120 + ".txt", "a" + "ü" * 89 + ".txt")]
        for _, source, name in cases:
            self.publish(source, name)
        self.fetch(3, "-O", self.url + "/missing", *[f"{self.url}/{path}" for path, _, _ in cases])
        self.assertCountEqual(os.listdir(self.path("files")), [name for _, _, name in cases])
        files = {line["url"]: line.get("file") for line in self.lines()}
        for path, _, name in cases:
            self.assertEqual(files[f"{self.url}/{path}"], "files/" + name)
            with open(self.path("files/" + name), encoding="utf-8") as file:
                self.assertEqual(file.read(), name)

    def test_resuming_saves_missing_files_and_keeps_earlier_ones(self):
        a, b, c = [f"{self.url}/{folder}/x" for folder in "abc"]
        self.publish("a/x", "a")
        self.fetch(1, "-O", a, b)
        self.publish("b/x", "b")
        self.publish("c/x", "c")
        self.fetch(1, "-O", "--resume", "fetch.jsonl", c, b)
        self.assertEqual({line["url"]: pathlib.Path(self.path(line["file"])).read_text() for line in self.lines()},
                         {a: "a", b: "b", c: "c"})


class Requests(RequestCase):
    def test_secret_headers_stay_with_their_server(self):
        other = self.make_server()
        self.write("headers", "Cookie: a=secret\r\nX-Api-Key: secret\n")
        same, foreign, back = self.echoes(
            "-H", "Authorization: Bearer secret", "--header", "@headers", "-H", "User-Agent: mine", self.url + "/302?/echo",
            f"{self.url}/302?{other.url}/echo", f"{self.url}/302?{other.url}/302?{self.url}/echo")
        self.assertEqual([same[name] for name in ("authorization", "cookie", "x-api-key", "user-agent")],
                         ["Bearer secret", "a=secret", "secret", "mine"])
        self.assertEqual(foreign["user-agent"], "mine")
        robots = [each for each in self.server.requests if each["path"] == "/robots.txt"]
        self.assertTrue(robots)
        self.assertNotIn("secret", json.dumps([back, other.requests, robots, self.lines()]))

    def test_post_and_its_redirects(self):
        self.write("form", "b=2\r\n")
        urls = [self.url + path for path in ("/echo", "/307?/echo", "/302?/echo", "/303?/echo")]
        echoes = self.echoes("-d", "a=1", "-d", "@form", "-H", "Content-Type: text/plain", *urls)
        self.assertEqual([(each["method"], each["body"], each.get("content-type")) for each in echoes],
                         [("POST", "a=1&b=2", "text/plain")] * 2 + [("GET", "", None)] * 2)

    def test_binary_data_reaches_every_rank(self):
        data = bytes(range(256)) * 5000
        echoes = self.echoes("-X", "PUT", "--data-binary", "@-", self.url + "/echo?1", self.url + "/echo?2", stdin=data)
        self.assertEqual([(each["method"], each["body"].encode("latin-1") == data) for each in echoes], [("PUT", True)] * 2)

    def test_a_post_that_may_have_had_an_effect_is_not_repeated(self):
        """The connection that fetched robots.txt is still open when /drop is requested."""
        self.fetch(1, "-d", "a", "--retries", "1", "--per-host", "1", *[self.url + path for path in ("/drop", "/500", "/429")])
        self.assertEqual(collections.Counter(each["path"] for each in self.server.requests if each["method"] == "POST"),
                         {"/drop": 1, "/500": 1, "/429": 2})

    def test_headers_cannot_be_injected(self):
        done = self.fetch(1, "-H", "A: secret\r\nB: c", self.url, status=USAGE)
        self.assertIn(b"the value of 'A' contains a control character", done.stderr)
        self.assertNotIn(b"secret", done.stderr)
        self.assertEqual(self.server.requests, [])


if __name__ == "__main__":
    unittest.main()
