#!/usr/bin/env python3
"""Switches a submitter off, and checks what its standby has done by the morning.

usage: test-standby.py BUILD-DIR [CASE…]"""

import json
import os
import signal
import sys

sys.dont_write_bytecode = True
from array_grid import HOLD, await_value, expect, numbers
from dht_grid import poll
from standby_grid import (HOSTS, STANDBY, await_hosted, await_state, await_states, begin_evening, check_rows,
                          describe, end_night, list_hosted, list_leased, read_log, run, set_paused, switch_off, switch_on,
                          wake_to_paused_hosts)

SPARE = "yew"
SUM_RANKS = """#include <mpi.h>
#include <stdio.h>
int scale (int value);
int main (int argc, char **argv) {
  int rank, sum;
  MPI_Init (&argc, &argv);
  MPI_Comm_rank (MPI_COMM_WORLD, &rank);
  int value = scale (rank + 1);
  MPI_Reduce (&value, &sum, 1, MPI_INT, MPI_SUM, 0, MPI_COMM_WORLD);
  if (rank == 0)
    fprintf (fopen ("ranks.txt", "w"), "%d\\n", sum);
  return MPI_Finalize ();
}
"""

ANALYZE = """import glob
rows = [int(row) for row in open("rows")]
squares = [int(open(path).read()) for path in glob.glob("squares/*")]
print(len(rows), sum(rows), sum(squares), file=open("analysis.txt", "w"))
"""


def submit_rows(grid, name, values, command="true"):
    """Submits a job for each value, which appends that to `rows`. Returns their names."""
    grid.script(name, f"echo started $1\n{command}\necho $1 >>rows")
    grid.type(f"touch rows; for i in {' '.join(map(str, values))}; do infinity submit --name {name} ./{name} $i; done")
    return [f"{name}-{number}" for number in numbers(1, len(values))]


def submit_total(grid, name, after):
    """Submits a job that counts the rows."""
    grid.script(name, f"wc -l <rows >{name}.txt")
    grid.type(f"infinity submit --after '{after}' ./{name}")
    return f"{name}-1"


def all_done(*names):
    return dict.fromkeys(names, "done")


def one_job(grid):
    begin_evening(grid, "auto")
    names = submit_rows(grid, "one", [7])
    standby = await_state(grid, "ready")["name"]
    assert f"You can switch off: {standby} takes over." in grid.type("infinity status")
    held, = poll_value(lambda: grid.query("host show", standby)["held-jobs"])
    expect((held["submitter"], held["jobs"]), ("oak", 1))
    switch_off(grid)
    set_paused(grid, False)
    await_hosted(grid, *names)
    wake_to_paused_hosts(grid)
    await_states(grid, all_done(*names))
    check_rows(grid, [7])
    expect(grid.type("infinity job log one-1"), "started 7\n")
    await_state(grid, "idle")
    assert "While you were away, 1 job finished." in grid.type("infinity jobs 2>&1")
    cost = grid.query("job show one-1")["spent"]
    end_night(grid)
    assert grid.query("credits")["paid"] >= cost > 0


def poll_value(function):
    poll(function, lambda: "no value")
    return function()


