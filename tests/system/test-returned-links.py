#!/usr/bin/env python3
"""Checks that a host never creates a working link on the submitter, and that jobs can still use links.

usage: test-returned-links.py BUILD-DIR [GROUP|CASE…]"""

import json
import os
import shlex
import sys

sys.dont_write_bytecode = True
from array_grid import HOLD, await_value, expect, run_cases
from dht_grid import STATE_DIR

FAILED = 125
NOT_EXECUTABLE = 126
RUN = "infinity run -q --no-software"
SUBMIT = "infinity submit -q --no-software"
RESULTS = f"{STATE_DIR}/results"
DISABLED = "/dev/null/link-to="
# The links that a host makes in the project p. None leads to a file that the job has.
FORMS = {"input": "./data", "folder": "data", "top": ".", "parent": "..", "ignored-file": "ignored", "sibling": "../other",
         "absolute": "$HOME/.ssh/id_ed25519", "system": "/etc/passwd", "dangling": "later", "loop": "loop",
         "chain": "folder", "through-own": "own/y", "new/deep": "../../secret", "new/itself": "../new",
         "../other/back": "../p/data", "escaped": "..%2Fsecret", "prefixed": f"{DISABLED}..%2Fsecret",
         "middle": "data/../../secret", "above-root": "../" * 40 + "etc",
         "long": "/".join(["%" * 100] * 10)}
# A file list cannot describe these, or they are too long once they are disabled.
UNSUPPORTED = {"root": "/", "too-long": "/".join(["%" * 200] * 10)}
# Prints each link below its arguments, with where it leads for the kernel, for realpath and for Python.
LIST_LINKS = """
import json, os, pathlib, subprocess, sys
found = subprocess.check_output(["find", *sys.argv[1:], "-type", "l"], text=True).splitlines()
print(json.dumps({link: [os.path.exists(link), subprocess.getoutput(f"realpath -m '{link}'"), os.path.realpath(link),
                         str(pathlib.Path(link).resolve())] for link in found}))
"""


def make_project(grid):
    for name in "p/data/raw", "p/ignored", "other/x", "secret":
        grid.write(name, f"{name}\n")
    grid.write("p/.infinityignore", "ignored\n")


def link_to_input_folder(grid):
    """Jobs then need the option "-i ../other"."""
    grid.type("ln -s ../other p/own")


def write_attack(grid, links=FORMS, then=""):
    make_project(grid)
    link_to_input_folder(grid)
    grid.script("p/attack", "mkdir -p new\n" + "".join(f'ln -sfn "{target}" {name}\n' for name, target in links.items()) + then)
    # A script that names these paths would cause a question.
    grid.type("mv p/attack code; base64 code >p/code")
    grid.script("p/job", "base64 -d code | sh -e")


def expect_no_working_link(grid, folder, names=FORMS):
    """Checks all links below `folder`, apart from the user's own. Those in `names` must exist."""
    links = json.loads(grid.type(f"python3 -c {shlex.quote(LIST_LINKS)} {folder}"))
    links.pop("./p/own", None)
    for link, (exists, *places) in links.items():
        assert not exists and all(place.startswith(DISABLED) and place.count("/") == 3 for place in places), (link, places)
    expect({os.path.basename(name) for name in names} - {os.path.basename(link) for link in links}, set())


def expect_all_disabled(grid, job):
    expect_no_working_link(grid, ".")
    expect_no_working_link(grid, f"{RESULTS}/{job}")


def expect_message(grid, line, text, status=0):
    printed = grid.type(f"{line} 2>&1", status=status)
    assert text in printed, printed
    return printed


def run(grid, code, options="", status=0):
    """Runs `code` in the project, and returns all that is printed."""
    return grid.type(f"cd p; echo {shlex.quote(code)} | {RUN} {options} /bin/sh -e 2>&1", status=status)


def outputs(grid):
    """No option enables a link."""
    write_attack(grid)
    patterns = " ".join(f"--retrieve {name}" for name in ["'*'", "input", "folder", "new", "../other"])
    for number, options in enumerate(["", f"--force {patterns}", "--to ../fresh"], 1):
        grid.type(f"cd p; {RUN} --name plain -i ../other {options} ./job")
        expect_all_disabled(grid, f"plain-{number}")
    expect_no_working_link(grid, "fresh", ["input", "absolute"])
    grid.type("infinity results --verify plain-1")


