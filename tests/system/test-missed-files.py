#!/usr/bin/env python3
"""Checks what a job's outcome says about the files and commands that the job did not find.

usage: test-missed-files.py BUILD-DIR [NAME…]"""

import json
import re
import shutil
import sys

sys.dont_write_bytecode = True
from program_cases import BENCH, MICROMAMBA, create_conda_environment, create_venv, run_cases

LOOKED_FOR = re.compile(r"he job looked for (.*), which w(?:as|ere) not sent")
SETTINGS = """.bashrc .profile .inputrc .gitconfig .Rhistory .Renviron .R/Makevars .lesshst .condarc .python_history
    .config/matplotlib/matplotlibrc .config/fontconfig/fonts.conf .config/snakemake/default/config.yaml
    .cache/matplotlib/fontlist-v330.json .cache/fontconfig/CACHEDIR.TAG .local/share/fonts/a.ttf .fonts/a.ttf
    .matplotlib/matplotlibrc .openmpi/mca-params.conf .openmpi/components/README .pmix/mca-params.conf
    .java/.userPrefs/prefs.xml .ipython/profile_default/ipython_config.py .conda/environments.txt
    .terminfo/x/xterm .local/bin/unused bin/unused Documents/notes.txt .pythonrc .lammpsrc"""


def run(case, arguments, first="true"):
    """Returns all that the command prints, with its status if that is not 0."""
    return case.type(f"{first}; infinity run {arguments} 2>&1 || echo status $?")


def show(case, job):
    return json.loads(case.type(f"infinity job show --json {job}"))


def expect_named(printed, *expected):
    assert LOOKED_FOR.findall(printed) == list(expected), printed


def quiet_miss(case):
    """The error goes to a file, and the script ends with status 0."""
    case.type("mkdir -p ~/.models; echo 12345 >~/.models/weights")
    case.write("job.sh", """#!/bin/sh
#SBATCH --time=5
python3 -c 'import pathlib; print(pathlib.Path.home().joinpath(".models", "weights").stat().st_size)' >size 2>errors
echo finished
""")
    for options in "", "-q":
        printed = run(case, f"--name quiet {options} job.sh")
        expect_named(printed, "~/.models/weights")
        assert "status" not in printed, printed
    expect_named(case.type("infinity job show quiet-1"), "~/.models/weights")
    expect_named(case.type("infinity job wait -q quiet-1 2>&1"), "~/.models/weights")
    expect_named(run(case, "--input ~/.models/weights job.sh"))
    assert case.type("cat size") == "6\n"


def every_host_and_task(case):
    case.type("mkdir -p ~/sets/far ~/sets/tasks; touch ~/sets/far/1 ~/sets/tasks/3")
    case.write("rank", '#!/bin/sh\ntest -e "$HOME/$(echo sets)/far/$OMPI_COMM_WORLD_RANK"; true\n')
    expect_named(run(case, "-q -N 2 --slots 1 ./rank"), "~/sets/far/1")
    # Tasks look for their own outputs, which arrive while the array runs.
    case.write("task", '#!/bin/sh\ntest -e out$1 || echo $1 >out$1\ncat "$HOME/$(echo sets)/tasks/$1" 2>/dev/null; true\n')
    expect_named(run(case, "-q --array 1-6 ./task {}"), "~/sets/tasks/3")


def tasks_that_did_without(case):
    """Only the last task fails without the file. The others succeed with a wrong output."""
    case.type("echo 7 >~/factor")
    case.write("task", '#!/bin/sh\ncat "$HOME/$(echo factor)" >out$1 2>/dev/null || [ $1 -lt 3 ]\n')
    printed = run(case, "--array 1-3 ./task {}")
    assert "status 123" in printed and "--send-missing" in printed, printed
    assert "named by a host" in case.send_missing("y")
    case.type("infinity job wait")
    assert case.type("cat out1 out2 out3") == "7\n" * 3


