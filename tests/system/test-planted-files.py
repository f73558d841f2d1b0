#!/usr/bin/env python3
"""Checks that the files which a dishonest host returns give it no power over later jobs.

usage: test-planted-files.py BUILD-DIR [CASE…]"""

import os
import sys

sys.dont_write_bytecode = True
from array_grid import expect, run_cases

REFUSED = 125
RUN = "infinity run -q --no-software"
SUBMIT = "infinity submit --parsable --no-software"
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


def deleted_argument(grid):
    """The shell's "*" matches a name with several words, and the file is gone when the job is read again."""
    make_project(grid)
    write_private(grid, "id_rsa")
    grid.write(".npmrc", "SECRET\n")
    grid.script("job", f"{LIST} >seen; exit 1")
    as_host(grid, "mkdir out; touch 'out/a .npmrc id_rsa b'")
    grid.type(f"gate=$({SUBMIT} --host oak /bin/true); first=$({SUBMIT} -d afterany:$gate /bin/sh -c 'rm out/*')\n"
              f"{SUBMIT} --name second --after $first ./job out/*; infinity job cancel $gate\n"
              "infinity job wait second-1", status=1)
    expect(grid.type("ls out; cat seen"), "")
    grid.type("infinity job retry second-1; infinity job wait second-1", status=1)
    expect(grid.read("seen"), "")
    grid.type(f"{SUBMIT} --name own -d afterany:second-1 ./job 'a .npmrc'; infinity job wait own-1", status=1)
    expect(grid.read("seen"), ".npmrc\n")


def argument_with_a_placeholder(grid):
    make_project(grid)
    write_private(grid, "id_rsa")
    grid.script("job", f"{LIST} >seen")
    as_host(grid, "mkdir out; touch 'out/{} id_rsa'")
    expect(grid.type(f"{RUN} --array 1-1 ./job out/*; cat seen"), "")


def link_through_a_deleted_folder(grid):
    """The link would lead to a file that no job got, once its folder has become a link too."""
    make_project(grid)
    grid.write("data/x", "")
    write_private(grid, "data/token")
    as_host(grid, "mkdir d; echo 1 >d/token; ln -s d/token answer")
    as_host(grid, "rm -r d")
    as_host(grid, "ln -s data d; ln -s data other")
    expect(grid.type("test -L answer; test -e other/x; cat answer 2>&- || true"), "")
    # Likewise if the user has created the folder.
    grid.type("mkdir out")
    as_host(grid, "echo 1 >out/token; ln -s out/token second")
    grid.type("rm -r out")
    as_host(grid, "ln -s data out")
    expect(grid.type("test -L second; cat second 2>&- || true"), "")


def link_through_a_deleted_file(grid):
    """Likewise, by way of a link to a file that becomes a folder, and of the copy of a conflict."""
    make_project(grid)
    grid.write("data/x", "")
    write_private(grid, "own")
    write_private(grid, "data/token")
    for code in ("mkdir -p d/a; echo 1 >d/a/token; ln -s d/a/token answer", "rm -r d", "echo 1 >f; ln -s f d", "rm f",
                 "mkdir f; ln -s ../data f/a"):
        as_host(grid, code)
    expect(grid.type("test -L answer; test -e f/a/x; cat answer 2>&- || true"), "")
    for code in ("mkdir own.beside-3; echo 1 >own.beside-3/token; ln -s own.beside-3/token other",
                 "rm -r own.beside-3", "ln -s data own"):
        grid.type(f"echo '{code}' | {RUN} --name beside /bin/sh || true")
    expect(grid.type("test -L other; test -L own.beside-3.2; cat other 2>&- || true"), "")


def link_in_a_renamed_project(grid):
    """Likewise if no job has written to the folder under its present name, or if it was a link."""
    grid.type("mkdir -p old/data; touch old/data/x; echo out >old/.infinityignore")
    write_private(grid, "old/data/token")
    as_host(grid, "mkdir -p d/a e out; touch d/a/token e/token; ln -s ../d/a/token out/first\n"
                  "ln -s e latest; ln -s latest/token second", folder="old")
    grid.type("rm -r old/d old/latest; mv old new")
    as_host(grid, "mkdir d; ln -s ../data d/a; ln -s data latest; ln -s data other", folder="new")
    expect(grid.type("cd new; test -L out/first; test -L second; test -e other/x; cat out/first second 2>&- || true"), "")


