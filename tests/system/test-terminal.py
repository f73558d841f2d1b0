#!/usr/bin/env python3
"""Types everyday commands in a terminal of 80 columns, on a grid with long names."""

import re
import shlex

from array_grid import await_value, expect, run_cases

NODE = "physics-lab-ws-017"
JOB = "protein-folding-sweep"
PROGRAM = "simulate-membrane"
FILE = "trajectory-2026-run-0042.xtc"


def show(grid, arguments, host="oak"):
    """Returns what the terminal shows."""
    command = shlex.quote(f"stty cols 80; TERM=dumb infinity {arguments}")
    shown = grid.type(f"script -qec {command} /dev/null", host)
    print("".join(f"# {line}\n" for line in [f"$ infinity {arguments}", *shown.splitlines()]), end="")
    return shown


def complete(grid, words):
    return grid.type(f"infinity complete {words}").split()


def first_use(grid):
    assert "infinity grid create" in grid.type("INFINITY_HOME=$PWD/new infinity; test ! -e new")
    assert "no jobs" in grid.type("infinity job wait 2>&1", status=125)


def newest_job(grid):
    grid.script("count", "seq 5; echo '@infinity progress 1'; echo 1 >out")
    for number in 1, 2:
        # The line about the standby depends on how far the job has come.
        printed = re.sub(r"(?m)^.*(this node|a copy of|switch off).*\n", "", show(grid, "submit --host elm ./count"))
        expect(re.sub(r"[\d.]+ MiB", "N MiB", printed),
               f"Submitted count-{number} to elm, at 0.5 credits per second. "
               f"Sends {grid.folder} (1 file, 58 B) and N MiB of software.\n"
               "Follow it with 'infinity job log -f'.\n")
        assert f"Job count-{number} finished" in grid.type("infinity job wait 2>&1; rm out")
    shown = show(grid, "job show")
    assert re.match(r"count-2: done in .* on elm.*\nCommand:  .*count\n", shown), shown
    assert "\nOutputs:  1 file, 2 B, copied to " in shown and "\nMax. cost: " in shown, shown
    expect(show(grid, "job log --tail 2"), "4\n5\n")
    expect(show(grid, "job log -f --tail 1"), "5\n")
    expect(show(grid, "job log --tail 0"), "")
    expect(show(grid, "job log --tail 9"), "1\n2\n3\n4\n5\n")
    grid.type("infinity job log --tail -1", status=2)
    expect(complete(grid, "submit --after co"), ["count-2", "count-1"])
    expect(complete(grid, "run --host oak,e"), ["oak,elm"])


def array_rate(grid):
    """The submitter's own slots are free, but most tasks run elsewhere."""
    grid.set_hosting("oak", True)
    printed = grid.type("infinity run --array 3-4 seq {} 2>&1")
    assert "Running 2 tasks, each at about 0.5 credits per second. No input" in printed and "at most" not in printed, printed
    expect(grid.type("infinity job log --tail 1 seq-1_4"), "4\n")
    grid.set_hosting("oak", False)


def fill_lists(grid):
    token = grid.type("infinity grid invite").split()[0]
    grid.type(f"infinity host set --slots 2; infinity grid join {token} --node-name {NODE}", "ash")
    grid.hosts.append("ash")
    await_value(lambda: [peer["slots-free"] for peer in grid.query("peers") if peer["name"] == NODE], [2])
    grid.script(PROGRAM, f'echo 1 >{FILE}; test "$1" != wait || sleep 600\n'
                         'echo "the time step is too large for the mesh, so the solver has diverged" >&2; exit 3')
    grid.write(f"data/{FILE}", "1")
    grid.type(f"infinity run --name {JOB} --host {NODE} --each 'data/*' ./{PROGRAM} {{}}", status=123)
    grid.type(f"infinity run --name {JOB} --host {NODE} --force ./{PROGRAM}", status=3)
    for _ in range(2):
        grid.type(f"infinity submit --name {JOB} -N 2 --slots 2 ./{PROGRAM} wait")
    grid.type("infinity files add data", "ash")
    grid.type(f"mkdir ~/thesis; cp data/{FILE} ~; infinity places add --project ~/thesis ~/{FILE}")
    for host in grid.hosts:
        grid.type("infinity host set --managed yes", host)
    grid.type(f"infinity host --on {NODE} set --price 1.25 --disk 2G; "
              f"infinity put results/{FILE} 1; infinity chat serve molecular-dynamics")
    await_value(lambda: FILE in grid.type("infinity files search trajectory || true"), True)
    grid.type(f"infinity files get {FILE} --to copy; infinity files add data/{FILE}")
    await_value(lambda: FILE in grid.type(f"infinity job ls {JOB}-3 || true"), True)