def whole_night(grid):
    begin_evening(grid)
    grid.write("sum.c", SUM_RANKS)
    grid.write("analyze.py", ANALYZE)
    grid.type("echo 'int scale (int value) { return 10 * value; }' >scale.c; cc -shared -fPIC -o libscale.so scale.c;"
              "mpicc -o sum sum.c libscale.so -Wl,-rpath,'$ORIGIN'")
    names = submit_rows(grid, "night", numbers(1, 20), "[ $1 != 7 ] || exit 3")
    grid.script("square", "mkdir -p squares; python3 -c \"print($1 ** 2)\" >squares/$1; echo $((100 + $1)) >>rows")
    grid.type("infinity submit --array 1-12 ./square {}; infinity submit --nodes 2 -n 2 ./sum")
    grid.script("chain", "echo $1 $(cat chain.txt 2>/dev/null) >next; mv next chain.txt")
    grid.type("infinity submit ./chain a; infinity submit --after chain-1 ./chain b; infinity submit --after chain-2 ./chain c;"
              "infinity submit --name analyze --after 'afterany:night-*,square-1' python3 analyze.py")
    switch_off(grid)
    set_paused(grid, False)
    await_hosted(grid, *names, "square-1", "sum-1", "chain-3", "analyze-1")

    wake_to_paused_hosts(grid)
    await_states(grid, all_done(*names, "square-1", "sum-1", "chain-3", "analyze-1") | {"night-7": "failed"})
    rows = [row for row in numbers(1, 20) if row != 7] + numbers(101, 112)
    check_rows(grid, rows)
    expect(grid.read("analysis.txt"), f"{len(rows)} {sum(rows)} {sum(n * n for n in numbers(1, 12))}\n")
    expect((grid.read("ranks.txt"), grid.read("chain.txt")), ("30\n", "c b a\n"))
    assert "an older" not in grid.type("infinity job show chain-2")
    await_state(grid, "idle")
    assert "While you were away, 25 jobs finished and 1 failed (night-7)." in grid.type("infinity jobs 2>&1")
    end_night(grid)


def submit_held(grid, name, values):
    """Submits jobs that wait until they are released."""
    return submit_rows(grid, name, values, HOLD.replace("$SLURM_ARRAY_TASK_ID", "$1"))


def submit_held_array(grid, name, first, last):
    grid.script(name, f"{HOLD}\necho $1 >>rows")
    grid.type(f"touch rows; infinity submit --array {first}-{last} ./{name} {{}}")
    return f"{name}-1"


def release_until(grid, name, hosts=HOSTS):
    """Releases all jobs and tasks until the job `name` has run."""
    poll(lambda: grid.release(grid.held(*hosts)) or name in list_hosted(grid, hosts), lambda: list_hosted(grid, hosts))
    await_hosted(grid, name, hosts=hosts)


def check_morning(grid, names, rows, total="total"):
    await_states(grid, all_done(*names, f"{total}-1"))
    check_rows(grid, rows)
    expect(grid.read(f"{total}.txt"), f"{len(rows)}\n")
    for job in grid.query("jobs --all"):
        shown = grid.query(f"job show {job['name']}") if job["name"] in names else None
        assert not shown or 0 < shown["spent"] <= shown["worst-case"], shown
    end_night(grid)


def running_work_continues(grid):
    """The array has delivered some rows before its submitter goes, the last from a batch that continues."""
    grid.type(f"infinity host set --standby {STANDBY}")
    names = [*submit_held(grid, "busy", [1, 2]), submit_held_array(grid, "sweep", 101, 124)]
    submit_total(grid, "total", "busy-*,sweep-1")
    # Only a batch's first task is sure to be followed by a savepoint.
    first_tasks = [task for task in grid.await_held(6, *HOSTS) if task.index > 100]
    for n_rows, task in enumerate(first_tasks, 1):
        grid.release([task])
        await_value(lambda: len(grid.read("rows").split()), n_rows)
    switch_off(grid)
    release_until(grid, "total-1")
    wake_to_paused_hosts(grid)
    check_morning(grid, names, [1, 2, *numbers(101, 124)])


def hosts_fail_at_night(grid):
    begin_evening(grid)
    names = [*submit_held(grid, "lost", numbers(1, 4)), submit_held_array(grid, "tasks", 101, 112)]
    submit_total(grid, "after-faults", "lost-*,tasks-1")
    switch_off(grid)
    set_paused(grid, False)
    grid.await_held(6, *HOSTS)
    grid.control("kill", "ash")
    grid.control("boot", "ash")
    grid.type("infinity disconnect --stop; infinity connect", "fir")
    grid.control("kill", STANDBY)
    grid.control("boot", STANDBY)
    for host in HOSTS:
        grid.type("infinity host start", host)
    release_until(grid, "after-faults-1")
    wake_to_paused_hosts(grid)
    check_morning(grid, names, [*numbers(1, 4), *numbers(101, 112)], "after-faults")