def only_failed_tasks_run_again(case):
    case.type("echo 7 >~/divisor")
    case.write("task", '#!/bin/sh -e\n[ $1 != 4 ] || cat "$HOME/$(echo divisor)"\necho $1 >>t.csv\n')
    assert "--send-missing" in run(case, "--array 1-6 ./task {}")
    assert "Retrying" in case.send_missing("y")
    case.type("infinity job wait")
    assert case.type("sort t.csv") == case.type("seq 6")


def repeated_rows_need_a_yes(case):
    """The first task does without the file. A retry in between must not hide that."""
    case.type("echo 7 >~/offset")
    case.write("task", '#!/bin/sh -e\ncat "$HOME/$(echo offset)" || [ $1 = 1 ]\necho $1 >>t.csv\n')
    assert "--send-missing" in run(case, "--name rows --array 1-2%1 ./task {}")
    case.type("infinity job retry rows-1; ! infinity job wait rows-1")
    shown = case.send_missing("y", "n")
    assert "add its rows to t.csv again" in shown and "run 'infinity job retry rows-1'" in shown, shown
    case.type("! infinity job show rows-2")
    case.type("rm t.csv")
    assert "Run all tasks again?" in case.send_missing("y")
    case.type("infinity job wait")
    assert case.type("sort t.csv") == "1\n2\n"


def library_behind_a_link(case):
    """The user approves the target, but the job loads the library by the name of the link."""
    case.type("""mkdir ~/plugins; echo 'int one (void) { return 1; }' | cc -xc - -shared -fPIC -o ~/plugins/libone.so.1.0
              ln -s libone.so.1.0 ~/plugins/libone.so.1""")
    case.write("job", '#!/bin/sh\nname=$(echo eno | rev)\ncat "${LD_LIBRARY_PATH%%:*}/lib$name.so.1" >copy 2>/dev/null && exit\n'
                      'echo "sim: error while loading shared libraries: lib$name.so.1: cannot open shared object file" >&2\n'
                      'exit 127\n')
    first = "export LD_LIBRARY_PATH=~/plugins"
    assert "--send-missing" in run(case, "./job </dev/null", first)
    assert "libone.so.1.0  software named by a host" in case.send_missing("y")
    case.type("infinity job wait; cmp copy ~/plugins/libone.so.1.0")
    # The answer does not cover another target.
    case.type("echo other >~/plugins/other; ln -sf other ~/plugins/libone.so.1")
    assert "status 127" in run(case, "./job", first)


def own_files_are_not_named(case):
    case.write("input", "1\n")
    case.write(".hydra/config", "1\n")
    case.write("job", '#!/bin/sh\nrm input .hydra/config; cat input .hydra/config\n'
                      'out="$HOME/$(echo elsewhere)"; test -e "$out/result" || mkdir "$out"; echo 1 >"$out/result"\n')
    printed = run(case, "./job", first="mkdir ~/elsewhere; touch ~/elsewhere/result")
    assert "cat: input: No such file" in printed and "elsewhere/result" in printed, printed
    expect_named(printed)


