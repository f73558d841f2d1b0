#!/usr/bin/env python3
"""Checks what a dependent job reads when it is released.

usage: test-dependent-jobs.py BUILD-DIR [CASE…]"""

import contextlib
import json
import re
import sys

sys.dont_write_bytecode = True
from array_grid import await_value, expect, run_cases
from dht_grid import STATE_DIR

FAILED = 125
SUBMIT = "infinity submit --parsable --no-software"


def submit(grid, arguments):
    """Returns the new job's name."""
    return json.loads(grid.type(f"infinity submit --json --no-software {arguments}"))["name"]


def shell(grid, code, options=""):
    return submit(grid, f"{options} /bin/sh -c '{code}'")


def wait(grid, job, status=0):
    return grid.type(f"infinity job wait {job} 2>&1", status=status)


def show(grid, job):
    return grid.query(f"job show {job}")


def await_refusal(grid, job, text):
    wait(grid, job, FAILED)
    reason = show(grid, job)["reason"]
    assert text in reason, reason
    return reason


def follow_advice(grid, job, text):
    reason = await_refusal(grid, job, text)
    grid.type(re.search('"(infinity results .*)"', reason)[1])
    grid.type(re.search("'(infinity job retry .*?)'", grid.type(f"infinity job show {job}"))[1])


@contextlib.contextmanager
def gate(grid):
    """Yields an option that holds jobs until the block ends."""
    job = submit(grid, "--host oak /bin/true")
    yield f"-d afterany:{job}"
    grid.type(f"infinity job cancel {job}")


def generated_tasks(grid):
    grid.type("mkdir parts; echo stale >parts/0")
    with gate(grid) as held:
        split = shell(grid, "for i in 1 2 3; do echo $i >parts/$i; done; seq 5 >list", held)
        printed = grid.type(f"infinity submit --no-software --name each --after {split} --each 'parts/[1-9]' "
                            "/bin/cp {} out{/} 2>&1")
        assert "a task for each file or line" in printed, printed
        stale = submit(grid, f"--after {split} --each 'parts/*' /bin/cat")
        lines = submit(grid, f"--after {split} --each-line list --array 4-5 /bin/touch line{{}}")
        empty = submit(grid, f"--after {split} --each 'none*' /bin/cat")
        expect((show(grid, "each-1")["array"]["tasks"], grid.tasks("each-1", "state")), (0, []))
        assert "none yet" in grid.type("infinity job show each-1")
        assert "per task." in grid.type(f"infinity submit --no-software --dry-run {held} --each 'x*' ./later 2>&1")
        grid.type("infinity daemon stop; infinity daemon start")
    for job in "each-1", stale, lines:
        wait(grid, job)
    expect(grid.type("cat out?; ls line?"), "1\n2\n3\nline4\nline5\n")
    expect(show(grid, stale)["array"]["tasks"], 4)
    assert show(grid, stale)["worst-case"] > show(grid, "each-1")["worst-case"] > 0

    await_refusal(grid, empty, "no file matches 'none*'")
    grid.type(f"touch none; infinity job retry {empty}")
    wait(grid, empty)
    expect(grid.type(f"infinity run -q --no-software --after {split} --each 'parts/[12]' /bin/cat"), "1\n2\n")


def explicit_limit(grid):
    with gate(grid) as held:
        spec = json.dumps({"program": "/bin/cat", "no-software": True, "working-dir": str(grid.folder), "each": "in*",
                           "after": [held.split()[1]], "max-cost-ucredits": 1234567})
        reply = grid.type('curl -sSf -H "Authorization: Bearer $(infinity web token)" "$(infinity web address)/api/jobs" '
                          f"-H 'Content-Type: application/json' -d '{spec}'")
        job = json.loads(reply)["name"]
        grid.type("touch in1 in2")
    await_value(lambda: show(grid, job)["array"]["tasks"], 2)
    expect(show(grid, job)["worst-case"], 1234567)
    grid.type(f"infinity job cancel {job}")


def build_and_run(grid, program, output):
    grid.type(f"cp {program} source")
    with gate(grid) as held:
        build = shell(grid, "cat source >new; chmod +x new; mv new solver", f"{held} --input .")
        solver = json.loads(grid.type(f"infinity submit --json --after {build} ./solver a/b"))["name"]
    wait(grid, solver)
    expect(grid.type(f"infinity job log {solver}").strip(), output)


def build_then_run(grid):
    build_and_run(grid, "/bin/basename", "b")


def build_then_run_twice(grid):
    build_and_run(grid, "/bin/basename", "b")
    build_and_run(grid, "/bin/dirname", "a")


def own_program_is_not_run_stale(grid):
    grid.type("cp /bin/basename solver; cp /bin/dirname source")
    build = shell(grid, "cat source >solver", "--input .")
    wait(grid, build)
    later = submit(grid, f"--after {build} ./solver a/b")
    follow_advice(grid, later, "withheld or not delivered")
    wait(grid, later)
    expect(grid.type(f"infinity job log {later}").split()[-1], "a")


def future_input(grid):
    grid.type("mkdir one two")
    with gate(grid) as held:
        first = grid.type(f"cd one; {SUBMIT} {held} /bin/sh -c 'echo 1 >made'").strip()
        later = grid.type(f"cd two; {SUBMIT} --after {first} --input ../one/made /bin/cp ../one/made seen").strip()
    wait(grid, later)
    expect(grid.read("two/seen"), "1\n")


def inputs_are_not_copied_early(grid):
    grid.type("head -c 300007 /dev/urandom >data")
    with gate(grid) as held:
        job = submit(grid, f"{held} /bin/cp data copy")
        expect(grid.type(f"find {STATE_DIR} -size 300007c || true"), "")
        grid.write("data", "new\n")
    wait(grid, job)
    expect(grid.read("copy"), "new\n")


