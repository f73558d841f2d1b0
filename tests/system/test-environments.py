#!/usr/bin/env python3
"""Selects software with the real conda, module systems, pyenv and pip, and runs it on bare hosts.

Each job must print the right result. It asks on one screen about software that is not active, or not at all, and a
later project asks nothing. test-project-tools.py does the same for uv and pixi.

usage: test-environments.py BUILD-DIR [CASE…]"""

import os
import pathlib
import shlex
import sys

sys.dont_write_bytecode = True
from array_grid import expect, run_cases
from lab_grid import HOME
from program_cases import MICROMAMBA, create_conda_environment

CONDA = f"{HOME}/miniforge3"
PYENV = pathlib.Path(os.environ.get("PYENV_ROOT", os.path.expanduser("~/.pyenv")))
SYSTEM_MODULES = "/usr/lib/python3/dist-packages"
LONG_VALUE = "--cutoff 12 --ewald 1e-6"
TOKEN = "tk-5ec4e7"

CONDARC = f"""envs_dirs:
  - ~/work/envs
channels:
  - https://conda.example.org/t/{TOKEN}/lab
"""

# The program needs a library and a data file of its prefix.
BUILD_SOLVER = r"""mkdir -p $prefix/bin $prefix/lib $prefix/share; echo 6 >$prefix/share/table
echo 'int scale (int value) { return 7 * value; }' | cc -xc - -shared -fPIC -o $prefix/lib/libscale.so
cc -o $prefix/bin/solver -xc - -L $prefix/lib -lscale $flags <<END
#include <stdio.h>
int scale (int value);
int main (void) {
  int value;
  return fscanf (fopen ("$prefix/share/table", "r"), "%d", &value) != 1 || printf ("%d\n", scale (value)) < 0;
}
END"""

MODULE_FILES = {
    "plain/1.0": """#%Module
prepend-path PATH $env(HOME)/sw/plain/bin
prepend-path LD_LIBRARY_PATH $env(HOME)/sw/plain/lib
""",
    # If it cannot see the folder, it leaves it out without an error.
    "careful/1.0": """#%Module
set prefix $env(HOME)/sw/careful
prepend-path PATH $prefix/bin
if {[file isdirectory $prefix/lib]} { prepend-path LD_LIBRARY_PATH $prefix/lib }
""",
    "lua/1.0.lua": """local prefix = pathJoin(os.getenv("HOME"), "sw/lua")
prepend_path("PATH", pathJoin(prefix, "bin"))
if isDir(pathJoin(prefix, "lib")) then prepend_path("LD_LIBRARY_PATH", pathJoin(prefix, "lib")) end
""",
}

PYPROJECT = """[build-system]
requires = ["setuptools"]
build-backend = "setuptools.build_meta"
[project]
name = "model"
version = "1"
"""


def check(grid, arguments, expected, first="true", n_screens=1, is_for_all_projects=True):
    """Runs a job without saved answers in the project p, after the shell command `first`. Then runs it again as a later
    project, without a terminal to ask on."""
    grid.type("cd p; infinity places -q | xargs -rd '\\n' infinity places remove")
    line = "bash -ec " + shlex.quote(f"cd p; {first}; infinity run -q {arguments} >~/output")
    screens = []
    shown = grid.converse(lambda text: screens.append(text) or "y\n", line)
    print(f"# {len(screens)} questions: {first}; infinity run {arguments}")
    print("".join(f"#   {row}\n" for row in shown.splitlines()), end="", flush=True)
    expect(len(screens), n_screens)
    expect(grid.type("cat ~/output"), expected)
    assert "retrying" not in shown and "Warning" not in shown, shown
    # Answers are saved for a project until its folder is replaced.
    if is_for_all_projects:
        grid.type("cp -a p new; rm -r p; mv new p")
    expect(grid.type(f"{line} 2>&1; cat ~/output"), expected)


def check_script(grid, text, expected, first="true", **options):
    grid.write("p/job.sh", f"#!/bin/bash -e\n#SBATCH -n 1\n{text}\n")
    check(grid, "job.sh", expected, first, **options)


def install_from_conda_forge(grid, prefix, *packages):
    """Nodes have no internet access, so the environment is made outside and then moved into the home directory."""
    if grid.type(f"test -e {prefix} || echo missing"):
        create_conda_environment(grid.folder / "download", "--relocate-prefix", prefix, *packages)
        grid.type(f"mkdir -p {os.path.dirname(prefix)}; mv download {prefix}")


