#!/usr/bin/env python3
"""Compares the rule for moving suspended jobs with always stopping them and with always waiting.

office-week.c simulates ten hosts whose owners come and go. Its seeds are fixed."""

import pathlib
import subprocess
import sys

import rows

# The ski-rental rule costs a single job at most twice as much as the better choice.
LIMIT = "<= 2"


def main():
    options = rows.arguments(__doc__)
    program = pathlib.Path(options.build_dir, "tests/bench/office-week")
    results = []
    for line in subprocess.run([program], check=True, capture_output=True, text=True).stdout.splitlines():
        office, *figures = line.split("\t")
        hours, lost, stop_hours, stop_lost, wait_hours, _ = map(float, figures)
        results += [
            rows.Row(f"{office}: time to finish, against stopping", "h", hours, stop_hours, hours / stop_hours, LIMIT),
            rows.Row(f"{office}: time to finish, against waiting", "h", hours, wait_hours, hours / wait_hours, LIMIT),
            rows.Row(f"{office}: work thrown away, against stopping", "%", lost, stop_lost, lost / stop_lost, "<= 1")]
    return rows.finish(results, options.json)


if __name__ == "__main__":
    sys.exit(main())