def saved_script(grid):
    """Only the saved script names the program, which the job gets as software."""
    with gate(grid) as held:
        jobs = []
        for name, word in ("job.sh", "first"), ("job.sh", "second"), ("gone.sh", "third"):
            grid.script(name, f'#SBATCH -o /dev/null\necho "$0" | rev | rev >{word}')
            jobs.append(grid.type(f"infinity submit --parsable {held} {name}").strip())
        grid.script("job.sh", "#SBATCH -o /dev/null\nexit 1")
        grid.type(f"rm gone.sh; infinity job cancel {jobs[0]}; infinity job retry {jobs[0]}; infinity daemon stop; infinity daemon start")
    for job in jobs:
        wait(grid, job)
        expect(show(grid, job)["attempt"], 1)
    expect(grid.type("cat first second third").split(), [f"{grid.folder}/{name}.sh" for name in ("job", "job", "gone")])
    expect(grid.type("tail -1 job.sh; test ! -e gone.sh; find /tmp -maxdepth 1 -name 'infinity-script-*'"), "exit 1\n")


def withheld_outputs(grid):
    with gate(grid) as held:
        first = shell(grid, 'echo "echo made" >"a b.sh"', held)
        later = shell(grid, 'sh a?b.sh >seen', f"--after {first}")
        anyway = shell(grid, "test ! -e a?b.sh", f"-d afterany:{first}")
        harmless = shell(grid, "touch $HOME/x /scratch/x; for i in $(seq 120); do touch .h$i; done", held)
        unaffected = shell(grid, "true", f"--after {harmless}")
        crowded = shell(grid, "for i in $(seq 120); do touch .c$i; done; touch z.sh", held)
        blocked = shell(grid, "true", f"--after {crowded}")
    wait(grid, unaffected)
    wait(grid, anyway)
    assert "does not get the outputs" in grid.type(f"infinity job log {anyway} 2>&1")
    await_refusal(grid, blocked, "z.sh")
    follow_advice(grid, later, "withheld or not delivered")
    wait(grid, later)
    expect(grid.read("seen"), "made\n")


def withheld_outputs_in_hidden_folders(grid):
    grid.type("mkdir -p p/.git p/.work .data; touch .data/x")
    for folder, output in ("p/.work", "made.sh"), ("p", "../.data/made.sh"):
        start = f"cd {folder}; {SUBMIT} -i {grid.folder}/p -i {grid.folder}/.data"
        first = grid.type(f"{start} /bin/touch {output}").strip()
        await_refusal(grid, grid.type(f"{start} --after {first} /bin/true").strip(), "withheld or not delivered")


def outputs_elsewhere(grid):
    grid.write("p/answer", "stale\n")
    first = grid.type(f"cd p; {SUBMIT} --to ../apart /bin/sh -c 'echo new >answer' answer").strip()
    wait(grid, first)
    wait(grid, grid.type(f"cd p; {SUBMIT} --after {first} --input ../apart /bin/cat ../apart/answer").strip())
    later = grid.type(f"cd p; {SUBMIT} --after {first} /bin/cp answer seen").strip()
    follow_advice(grid, later, "not in a folder that this job gets")
    wait(grid, later)
    expect(grid.read("p/seen"), "new\n")


def outputs_nowhere(grid):
    grid.write("make.infinity-job",
               "[Infinity Job]\nVersion=1\nProgram=/bin/sh\nArguments=-c;echo 1 >made\nNoSoftware=true\n")
    first = submit(grid, "make.infinity-job")
    later = submit(grid, f"--after {first} /bin/cp made seen")
    follow_advice(grid, later, "not in a folder that this job gets")
    wait(grid, later)


def ignored_table(grid):
    grid.write("table", "head\n")
    wait(grid, first := shell(grid, "echo 1 >>table", "--input ."))
    grid.write(".infinityignore", "table\n")
    wait(grid, shell(grid, "test ! -e table", f"--after {first}"))


def replaced_project(grid):
    grid.write("p/data", "mine\n")
    with gate(grid) as held:
        job = grid.type(f"cd p; {SUBMIT} {held} /bin/cp data seen").strip()
        grid.type("mv p moved; mkdir p; echo other >p/data")
    wait(grid, job, FAILED)
    expect(show(grid, job).get("started-unix", 0), 0)
    expect(grid.read_all("*/seen"), {})


def output_beside_an_input(grid):
    """The first job gets only one file of the folder, so its output there stays in the result."""
    grid.type("mkdir p data; echo new >data/raw")
    first = grid.type(f"cd p; {SUBMIT} --name prepare -i ../data/raw /bin/cp ../data/raw ../data/clean").strip()
    wait(grid, first)
    grid.type("echo old >data/clean")
    grid.type(f"cd p; {SUBMIT} --name stale -d afterok:{first} -i ../data/clean /bin/cp ../data/clean seen")
    await_refusal(grid, "stale-1", "stayed in its result")
    grid.type(f"cp {STATE_DIR}/results/prepare-1/outside-workdir$PWD/data/clean data; infinity job retry stale-1")
    wait(grid, "stale-1")
    expect(grid.read("p/seen"), "new\n")


if __name__ == "__main__":
    run_cases({"all": [generated_tasks, explicit_limit, build_then_run, own_program_is_not_run_stale, future_input,
                       inputs_are_not_copied_early, saved_script, withheld_outputs, withheld_outputs_in_hidden_folders,
                       outputs_elsewhere, outputs_nowhere,
                       ignored_table, build_then_run_twice, replaced_project, output_beside_an_input]}, n_hosts=2)