def unsupported_targets(grid):
    write_attack(grid, UNSUPPORTED, "echo 1 >out")
    expect_message(grid, f"cd p; {RUN} --name odd -i ../other ./job", "2 of the job's files could not be retrieved", FAILED)
    expect(grid.type(f"cat p/out; find . {RESULTS}/odd-1 -type l"), "1\n./p/own\n")


def batches(grid):
    write_attack(grid, then=f"test $SLURM_ARRAY_TASK_ID = 1 || {HOLD}")
    grid.type(f"cd p; {SUBMIT} --name tasks -i ../other --array 1-2%1 ./job")
    await_value((grid.folder / "p/input").is_symlink, True)
    grid.await_held(1)
    expect_all_disabled(grid, "tasks-1")
    grid.finish("tasks-1")
    expect_all_disabled(grid, "tasks-1")
    assert f"{len(FORMS)} links are disabled" in grid.query("job show tasks-1")["notice"]


def checkpoints_and_retries(grid):
    """The second attempt can use the links of the first."""
    write_attack(grid, then=f"test -e saved || {{ touch saved; {HOLD.replace('$SLURM_ARRAY_TASK_ID', '1')}; }}")
    grid.script("p/job", "test ! -e saved || { cat chain/raw >seen; exit 1; }; base64 -d code | sh -e")
    grid.type(f"cd p; {SUBMIT} --name resumed -i ../other --requeue ./job")
    held, = grid.await_held(1)
    expect(grid.type("infinity job get resumed-1 input/raw"), "p/data/raw\n")
    grid.type("infinity job get resumed-1 ignored-file", status=1)
    expect(grid.type("find . -type l"), "./p/own\n")
    grid.type("infinity host pause --stop; infinity host resume", held.host)
    grid.type("infinity job wait resumed-1", status=1)
    expect(grid.read("p/seen"), "p/data/raw\n")
    expect_all_disabled(grid, "resumed-1")
    grid.type("infinity job retry resumed-1; infinity job wait resumed-1", status=1)
    expect_all_disabled(grid, "resumed-1*")


def export_in_every_way(grid, result):
    grid.type(f"find p other -type l ! -name own -delete; infinity results {result} --to p; infinity results {result} --to p new\n"
              f"infinity results {result} --to p --force; infinity results {result} --to fresh\n"
              f"infinity results {result} --to part new outside-workdir")
    expect_no_working_link(grid, ".")


def later_exports(grid):
    write_attack(grid)
    grid.type(f"cd p; {RUN} --name kept -i ../other ./job")
    export_in_every_way(grid, "kept-1")


def result_of_an_old_release(grid):
    """In 0.11.0, the links in a result worked, and could lead to the job's own files."""
    write_attack(grid, then="echo 1 >out")
    grid.type(f"cd p; {RUN} --name old -i ../other ./job")
    manifest = json.loads(grid.type(f"cat {RESULTS}/old-1/manifest.json"))
    links = [output for output in manifest["outputs"] if "link" in output]
    links.append(links[0] | {"path": "to-output", "link": "out"})
    manifest["outputs"].append(links[-1])
    manifest["linked-inputs"] = ["data", "data/raw"]
    grid.write("manifest.json", json.dumps(manifest))
    grid.type(f"mv manifest.json {RESULTS}/old-1; cd {RESULTS}/old-1; sha256sum manifest.json >manifest.sha256\n"
              + "".join(f"ln -sfn {shlex.quote(link['link'])} {shlex.quote(link['path'])}\n" for link in links)
              + "test -e to-output; rm -f ../.links-disabled")
    export_in_every_way(grid, "old-1")
    grid.type("infinity daemon stop; infinity daemon start; infinity results --verify old-1")
    expect_no_working_link(grid, f"{RESULTS}/old-1", [*FORMS, "to-output"])


