"""Tests taskfetch: result lines, misbehaving servers, a full disk and resuming after a crash."""

import collections
import hashlib
import json
import os
import resource
import shutil
import signal
import subprocess
import unittest
import unittest.mock

from mpi_task import QUICK_ENVIRONMENT, TaskCase, command
import http2_proxy
from odd_web_server import OddWebServer, body_of

BAD_DATA = 65
IO_ERROR = 74
UNAVAILABLE = 69
USAGE = 2


def sha256(data):
    return hashlib.sha256(data).hexdigest()


class FetchCase(TaskCase):
    def setUp(self):
        super().setUp()
        self.server = self.make_server()

    def make_server(self, **options):
        server = OddWebServer(**options)
        self.addCleanup(server.close)
        return server

    def lines(self, name="fetch.jsonl"):
        with open(self.path(name), encoding="utf-8") as file:
            return [json.loads(line) for line in file]

    def fetch(self, n_ranks, *arguments, status=0):
        """Runs taskfetch and returns its result lines by URL. Checks that no URL has two."""
        done = self.run_task(n_ranks, "taskfetch", *arguments)
        self.assertEqual(done.returncode, status, done.stderr)
        lines = self.lines()
        by_url = {line["url"]: line for line in lines}
        self.assertEqual(len(by_url), len(lines))
        return by_url


class Lines(FetchCase):
    def test_many_on_several_ranks(self):
        paths = [f"/page/{i}?a=\"b\"" for i in range(300)]
        self.write("urls.txt", "# pages\r\n\n" + "".join(f"  {self.server.url}{path}\r\n" for path in paths))
        for options in ([], ["--static"]):
            lines = self.fetch(3, "--input", "urls.txt", "--per-host", "90", *options)
            self.assertEqual(len(lines), len(paths))
            for path in paths:
                line = lines[self.server.url + path]
                self.assertEqual((line["status"], line["bytes"], line["sha256"]),
                                 (200, len(body_of(path)), sha256(body_of(path))))
                self.assertIn(["server", "odd"], line["headers"])
            self.assertEqual(self.files(), ["fetch.jsonl", "urls.txt"])
        ranks = collections.Counter(line["rank"] for line in lines.values())
        self.assertEqual(ranks, {0: 100, 1: 100, 2: 100})

    def test_other_encodings_and_line_endings(self):
        urls = [f"{self.server.url}/a", f"{self.server.url}/b"]
        for encoding in "utf-8-sig", "utf-16":
            self.write("urls.txt", "\r".join(urls).encode(encoding))
            self.assertEqual(sorted(self.fetch(1, "--input", "urls.txt")), urls)

    def test_standard_input(self):
        done = self.run_task(1, "taskfetch", "--input", "-", text=f"{self.server.url}/page/1\n")
        self.assertIn("fetched 1 URL ", done.stdout)

    def test_duplicate_arguments(self):
        lines = self.fetch(2, f"{self.server.url}/a {self.server.url}/b", f"{self.server.url}/a")
        self.assertEqual(len(lines), 2)
        self.assertEqual(self.server.count("/a"), 1)

    def test_head(self):
        line = self.fetch(1, "--head", self.server.url + "/a")[self.server.url + "/a"]
        self.assertEqual((line["status"], line["bytes"]), (200, 0))
        self.assertIn(["content-length", str(len(body_of("/a")))], line["headers"])
        self.assertIn(("HEAD", "/a"), self.server.requests)

    def test_a_redirect(self):
        line = self.fetch(1, self.server.url + "/to/a")[self.server.url + "/to/a"]
        self.assertEqual((line["final_url"], line["redirects"], line["sha256"]),
                         (self.server.url + "/a", 1, sha256(body_of("/a"))))

    def test_a_proxy(self):
        """The proxy is taken from the environment."""
        QUICK_ENVIRONMENT["http_proxy"] = self.server.url
        try:
            line = self.fetch(1, "http://nowhere.invalid/a")["http://nowhere.invalid/a"]
        finally:
            del QUICK_ENVIRONMENT["http_proxy"]
        self.assertEqual(line["sha256"], sha256(body_of("http://nowhere.invalid/a")))

    @unittest.skipUnless(shutil.which("openssl"), "there is no openssl to make a certificate with")
    def test_https_through_a_proxy(self):
        """Uses HTTP/2 with a server that periodically closes connections. The certificate must
        be trusted."""
        urls = [f"https://{http2_proxy.HOST}/{i}" for i in range(300)]
        with http2_proxy.serve(self.path("server.pem")) as proxy, unittest.mock.patch.dict(QUICK_ENVIRONMENT, https_proxy=proxy):
            self.assertIn("certificate", self.fetch(1, urls[0], status=UNAVAILABLE)[urls[0]]["error"])
            QUICK_ENVIRONMENT["CURL_CA_BUNDLE"] = self.path("server.pem")
            lines = self.fetch(1, *urls)
        for url in urls:
            self.assertEqual((lines[url].get("sha256"), lines[url].get("headers")), (sha256(http2_proxy.BODY), []), lines[url])


