#!/usr/bin/env python3
"""Retries failed jobs of every kind. Nothing is undone, and all kinds behave alike.

usage: test-retry.py BUILD-DIR [CASE…]"""

import collections
import sys

sys.dont_write_bytecode = True
from array_grid import expect, run_cases

CONFLICT = 125
PLACES = "ignored", "elsewhere"
KINDS = {"plain": "", "array": "--array 1-1", "requeue": "--requeue", "workflow": "--workflow"}
# The directive gives the job a log file, which a retry must not name.
SCRIPT = """#SBATCH --time=2
code=$(cat code)
[ -e t.csv ] || echo header >t.csv
echo "row $code" >>t.csv
[ "$code" = 0 ] || echo half >partial.txt
exit $code"""
BOTH_STAY = "The program wrote to 2 files before it failed or was stopped. They stay as they are: partial.txt and t.csv"
# The kinds differ in whether a retry writes the same log, which the last of these lines counts.
OWN_LINES = "Retrying ", "Job NAME-1 finished after ", "Workflow: 1 restart", "The job changed "
ONE_STAYS = "The program wrote to 1 file before it failed or was stopped. It stays as it is: partial.txt"
OTHER_JOB = "infinity run -q --no-software --input . --to . /bin/sh -c 'echo other >>t.csv'"

# The shell commands that the user types before the job and before its retry, and the table at the end.
Story = collections.namedtuple("Story", "before between table")
Retry = collections.namedtuple("Retry", "announcement outcome status")

STORIES = {
    "other-job": Story("echo header >t.csv", OTHER_JOB, "header\nrow 1\nother\nrow 0\n"),
    "new-table": Story("true", "true", "header\nrow 1\nrow 0\n"),
    "edited": Story("echo header >t.csv", "echo mine >t.csv", "mine\nrow 0\n"),
    "row-deleted": Story("echo header >t.csv", "echo header >t.csv", "header\nrow 0\n"),
    "deleted": Story("echo old >t.csv", "rm t.csv", "header\nrow 0\n"),
}


def fail(grid, name, options, script=SCRIPT, before="true"):
    """Runs a job in a new project, where it fails. Then fixes the project, and returns the job's name."""
    grid.use_folder(name)
    grid.script("job.sh", script)
    grid.write("code", "1\n")
    grid.type(f"{before}; infinity submit --no-software --name {name} {options} ./job.sh; ! infinity job wait {name}-1")
    grid.write("code", "0\n")
    return f"{name}-1"


def retry(grid, job):
    announcement = grid.type(f"infinity job retry {job} 2>&1").splitlines()
    *outcome, status = grid.type(f"infinity job wait {job} 2>&1 && echo 0 || echo $?").splitlines()
    return Retry(announcement, outcome, int(status))


def read_project(grid):
    files = grid.read_all("*")
    return {name: text for name, text in files.items() if not name.startswith("slurm-")}


def check_story(grid, job, story):
    """Retries the job, and checks all that must be the same for every kind. Returns what the user was told."""
    view = grid.query(f"job show {job}")
    expect((view["failed-outputs"], view["failed-output-count"]), (["partial.txt", "t.csv"], 2))
    done = retry(grid, job)
    assert done.status == 0, done
    has_old_table = story is not STORIES["deleted"]
    expect(done.announcement[0], BOTH_STAY if has_old_table else ONE_STAYS)
    named = "partial.txt and t.csv" if has_old_table else "partial.txt"
    assert f"wrote to these files before it failed: {named}." in "".join(done.outcome), done
    assert "".join(done.outcome).count("The old versions") <= 1, done
    expect(read_project(grid), {"job.sh": f"#!/bin/sh\n{SCRIPT}\n", "code": "0\n", "partial.txt": "half\n",
                                "t.csv": story.table})
    grid.type(f"infinity results --verify {job}")
    expect([name for name in grid.type("infinity results -q").split() if name.startswith(job)], [job])
    old_files = grid.type(f'cd "$INFINITY_HOME/results/{job}"; find from-* -type f ! -name "slurm-*"')
    expect(old_files, "from-attempt1/t.csv\n")
    told = "\n".join(done.announcement + done.outcome).replace(job.removesuffix("-1"), "NAME")
    return [line for line in told.splitlines() if not line.startswith(OWN_LINES)]


