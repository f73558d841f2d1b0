#!/usr/bin/env python3
"""Checks that the files which a dishonest host returns give it no power over later jobs.

usage: test-planted-files.py BUILD-DIR [CASE…]"""

import os
import re
import sys

sys.dont_write_bytecode = True
from array_grid import expect, run_cases

REFUSED = 125
RUN = "infinity run -q --no-software"
# Prints the files that a host can read.
LIST = "grep -Rl 'SECRE[T]' . | cut -c3-"


def as_host(grid, code, options="", folder="."):
    """Runs the host's code as a job. It is not among the inputs, so it names no file."""
    grid.type(f"cat >~/code <<'END'\n{code}\nEND\ncd {folder}; {RUN} {options} /bin/sh <~/code")


def make_project(grid):
    grid.write(".infinityignore", "ignored*\n")
    grid.script("list", LIST)


def write_private(grid, name):
    grid.write(name, "SECRET\n")
    (grid.folder / name).chmod(0o600)


def expect_message(grid, line, text, status=0):
    printed = grid.type(f"{line} 2>&1", status=status)
    assert text in printed, printed


def directives_write_no_environment(grid):
    """Infinity runs the Python of a project's environment."""
    make_project(grid)
    grid.type("python3 -m venv --without-pip venv")
    site = grid.type("echo venv/lib/*/site-packages").strip()
    before = grid.type("find venv | sort")
    grid.type("cp /bin/true tool")
    for directive, code in [("#SBATCH -o venv/bin/%j", "cp tool venv/bin/python3.1"),
                            (f"#INFINITY --retrieve {site}/a.pth", f"echo import os >{site}/a.pth")]:
        grid.script("next", f"{directive}\nmkdir -p venv/bin {site}; {code}")
        grid.type(f"{RUN} --name next ./next")
        expect(grid.type("find venv | sort"), before)
    grid.type(f"infinity results next-2 --to . {site}/a.pth; test -e {site}/a.pth")


def directives_name_no_code(grid):
    make_project(grid)
    for path in "conftest.py", "new/pyvenv.cfg", ".envrc":
        grid.script("next", f"#INFINITY --retrieve {path}\nmkdir -p new; touch {path}")
        expect_message(grid, f"{RUN} ./next", path)
        grid.type(f"test ! -e {path}; {RUN} --retrieve {path} ./next; test -e {path}")


def folder_names_in_a_pattern(grid):
    grid.type("mkdir p; touch p/.infinityignore; echo SECRET | tee a.csv >~/a.csv")
    for name, reason in ("~", "no file matches"), ("{..,a}", "in a parent folder"):
        as_host(grid, f"touch '{name}.txt'", folder="p")
        loop = f'cd p; for f in *.txt; do rm "$f"; {RUN} --each "${{f%.txt}}/*.csv" /bin/cat; done'
        expect_message(grid, loop, reason, REFUSED)
    expect(grid.type(f"cd p; {RUN} --each ~/'*.csv' /bin/cat; {RUN} --each '../*.csv' /bin/cat"), "SECRET\n" * 2)


def directives_choose_no_destination(grid):
    """This one would make a folder pass for an environment, which is sent with its private files."""
    make_project(grid)
    grid.script("next", "#INFINITY --to data/conda-meta\ntouch a")
    expect_message(grid, f"{RUN} ./next", "on the command line", REFUSED)
    grid.type(f"{RUN} --to out ./next; test -e out/a -a ! -e data")


def directives_rename_onto_no_file(grid):
    """An input under the name of a file that was not sent would let the host append to that."""
    make_project(grid)
    write_private(grid, "keys/id_rsa")
    grid.type("touch empty; mkdir folder; touch folder/a; echo mine >ignored")
    grid.script("next", f"#INFINITY --input keys=out\n{LIST}")
    expect_message(grid, f"{RUN} ./next out", "on the command line", REFUSED)
    for name, code in ("empty=ignored", "echo host >>ignored"), ("folder=.vscode", "echo {} >.vscode/tasks.json"):
        grid.script("next", f"#INFINITY --input {name}\n{code}")
        grid.type(f"{RUN} ./next || true")
        expect(grid.type("cat ignored; test ! -e .vscode"), "mine\n")
    grid.type("rm -r keys")
    grid.script("next", "#INFINITY --input empty=renamed --input empty=list\ntest -e renamed -a ! -s list")
    grid.type(f"{RUN} ./next")


def directives_name_no_general_folder(grid):
    grid.script("next", f"#INFINITY --input .\n{LIST}")
    grid.type("mkdir -p ~/Downloads; cp next ~/Downloads; echo SECRET | tee ~/Downloads/taxes >notes")
    expect_message(grid, f"cd ~/Downloads; {RUN} ./next", "on the command line", REFUSED)
    expect_message(grid, f"{RUN} --no-project ./next", "on the command line", REFUSED)
    grid.script("next", f"#INFINITY --no-project --input .\n{LIST}")
    expect(grid.type(f"{RUN} ./next"), "notes\n")


def question_counts_all_software(grid):
    """A search path leads to one package, which passes the same filter as an input."""
    make_project(grid)
    grid.type("mkdir -p ~/other/model; cd ~/other/model; touch __init__.py key ignored; chmod 600 key;"
              "echo ignored >../.infinityignore")
    grid.script("next", "PYTHONPATH=~/other python3 -c 'import model'")
    shown = grid.answer("n", "infinity run ./next", status=REFUSED)
    assert re.search(r"~/other/model +software that the job uses: 1 file.*\n\* ~/other/model/key +private", shown), shown


if __name__ == "__main__":
    os.umask(0o022)
    run_cases({"all": [directives_write_no_environment,
                       directives_name_no_code, folder_names_in_a_pattern,
                       directives_choose_no_destination, directives_rename_onto_no_file,
                       directives_name_no_general_folder, question_counts_all_software]}, n_hosts=2)
