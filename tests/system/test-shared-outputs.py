#!/usr/bin/env python3
"""Runs tasks and jobs that write the same files, on four slots.

usage: test-shared-outputs.py BUILD-DIR [CASE…]"""

import contextlib
import json
import sys

sys.dont_write_bytecode = True
from array_grid import HOLD, STATE_DIR, await_value, expect, numbers, run_cases

CONFLICT = 125
REPLACED, UPDATED = 1, 3
SUBMIT = "infinity submit --parsable --no-software -n 1 --input ."


def submit(grid, code, options="", to="."):
    return grid.type(f"{SUBMIT} --to {to} {options} -- /bin/sh -c '{code}'").strip()


def wait(grid, job, *messages, status=0):
    printed = grid.type(f"infinity job wait {job} 2>&1", status=status)
    for message in messages:
        assert message in printed, printed
    return printed


def run_tasks(grid, n_tasks, code, status=0, options="--to ."):
    """Runs an array on all slots. Returns it, and a dependent job that copies its table."""
    grid.script("job.sh", f"#SBATCH --array=1-{n_tasks} -o log --open-mode=append\n"
                          f"N=$SLURM_ARRAY_TASK_ID; [ $N -gt 4 ] || {HOLD}\n{code}")
    array = grid.type(f"{SUBMIT} {options} job.sh").strip()
    later = submit(grid, "cat table.csv >seen; echo * >names", f"--after {array}")
    grid.await_held(4)
    grid.finish(array, status)
    return array, later


@contextlib.contextmanager
def together(grid, host="ash"):
    """Yields an option that keeps jobs queued until the block ends, after they have read their inputs."""
    grid.set_hosting(host, False)
    yield f"--host {host}"
    grid.set_hosting(host, True)


def expect_lines(grid, names, lines):
    for name in names.split():
        expect((name, sorted(grid.read(name).splitlines())), (name, sorted(map(str, lines))))


def tasks_append(grid):
    for n_runs in 1, 2:
        array, later = run_tasks(grid, 12, "echo $N >>table.csv; echo hit >>tally; echo $N >scratch.log; "
                                           "cat scratch.log")
        printed = wait(grid, array, "one version was delivered: scratch.log. ")
        expect("the same line in: tally.\n" in printed, n_runs == 1)
        wait(grid, later)
        expect_lines(grid, "table.csv seen log", numbers(1, 12) * n_runs)
        expect_lines(grid, "tally", ["hit"] * 12 * n_runs)
        expect(grid.read_all("from-*/*"), {})
        assert "from-" not in grid.read("names")
        grid.type(f"ls {STATE_DIR}/results/*-{n_runs}/from-*/scratch.log")


def tasks_append_by_seeking(grid):
    """Julia does this."""
    seek = "python3 -c \"from os import *; f = open('table.csv', O_RDWR | O_CREAT); lseek(f, 0, SEEK_END); "
    run_tasks(grid, 8, seek + "write(f, b'$N\\n')\"")
    expect_lines(grid, "table.csv", numbers(1, 8))


def tasks_conflict(grid):
    grid.type("echo 0 | tee count >best")
    array, later = run_tasks(grid, 4, "echo n >table.csv; echo $N >>table.csv; echo $(cat best)$N >best; "
                                      "echo $(($(cat count) + 1)) >count", CONFLICT)
    wait(grid, array, "changes to inputs: best. ", "changes to new files: table.csv. ", "one copy was kept: count.\n",
         status=CONFLICT)
    expect(sorted(grid.read_all("**/table.csv").values()), [f"n\n{i}\n" for i in numbers(1, 4)])
    assert "outputs not delivered" in grid.type("infinity jobs --all")
    wait(grid, later, "its outputs have a conflict", status=CONFLICT)