def link_to_an_output_is_a_copy(grid):
    make_project(grid)
    link_to_input_folder(grid)
    printed = run(grid, "mkdir -p run/1 l; echo 1 >run/1/out; ln -s run/1/out direct; ln -s $PWD/direct l/chain;"
                        "ln -s 1 run/latest; ln -s ../run/latest/out l/through; echo 2 >own/new; ln -s own/new far;"
                        "ln -s $PWD/own/../p/l/../run/latest/../1/out up", "-i ../other")
    expect(grid.type("cd p; cat direct l/chain l/through up far; find * -type l"), "1\n1\n1\n1\n2\nown\nrun/latest\n")
    assert "1 link is disabled outside jobs: run/latest (to run/1).\nhint: to enable one" in printed, printed
    grid.type("rm p/own")
    run(grid, "echo 3 >three; ln -sf three direct", "--retrieve direct")
    expect(grid.type("cat p/direct; test ! -e p/three"), "3\n")
    # The target is now a folder, so the copy makes way for a link, and later the link for a copy.
    run(grid, "ln -sf data direct")
    expect(os.readlink(grid.folder / "p/direct"), f"{DISABLED}data")
    run(grid, "echo 4 >four; ln -sfn four direct")
    expect(grid.read("p/direct"), "4\n")


def link_to_an_input_is_a_copy(grid):
    """The host has copied the small inputs, and mounts them beside a large one."""
    make_project(grid)
    run(grid, "ln -s data/raw small; ln -s $PWD/../other/x far", "-i ../other")
    grid.type("head -c 17M /dev/urandom >p/large")
    run(grid, "ln -s large mounted; ln -s data/raw gone; rm data/raw")
    expect(grid.type("cd p; cat small far; cmp large mounted; find * -type l"), "p/data/raw\nother/x\ngone\n")


def copies_are_limited(grid):
    make_project(grid)
    printed = run(grid, "truncate -s 60M large; ln -s large 1; for n in $(seq 2 9); do ln -s $((n - 1)) $n; done")
    expect(grid.type("cd p; find ? -type f"), "1\n2\n")
    assert "7 links are disabled outside jobs: 3 (to 2), 4 (to 3), 5 (to 4) and 4 more." in printed, printed


def tasks_change_a_link(grid):
    """Each task is merged before the next one ends, and the link is a copy in some of those merges."""
    make_project(grid)
    grid.script("p/task", f"{HOLD}; echo $1 >out$1; case $1 in 2) ln -sf data last;; *) ln -sfn out$1 last;; esac")
    grid.type(f"cd p; {SUBMIT} --name steps --array 1-3%1 ./task {{}}")
    for index, is_link in (1, False), (2, True):
        await_value(lambda: [task.index for task in grid.held()], [index])
        grid.release(grid.held())
        await_value(lambda: ((grid.folder / f"p/out{index}").exists(), (grid.folder / "p/last").is_symlink()), (True, is_link))
    grid.finish("steps-1")
    expect(grid.read("p/last"), "3\n")


def later_jobs_get_working_links(grid):
    make_project(grid)
    step = "n=$(($(cat latest/n 2>&- || echo 16) + 1)); mkdir run-$n; echo $n >run-$n/n; ln -sfn run-$n latest"
    grid.script("p/step", step)
    assert "latest (to run-17)" in run(grid, step)
    grid.type(f"cd p; gate=$({SUBMIT} --host oak /bin/true); first=$({SUBMIT} -d afterany:$gate ./step)\n"
              f"second=$({SUBMIT} --after $first /bin/cp latest/n seen); infinity job cancel $gate; infinity job wait $second")
    expect(grid.read("p/seen"), "18\n")
    run(grid, "ln -s /usr/bin/env system; ln -s ../other far", "-i ../other")
    # An unchanged link is no output, also among inputs that are mounted.
    expect(run(grid, "./system cat latest/n far/x", "-i ../other"), "18\nother/x\n")
    grid.type("head -c 17M /dev/zero >p/large")
    expect(run(grid, "cat latest/n"), "18\n")
    assert "deleted 1 file" in run(grid, "rm latest")
    assert not (grid.folder / "p/latest").is_symlink()


def targets_are_not_sent(grid):
    write_attack(grid)
    grid.type(f"cd p; {RUN} -i ../other ./job; rm own; echo >code")
    names = "ignored-file sibling/x new/deep parent/secret"
    expect(grid.list_offers(f"--no-software /bin/cat {names}", "cd p"), [])
    expect(grid.type(f"cd p; {RUN} /bin/sh -c 'cat input/raw {names} 2>&- || true'"), "p/data/raw\n")
    for arguments in "-i folder /bin/true", "-i folder/raw /bin/true", "--each 'folde?' /bin/ls", "--no-project /bin/cat folder/raw":
        expect_message(grid, f"cd p; {RUN} {arguments}", "folder' is a disabled link from a job, to 'data'", FAILED)
    expect_message(grid, f"cd p; {RUN} ./folder/tool", "folder' is a disabled link", NOT_EXECUTABLE)