def dishonest_list(case):
    """A job can look for any path, as a host can name any."""
    private = [".ssh/id_ed25519", ".ssh", ".aws/credentials", ".config/gh/hosts.yml", ".kube/config", ".netrc",
               "other/.env", "other/.git/HEAD", "other/key.pem", "other/ignored/data", "other/link", "other/../.ssh", ".", "..",
               "other/bin/tool"]
    case.type("cd; mkdir -p .ssh .aws .config/gh .kube other/.git other/ignored other/bin; echo ignored >other/.infinityignore; "
              "touch .ssh/id_ed25519 .aws/credentials .config/gh/hosts.yml .kube/config .netrc; cd other; "
              "touch .env .git/HEAD key.pem ignored/data a b c d bin/tool; chmod 600 key.pem; chmod 700 bin/tool; "
              "ln -s ../.ssh/id_ed25519 link")
    case.write(".infinityignore", "skipped\n")
    case.type("touch skipped .env .DS_Store")
    case.write("probe", '#!/bin/sh\nwhile read -r name; do cat "$HOME/$name"; done 2>/dev/null\n'
                        'for name in deppiks vne.; do cat "$(echo $name | rev)"; done 2>/dev/null\nexit 3\n')
    printed = case.type(f"printf '%s\\n' {' '.join(private)} | PATH=$PATH:~/other/bin infinity run ./probe 2>&1 || true")
    expect_named(printed)
    assert "DS_Store" not in printed and "status 3" in printed, printed
    printed = case.type("printf 'other/%s\\n' a b c d | infinity run ./probe 2>&1 || true")
    expect_named(printed, "~/other/a, ~/other/b, ~/other/c and 1 more")
    job = show(case, "")
    assert len(job["missed-paths"]) == 4 and job["remedy"]["names"] == job["missed-paths"], job
    # Only the question can send them.
    assert "--send-missing" in printed and "--input" not in printed, printed
    assert "no terminal" in case.type("infinity job retry --send-missing 2>&1 || true")
    asked = case.send_missing("n")
    assert asked.count("named by a host") == 4 and "other/d" in asked, asked
    assert "other/" not in case.type("infinity run --dry-run ./probe 2>&1")


def replaced_project(case):
    """The answer must not be saved for the folder that now has the project's path."""
    case.write("p/job", '#!/bin/sh\ncat "$HOME/$(echo wanted)"\n')
    printed = case.type("touch ~/wanted p/.infinityignore; cd p; infinity run ./job 2>&1 || true")
    expect_named(printed, "~/wanted")
    case.type("mv p old; cp -r old p")
    shown = case.send_missing("y")
    assert "moved, removed or replaced" in shown and "named by a host" not in shown, shown


def damaged_table(case):
    case.write("job", "#!/bin/sh\nhead -c 10M /dev/urandom 1<>/infinity/lookups 2>/dev/null\ncat /no/such 2>&1\necho alive\n")
    printed = run(case, "-q ./job")
    assert printed == "cat: /no/such: No such file or directory\nalive\n", printed


def flood(case):
    """Ten thousand misses in one folder leave space for another folder's."""
    case.type("mkdir ~/late; touch ~/late/data")
    case.write("job", '#!/bin/sh\nfor i in $(seq 10000); do test -e "$PWD/a/long/folder/for/the/outputs/of/this/job/$i"; done\n'
                      'test -e "$HOME/$(echo late)/data" || true\n')
    expect_named(run(case, "-q ./job"), "~/late/data")


def system_calls(case):
    """libuv passes statx() to syscall()."""
    case.type("mkdir ~/raw; cd ~/raw; touch checked opened; mkdir folder")
    case.write("probe.c", r"""#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>
int main (void) {
  char info[256];
  int home = open (getenv ("HOME"), O_PATH);
  if (syscall (SYS_statx, home, "raw/checked", 0, 0, info) != -1 || errno != ENOENT) return 1;
  if (syscall (SYS_openat, home, "raw/opened", O_RDONLY) != -1 || errno != ENOENT) return 2;
  if (syscall (SYS_openat, home, "raw/folder/new", O_WRONLY | O_CREAT, 0666) != -1) return 3;
  if (syscall (SYS_statx, home, NULL, 0, 0, info) != -1) return 4;
  return syscall (SYS_getpid) != getpid ();
}
""")
    case.type("gcc -D_GNU_SOURCE probe.c -o probe; rm probe.c")
    printed = run(case, "-q ./probe")
    expect_named(printed, "~/raw/checked, ~/raw/opened and ~/raw/folder")
    assert "status" not in printed, printed