# Each command writes $N to the file $F, which no task has to see.
REPLACEMENTS = {
    "shell": "echo $N >$F",
    "cp": "cp /tmp/n $F",
    "mv": "echo $N >$F.$N; mv $F.$N $F; cat $F",
    "rm": "rm -f $F; echo $N >$F",
    "reread": "echo 0 >$F; cat $F; echo $N >$F",
    "sed": "echo x >$F; sed -i s/x/$N/ $F",
    "python": "python3 -c \"import module; open('$F', 'w').write('$N')\"",
}
# Each command would keep the rows that other tasks have written to $F.
REWRITES = {
    "cat": "rows=$(cat $F); echo $N $rows >$F",
    "test": "echo $N >/tmp/t; [ ! -f $F ] || cat $F >>/tmp/t; cp /tmp/t $F",
    "rename": "echo $N $(cat ./$F) >$F.$N; mv $F.$N $F",
    "remove": "rows=$(cat $PWD/sub/../$F); rm -f $F; echo $N $rows >$F; chmod 444 $F",
    "backup": "mv $F $F.$N; (echo $N; cat $F.$N) >$F; rm -f $F.$N",
    "link": "rows=$(cat sub/up/$F); echo $N $rows >$F",
    "dir/new": "rows=$(cat dir/.//new); mkdir -p dir; echo $N $rows >$F",
    "create": "perl -MFcntl -e '-e $ARGV[0] or sysopen F, $ARGV[0], O_RDWR | O_CREAT | O_EXCL' $F; "
              "rows=$(cat $F); echo $N $rows >$F",
    "exists": "python3 -c \"import os; rows = open('$F').read() if os.path.exists('$F') else ''; "
              "open('$F', 'w').write('$N' + rows)\"",
}


def run_one_task_on_each_slot(grid, commands, status=0):
    """No task sees the files of another. Returns the outcome."""
    code = "".join(f"F={name}; {command}\n" for name, command in commands.items())
    array, later = run_tasks(grid, 4, f"echo $N >/tmp/n; touch table.csv\n{code}true", status)
    wait(grid, later, status=status)
    return wait(grid, array, status=status)


def list_other_versions(grid):
    return sorted(set(grid.type("find . -path './from-*' -type f | cut -d/ -f3-").split()))


def unread_files_arrive_once(grid):
    grid.write("module.py", "")
    grid.write("shell", "the user's\n")
    for _ in "new", "inputs":
        assert "one version was delivered" in run_one_task_on_each_slot(grid, REPLACEMENTS)
        expect(list_other_versions(grid), [])
        assert all(int(grid.read(name)) in numbers(1, 4) for name in REPLACEMENTS)


def rewritten_files_conflict(grid):
    grid.type("mkdir sub; ln -s .. sub/up")
    run_one_task_on_each_slot(grid, REWRITES, CONFLICT)
    expect(list_other_versions(grid), sorted(REWRITES))

    # ldconfig is a static program, so the preloaded library misses its read.
    grid.type("rm -r from-*; echo 0 >static; chmod 644 remove")
    commands = REWRITES | {"static": "/sbin/ldconfig -N -X -f $F; echo $N >$F"}
    run_one_task_on_each_slot(grid, commands, CONFLICT)
    expect(list_other_versions(grid), sorted(commands))


def only_delivered_hidden_files_conflict(grid):
    def create(names):
        return f"mkdir -p .tmp; for F in {names}; do [ -e $F ] || echo header >$F; echo $N >>$F; done"

    printed = run_one_task_on_each_slot(grid, {".tmp/fonts.json": create("$F")})
    assert "conflicting" not in printed and ".tmp/fonts.json" in printed, printed
    grid.type("test ! -e .tmp; mkdir .data; echo 0 | tee .data/own >.sent")

    code = create(".tmp/fonts.json .data/new .named .zattrs t.csv") + "; echo $(cat .sent)$N >.sent"
    array, _ = run_tasks(grid, 4, code, CONFLICT, "--to . --input .data --input .sent --retrieve '*' --retrieve .named")
    wait(grid, array, "changes to inputs: .sent. ", "changes to new files: .data/new, .named, .zattrs and 1 more. ",
         status=CONFLICT)
    expect(sorted(grid.read_all("**/t.csv").values()), [f"header\n{i}\n" for i in numbers(1, 4)])

    # A new folder gets hidden files too.
    array, _ = run_tasks(grid, 4, create(".tmp/fonts.json"), CONFLICT, "--to new")
    wait(grid, array, "changes to new files: .tmp/fonts.json. ", status=CONFLICT)


def list_write_modes(grid, job):
    manifest = json.loads(grid.type(f"cat {STATE_DIR}/results/{job}/manifest.json"))
    return {output["path"]: output.get("write-mode") for output in manifest["outputs"]}


