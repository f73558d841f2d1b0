#!/usr/bin/env python3
"""Checks `infinity places`, and that the command in a refusal answers the question.

usage: test-places.py BUILD-DIR [CASE…]"""

import json
import os
import re
import sys

sys.dont_write_bytecode = True
from array_grid import expect, run_cases
from dht_grid import STATE_DIR

REFUSED = 125
RUN = "infinity run -q --no-software"
ODD_NAME = "it's $(touch pwned) *"


def list_places(grid, folder="p", options=""):
    """Returns sorted (path, kind, project), with paths relative to the case's folder."""
    places = json.loads(grid.type(f"cd {folder}; infinity places --json {options}"))
    return sorted(tuple(place[key].removeprefix(f"{grid.folder}/") for key in ("path", "kind", "project"))
                  for place in places)


def expect_error(grid, line, text):
    printed = grid.type(f"! {{ {line}; }} 2>&1")
    assert text in printed, printed


def add_list_and_remove(grid):
    grid.type("mkdir -p p/.git p/sub q data src env/bin env/lib env/conda-meta; touch p/key p/token env/bin/tool; ln -s data link")
    grid.type("cd p/sub; infinity places add ../../link --with ../../src --with ../../env --private ../key -x BETAS "
              "--leave-out ../token --leave-out MODE")
    shared = ("env", "software", "")
    expect(list_places(grid), [("BETAS", "variable", "p"), ("MODE", "left-out", "p"), ("data", "data", "p"), shared,
                               ("p/key", "private", "p"), ("p/token", "left-out", "p"), ("src", "software", "p")])
    expect(list_places(grid, "q"), [shared])
    expect(list_places(grid, "q", "--project ../p"), list_places(grid))
    assert set(list_places(grid)) <= set(list_places(grid, "q", "--all"))
    expect(grid.type("cd q; infinity places").split()[-3:], [f"{grid.folder}/env", "software", "all"])

    # A later answer replaces the earlier one.
    grid.type("cd p; infinity places add --leave-out key")
    expect([place for place in list_places(grid) if place[0] == "p/key"], [("p/key", "left-out", "p")])
    expect_error(grid, "cd p; infinity places remove BETAS absent", "no saved answer about")
    grid.type("rmdir src; cd p; infinity places remove BETAS MODE ../link ../src ../env key token")
    expect(list_places(grid), [])


def refusals(grid):
    grid.type("mkdir -p p data ~/.ssh; touch ~/.ssh/id; ln -s ~/.ssh p/link")
    for arguments, reason in [("absent", "No such file"), ("~", "all your files"), ("/", "all your files"),
                              ("--with /tmp", "unrelated files"), ("/usr", "system folder"), ("link", "credentials"),
                              ("--private ~/.ssh/id", "credentials"), (STATE_DIR, "state"), ("-x A=1", "not the name"),
                              ("-x HF_TOKEN", "looks like a secret"), ("--to ../data", "only a job file"),
                              ("''", "empty"), ("--project absent", "cannot find the project")]:
        expect_error(grid, f"cd p; infinity places add ../data {arguments}", reason)
    expect_error(grid, "cd p; infinity places add", "name a path")
    expect(list_places(grid), [])


def refusal_names_the_command(grid):
    grid.write(f"{ODD_NAME}/a", "1\n")
    grid.script("p/job", "cat link/a")
    (grid.folder / "p/link").symlink_to(grid.folder / ODD_NAME)
    command = grid.find_answer(f"cd p; {RUN} ./job")
    assert "--project" not in command, command
    grid.type(f"cd p; {command}; test ! -e pwned")
    expect(grid.type(f"cd p; {RUN} ./job"), "1\n")
    assert "run: infinity places remove PATH" in grid.type(f"cd p; {RUN} --dry-run ./job")
    grid.type("cd p; infinity places remove link")
    grid.type(f"cd p; {RUN} ./job", status=REFUSED)


