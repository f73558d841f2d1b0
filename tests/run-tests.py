#!/usr/bin/env python3
"""Runs the selected Meson tests, and writes test-summary.txt in the build tree.

`./dev test` and `./dev sanitize` call this script with a configured build tree."""

import argparse
import contextlib
import json
import os
import re
import subprocess
import sys
import time

from changed_tests import list_changed_files, read_costly, select_changed

SOURCE_DIR = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
N_CORES = len(os.sched_getaffinity(0))
NOT_BY_DEFAULT = {"long", "slow"}
# The default tests shorten the daemon's waits. Named suites and --all check the real ones.
TIMEOUT_SCALE = "0.4"
PASSED = {"OK", "EXPECTEDFAIL"}
PROGRESS_LINE = re.compile(r" *\d+/\d+ \S+(?: / | - )(?:infinity:)?(\S+) +(.*)")
MESON_SUMMARY = re.compile(r"Summary of Failures:$|Ok: +\d+ *$")
# A case that is skipped by request runs in another test.
SKIPPED_CASE = re.compile(r"^ok \d+ (?:- )?(.*?) *# SKIP(?! by request) *(.*)", re.MULTILINE)


def parse_options():
    parser = argparse.ArgumentParser(prog="./dev test", description=__doc__)
    parser.add_argument("--build-dir", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--timeout-multiplier", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--no-namespaces", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("--list-targets", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("--changed-since", help=argparse.SUPPRESS)
    parser.add_argument("--lacking", nargs=2, action="append", default=[], help=argparse.SUPPRESS)
    parser.add_argument("--all", action="store_true", help="include the suites 'long' and 'slow'")
    parser.add_argument("--skip-costly", action="store_true", help="leave out the tests in tests/costly.txt")
    parser.add_argument("suites", nargs="*", metavar="SUITE", help="run only these suites, in full")
    return parser, parser.parse_args()


def introspect(options, subject):
    with open(os.path.join(options.build_dir, "meson-info", f"intro-{subject}.json"), encoding="utf-8") as file:
        return json.load(file)


def select_tests(parser, options):
    """Returns Meson's description of each test to run, longest first."""
    tests = sorted(introspect(options, "tests"), key=lambda test: -test["priority"])
    for test in tests:
        test["suite"] = {suite.split(":")[-1] for suite in test["suite"]}
    known = set().union(*(test["suite"] for test in tests))
    for suite in options.suites:
        if suite not in known:
            parser.error(f"unknown suite '{suite}'; the suites are: {', '.join(sorted(known))}")
    if options.changed_since:
        tests = select_changed(tests, options.build_dir, list_changed_files(options.changed_since))
    if options.skip_costly:
        costly = read_costly()
        tests = [test for test in tests if test["name"] not in costly]
    if options.suites:
        return [test for test in tests if test["suite"] & set(options.suites)]
    return [test for test in tests if options.all or not test["suite"] & NOT_BY_DEFAULT]


def list_targets(options, tests):
    """Returns the Ninja targets that the tests need."""
    if not tests:
        return []
    if any("slow" in test["suite"] for test in tests):
        # One of them installs everything. Since Meson 1.7, "all" leaves out what only tests need.
        return ["all", "meson-test-prereq"]
    needed = {target for test in tests for target in test["depends"]}
    return ["demo"] + [os.path.relpath(path, os.path.realpath(options.build_dir))
                       for target in introspect(options, "targets") if target["id"] in needed
                       for path in target["filename"]]


def find_lack(suites, options):
    """Returns what this machine lacks for a test of these suites, or None."""
    if not options.no_namespaces:
        suites = suites - {"namespaces"}
    elif "namespaces" not in suites and suites & {"lab", "slow", "vm"}:
        return "namespaces"
    return next((packages.strip() for suite, packages in options.lacking if suite in suites and packages), None)


def group_of(suites, options):
    if options.no_namespaces and "namespaces" in suites:
        return "vm"
    return "timed" if "timed" in suites else "main"


class Run:
    """Collects the test results from Meson's logs."""

    def __init__(self, options, n_tests):
        self.options = options
        self.n_tests = n_tests
        self.n_finished = 0
        self.results = []

    def run_group(self, group, names, n_processes, wrapper=(), multiplier=None):
        log = os.path.join(self.options.build_dir, "meson-logs", f"testlog-{group}.json")
        if os.path.exists(log):
            os.remove(log)
        command = [*wrapper, "meson", "test", "-C", self.options.build_dir, "--no-rebuild", "--print-errorlogs",
                   "--timeout-multiplier", multiplier or self.options.timeout_multiplier,
                   "--num-processes", str(n_processes), "--logbase", f"testlog-{group}", *names]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, errors="replace") as meson:
            self.print_progress(meson.stdout)
        results = []
        if os.path.exists(log):
            with open(log, encoding="utf-8") as file:
                results = [json.loads(line) for line in file]
        for result in results:
            result["name"] = re.split(r"[ :]", result["name"])[-1]
        # A test without a result has failed too: Meson may have been killed, or may not have started.
        reported = {result["name"] for result in results}
        self.results += results + [{"name": name, "result": "NOT RUN"} for name in names if name not in reported]

    def print_progress(self, lines):
        """Prints Meson's output without its summary, and numbers the tests across all groups."""
        in_summary = False
        for line in lines:
            in_summary = in_summary or MESON_SUMMARY.match(line)
            if in_summary or not line.strip():
                continue
            if progress := PROGRESS_LINE.match(line):
                self.n_finished += 1
                line = f"[{self.n_finished}/{self.n_tests}] {progress[1]:28} {progress[2]}\n"
            print(line, end="", flush=True)

    def repeat_failures(self):
        """Prints the last output of the failed tests, because ./dev shows only the end of its log."""
        for result in self.results:
            if result["result"] not in PASSED | {"SKIP"}:
                print(f"--- {result['name']}", *result.get("stderr", "").splitlines()[-20:],
                      *result.get("stdout", "").splitlines()[-5:], sep="\n")

    def print_summary(self, duration_s):
        """Returns the number of tests that failed."""
        skipped = [result for result in self.results if result["result"] == "SKIP"]
        failed = [result for result in self.results if result["result"] not in PASSED | {"SKIP"}]
        for result in self.results:
            if result in skipped:
                reason = re.search(r"# SKIP *(.+)", result.get("stdout", ""))
                print(f"skipped: {result['name']}" + (f" ({reason[1]})" if reason else ""))
            else:
                for case, reason in SKIPPED_CASE.findall(result.get("stdout", "")):
                    print(f"skipped in {result['name']}: {case} ({reason})")
        for result in failed:
            print(f"failed: {result['name']} ({result['result']})")
        print(f"{len(self.results) - len(failed) - len(skipped)} passed, {len(failed)} failed, "
              f"{len(skipped)} skipped in {duration_s:.0f} s")
        return len(failed)


def main():
    parser, options = parse_options()
    groups = {}
    tests = select_tests(parser, options)
    if options.list_targets:
        print(*list_targets(options, tests))
        return 0
    lacks = {}
    for test in tests:
        if lack := find_lack(test["suite"], options):
            lacks[test["name"]] = lack
        else:
            groups.setdefault(group_of(test["suite"], options), []).append(test["name"])
    if not groups and not options.changed_since:
        sys.exit(f"./dev test: none of these tests can run without {' and '.join(set(lacks.values()))}")
    if not options.all and not options.suites:
        os.environ.setdefault("INFINITY_TIMEOUT_SCALE", TIMEOUT_SCALE)
    start = time.monotonic()
    run = Run(options, sum(map(len, groups.values())))
    run.results += [{"name": name, "result": "SKIP", "stdout": f"# SKIP needs {lack}"} for name, lack in lacks.items()]

    # Most tests wait much of the time, so more run at once than there are cores. Tests that check a
    # deadline get a quiet machine.
    for group, n_processes in {"main": N_CORES + 4, "timed": N_CORES + 2}.items():
        if group in groups:
            run.run_group(group, groups[group], n_processes)
    if "vm" in groups:
        print("starting user-mode Linux, which takes some minutes", flush=True)
        run.run_group("vm", groups["vm"], 1, wrapper=[os.path.join(SOURCE_DIR, "tests", "lab", "vm", "here.sh")], multiplier="20")
    run.repeat_failures()
    with open(os.path.join(options.build_dir, "test-summary.txt"), "w", encoding="utf-8") as file, \
            contextlib.redirect_stdout(file):
        return 1 if run.print_summary(time.monotonic() - start) else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