def standby_is_lost(grid):
    begin_evening(grid)
    names = submit_rows(grid, "gone", numbers(1, 3))
    submit_total(grid, "after-loss", "gone-*")
    switch_off(grid)
    set_paused(grid, False)
    await_hosted(grid, "after-loss-1")
    grid.control("kill", STANDBY)
    switch_on(grid)
    expect(describe(grid)["state"], "returning")
    await_states(grid, all_done("after-loss-1"))
    grid.control("boot", STANDBY)
    grid.type("infinity host start", STANDBY)
    check_morning(grid, names, numbers(1, 3), "after-loss")


def standby_is_full(grid):
    grid.type("infinity host set --disk 400M", STANDBY)
    begin_evening(grid)
    names = submit_rows(grid, "large", numbers(1, 4), "head -c 20M /dev/urandom >data-$1")
    submit_total(grid, "after-full", "large-*")
    switch_off(grid)
    set_paused(grid, False, ["ash"])
    poll(lambda: "exceed the quota" in read_log(grid, STANDBY), lambda: read_log(grid, STANDBY))
    held, = grid.query("host show", STANDBY)["held-jobs"]
    assert held["size-bytes"] <= 100 << 20, held
    switch_on(grid)
    await_states(grid, all_done("after-full-1"))
    expect([(grid.folder / f"data-{number}").stat().st_size for number in numbers(1, 4)], [20 << 20] * 4)
    grid.type("infinity host set --disk 0", STANDBY)
    check_morning(grid, names, numbers(1, 4), "after-full")


def both_sides_run(grid):
    """oak keeps fir, and the standby keeps ash."""
    begin_evening(grid)
    grid.script("twice", "echo $1 >>rows")
    names = [*submit_rows(grid, "both", numbers(1, 3)), "twice-1"]
    grid.type("infinity submit --array 101-108 ./twice {}")
    submit_total(grid, "after-both", "both-*,twice-1")
    await_state(grid, "ready")
    pairs = [(one, other) for one in ("oak", "fir") for other in (STANDBY, "ash")]
    for action in ("block", "unblock"):
        for one, other in pairs:
            grid.control(action, one, other)
            grid.control(action, other, one)
        if action == "block":
            set_paused(grid, False)
            await_hosted(grid, "after-both-1", hosts=[STANDBY, "ash"])
            await_states(grid, all_done("both-1"))
    check_morning(grid, names, [*numbers(1, 3), *numbers(101, 108)], "after-both")


def visit(grid, is_interrupted):
    """Lets some jobs end, and switches oak on until it is ready, or until its handback has brought a row."""
    await_acting(grid)
    poll(lambda: grid.held(*HOSTS), lambda: "nothing runs")
    grid.release(grid.held(*HOSTS)[:3])
    rows = grid.read("rows")
    switch_on(grid)
    poll(lambda: (is_interrupted and grid.read("rows") != rows) or describe(grid)["state"] == "ready", lambda: describe(grid))
    grid.control("kill", "oak")


def short_returns(grid):
    begin_evening(grid)
    names = [*submit_held(grid, "visit", numbers(1, 10)), submit_held_array(grid, "visits", 101, 112)]
    submit_total(grid, "after-visits", "visit-*,visits-1")
    switch_off(grid)
    set_paused(grid, False)
    for is_interrupted in (True, False, True, False, True):
        visit(grid, is_interrupted)
    release_until(grid, "after-visits-1")
    wake_to_paused_hosts(grid)
    check_morning(grid, names, [*numbers(1, 10), *numbers(101, 112)], "after-visits")


def await_acting(grid):
    await_value(lambda: [held["acting"] for held in grid.query("host show", STANDBY)["held-jobs"]], [True])


