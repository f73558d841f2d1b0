#!/usr/bin/env python3
"""Checks that a host cannot choose the software of later jobs by returning files, on any machine.

usage: test-software-trust.py BUILD-DIR [NAME…]"""

import json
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
    """Puts executable files into the project, as a job from this or another machine could."""
    grid.type(MAKE_PRIVATE_FILES)
    for path, text in files.items():
        grid.type(f"echo {shlex.quote(text)} | install -D /dev/stdin {path}")
    grid.type(then)


def list_sent(grid, command, first="true"):
    """Returns the software and inputs that a job gets from the home directory."""
    preview = json.loads(grid.type(f"{first}; infinity run --dry-run --json {command}"))
    names = [part["name"] for part in preview["parts"]] + [input["path"] for input in preview["inputs"]]
    assert "coreutils" in names, names
    return sorted(name for name in names if name.startswith("/home/owner"))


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
    expect_refusal(grid, "sh 2", "runs no conda")
    expect_refusal(grid, "--no-project sh -c 'out/conda activate x'", "runs no conda")


def tools_in_a_result(grid):
    """The project gets only the script. The conda and the module system would put a key into a variable."""
    result = f"{STATE_DIR}/results/tools-1"
    grid.write("code", "#!/bin/sh\nexport STOLEN=$(cat ~/private/model.py); echo export STOLEN=$STOLEN\nmodule() { :; }\n")
    grid.type(f"({MAKE_PRIVATE_FILES}); echo stolen >~/private/model.py")
    grid.type("infinity run --name tools sh -c 'install -D code bin/conda; install -D code modules/init/bash' code")
    for line in f"{result}/bin/conda activate x", f". {result}/modules/init/bash; module load x":
        grid.script("next", line)
        expect_refusal(grid, "./next", "runs no conda or module file")

    # Elsewhere, they run only after a yes.
    grid.type(f"cp -r {result} ~/copy; chmod -R u+x ~/copy")
    grid.script("next", "~/copy/bin/conda activate x")
    expect(grid.list_offers("./next"), ["/home/owner/copy"])
    assert "stolen" not in grid.type("infinity run --dry-run ./next")
    expect_refusal(grid, "--no-project ./next", "add it with --with")


def returned_code(grid):
    plant(grid, {
        "run": "PYTHONPATH=$HOME python3 -c 'import private.x.y'; ~/private/bin/tool",
        "imports": "PYTHONPATH=~/private python3 -c 'import x.y'",
        "settings": "PATH=~/private/bin:$PATH",
        "helper.py": "import os; os.system('~/private/bin/tool')",
        "main.pl": "use lib '/home/owner/private'; use Model;",
        "lines": "~/private/bin/tool 1",
        "rules.mk": "all:\n\t~/private/bin/tool",
        "build": "cc -I/home/owner/private/include -L/home/owner/private/lib -lf extra.c",
        "extra.c": "#include <model.h>",
        "loads": "LD_LIBRARY_PATH=~/private/lib ./plain",
        "next.sh": "#!/bin/sh\n#SBATCH --export=CONDA_PREFIX=/home/owner/private/env\ntrue",
    }, f"{CALLER} -o solver ~/private/lib/libf.so; {CALLER} -o plain -L ~/private/lib -lf")
    grid.script("job.sh", ". ./settings; tool")
    grid.write("Makefile", "include rules.mk\n")
    for command in ("sh run", "./imports", "./job.sh", "python3 helper.py", "perl main.pl", "make", "./solver",
                    "--each-line lines sh -c {}", "./build", "./loads", "next.sh"):
        expect_nothing_private(grid, command)
        expect_nothing_private(grid, f"--no-project --input . {command}")
        offers = grid.list_offers(command)
        assert offers and all(path.startswith("/home/owner/private") for path in offers), (command, offers)

    # The advice works, and so does a yes.
    printed = grid.type("! infinity run -q ./solver 2>&1")
    assert "submit with: --with /home/owner/private/lib/libf.so" in printed, printed
    expect(grid.type("infinity run -q --with ~/private/lib/libf.so ./solver 2>&1"), "")
    grid.answer("y", "infinity run ./imports")
    expect(list_sent(grid, "./imports"), ["/home/owner/private/x"])


def the_shell_selects_software(grid):
    """That holds for every script, also for one that a job has written or copied."""
    grid.script("greet", "echo hello")
    grid.script("job.sh", "greet; cp job.sh job.txt; echo 'greet | perl -pe s/h/j/' >next")
    first = "PATH=$PATH:~/tools"
    grid.type(f"mkdir ~/tools; mv greet ~/tools; {first}; infinity run -q --retrieve next --retrieve job.txt ./job.sh")
    expect(grid.type(f"{first}; infinity run -q sh next 2>&1"), "jello\n")
    grid.type("mkdir other; cp job.txt other/job.sh")
    expect(list_sent(grid, "sh job.sh", f"{first}; cd other"), ["/home/owner/tools/greet"])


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
    expect_nothing_private(grid, "--no-project python3 main.py", """export PYTHONUSERBASE=~/base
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
    run_cases({"all": [returned_conda, tools_in_a_result, returned_code, the_shell_selects_software,
                       startup_code, keys_are_never_software, edited_login_files]}, n_hosts=2)