def second_run_restores_its_links(grid):
    make_project(grid)
    code = "mkdir -p out/run; echo 1 >out/run/r; ln -sfn run out/latest; ln -sfn out/latest/r top"
    as_host(grid, code)
    grid.type("rm -r out")
    as_host(grid, code)
    expect(grid.type("cat top"), "1\n")


def absolute_link_as_input(grid):
    """A link into another folder arrives with an absolute target. A job without that folder redirects it."""
    grid.type("mkdir -p p/conf data; touch p/.infinityignore p/conf/x data/x")
    write_private(grid, "p/conf/token")
    as_host(grid, "mkdir e; echo 1 >e/token; ln -s e latest; ln -s ../p/latest/token ../data/answer", "-i ../data", "p")
    expect(grid.type(f"cd p; {RUN} --no-project -i ../data/answer=n /bin/cat n"), "1\n")
    grid.type("rm p/latest")
    as_host(grid, "ln -s conf latest", folder="p")
    for options in "", "--no-project":
        expect_message(grid, f"cd p; {RUN} {options} -i ../data/answer /bin/true",
                       f"links to '{grid.folder}/p/conf/token", REFUSED)
    # The user's own link is followed.
    expect(grid.type(f"cd p; ln -s $PWD/conf/token ../data/own; {RUN} -i ../data/own /bin/sh -c 'cat ../data/o*'"),
           "SECRET\n")


def path_through_a_returned_link(grid):
    """The link is in a folder that only the earlier job got."""
    grid.type("mkdir -p p data/conf; touch p/.infinityignore data/conf/x")
    write_private(grid, "data/conf/token")
    grid.script("data/conf/tool", "echo SECRET")
    grid.type("chmod 700 data/conf/tool; ln -s $PWD/data/best/token own; ln -s $PWD/data/conf mine")
    as_host(grid, "ln -s conf ../data/best", "-i ../data", "p")
    token = "../data/best/token"
    for arguments in (f"/bin/cat {token}", "--each '../data/best/t*' /bin/cat", f"--each-line {token} /bin/echo",
                      f"-i {token}=n /bin/cat n", "-i ../own=n /bin/cat n", "../data/best/tool"):
        expect_message(grid, f"cd p; {RUN} {arguments}", "data/", REFUSED)
    expect_message(grid, f"cd p; infinity run --with {token} /bin/true", "links to", REFUSED)
    expect(grid.type(f"cd p; {RUN} -i ../data/best/x /bin/true; {RUN} /bin/cat ../mine/token"), "SECRET\n")


def linked_folder_has_no_private_files(grid):
    make_project(grid)
    grid.write("data/x", "")
    grid.write("runs/1/x", "")
    write_private(grid, "runs/1/own")
    write_private(grid, "data/token")
    as_host(grid, "ln -s ../data runs/2")
    expect(grid.type(f"{RUN} --each 'runs/*' ./list {{}} | sort -u"), "runs/1/own\n")
    expect(grid.type(f"{RUN} --each 'runs/*' ./list {{}} runs/* | sort -u"), "runs/1/own\n")
    expect(grid.type(f"{RUN} --input . --input runs/2 ./list runs/2"), "")
    expect_message(grid, "infinity run --no-software ./list runs/2", "Skipped data/token, which the job names")
    expect_message(grid, "infinity run --with ./runs/2 ./list", f"links to '{grid.folder}/data", REFUSED)


def linked_input_is_no_software(grid):
    """Software is sent with the hidden files that an input is sent without."""
    grid.type("mkdir -p p data/conf data/runs; touch p/.infinityignore data/conf/x data/conf/.npmrc data/runs/x")
    as_host(grid, "ln -s ../data/conf best; ln -s ../conf ../data/runs/best", "--input ../data", folder="p")
    for link in "./best", "../data/runs/best":
        expect_message(grid, f"cd p; infinity run --input ../data --with {link} /bin/true",
                       f"links to '{grid.folder}/data/conf", REFUSED)
    # Likewise in a folder that only an earlier job got, unless the link is the user's own.
    grid.type("mkdir data/conf/lib; ln -s runs data/own")
    as_host(grid, "ln -s conf ../data/best", "--input ../data", folder="p")
    preview = "cd p; infinity run --dry-run"
    for link in "../data/best", "../data/best/lib":
        expect_message(grid, f"{preview} --with {link} /bin/true", f"links to '{grid.folder}/data/conf", REFUSED)
    grid.type(f"{preview} --with ../data/own --with ../data/best --with ../data/conf /bin/true")