def cancelled_while_offline(grid):
    begin_evening(grid)
    submit_rows(grid, "unwanted", [1])
    submit_total(grid, "its-total", "unwanted-1")
    submit_held(grid, "endless", [2])
    grid.script("each", "echo $1 >task-$1")
    grid.type("infinity submit --array 1-4 ./each {}")
    await_state(grid, "ready")
    grid.control("cut", "oak")
    grid.type("infinity job cancel unwanted-1 endless-1 each-1")
    set_paused(grid, False)
    poll(lambda: {"its-total-1", "each-1"} <= set(list_hosted(grid)) and list_leased(grid) == {"endless-1"},
         lambda: list_hosted(grid))
    grid.await_held(1, *HOSTS)
    grid.control("heal", "oak")
    grid.await_held(0, *HOSTS)
    end_night(grid)
    await_states(grid, dict.fromkeys(["unwanted-1", "endless-1", "each-1"], "cancelled") | {"its-total-1": "failed"})
    expect((grid.read("rows"), grid.read_all("*.txt"), grid.read_all("task-*")), ("", {}, {}))
    shown = " ".join(grid.type("infinity job show unwanted-1").split())
    assert "were not delivered" in shown, shown
    grid.type("for job in unwanted-1 its-total-1 each-1; do infinity results $job --to kept; done")
    expect((grid.read("kept/rows"), grid.read("kept/its-total.txt"), len(grid.read_all("kept/task-*"))), ("1\n", "1\n", 4))


def running_job_is_cancelled_offline(grid):
    grid.type(f"infinity host set --standby {STANDBY}")
    submit_held(grid, "regret", [1])
    submit_total(grid, "after-regret", "regret-1")
    held = grid.await_held(1, *HOSTS)
    await_state(grid, "ready")
    grid.control("cut", "oak")
    grid.type("infinity job cancel regret-1")
    await_acting(grid)
    grid.release(held)
    poll(lambda: "after-regret-1" in list_hosted(grid), lambda: list_hosted(grid))
    grid.control("heal", "oak")
    end_night(grid)
    expect((grid.read("rows"), grid.read_all("*.txt")), ("", {}))
    grid.type("infinity results regret-1 --to kept")
    expect(grid.read("kept/rows"), "1\n")


def commands_reach_its_jobs(grid):
    begin_evening(grid)
    submit_held(grid, "live", [1, 2])
    await_state(grid, "ready")
    grid.type("infinity disconnect --stop")
    await_acting(grid)
    set_paused(grid, False)
    grid.await_held(2, *HOSTS)
    grid.type("infinity connect")
    await_states(grid, {"live-1": "running", "live-2": "running"})
    await_value(lambda: grid.type("infinity job log live-1"), "started 1\n")
    expect(grid.type("infinity job exec live-1 -- echo inside"), "inside\n")
    grid.type("infinity job cancel live-2")
    grid.release(grid.await_held(1, *HOSTS))
    expect(grid.type("infinity job log -f live-1"), "started 1\n")
    await_states(grid, {"live-1": "done", "live-2": "cancelled"})
    check_rows(grid, [1])
    end_night(grid)


def its_job_can_be_extended(grid):
    begin_evening(grid)
    grid.type("infinity submit --name longer --time 20s sleep 22")
    await_state(grid, "ready")
    grid.type("infinity disconnect --stop")
    set_paused(grid, False)
    poll(lambda: any(grid.type("pgrep -f '[s]leep 22$' || true", host) for host in HOSTS), lambda: "it does not start")
    grid.type("infinity connect")
    await_states(grid, {"longer-1": "running"})
    # The job has only just started, but it must stay in the copy.
    poll(lambda: describe(grid)["state"] == "ready" or expect(len(grid.query("host show", STANDBY)["held-jobs"]), 1),
         lambda: describe(grid))
    grid.type("infinity job extend longer-1 30s; infinity job wait longer-1")
    expect(grid.query("job show longer-1")["attempt"], 1)
    end_night(grid)


def extension_waits_for_the_balance(grid):
    """A standby that has restarted must look up oak's balance, and a stopped node slows that down."""
    begin_evening(grid)
    submit_held(grid, "patient", [1])
    await_state(grid, "ready")
    grid.type("infinity disconnect --stop")
    set_paused(grid, False, ["ash"])
    held = grid.await_held(1, "ash")
    grid.type("infinity connect")
    await_states(grid, {"patient-1": "running"})
    await_state(grid, "ready")
    grid.control("kill", STANDBY)
    daemon = grid.daemon_pid("fir")
    os.kill(daemon, signal.SIGSTOP)
    try:
        grid.control("boot", STANDBY)
        grid.type("infinity host start", STANDBY)
        grid.type("infinity job extend patient-1 30s")
    finally:
        os.kill(daemon, signal.SIGCONT)
    grid.release(held)
    await_states(grid, all_done("patient-1"))
    end_night(grid)