class OddServers(FetchCase):
    def test_each_is_a_line(self):
        expected = {
            "/reset": "[Rr]eset", "/stall": "too slow|timed out", "/trickle/1": "too slow|timed out", "/short": "end of response|transfer closed",
            "/huge": "the response body is larger than 1073741824 bytes", "/nonsense": "HTTP/0.9|[Uu]nsupported", "/headers": "eader",
            "/loop/x": "more than 10 redirects", "/elsewhere/ftp://a/b": "not an http or https URL",
            "/elsewhere/file:///etc/passwd": "not an http or https URL"}
        good = ["/a", "/long", "/chunked/x"]
        urls = [self.server.url + path for path in [*expected, *good]]
        lines = self.fetch(2, "--timeout", "2", "--retries", "0", "--per-host", "50", *urls)
        self.assertEqual(len(lines), len(urls))
        for path, error in expected.items():
            self.assertRegex(lines[self.server.url + path].get("error", "none"), error, path)
        self.assertEqual(lines[self.server.url + "/long"]["bytes"], 4)
        self.assertEqual(lines[self.server.url + "/chunked/x"]["sha256"], sha256(body_of("/chunked/x") * 500))

    def test_a_server_cannot_pose_as_the_proxy(self):
        url = self.server.url + "/impostor"
        line = self.fetch(1, url)[url]
        self.assertEqual((line.get("error"), line.get("sha256")), (None, sha256(body_of("/impostor"))))

    def test_unreachable_server(self):
        for url in ("http://127.0.0.1:1/", "http://nowhere.invalid/"):
            self.assertIn("error", self.fetch(1, "--retries", "0", url, status=UNAVAILABLE)[url])

    def test_bombs_are_defused(self):
        before_kib = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss
        urls = [f"{self.server.url}/bomb/{i}" for i in range(2)]
        lines = self.fetch(1, "--remote-name", "--max-size", "100000000", *urls, status=UNAVAILABLE)
        for line in lines.values():
            self.assertEqual(line["error"], "the response body is larger than 100000000 bytes")
        after_kib = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss
        self.assertLessEqual(after_kib, max(before_kib, 150 << 10))

    def test_retries(self):
        """Retries honor Retry-After and the --retries limit."""
        lines = self.fetch(1, "--retries", "1", self.server.url + "/busy/1", self.server.url + "/busy/2")
        self.assertEqual([(line["status"], line["retries"]) for _, line in sorted(lines.items())], [(200, 1), (503, 1)])
        times = [time for (_, path), time in zip(self.server.requests, self.server.times) if path == "/busy/1"]
        self.assertGreaterEqual(times[1] - times[0], 1.9)


class Politeness(FetchCase):
    def test_connections_of_all_ranks_together(self):
        urls = [f"{self.server.url}/slow/0.01/{i}" for i in range(60)]
        self.assertEqual(len(self.fetch(3, "--per-host", "2", *urls)), 60)
        self.assertEqual(self.server.most_at_once, 2)

    def test_robots(self):
        """robots.txt also applies to redirect targets."""
        server = self.make_server(robots="User-agent: *\nDisallow: /private\nAllow: /private/not\n")
        paths = ["/a", "/private/a", "/private/not", "/to/private/b", "/a/../private/c"]
        lines = self.fetch(1, *[server.url + path for path in paths])
        self.assertEqual([lines[server.url + path].get("error") for path in paths],
                         [None, "disallowed by robots.txt", None, *["disallowed by robots.txt"] * 2])
        self.assertEqual((server.count("/private/a"), server.count("/private/b"), server.count("/robots.txt")), (0, 0, 1))
        lines = self.fetch(1, "--ignore-robots", *[server.url + path for path in paths])
        self.assertEqual([line["status"] for line in lines.values()], [200] * 5)

    def test_resume_retries_failures_and_keeps_other_lines(self):
        server = self.make_server(robots="User-agent: *\nDisallow: /private\n")
        other, answered, failed = (server.url + path for path in ("/other", "/a", "/private/a"))
        self.fetch(1, other, answered, failed)
        with open(self.path("list"), "w", encoding="utf-8-sig") as file:
            file.write(f"{answered} # has its answer\n{failed}\n")
        lines = self.fetch(1, "--ignore-robots", "--resume", "fetch.jsonl", "--input", "list")
        self.assertEqual({url: line["status"] for url, line in lines.items()}, {other: 200, answered: 200, failed: 200})
        self.assertEqual(server.count("/a"), 1)


