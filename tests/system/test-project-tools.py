#!/usr/bin/env python3
"""Runs the real uv and pixi on bare hosts. Downloads them unless they are in PATH.

usage: test-project-tools.py BUILD-DIR [NAME…]"""

import os
import shutil
import subprocess
import sys
import tempfile
from unittest import SkipTest

sys.dont_write_bytecode = True
from program_cases import HOME, MICROMAMBA, create_conda_environment, run, run_cases

SIMULATION = """import sys, model
from mpi4py import MPI
sys.stdout.write(f"result {model.VALUE} {MPI.COMM_WORLD.size} {sys.prefix}\\n")
"""


def expect(case, command, *texts):
    printed = case.type(f"PATH=$PATH:~/.local/bin; {command} 2>&1 || echo status $?")
    print("".join(f"# {line}\n" for line in [command, *printed.splitlines()]), end="", flush=True)
    assert all(text in printed for text in texts), texts
    assert "\nstatus " not in printed and "retrying" not in printed and "is newer" not in printed


def install(case, name):
    """Puts the tool where its installer does. Nodes cannot see the test's /tmp."""
    shutil.copy(TOOLS[name], case.folder)
    case.type(f"mkdir -p ~/.local/bin; mv {name} ~/.local/bin")


def approve_tool(case, name):
    """The tool is a program in the home directory, which only job.sh names. The environment needs no question."""
    case.approve("PATH=$PATH:~/.local/bin infinity run job.sh", f"~/.local/bin/{name}", is_for_all_projects=False)


def uv(case):
    """The project itself is an editable installation."""
    install(case, "uv")
    run([TOOLS["uv"], "init", "--package", "--name", "model", "--python", "/usr/bin/python3", str(case.folder)])
    case.write("src/model/__init__.py", "VALUE = 17\ndef main(): print('main', VALUE)\n")
    case.write("scripts/sim.py", SIMULATION)
    case.write("job.sh", "#!/bin/sh -e\n#SBATCH -n 4\nuv sync --locked\nsrun uv run --locked scripts/sim.py\n")
    run([TOOLS["uv"], "add", "--directory", str(case.folder), "mpi4py"])
    one, four = (f"result 17 {n} {case.folder}/.venv\n" for n in (1, 4))
    expect(case, "infinity run uv run scripts/sim.py", one, "sim.py-")
    expect(case, "infinity run --dry-run uv run scripts/sim.py", "environment as it is")
    expect(case, "infinity run -n 4 uv run python scripts/sim.py", four * 4)
    approve_tool(case, "uv")
    expect(case, "infinity run job.sh", four * 4, "skipped 'uv sync'")
    expect(case, "infinity run sh -ec 'uv sync; uv run scripts/sim.py'", one, "skipped 'uv sync'")
    expect(case, "cd scripts; infinity run --input .. uv run -m sim sim.py", one)
    expect(case, "infinity run -q uv run --no-dev model", "main 17", "--no-dev is not applied")
    expect(case, "infinity run --array 1-2 uv run scripts/sim.py", one)


def uv_with_its_own_python(case):
    """A copy of conda-forge's Python stands in for one that uv has downloaded from GitHub."""
    if not MICROMAMBA:
        raise SkipTest("needs micromamba")
    install(case, "uv")
    python = f"{HOME}/.local/share/uv/python/cpython-3.12-linux-gnu"
    create_conda_environment(case.folder / "download", "--relocate-prefix", python, "python=3.12")
    case.write("main.py", "import sqlite3, sys\nprint('base', sys.base_prefix)\n")
    case.type(f"""rm -r download/conda-meta; mkdir -p {os.path.dirname(python)}; mv download {python}
              ~/.local/bin/uv init --bare --name model --python {python}/bin/python3
              ~/.local/bin/uv sync --offline --python {python}/bin/python3""")
    for command in ("infinity run uv run main.py", ". .venv/bin/activate; infinity run python main.py"):
        expect(case, command, f"base {python}\n")


def pixi(case):
    install(case, "pixi")
    run([TOOLS["pixi"], "init", str(case.folder)])
    run([TOOLS["pixi"], "task", "add", "--manifest-path", str(case.folder), "fit", "sh scripts/fit.sh"])
    run([TOOLS["pixi"], "add", "--manifest-path", str(case.folder), "jq"])
    case.write("scripts/fit.sh", 'echo "$(jq -n 17) $(command -v jq)"\n')
    case.write("job.sh", "#!/bin/bash -e\n#SBATCH -n 4\npixi install\nsrun pixi run -q --locked fit\n")
    result = f"17 {case.folder}/.pixi/envs/default/bin/jq\n"
    expect(case, "infinity run --input . pixi run fit", result, "fit-", " and cost ")
    expect(case, "cd scripts; infinity run --input .. -n 4 pixi run sh fit.sh", result * 4)
    expect(case, "infinity run --array 1-2 pixi run sh scripts/fit.sh", result)
    approve_tool(case, "pixi")
    expect(case, "infinity run job.sh", result, "skipped 'pixi install'")


with tempfile.TemporaryDirectory() as downloads:
    TOOLS = {name: shutil.which(name) or f"{downloads}/{name}/bin/{name}" for name in ("uv", "pixi")}
    for name, program in TOOLS.items():
        if MICROMAMBA and not os.path.exists(program):
            subprocess.run([MICROMAMBA, "create", "-qy", "-p", f"{downloads}/{name}", "-c", "conda-forge", name],
                           stdout=sys.stderr, check=False)
    run_cases({uv: (TOOLS["uv"], "uv"), uv_with_its_own_python: (TOOLS["uv"], "uv"), pixi: (TOOLS["pixi"], "pixi")})