def older_files_are_named(grid):
    begin_evening(grid)
    submit_rows(grid, "first", [1])
    grid.write("factor", "2\n")
    grid.write("notes", "old\n")
    grid.script("second", "cat factor rows >product; echo job >notes")
    grid.type("infinity submit --after first-1 ./second")
    await_state(grid, "ready")
    grid.write("factor", "3\n")
    await_state(grid, "copying")
    switch_off(grid)
    grid.write("factor", "4\n")
    grid.write("notes", "mine\n")
    set_paused(grid, False)
    await_hosted(grid, "second-1")
    wake_to_paused_hosts(grid)
    await_states(grid, all_done("first-1", "second-1"))
    expect((grid.read("product"), grid.read("factor"), grid.read("notes")), ("3\n1\n", "4\n", "mine\n"))
    shown = " ".join(grid.type("infinity job show second-1").split())
    assert "older versions of" in shown and "factor" in shown, shown
    end_night(grid)


def retries_get_current_files(grid):
    """The standby runs three jobs with older files. It repeats two of them, and oak then repeats one of those."""
    begin_evening(grid)
    submit_rows(grid, "early", [1])
    grid.write("factor", "2\n")
    grid.write("stale", "")
    grid.script("failing", "[ ! -e stale ] && cat factor >failing.txt")
    grid.script("moving", f"cat factor; [ $(cat factor) = 3 ] || {HOLD.replace('$SLURM_ARRAY_TASK_ID', '$1')}\n"
                          "cat factor >moving-$1.txt")
    grid.type("for job in ./failing './moving 1' './moving 2'; do infinity submit --after early-1 $job; done")
    switch_off(grid)
    grid.type("echo 3 >factor; rm stale", "ash")
    set_paused(grid, False, ["ash"])
    await_hosted(grid, "failing-1", hosts=["ash"])
    grid.await_held(2, "ash")
    set_paused(grid, False, ["fir"])
    grid.type("infinity disconnect --stop", "ash")
    grid.release(grid.await_held(2, "fir")[:1])
    await_hosted(grid, "moving-1", hosts=["fir"])
    wake_to_paused_hosts(grid, ["fir"])
    await_states(grid, {"failing-1": "failed", "moving-1": "done", "moving-2": "running"})
    await_state(grid, "ready")
    expect(grid.read("moving-1.txt"), "2\n")

    set_paused(grid, False, [STANDBY])
    grid.type("infinity disconnect --stop", "fir")
    poll(lambda: grid.held(STANDBY) or "moving-2" in list_hosted(grid, [STANDBY]), lambda: "it is not repeated")
    expect(grid.held(STANDBY), [])
    grid.type("infinity job retry failing-1; infinity job wait failing-1 moving-2")
    expect((grid.read("failing.txt"), grid.read("moving-2.txt")), ("3\n", "3\n"))
    expect([name for name in ("failing-1", "moving-1", "moving-2")
            if "older version" in " ".join(grid.type(f"infinity job show {name}").split())], ["moving-1"])
    for host in "ash", "fir":
        grid.type("infinity connect", host)
    end_night(grid)


def ambiguous_name_stays_excluded(grid):
    """A node's name becomes ambiguous when another node joins whose id starts with it."""
    second = "export INFINITY_HOME=/tmp/second"
    late_id = json.loads(grid.type(f"{second}; infinity grid create other >&2; infinity status --json", "ash"))["id"]
    grid.type(f"{second}; infinity grid leave", "ash")
    name = late_id[:12]
    token = grid.type("infinity grid invite").split()[0]
    grid.type(f"infinity host set --slots 2; infinity grid join {token} --node-name {name}; infinity host pause", SPARE)
    poll(lambda: name in grid.type("infinity peers"), lambda: grid.query("peers"))
    spare_id = grid.query("status", SPARE)["id"]
    begin_evening(grid, spare_id)
    grid.type(f"infinity submit --name secret --exclude {name} true; infinity submit --name public true")
    await_value(lambda: [held["jobs"] for held in grid.query("host show", SPARE)["held-jobs"]], [1])
    token = grid.type("infinity grid invite").split()[0]
    grid.type(f"{second}; infinity grid join {token} --node-name late; infinity daemon stop", "ash")
    assert "matches several nodes" in grid.type(f"infinity submit --exclude {name} true 2>&1 || true")
    expect([(need["job"], need["reason"]) for need in describe(grid)["needs"]], [("secret-1", "excluded")])
    grid.type("infinity job cancel secret-1 public-1")
    await_value(lambda: grid.query("credits")["escrowed"], 0)
    grid.type("infinity daemon stop", SPARE)
    end_night(grid)