class Saving(FetchCase):
    def test_a_full_disk_ends_all_ranks(self):
        """One rank hits the file size limit while the other is idle. Complete files are
        preserved."""
        words = command(2, "taskfetch", "--remote-name", "--per-host", "1", self.server.url + "/a", self.server.url + "/zeros/40000000")
        words[-6:-6] = ["sh", "-c", 'trap "" XFSZ; ulimit -f 32768; exec "$@"', "sh"]
        done = subprocess.run(words, cwd=self.directory.name, env=QUICK_ENVIRONMENT, text=True, capture_output=True, timeout=60)
        self.assertEqual(done.returncode, IO_ERROR, done.stderr)
        self.assertIn("taskfetch: cannot write a response body to a temporary file: File too large\n", done.stderr)
        self.assertIn("a", os.listdir(self.path("files")))


class Resuming(FetchCase):
    def test_after_a_rank_was_killed(self):
        urls = [f"{self.server.url}/slow/0.01/{i}" for i in range(1000)]
        self.write("urls.txt", "\n".join(urls))
        task = self.start(3, "taskfetch", "--input", "urls.txt")
        self.wait_until(lambda: len(self.server.requests) > 200, "some pages")
        os.kill(self.ranks()[-1], signal.SIGKILL)
        task.communicate(timeout=30)
        self.assertNotEqual(task.returncode, 0)
        self.wait_until(lambda: not self.ranks(), "the ranks' end")
        parts = [name for name in self.files() if name.endswith(".jsonl")]
        self.assertEqual(parts, ["fetch-0.jsonl", "fetch-1.jsonl", "fetch-2.jsonl"])
        done = [line["url"] for part in parts for line in self.lines(part)]
        self.assertGreater(len(done), 100)
        self.server.requests.clear()
        self.write("fetch-2026-01-01.jsonl", "somebody's own\n")
        self.assertEqual(set(self.fetch(2, "--input", "urls.txt")), set(urls))
        self.assertEqual(self.files(), ["fetch-2026-01-01.jsonl", "fetch.jsonl", "urls.txt"])
        asked = [path for _, path in self.server.requests if path != "/robots.txt"]
        self.assertEqual(len(asked), len(urls) - len(done))

    def test_into_the_same_file(self):
        """Resumes from a fetch.jsonl whose last line is truncated."""
        urls = [f"{self.server.url}/{i}" for i in range(3)]
        self.fetch(1, *urls[:2])
        with open(self.path("fetch.jsonl"), "a", encoding="utf-8") as file:
            file.write('{"url": "' + urls[2])
        self.assertEqual(set(self.fetch(1, "--resume", "fetch.jsonl", *urls)), set(urls))
        self.assertEqual([self.server.count(f"/{i}") for i in range(3)], [1, 1, 1])
        self.assertEqual(set(self.fetch(1, "--resume", "fetch.jsonl", *urls)), set(urls))

    def test_another_file(self):
        self.write("other", "{}\n")
        done = self.run_task(1, "taskfetch", "--resume", "other", "http://a/")
        self.assertEqual(done.returncode, BAD_DATA)
        self.assertIn("other, line 1: cannot resume: this is not taskfetch output\n", done.stderr)
        self.assertEqual(self.files(), ["other"])


class InvalidInput(FetchCase):
    def check(self, arguments, status, message):
        before = self.files()
        done = self.run_task(2, "taskfetch", *arguments)
        self.assertEqual(done.returncode, status, done.stderr)
        self.assertIn(f"taskfetch: {message}\n", done.stderr)
        self.assertEqual(self.files(), before)

    def test_an_empty_list(self):
        self.write("urls.txt", "# nothing\n\n")
        self.check(["--input", "urls.txt"], BAD_DATA, "'urls.txt' contains no URLs")

    def test_options(self):
        self.check([], USAGE, "no URLs given; pass them as arguments, on standard input, or in a file with '--input'")
        self.check(["--head", "--remote-name", "http://a/"], USAGE, "cannot use '--head' with '--remote-name': a response to HEAD has no body")
        self.check(["-t", "5", "--timeout=6"], USAGE, "--timeout takes one value, but was given '5' and '6'; remove one of them")
        self.check(["--input", "nowhere.txt"], IO_ERROR,
                   "cannot read input 'nowhere.txt': No such file or directory")


if __name__ == "__main__":
    unittest.main()