def reads_count_for_their_own_task(grid):
    if not grid.shares_folders():
        return "the hosts cannot share a folder"
    grid.type("echo 0 >read; echo 0 >unread")
    grid.script("second-host", "cat read; echo $1 >unread; echo $1 >t; mv t moved")
    grid.script("job.sh", "#SBATCH --array=1-3%1 -N 2 -n 2 -o log\nN=$SLURM_ARRAY_TASK_ID\n"
                          "srun sh -c '[ $SLURM_PROCID = 0 ] || ./second-host $0' $N\n"
                          "echo $N >read; cat unread moved >/dev/null")
    grid.type("infinity run --no-software --name hosts job.sh")
    modes = list_write_modes(grid, "hosts-1")
    expect([modes[name] for name in ("read", "unread", "moved", "log")], [UPDATED] + [REPLACED] * 3)
    return None


def interrupted_tasks_append_once(grid):
    grid.script("task", f"echo $1 >scratch; printf $1 >>rows; [ $1 -le 4 ] || {HOLD}; echo >>rows")
    array = grid.type(f"{SUBMIT} --to . --array 1-8 ./task {{}}").strip()
    grid.await_held(4)
    grid.type(f"infinity job cancel {array}")
    await_value(lambda: grid.query(f"job show {array}")["state"], "cancelled")
    grid.type(f"infinity job retry {array}")
    grid.finish(array)
    expect_lines(grid, "rows", numbers(1, 8))


def local_programs_append_too(grid):
    """The array finds one of the tables, and creates the other."""
    with open(grid.folder / "found", "a", buffering=1) as found:
        grid.script("task", f"[ $1 -le 4 ] || {HOLD}; echo $1 | tee -a found >>created")
        array = grid.type(f"{SUBMIT} --to . --array 1-8 ./task {{}}").strip()
        found.write("9\n")
        await_value(lambda: (grid.folder / "created").exists(), True)
        with open(grid.folder / "created", "a", buffering=1) as created:
            created.write("9\n")
            grid.finish(array)
            for table in found, created:
                table.write("10\n")
    expect_lines(grid, "found created", numbers(1, 10))


def jobs_append(grid):
    grid.write("empty", "")
    for n_runs in 1, 2:
        with together(grid) as held:
            jobs = [submit(grid, f"echo {i} | tee -a empty >>new; echo hit >>tally", held) for i in (1, 2, 3, 3)]
            later = submit(grid, "cp empty seen1; cp new seen2", "--after " + ",".join(jobs))
        wait(grid, later)
        expect(sum("tally.\nhint: if it is a header" in wait(grid, job) for job in jobs), 3 if n_runs == 1 else 0)
        grid.type(f"infinity results {jobs[0]} --to .")
        expect_lines(grid, "empty new seen1 seen2", [1, 2, 3, 3] * n_runs)


def a_later_job_gets_only_delivered_rows(grid):
    with together(grid) as held:
        jobs = [submit(grid, "echo 1 >>new", held, to) for to in (".", "../apart", ".")]
        later = submit(grid, "cp new seen", "-d afterany:" + ":".join(jobs))
        never = submit(grid, ":", "--after " + ",".join(jobs))
    wait(grid, later)
    expect_lines(grid, "seen", [1, 1])
    wait(grid, never, "not in a folder that this job gets", status=CONFLICT)


def a_chain_changes_its_own_files(grid):
    with together(grid) as held:
        first = submit(grid, "echo head >table; echo 1 | tee best >v1", held)
        rows = [submit(grid, f"echo {i} >>table", f"--after {first}") for i in (1, 2, 3)]
        last = submit(grid, "echo sum >>table; echo 2 | tee best >v2", "--after " + ",".join(rows))
    wait(grid, last)
    expect_lines(grid, "table", ["head", 1, 2, 3, "sum"])
    expect_lines(grid, "best", [2])


def force_replaces_the_last_table(grid):
    for row in 1, 2:
        wait(grid, submit(grid, f"echo {row} >>table", "--force", "out"))
    expect_lines(grid, "out/table", [2])


def jobs_conflict(grid):
    grid.write("count", "0\n")
    with together(grid) as held:
        second = submit(grid, "echo 2 | tee -a own >>new; echo 1 >count", held)
        wait(grid, submit(grid, "echo 1 | tee count >new"))
        grid.write("own", "mine\n")
    wait(grid, second, ": new and own. ", "one copy was kept: count.\n", status=CONFLICT)
    expect((grid.read("new"), grid.read("own")), ("1\n", "mine\n"))
    assert "not delivered" in grid.type(f"! infinity run --no-software --after {second} /bin/true 2>&1")
    grid.type(f"infinity results {second} --to . --force")
    wait(grid, submit(grid, ":", f"--after {second}"))


