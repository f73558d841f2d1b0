"""Checks that taskping measures every pair and collective, and that its files match its output."""

import json
import unittest

from mpi_task import TaskCase


class Ping(TaskCase):
    def check(self, n_ranks, report):
        pairs = [tuple(pair["ranks"]) for pair in report["pairs"]]
        self.assertEqual(sorted(pairs), [(a, b) for a in range(n_ranks) for b in range(a + 1, n_ranks)])
        self.assertEqual(len(report["hosts"]), n_ranks)
        self.assertEqual((report["sizes_bytes"][0], report["sizes_bytes"][-1]), (1, 16 << 20))
        for pair in report["pairs"]:
            self.assertEqual(len(pair["round_trip_s"]), len(report["sizes_bytes"]))
            self.assertGreater(pair["round_trip_s"][0], 0)
        self.assertEqual(len(report["collectives_s"]), 5)

    def test_files_and_text(self):
        text = self.succeed(3, "taskping")
        self.assertEqual(self.files(), ["ping.json", "ping.txt"])
        with open(self.path("ping.txt"), encoding="utf-8") as file:
            self.assertIn(file.read(), text)
        self.check(3, json.loads(self.read("ping.json")))
        self.assertRegex(text, r"^taskping: 3 ranks; this takes about \d+ s\n@infinity progress 0.000 ")
        self.assertIn("\n@infinity summary measured 3 pairs of ranks in ", text)

    def test_json_is_all_that_is_printed(self):
        """Seven ranks use the round-robin schedule, with one rank idle in each round."""
        text = self.succeed(7, "taskping", "--json")
        self.assertEqual(text, self.read("ping.json"))
        self.check(7, json.loads(text))

    def test_one_rank(self):
        self.check(1, json.loads(self.succeed(1, "taskping", "--json")))

    def test_wrong_arguments(self):
        for word, message in (("--fast", "unknown option '--fast'; try '--help'"),
                              ("oak", "unexpected argument 'oak'; try '--help'")):
            done = self.run_task(2, "taskping", word)
            self.assertEqual(done.returncode, 2)
            self.assertIn(f"taskping: {message}\n", done.stderr)
            self.assertEqual(self.files(), [])


if __name__ == "__main__":
    unittest.main()