def check_conda(grid, name, prefix):
    """The environment has jq, and a script that sets a variable."""
    install_from_conda_forge(grid, CONDA, "conda")
    install_from_conda_forge(grid, prefix, "jq")
    grid.type(f"mkdir -p p {prefix}/etc/conda/activate.d; echo export MODE=fast >{prefix}/etc/conda/activate.d/mode.sh")
    work = 'echo "$(jq -n 17) $MODE $(command -v jq)"'
    expected = f"17 fast {prefix}/bin/jq\n"
    init = f"source {CONDA}/etc/profile.d/conda.sh"

    check_script(grid, work, expected, f"{init}; conda activate {name}", n_screens=0)
    check_script(grid, f"source $(conda info --base)/etc/profile.d/conda.sh\nconda activate {name}\n{work}", expected,
                 f"{init}; conda activate")
    check_script(grid, f'eval "$(conda shell.bash hook)"\nconda activate {name}\n{work}', expected, init)
    # A variable with a long value reaches the job only by way of the script's activation.
    grid.type(f"""echo '{{"env_vars": {{"FLAGS": "{LONG_VALUE}"}}}}' >{prefix}/conda-meta/state""")
    check_script(grid, f"conda activate {name}\nconda info >/dev/null\nconda list | grep -c '^jq '\nprintenv FLAGS",
                 f"1\n{LONG_VALUE}\n", f"{init}; conda activate {name}", n_screens=0)
    # The shell knows nothing about conda.
    check_script(grid, f"{init}\nconda activate {name}\n{work}", expected)


def conda_in_its_base(grid):
    if not MICROMAMBA:
        return "needs micromamba"
    check_conda(grid, "sim", f"{CONDA}/envs/sim")


def conda_in_the_home_directory(grid):
    if not MICROMAMBA:
        return "needs micromamba"
    check_conda(grid, "own", f"{HOME}/.conda/envs/own")


def conda_with_settings(grid):
    """Only ~/.condarc says where the environment is. Its token stays at home."""
    if not MICROMAMBA:
        return "needs micromamba"
    grid.write("condarc", CONDARC)
    grid.type("mv condarc ~/.condarc")
    check_conda(grid, "moved", f"{HOME}/work/envs/moved")
    grid.write("p/job.sh", "#!/bin/bash\n#SBATCH -n 1\nconda activate moved; env; jq -n 17\n")
    shown = grid.answer("y", f"cd p; . {CONDA}/etc/profile.d/conda.sh; infinity run -q job.sh")
    assert shown.endswith("17\n") and TOKEN not in shown, shown
    grid.type("rm ~/.condarc")


def check_modules(grid, init, names):
    for path, text in MODULE_FILES.items():
        grid.write(f"modulefiles/{path}", text)
    grid.type("mkdir p; rm -rf ~/modulefiles; mv modulefiles ~")
    shell = f"source {init}; module use ~/modulefiles"
    for name in names:
        grid.type(f"prefix=~/sw/{name}; {BUILD_SOLVER}")
        check(grid, "solver", "42\n", f"{shell}; module load {name}")
        check_script(grid, f"module load {name}\nsolver", "42\n", shell)
        check_script(grid, f"module use ~/modulefiles\nmodule load {name}/1.0\nsolver", "42\n", f"source {init}")


def lmod(grid):
    if not os.path.exists("/etc/profile.d/lmod.sh"):
        return "needs the package lmod"
    check_modules(grid, "/etc/profile.d/lmod.sh", ["plain", "careful", "lua"])


def packaged_environment_modules(grid):
    if not os.path.exists("/usr/share/modules/init/bash"):
        return "needs the package environment-modules"
    check_modules(grid, "/usr/share/modules/init/bash", ["plain", "careful"])


def own_environment_modules(grid):
    """Debian's package conflicts with Lmod. This installation has a Tcl of its own."""
    if not MICROMAMBA:
        return "needs micromamba"
    install_from_conda_forge(grid, f"{HOME}/modules", "environment-modules")
    check_modules(grid, f"{HOME}/modules/init/bash", ["plain", "careful"])


def find_pyenv_version():
    """Returns the folder of the oldest Python 3.1x, which is rarely the default, or None."""
    return min(PYENV.glob("versions/3.1?.*"), default=None)


def pyenv(grid):
    version = find_pyenv_version()
    if not version:
        return "needs pyenv with a version of Python"
    grid.write("p/.python-version", f"{version.name}\n")
    grid.write("p/main.py", "import sqlite3, ssl, sys\nprint(sys.prefix)\n")
    init = (f"unset PYENV_VERSION; export PYENV_ROOT={shlex.quote(str(PYENV))}; PATH=$PYENV_ROOT/bin:$PATH; "
            'eval "$(pyenv init --no-rehash - bash)"')
    check(grid, "python main.py", f"{version}\n", init)
    check_script(grid, "python3 main.py", f"{version}\n", init)


