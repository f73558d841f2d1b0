#!/usr/bin/python3
"""Tests what a host can write on the submitter, and what it can bill. The jobs do the host's writing."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "bench"))
from array_grid import await_value, expect, run_cases
from dht_grid import STATE_DIR

RUN = "infinity run -q"
SUBMIT = "infinity submit -q"


def list_files(grid):
    return grid.type("find . -type f -printf '%P\\n' | LC_ALL=C sort").split()


def other_projects_are_closed(grid):
    grid.type("mkdir -p other/venv/bin portable/bin")
    grid.script("hello", "for f in other/venv/bin/ls other/new/x portable/bin/infinity-sandbox new/deep/$1 $1; do\n"
                         "mkdir -p $(dirname $f); cp /bin/true $f; done")
    assert "other/venv/bin/ls" in grid.type(f"HOME=$PWD {RUN} --no-project ./hello a 2>&1")
    grid.type(f"infinity results rm hello-1; HOME=$PWD {RUN} --no-project ./hello b")
    expect(list_files(grid), ["a", "b", "hello", "new/deep/a", "new/deep/b"])
    # The user's own folder has replaced the job's.
    grid.type(f"mkdir own; rm -r a b new; mv own new; HOME=$PWD {RUN} --no-project ./hello c")
    grid.type("infinity results hello-3 --to . other/new")
    expect(list_files(grid), ["c", "hello", "other/new/x"])


def sent_folders_are_open(grid):
    grid.type("mkdir -p empty a/b a/skipped; touch a/b/in; echo skipped >.infinityignore")
    grid.script("fill", "mkdir a/skipped; for d in empty a a/b a/skipped; do echo 1 >$d/x; done")
    grid.type(f"{RUN} ./fill")
    expect(sorted(grid.read_all("**/x")), ["a/b/x", "a/x", "empty/x"])


def outputs_as_inputs_open_nothing(grid):
    grid.write("other/config", "known\n")
    grid.script("imitate", "mkdir other; echo known >other/config")
    grid.script("attack", "mkdir other && echo evil | tee other/config other/x")
    first = grid.type(f"{SUBMIT} --no-project ./imitate").strip()
    grid.type(f"infinity job wait $({SUBMIT} --no-project --dependency afterany:{first} ./attack)")
    expect(grid.read_all("other/*"), {"other/config": "known\n"})


def folders_keep_their_kind(grid):
    grid.script("plant", 'for f; do mkdir -p $(dirname $f); echo $f >$f; done; echo "#!/bin/sh" >2')
    grid.type(f"{RUN} ./plant jobs.db a.infinity-job pyvenv.cfg conda-meta/history a/HEAD a/refs/x a/config b/HEAD c/refs/x d/HEAD d/commondir")
    grid.type(f"{RUN} ./plant b/refs/x b/config c/HEAD")
    expect(list_files(grid), ["b/HEAD", "c/refs/x", "plant"])
    expect(grid.type("ls b"), "HEAD\n")


def software_folders_are_closed(grid):
    grid.type("mkdir -p env/conda-meta env/lib tools; cp /bin/true tools/solver")
    grid.type(f"{RUN} --input env --input tools/solver --to . sh -c 'echo 1 | tee env/lib/x tools/ls; echo \\#! FIELDS >HILLS'")
    expect(list_files(grid), ["HILLS", "tools/solver"])


def workflow_tools_get_no_code(grid):
    grid.write("main.nf", "")
    grid.script("plant", "for f; do install -D /bin/true $(echo $f | tr _ .); done")
    grid.type(f"{RUN} --workflow ./plant _snakemake/conda/0/bin/sort _snakemake/iocache/latest_pkl _snakemake/log/1 "
              "_nextflow/config profiles/default/config_yaml a/b/default/config_yaml lib/A_groovy bin/sort")
    expect(list_files(grid), [".snakemake/log/1", "a/b/default/config.yaml", "bin/sort", "main.nf", "plant"])
    grid.type("test ! -x bin/sort")


def guessed_files_are_not_replaced(grid):
    """The first checkpoint or attempt has a copy of a file that was not sent."""
    grid.type("echo known >own; echo own >.infinityignore")
    grid.script("guess", "case $1 in 1) echo known | tee own >seen;; 2) sleep 1h 2; echo evil >own;; esac")
    grid.type(f"{SUBMIT} --array 1-2%1 ./guess {{}}")
    await_value((grid.folder / "seen").exists, True)
    grid.finish("guess-1", status=125)
    expect(grid.read("own"), "known\n")
    grid.script("again", "echo known >own; exit 1")
    grid.type(f"{SUBMIT} ./again; infinity job wait again-1", status=1)
    grid.script("again", "echo evil >own")
    grid.type("infinity job retry again-1; infinity job wait again-1", status=125)
    expect(grid.read("own"), "known\n")


def changing_types_block_no_merge(grid):
    """The signal that releases a task says whether x becomes a file or a folder."""
    def is_merged(number):
        for task in grid.held():
            grid.type(f"kill -{number} {task.pid} || true", task.host)
        return (grid.folder / f"seen{number}").exists()

    grid.script("flip", "sleep 1h 0; n=$(($? - 128)); rm -rf x; touch seen$n; sleep 0.5\n"
                        "if [ $n = 14 ]; then mkdir x; else echo $n >x; fi")
    grid.type(f"{SUBMIT} --array 1-500%1 ./flip")
    for number in 13, 14, 15:
        await_value(lambda: is_merged(number), True)
    grid.type(f"infinity job cancel flip-1; grep -rx 15 --include x {STATE_DIR}/results/flip-1")
    grid.await_held(0)


def outputs_name_no_hidden_folder(grid):
    grid.write("a.csv", "1\n")
    grid.script("job", "for d in one two; do mkdir .$d; echo 1 >.$d/x; done; d=one; echo .$d/ >>a.csv; d=two; echo 1 >\"b .$d .csv\"")
    for _ in range(2):
        grid.type(f"{RUN} sh -c 'exec ./job' *.csv")
    expect(sorted(path.name for path in grid.folder.iterdir()), ["a.csv", "b .two .csv", "job"])


def quiet_run_names_its_outputs(grid):
    expect(grid.type(f"cd /; {RUN} --name quiet sh -c 'echo 1 >new' 2>&1"),
           "Output files are in ~/infinity/results/quiet-1\n")
    expect(grid.type(f"{RUN} true 2>&1; {RUN} touch new 2>&1; test -e new"), "")


def cost_comes_from_the_ledger(grid):
    """The job store loses its last changes, as in a power failure."""
    grid.type(f"{SUBMIT} --name cost --retries 0 sh -c 'sleep 1h 0; true'")
    grid.await_held(1)
    await_value(lambda: grid.query("job show cost-1")["spent"] > 0, True)
    grid.type(f"infinity daemon stop; cp {STATE_DIR}/jobs.db* .; infinity daemon start")
    grid.finish("cost-1")
    grid.type(f"infinity daemon stop; rm {STATE_DIR}/jobs.db*; cp jobs.db* {STATE_DIR}; infinity daemon start")
    job = grid.query("job show cost-1")
    expect([-row["amount"] for row in grid.query("credits history") if row["name"] == "cost-1"], [job["spent"]])
    expect([host["spent"] for host in job["host-spent"]], [job["spent"]])
    grid.type("infinity job cancel cost-1 || true")


def overbilling_host_is_avoided(grid):
    build = pathlib.Path(grid.infinity).parents[1]
    grid.type(f"infinity daemon stop; touch /tmp/overbill; INFINITY_LIBEXEC_DIR='{build}/grid' "
              f"setsid '{build}/tests/system/grid-faulty-host' >/tmp/node.log 2>&1 &", "ash")
    await_value(lambda: grid.type(f"{RUN} --host ash echo up || true"), "up\n")
    printed = grid.type(f"infinity job wait -q $({SUBMIT} --time-limit 1m --array 1-8 sleep 0.5) 2>&1")
    assert "Warning: ash billed" in printed and "elm" not in printed, printed
    grid.type("infinity daemon stop; infinity daemon start")
    await_value(lambda: grid.type("infinity credits audit | awk '/overbilled/ { print $1 }'"), "ash\n")
    await_value(lambda: "has overbilled you" in grid.type(f"{RUN} --exclude elm true 2>&1", status=125), True)
    grid.type(f"{RUN} --name later --array 1-8 sleep 0.2; {RUN} --host ash true")
    expect(grid.query("job show later-1")["hosts"], ["elm"])


if __name__ == "__main__":
    run_cases({"outputs": [other_projects_are_closed, sent_folders_are_open, outputs_as_inputs_open_nothing,
                           folders_keep_their_kind, software_folders_are_closed, outputs_name_no_hidden_folder,
                           workflow_tools_get_no_code, guessed_files_are_not_replaced,
                           quiet_run_names_its_outputs],
               "merges": [changing_types_block_no_merge],
               "bills": [overbilling_host_is_avoided, cost_comes_from_the_ledger]}, n_hosts=3)
