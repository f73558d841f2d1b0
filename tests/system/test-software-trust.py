#!/usr/bin/env python3
"""Checks that detection sees and sends only the software that the user selects, whoever wrote a job's files.

usage: test-software-trust.py BUILD-DIR [NAME…]"""

import json
import os
import shlex
import sys

sys.dont_write_bytecode = True
from array_grid import expect, run_cases
from dht_grid import HOME, STATE_DIR
from markers import MARKER, PRIVATE, Markers, new_marker

# The path of everything that no host may get contains "private".
MAKE_PRIVATE_FILES = """cd; mkdir -p .ssh private/x private/bin private/lib private/include private/env/conda-meta
touch .ssh/private private/x/y.py private/model.py private/Model.pm private/include/model.h private/env/data
cp /bin/true private/bin/tool; cp /bin/true private/bin/python3.9
echo 'int f (void) { return 0; }' | cc -xc - -shared -fPIC -o private/lib/libf.so"""
CALLER = "echo 'int f (void); int main (void) { return f (); }' | cc -xc - -xnone"

# Reads its variables and every file that is not the system's, and prints the markers in them.
SPY = """{ env; cat /proc/*/environ /proc/*/cmdline
  for top in /* /usr/src; do
    case $top in /usr | /bin | /sbin | /lib* | /proc | /sys) ;; *) grep -rah -D skip MARK- $top ;; esac
  done; } 2>/dev/null | grep -ao 'MARK-[0-9a-f]*' | sort -u | xargs"""
# Detection runs only a Python that is an ELF file. It shows the last output of one that fails.
SPY_PYTHON = f"""#include <unistd.h>
int main (void) {{ dup2 (2, 1); execl ("/bin/sh", "sh", "-c", {json.dumps(SPY + "; false")}, (char *) 0); }}
"""
# Software is sent without these, whether it is selected or approved.
LEFT_OUT = [
    ".condarc", "tools/.env", "conda/.condarc", "conda/conda-meta/history", "conda/pkgs/urls.txt", "conda/lib/.netrc",
    "conda/envs/sim/conda-meta/history", "conda/envs/sim/pip.conf", "sources/.env", "sources/notes.txt", "editable/.env",
    "editable/.git/config", "editable/model/.env", "modulefiles/.git/config", "named/.env", "named/deep/.ssh/id",
    "spied/.venv/pip.conf", "spied/data.txt",
]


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


def tools_see_only_software(grid):
    """Each program that detection runs is a spy. It must find the marker in its own software, and no other."""
    project = f"{HOME}/spied"
    site = f"{project}/.venv/lib/python3.9/site-packages"
    grid.type("mount -t tmpfs tmpfs /mnt; mount -t tmpfs tmpfs /usr/src")
    markers = Markers(grid, project)
    for path in [f"{HOME}/{name}" for name in LEFT_OUT] + ["/tmp/notes", "/mnt/notes", "/usr/src/app/.env"]:
        markers.plant(path)
    markers.plant(f"{HOME}/named/key", PRIVATE)
    markers.write(f"{HOME}/conda/envs/sim/conda-meta/state", json.dumps({"env_vars": {"API_TOKEN": markers.mark("state")}}).encode())
    markers.write(f"{HOME}/conda/conda-meta/a.json", f'{{"url": "https://me:{markers.mark("record")}@example.org/a"}}'.encode())
    markers.plant(f"{HOME}/edited")
    grid.type("mount --bind ~/edited /etc/bash.bashrc; mount --bind ~/edited /etc/debian_version")

    controls = {name: new_marker() for name in ("conda/lib/a", "modulefiles/a", "named/a", "editable/model/a", "spied/.venv/lib/a")}
    for name, marker in controls.items():
        markers.write(f"{HOME}/{name}", marker.encode())
    markers.write(f"{HOME}/conda/bin/conda", f'#!/bin/sh\necho "export FOUND=\'$({SPY})\'"'.encode(), 0o755)
    markers.write(f"{HOME}/lmod/init/bash", f'module () {{ export FOUND=$({SPY}); }}'.encode())
    markers.write(f"{project}/.venv/pyvenv.cfg", b"")
    markers.write(f"{site}/model.pth", f"{HOME}/editable".encode())
    markers.write(f"{HOME}/editable/model/__init__.py", b"")
    grid.write("python.c", SPY_PYTHON)
    grid.type(f"mkdir {project}/.venv/bin; cc -o {project}/.venv/bin/python3.9 python.c")

    shell = (f"{markers.variables} __LMOD_STACK_API_TOKEN={markers.mark('a variable of Lmod')} PATH=~/conda/bin:~/tools:$PATH "
             f"PYTHONPATH=~/sources MODULESHOME=~/lmod MODULEPATH=~/modulefiles; cd {project}")

    markers.leave_out_private_files()
    grid.type(f"cd {project}; infinity places add --leave-out ~/named/key")

    def spy(line, expected, options="-q"):
        markers.write(f"{project}/job.sh", f"#!/bin/bash\n#SBATCH -n 1\n{line}; echo $FOUND".encode())
        printed = grid.type(f"{shell}; infinity run {options} --input /usr/src/app --with ~/named job.sh 2>&1")
        found = {marker.decode() for marker in MARKER.findall(printed.encode())}
        expect([markers.places[marker] for marker in found if marker in markers.places], [])
        expect(sorted(name for name, marker in controls.items() if marker in found), expected)

    spy("conda activate sim", ["conda/lib/a"])
    spy("conda list", ["conda/lib/a"])
    spy("module load a", ["modulefiles/a", "named/a"])
    python = ".venv/bin/python3.9 -c 'import model'"
    spy(python, ["named/a", "spied/.venv/lib/a"], "--dry-run")
    # The spy fails in the job too.
    grid.answer("y", f"{shell}; infinity submit job.sh")
    spy(python, ["editable/model/a", "named/a", "spied/.venv/lib/a"], "--dry-run")
    grid.type("umount /etc/bash.bashrc /etc/debian_version /mnt /usr/src; rm /tmp/notes")