def check_venv(grid, python):
    grid.type(f"{shlex.quote(python)} -m venv --without-pip p/.venv; cd p/.venv/lib/*/site-packages; echo VALUE = 17 >model.py")
    grid.write("p/main.py", "import model, sqlite3, sys\nprint(model.VALUE, sys.prefix)\n")
    expected = f"17 {grid.folder}/p/.venv\n"
    check(grid, "python main.py", expected, "source .venv/bin/activate", n_screens=0)
    check(grid, ".venv/bin/python main.py", expected, n_screens=0)
    check_script(grid, "source .venv/bin/activate\npython main.py", expected, n_screens=0)
    venv = f"{HOME}/{grid.folder.name}"
    grid.type(f"mv p/.venv {venv}; {shlex.quote(python)} -m venv --without-pip {venv}")
    expected = f"17 {venv}\n"
    check(grid, "python main.py", expected, f"source {venv}/bin/activate", n_screens=0)
    check(grid, f"--with {venv} {venv}/bin/python main.py", expected, n_screens=0)
    check_script(grid, f"source {venv}/bin/activate\npython main.py", expected)


def project_venv(grid):
    check_venv(grid, "/usr/bin/python3")


def project_venv_from_pyenv(grid):
    """Only the venv says where its Python is, as with the Pythons that uv downloads."""
    version = find_pyenv_version()
    if not version:
        return "needs pyenv with a version of Python"
    check_venv(grid, f"{version}/bin/python")


def project_venv_from_conda(grid):
    if not MICROMAMBA:
        return "needs micromamba"
    install_from_conda_forge(grid, CONDA, "conda")
    check_venv(grid, f"{CONDA}/bin/python")


def check_editable(grid, package, record, is_in_project):
    """setuptools puts a folder src into a .pth file, and writes a finder for a package at the top."""
    if not all(os.path.exists(f"{SYSTEM_MODULES}/{name}") for name in ("pip", "setuptools", "wheel")):
        return "needs the package python3-pip"
    grid.write("source/pyproject.toml", PYPROJECT)
    grid.write(f"source/{package}/__init__.py", "from model.table import VALUE\n")
    grid.write(f"source/{package}/table.py", "VALUE = 17\n")
    grid.write("main.py", "import model\nprint(model.VALUE, model.__path__[0])\n")
    source = f"{grid.folder}/p" if is_in_project else f"{HOME}/code/{grid.folder.name}"
    grid.type(f"""mkdir -p ~/code; mv source "{source}"; mkdir -p p/scripts; mv main.py p/scripts; cd p
              python3 -m venv --without-pip .venv
              PYTHONPATH={SYSTEM_MODULES} .venv/bin/python -m pip install --no-index --no-build-isolation -e "{source}"
              grep -q {record} .venv/lib/*/site-packages/__editable__*.pth""")
    expected = f"17 {source}/{package}\n"
    options = {"n_screens": 0 if is_in_project else 1, "is_for_all_projects": False}
    check(grid, "python scripts/main.py", expected, "source .venv/bin/activate", **options)
    check_script(grid, "source .venv/bin/activate\npython scripts/main.py", expected, **options)


def editable_path_in_the_project(grid):
    return check_editable(grid, "src/model", "/src$", is_in_project=True)


def editable_path_elsewhere(grid):
    return check_editable(grid, "src/model", "/src$", is_in_project=False)


def editable_finder_in_the_project(grid):
    return check_editable(grid, "model", "_finder", is_in_project=True)


def editable_finder_elsewhere(grid):
    return check_editable(grid, "model", "_finder", is_in_project=False)


def program_in_the_home_directory(grid):
    grid.type(f"mkdir p; prefix=~/sw/bare; {BUILD_SOLVER}")
    settings = "export PATH=~/sw/bare/bin:$PATH LD_LIBRARY_PATH=~/sw/bare/lib"
    check(grid, "solver", "42\n", settings)
    check_script(grid, f"{settings}\nsolver", "42\n")

    grid.type(f"prefix=~/sw/linked; flags=-Wl,-rpath,$prefix/lib; {BUILD_SOLVER}")
    check(grid, "~/sw/linked/bin/solver", "42\n")
    check_script(grid, "~/sw/linked/bin/solver", "42\n")

    # Only the headers of the project's program name the library.
    grid.type("""echo 'int scale (int); int main (void) { return scale (6) != 42; }' |
              cc -o p/own -xc - -L ~/sw/linked/lib -lscale -Wl,-rpath,$HOME/sw/linked/lib""")
    check(grid, "./own", "")


if __name__ == "__main__":
    os.umask(0o022)
    run_cases({"conda": [conda_in_its_base, conda_in_the_home_directory, conda_with_settings],
               "modules": [lmod, packaged_environment_modules, own_environment_modules],
               "python": [pyenv, project_venv, project_venv_from_pyenv, project_venv_from_conda,
                          editable_path_in_the_project, editable_path_elsewhere, editable_finder_in_the_project,
                          editable_finder_elsewhere],
               "programs": [program_in_the_home_directory]}, n_hosts=2, bare=True)