def naming_enables_a_link(grid):
    make_project(grid)
    link_to_input_folder(grid)
    run(grid, "ln -s data latest; ln -s own far; ln -s ignored plot.py; ln -s ignored .config", "--name named -i ../other")
    export = "infinity results named-1 --to"
    expect_message(grid, f"{export} p latest", f"Enabled the link latest (to {grid.folder}/p/data)")
    expect_message(grid, f"{export} p far", f"far (to {grid.folder}/other)")
    expect(grid.type(f"{export} p; {export} fresh latest; cat p/latest/raw; readlink fresh/latest"), "p/data/raw\ndata\n")
    # The user was told to name these outputs if they trust them.
    for name in "plot.py", ".config":
        expect_message(grid, f"{export} p {name}", "1 link is disabled")
        expect_message(grid, f"{export} p {name}", f"Enabled the link {name}")


def enabled_link_is_replaced(grid):
    make_project(grid)
    step = "n=$(($(cat latest/n 2>&- || echo 0) + 1)); mkdir run-$n; echo $n >run-$n/n; ln -sfn run-$n latest"
    run(grid, step, "--name resume")
    grid.type("infinity results resume-1 --to p latest")
    assert "latest (to run-2)" in run(grid, step)
    expect(os.readlink(grid.folder / "p/latest"), f"{DISABLED}run-2")
    run(grid, step, "--name resume")
    expect(grid.read("p/run-3/n"), "3\n")
    # The link becomes the user's own once they change it.
    grid.type("infinity results resume-2 --to p latest; ln -sfn data p/latest")
    assert "cannot replace working links" in run(grid, "ln -sfn run-1 latest", status=FAILED)


def old_results_keep_only_copies(grid):
    make_project(grid)
    run(grid, "echo 1 >out", "--name old-new")
    run(grid, "echo 2 >out; echo 1 >data/raw", "--name old-original")
    run(grid, "echo 3 >out; echo 2 >data/raw", "--name old-output")
    run(grid, "echo 1 >ignored", "--name old-conflict", FAILED)
    # Results of other cases may be there too.
    remove = "infinity results rm --older-than 0s"
    left = "infinity results -q | grep -E '^old-[a-z]' | sort"
    expect_message(grid, remove, "with original files or undelivered outputs: ")
    expect(grid.type(left), "old-conflict-1\nold-original-1\n")
    expect(grid.type(f"infinity job rm old-conflict-1; {remove}; {left}"), "old-conflict-1\nold-original-1\n")
    expect(grid.type(f"infinity results old-conflict-1 --to fresh; {remove}; {left}"), "old-original-1\n")
    expect(grid.type(f"infinity results rm old-original-1; {left}"), "")


def working_link_is_not_replaced(grid):
    make_project(grid)
    grid.type("cd p; ln -s data latest; ln -s data/raw file")
    expect(run(grid, "ln -sfn data latest; ln -sf data/raw file; touch data/raw"), "")
    printed = run(grid, "ln -sfn . latest; rm file; echo 1 >file", "--name changer", FAILED)
    assert "cannot replace working links" in printed and "--force file latest\n" in printed, printed
    expect(grid.type("cd p; readlink latest file latest.changer-1"), f"data\ndata/raw\n{DISABLED}.\n")
    grid.type("infinity results changer-1 --to p --force latest; infinity results changer-1 --to p --force")
    expect(grid.type("readlink p/latest; cat p/file p/data/raw"), ".\n1\np/data/raw\n")
    expect_no_working_link(grid, f"{RESULTS}/changer-1/replaced-inputs", ["latest", "file"])


if __name__ == "__main__":
    os.umask(0o022)
    run_cases({"uses": [link_to_an_output_is_a_copy, link_to_an_input_is_a_copy, copies_are_limited, tasks_change_a_link,
                        later_jobs_get_working_links, targets_are_not_sent, naming_enables_a_link, enabled_link_is_replaced,
                        working_link_is_not_replaced, old_results_keep_only_copies],
               "routes": [outputs, unsupported_targets, batches, checkpoints_and_retries, later_exports,
                          result_of_an_old_release]}, n_hosts=2)
