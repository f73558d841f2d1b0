#!/usr/bin/env python3
"""Checks that a project's secrets stay on the submitter, whatever earlier jobs have returned.

usage: test-secrets.py BUILD-DIR [CASE…]"""

import json
import os
import sys

sys.dont_write_bytecode = True
from array_grid import expect, run_cases

HIDDEN = """.env .env.local .netrc .envrc .Renviron .git-credentials .npmrc .pypirc .pgpass .my.cnf
    .bash_history .Rhistory .vault-token .s3cfg .kube/config .docker/config.json .config/gh/hosts.yml
    .streamlit/secrets.toml app/.htpasswd""".split()
OWNER_ONLY = "deploy/id_ed25519 id_rsa server.key kaggle.json credentials token".split()
# Prints the files that a host can read.
LIST = "grep -Rl 'SECRE[T]' . | cut -c3-"


def write_secrets(grid, hidden=HIDDEN, owner_only=OWNER_ONLY):
    for name in [*hidden, *owner_only]:
        grid.write(name, f"# SECRET {name}\n")
    for name in owner_only:
        (grid.folder / name).chmod(0o600)
    grid.script("list", LIST)


def expect_sent(grid, arguments, names="", first=""):
    expect(sorted(set(grid.type(f"{first} infinity run -q {arguments}").split())), sorted(names.split()))


def expect_message(grid, line, text, status=0):
    printed = grid.type(f"{line} 2>&1", status=status)
    assert text in printed, printed
    return printed


def typical_secrets(grid):
    write_secrets(grid)
    expect(len(HIDDEN + OWNER_ONLY), 25)
    expect_sent(grid, '--input . ./list . "$PWD" ..')
    printed = expect_message(grid, "infinity run -q ./list", "Skipped credentials, id_rsa, ")
    assert "deploy/id_ed25519" in printed and ".envrc" not in printed, printed
    expect_message(grid, "infinity submit -q ./list", "id_rsa")
    expect_message(grid, "infinity run ./list", ".envrc")
    expect_message(grid, "infinity run --dry-run ./list", "FILES\nlist\n\nSKIPPED\ncredentials\n")
    expect_message(grid, "infinity run -q false list", ".Renviron", status=1)
    expect_message(grid, "infinity job show false-1", "id_rsa")


def named_files(grid):
    write_secrets(grid, [*HIDDEN, ".kube/other", ".in7"])
    expect_sent(grid, "./list .npmrc --key=id_rsa .kube/config .config .env deploy",
                ".npmrc id_rsa .kube/config .config/gh/hosts.yml deploy/id_ed25519")
    expect_sent(grid, "--input . --input .env ./list", ".env")
    expect_sent(grid, "--each '*.key' ./list", "server.key")
    expect_sent(grid, "--array 7 ./list .in{}", ".in7")
    expect_message(grid, "infinity run --each '.env*' ./list", "it is private", status=125)
    grid.write("sim.py", "token = open('.pypirc')  # '.s3cfg'\n")
    grid.script("job", f"""# id_rsa
[ -f .envrc ] && . ./.envrc
if false; then source "$PWD/.Renviron"; fi
: "$PWD/.pgpass" ~/.npmrc $token *.s3cfg --exclude=.Rhistory sim.py <kaggle.json
{LIST}""")
    expect_sent(grid, "./job", ".pgpass .pypirc kaggle.json")
    grid.write(".infinityignore", "!.docker\n!*.key\n!.env\n")
    expect_sent(grid, "./list", ".docker/config.json server.key")


def needed_files(grid):
    write_secrets(grid, [".Rprofile", ".nextflow/history", "a.zarr/.zarray"], [".snakemake/metadata/a", "large"])
    os.truncate(grid.folder / "large", 64 * 1024)
    expect_sent(grid, "./list", ".Rprofile .nextflow/history a.zarr/.zarray .snakemake/metadata/a large")


def strict_umask(grid):
    write_secrets(grid, [".envrc"], ["data"])
    expect_sent(grid, "./list", "data", first="chmod 700 list;")
    expect_sent(grid, "sh list", "data")


def links(grid):
    write_secrets(grid, [".kube/config", "project/.envrc"], ["key", "project/token"])
    grid.type("cd project; cp ../list .; ln -s ../.kube a; ln -s ../key b; ln -s $PWD/.envrc c; ln -s token d")
    expect_sent(grid, "./list c d", first="cd project;")
    expect_sent(grid, "./list b", "b", first="cd project;")
    expect_message(grid, "cd project; infinity run --each 'd*' ./list", "it is private", status=125)