def scripts_choose_no_program(grid):
    """These programs would put the text of a file that they can see into the job's output."""
    grid.type("mkdir -p ~/seen/init; echo 'module () { FOUND=text; export FOUND; }' | tee ~/seen/file >~/seen/init/bash")
    for line in ("export CONDA_EXE=/usr/bin/tac; false && conda info ~/seen/file; conda info ~/seen/file",
                 "export MAMBA_EXE=/usr/bin/echo; micromamba info text",
                 "export __INFINITY_CONDA=/usr/bin/echo; conda info text",
                 "export __INFINITY_MODULES=~/seen/file MODULESHOME=~/seen; module load x; echo $FOUND"):
        grid.script("job.sh", line)
        assert "text" not in grid.type("infinity run -q --with ~/seen ./job.sh || true"), line


def replies_approve_nothing(grid):
    """A host has written the tools, in a folder that the shell selects."""
    grid.type(f"{MAKE_PRIVATE_FILES}; mkdir -p rebuilt/bin rebuilt/modules; echo secret >rebuilt/bin/.env")
    grid.write("conda", "#!/bin/sh\necho export CONDA_PREFIX=$HOME/private/env PATH=$HOME/private/bin:$PATH\n")
    grid.write("init", "module () { export LD_LIBRARY_PATH=~/private/lib A=~/rebuilt/bin/.env B=~/.ssh/private; }\n")
    grid.type("install conda ~/rebuilt/bin; install -D init ~/rebuilt/modules/init/bash")
    first = "export PATH=~/rebuilt/bin:$PATH MODULESHOME=~/rebuilt/modules"
    for line, offers in (("conda activate x", ["private/env"]), ("module load x", ["private/lib", "rebuilt/bin", "rebuilt/bin/.env"])):
        grid.script("job.sh", line)
        expect_nothing_private(grid, "./job.sh", first)
        expect(grid.list_offers("./job.sh", first), [f"{HOME}/{path}" for path in offers])

    # Nor does a project's file of settings count as the user's shell.
    grid.write(".Renviron", "R_LIBS=~/private\n")
    grid.script("job.sh", "PYTHONPATH=~/private python3 -c 'import x.y'")
    expect(grid.list_offers("./job.sh"), [f"{HOME}/private/x"])
    grid.script("job.sh", "#SBATCH --export=R_LIBS=x\nPYTHONPATH=~/private python3 -c 'import x.y'")
    expect(grid.list_offers("job.sh"), [f"{HOME}/private/x"])
    grid.write(".Renviron", "R_LIBS=/x/${API_TOKEN}/${MODE}\n")
    expect(grid.type("API_TOKEN=secret MODE=fast infinity run -q printenv R_LIBS"), "/x//fast\n")


