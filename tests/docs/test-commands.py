#!/usr/bin/env python3
"""Runs the commands of the README and the tutorial in a lab, and compares their output.

In a `console` block, `oak$ COMMAND` runs on the lab host oak, and `$ COMMAND` outside the lab. Each
line below a command must occur in its output. `…` matches any text. In the output of `infinity`,
amounts may differ too.

usage: test-commands.py BUILD-DIR"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(sys.argv[1]).resolve()
TUTORIAL = [ROOT / "docs" / "tutorial" / f"{name}.md"
            for name in ("first-job", "two-machines", "your-own-program", "desktop-apps")]
TIMEOUT_S = 90
CODE = "k4xm-2f7q-9hte"
AMOUNT = r"\d(?:[\d.]|,\d)*(?: (?:ms|s)\b)?"
COST = rf"cost (?:nothing|{AMOUNT} credits?)"

# These need root or a display, or run this test again. CI runs the demo, tests/vm installs the
# packages, tests/install deploys over SSH, and the suite "gui" starts the apps.
NOT_RUN = re.compile(r"\./dev (demo|test|package|install)\b|sudo apt install |infinity deploy |infinity-(client|host)$")


def parse(page):
    """Returns a list of (host, command, expected lines). The host is "" outside the lab."""
    steps = []
    for language, block in re.findall(r"(?ms)^```(\w*)\n(.*?)^```", page.read_text(encoding="utf-8")):
        assert language == "console", f"{page.name} has a code block that this test would not run"
        for host, command, output in re.findall(
                r"(?m)^(\w*)\$ (.*<<'EOF'\n(?s:.*?)\nEOF|.*)\n((?:(?!\w*\$ ).*\n)*)", block):
            steps.append((host, command, output.splitlines()))
    return steps


def to_pattern(line, is_exact):
    parts = re.split(f"(…|{COST}|{AMOUNT})", " ".join(line.split()))
    return "".join(".*" if part == "…" else re.escape(part) if is_exact or i % 2 == 0
                   else COST if part.startswith("cost") else AMOUNT for i, part in enumerate(parts))


class Reader:
    """Types commands as a reader would, with a lab directory of its own."""

    def __init__(self, directory):
        programs = [str(BUILD / name) for name in ("cli", "daemon", "tasks")]
        self.environment = dict(os.environ, INFINITY_LAB_DIR=f"{directory}/labs", INFINITY_LAB="lab", CLONE=str(ROOT),
                                PATH=os.pathsep.join([*programs, os.environ["PATH"]]))
        self.directory = directory
        self.code = CODE
        self.working_dirs = {}

    def run(self, host, command, check=True):
        if host:
            argv = ["infinity", "lab", "exec", host, "--", "bash", "-c",
                    f"cd; cd {self.working_dirs.get(host, '')}; {command}"]
        else:
            argv = ["bash", "-c", command.replace("./dev run ", "")]
        done = subprocess.run(argv, env=self.environment, cwd=self.directory, timeout=TIMEOUT_S,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, encoding="utf-8", check=False)
        assert done.returncode == 0 or not check, f"{command}: status {done.returncode}\n{done.stdout}"
        return done.stdout

    def follow(self, steps):
        for host, command, expected in steps:
            if NOT_RUN.match(command):
                continue
            print(f"# {host}$ {command.splitlines()[0]}", flush=True)
            # Questions appear only on a terminal.
            expected = [line for line in expected if not line.endswith("[Y/n]")]
            output = self.run(host, command.replace(CODE, self.code))
            if command.startswith("cd "):
                self.working_dirs[host] = command[3:]
            if code := re.search(r"grid join (\w{4}-\w{4}-\w{4})", output):
                self.code = code[1]
                output = output.replace(self.code, CODE)
            lines = [" ".join(line.split()) for line in output.splitlines()]
            for line in expected:
                pattern = to_pattern(line, is_exact="infinity" not in command)
                assert any(re.fullmatch(pattern, seen) for seen in lines), \
                    f"{command}: expected\n{line}\nin\n{output}"
            if re.search(r"infinity (grid join|host start)", command):
                # A reader types more slowly than gossip spreads the change.
                self.wait_for("oak", f"infinity peers --columns name,free | grep '^{host} *[1-9]'")
            elif "infinity host stop" in command:
                self.wait_for("oak", f"infinity peers --columns name,free | grep '^{host}  *[^ 1-9]'")

    def wait_for(self, host, command):
        deadline = time.monotonic() + TIMEOUT_S
        while not self.run(host, f"{command} 2>/dev/null", check=False):
            assert time.monotonic() < deadline, f"{command}: no output after {TIMEOUT_S} s"
            time.sleep(0.1)


def test_readme(reader):
    """The README assumes two machines with two cores, a project/hello.c, and a web server."""
    reader.run("", "infinity lab start --hosts 2 --outside example.org=93.184.216.34")
    reader.run("ash", "python3 -m http.server 80 >/dev/null 2>&1 &")
    reader.follow([step for step in parse(TUTORIAL[2]) if step[1].startswith("cat > hello.c")])
    reader.run("oak", "mkdir project; mv hello.c project")
    for host in "oak", "elm":
        reader.run(host, "infinity host set --slots 2 --internet=yes")
    reader.wait_for("ash", "curl --silent --noproxy '*' http://localhost/")

    reader.follow(parse(ROOT / "README.md"))
    text = (ROOT / "README.md").read_text(encoding="utf-8")
    commands = re.findall(r"(?m)\| `(infinity.*)` \|$", text)
    assert commands, "the README has no table of commands"
    reader.follow([("oak", command, []) for command in commands])
    reader.run("oak", "grep -E '\"status\": ?200' ~/infinity/results/taskfetch-1/fetch.jsonl")
    for name in re.findall(r"\./dev bench ([\w-]+)", text):
        assert (ROOT / "tests/bench" / f"bench-{name}.py").exists(), f"no benchmark named {name}"
    reader.run("", "infinity lab stop")


def test_tutorial(reader):
    for page in TUTORIAL:
        reader.follow(parse(page))


def main():
    assert sorted(TUTORIAL) == sorted(TUTORIAL[0].parent.glob("*.md")), "a tutorial page is not tested"
    print("1..2")
    for number, test in enumerate((test_readme, test_tutorial), 1):
        with tempfile.TemporaryDirectory(prefix="infinity-docs-") as directory:
            reader = Reader(directory)
            try:
                test(reader)
            finally:
                reader.run("", "infinity lab stop", check=False)
        print(f"ok {number} {test.__name__}", flush=True)


main()