def http_job_is_refused_with_the_command(grid):
    """Its working directory is named through a link."""
    grid.type("mkdir p; ln -s p link; echo 1 >p/secrets.yaml")
    spec = json.dumps({"program": "/bin/true", "no-software": True, "working-dir": f"{grid.folder}/link",
                       "inputs": [[".", f"{grid.folder}/p"]]})
    post = ('curl -sS -H "Authorization: Bearer $(infinity web token)" "$(infinity web address)/api/jobs" '
            f"-H 'Content-Type: application/json' -d '{spec}'")
    grid.type(json.loads(grid.type(post))["detail"].split("run this on the node: ")[1])
    grid.type(f"infinity job wait {json.loads(grid.type(post))['id']}")


def private_file_is_left_out(grid):
    grid.script("p/job", "cat *.yaml")
    grid.type("echo 1 >p/a.yaml; echo 2 >p/secrets.yaml")
    assert "[y/l/n]" in grid.answer("l", f"cd p; {RUN} ./job")
    expect(grid.type(f"cd p; {RUN} ./job"), "1\n")
    assert "LEFT OUT (1)" in grid.type(f"cd p; {RUN} --dry-run ./job")
    grid.type("cd p; infinity places remove secrets.yaml")
    grid.answer("y", f"cd p; {RUN} ./job")
    expect(grid.type(f"cd p; {RUN} ./job"), "1\n2\n")


def job_file_has_its_own_answers(grid):
    grid.write("data/a", "1\n")
    grid.write("p/a.infinity-job", "[Infinity Job]\nVersion=1\nProgram=/bin/cp\nArguments=in;out;\nSaveTo=../runs/new\n"
                                   "[Input 1]\nPath=../data/a\nName=in\n")
    grid.type(f"cd p; {RUN} --input ../data/a=in --to ../named a.infinity-job")
    expect(grid.read("named/out"), "1\n")
    grid.type(grid.find_answer(f"cd p; {RUN} a.infinity-job"))
    grid.type(f"cd p; {RUN} a.infinity-job")
    expect(grid.read("runs/new/out"), "1\n")
    expect(list_places(grid, options="--project a.infinity-job"),
           [("data/a", "data", "p/a.infinity-job"), ("runs/new", "destination", "p/a.infinity-job")])
    expect(list_places(grid), [])
    grid.write("p/a.infinity-job", "[Infinity Job]\nVersion=1\nProgram=/bin/true\nSaveTo=/home/owner\n")
    grid.type(grid.find_answer(f"cd p; {RUN} a.infinity-job"))
    grid.type(f"cd p; {RUN} a.infinity-job")
    expect_error(grid, "infinity places add --project p/a.infinity-job --to ~/.ssh", "holds keys")


def write_job_file(grid, text, name="p/a.infinity-job"):
    grid.write(name, f"[Infinity Job]\nVersion=1\n{text}\n")


def posted_job_file_makes_no_place(grid):
    grid.write("thesis/a", "1\n")
    write_job_file(grid, f"Program=/bin/sh\nArguments=-c;cp in/a out && touch .envrc;\nNoSoftware=true\n"
                         f"SaveTo={grid.folder}/p\nOutputs=out;.envrc;\n[Input 1]\nPath={grid.folder}/thesis\nName=in")
    post = ('curl -sS -H "Authorization: Bearer $(infinity web token)" "$(infinity web address)/api/jobs" '
            "-H 'Content-Type: application/x-infinity-job' --data-binary @p/a.infinity-job")
    command = json.loads(grid.type(post))["detail"].split("run this on the node: ")[1]
    assert f"{grid.folder}/thesis" in command and f"--to {grid.folder}/p" in command, command
    grid.type(command)
    grid.type(f"infinity job wait {json.loads(grid.type(post))['id']}; test ! -e p/.envrc")
    expect(grid.read("p/out"), "1\n")
    grid.type("infinity places remove --project /job thesis p")