def all_kinds_keep_their_files(grid):
    for name, story in STORIES.items():
        told = {}
        for kind, options in KINDS.items():
            print(f"# {name}, {kind}", flush=True)
            job = fail(grid, f"{name}-{kind}", options, before=story.before)
            grid.type(story.between)
            told[kind] = check_story(grid, job, story)
            expect((kind, told[kind]), (kind, told["plain"]))


def files_are_named_without_a_result(grid):
    for kind, options in KINDS.items():
        job = fail(grid, f"removed-{kind}", options)
        grid.type(f"infinity results rm {job}")
        expect(retry(grid, job).announcement[0], BOTH_STAY)


def old_conflict_does_not_fail_the_retry(grid):
    """An ignored file is not sent, so the failed attempt cannot replace it."""
    for kind, options in KINDS.items():
        job = fail(grid, f"mine-{kind}", options, before="echo mine >partial.txt; echo partial.txt >.infinityignore")
        done = retry(grid, job)
        assert done.status == 0, done
        expect(grid.read("partial.txt"), "mine\n")


def fail_with_unsent_table(grid, name, place, options):
    """Returns the job, and the path of a table that is no input of its retry."""
    name = f"{name}-{place}"
    if place == "ignored":
        return fail(grid, name, options, before="echo t.csv >.infinityignore"), "t.csv"
    return fail(grid, name, f"{options} --to ../{name}.out", before=f"mkdir ../{name}.out"), f"../{name}.out/t.csv"


def unsent_table_keeps_its_rows(grid):
    for place in PLACES:
        for kind, options in KINDS.items():
            job, table = fail_with_unsent_table(grid, kind, place, options)
            done = retry(grid, job)
            assert done.status == 0, done
            expect((job, grid.read(table)), (job, "header\nrow 1\nrow 0\n"))


def unsent_table_keeps_other_rows(grid):
    """The retry cannot see the other row, so it must not succeed in replacing the table."""
    for place in PLACES:
        for kind, options in KINDS.items():
            job, table = fail_with_unsent_table(grid, f"shared-{kind}", place, options)
            grid.type(f"echo other >>{table}")
            done = retry(grid, job)
            expect((job, done.status, grid.read(table)), (job, CONFLICT, "header\nrow 1\nother\n"))


def finished_rows_arrive_once_elsewhere(grid):
    """Task 2 fails before it writes."""
    start = "i=$SLURM_ARRAY_TASK_ID; [ $i != 2 ] || [ $(cat code) = 0 ] || exit 1\n"
    for name, tasks, header in ("wide", "1-3", ""), ("serial", "1-3%1", "[ -e t.csv ] || echo 0 >t.csv; "):
        job = fail(grid, name, f"--array {tasks} --to ../{name}.out", f"{start}{header}echo $i >>t.csv",
                   before=f"mkdir ../{name}.out")
        done = retry(grid, job)
        assert done.status == 0 and done.announcement[0].startswith("Retrying"), done
        expect(sorted(grid.read(f"../{name}.out/t.csv").split()), ["0"] * bool(header) + ["1", "2", "3"])


def user_decides_on_checkpoints(grid):
    """Each attempt adds one to the checkpoint."""
    for name, file, between, count in (("kept", "state", "true", 2),
                                       ("changed", "state", "echo 10 >state", 11),
                                       ("crowded", "state", "touch $(seq 100); echo 10 >state", 11),
                                       ("removed", "state", "rm state", 1),
                                       ("no-result", "state", "infinity results rm no-result-1; echo 20 >state", 21),
                                       ("hidden", ".state", "true", 2)):
        script = f"n=$(($(cat {file} 2>/dev/null) + 1)); echo $n >{file}; echo $n >count; exit $(cat code)"
        job = fail(grid, name, f"--checkpoint-files {file}", script)
        grid.type(between)
        done = retry(grid, job)
        assert done.status == 0, (name, done)
        expect((name, grid.read("count")), (name, f"{count}\n"))


def restored_file_is_not_removed_again(grid):
    script = "[ $(cat code) = 0 ] || { rm data; exit 1; }; cp data seen"
    job = fail(grid, "restored", "--requeue", script, before="echo old >data")
    grid.write("data", "new\n")
    done = retry(grid, job)
    assert done.status == 0, done
    expect(grid.read("seen"), "new\n")