def list_behind_a_link(grid):
    make_project(grid)
    grid.type("echo SECRET >ignored; echo 1 >own; ln -s own mine")
    as_host(grid, "mkdir out; echo 1 >out/ignored; ln -s ignored out/lines")
    grid.type("mv out/lines .")
    for options in "", "--no-project":
        expect_message(grid, f"{RUN} {options} --each-line lines /bin/echo", "links to a path that is not sent", REFUSED)
    grid.type(f"{RUN} --each-line mine /bin/echo; {RUN} --input ignored --each-line lines /bin/echo")


def program_links_to_a_private_script(grid):
    """The mode of a job's script says whether the user's umask hides all files."""
    make_project(grid)
    write_private(grid, "id_rsa")
    grid.type("cp list own; yes '#' | head -40000 >>own; chmod 700 own")
    as_host(grid, "ln -s own solver")
    expect(grid.type(f"{RUN} ./solver"), "")
    expect(grid.type(f"{RUN} ./own"), "id_rsa\n")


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


def moved_link_as_input(grid):
    grid.type("mkdir p Private; touch p/.infinityignore; echo SECRET >Private/a")
    as_host(grid, "mkdir out Private; touch Private/a; ln -s ../Private/a out/fit; ln -s ../Private out/cache", folder="p")
    grid.type("cd p; mv out/* .; ln -s Private latest")
    for arguments in "--no-project -i fit", "--no-project -i cache/a", "-i . -i cache=data", "--no-project --with ./cache":
        expect_message(grid, f"cd p; infinity run {arguments} /bin/true", f"links to '{grid.folder}/Private", REFUSED)
    expect(grid.type(f"cd p; {RUN} --no-project -i fit -i ../Private/a -i latest /bin/sh -c 'cat f?t l*/a'"), "SECRET\n")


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
    """Software is sent with the files that an input folder is sent without."""
    make_project(grid)
    grid.type("mkdir -p ~/other/model; cd ~/other/model; touch __init__.py key ignored; chmod 600 key;"
              "echo ignored >../.infinityignore")
    grid.script("next", "PYTHONPATH=~/other python3 -c 'import model'")
    shown = grid.answer("n", "infinity run ./next", status=REFUSED)
    assert "~/other  software that the job uses, also private files: 4 files" in shown, shown


def question_has_short_reasons(grid):
    """The name of a link could otherwise push the paths off the screen, and imitate other lines."""
    grid.type("mkdir p Private; touch p/.infinityignore Private/a; cp /bin/true p/job")
    deep = "/".join([" " * 200] * 3)
    as_host(grid, f"mkdir -p 'out/{deep}' Private; touch Private/a; ln -s ../../../../Private 'out/{deep}/x'", folder="p")
    shown = grid.answer("n", f"cd p; mv out/* .; {RUN} ./job", status=REFUSED)
    line, = [line for line in shown.splitlines() if "linked from" in line]
    assert len(line) < len(str(grid.folder)) + 150, line


if __name__ == "__main__":
    os.umask(0o022)
    run_cases({"all": [deleted_argument, argument_with_a_placeholder, link_through_a_deleted_folder, list_behind_a_link,
                       link_through_a_deleted_file, link_in_a_renamed_project, second_run_restores_its_links,
                       absolute_link_as_input, path_through_a_returned_link, linked_folder_has_no_private_files,
                       linked_input_is_no_software, program_links_to_a_private_script, directives_write_no_environment,
                       directives_name_no_code, moved_link_as_input, folder_names_in_a_pattern,
                       directives_choose_no_destination, directives_rename_onto_no_file,
                       directives_name_no_general_folder,
                       question_counts_all_software, question_has_short_reasons]}, n_hosts=2)