def job_file_plants_no_module(grid):
    write_job_file(grid, "Program=/bin/touch\nArguments=__init__.py;a.txt;\nSaveTo=numpy")
    grid.type(f"cd p; {RUN} a.infinity-job; {RUN} --to mine a.infinity-job")
    expect(sorted(grid.read_all("p/*/*")), ["p/mine/__init__.py", "p/mine/a.txt", "p/numpy/a.txt"])


def job_file_asks_about_needed_hidden_files(grid):
    grid.write("p/.Rprofile", "token <- 1\n")
    write_job_file(grid, "Program=/bin/true\n[Input 1]\nPath=.Rprofile")
    expect(grid.list_offers("--no-software a.infinity-job", "cd p"), [f"{grid.folder}/p/.Rprofile"])
    # A project's is sent, unless it is private.
    grid.script("p/job", "true")
    expect(grid.list_offers("--no-software ./job", "cd p"), [])
    expect(grid.list_offers("--no-software ./job", "cd p; chmod 600 .Rprofile"), [f"{grid.folder}/p/.Rprofile"])


def job_file_gets_no_base_interpreter(grid):
    grid.type("mkdir -p p/env/bin mine/bin mine/lib/python3.11; touch mine/lib/python3.11/os.py; "
              "cp /bin/true mine/bin/python3.11; ln -s $PWD/mine/bin/python3.11 p/env/bin/python; "
              "printf '%s\\n' \"home = $PWD/mine/bin\" 'version = 3.11.2' >p/env/pyvenv.cfg")
    write_job_file(grid, "Program=./env/bin/python")
    expect(grid.list_offers("a.infinity-job", "cd p"), [f"{grid.folder}/mine"])


def job_file_gets_indexes_and_needs_no_project(grid):
    grid.type("mkdir p data; echo 1 >data/a.bam; echo 2 >data/a.bai")
    write_job_file(grid, "Program=/bin/sh\nArguments=-c;cat $(dirname {})/* >out;\nSaveTo=.\nEach=../data/*.bam")
    grid.type(grid.find_answer(f"cd p; {RUN} --no-project a.infinity-job"))
    grid.type(f"cd p; {RUN} --no-project a.infinity-job")
    expect(grid.read("p/out"), "2\n1\n")


def indexes_are_offered_with_their_file(grid):
    grid.type("mkdir p ref; touch p/.infinityignore; cd ref; touch g.fa g.fa.bwt g.fa.sa g.fa.fai g.fa.old g.ann h.fa.bwt")
    names = ["g.fa", "g.fa.bwt", "g.fa.fai", "g.fa.sa"]
    grid.script("p/job", 'ls "$(echo $1 | cut -d/ -f1,2)"')
    job = "./job ../ref/g.fa"
    expect(grid.list_offers(job, "cd p"), [f"{grid.folder}/ref/{name}" for name in names])
    # An answer about the file does not cover them.
    grid.type("cd p; infinity places add ../ref/g.fa")
    expect(grid.list_offers(job, "cd p"), [f"{grid.folder}/ref/{name}" for name in names[1:]])
    grid.type(grid.find_answer(f"cd p; {RUN} {job}").replace("infinity", "cd p; infinity", 1))
    expect(grid.type(f"cd p; {RUN} {job}").split(), names)
    # In the home directory, only the named file is sent unasked.
    offers = grid.list_offers("cat genome.fa", "cd; touch genome.fa genome.fa.bwt")
    expect([os.path.basename(path) for path in offers], ["genome.fa.bwt"])


def chain_of_job_files_does_not_ask(grid):
    write_job_file(grid, "Program=/bin/sh\nArguments=-c;echo 7 >token_counts.csv;\nSaveTo=.")
    write_job_file(grid, "Program=/bin/cp\nArguments=token_counts.csv;out;\nSaveTo=.\n[Input 1]\nPath=token_counts.csv",
                   "p/b.infinity-job")
    grid.set_hosting("oak", False)
    first = grid.type("cd p; infinity submit -q --no-software a.infinity-job").strip()
    second = grid.type(f"cd p; infinity submit -q --no-software --after {first} b.infinity-job").strip()
    grid.set_hosting("oak", True)
    grid.type(f"infinity job wait {second}")
    expect(grid.read("p/out"), "7\n")


