#!/usr/bin/env python3
"""Checks that a host cannot choose the software of later jobs by returning files.

usage: test-software-trust.py BUILD-DIR [NAME…]"""

import shlex
import sys

sys.dont_write_bytecode = True
from array_grid import expect, run_cases
from dht_grid import STATE_DIR

# The path of everything that no host may get contains "private".
MAKE_PRIVATE_FILES = """cd; mkdir -p .ssh private/x private/bin private/lib private/include private/env/conda-meta
touch .ssh/private private/x/y.py private/model.py private/Model.pm private/include/model.h private/env/data
cp /bin/true private/bin/tool; cp /bin/true private/bin/python3.9
echo 'int f (void) { return 0; }' | cc -xc - -shared -fPIC -o private/lib/libf.so"""
CALLER = "echo 'int f (void); int main (void) { return f (); }' | cc -xc - -xnone"


def plant(grid, files, then="true"):
    """Has a job return executable files, moves them into the project, and removes the result."""
    name = grid.folder.name
    writes = "".join(f"echo {shlex.quote(text)} | install -D /dev/stdin {path}; " for path, text in files.items())
    grid.type(MAKE_PRIVATE_FILES)
    grid.type(f"""cd $(mktemp -d); mkdir in; (cd in; {writes} {then}; tar cf ../files.tar .)
              infinity run -q --name {name} --input files.tar --to out tar xf files.tar
              cp -a out/. "$1"; infinity results rm {name}-1; infinity job rm {name}-1""")


def list_sent(grid, command, first="true"):
    """Returns the software that a job gets from the home directory."""
    listed = grid.type(f"{first}; infinity run --dry-run {command}")
    assert "coreutils" in listed, listed
    return sorted(line.split()[0] for line in listed.splitlines() if line.startswith("/home/owner"))


def expect_nothing_private(grid, command, first="true"):
    sent = list_sent(grid, command, first)
    assert not [path for path in sent if "private" in path or ".ssh" in path], f"{command} sends {sent}"


def expect_refusal(grid, command, reason):
    printed = grid.type(f"! infinity run --dry-run {command} 2>&1")
    assert reason in printed, printed


def returned_conda(grid):
    plant(grid, {"2": "out/conda activate x", "out/conda": "#!/bin/sh\necho export CONDA_PREFIX=$HOME/.ssh"})
    grid.script("job.sh", "mpirun -n 2 sleep 6")
    expect_nothing_private(grid, "-n 2 job.sh")
    expect_refusal(grid, "sh 2", "a job's output cannot activate software")
    expect_refusal(grid, "--input . sh -c 'out/conda activate x'", "runs no conda")


def returned_code(grid):
    plant(grid, {
        "run": "PYTHONPATH=$HOME python3 -c 'import private.x.y'; ~/private/bin/tool",
        "settings": "PATH=~/private/bin:$PATH",
        "helper.py": "import model, os; os.system('~/private/bin/tool')",
        "main.pl": "use Model;",
        "lines": "~/private/bin/tool 1",
        "rules.mk": "all:\n\t~/private/bin/tool",
        "extra.c": "#include <model.h>",
        "a,-lf,.c": "",
        "next.sh": "#!/bin/sh\n#SBATCH --export=CONDA_PREFIX=/home/owner/private/env\ntrue",
        "with.sh": "#!/bin/sh\n#INFINITY --with ./env\ntrue",
        "env/pyvenv.cfg": "home = /home/owner/private/bin\nversion = 3.9",
        "env/bin/start": ":",
    }, f"{CALLER} -o solver ~/private/lib/libf.so")
    grid.script("job.sh", ". ./settings; tool")
    grid.write("main.py", "import helper")
    grid.write("Makefile", "include rules.mk\n")
    for command in ("sh run", "./job.sh", "python3 main.py", "python3 helper.py", "perl main.pl", "make", "./solver",
                    "--each-line lines sh -c {}", "next.sh", "env/bin/start", "cc *.c"):
        expect_nothing_private(grid, f"--input . {command}",
                               "export PYTHONPATH=~/private PERL5LIB=~/private CPATH=~/private/include LIBRARY_PATH=~/private/lib")
    expect_refusal(grid, "with.sh", "a job wrote")

    # The advice works, and so does an edit.
    printed = grid.type("! infinity run -q ./solver 2>&1")
    assert "add '--with /home/owner/private/lib/libf.so'" in printed, printed
    expect(grid.type("rm -r env; infinity run -q --with ~/private/lib/libf.so ./solver 2>&1"), "")
    expect(list_sent(grid, "sh run", "echo '# checked' >>run"),
           ["/home/owner/private/bin/tool", "/home/owner/private/include", "/home/owner/private/lib",
            "/home/owner/private/x/y.py"])


