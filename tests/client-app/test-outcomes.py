#!/usr/bin/env python3
"""Causes one trouble after another, and checks that the terminal, --json and both apps tell the same story. Each
remedy is followed twice: by pasting its hint, and by pressing its button.

usage: test-outcomes.py BUILD-DIR [CASE…]"""

import dataclasses
import json
import os
import re
import subprocess
import sys
from typing import Callable

from demo_apps import enter_session, open_apps, show_job
from desktop import Steps, wait_for

COMMAND_TIMEOUT_S = 120
HOLD = "sleep 1h 99 || true"


class Grid:
    """oak submits, and has the client app. elm, which has the host app, and ash host."""

    def __init__(self, lab, client, host):
        self.lab, self.client, self.host = lab, client, host
        self.folder = "~"

    def start(self, line, node="oak"):
        """Starts a shell command, whose output includes its errors."""
        folder = self.folder if node == "oak" else "~"
        command = self.lab.program(node, "sh", "-ec", f"PATH=$PATH:${{0%/*}}; cd {folder}; exec 2>&1; {line}",
                                   self.lab.infinity)
        return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)

    def type(self, line, node="oak", status=0):
        with self.start(line, node) as process:
            printed = process.communicate(timeout=COMMAND_TIMEOUT_S)[0].decode()
        assert process.returncode == status, f"{line}: status {process.returncode}\n{printed}"
        return printed

    def paste(self, line):
        """Runs a command on a terminal, answers yes to its question, and returns what it shows."""
        shown = b""
        with self.start(f"SHELL=/bin/sh timeout {COMMAND_TIMEOUT_S} script -qec '{line}' /dev/null") as terminal:
            while chunk := terminal.stdout.read(65536):
                shown += chunk
                if shown.endswith(b"[y/n] "):
                    terminal.stdin.write(b"y\n")
        assert terminal.returncode == 0, shown
        return shown.decode()

    def use_folder(self, name):
        self.folder = "~"
        self.type(f"mkdir -p {name}/project; touch {name}/project/.infinityignore")
        self.folder = f"~/{name}/project"

    def write(self, name, text):
        self.type(f"cat >{name} <<'END'\n{text}\nEND\nchmod +x {name}")

    def query(self, arguments, node="oak"):
        return json.loads(self.type(f"infinity {arguments} --json 2>/dev/null", node))

    def job(self, name=""):
        return self.query(f"job show {name}")

    def await_job(self, name, key, value):
        wait_for(f"{key} {value} of {name}", lambda: self.job(name)[key] == value)

    def await_held(self, node):
        wait_for(f"the job on {node}", lambda: self.type("pgrep -fx 'sleep 1h 99' || true", node))

    def submit(self, arguments):
        return self.job(self.type(f"infinity submit -q {arguments} 2>/dev/null").strip())["name"]

    def submit_held(self, options, then=""):
        """Returns a job that waits on elm, although ash is free."""
        self.write("hold", f"#!/bin/sh\n{HOLD}\n{then}")
        self.set_hosting("ash", False)
        name = self.submit(f"{options} ./hold")
        self.await_held("elm")
        self.set_hosting("ash", True)
        return name

    def run(self, arguments, status):
        """Returns the job's name, and what follows its plan."""
        printed = self.type(f"infinity run {arguments} </dev/null", status=status)
        return self.job()["name"], printed.split("\n", 1)[1]

    def set_hosting(self, node, is_hosting):
        self.type(f"infinity host {'start' if is_hosting else 'stop'}", node)
        wait_for(f"{node}'s offer", lambda: self.query(f"peers {node}")["hosting"] == is_hosting)

    def set_load(self, percent):
        self.type(f'echo {percent} 0 >"$INFINITY_LOAD.new"; mv "$INFINITY_LOAD.new" "$INFINITY_LOAD"', "elm")

    def set_memory(self, size):
        for node in "elm", "ash":
            self.type(f"infinity host set --memory {size}M", node)
            wait_for("the memory", lambda: self.query(f"peers {node}")["memory-bytes"] == size << 20)

    def set_max_time(self, duration):
        for node in "elm", "ash":
            self.type(f"infinity host set --max-time {duration}", node)

    def reset(self):
        self.set_max_time("0")
        self.set_load(0)
        self.type("infinity job cancel --all; infinity job cancel --all")
        self.type("infinity host resume", "elm")
        self.set_memory(2048)
        for node in "elm", "ash":
            wait_for(f"{node}'s cores", lambda: self.query(f"peers {node}")["slots-free"] == 2)


def pause(grid, name, duration=""):
    grid.type(f"infinity host pause {duration}", "elm")
    grid.await_job(name, "condition", "suspended")