def longer_replacements_conflict(grid):
    """Each version starts like the one that its job got."""
    grid.type("seq 3 | tee plain >twice")
    with together(grid) as held:
        second = submit(grid, "seq 6 >plain; echo 1 >twice; seq 2 6 >>twice", held)
        wait(grid, submit(grid, "seq 5 >plain; echo 1 >twice; seq 2 5 >>twice"))
    wait(grid, second, ": plain and twice. ", status=CONFLICT)
    expect_lines(grid, "plain twice", numbers(1, 5))


def files(grid):
    return " ".join(sorted(str(path.relative_to(grid.folder)) for path in grid.folder.rglob("*")))


def jobs_delete_only_earlier_outputs(grid):
    grid.write("own", "mine\n")
    wait(grid, submit(grid, "mkdir -p old/a old/b kept; echo 1 | tee chain.1 chain.2 own edited old/a/x kept/x"))
    grid.write("edited", "mine\n")
    wait(grid, submit(grid, "echo 2 | tee chain.2 own edited"))
    wait(grid, submit(grid, "rm chain.2; exit 1"), "left in place", status=1)
    job = submit(grid, "rm -r chain.* own edited old kept/x; echo 3 >chain.1", "--name deleter")
    wait(grid, f"-q {job}", "deleted 3 files", ": edited and own.")
    expect(files(grid), "chain.1 edited kept own")
    expect(grid.type(f"cat {STATE_DIR}/results/deleter-1/replaced-inputs/chain.2"), "2\n")


def a_write_beats_a_deletion(grid):
    wait(grid, submit(grid, "echo 1 | tee changed same late"))
    with together(grid, "oak") as last:
        late = submit(grid, "echo 2 >late", last)
        with together(grid) as held:
            deleter = submit(grid, "rm *", held)
            wait(grid, submit(grid, "echo 2 >changed; echo 1 >same"))
        wait(grid, deleter, "deleted 1 file in")
    wait(grid, late)
    grid.set_hosting("oak", False)
    expect(grid.read_all("*"), {"changed": "2\n", "same": "1\n", "late": "2\n"})
    grid.type(f"infinity results {deleter} --to .")
    wait(grid, run_tasks(grid, 4, "rm same late; touch table.csv; [ $N != 2 ] || echo 1 >same")[1])
    expect(files(grid), "changed job.sh log names same seen table.csv")


def tasks_take_the_first_free_folder(grid):
    grid.type("mkdir v2; touch v2/own")
    code = "i=1; until mkdir run$i; do i=$((i+1)); done; echo $N | tee run$i/model v2/log >>run$i/rows"
    array, _ = run_tasks(grid, 4, code, CONFLICT)
    wait(grid, array, "conflicting versions of: run1/model. ", "use {} or", "delivered: v2/log. ", status=CONFLICT)
    expect_lines(grid, "run1/rows", numbers(1, 4))
    wait(grid, submit(grid, "N={}; " + code, "--array 1-3%1"))
    expect([grid.read(f"run{i}/model") for i in (2, 3, 4)], ["1\n", "2\n", "3\n"])


def only_withheld_data_stays_a_warning(grid):
    grid.type("mkdir .pytask out; echo 1 >.pytask/db; echo out >.infinityignore")
    wait(grid, submit(grid, "touch .x x.py; cp .pytask/db .zarray", "--name scripts"), ": .x.\n", ": x.py.\n")
    expect(grid.read(".zarray"), "1\n")
    wait(grid, submit(grid, "mkdir -p out; touch out/x", "--name data"), ": out/x.\n")
    printed = grid.type("infinity jobs 2>&1")
    assert "data-1" in printed and "scripts-1" not in printed, printed


if __name__ == "__main__":
    run_cases({"all": [tasks_append, tasks_append_by_seeking, tasks_conflict, unread_files_arrive_once,
                       rewritten_files_conflict, only_delivered_hidden_files_conflict, reads_count_for_their_own_task,
                       interrupted_tasks_append_once, local_programs_append_too, jobs_append,
                       a_later_job_gets_only_delivered_rows,
                       a_chain_changes_its_own_files, force_replaces_the_last_table, jobs_conflict,
                       longer_replacements_conflict, jobs_delete_only_earlier_outputs, a_write_beats_a_deletion,
                       tasks_take_the_first_free_folder, only_withheld_data_stays_a_warning]}, n_hosts=3)