def scratch_is_recorded(case):
    case.write("job", "#!/bin/sh\nfor top in scratch tmp; do test -e /$top/ada-scratch/in.dat; done\n"
                      "tr '\\0' '\\n' </infinity/lookups | grep -a /in.dat\n")
    printed = run(case, "-q ./job")
    assert printed == "/scratch/ada-scratch/in.dat\n/tmp/ada-scratch/in.dat\n", printed


def scratch_of_a_tool_is_not_named(case):
    case.type("mkdir -p /tmp/hsperfdata_ada /tmp/results_ada")
    case.write("job", "#!/bin/sh\nfor name in hsperfdata results; do test -e /tmp/${name}_$(echo ada); done\ntrue\n")
    expect_named(run(case, "-q ./job"), "/tmp/results_ada")


def host_names(case):
    """The job hides its errors, and succeeds. It can name anything, as a host can."""
    ignored = ["localhost", "$(hostname)", "nodot", "192.0.2.1", "elm.local", "'a b.example.org'",
               "\"$(printf 'a\\033[2J.example.org')\"", "$(printf 'long.%.0s' $(seq 60))org"]
    case.write("job", f'#!/bin/sh\nfor name in {" ".join(ignored)} "$@"; do getent ahosts "$name"; done >/dev/null\n'
                      'test -e "$HOME/$(echo unsent)"\necho finished\n')
    assert run(case, "-q ./job") == "finished\n"
    expected = "he job tried to reach data.example.org, but had no internet access"
    printed = run(case, "--name offline ./job Data.Example.org. data.example.org")
    assert expected in printed and "--internet" in printed and "status" not in printed, printed
    assert expected in case.type("infinity job show offline-1")
    remedy = show(case, "offline-1")["remedy"]
    assert (remedy["code"], remedy["names"]) == ("request-internet", ["data.example.org"]), remedy
    printed = run(case, "-q --array 1-20 ./job n{}.example.org")
    assert re.search(r"tried to reach (n\d+.example.org(, | and )){3}13 more", printed), printed
    # A missed file keeps its remedy.
    printed = run(case, "-q ./job data.example.org", first="touch ~/unsent")
    assert expected in printed and "--send-missing" in printed, printed


def pip_without_internet(case):
    case.write("job.sh", "#!/bin/sh\n#SBATCH --time=5\n"
                         "pip install --user --break-system-packages --retries 0 absent\necho finished\n")
    printed = run(case, "job.sh")
    assert "tried to reach pypi.org" in printed and "\nstatus" not in printed, printed


def julia_checks_a_file(case):
    create_conda_environment(case.folder / "../julia", "julia")
    case.type("mkdir ~/tables; touch ~/tables/a.csv")
    case.write("sim.jl", 'println(isfile(joinpath(homedir(), "tables", ARGS[1])))\n')
    first = "export CONDA_PREFIX=$(realpath ../julia); PATH=$CONDA_PREFIX/bin:$PATH; julia sim.jl a.csv"
    expect_named(run(case, "--memory 2G julia sim.jl a.csv", first), "~/tables/a.csv")
    expect_healthy(case, "--memory 2G julia sim.jl b.csv", first)


def errors_in_a_file(case):
    """Each attempt fails at the next command, and prints nothing."""
    commands = ["ninja", "xmllint", "openssl", "git", "make"]
    case.write("job", "#!/bin/sh -e\nexec >/dev/null 2>&1\n" + "".join(
        f"$(echo {name[::-1]} | rev) {'version' if name == 'openssl' else '--version'}\n" for name in commands))
    printed = run(case, "-q ./job")
    assert re.findall(r"retrying with the missing command '(\w+)'", printed) == commands, printed
    assert "status" not in printed and "Retrying:" not in printed, printed
    printed = run(case, "-q ./job")
    assert "retrying" not in printed and "status" not in printed, printed