def paused(grid):
    name = grid.submit_held("--host elm")
    pause(grid, name)
    return name, grid.type("infinity jobs --state suspended")


def busy_owner(grid):
    name = grid.submit_held("--host elm -n 2")
    grid.set_load(100)
    grid.await_job(name, "condition", "suspended")
    return name, grid.type("infinity jobs")


def behind_paused_job(grid):
    grid.set_hosting("ash", False)
    first = grid.submit_held("--host elm -n 2")
    second = grid.submit("--host elm -n 2 true")
    wait_for("a promise", lambda: "ends by" in grid.job(second)["reason"])
    pause(grid, first)
    wait_for("no promise", lambda: "ends by" not in grid.job(second)["reason"])
    return second, grid.type("infinity submit --host elm -n 2 true")


def suspended_search(grid):
    name = grid.submit_held("--host elm")
    pause(grid, name)
    wait_for("a long suspension", lambda: grid.job(name)["suspended-us"] > 2e6)
    grid.type("infinity host resume; pkill -PIPE -fx 'sleep 1h 99'", "elm")
    return name, grid.type(f"infinity job wait {name}")


def beside_free_host(grid):
    grid.write("hold", f"#!/bin/sh\n{HOLD}")
    grid.set_hosting("ash", False)
    grid.type("infinity run ./hold </dev/null >../printed 2>&1 &")
    grid.await_held("elm")
    grid.set_hosting("ash", True)
    name = grid.job()["name"]
    pause(grid, name)
    wait_for("the hint", lambda: "hint: " in grid.type("cat ../printed"))
    return name, grid.type("cat ../printed")


def move(grid):
    name = grid.submit_held("")
    # It moves at once, because elm will not be back soon.
    grid.type("infinity host pause 2h", "elm")
    grid.await_held("ash")
    return name, grid.type("infinity jobs")


def one_duration(grid):
    """The job waits, runs and is suspended. Only the running counts."""
    name = grid.submit_held("--host elm")
    wait_for("some running time", lambda: grid.job(name)["elapsed-us"] > 3e6)
    pause(grid, name)
    wait_for("a long suspension", lambda: grid.job(name)["suspended-us"] > 3e6)
    seconds = grid.job(name)["elapsed-us"] / 1e6
    printed = grid.type(f"infinity job show {name}")
    assert f"suspended after {round(seconds, 1):g} s" in printed, printed
    show_job(grid.job(name)["id"])
    grid.client.wait_shows(f"{int(seconds)} seconds elapsed")
    return name, printed


def unsent_file(grid):
    grid.type("mkdir -p ~/csv; echo 1,2 >~/csv/orbit.csv")
    grid.write("fit.py", "import pathlib\nprint(pathlib.Path.home().joinpath('csv', 'orbit.csv').read_text())")
    return grid.run("python3 fit.py", 1)


def little_memory(grid):
    grid.set_memory(150)
    grid.write("grow.py", "data = b'x' * (105 << 20)\nimport time\ntime.sleep(3)")
    return grid.run("--memory 100M python3 grow.py", 125)


def no_more_memory(grid):
    grid.set_memory(150)
    grid.write("grow.py", "data = b'x' * (200 << 20)\nimport time\ntime.sleep(30)")
    return grid.run("--memory 150M python3 grow.py", 125)


def little_time(grid):
    grid.set_max_time("7s")
    # This waits until oak has the hosts' new records.
    grid.set_memory(1024)
    return grid.run("--time-limit 4s sleep 4.5", 124)


def sbatch(grid):
    grid.write("steps.py", "import os\nos.system('s' + 'batch --wait --wrap true 2>/dev/null')")
    return grid.run("python3 steps.py", 126)


def unsent_folder(grid):
    """A program arrives only in a folder that was sent."""
    grid.type("mkdir ../results; echo old >../results/first")
    grid.write("make.py", "import os\nout = os.path.join(os.pardir, 'res' + 'ults')\nos.makedirs(out, exist_ok=True)\n"
                          "open(os.path.join(out, 'second'), 'w').write(chr(127) + 'ELF')")
    return grid.run("python3 make.py", 0)


def harmless_line(grid):
    grid.write("job.sh", "#!/bin/bash\nspack load r\nsleep 1\necho 'Error: no data' >simula.rout\nexit 1")
    name, printed = grid.run("./job.sh", 1)
    grid.write("job.sh", "#!/bin/sh")
    return name, printed.split("command not found\n", 1)[1]