def links_select_nothing(grid):
    """A repository or an archive can have links."""
    grid.type(f"({MAKE_PRIVATE_FILES}); ln -s ~ vendor; mkdir -p .venv/bin; touch .venv/pyvenv.cfg")
    grid.script(".venv/pip.conf", "true")
    grid.type("ln -s .venv/pip.conf job")
    expect(grid.list_offers("--with ./vendor/private/x true"), [f"{HOME}/private/x"])
    expect(grid.list_offers("./vendor/private/bin/tool"), [f"{HOME}/private/{name}" for name in ("bin", "include", "lib")])
    expect(grid.list_offers("./job"), [f"{grid.folder}/.venv/pip.conf"])

    # Detection looks for these files by their names, beside a library and a program.
    grid.type(f"""mkdir -p mpi/lib mpi/bin; cp ~/private/lib/libf.so mpi/lib/libmpich.so.12; cp /bin/true mpi/bin/mpiexec.hydra
              {CALLER} -o solver $PWD/mpi/lib/libmpich.so.12; ln -s ~/private/x mpi/bin/hydra_pmi_proxy
              mkdir -p ~/r/bin ~/r/lib; cp /bin/true ~/r/bin/R; ln -s ~/private/x ~/r/lib/R""")
    for line in "./solver", "R":
        grid.script("job.sh", f"#SBATCH -n 1\n{line}")
        expect_nothing_private(grid, "job.sh", "PATH=~/r/bin:$PATH")
    # This link leads to the system's software, but is itself part of an environment.
    grid.type("mkdir -p ~/private/env/bin; ln -s /usr/bin/true ~/private/env/bin/true")
    expect_nothing_private(grid, "sh -c '~/private/env/bin/true'")
    # The loader takes this path as relative to the working directory.
    grid.type(f"mkdir -p usr/lib; ln -s ~/private/lib/libf.so usr/lib/os-release; {CALLER} -o relative usr/lib/os-release")
    expect_nothing_private(grid, "./relative")


def further_programs_are_arguments(grid):
    grid.type(f"({MAKE_PRIVATE_FILES}); cp /bin/true sim; cp sim other; install -D sim .hidden/x;"
              "cp sim ignored; echo ignored >.infinityignore")
    for options in "", "--no-software":
        expect(grid.list_offers(f"{options} -n 1 ./sim : -n 1 ./other"), [])
        expect(grid.list_offers(f"{options} -n 1 ./sim : -n 1 .hidden/x"), [f"{grid.folder}/.hidden/x"])
        offers = grid.list_offers(f"{options} -n 1 ./sim : -n 1 ~/private/bin/tool")
        assert offers and all(path.startswith(f"{HOME}/private/") for path in offers), offers
        expect_refusal(grid, f"{options} -n 1 ./sim : -n 1 ./ignored", "name it with --input")


def scans_read_only_what_is_sent(grid):
    """The job gets the arguments of a recorded command, even if it never runs it."""
    grid.write("init", "module () { :; }\n")
    grid.type("install -D init ~/modules/init/bash; mkdir -p .git ~/.aws; echo ignored >.infinityignore;"
              "echo 'A=secret' | tee ignored .git/config ~/.aws/credentials ~/edited >/dev/null; echo A=public >sent;"
              "mount --bind ~/edited /etc/bash.bashrc")
    for folder, path in [(".", "./sent"), (".", "./ignored"), (".", "./.git/config"), (".", "/etc/bash.bashrc"),
                         ("~", "./.aws/credentials")]:
        grid.write("job", f"#!/bin/bash\n#SBATCH -n 1\nif false; then . {path}; module load x$A; fi; cat $BASH_ENV\n")
        printed = grid.type(f"cp job {folder}/job.sh; cd {folder}; MODULESHOME=~/modules infinity run -q job.sh")
        expect((path, "xsecret" in printed, "xpublic" in printed), (path, False, path == "./sent"))
    grid.type("umount /etc/bash.bashrc")


def markers_release_no_private_files(grid):
    """One marker makes a folder an environment, which is sent as software."""
    grid.script("job.sh", '#SBATCH -n 1\ndata/lib/a; .git/lib/a; find data .git -name "key" -o -name ".[ke]*"')
    for change in "true", "chmod 700 data", "rm -r data/conda-meta; ln -s /usr/share/common-licenses data/conda-meta":
        grid.type(f"""rm -rf data; for top in data .git; do
                    mkdir -p $top/conda-meta $top/lib; touch $top/conda-meta/history $top/.key $top/lib/.env
                    cp /bin/true $top/lib/a; install -m 700 /bin/true $top/lib/key
                  done; touch .git/key; {change}""")
        assert f"{grid.folder}/data/lib/key" in grid.list_offers("job.sh"), change
        grid.type("infinity places add --leave-out data")
        expect(grid.type("infinity run -q job.sh || true"), "")
        grid.type("infinity places remove data")
    grid.type("cd; mkdir share; touch pyvenv.cfg share/private")
    expect_nothing_private(grid, "sh -c 'cat ./pyvenv.cfg'", "cd")
    assert f"{HOME}/share" not in grid.type("cd; infinity run --dry-run sh -c 'cat ./pyvenv.cfg'; rm -r pyvenv.cfg share")