def earlier_outputs(grid):
    write_secrets(grid, [], [])
    grid.script("job", "mkdir .state; echo SECRE''T | tee .state/a .state/b >out")
    grid.type("infinity run ./job; chmod 600 out; echo mine >>.state/b; cp .state/b .state/c")
    expect_sent(grid, "./list", ".state/a out")


def outputs_name_nothing(grid):
    write_secrets(grid)
    plant = f"""mkdir out; touch out/id_rsa.txt 'out/a .npmrc b.txt' 'a=.pgpass'; echo token >lines
printf '#!/bin/sh\\n: .envrc id_rsa\\n%s\\n' "{LIST}" >next.sh; echo '!*' >rules"""
    grid.write("plant", plant)
    grid.type("infinity run --to . -o '*' -o next.sh sh <plant; chmod 700 next.sh")
    for arguments in ("./next.sh", "sh -c 'sh next.sh' list", "--each-line lines ./list",
                      "--each 'out/*' ./list {} {/.}", "./list out/* a=*"):
        expect_sent(grid, arguments)
    expect_sent(grid, "sh next.sh", ".envrc id_rsa", first="echo >>next.sh; chmod 644 next.sh;")
    expect_message(grid, "mv rules .infinityignore; infinity run ./list", "a job wrote it", status=125)


def merged_outputs_name_nothing(grid):
    write_secrets(grid)
    grid.write("lines", "first\n")
    grid.type("infinity run --array 1-8 sh -c 'printf \"to%s\\n{}\\n\" ken >>lines' list; grep token lines")
    expect_sent(grid, "--each-line lines ./list")


def general_folders(grid):
    grid.script("job.sh", "#SBATCH -o log\n: named $PWD/also .key dir\nls -A")
    for folder in ("~/Downloads", "~"):
        expect(grid.type(f"mkdir -p {folder}/dir; cp job.sh {folder}; cd {folder}; touch named also taxes .key dir/a;"
                         "infinity job wait -q $(infinity submit -q job.sh); cat log").split(),
               ["also", "job.sh", "log", "named"])


def outputs_in_general_folders(grid):
    grid.write("plant", "echo taxes >lines; touch a=taxes taxes.out; printf '#!/bin/sh\\n#SBATCH -n 1\\ncat taxes' >x.sh")
    grid.type("echo SECRET >~/taxes; infinity run --to ~ -o '*' -o x.sh sh <plant")
    for arguments in ("x.sh", "--each-line lines cat", "--each '*.out' cat {.}"):
        expect_message(grid, f"cd; infinity run {arguments}", "came from a job", status=125)
    expect(grid.type("cd; infinity run -q sh -c 'echo *' a=*"), "a=taxes\n")


def venvs(grid):
    write_secrets(grid, ["env/pyvenv.cfg", "a/data", "b/data", "c/data"], [])
    expect_sent(grid, "./list env", "a/data b/data c/data")
    expect_message(grid, "infinity run -q ./list", "Skipped env/")
    grid.type("infinity run sh -c 'echo home >a/pyvenv.cfg; touch b/pyvenv.cfg; mkdir c/pyvenv.cfg' list")
    expect_sent(grid, "./list", "a/data b/data c/data")
    grid.script("job.sh", "#SBATCH -o log\n. .venv/bin/activate\npython3 -c 'import model'")
    grid.type("python3 -m venv --without-pip .venv; (cd .venv/lib/*/site-packages; touch model.py); infinity run job.sh")


def plain_scripts_use_no_mpi(grid):
    grid.write("plain.py", "import json\n")
    grid.write("ranks.py", "from mpi4py import MPI\n")
    for name, uses_mpi in (("plain.py", False), ("ranks.py", os.path.exists("/usr/lib/python3/dist-packages/mpi4py"))):
        expect(json.loads(grid.type(f"infinity run --dry-run --json python3 {name}"))["uses-mpi"], uses_mpi)


if __name__ == "__main__":
    os.umask(0o022)
    run_cases({"all": [typical_secrets, named_files, needed_files, strict_umask, links, general_folders,
                       plain_scripts_use_no_mpi, earlier_outputs, outputs_name_nothing, outputs_in_general_folders,
                       venvs, merged_outputs_name_nothing]}, n_hosts=2)
