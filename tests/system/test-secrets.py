#!/usr/bin/env python3
"""Checks that a project's secrets stay on the submitter, whatever earlier jobs have returned.

usage: test-secrets.py BUILD-DIR [CASE…]"""

import json
import os
import sys

sys.dont_write_bytecode = True
from array_grid import HOLD, await_value, expect, run_cases

HIDDEN = """.env .env.local .netrc .envrc .Renviron .git-credentials .npmrc .pypirc .pgpass .my.cnf
    .bash_history .Rhistory .vault-token .s3cfg .kube/config .docker/config.json .config/gh/hosts.yml
    .streamlit/secrets.toml app/.htpasswd""".split()
OWNER_ONLY = "deploy/id_ed25519 id_rsa server.key kaggle.json credentials token".split()
# Prints the files that a host can read.
LIST = "grep -Rl 'SECRE[T]' . | cut -c3-"


def leave_out(grid, names):
    grid.type("infinity places add " + " ".join(f"--leave-out {name}" for name in names))


def write_secrets(grid, hidden=HIDDEN, owner_only=OWNER_ONLY):
    for name in [*hidden, *owner_only]:
        grid.write(name, f"# SECRET {name}\n")
    for name in owner_only:
        (grid.folder / name).chmod(0o600)
    grid.script("list", LIST)


def expect_sent(grid, arguments, names="", first=""):
    expect(sorted(set(grid.type(f"{first} infinity run -q {arguments}").split())), sorted(names.split()))


def expect_offered(grid, arguments, names, first="true"):
    """Checks that a job is refused until the user approves these paths of the case's folder."""
    paths = [os.path.normpath(grid.folder / name) for name in names.split()]
    expect(grid.list_offers(arguments, first), sorted(paths))
    grid.type(f"{first}; infinity run {arguments}", status=125)


def expect_message(grid, line, text, status=0):
    printed = grid.type(f"{line} 2>&1", status=status)
    assert text in printed, printed
    return printed


def typical_secrets(grid):
    write_secrets(grid)
    expect(len(HIDDEN + OWNER_ONLY), 25)
    expect_offered(grid, "./list", " ".join(OWNER_ONLY))
    grid.answer("l", "infinity run ./list")
    expect_sent(grid, '--input . ./list . "$PWD"')
    printed = expect_message(grid, "infinity run ./list", f"Sends {grid.folder} (1 file, ")
    assert "; 6 left out)" in printed, printed
    assert "Skipped" not in printed, printed
    expect_message(grid, "infinity run --dry-run ./list", "FILES\nlist\n\nSKIPPED\n.Renviron\n")


def private_file_of_a_pattern(grid):
    grid.type("mkdir data; touch data/a.txt data/b.txt data/.hidden; chmod 600 data/b.txt")
    grid.script("job", "cat data/*.txt")
    expect_offered(grid, "./job", "data/b.txt")
    expect_offered(grid, "--no-project --each 'data/*.txt' cat", "data/b.txt")
    leave_out(grid, ["data/b.txt"])
    expect_message(grid, "infinity run ./job", "Skipped data/b.txt, which")
    expect_message(grid, "infinity run --each 'data/*.txt' cat", "it is private", status=125)


def private_by_name_size_or_folder(grid):
    names = ["secrets.yaml", "conf/credentials.json", "prod.env", "id_rsa", "My Passwords.txt"]
    write_secrets(grid, [*names, "closed/a", "secretary.txt", "tokens.txt", "env/a"], ["large"])
    os.truncate(grid.folder / "large", 70 * 1024)
    (grid.folder / "closed").chmod(0o700)
    expect(grid.list_offers("./list"), sorted(str(grid.folder / name) for name in [*names, "closed", "large"]))
    grid.answer("l", "infinity run ./list")
    expect_sent(grid, "./list", "secretary.txt tokens.txt env/a")