def failed_array(grid):
    grid.write("task", "#!/bin/sh\n[ $1 -lt 8 ] || { echo 'no such seed' >&2; exit 3; }")
    name, printed = grid.run("--array 1-10 ./task {}", 123)
    grid.write("task", "#!/bin/sh")
    assert len(printed.replace("no such seed\n", "").splitlines()) == 2, printed
    return name, printed


@dataclasses.dataclass
class Case:
    """`cause` returns the job's name, and what the terminal has shown."""
    cause: Callable
    state: str           # the job's, on every screen
    says: tuple = ()     # in the terminal, in --json and in the client app
    never: tuple = ()    # in none of these
    host_says: tuple = ()  # in `infinity status` on elm, and in its app
    remedy: str = ""
    hint: str = ""
    button: str = ""


CASES = [
    Case(paused, "suspended", says=("elm is paused",), host_says=("paused", "suspended")),
    Case(busy_owner, "suspended", says=("elm is in use by its owner",), host_says=("busy", "suspended")),
    Case(behind_paused_job, "queued", never=("ends by", ", by "), remedy="hosts", hint="infinity peers"),
    Case(suspended_search, "done", says=("was suspended for",)),
    Case(beside_free_host, "suspended", says=("elm is paused",), remedy="retries", hint="--retries 3",
         button="Edit a Copy with Retries"),
    Case(move, "running", says=("because elm is paused; the job starts again",), never=("being retried",)),
    Case(one_duration, "suspended"),
    Case(unsent_file, "failed", says=("orbit.csv",), remedy="send-files", hint="--send-missing",
         button="Send This File and Retry"),
    Case(little_memory, "failed", says=("more than 100 MiB",), remedy="memory", hint="--memory 150M",
         button="Retry with More Memory"),
    Case(no_more_memory, "failed", says=("more than 150 MiB",), never=("--memory",), remedy="smaller-job",
         hint="no more"),
    Case(little_time, "failed", says=("time limit",), remedy="time-limit", hint="--time-limit 7s",
         button="Retry with More Time"),
    Case(sbatch, "failed", says=("works only in a workflow",), never=("program itself",), remedy="workflow",
         hint="--workflow", button="Run as a Workflow"),
    Case(unsent_folder, "done", says=("results",), remedy="send-folders", hint="--send-missing",
         button="Send This Folder and Run Again"),
    Case(harmless_line, "failed", says=("status 1", "simula.rout"), never=("spack:",), remedy="fix", hint="job retry",
         button="Retry"),
    Case(failed_array, "failed", says=("3 of 10 tasks", "no such seed"), remedy="fix", hint="job retry",
         button="Retry"),
]


def check_texts(case, screen, text):
    for words in case.says:
        assert words.lower() in text.lower(), f"{screen} lacks “{words}”:\n{text}"
    for words in case.never:
        assert words not in text, f"{screen} has “{words}”:\n{text}"


def check_terminal(grid, case, name, printed):
    check_texts(case, "the terminal", printed)
    hints = [line for line in printed.splitlines() if line.startswith("hint: ")]
    assert not case.remedy or case.hint in hints[-1], printed
    assert grid.type(f"infinity job show {name}").startswith(f"{name}: {case.state}")
    for words in case.host_says:
        wait_for(f"“{words}” on elm", lambda: words in grid.type("infinity status", "elm").lower())


def check_json(case, job):
    assert (job["condition"] or job["state"]) == case.state, job
    assert job["condition"] != "suspended" or job["state"] == "running", job
    assert job["remedy"]["code"] == case.remedy, job["remedy"]
    if case.cause is move:
        assert job["restart-cause"]["code"] == "starts-again" and job["restart-cause"]["first"]["code"] == "moved", job
    else:
        check_texts(case, "--json", "\n".join([job["reason"], job["notice"], *job["remedy"]["names"]]))


def check_apps(grid, case, job):
    grid.client.bring_to_front()
    show_job(job["id"])
    grid.client.wait_shows(job["id"])
    state = case.state.capitalize()
    grid.client.wait(state, lambda: any(text.startswith(state) for text in grid.client.texts()))
    for words in case.says:
        grid.client.wait(words, lambda: words.lower() in "\n".join(grid.client.texts()).lower())
    shown = "\n".join(grid.client.texts())
    check_texts(case, "the client app", shown)
    assert not re.search(r"(^|\s)--[a-z]|infinity job|hint:", shown.replace(job["command"], "")), shown
    for words in case.host_says:
        grid.host.wait(words, lambda: words in "\n".join(grid.host.texts()).lower())
    assert not case.host_says or not grid.host.shows("Ready for Jobs")


def await_success(grid):
    """The newest job is the retried one, or its successor."""
    grid.type("infinity job wait")
    job = grid.job()
    assert job["remedy"]["code"] == "" and job["delivery"] == "complete", job