def array_errors_in_a_file(case):
    """The tasks take long enough for checkpoints, which must not commit their failures."""
    case.write("task", "#!/bin/sh -e\nsleep 1\n$(echo xml)lint --version >/dev/null 2>&1\necho $1\n")
    printed = case.type("infinity run -q --array 1-24 ./task {} 2>../errors || { cat ../errors >&2; false; }")
    assert printed.split() == [str(i) for i in range(1, 25)], printed


def header_and_library(case):
    case.write("build", '#!/bin/sh -e\nname=$(echo bilz | rev)\n'
                        'printf "#include <$name.h>\\nint main (void) { return !zlibVersion (); }" >/tmp/a.c\n'
                        'gcc /tmp/a.c -l${name%lib} -o /tmp/a 2>/dev/null\n/tmp/a\necho built\n')
    printed = run(case, "-q ./build")
    assert "retrying with the missing file '/usr/include/zlib.h'" in printed and "\nbuilt\n" in printed, printed


def optional_command(case):
    case.write("job", '#!/bin/sh\ncommand -v $(echo nin)ja\nsleep "$1"\nexit "$2"\n')
    assert run(case, "-q --name optional ./job 0 0") == ""
    expect_named(case.type("infinity job show optional-1"))
    job = show(case, "optional-1")
    assert job["attempt"] == 1 and job["missed-software"] == ["ninja"], job


def probed_command(case):
    """R looks for timedatectl. That is not why a task has failed."""
    case.write("task.R", 'Sys.unsetenv("TZ"); zone <- Sys.timezone(); quit(status = commandArgs(TRUE) == "2")\n')
    case.type("touch ~/.Renviron; infinity places add --leave-out ~/.Renviron")
    printed = run(case, "--name probe --array 1-2 Rscript task.R {}")
    assert "status 123" in printed and not re.search("retrying|timedatectl", printed), printed
    job = show(case, "probe-1")
    assert job["attempt"] == 1 and not job.get("missed-software"), job


def computed_r(case):
    """Only a retry finds R, which does not start without a file that its package generates."""
    case.write("job", "#!/bin/sh\n$(echo tpircsR | rev) -e 'cat(\"answer\", 6 * 7)'\n")
    printed = run(case, "./job")
    assert "retrying with the missing command 'Rscript'" in printed, printed
    assert "answer 42" in printed and "Renviron" not in printed, printed


def late_failure(case):
    case.write("job", '#!/bin/sh\nsleep 62\n$(echo nin)ja --version 2>/dev/null\n')
    printed = run(case, "./job")
    expect_named(printed, "ninja")
    assert "retrying" not in printed, printed


def expect_healthy(case, arguments, first="true"):
    """Runs the job twice, because the first leaves outputs."""
    case.type(f"cd; for path in {' '.join(SETTINGS.split())}; do mkdir -p $(dirname $path); touch $path; done")
    case.type("git init -q; touch .DS_Store .env; mkdir -p __pycache__ .vscode; touch .vscode/settings.json")
    for _ in range(2):
        printed = run(case, arguments, first=f"PATH=~/bin:~/.local/bin:$PATH; {first}")
        assert "tried to reach" not in printed, printed
        assert "looked for" not in printed and "retrying" not in printed and "\nstatus" not in printed, printed


def healthy_shell(case):
    case.write("job.sh", "#!/bin/bash -l\n#SBATCH -n 2\nmkdir -p out; ls -l | sort >out/list; srun hostname; date\n")
    expect_healthy(case, "job.sh")


def healthy_gcc(case):
    case.write("a.c", '#include <math.h>\n#include <stdio.h>\nint main (int n) { printf ("%f", sin (n)); }\n')
    expect_healthy(case, "sh -c 'gcc a.c -lm -o /tmp/a && /tmp/a'")


def healthy_mpi(case):
    case.write("a.c", "#include <mpi.h>\nint main (void) { MPI_Init (0, 0); MPI_Barrier (MPI_COMM_WORLD); MPI_Finalize (); }\n")
    case.type("mpicc a.c -o a")
    expect_healthy(case, "-N 2 -n 4 ./a")