def lists_fit(grid):
    fill_lists(grid)
    address, = [peer["address"] for peer in grid.query("peers") if peer["name"] == NODE]
    # Each list, with the texts that it must show in full.
    lists = {
        "oak": {
            "peers": [NODE, address, "MEMORY", "FREE", "NEIGHBORS"],
            "jobs": [f"{JOB}-4"], "jobs --all": [f"{JOB}-1"], "jobs --grid": [f"{JOB}-3"], "places --all": [FILE],
            f"job tasks {JOB}-1": [FILE], f"job ls {JOB}-3": [FILE],
            "results": [f"{JOB}-2"], f"results {JOB}-2": [FILE], f"results --verify {JOB}-2": [FILE],
            "grid members": [NODE], "credits audit": [NODE], "credits history": [f"{JOB}-2"],
            "files list": [FILE], f"files list {NODE}": [FILE], "files search trajectory": [FILE, NODE],
            "files transfers": [FILE], "dht list results/": [FILE], f"dht stats results/{FILE}": ["oak"],
            "chat --list": [], f"status --on {NODE}": [NODE], "host show --on all": [NODE],
            f"host leases --on {NODE}": [f"{JOB}-3"],
        },
        "ash": {
            "host leases": [PROGRAM], "host history": [PROGRAM], "host history --days 1": [],
            "host history --changes": ["oak"], "cache": [],
        },
    }
    for host, commands in lists.items():
        for command, texts in commands.items():
            shown = show(grid, f"{command} 2>/dev/null", host)
            assert all(text in shown for text in texts), shown
            assert all(len(line) <= 80 or line.startswith(("Directory:", "Program:"))
                       for line in shown.splitlines()), shown

    every_list = grid.type("""for first in $(infinity complete ''); do
        for second in '' $(infinity complete help $first ''); do
            test -z "$(infinity complete $first $second --columns)" || echo $first $second; done; done""").splitlines()
    assert "host leases" in every_list
    expect([name for name in every_list if not any(c.startswith(name) for on in lists.values() for c in on)], [])

    grid.type("infinity job cancel", status=2)
    expect(sorted(re.findall(r"Cancelled job (\S+)\.", show(grid, "job cancel --all"))), [f"{JOB}-3", f"{JOB}-4"])
    await_value(lambda: grid.query("jobs"), [])


def standby_setting(grid):
    assert "no node has the name" in grid.type("! infinity host set --standby nobody 2>&1")
    assert "is this node" in grid.type("! infinity host set --standby oak 2>&1")
    grid.type("infinity host set --managed yes", "elm")
    assert "only a node's owner" in grid.type("! infinity host set --on elm --standby oak 2>&1")
    grid.type("infinity host set --standby elm")
    expect(grid.query("host show")["standby"], "elm")
    status = grid.query("status")
    expect((status["standby"]["state"], status["held-jobs"]), ("idle", []))
    remote = grid.type("infinity status --on elm --json")
    assert "held-jobs" not in remote and "away-done" not in remote, remote
    grid.type("infinity host set --standby none")


if __name__ == "__main__":
    run_cases({"all": [first_use, standby_setting, newest_job, array_rate, lists_fit]}, n_hosts=2)
