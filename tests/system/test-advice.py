#!/usr/bin/env python3
"""Checks that the command line's advice is true, and that its commands work when they are pasted.

usage: test-advice.py BUILD-DIR [GROUP|CASE…]"""

import re
import sys

sys.dont_write_bytecode = True
from array_grid import HOLD, await_value, expect, run_cases

# The directives of a script, and what its refusal says. elm and ash each have 2 cores and 512 MiB.
LARGE_SCRIPTS = {
    "-c 32 --mem=128G": ("32 cores per process", "128 GiB of memory per host"),
    "-N 4 --ntasks-per-node=32 --mem-per-cpu=4G": ("4 hosts", "32 cores per host", "4 GiB of memory per core"),
    "-n 64 --ntasks-per-node=16 --time=3-0": ("4 hosts", "16 cores per host", "at most 2 h"),
    "-n 8 -c 8": ("8 cores per process",),
    "--gres=gpu:a100:4 --cpus-per-gpu=8 --mem-per-gpu=40G": ("suitable GPU", "32 cores per process", "160 GiB"),
}


def limit_hosts(grid):
    grid.set_hosting("oak", False)
    for host in "elm", "ash":
        grid.type("infinity host set --memory 512M --max-time 2h", host)
    await_value(lambda: [peer["memory-bytes"] for peer in grid.query("peers") if peer["hosting"]], [512 << 20] * 2)


def find_command(printed):
    commands = re.findall("^hint: .*this fits: (.*)$", printed, re.MULTILINE)
    assert len(commands) == 1, printed
    return commands[0]


def large_scripts(grid):
    limit_hosts(grid)
    for directives, phrases in LARGE_SCRIPTS.items():
        grid.script("job.sh", f"#SBATCH -o log {directives}\necho ran")
        printed = grid.type("infinity run -q --no-software --separate-folders job.sh 2>&1", status=125)
        assert all(phrase in printed for phrase in phrases) and "0 of " not in printed, printed
        expect(grid.type(find_command(printed)), "ran\n")


def large_options(grid):
    limit_hosts(grid)
    words = """--no-software -x 'A=b c' /bin/sh -c 'echo "$A" $0' --mem"""
    printed = grid.type(f"infinity run -qn 1 --cpus-per-task 16 --mem 9000 -t 600 {words} 2>&1", status=125)
    expect(grid.type(find_command(printed)), "b c --mem\n")


def large_submitted_job(grid):
    limit_hosts(grid)
    printed = grid.type("infinity submit --name big --no-software -c 16 /bin/true 2>&1")
    await_value(lambda: grid.query("job show big-1")["cause"].get("code"), "too-large")
    expect(grid.query("job show big-1")["remedy"]["settings"], {"slots": 2, "cpus-per-rank": 2})
    grid.type(find_command(printed))
    grid.type("infinity job wait big-2")
    expect(grid.query("job show big-1")["state"], "cancelled")


def paused_host_counts(grid):
    limit_hosts(grid)
    grid.type("infinity host pause", "elm")
    await_value(lambda: grid.query("peers elm")["hosting"], False)
    printed = grid.type("infinity run -N 2 true 2>&1", status=125)
    assert "elm: paused" in printed and "possible" not in printed, printed
    grid.type("infinity host resume", "elm")
    await_value(lambda: grid.query("peers elm")["hosting"], True)


def wrong_command(grid):
    printed = grid.type("infinity run --no-software /bin/ls --colour 2>&1", status=2)
    assert "hint: correct the command" in printed, printed
    expect(grid.query("job show")["remedy"]["retry"], False)
    grid.script("job.sh", "#SBATCH -o /dev/null\nls --colour")
    assert "hint: fix the cause" in grid.type("infinity run --no-software job.sh 2>&1", status=2)


def dependency_with_an_odd_name(grid):
    grid.script("first", "#SBATCH -o /dev/null\ntest -e ready")
    grid.type('''infinity run --no-software --name "it's; (1)" first''', status=1)
    job = grid.query("job show")["id"]
    printed = grid.type(f"infinity run --no-software --name 'my job' --after {job} /bin/true 2>&1", status=125)
    first, second = re.search("hint: first run '(.*)', and then run '(.*)'$", printed, re.M).groups()
    grid.write("ready", "")
    grid.type(f"{first}; {second}; infinity job wait 'my job-1'")


def exec_in_array(grid):
    grid.script("task", HOLD)
    job = grid.type("infinity submit -q --no-software --array 1 ./task").strip()
    printed = grid.type(f"! infinity job exec {job} true 2>&1")
    assert "is an array" in printed and "extend" not in printed, printed
    grid.type(f"infinity job cancel {job}")


def explained_id(grid):
    printed = grid.type("infinity submit --no-software /bin/true 2>messages")
    expect(printed, grid.query("job show")["id"] + "\n")
    assert "id is on standard output" in grid.read("messages")
    grid.type("infinity job wait")


def files_of_jobs(grid):
    grid.write("data", "for the job")
    grid.write("notes", "for everybody")
    grid.type("echo x >'a\x1b'; infinity files add a?; rm a?")
    grid.type("infinity files add notes; infinity run --no-software /bin/cat data")
    files = grid.query("files list")
    assert not all(file["shared"] for file in files), files
    expect(grid.type("infinity files list -q").split(), [file["sha256"] for file in files if file["shared"]])


def second_user(grid):
    """Both users' nodes have the machine's name by default."""
    token = grid.type("infinity grid invite").split()[0]
    printed = grid.type(f"""export INFINITY_HOME=/tmp/second; mkdir -m 700 $INFINITY_HOME
                            printf '[node]\\nport=0\\n[web]\\nport=0\\n' >$INFINITY_HOME/settings.ini
                            infinity grid join {token} 2>&1; infinity daemon stop""", "elm")
    assert "'elm-2'" in printed and "remove" not in printed, printed


if __name__ == "__main__":
    run_cases({"size": [large_scripts, large_options, large_submitted_job, paused_host_counts],
               "words": [wrong_command, dependency_with_an_odd_name, exec_in_array, explained_id, files_of_jobs, second_user]}, n_hosts=3)