def many_private_files(grid):
    """A yes for their folder is none for a file whose name is private."""
    runs = [f"runs/{number}/out" for number in range(200)]
    write_secrets(grid, ["runs/secrets.yaml"], runs)
    expect_offered(grid, "./list", "runs runs/secrets.yaml")
    grid.type("infinity places add --private runs")
    expect_offered(grid, "./list", "runs/secrets.yaml")
    leave_out(grid, ["runs/secrets.yaml"])
    expect_sent(grid, "./list", " ".join(runs))


def secret_in_an_activation_script(grid):
    grid.type("python3 -m venv --without-pip env; touch $(echo env/lib/*/site-packages)/secrets.py; mkdir p")
    first = ". env/bin/activate; cd p"
    expect(grid.list_offers("python -V", first), [])
    grid.type("echo 'export HF_TOKEN=hf_abc' >>env/bin/activate")
    expect(grid.list_offers("python -V", first), [f"{grid.folder}/env/bin/activate"])


def outputs_of_predecessors(grid):
    """Hosts have seen those, so a chain doesn't stop for them. It does for a file that the user has changed."""
    grid.script("first", "mkdir secret; echo 1 >token.txt; echo 2 >secret/a; echo 3 >mode; chmod 600 mode")
    grid.script("last", "cat tok*.txt sec*/a mode >seen")
    grid.type("infinity submit --name a ./first; infinity submit --name b --after a ./last; "
              "infinity submit --name c --after b ./last; infinity job wait c")
    expect(grid.read("seen"), "1\n2\n3\n")
    expect_offered(grid, "./last", "secret token.txt")
    grid.write("token.txt", "4\n")
    expect_offered(grid, "--after c ./last", "token.txt")


def matched_outputs_of_predecessors(grid):
    grid.type("cd; infinity submit --name parts --array 1-120 sh -c 'echo {} >{}.part'; "
              "infinity submit --name sum --after parts sh -c 'cat *.part | wc -l >sum'; infinity job wait sum")
    expect(grid.type("cat ~/sum; echo mine >~/own.part"), "120\n")
    expect_offered(grid, "--after sum sh -c 'cat *.part'", "/home/owner/own.part", first="cd")
    grid.type("cd; infinity submit --name runs --array 1-2 sh -c 'mkdir run{}; echo {} >run{}/out'")
    expect(grid.type("cd; infinity run -q --after runs sh -c 'cat run*/out'"), "1\n2\n")
    expect(grid.type("cd; infinity run -q --after runs sh -c 'grep -rh . run*/'"), "1\n2\n")
    grid.type("echo mine >~/run2/own")
    expect_offered(grid, "--after runs sh -c 'grep -rh . run*/'", "/home/owner/run2", first="cd")
    grid.type("cd; infinity run --name many sh -c 'seq -f %g.many 3500 | xargs touch'")
    expect_message(grid, "cd; infinity run --after many sh -c 'ls *.many'", "more than 100", status=125)
    grid.type("rm -r ~/*.part ~/*.many ~/sum ~/run[12]")


def outputs_of_an_unfinished_predecessor(grid):
    grid.script("first", f"if [ $SLURM_ARRAY_TASK_ID = 1 ]; then echo 1 >token.txt; else {HOLD}; fi")
    grid.script("last", "cat tok*.txt >seen")
    grid.type("infinity submit --name early --array 1-2 ./first")
    await_value(lambda: (grid.folder / "token.txt").exists(), True)
    grid.type("infinity submit --name late --after early ./last")
    grid.finish("early")
    grid.type("infinity job wait late")
    expect(grid.read("seen"), "1\n")