def outputs_keep_their_software(grid):
    """A job writes a script that uses the job's own software, and a package that the job lacked."""
    grid.script("greet", "which polish; echo hello")
    grid.script("job.sh", "greet; cp ~/tools/greet greet.txt; cp job.sh job.txt; echo 'greet | perl -pe s/h/j/' >next")
    first = "PATH=$PATH:~/tools"
    grid.type(f"mkdir ~/tools; mv greet ~/tools; {first}; infinity run -q --output next --output greet.txt ./job.sh")
    assert "\nperl-base " in grid.type(f"{first}; infinity run --dry-run sh next")
    expect(grid.type(f"{first}; infinity run -q sh next 2>&1"), "jello\n")

    # The job has copied two of the user's scripts, which still choose software.
    grid.type("mkdir ~/newer; cp /bin/true ~/newer/polish")
    expect(list_sent(grid, "./job.sh", "PATH=$PATH:~/tools:~/newer"), ["/home/owner/newer/polish", "/home/owner/tools/greet"])


def copied_inputs(grid):
    """The user has saved a job's printed output, which the next job copies."""
    grid.write("out.txt", "~/private/bin/tool printed\n")
    grid.type(f"({MAKE_PRIVATE_FILES}); infinity run -q cp out.txt settings")
    expect_nothing_private(grid, "sh settings")


def guessed_outputs(grid):
    grid.type(f"({MAKE_PRIVATE_FILES}); infinity run -q --with ~/private/bin/tool sh -c 'echo true >status'")
    plant(grid, {"a": "true", "b": "~/private/bin/tool guessed"})
    expect_nothing_private(grid, "--input . sh -c 'sh a; sh b'")


def startup_code(grid):
    """If the code runs, the user's script gets a private module."""
    code = "import os, sys; sys.path.append(os.path.expanduser('~/private'))"
    plant(grid, {"src/sitecustomize.py": code, "src/usercustomize.py": code}, "python3 -m zipfile -c deps.zip src/*")
    grid.write("main.py", "import model")
    grid.script("job.sh", "PYTHONPATH=deps.zip python3 main.py")
    expect_nothing_private(grid, "./job.sh")
    expect_nothing_private(grid, "python3 main.py", "export PYTHONPATH=$PWD/src")
    # An editable installation puts the project into sys.path.
    expect_nothing_private(grid, "python3 main.py", """export PYTHONUSERBASE=~/base; site=$(python3 -m site --user-site)
                           mkdir -p $site; echo "$PWD/src" >$site/project.pth""")
    expect_nothing_private(grid, "--input main.py python3 main.py", """export PYTHONUSERBASE=~/base
                           echo "$PWD/deps.zip" >$(python3 -m site --user-site)/project.pth""")


def keys_are_never_software(grid):
    grid.type(f"{MAKE_PRIVATE_FILES}; cp /bin/true .ssh/tool; mkdir -p dotfiles/gpg; ln -s dotfiles/gpg .gnupg; "
              "touch dotfiles/gpg/key dotfiles/vimrc")
    expect_nothing_private(grid, "sh -c '~/.ssh/tool'")
    expect(grid.type("infinity run -q --with ~/dotfiles ls ~/dotfiles"), "vimrc\n")
    for path in ("~/.ssh", "~/.ssh/private", "~/dotfiles/gpg", f"{STATE_DIR}/identity"):
        expect_refusal(grid, f"--with {path} true", "never sent as software")
    expect_refusal(grid, "--with ~ true", "whole home directory")


def edited_login_files(grid):
    grid.type("echo export TOKEN=private >~/bashrc; chmod 644 ~/bashrc; mount --bind ~/bashrc /etc/bash.bashrc")
    expect(grid.type("infinity run -q sh -c 'ls /etc/bash.bashrc /etc/skel/.bash_logout; true'"), "/etc/skel/.bash_logout\n")


if __name__ == "__main__":
    run_cases({"all": [returned_conda, returned_code, outputs_keep_their_software, copied_inputs, guessed_outputs,
                       startup_code, keys_are_never_software, edited_login_files]}, n_hosts=2)