def each_stage_gets_the_standby(grid):
    """The submitter itself ends the standby's lease after each stage."""
    begin_evening(grid)
    for number in numbers(1, 4):
        grid.type(f"infinity submit --name gate --exclude {STANDBY} true;"
                  f"infinity submit --name stage --after afterany:gate-{number} true")
    for number in numbers(1, 4):
        grid.type(f"infinity job cancel gate-{number}")
        await_value(lambda: len(grid.query("host show", STANDBY)["held-jobs"]), 1)
        grid.type(f"infinity job cancel stage-{number}")
        await_value(lambda: grid.query("credits")["escrowed"], 0)
    end_night(grid)


def needs_are_named(grid):
    def await_needs(expected):
        await_value(lambda: {need["job"]: need["reason"] for need in describe(grid)["needs"]}, expected)

    begin_evening(grid, "none")
    submit_rows(grid, "build", [1])
    await_needs({"build-1": "standby-off"})
    grid.type("infinity host set --hold-jobs no", STANDBY)
    grid.type(f"infinity host set --standby {STANDBY}")
    await_needs({"build-1": "no-standby"})
    grid.type("infinity host set --hold-jobs yes", STANDBY)
    grid.type("infinity submit --after build-1 ./unbuilt; infinity submit --name last --after unbuilt-1 true;"
              f"infinity submit --name private --exclude {STANDBY} true")
    await_needs({"unbuilt-1": "later-files", "last-1": "dependency", "private-1": "excluded"})
    printed = " ".join(grid.type("infinity status").split())
    assert "unbuilt-1 needs this node" in printed, printed
    grid.type("infinity job cancel unbuilt-1 private-1")
    await_state(grid, "ready")
    grid.type("infinity job cancel build-1")
    end_night(grid)


def withdrawal_changes_the_advice(grid):
    begin_evening(grid)
    submit_rows(grid, "dropped", [1])
    await_state(grid, "ready")
    grid.type("infinity host set --hold-jobs no", STANDBY)
    await_value(lambda: grid.query("host show", STANDBY)["held-jobs"], [])
    await_value(lambda: "You can switch off" in " ".join(grid.type("infinity status").split()), False)
    grid.type("infinity host set --hold-jobs yes", STANDBY)
    await_state(grid, "ready")
    assert f"Your standby, {STANDBY}, takes over." in grid.type("infinity daemon stop 2>&1")
    grid.type("infinity job cancel dropped-1")
    end_night(grid)


def short_job_sends_nothing(grid):
    grid.type(f"infinity host set --standby {STANDBY}")
    reserved = set()
    submit_rows(grid, "short", [1], "sleep 3")
    poll(lambda: reserved.add(describe(grid)["name"]) or grid.query("job show short-1")["state"] == "done", lambda: "")
    expect((reserved, grid.query("host show", STANDBY)["held-jobs"]), ({""}, []))
    end_night(grid)


def workflow_and_builtin(grid):
    begin_evening(grid)
    grid.write("numbers.txt", "1\n2\n39\n")
    grid.script("step.sh", "echo $1 >step-$1")
    grid.script("flow.sh", "sbatch --wait step.sh 1\nsbatch --wait step.sh 2\ncat step-* >steps")
    grid.type("infinity submit --workflow ./flow.sh; infinity submit taskadd --input numbers.txt")
    switch_off(grid)
    set_paused(grid, False)
    await_hosted(grid, "flow.sh-1", "taskadd-1")
    wake_to_paused_hosts(grid)
    await_states(grid, all_done("flow.sh-1", "taskadd-1"))
    expect(grid.read("steps"), "1\n2\n")
    assert "42" in grid.type("infinity job show taskadd-1")
    end_night(grid)