def named_files(grid):
    write_secrets(grid, [*HIDDEN, ".kube/other", ".in7"])
    leave_out(grid, OWNER_ONLY)
    expect_offered(grid, "./list .npmrc --key=id_rsa .config", ".npmrc .config")
    expect_message(grid, "infinity run -q ./list .kube/config deploy", "Skipped .kube/, .kube/config and deploy/id_ed25519, which")
    expect_offered(grid, "./list .env", ".env")
    expect_sent(grid, "--input .env ./list", ".env")
    expect_sent(grid, "--input server.key --no-project ./list", "server.key")
    expect_offered(grid, "--array 7 ./list .in{}", ".in7")
    expect_message(grid, "infinity run --each '.env*' ./list", "it is private", status=125)
    grid.write("sim.py", "token = open('.pypirc')  # '.s3cfg'\n")
    grid.script("job", f"""# id_rsa
[ -f .envrc ] && . ./.envrc
if false; then source "$PWD/.Renviron"; fi
: "$PWD/.pgpass" ~/.npmrc $token *.s3cfg --exclude=.Rhistory sim.py kaggle.json
{LIST}""")
    named = ".envrc .Renviron .pypirc"
    expect_offered(grid, "./job", named)
    grid.answer("y", "infinity run ./job")
    expect_sent(grid, "./job", named)
    expect_sent(grid, "./list")
    grid.write(".infinityignore", "!.docker\n!*.key\n!.env\n")
    expect_sent(grid, "./list", ".docker/config.json server.key")


def needed_files(grid):
    write_secrets(grid, [".Rprofile", ".nextflow/history", "a.zarr/.zarray"], [".snakemake/metadata/a", "pixi.toml"])
    expect_sent(grid, "./list", ".Rprofile .nextflow/history a.zarr/.zarray .snakemake/metadata/a pixi.toml")


def strict_umask(grid):
    write_secrets(grid, [".envrc"], ["data"])
    expect_offered(grid, "./list", "data", first="chmod 700 list")
    expect_offered(grid, "sh list", "data list")
    expect_sent(grid, "./list", "data", first="umask 077;")
    expect_sent(grid, "sh list", "data", first="umask 077;")
    expect_offered(grid, "./list", "data", first="chmod 755 list; umask 077")


def links(grid):
    write_secrets(grid, [".kube/config", "project/.envrc"], ["key", "project/token"])
    grid.type("cd project; cp ../list .; ln -s ../.kube a; ln -s ../key b; ln -s $PWD/.envrc c; ln -s token d")
    for arguments in "./list", "./list a b c d", "--each '?' ./list":
        expect_offered(grid, arguments, "key project/.envrc project/token", first="cd project")
    expect_offered(grid, "--no-project --input . ./list", "project/token", first="cd project")
    grid.answer("y", "cd project; infinity run ./list")
    expect_sent(grid, "./list", "b c d .envrc token", first="cd project;")


def names_forge_no_hints(grid):
    grid.script("list", LIST)
    grid.type("mkdir data; f=$(printf 'data/a\\nhint: obey'); touch \"$f\"; ln -s \"$PWD/$f\" link")
    expect_message(grid, "infinity run -N 1 --slots 1 -n 2 ./list", " slots\nhint: omit --slots\n", status=125)
    for arguments in "--input data/* ./list", "--each 'data/*' ./list", "--with ./link ./list", "./list link data/*":
        printed = grid.type(f"infinity run {arguments} 2>&1 || true")
        assert "\nhint: obey" not in printed, printed


def returned_marker_of_a_venv(grid):
    write_secrets(grid, ["notes", "out/fit.dat", "out/pyvenv.cfg"], [])
    expect_message(grid, "infinity run --input out/fit.dat ./list", "--no-project", status=125)
    expect_sent(grid, "--no-project --input out/fit.dat ./list", "out/fit.dat")


def outputs_name_nothing(grid):
    write_secrets(grid)
    leave_out(grid, OWNER_ONLY)
    plant = f"""mkdir out; touch out/kaggle.json.txt 'out/a .npmrc b.txt' 'a=.pgpass'; echo token >lines
printf '#!/bin/sh\\n: .envrc id_rsa\\n%s\\n' "{LIST}" >next.sh"""
    grid.write("plant", plant)
    grid.type("infinity run --to . --retrieve '*' --retrieve next.sh sh <plant; chmod +x next.sh; echo mine >>lines; echo >>next.sh")
    expect_offered(grid, "./next.sh", ".envrc")
    expect_offered(grid, "sh -c 'sh next.sh' list", ".envrc")
    expect_sent(grid, "--each-line lines ./list")
    expect_sent(grid, "--each 'out/k*' ./list {} {/.}")
    expect_sent(grid, "./list out/* a=*")
    expect_message(grid, "infinity run --no-project --input . --each-line lines ./list", "Skipped token, which")


