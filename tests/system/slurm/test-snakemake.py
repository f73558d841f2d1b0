#!/usr/bin/env python3
"""Runs the manual's recipe for Snakemake under `infinity slurm`, on bare hosts. Downloads Snakemake.

usage: test-snakemake.py BUILD"""

import json
import pathlib
import re
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from program_cases import create_venv, run_cases

GUIDE = (pathlib.Path(__file__).resolve().parents[3] / "docs/how-to/workflows.md").read_text("utf-8")
FAILING_RULE = 'rule broken:\n    output: "never.txt"\n    threads: 2\n    resources: runtime=7\n    shell: "exit 3"\n'


def run(case, command):
    printed = case.type(f"({command}) 2>&1 || echo status $?")
    print("".join(f"# {line}\n" for line in printed.splitlines()), end="", flush=True)
    return printed


def list_jobs(case):
    return json.loads(case.type("infinity jobs --all --json"))


def snakemake(case):
    prefix = case.folder.with_suffix(".venv")
    create_venv(prefix, "snakemake", "snakemake-executor-plugin-slurm")
    case.write("Snakefile", re.search(r"(?s)`Snakefile`:\n\n```python\n(.*?)```", GUIDE).group(1))
    command = f". '{prefix}/bin/activate'; " + re.search(r"(?m)^infinity slurm snakemake .*", GUIDE).group(0)

    assert run(case, f"{command} && cat total.txt").endswith("\n30\n")
    assert [job["state"] for job in list_jobs(case)] == ["done"] * 5
    assert "Nothing to be done" in run(case, command)

    case.write("Snakefile", FAILING_RULE)
    printed = run(case, command)
    assert "SLURM status is: 'FAILED'" in printed
    assert printed.endswith("status 1\n")
    assert case.type("infinity slurm sacct -nP -s FAILED -o AllocCPUS,Timelimit") == "2|00:07:00\n"


run_cases({snakemake: ("/usr/share/doc/python3-venv", "python3-venv")})
