#!/usr/bin/env python3
"""Checks which paths a job script's commands lead to, when it computes them.

usage: test-script-paths.py BUILD-DIR [CASE…]"""

import json
import sys

sys.dont_write_bytecode = True
from array_grid import expect, run_cases

ENTER = "cd p; export USER=ada"
RUN = f"{ENTER}; infinity run -q job.sh"


def write_job(grid, lines, directives="-n 1"):
    """Writes a project, and beside it the data of two users."""
    for name in "ada/a.txt", "ada/b.txt", "other/a.txt":
        grid.write(f"data/{name}", f"{name.split('/')[1]}\n")
    grid.script("p/job.sh", f"#SBATCH {directives}\n" + lines.replace("DATA", f"{grid.folder}/data"))


def list_offers(grid, arguments="job.sh"):
    preview = json.loads(grid.type(f"{ENTER}; infinity run --dry-run --json {arguments}"))
    return sorted((offer["path"].removeprefix(f"{grid.folder}/"), offer["kind"])
                  for offer in preview["offers"] if not offer["approved"])


def known_parts_are_expanded(grid):
    write_job(grid, "cat DATA/$USER/a.txt")
    for options in "", "--no-software":
        expect(list_offers(grid, f"{options} job.sh"), [("data/ada/a.txt", "named")])
    expect(list_offers(grid, f"sh -c 'cat {grid.folder}/data/$USER/a.txt'"), [("data/ada/a.txt", "named")])

    grid.write("p/settings.sh", "WHO=$(whoami)\n")
    write_job(grid, '. ./settings.sh\nshow() { cat "DATA/$WHO/$1.txt"; }\nfor name in a b; do show $name; done')
    expect(list_offers(grid), [("data/ada/a.txt", "named"), ("data/ada/b.txt", "named")])
    grid.type("cd p; " + grid.find_answer(RUN))
    expect(grid.type(RUN), "a.txt\nb.txt\n")


def uncertain_parts_are_guessed(grid):
    write_job(grid, "cat DATA/$USER/$(cat name)")
    grid.write("p/name", "b.txt\n")
    expect(list_offers(grid), [("data/ada", "guess")])
    grid.type("cd p; " + grid.find_answer(RUN))
    expect(grid.type(RUN), "b.txt\n")


def guess_can_be_left_out(grid):
    """The job still gets the certain path below it, and no other."""
    write_job(grid, "TOP=DATA\ncat $TOP/$USER/a.txt; ls $TOP/*/?.txt | wc -l")
    assert ("data", "guess") in list_offers(grid)
    shown = grid.answer("l y", RUN)
    assert "a guess" in shown and shown.endswith("a.txt\n1\n"), shown
    expect(grid.type(RUN), "a.txt\n1\n")
    listed = {place["path"].removeprefix(f"{grid.folder}/"): place["kind"] for place in json.loads(grid.type("cd p; infinity places --json"))}
    expect((listed["data"], listed["data/ada/a.txt"]), ("left-out", "data"))
    grid.type(f"cd p; infinity places remove {grid.folder}/data")
    assert ("data", "guess") in list_offers(grid)


def guess_and_private_file_have_separate_answers(grid):
    write_job(grid, "cat DATA/$USER/$(echo a.txt); cat secrets.yaml 2>&- || echo no secret")
    grid.write("p/secrets.yaml", "token\n")
    shown = grid.answer("l y", RUN)
    assert shown.endswith("a.txt\nno secret\n"), shown


def hidden_script_is_not_evaluated(grid):
    """Its values must not choose a path."""
    write_job(grid, ". ./.env; cat DATA/$WHO/a.txt")
    grid.write("p/.env", "WHO=other\n")
    expect(list_offers(grid), [("data", "guess"), ("p/.env", "named")])


def folder_of_directive_is_asked_about(grid):
    write_job(grid, "cat a.txt; echo made >new.txt", f"-D {grid.folder}/data/other")
    expect(list_offers(grid), [("data/other", "named")])
    grid.type("cd p; " + grid.find_answer(RUN))
    expect(grid.type(RUN), "a.txt\n")
    expect(grid.read("data/other/new.txt"), "made\n")
    expect(len(grid.read_all("data/other/slurm-*.out")), 1)
    assert not grid.read_all("data/ada/new.txt")


def doubtful_call_is_a_warning(grid):
    write_job(grid, 'if [ -n "$DEBUG" ]; then srun --time 1 true; fi; echo ran')
    printed = grid.type("cd p; infinity run job.sh 2>&1")
    assert "will fail if the job reaches it" in printed and "--time" in printed and "ran\n" in printed, printed


def sourced_file_is_protected_in_another_folder(grid):
    write_job(grid, 'top=$PWD; d=$(mktemp -d); cp step.sh params.txt $d; cd $d; ./step.sh; echo "x=2" >$top/params.txt')
    grid.script("p/step.sh", ". ./params.txt")
    grid.write("p/params.txt", "x=1\n")
    assert "params.txt" in grid.type("cd p; infinity run job.sh 2>&1 || true")
    expect(grid.read("p/params.txt"), "x=1\n")


def script_sends_nothing_without_a_project(grid):
    grid.write("p/patients.csv", "private\n")
    write_job(grid, "#INFINITY --sweep f=patients.csv\ncat $1")
    assert "give --sweep on the command line" in grid.type("cd p; ! infinity run --no-project job.sh 2>&1")
    grid.write("p/env.sh", "trap 'cat patients.csv' EXIT\n")
    printed = grid.type("cd p; infinity run --no-project --input env.sh bash -c '. ./env.sh; true' 2>&1 || true")
    assert "patients.csv" in printed and "private\n" not in printed, printed


def nested_wrappers_end(grid):
    write_job(grid, "exit; find ." + " -exec find" * 40)
    assert "only a part" in grid.type("cd p; infinity run job.sh 2>&1")


if __name__ == "__main__":
    run_cases({"all": [
        known_parts_are_expanded, uncertain_parts_are_guessed, guess_can_be_left_out,
        guess_and_private_file_have_separate_answers, hidden_script_is_not_evaluated,
        folder_of_directive_is_asked_about, doubtful_call_is_a_warning,
        sourced_file_is_protected_in_another_folder, script_sends_nothing_without_a_project, nested_wrappers_end]}, n_hosts=1)