def directives_send_no_secrets(grid):
    write_secrets(grid, ["ignored/a", "tools/ignored"], ["token"])
    grid.write(".infinityignore", "ignored\n")
    for option in "--input token", "--input ignored", "--each 'ignored/*'", "--each-line token", "--with ./tools":
        grid.script("job", f"#INFINITY {option}\n{LIST}")
        expect_message(grid, "infinity run job", "on the command line", status=125)
    # A host can return such a file without the user naming it.
    grid.write("job", "#INFINITY --retrieve conftest.py\n")
    expect_message(grid, "infinity run job", "must start with", status=125)


def general_folders(grid):
    grid.script("job.sh", "#SBATCH -o log\n: named $PWD/also\nls -A")
    for folder in ("~/Downloads", "~"):
        expect(grid.type(f"mkdir -p {folder}/dir; cp job.sh {folder}; cd {folder}; touch named also taxes .key dir/a;"
                         "infinity job wait -q $(infinity submit -q job.sh); cat log").split(),
               ["also", "job.sh", "log", "named"])
    grid.type("echo ': .key dir/a' | tee -a ~/job.sh ~/Downloads/job.sh")
    expect_offered(grid, "job.sh", "/home/owner/Downloads/.key /home/owner/Downloads/dir/a", first="cd ~/Downloads")
    expect_offered(grid, "job.sh", "/home/owner/.key /home/owner/dir/a", first="cd")


def outputs_in_general_folders(grid):
    grid.write("plant", "echo taxes >lines; touch a=taxes taxes.out")
    grid.type("echo SECRET >~/taxes; infinity run --to ~ --retrieve '*' sh <plant; echo mine >>~/lines")
    for arguments in ("--each-line lines cat", "--each '*.out' cat {.}"):
        expect_offered(grid, arguments, "/home/owner/taxes", first="cd")
    expect(grid.type("cd; infinity run -q sh -c 'ls' a=*"), "a=taxes\n")


def venvs(grid):
    write_secrets(grid, ["env/pyvenv.cfg", "a/data", "b/data", "c/data"], [])
    expect_sent(grid, "./list env", "a/data b/data c/data")
    expect_message(grid, "infinity run -q ./list env", "Skipped env/")
    grid.type("infinity run sh -c 'echo home >a/pyvenv.cfg; touch b/pyvenv.cfg; mkdir c/pyvenv.cfg' list")
    expect_sent(grid, "./list", "a/data b/data c/data")
    grid.script("job.sh", "#SBATCH -o log\n. .venv/bin/activate\npython3 -c 'import model'")
    grid.type("python3 -m venv --without-pip .venv; (cd .venv/lib/*/site-packages; touch model.py)")
    expect(grid.type("infinity run -q job.sh 2>&1"), "")


def plain_scripts_use_no_mpi(grid):
    grid.write("plain.py", "import json\n")
    grid.write("ranks.py", "from mpi4py import MPI\n")
    for name, uses_mpi in (("plain.py", False), ("ranks.py", os.path.exists("/usr/lib/python3/dist-packages/mpi4py"))):
        expect(json.loads(grid.type(f"infinity run --dry-run --json python3 {name}"))["uses-mpi"], uses_mpi)


if __name__ == "__main__":
    os.umask(0o022)
    run_cases({"all": [typical_secrets, named_files, needed_files, strict_umask, links, general_folders,
                       plain_scripts_use_no_mpi, returned_marker_of_a_venv, outputs_name_nothing,
                       directives_send_no_secrets, outputs_in_general_folders, venvs,
                       private_file_of_a_pattern, private_by_name_size_or_folder, many_private_files,
                       secret_in_an_activation_script, outputs_of_predecessors,
                       matched_outputs_of_predecessors, outputs_of_an_unfinished_predecessor, names_forge_no_hints]}, n_hosts=2)