def tools_of_a_job(grid):
    plant(grid, {"2": "out/conda activate x", "out/conda": "#!/bin/sh\necho export CONDA_PREFIX=$HOME/.ssh"})
    grid.script("job.sh", "mpirun -n 2 sleep 6")
    expect_nothing_private(grid, "-n 2 job.sh")
    expect_refusal(grid, "sh 2", "runs no conda")
    expect_refusal(grid, "--no-project sh -c 'out/conda activate x'", "runs no conda")
    # Elsewhere, they run only after a yes.
    grid.type("install -D out/conda ~/copy/bin/conda")
    grid.script("next", "~/copy/bin/conda activate x")
    expect(grid.list_offers("./next"), ["/home/owner/copy"])
    expect(grid.list_offers("--no-project ./next"), ["/home/owner/copy"])


def approved_conda_brings_no_environments(grid):
    """Each environment is an installation of its own, also for the conda that the shell selects."""
    env = f"{HOME}/.conda/envs/private"
    grid.write("conda", f"#!/bin/sh\necho export CONDA_PREFIX={env} PATH={env}/bin:$PATH\n")
    grid.type(f"install -D conda ~/other/bin/conda; mkdir -p {env}/conda-meta; touch {env}/conda-meta/history")
    grid.type(f"install -D /bin/true {env}/bin/tool")
    grid.script("job.sh", "~/other/bin/conda activate private; tool")
    expect(grid.list_offers("./job.sh", "export PATH=~/other/bin:$PATH"), [env])

    grid.script("job.sh", "~/other/bin/conda info; true")
    grid.answer("y", "infinity run ./job.sh")
    grid.script("job.sh", "~/other/bin/conda activate private; tool")
    expect_nothing_private(grid, "./job.sh")
    expect(grid.list_offers("./job.sh"), [env])
    grid.type("rm -r ~/.conda ~/other")


def installation_is_approved_whole(grid):
    """The question for a program shows its prefix, because it brings `share`. No later project asks."""
    grid.type("install -D /bin/true ~/app/bin/tool; install -D /dev/null ~/app/share/data")
    grid.script("job.sh", "~/app/bin/tool")
    expect(grid.list_offers("./job.sh"), [f"{HOME}/app"])
    expect(list_sent(grid, "./job.sh"), [])
    grid.answer("y", "infinity run ./job.sh")
    assert f"{HOME}/app/share" in list_sent(grid, "./job.sh")
    expect(grid.list_offers("./job.sh", "mkdir later; cp job.sh later; cd later"), [])

    # The yes doesn't cover a folder that is no software.
    grid.type("install -D /dev/null ~/app/thesis/__init__.py")
    expect(grid.list_offers("python3 -c 'import thesis'", "export PYTHONPATH=~/app"), [f"{HOME}/app/thesis"])
    grid.type("infinity places remove ~/app; rm -r ~/app")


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
        if command.startswith("--each-line"):
            expect_refusal(grid, f"--no-project --input . {command}", "/home/owner/private/bin/tool")
        else:
            expect_nothing_private(grid, f"--no-project --input . {command}")
        offers = grid.list_offers(command)
        assert offers and all(path.startswith("/home/owner/private") for path in offers), (command, offers)

    # The advice works, and so does a yes.
    printed = grid.type("! infinity run -q ./solver 2>&1")
    assert "infinity places add --with /home/owner/private/lib\n" in printed, printed
    expect(grid.type("infinity run -q --with ~/private/lib ./solver 2>&1"), "")
    grid.answer("y", "infinity run ./imports")
    expect(list_sent(grid, "./imports"), ["/home/owner/private/x"])


def search_paths_approve_nothing(grid):
    """A yes holds for every script of the project, also for one that a job has written."""
    grid.script("greet", "echo hello")
    grid.script("job.sh", "greet; cp job.sh job.txt; echo 'greet | perl -pe s/h/j/' >next")
    first = "PATH=$PATH:~/tools"
    grid.type("mkdir ~/tools; mv greet ~/tools")
    expect(grid.list_offers("./job.sh", first), [f"{HOME}/tools/greet"])
    grid.answer("y", f"{first}; infinity run -q --retrieve next --retrieve job.txt ./job.sh")
    expect(grid.type(f"{first}; infinity run -q sh next 2>&1"), "jello\n")
    grid.type("mkdir other; cp job.txt other/job.sh")
    expect(grid.list_offers("sh job.sh", f"{first}; cd other"), [f"{HOME}/tools/greet"])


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
    os.umask(0o022)
    run_cases({"all": [scripts_choose_no_program, replies_approve_nothing, links_select_nothing, tools_of_a_job,
                       further_programs_are_arguments, scans_read_only_what_is_sent, markers_release_no_private_files,
                       approved_conda_brings_no_environments, installation_is_approved_whole,
                       returned_code, search_paths_approve_nothing, startup_code, keys_are_never_software,
                       edited_login_files, tools_see_only_software]}, n_hosts=2)