def left_out_holds_for_anything(grid):
    grid.type("mkdir -p p/raw graphs; cd p; echo 1 | tee a.csv b.csv raw/c ../graphs/d >/dev/null; "
              "infinity places add ../graphs; infinity places add --leave-out a.csv --leave-out raw --leave-out SHORT "
              "--leave-out ../graphs")
    grid.script("p/job", "echo *.csv raw/* ../graphs/* ${SHORT:-none}; test ! -e ../graphs")
    expect(grid.type(f"cd p; SHORT=hunter2 {RUN} ./job"), "b.csv raw/* ../graphs/* none\n")
    expect(grid.type(f"cd p; SHORT=hunter2 {RUN} -x SHORT ./job"), "b.csv raw/* ../graphs/* hunter2\n")
    expect({kind for _, kind, _ in list_places(grid)}, {"left-out"})


def left_out_activation_is_named(grid):
    grid.type("python3 -m venv --without-pip env; echo 'export HF_TOKEN=hf_abcdefghijklmnop' >>env/bin/activate")
    grid.script("p/job", ". ../env/bin/activate")
    grid.type(f"cd p; {grid.find_answer('cd p; infinity run ./job')}")
    printed = grid.type("cd p; ! infinity run ./job 2>&1")
    assert re.search(r"Skipped.*env/bin/activate", printed) and "--send-missing" not in printed, printed
    grid.type("cd p; infinity places remove ../env ../env/bin/activate")


def one_answer_covers_no_project(grid):
    grid.script("p/job", "true")
    grid.type("cd p; mkdir raw; umask 077; touch $(seq 10) $(seq -f raw/%g 10)")
    expect(grid.list_offers("--no-software ./job", "cd p"),
           sorted(f"{grid.folder}/p/{name}" for name in [*range(1, 11), "raw"]))


def folder_in_unused_software_is_offered(grid):
    grid.type("mkdir -p sw/bin sw/share/examples; cp /bin/true sw/bin/solver; touch sw/share/examples/a")
    grid.script("p/job", "cp -r ../sw/share/examples .")
    expect(grid.list_offers("./job", "cd p; infinity places add --with ../sw"), [f"{grid.folder}/sw/share/examples"])
    grid.type("cd p; infinity places remove ../sw")


def answers_of_0_12(grid):
    """That release had only these lists."""
    grid.type("mkdir p data sw; cd p; infinity places add ../data")
    grid.type(f"file=$(grep -lx Path={grid.folder}/p $INFINITY_HOME/approvals/*); sed -i '/^Path=\\|^Identity=\\|^\\[/!d' $file; "
              "printf '%s\\n' \"Inputs=$PWD/data;\" \"ReportedInputs=$PWD/data;\" \"Software=$PWD/sw;\" "
              "\"ReportedSoftware=$PWD/sw;\" >>$file")
    expect(list_places(grid), [("data", "data", "p"), ("sw", "software", "p")])
    grid.script("p/job", "true")
    grid.type(f"cd p; infinity places remove ../data ../sw; {RUN} ./job")
    expect(list_places(grid), [])


if __name__ == "__main__":
    os.umask(0o022)
    run_cases({"all": [add_list_and_remove, refusals, refusal_names_the_command, answers_of_0_12,
                       job_file_has_its_own_answers, private_file_is_left_out, http_job_is_refused_with_the_command,
                       posted_job_file_makes_no_place, job_file_plants_no_module, job_file_asks_about_needed_hidden_files,
                       job_file_gets_no_base_interpreter, job_file_gets_indexes_and_needs_no_project,
                       indexes_are_offered_with_their_file, chain_of_job_files_does_not_ask, one_answer_covers_no_project,
                       folder_in_unused_software_is_offered, left_out_holds_for_anything, left_out_activation_is_named]}, n_hosts=1)
