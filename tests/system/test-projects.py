#!/usr/bin/env python3
"""Checks which folder is a job's project, and that advice to use --input works.

usage: test-projects.py BUILD-DIR [CASE…]"""

import json
import os
import re
import sys

sys.dont_write_bytecode = True
from array_grid import expect, run_cases

RUN = "infinity run --no-software"


def expect_message(grid, line, text, status=0):
    printed = grid.type(f"{line} 2>&1", status=status)
    assert text in printed, printed
    return printed


def list_sent(grid, arguments, folder="."):
    return json.loads(grid.type(f"cd {folder}; {RUN} --dry-run --json {arguments}"))["files"]


def advice_works(grid):
    grid.type("mkdir p; echo 1 >data; cd p; echo 2 >own; touch .env key a.o; chmod 600 key; echo '*.o' >.infinityignore")
    grid.script("p/sim", 'set -e; cat own "$1" .en? ke? ?.o >/dev/null; cat own "$1" >out')
    printed = grid.type(f"cd p; {RUN} ./sim ../data 2>&1", status=1)
    unsent = re.search(r"'(.*)' is not sent.*--input", printed)[1]
    skipped = re.search(r"Skipped (.*) \(.*--input", printed)[1]
    assert f"ran without {skipped}. If it needs such a file, use --input" in printed, printed
    options = " ".join(f"--input {name}" for name in [unsent, *skipped.split(", ")])
    expect(grid.type(f"cd p; {RUN} {options} ./sim ../data; cat out; rm out"), "2\n1\n")

    expect_message(grid, f"cd p; {RUN} --each '.en*' ./sim", "name it with --input", status=125)
    expect(list_sent(grid, "--input .env --each '.en*' ./sim", "p"), [".env", "own", "sim"])
    grid.script("p/job", f"#SBATCH -o log\ncat own {grid.folder}/data")
    path = re.search(r"a script uses '(.*)', .*--input", grid.type("cd p; infinity run --dry-run job 2>&1"))[1]
    expect(grid.type(f"cd p; {RUN} --input '{path}' job >&2; cat log"), "2\n1\n")

    printed = grid.type(f"cd p; truncate -s 101M big; {RUN} /bin/cp own copy 2>&1", status=125)
    option = re.search("add (--input .*) to send", printed)[1]
    expect(grid.type(f"cd p; rm big; {RUN} {option} /bin/cp own copy; cat copy"), "2\n")

    grid.type("cd; mkdir dir; echo 3 >dir/a; echo 'cp $1/a made' >sim")
    expect_message(grid, f"cd; {RUN} --dry-run /bin/sh sim dir", "'dir' is not sent")
    expect(grid.type(f"cd; {RUN} --input dir /bin/sh sim dir; cat made"), "3\n")


def selections_and_markers(grid):
    grid.type("touch a b c")
    expect(list_sent(grid, "--input a cat b"), ["a", "b"])
    expect_message(grid, f"{RUN} /bin/true", "No input files are sent")
    for marker in ".git", ".infinityignore", "pyproject.toml", "pixi.toml", "Makefile":
        grid.write(marker, "")
        assert "c" in list_sent(grid, "true"), marker
        grid.type(f"rm {marker}")
    grid.type("chmod 600 a b")
    expect(list_sent(grid, "--input a sh b"), ["a", "b"])


def parent_as_input(grid):
    grid.type("mkdir empty; echo 1 >in")
    grid.type("cd empty; infinity submit --no-software --name first -i .. --array 1-2 /bin/cp ../in ../out{};"
              f"{RUN} --after first-1 -i .. -o sum /bin/sh -c 'cat ../out? >sum'")
    expect(grid.type("cat out2 empty/sum; infinity results first-1 --to again >&2; ls again"), "1\n1\n1\nout1\nout2\n")


def first_cd(grid):
    grid.type("mkdir s; echo 1 >.in; touch a b s/c; echo b >.infinityignore; echo c >s/.infinityignore")
    grid.script("s/job", "cd ..")
    expect(list_sent(grid, "./job", "s"), ["job"])
    grid.type("mkdir .git")
    for line in ("cd ..", 'cd "$(dirname "$0")/.." || exit', "cd $SLURM_SUBMIT_DIR; cd ..",
                 "cd `dirname $0`/..", 'pushd "${0%/*}/.."', 'cd "$(git rev-parse --show-toplevel)"',
                 'D="$(cd -- "$(dirname "${BASH_SOURCE[0]}")" && pwd)"\ncd "${ROOT:-$D/..}"'):
        grid.script("s/job", line)
        expect(list_sent(grid, "bash job", "s"), ["a", "s/job"])
    for line in "cd ../..", "cd build; cd ..", "cd $UNKNOWN/../..":
        grid.script("s/job", line)
        expect(list_sent(grid, "./job", "s"), ["job"])
    grid.script("s/job", "#SBATCH -o log\ncd ..; tee out <.in; echo cd .. >s/next")
    expect_message(grid, f"cd s; {RUN} -q -o out -o s/next job", f"The project folder is {grid.folder},")
    expect(grid.type("cat out s/log"), "1\n1\n")
    expect_message(grid, f"cd s; {RUN} /bin/sh next", "a job wrote", status=125)
    grid.type("mkdir -p ~/.git ~/x/s; echo 'cd ../' >~/x/s/job")
    expect(list_sent(grid, "sh job", "~/x/s"), ["job"])


def git_head(grid):
    loose, packed, detached = "a" * 40, "b" * 40, "c" * 64
    for name, text in {".git/HEAD": "ref: refs/heads/main", ".git/refs/heads/main": loose, ".git/config": "secret",
                       ".git/packed-refs": f"{'d' * 40} refs/heads/main\n{packed} refs/heads/c++",
                       ".git/worktrees/w/HEAD": "ref: refs/heads/c++", ".git/worktrees/w/commondir": "../..",
                       "w/.git": "gitdir: ../.git/worktrees/w", "d/.git/HEAD": detached, "a": ""}.items():
        grid.write(name, text + "\n")
    for folder, commit in (".", loose), ("w", packed), ("d", detached):
        job = json.loads(grid.type(f"cd {folder}; {RUN} --json /bin/true"))
        expect_message(grid, f"infinity job show {job['name']}", f"Git HEAD: {commit}\n")
        expect(json.loads(grid.type(f"cat '{job['result']}/manifest.json'"))["git-head"], commit)
    expect_message(grid, f"{RUN} -q --dry-run --input .git true", "whole history")
    expect({"a", ".git/HEAD", ".git/config"} & set(list_sent(grid, "--input .git true")), {"a", ".git/HEAD"})


if __name__ == "__main__":
    os.umask(0o022)
    run_cases({"all": [advice_works, selections_and_markers, parent_as_input, first_cd, git_head]}, n_hosts=2)