def deletions_of_finished_tasks_count(grid):
    """An earlier job has made the files. Task 3 fails after it has removed two that its retry needs."""
    make = ("infinity run -q --no-software --input . --to . /bin/sh -c "
            "'mkdir todo done lib; for i in $(seq 6); do echo $i >todo/$i; done; touch lib/a'")
    fail_once = "[ $i != 3 ] || [ $(cat code) = 0 ] || { rm todo/3; mv lib /tmp; exit 1; }"
    for name, tasks, choice in ("by-index", "1-6", "$i"), ("in-turn", "1-6%1", "$(ls todo | head -1)"):
        script = f"i=$SLURM_ARRAY_TASK_ID; {fail_once}; mv todo/{choice} done/"
        job = fail(grid, name, f"--array {tasks}", script, before=f"touch code; {make}")
        done = retry(grid, job)
        assert done.status == 0, done
        expect(sorted(grid.read_all("*/*")), [f"done/{i}" for i in range(1, 7)] + ["lib/a"])


def retry_sees_the_project_as_it_is(grid):
    """The failed attempt does something, the user does something, and the retry writes what it sees."""
    remove_result = "infinity results rm $JOB"
    for name, options, before, failure, between, seen in (
            ("deleted", "", "echo old >f", "rm f", "true", "old"),
            ("refused", "", "echo mine >f.sh", "echo planted >f.sh", "true", "mine"),
            ("refused-removed", "--requeue", "echo mine >f.sh", "echo planted >f.sh", remove_result, "mine"),
            ("planted", "", "true", "echo planted >f.sh", "true", "none"),
            ("cleaned", "", "true", "echo half >f", f"rm f; {remove_result}", "none"),
            ("ignored", "--checkpoint-files f", "echo f >.infinityignore", "echo half >f", "echo mine >f", "none")):
        script = f"[ $(cat code) = 0 ] || {{ {failure}; exit 1; }}; (cat f || cat f.sh || echo none) >seen"
        job = fail(grid, f"sees-{name}", options, script, before)
        grid.type(f"JOB={job}; {between}")
        done = retry(grid, job)
        expect((name, done.status, grid.read("seen")), (name, 0, f"{seen}\n"))


def deleted_output_is_made_again_elsewhere(grid):
    job = fail(grid, "again", "--to ../again.out", "[ -e f ] || echo same >f; exit $(cat code)")
    grid.type("rm ../again.out/f")
    expect((retry(grid, job).status, grid.read("../again.out/f")), (0, "same\n"))


def rows_of_other_hosts_stay(grid):
    script = "#SBATCH --time=2\nsrun sh -c 'echo $SLURM_PROCID.$(cat code) >>t.csv'; exit $(cat code)"
    job = fail(grid, "apart", "--nodes 2 -n 2 --separate-folders", script, "echo header >t.csv")
    expect(retry(grid, job).status, 0)
    expect(sorted(grid.read("t.csv").split()), ["0.0", "0.1", "1.0", "1.1", "header"])


def file_and_folder_change_places(grid):
    as_file, as_folder = "echo $(cat code) >x", "mkdir -p x/y; echo $(cat code) >x/y/z"
    for name, first, second, path in ("to-folder", as_file, as_folder, "x/y/z"), ("to-file", as_folder, as_file, "x"):
        job = fail(grid, name, "", f"[ $(cat code) = 0 ] || {{ {first}; exit 1; }}; {second}")
        grid.type("rm -r x")
        done = retry(grid, job)
        assert done.status == 0, done
        expect(grid.read(path), "0\n")
        grid.type(f"infinity results --verify {job}")


def withheld_file_is_backed_up(grid):
    for kind, options in KINDS.items():
        job = fail(grid, f"hidden-{kind}", options, "cat code >.hidden; exit $(cat code)")
        expect(retry(grid, job).status, 0)
        expect(grid.type(f'cat "$INFINITY_HOME/results/{job}/from-attempt1/.hidden"'), "1\n")


if __name__ == "__main__":
    run_cases({"all": [all_kinds_keep_their_files, files_are_named_without_a_result,
                       old_conflict_does_not_fail_the_retry, unsent_table_keeps_its_rows, unsent_table_keeps_other_rows,
                       finished_rows_arrive_once_elsewhere, user_decides_on_checkpoints,
                       restored_file_is_not_removed_again, deletions_of_finished_tasks_count,
                       retry_sees_the_project_as_it_is, deleted_output_is_made_again_elsewhere,
                       rows_of_other_hosts_stay, file_and_folder_change_places, withheld_file_is_backed_up]}, n_hosts=3)
