#!/usr/bin/env python3
"""Runs the recipes of docs/how-to/workflows.md with the real tools, on bare hosts.

usage: test-workflow-tools.py BUILD-DIR [NAME…]

Downloads the Python tools, unless WORKFLOW_VENV names a venv outside /tmp that has them."""

import json
import os
import pathlib
import re
import sys
from unittest import SkipTest

sys.dont_write_bytecode = True
from program_cases import create_venv, run_cases

GUIDE = (pathlib.Path(__file__).resolve().parents[2] / "docs/how-to/workflows.md").read_text("utf-8")
# These rules link to a file and a folder that the job gets, and to a file that it writes.
LINKING_RULES = """
rule final:
    input: "sum.txt"
    output: "final.txt"
    shell: "ln -s {input} {output}"

rule add:
    input: "relative.txt", "absolute.txt", "folder"
    output: "sum.txt"
    shell: "sort -u relative.txt absolute.txt folder/a.txt >{output}"

rule link:
    input: "raw/a.txt"
    output: "relative.txt", "absolute.txt", directory("folder")
    shell: "ln -s {input} relative.txt; ln -s $PWD/{input} absolute.txt; ln -s raw folder"
"""
CELL = "import os, yaml\nprint('result', yaml.safe_load('30'), os.environ['INFINITY_HOST'])"
BROWSER = """import json, sys, urllib.request, websocket
def post(path):
    return urllib.request.urlopen(f"http://127.0.0.1:8888/api/{path}?{sys.argv[1]}", b"{}", 60).read()
kernel = json.loads(post("kernels"))["id"]
channel = websocket.create_connection(f"ws://127.0.0.1:8888/api/kernels/{kernel}/channels?{sys.argv[1]}", 60)
channel.send(json.dumps({"header": {"msg_id": "1", "msg_type": "execute_request", "version": "5.3"}, "channel": "shell",
                         "parent_header": {}, "metadata": {}, "content": {"code": %r, "silent": False}}))
while (reply := json.loads(channel.recv()))["msg_type"] not in ("stream", "error"):
    pass
print(reply["content"])
post("shutdown")
""" % CELL


def read_recipe(case, heading):
    """Writes the section's files, and returns its commands."""
    section = GUIDE.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    for name, text in re.findall(r"(?s)`([\w.]+)`:\n\n```(?!sh)\w+\n(.*?)```", section):
        case.write(name, text)
    return re.findall(r"(?s)```sh\n(.*?)\n```", section)


def activate(case, *packages):
    prefix = os.environ.get("WORKFLOW_VENV")
    if not prefix:
        create_venv(prefix := case.folder.with_suffix(".venv"), *packages)
    return f". '{prefix}/bin/activate'; "


def expect(case, command, *patterns):
    printed = case.type(f"({command}) 2>&1 || echo status $?")
    print("".join(f"# {line}\n" for line in printed.splitlines()), end="", flush=True)
    assert all(re.search(pattern, printed, re.MULTILINE) for pattern in patterns), patterns
    assert not re.search("^status |^Warning: ", printed, re.MULTILINE)


def check_snakemake(case, command):
    expect(case, f"{command} && cat total.txt", "^30$", r"Workflow: .*\b5 steps")
    expect(case, command, "Nothing to be done")
    # Only the Snakefile names this program.
    case.type("sed -i 's/\"awk/\"xmllint --version; awk/' Snakefile")
    expect(case, f"{command} && cat total.txt", "^30$", "Workflow: 1 of 1 step, 1 restart")


def snakemake_links(case):
    command = "infinity run --workflow snakemake -j 1 --nolock --rerun-incomplete"
    case.write("raw/a.txt", "1\n")
    case.write("Snakefile", LINKING_RULES)
    expect(case, f"{command} && cat final.txt", "^1$", "1 link is disabled")
    expect(case, command, "Nothing to be done")
    case.write("raw/a.txt", "2\n")
    expect(case, f"{command} && cat final.txt", "^2$")
    expect(case, command, "Nothing to be done")


def snakemake(case):
    check_snakemake(case, activate(case, "snakemake", "snakemake-executor-plugin-slurm") + read_recipe(case, "Snakemake")[0])


def debian_snakemake(case):
    command = read_recipe(case, "Snakemake")[1]
    if not case.type("snakemake --version").startswith("7."):
        raise SkipTest("needs Snakemake 7")
    check_snakemake(case, command)


def check_sum(case, heading, first=""):
    command = first + read_recipe(case, heading)[0]
    expect(case, command, "^30$", r"Workflow: .*\b4 steps")
    expect(case, command, "^30$")


def dask(case):
    check_sum(case, "Dask", activate(case, "dask-jobqueue", "joblib"))


def submitit(case):
    check_sum(case, "submitit", activate(case, "submitit"))


def parsl(case):
    check_sum(case, "Parsl", activate(case, "parsl"))


def batchtools(case):
    command = read_recipe(case, "batchtools")[0]
    expect(case, command, "^30$", r"Workflow: .*\b4 steps")
    expect(case, command, "^30$", r"(?s)\A(?!.*Submitting)")


def future(case):
    check_sum(case, "future")


def make(case):
    command = read_recipe(case, "Make")[0]
    expect(case, f"{command} && cat total.txt", "^30$")
    expect(case, command, "is up to date")


def write_notebook(case):
    case.write("report.ipynb", json.dumps({"nbformat": 4, "nbformat_minor": 2, "metadata": {}, "cells": [
        {"cell_type": "code", "source": CELL.splitlines(True), "metadata": {}, "outputs": [], "execution_count": None}]}))


def nbconvert(case):
    write_notebook(case)
    expect(case, read_recipe(case, "Jupyter")[0] + " && grep 'result 30' report.html", "result 30 (elm|ash)")


def jupyter_server(case):
    write_notebook(case)
    case.write("browser.py", BROWSER)
    expect(case, read_recipe(case, "Jupyter")[1] + """ &
        token=$(timeout 200 sh -c 'until infinity job log nb-1 | grep -om1 "token=.*"; do sleep 1; done')
        no_proxy=127.0.0.1 python3 browser.py $token || infinity job cancel nb-1
        infinity job wait nb-1 && wait""", "result 30 (elm|ash)")


VENV = ("/usr/share/doc/python3-venv", "python3-venv")
run_cases({snakemake: VENV, dask: VENV, submitit: VENV, parsl: VENV,
           debian_snakemake: ("/usr/bin/snakemake", "snakemake"),
           snakemake_links: ("/usr/bin/snakemake", "snakemake"),
           batchtools: ("/usr/lib/R/site-library/batchtools", "r-cran-batchtools"),
           future: ("/usr/lib/R/site-library/future.batchtools", "r-cran-future.batchtools"),
           make: ("/usr/bin/make", "make"),
           nbconvert: ("/usr/bin/jupyter-nbconvert", "jupyter-nbconvert"),
           jupyter_server: ("/usr/bin/jupyter-server", "jupyter-server")})