def checkpoint_moves_at_night(grid):
    begin_evening(grid)
    grid.script("resume", "[ ! -e state ] || { echo resumed from $(cat state) >outcome; exit; }\n"
                          "trap 'echo 5 >state; exit 1' TERM\nsleep 1h 1 & wait")
    grid.type("infinity submit --checkpoint-files state ./resume")
    switch_off(grid)
    set_paused(grid, False, ["ash"])
    grid.await_held(1, "ash")
    set_paused(grid, False, ["fir"])
    grid.type("infinity disconnect --stop", "ash")
    await_hosted(grid, "resume-1", hosts=["fir"])
    grid.type("infinity connect", "ash")
    wake_to_paused_hosts(grid)
    await_states(grid, all_done("resume-1"))
    expect(grid.read("outcome"), "resumed from 5\n")
    end_night(grid)


def own_slots_are_taken_over(grid):
    grid.type(f"infinity host set --standby {STANDBY} --slots 2; infinity host start")
    names = [submit_held_array(grid, "shared", 1, 16)]
    submit_total(grid, "after-own", "shared-1")
    grid.await_held(2, "oak")
    switch_off(grid)
    release_until(grid, "after-own-1")
    wake_to_paused_hosts(grid)
    await_states(grid, all_done("after-own-1"))
    grid.type("infinity host stop")
    expect([row for row in grid.query("host history") if row.get("job-name") == "after-own-1"], [])
    check_morning(grid, names, numbers(1, 16), "after-own")


def serial_array_keeps_its_folder(grid):
    begin_evening(grid)
    grid.script("count", f"{HOLD}\necho $(($(cat counter) + 1)) >counter; echo $1 >>rows")
    grid.write("counter", "0\n")
    grid.type("touch rows; infinity submit --array 1-6%1 ./count {}")
    switch_off(grid)
    set_paused(grid, False, ["ash"])
    for _ in range(2):
        task, = grid.await_held(1, "ash")
        grid.release([task])
        poll(lambda task=task: task not in grid.held("ash"), lambda: "the task goes on")
    grid.await_held(1, "ash")
    set_paused(grid, False, ["fir"])
    grid.type("infinity disconnect --stop", "ash")
    release_until(grid, "count-1", ["fir"])
    grid.type("infinity connect", "ash")
    wake_to_paused_hosts(grid)
    await_states(grid, all_done("count-1"))
    expect((grid.read("counter"), grid.read("rows")), ("6\n", "1\n2\n3\n4\n5\n6\n"))
    end_night(grid)


def sleep_without_warning(grid):
    grid.type(f"infinity host set --standby {STANDBY}")
    names = [*submit_held(grid, "nap", [1, 2]), submit_held_array(grid, "naps", 101, 112)]
    submit_total(grid, "after-nap", "nap-*,naps-1")
    grid.await_held(6, *HOSTS)
    await_state(grid, "ready")
    daemon = grid.daemon_pid("oak")
    os.kill(daemon, signal.SIGSTOP)
    try:
        release_until(grid, "after-nap-1")
        set_paused(grid, True)
    finally:
        os.kill(daemon, signal.SIGCONT)
    check_morning(grid, names, [1, 2, *numbers(101, 112)], "after-nap")


if __name__ == "__main__":
    run({"quick": [short_job_sends_nothing, one_job],
         "night": [whole_night, running_work_continues, needs_are_named, sleep_without_warning],
         "kinds": [workflow_and_builtin, checkpoint_moves_at_night, own_slots_are_taken_over,
                   serial_array_keeps_its_folder],
         "return": [commands_reach_its_jobs, older_files_are_named, retries_get_current_files,
                    cancelled_while_offline, running_job_is_cancelled_offline],
         "visits": [short_returns, its_job_can_be_extended, withdrawal_changes_the_advice,
                    each_stage_gets_the_standby, extension_waits_for_the_balance],
         "faults": [hosts_fail_at_night, standby_is_lost, standby_is_full, both_sides_run,
                    ambiguous_name_stays_excluded]})