def healthy_python(case):
    create_venv(case.folder / "env", "pandas", "scipy", "scikit-learn", "matplotlib")
    case.write("fit.py", """import matplotlib.pyplot, pandas, scipy.stats, sklearn.linear_model
table = pandas.DataFrame({"x": [1, 2, 3], "y": [2, 4, 7]})
sklearn.linear_model.LinearRegression().fit(table[["x"]], table.y)
table.to_csv("table.csv")
table.plot().figure.savefig("plot.png")
""")
    expect_healthy(case, "--memory 2G python fit.py", first=". env/bin/activate")


def healthy_r(case):
    case.write("fit.R", 'png("plot.png"); plot(cars); write.csv(coef(lm(dist ~ speed, cars)), "fit.csv")\n')
    case.type("touch ~/.Renviron; infinity places add --leave-out ~/.Renviron")
    expect_healthy(case, "R CMD BATCH fit.R", first="mkdir -p $(Rscript -e 'cat(Sys.getenv(\"R_LIBS_USER\"))')")


def healthy_java(case):
    case.write("Main.java", "class Main { public static void main (String[] args) { System.out.println (1); } }\n")
    case.type("javac Main.java")
    expect_healthy(case, "--memory 2G java Main")


def healthy_lammps(case):
    shutil.copy(BENCH / "in.melt", case.folder)
    expect_healthy(case, "-n 4 lmp -in in.melt")


def healthy_snakemake(case):
    create_venv(case.folder / "env", "snakemake")
    case.write("Snakefile", 'rule all:\n    output: "out/a"\n    shell: "date >{output}"\n')
    expect_healthy(case, "snakemake --cores 1 --forceall", first=". env/bin/activate")


SHELL = ("/bin/sh", "dash")
VENV = ("/usr/share/doc/python3-venv", "python3-venv")
NEEDS = {
    quiet_miss: ("/usr/bin/python3", "python3"),
    every_host_and_task: SHELL,
    tasks_that_did_without: SHELL,
    only_failed_tasks_run_again: SHELL,
    repeated_rows_need_a_yes: SHELL,
    library_behind_a_link: ("/usr/bin/gcc", "gcc"),
    own_files_are_not_named: SHELL,
    dishonest_list: SHELL,
    replaced_project: SHELL,
    damaged_table: SHELL,
    flood: SHELL,
    system_calls: ("/usr/bin/gcc", "gcc"),
    scratch_is_recorded: SHELL,
    scratch_of_a_tool_is_not_named: SHELL,
    host_names: SHELL,
    pip_without_internet: ("/usr/bin/pip", "python3-pip"),
    julia_checks_a_file: (MICROMAMBA, "micromamba"),
    errors_in_a_file: ("/usr/bin/xmllint", "libxml2-utils"),
    array_errors_in_a_file: ("/usr/bin/xmllint", "libxml2-utils"),
    header_and_library: ("/usr/include/zlib.h", "zlib1g-dev"),
    optional_command: ("/usr/bin/ninja", "ninja-build"),
    probed_command: ("/usr/bin/Rscript", "r-base-core"),
    computed_r: ("/usr/bin/Rscript", "r-base-core"),
    late_failure: ("/usr/bin/ninja", "ninja-build"),
    healthy_shell: SHELL,
    healthy_gcc: ("/usr/bin/gcc", "gcc"),
    healthy_mpi: ("/usr/bin/mpicc", "libopenmpi-dev"),
    healthy_python: VENV,
    healthy_r: ("/usr/bin/Rscript", "r-base-core"),
    healthy_java: ("/usr/bin/javac", "default-jdk-headless"),
    healthy_lammps: ("/usr/bin/lmp", "lammps"),
    healthy_snakemake: VENV,
}

if __name__ == "__main__":
    run_cases(NEEDS)
