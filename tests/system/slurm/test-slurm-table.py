#!/usr/bin/env python3
"""Runs the table of cases on Infinity, and compares the results with Slurm's recorded answers.

usage: test-slurm-table.py BUILD PLACE[,PLACE...] [REGEX...]"""

import concurrent.futures
import os
import pathlib
import re
import shlex
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from array_grid import ArrayGrid, expect
from lab_grid import SUBMITTER
from slurm_table import FOLDER, N_SLOTS, NODES, REFUSAL, read_answers, read_cases

N_AT_ONCE = 4
SUBMIT = "infinity submit --parsable --no-software"
RUN_WORKFLOW = "infinity run -q --wait --no-software --workflow"
# These print the job's status, or nothing after a refusal. Their messages go to a file.
JOB = "id=$({variables} " + SUBMIT + " {arguments}) || exit 0; infinity job wait $id >&2 && echo 0 || echo $?"
STEP = 'id=$({variables} sbatch --parsable --wait {arguments}); echo "${{id:+$?}}"'
WORKFLOW = "{variables} " + RUN_WORKFLOW + " -N 1 -n 2 /bin/sh -c './job.sh >output 2>&1' >&2 && echo 0 || echo $?"
COMMANDS = {"job": JOB, "array": JOB, "step": STEP, "workflow": WORKFLOW}


def prepare(grid, number, case, place):
    """Returns a command that runs the case in the folder NUMBER, and writes NUMBER.status and NUMBER.messages."""
    case.write(grid.folder / str(number))
    command = COMMANDS[place].format(variables=case.variables, arguments=case.make_arguments(place))
    return f"(cd {number}; {command}) >{number}.status 2>{number}.messages"


def run(grid, cases, place):
    commands = [prepare(grid, number, case, place) for number, case in enumerate(cases)]
    if place == "step":
        grid.write("commands", "\n".join(commands))
        driver = shlex.quote(f"xargs -d '\\n' -n 1 -P {N_AT_ONCE} sh -c <commands")
        grid.type(f"{SUBMIT} --name steps --workflow -N {len(NODES)} -n {len(NODES) * N_SLOTS} /bin/sh -c {driver}")
        grid.on(SUBMITTER, grid.infinity, "job", "wait", "steps-1")
        return
    n_earlier_jobs = len(grid.type("infinity jobs --all -q").split())
    with concurrent.futures.ThreadPoolExecutor(N_AT_ONCE) as pool:
        list(pool.map(grid.type, commands))
    # A refusal must leave no job that could cost anything.
    n_accepted = sum(bool(grid.read(f"{number}.status")) for number in range(len(cases)))
    expect(len(grid.type("infinity jobs --all -q").split()) - n_earlier_jobs, n_accepted)


def find_problem(case, found, messages, recorded):
    """Returns None if Infinity's answer is what the case requires."""
    if case.refused:
        is_right = found == REFUSAL and case.refused in messages
        return None if is_right else f"expected a refusal with '{case.refused}'"
    if not case.differs:
        return None if found == recorded else "expected Slurm's answer"
    if found == recorded:
        return "the answers no longer differ"
    printed = [line for name, lines in found.items() if name != "status" for line in lines if line]
    is_right = str(found["status"]) == case.status and printed == case.prints.split("\n")
    return None if is_right else f"expected status {case.status} and {case.prints!r}"


def check(grid, number, case, place, answers):
    found = case.read_answer(grid.folder / str(number), grid.read(f"{number}.status").strip())
    messages = grid.read(f"{number}.messages")
    recorded = answers[case.make_key(place)]["answer"]
    problem = find_problem(case, found, messages, recorded)
    print(f"{'not ok' if problem else 'ok'} - {place}: {case.name.replace('#', '')}", flush=True)
    if problem:
        print(f"# {problem}\n#   Slurm:    {recorded}\n#   Infinity: {found}\n#   messages: {messages[-300:]!r}")


def check_table(answers):
    """Fails if a case has no current answer, or an option that Infinity accepts has no case."""
    cases = read_cases()
    unrecorded = [case.name for case in cases for place in case.places if case.make_key(place) not in answers]
    assert not unrecorded, f"run record.py for {unrecorded}"
    manual = (FOLDER.parents[2] / "docs/how-to/from-slurm.md").read_text(encoding="utf-8")
    accepted = re.search(r"BEGIN GENERATED slurm: options(.*)- Always refused", manual, re.DOTALL).group(1)
    used = re.findall(r"--[a-z-]+", " ".join(case.script for case in cases))
    expect(set(re.findall(r"(?<!submit )--[a-z][a-z-]+", accepted)) - set(used), set())


def main():
    os.environ.update(PATH="/usr/bin:/usr/sbin", LC_ALL="C.UTF-8")
    answers = read_answers()
    check_table(answers)
    cases = {place: [case for case in read_cases(sys.argv[3:]) if place in case.places]
             for place in sys.argv[2].split(",")}
    with ArrayGrid(len(NODES) + 1) as grid:
        if not grid.shares_folders():
            print("1..0 # SKIP the hosts cannot share a folder")
            return
        print(f"1..{sum(map(len, cases.values()))}")
        for node in NODES:
            grid.on(node, grid.infinity, "host", "set", "--slots", str(N_SLOTS))
        grid.await_agreement()
        for place in filter(cases.get, cases):
            grid.use_folder(place)
            run(grid, cases[place], place)
            for number, case in enumerate(cases[place]):
                check(grid, number, case, place, answers)
        grid.await_settled()


if __name__ == "__main__":
    main()