def paste_hint(grid, case, printed):
    command = re.search(r"^hint: .*'(infinity job retry .*)'$", printed, re.MULTILINE)
    if case.remedy == "retries":
        grid.type(f"infinity job cancel --all; infinity run {case.hint} true")
    elif not command:
        grid.type(f"infinity run {case.hint} {grid.job()['command']}")
    elif case.remedy.startswith("send-"):
        refusal = grid.type(command[1], status=1)
        assert "no terminal" in refusal and "--input" not in refusal, refusal
        assert "named by a host" in grid.paste(command[1])
    else:
        grid.paste(command[1])
    await_success(grid)


def press_button(grid, case, job):
    grid.client.press(case.button)
    if case.remedy.startswith("send-"):
        grid.client.wait_shows("Named by a host")
        grid.client.press("Send")
    elif case.remedy == "workflow":
        grid.client.wait_shows("As a Workflow")
        grid.client.press("Run")
    elif case.remedy == "retries":
        grid.client.wait_shows("Runs on ash")
        return
    wait_for("another run", lambda: (grid.job()["id"], grid.job()["attempt"]) != (job["id"], job["attempt"]))
    await_success(grid)


def check_case(grid, case, way):
    grid.use_folder(f"{case.cause.__name__}-{way}")
    name, printed = case.cause(grid)
    job = grid.job(name)
    check_terminal(grid, case, name, printed)
    check_json(case, job)
    check_apps(grid, case, job)
    if case.button and way == "hint":
        paste_hint(grid, case, printed)
    elif case.button:
        press_button(grid, case, job)
    if case.remedy.startswith("send-"):
        # The next job of the project gets the path without a question.
        printed = grid.type(f"infinity run {job['command']} </dev/null")
        assert "hint: " not in printed, printed
    grid.reset()


def check_download(grid):
    grid.use_folder("download")
    name, _ = grid.run("sh -c 'touch .hidden 1.py 2.py 3.py 4.py data'", 0)
    # A folder that the download creates would get all files.
    folder = grid.type(f"mkdir -p ../saved/{name}; realpath ../saved").strip()
    show_job(grid.job(name)["id"])
    grid.client.bring_to_front()
    grid.client.press("Download")
    grid.client.type_location("Select Destination Folder", folder)
    grid.client.press("Save")
    grid.client.wait_shows(f"New scripts were not copied to ~/download/saved/{name}: 1.py, 2.py, 3.py and 1 more.")
    grid.client.wait_shows(f"Hidden files were not copied to ~/download/saved/{name}: .hidden.")
    grid.client.press("Close")


def check_delivery(grid):
    grid.use_folder("delivery")
    grid.type("mkdir ../graphs; echo old >../graphs/a")
    grid.write("plot", "#!/bin/sh\ncd $(pwd | xargs dirname); d=$(echo gra | cat); mkdir ${d}phs; echo new | tee ${d}phs/a '<b>&'")
    name, _ = grid.run("./plot", 0)
    show_job(grid.job(name)["id"])
    grid.client.bring_to_front()
    grid.client.wait_shows("Outputs Need Your Answer")
    grid.client.press("Don’t Save")
    grid.await_job(name, "delivery", "withheld")
    grid.client.wait_shows("Outputs Withheld")
    grid.client.press("Review and Save…")
    for text in "Put 2 Files There?", "~/delivery/graphs/a", "replaces your file", "~/delivery/<b>&":
        grid.client.wait_shows(text)
    grid.client.press("Save")
    grid.await_job(name, "delivery", "complete")
    assert grid.type("cat ../graphs/a ../?b*") == "new\nnew\n"
    grid.client.wait_shows("The output files were copied to ~/delivery")


def main():
    enter_session()
    steps = Steps()
    cases = [case for case in CASES if case.cause.__name__ in sys.argv[2:]] or CASES
    with open_apps(os.path.abspath(sys.argv[1])) as apps:
        grid = Grid(*apps)
        for node in "fir", "yew":
            grid.set_hosting(node, False)
        for node in "elm", "ash":
            grid.type("infinity host set --slots 2", node)
        grid.reset()
        for case in cases:
            for way in ("hint", "button") if case.button else ("hint",):
                with steps.step(f"{case.cause.__name__}, by its {way}" if case.button else case.cause.__name__):
                    check_case(grid, case, way)
        with steps.step("the app asks about files outside the job's folders"):
            check_delivery(grid)
        with steps.step("a download gives each withheld file its one reason"):
            check_download(grid)
    print(f"1..{steps.number}", flush=True)


if __name__ == "__main__":
    main()
