#!/usr/bin/env python3
"""Checks that a job's software travels with it to hosts that have only a minimal Debian.

Each case must give the same result under `infinity run` as under mpirun on the submitter.

usage: test-software.py BUILD-DIR [NAME…]"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True
from dht_grid import poll
from program_cases import (BENCH, HOME, MICROMAMBA, MPI4PY, create_conda_environment, create_root_file_system,
                           create_venv, download, run, run_cases)

SOLVER = """#include <mpi.h>
#include <stdio.h>
int scale (int value);
int main (int argc, char **argv) {
  int rank, sum;
  MPI_Init (&argc, &argv);
  MPI_Comm_rank (MPI_COMM_WORLD, &rank);
  rank = scale (rank);
  MPI_Allreduce (&rank, &sum, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
  printf ("sum %d\\n", sum);
  return MPI_Finalize ();
}
"""

SIMULATION = """import sys
import numpy
from mpi4py import MPI
total = MPI.COMM_WORLD.reduce(numpy.linalg.det(numpy.eye(2) * MPI.COMM_WORLD.rank))
if MPI.COMM_WORLD.rank == 0:
    print("result", round(total), numpy.__version__, MPI.get_vendor(), sys.prefix)
"""

HTTPS_SERVER = """import http.server, ssl
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain("server.pem", "key.pem")
server = http.server.HTTPServer(("", 443), http.server.SimpleHTTPRequestHandler)
server.socket = context.wrap_socket(server.socket, server_side=True)
print("listening", flush=True)
server.serve_forever()
"""

# Prints what `conda shell.posix activate NAME` does, for environments beside it.
FAKE_CONDA = """#!/bin/sh -e
[ "$1" != info ] || exec echo "base environment: ${0%/bin/*}"
prefix=$(cd "${0%/*}/../envs/${3:-..}" && pwd)
[ "$2" != hook ] || exit 0
echo "export PATH='$prefix/bin:${PATH#"$CONDA_PREFIX/bin:"}' CONDA_PREFIX='$prefix' CONDA_SHLVL=1"
[ ! -e "$prefix/etc/conda/activate.d/a.sh" ] || echo ". '$prefix/etc/conda/activate.d/a.sh'"
"""

MODULE_FILE = """#%Module
prepend-path PATH $env(HOME)/sw/1.0/bin
prepend-path LD_LIBRARY_PATH $env(HOME)/sw/1.0/lib
setenv SOLVER_FLAGS "--a --long --list --of --flags"
setenv SOLVER_TOKEN hunter2
catch {close [open $env(HOME)/written w]}
"""


def run_script(case, text, first="true", shell="bash", asks=()):
    """Returns the output and errors of a job script, and its status if that is not 0. It must first be refused for the
    paths in `asks`."""
    case.write("job.sh", f"#!/bin/{shell}\n#SBATCH -n 1\n{text}\n")
    line = f"{first}; infinity run -q job.sh"
    if asks:
        case.approve(line, *asks)
    return case.type(f"{line} 2>&1 || echo status $?")


def run_direct(case, arguments, first="true"):
    """Returns the output of a job, which must use encrypted direct sockets."""
    printed = case.type(f"{first}; infinity run -q --name {case.folder.name} {arguments}")
    shown = case.type(f"infinity job show {case.folder.name}")
    assert " direct sockets, encrypted\n" in shown, shown
    return printed


def libraries(case):
    """A library in the home directory, found in each of the loader's ways."""
    case.write("solver.c", SOLVER)
    case.write("scale.c", "int scale (int value) { return 7 * value; }\n")
    case.type("mkdir -p ~/opt/lib ~/opt/bin; echo secret >~/opt/lib/notes.txt; "
              "cc -shared -fPIC -Wl,-soname,libscale.so.1 -o ~/opt/lib/libscale.so.1.0 scale.c; "
              "ln -sf libscale.so.1.0 ~/opt/lib/libscale.so.1; "
              "mpicc -o solver solver.c ~/opt/lib/libscale.so.1; "
              "mpicc -o ~/opt/bin/solver solver.c ~/opt/lib/libscale.so.1 -Wl,-rpath,'$ORIGIN/../lib'")
    case.approve("LD_LIBRARY_PATH=~/opt/lib infinity run -n 4 ./solver", "~/opt")
    # A retry could add the library too, so check that it is found before the job runs.
    listed = case.type("LD_LIBRARY_PATH=~/opt/lib infinity run --dry-run -n 4 ./solver")
    assert "libscale.so.1.0" in listed, listed
    seen = case.type("LD_LIBRARY_PATH=~/opt/lib infinity run -q -n 1 --with ./solver ls ~/opt/lib")
    assert seen.split() == ["libscale.so.1", "libscale.so.1.0"], seen
    expected = ["42"] * 4
    assert case.compare("-n 4 ./solver", r"sum (\d+)", first="export LD_LIBRARY_PATH=~/opt/lib") == expected
    case.type("ln -s ~/opt/bin/solver linked")
    assert case.compare("-n 4 ./linked", r"sum (\d+)", first="PATH=~/opt/bin:$PATH") == expected
    assert case.compare("-n 4 solver", r"sum (\d+)", first="PATH=~/opt/bin:$PATH") == expected


def home_prefix(case):
    """The program finds its data relative to the path that it was started by."""
    case.write("solver", '#!/bin/sh\ncat "${0%/*}/../share/table"; ls "${0%/*}/.."\n')
    case.type("mkdir -p ~/sw/1.0/bin ~/sw/1.0/share ~/sw/1.0/src; mv solver ~/sw/1.0/bin; ln -s 1.0 ~/sw/current; "
              "echo 17 >~/sw/1.0/share/table")
    case.approve("infinity run ~/sw/1.0/bin/solver", "~/sw/1.0/share")
    assert case.type("infinity run -q -n 1 ~/sw/1.0/bin/solver").split() == ["17", "bin", "share"]
    # Neither a link nor an argument selects software.
    for command in ("~/sw/current/bin/solver", "sh -c '$HOME/sw/1.0/bin/solver'"):
        assert case.type(f"infinity run -q -n 1 --with ~/sw/1.0/bin/solver {command}").split() == ["17", "bin", "share"]
    case.type("rm -r ~/sw")


def toolchain(case):
    """Each script builds a program on the host. The last one needs MPICH's launcher."""
    case.write("solver.c", SOLVER + "#include <gmp.h>\nint scale (int value) { return mp_bits_per_limb * value; }\n")
    case.write("Makefile", "CC = mpicc\nLDLIBS = $(shell pkg-config --libs gmp)\nsolver:\n")
    case.write("CMakeLists.txt", "cmake_minimum_required(VERSION 3.13)\nproject(solver)\nfind_package(MPI REQUIRED)\n"
               "add_executable(solver solver.c)\ntarget_link_libraries(solver MPI::MPI_C gmp)\n")
    for build in ("make", "cmake .; cmake --build .", "make CC=mpicc.mpich"):
        case.write("job.sh", f"#!/bin/sh -e\n#SBATCH -n 2\n{build}\nsrun ./solver\n")
        printed = case.type("infinity run --to $(mktemp -d) job.sh 2>&1")
        assert printed.count("sum 64") == 2 and "retrying" not in printed, printed


def graphviz(case):
    """No package owns the list of plugins, or the links that configure the fonts."""
    case.write("graph.dot", "digraph { mesh -> solution }\n")
    assert case.compare("-n 1 dot -Tsvg graph.dot", r"^<.*")


def tex(case):
    """No package owns TeX's formats, font maps and file indexes."""
    case.write("a.tex", r"\documentclass{article}\begin{document}$x^2$\end{document}")
    assert case.compare("-n 1 pdflatex -halt-on-error ./a.tex", r"Output written on (.*page)")


def shell_script(case):
    case.write("count.sh", "#!/bin/sh -e\necho $OMPI_COMM_WORLD_RANK | awk '{print $1 * 3}' |\n"
               "  python3 -c 'import decimal; print(\"value\", decimal.Decimal(input()) + 1)'\n")
    # A retry could add Python too, so check that it is found before the job runs.
    listed = case.type("infinity run --dry-run -n 4 ./count.sh")
    assert re.search(r"^libpython3\S*-stdlib ", listed, re.MULTILINE), listed
    assert case.compare("-n 4 ./count.sh", r"value (\d+)") == ["1", "10", "4", "7"]


def venv(case):
    """The environment is inside the input."""
    case.type("python3 -m venv --without-pip env; cd env/lib/*/site-packages; echo 'VERSION = 17' >model.py")
    case.write("main.py", "import model, sys\nprint('version', model.VERSION, sys.prefix)\n")
    found = case.compare("-n 4 python3 main.py", r"version .*", first=f". {case.folder}/env/bin/activate")
    assert found == [f"version 17 {case.folder}/env"] * 4
    hidden = "sh -c '$(echo env bin python | tr \" \" /) main.py; true' main.py 2>&1"
    printed = case.type(f"infinity run -q {hidden} || echo status $?")
    assert f"looked for {case.folder}/env," in printed and "status 125" in printed, printed
    assert "named by a host" in case.send_missing("y")
    assert "version 17" in case.type(f"infinity run -q {hidden}")
    # A job's output must not make a folder look like an environment.
    case.type("infinity run -q sh -c 'mkdir -p fake/bin; echo a=1 >fake/pyvenv.cfg; echo 2 >fake/bin/data' main.py")
    case.write("poetry.lock", "")
    printed = case.type("infinity run -q sh -c 'absent; echo sh: 1: fake/bin/data: not found >&2; false' 2>&1 || :")
    assert "Poetry's environment" in printed and "lacks the environment" not in printed, printed


def module_tools(case):
    """A module brings its commands, and a compiler brings Python's headers."""
    def list_packages(options=""):
        listed = case.type(f"infinity run --dry-run -n 1 {options} env/bin/python -c pass")
        return sorted(re.findall(r"^(g\+\+|libpython(?=3\.\d+-dev))(?:3\S+)? ", listed, re.MULTILINE))

    case.type("python3 -m venv --without-pip env")
    assert list_packages() == []
    assert list_packages("--with gcc") == ["libpython"]
    case.type("cd env/lib/*/site-packages; touch pytensor.py")
    assert list_packages() == ["g++", "libpython"]


def sent_caches(case):
    """The job finds a model but no login, and its own cache files stay on the host."""
    case.write("job", '#!/bin/sh -e\ncd "$XDG_CACHE_HOME"; echo 1 >new; cat huggingface/hub/model/*; ls huggingface\n')
    case.type("mkdir -p ~/.cache/huggingface/hub/model; cd ~/.cache; echo 17 >huggingface/hub/model/weights; "
              "echo secret >huggingface/token; mkdir ~/moved; cp -r huggingface ~/moved")
    for ranks in ("-N 2 -n 2", "--array 1-2"):
        printed = case.type(f"infinity run -q {ranks} --with ~/.cache/huggingface/hub/model ./job")
        assert sorted(printed.split()) == ["17", "17", "hub", "hub"], printed
    printed = case.type("XDG_CACHE_HOME=~/moved infinity run -n 1 --with ~/moved ./job 2>&1")
    assert re.search(r"\n17\nhub\nJob .* finished after", printed), printed
    assert "Output files" not in printed, printed
    assert "discarded" not in printed, printed
    assert case.type("infinity run -q -n 1 --input ~/moved ls ~/moved/huggingface") == "hub\n"


def no_internet(case):
    case.write("get.py", "import os, socket\nprint('offline', os.environ['HF_HUB_OFFLINE'])\n"
               "socket.getaddrinfo('example.org', 443)\n")
    for ranks in ("-n 1", "--array 1"):
        printed = case.type(f"! infinity run {ranks} python3 get.py 2>&1")
        assert re.search(r"offline 1.*had no internet.*--internet.*--with", printed, re.S), printed
    printed = case.type("infinity run -n 1 echo Could not resolve host 2>&1")
    assert "--internet" not in printed, printed


def pymc(case):
    case.write("fit.py", """import pathlib, pymc, pytensor
with pymc.Model() as model:
    pymc.Normal("y", pymc.Normal("mean"), observed=[1, 2, 3])
    print("mean", pymc.find_MAP(progressbar=False)["mean"].round(2))
print("compiled", any(pathlib.Path(pytensor.config.compiledir).glob("tmp*/*.so")))
""")
    create_venv(case.folder / "env", "pymc<6")  # Later versions compile with Numba.
    printed = case.type("infinity run -n 1 --memory 2G env/bin/python fit.py 2>&1")
    assert "mean 1.5\n" in printed and "compiled True" in printed and "retrying" not in printed, printed


def cached_model(case):
    case.write("embed.py", """import huggingface_hub, onnxruntime
model = huggingface_hub.hf_hub_download("Xenova/all-MiniLM-L6-v2", "onnx/model.onnx")
inputs = {"input_ids": [[101, 8370, 102]], "attention_mask": [[1] * 3], "token_type_ids": [[0] * 3]}
print(onnxruntime.InferenceSession(model).run(None, inputs)[0][0, 0, :4].round(3))
""")
    create_venv(case.folder / "env", "huggingface_hub", "onnxruntime")
    download("env", f"HF_HOME={case.folder}/hf", case.folder / "env/bin/hf", "download", "Xenova/all-MiniLM-L6-v2",
             "onnx/model.onnx")
    case.type("mkdir -p ~/.cache/huggingface; cp -a hf/hub ~/.cache/huggingface; rm -r hf")
    expected = case.type("HF_HUB_OFFLINE=1 env/bin/python embed.py")
    command = "-q -n 1 env/bin/python embed.py"
    printed = case.type(f"! infinity run {command} 2>&1")
    assert "had no internet" in printed, printed
    for folder in ("huggingface", "huggingface/hub/models--Xenova--all-MiniLM-L6-v2"):
        assert case.type(f"infinity run --with ~/.cache/{folder} {command}") == expected


def conda_activate(case):
    """The script is submitted from the base environment."""
    case.write("conda", FAKE_CONDA)
    case.type("""mkdir -p ~/mini/bin ~/mini/etc/profile.d; mv conda ~/mini/bin; cd ~/mini
              echo false | tee bin/activate etc/profile.d/conda.sh >~/.bashrc
              for env in . envs/a envs/b; do
                mkdir -p $env/bin $env/conda-meta $env/etc/conda/activate.d
                printf '#!/bin/sh\\necho %s $MODE\\n' $env >$env/bin/tool; chmod +x $env/bin/tool
              done
              echo : >etc/conda/activate.d/a.sh
              echo 'export MODE=$SLURM_NTASKS' >envs/b/etc/conda/activate.d/a.sh""")
    base = "export CONDA_PREFIX=~/mini PATH=~/mini/bin:$PATH"
    printed = run_script(case, """set -eu; source ~/.bashrc; tool; eval "$(conda shell.bash hook)"
                         source "$HOME/mini/etc/profile.d/conda.sh"; conda activate a; srun tool
                         srun conda run -n b tool; tool; source ~/mini/bin/activate b; tool
                         conda deactivate; tool""", base, asks=["~/mini/envs/a", "~/mini/envs/b"])
    warning, printed = printed.split("\n", 1)
    assert warning.startswith("Warning: the job skips ~/.bashrc;"), warning
    assert printed == ".\nenvs/a\nenvs/b 1\nenvs/a\nenvs/b 1\n. 1\n", printed
    printed = run_script(case, "set -e; source ~/.bashrc; my_function")
    assert re.search("Job .* failed .*activate it before you submit", printed), printed
    printed = run_script(case, 'eval "$(conda shell.bash hook)"; conda activate a; tool; conda deactivate', "PATH=~/mini/bin:$PATH")
    assert printed == "envs/a\n", printed
    printed = run_script(case, "conda activate a; tool; eval \"$(echo conda activate b)\"; tool", "PATH=~/mini/bin:$PATH", "sh")
    assert re.fullmatch(r"(?=.*envs/a\n)(?=.*cannot run 'conda activate b').*status 1\n", printed, re.S), printed
    printed = run_script(case, "if true; then :; fi; case a in a) ;; esac; conda activate c; tool", base)
    assert re.fullmatch("infinity: cannot send the software for .*cannot find.*\nstatus 125\n", printed), printed
    printed = run_script(case, """if false; then conda activate c; fi; case a in b) conda activate d ;; esac
                         [ -e /cluster ] && conda activate e; source ~/mini/etc/profile.d/conda.sh; conda info
                         for name in a b; do conda activate $name; tool; done
                         source activate $(echo f); tool""", base)
    assert printed.count("will fail if") == 4 and "base environment: /home/owner/mini\nenvs/a\nenvs/b 1\n" in printed, printed
    assert re.search(r"cannot run 'conda activate f'.*status 1\n", printed, re.S), printed


def modules(case):
    case.write("solver.c", 'int scale (int); int main (void) { return scale (1); }\n')
    case.write("mods/solver/1.0", MODULE_FILE)
    case.type("""mkdir -p ~/sw/1.0/bin ~/sw/1.0/lib; cp -r mods ~/modulefiles
              echo 'int scale (int a) { return 7 * a; }' | cc -xc -shared -fPIC -o ~/sw/1.0/lib/libscale.so -
              cc -o ~/sw/1.0/bin/solver solver.c -L ~/sw/1.0/lib -lscale""")
    show = 'echo "$SOLVER_FLAGS/$SOLVER_TOKEN"'
    script = f"""source /etc/profile.d/lmod.sh; module use ~/modulefiles; {show}
             module load cluster/2 solver 2>&1; solver; echo $?; {show}; ml purge; {show}"""
    printed = run_script(case, script, asks=["~/modulefiles", "~/sw/1.0"])
    assert re.fullmatch("Warning: .* SOLVER_TOKEN.*\nhint: .* -x\n/\n.*'module load cluster/2 solver' fails.*\n"
                        "7\n--a .* --flags/\n/\n", printed), printed
    printed = run_script(case, f"for m in cluster solver; do module load $m; done; solver; echo $?; {show}",
                         "export MODULEPATH=~/modulefiles")
    assert "\n7\n--a --long --list --of --flags/\n" in printed, printed
    # The user's default version holds. This one would find its software only if it could see it.
    case.write("guarded", "#%Module\nif {[file exists $env(HOME)/sw/1.0]} { prepend-path PATH $env(HOME)/sw/1.0/bin }\n")
    case.type("mv guarded ~/modulefiles/solver/0.9; printf '#%%Module\\nmodule-version solver/0.9 default\\n' >~/.modulerc")
    printed = run_script(case, "module load solver; echo $LOADEDMODULES", "export MODULEPATH=~/modulefiles")
    assert re.fullmatch("Warning: 'module load solver' adds no folder .*\nhint: .* --with\\.?\nsolver/0.9\n", printed), printed
    case.type("rm ~/.modulerc")
    # A module file of the job's own could be someone else's.
    for line, first in (("module use mods; module load solver", "true"), ("ml solver", "export MODULEPATH=$PWD/mods")):
        printed = run_script(case, line, first)
        assert re.fullmatch("infinity: .*runs no conda or module file.*\nstatus 125\n", printed), printed
    case.type("test ! -e ~/written")


def modules_in_any_prefix(case):
    """Only the user's shell says that the folder is a module system."""
    prefix = case.folder.parent / "em"
    create_conda_environment(prefix, "environment-modules")
    case.type("mkdir -p ~/mods/foo; printf '#%%Module\\nsetenv FOO 1\\n' >~/mods/foo/1")
    first = f". {prefix}/init/sh; export MODULEPATH=~/mods"
    for start, asks in ("", []), ("source $MODULESHOME/init/bash; ", [prefix]):
        printed = run_script(case, f"{start}module load foo/1; echo FOO=$FOO", first, asks=asks)
        assert printed.endswith("\nFOO=1\n"), printed


def locale(case):
    """The job writes a decimal comma, but Infinity's English messages don't."""
    case.type("mkdir ~/locales; localedef -i de_DE -f ISO-8859-1 ~/locales/de_DE")
    line = "LOCPATH=~/locales LC_ALL=de_DE infinity run -n 1 printf '%.1f\\n' 1"
    case.approve(line, "~/locales/de_DE")
    printed = case.type(f"{line} 2>&1")
    assert "\n1,0\n" in printed and re.search(r"after [\d.]+ m?s", printed), printed


def retries(case):
    """No scan can find a module or a command whose name is computed."""
    site = "~/python/site-packages"  # beside os.py, like pyenv's, of which only the imported part is sent
    case.type(f"mkdir -p {site} ~/bin ~/project/model; echo 'VALUE = 5' >{site}/plugin_a.py; "
              "touch ~/python/os.py ~/project/model/__init__.py; cp /bin/true ~/bin/private-tool; "
              f"infinity places add --with {site}")
    case.write("load.py", "import importlib, os\nprint('start', flush=True)\n"
               "print('value', importlib.import_module('plugin_' + 'a').VALUE, flush=True)\n"
               "os.system('nin' + 'ja --version | wc -l')\n")
    start = f"PYTHONPATH={site}:~/project infinity run -q -n 1 --input . --with ~/python/os.py"
    assert case.type(f"{start} python3 load.py 2>../errors || {{ cat ../errors >&2; false; }}") == "start\nvalue 5\n0\nstart\nvalue 5\n1\n"
    errors = case.type("cat ../errors")
    assert re.findall(r"retrying with the missing (.*?) \(", errors) == ["Python module 'plugin_a'", "command 'ninja'"], errors
    assert errors.count("is from the failed attempt") == 1, errors
    assert case.type(f"{start} python3 load.py 2>&1") == "start\nvalue 5\n1\n"

    printed = case.type(f"{start} python3 -c 'import plugin_b' 2>&1 || echo status $?")
    assert re.search(r"'plugin_b' was not sent, and Infinity cannot locate it.*status 1\n", printed, re.S), printed
    printed = case.type(f"{start} python3 -c '__import__(\"mod\" + \"el\")' 2>&1 || echo status $?")
    assert "looked for ~/project/model," in printed and "retrying" not in printed, printed
    assert "named by a host" in case.send_missing("y")
    case.type(f"{start} python3 -c '__import__(\"mod\" + \"el\")'")
    printed = case.type(f"PATH=$PATH:~/bin {start} sh -c '$(echo private-tool); true' 2>&1 || echo status $?")
    assert re.search(r"looked for ~/bin/private-tool,.*status 125\n", printed, re.S), printed
    case.type(f"mkdir {site}/plugin_c; cd {site}/plugin_c; touch __init__.py; truncate -s 1001MB data")
    printed = case.type(f"{start} python3 -c '__import__(\"plugin_\" + \"c\")' 2>&1 || echo status $?; rm -r {site}/plugin_c")
    assert re.search(r"at most 1 GB is added.*looked for \S+/plugin_c.*status 1\n", printed, re.S), printed
    assert "retrying" not in printed, printed


def array_retries(case):
    """The tasks that missed a command run again, and only that run counts."""
    case.write("rows", "")
    case.write("task", "#!/bin/sh -e\necho $1 >>rows\n[ $1 -le 6 ] || $(echo xml)lint --version\necho $1\n")
    expected = [str(i) for i in range(1, 13)]
    assert case.type("infinity run --array 1-12 ./task {} 2>../errors || { cat ../errors >&2; false; }").split() == expected
    assert case.type("sort -n rows").split() == expected
    errors = case.type("cat ../errors")
    assert errors.count("with the missing command 'xmllint'") == 1, errors
    printed = case.type("mkdir -p ~/bin; cp /bin/true ~/bin/private-tool; PATH=$PATH:~/bin "
                        "infinity run -q --array 1-2 sh -c '$(echo private-tool)' 2>&1 || echo status $?")
    assert re.search(r"needs software that was not sent.*looked for ~/bin/private-tool,.*status 125\n", printed, re.S), printed


def array_sweep(case):
    """numpy fits a line to each of 200 files, and gnuplot then draws the slopes."""
    for i in range(200):
        case.write(f"data/{i:03}.csv", "".join(f"{x},{i * x + 7}\n" for x in range(100)))
    case.write("fit.py", "import sys, numpy\nx, y = numpy.loadtxt(sys.argv[1], delimiter=',').T\n"
               "numpy.savetxt(sys.argv[2], [numpy.polyfit(x, y, 1)])\n")
    case.write("plot.sh", "#!/bin/sh -e\n#SBATCH --time=5\ncat out/*.txt >fits\n"
               "gnuplot -e 'set terminal svg; plot \"fits\" using 1' >slopes.svg\n")
    case.type("mkdir out; infinity submit --name fit --each 'data/*.csv' python3 fit.py {} out/{/.}.txt; "
              "infinity submit --name plot --after fit-1 plot.sh; infinity job wait fit-1; infinity job wait plot-1")
    fits = [[round(float(word), 6) for word in line.split()] for line in case.type("cat fits").splitlines()]
    assert fits == [[i, 7] for i in range(200)], fits
    assert case.type("cat slopes.svg") == case.type("./plot.sh; cat slopes.svg")


def named_package(case):
    start, command = "infinity run -q -n 1", "sh -c 'ls /usr/bin | grep -c ^ninja$ || true'"
    assert case.type(f"{start} {command}; {start} --with ninja-build {command}") == "0\n1\n"


def late_mount(case):
    """The kernel refuses an overlay on /usr once something is mounted below it. The mount stays."""
    job = "infinity run -q --host elm --with ninja-build ninja --version"
    case.type("cp /usr/bin/mount .; chmod u-s mount")  # a bare host has none
    case.lab.on("elm", f"{case.folder}/mount", "-t", "tmpfs", "tmpfs", "/usr/src")
    expected = case.type("ninja --version")
    poll(lambda: case.type(f"{job} || true") == expected, lambda: case.type(f"{job} 2>&1 || true"))


def wrong_architecture(case):
    """The image's shell claims to be for s390x, so no host is leased."""
    header = bytearray(pathlib.Path("/bin/sh").read_bytes())
    header[18:20] = (22).to_bytes(2, sys.byteorder)  # e_machine
    case.write("root/bin/sh", "#!")
    (case.folder / "root/bin/sh").write_bytes(header)
    printed = case.type("tar -C root -cf root.tar .; ! infinity run -n 1 --image root.tar sh -c true 2>&1")
    assert "Running" not in printed and "s390x needed" in printed, printed
    printed = case.type("infinity run --dry-run -n 1 --image root.tar sh -c true 2>&1")
    assert "Would run" not in printed and "s390x needed" in printed, printed


def paths(case):
    """The job has the submitter's paths, but not its private files or variables."""
    data = case.folder.parent / "data"
    data.mkdir()
    (data / "x").write_text("outside\n", encoding="utf-8")
    case.write("in.txt", "inside\n")
    printed = case.type("echo private >~/private; API_TOKEN=private infinity run -n 1 --input . --input ../data "
                        "sh -c 'pwd; echo $HOME $API_TOKEN; cat $PWD/in.txt ../data/x; ls -A ~'")
    assert printed.split() == [str(case.folder), "/home/owner", "inside", "outside"], printed


def hosts_are_bare(case):
    for host in case.lab.hosts[1:-1]:
        assert case.lab.on(host, "sh", "-c", "ls /usr/bin/mpiexec /usr/bin/python3 /usr/bin/cc /usr/lib/*/libmpi* || true") == ""
    assert "Open MPI" in case.type("! infinity run --no-software -n 4 /bin/sh -c true 2>&1")


def https(case):
    """A job trusts the same certificates as the submitter."""
    lab = case.lab
    case.type("openssl req -x509 -newkey ed25519 -nodes -subj /CN=example.org -keyout key.pem -out server.pem")
    lab.on(lab.hosts[1], lab.infinity, "host", "set", "--internet=yes")
    fetch = "infinity run --wait --force --to . taskfetch --ignore-robots --retries 0 https://example.org/"
    bundle = "/etc/ssl/certs/ca-certificates.crt"
    with subprocess.Popen([*lab.enter(lab.hosts[-1], "--net"), "python3", "-c", HTTPS_SERVER], cwd=case.folder,
                          stdout=subprocess.PIPE) as server:
        try:
            assert server.stdout.readline()
            assert "certificate" in case.type(f"! {fetch}; cat fetch.jsonl")
            assert '"status": 200' in case.type(f"mount --bind server.pem {bundle}; {fetch}; umount {bundle}; cat fetch.jsonl")
        finally:
            server.kill()


def lammps(case):
    shutil.copy(BENCH / "in.melt", case.folder)
    assert len(case.compare("-n 4 lmp -in in.melt", r"^ +\d+(?: +-?[\d.]+){5} *$", then="grep -q 'on 4 procs' log.lammps")) == 6
    # LAMMPS finds this potential among its data files.
    case.write("in.copper", "units metal\nlattice fcc 3.615\nregion box block 0 4 0 4 0 4\ncreate_box 1 box\n"
               "create_atoms 1 box\npair_style eam\npair_coeff 1 1 Cu_u3.eam\nrun 0\nprint \"energy $(pe:%.3f)\"\n")
    case.compare("-n 4 lmp -in in.copper", r"^energy -[\d.]+", first="export LAMMPS_POTENTIALS=/usr/share/lammps/potentials")


def fortran_with_lapack(case):
    case.write("solver.f90", """program solver
  use mpi
  integer :: status, rank, pivots(2)
  real(8) :: a(2, 2) = reshape([2, 1, 1, 3], [2, 2]), b(2)
  call mpi_init(status)
  call mpi_comm_rank(mpi_comm_world, rank, status)
  b = [5 * rank, 0]
  call dgesv(2, 1, a, 2, pivots, b, 2, status)
  call mpi_allreduce(mpi_in_place, b, 2, mpi_real8, mpi_sum, mpi_comm_world, status)
  print *, 'solution', nint(b)
  call mpi_finalize(status)
end program
""")
    case.type("mpif90 -o solver solver.f90 -llapack")
    assert case.compare("-n 4 ./solver", r"solution +(\d+) +(-\d+)") == [("18", "-6")] * 4


def python_with_numpy(case):
    case.write("sim.py", SIMULATION)
    assert case.compare("-n 4 python3 sim.py", r"result .*")[0].startswith("result 14 ")
    case.type("python3 -m venv --without-pip --system-site-packages ~/sim-env")
    assert case.compare("-n 4 python3 sim.py", r"result .*", first=". ~/sim-env/bin/activate")[0].endswith("sim-env")


def python_user_site(case):
    """A distribution as `pip install --user` leaves it: with data, metadata and a command."""
    site = f"local/lib/{os.path.basename(os.path.realpath('/usr/bin/python3'))}/site-packages"
    case.write(f"{site}/model/__init__.py", "import importlib.metadata, pkgutil\n"
               "def main(): print('model', importlib.metadata.version('model'), pkgutil.get_data('model', 'table').decode())\n")
    case.write(f"{site}/model/table", "17")
    case.write(f"{site}/model-2.dist-info/METADATA", "Name: model\nVersion: 2\n")
    case.write(f"{site}/model-2.dist-info/RECORD", "model/__init__.py,,\nmodel-2.dist-info/METADATA,,\n../../../bin/model,,\n")
    case.write("local/bin/model", "#!/usr/bin/python3\nimport model\nmodel.main()\n")
    case.write("run.sh", "#!/bin/sh\nmodel\n")
    case.type("mkdir -p ~/.local; cp -r local/* ~/.local; rm -r local")
    case.write("main.py", "import model\nmodel.main()\n")
    case.approve("infinity run python3 main.py", f"~/.{site}")
    assert case.compare("-n 4 python3 main.py", r"model .*") == ["model 2 17"] * 4
    for command, *paths in ("model", f"~/.{site}"), ("./run.sh", f"~/.{site}", "~/.local/bin/model"):
        case.forget_answers()
        case.approve(f"PATH=~/.local/bin:$PATH infinity run {command}", *paths)
        assert case.compare(f"-n 4 {command}", r"model .*", first="PATH=~/.local/bin:$PATH") == ["model 2 17"] * 4


def r_user_library(case):
    """The default library, one in a variable, and one that a startup file names. ~/.Renviron is left out."""
    case.write("model/DESCRIPTION", "Package: model\nVersion: 1.0\n")
    case.write("model/NAMESPACE", "export(answer)\n")
    case.write("model/R/model.R", "answer <- 17\n")
    case.write("fit.R", 'library(model)\ncat(paste("answer", answer, "\\n"))\n')
    default = case.type("Rscript -e 'cat(Sys.getenv(\"R_LIBS_USER\"))'")
    case.type("mkdir -p ~/built; R CMD INSTALL --no-docs --no-test-load -l ~/built model 2>&1; rm -r model")
    for first, library, *startup in (("true", default.replace(HOME, "~")), ("export R_LIBS_USER=~/rlibs", "~/rlibs"),
                                     ("printf 'API_TOKEN=private\\nR_LIBS_USER=~/rlibs\\n' >~/.Renviron", "~/rlibs",
                                      "~/.Renviron"),
                                     ("""echo '.libPaths("~/rlibs")' >~/.Rprofile""", "~/rlibs", "~/.Rprofile")):
        case.type(f"mkdir -p {library}; cp -r ~/built/model {library}")
        case.approve(f"{first}; infinity run Rscript fit.R", library, *startup, sends_private="~/.Rprofile" in startup)
        assert case.compare("-n 2 Rscript fit.R", r"answer \d+", first=first) == ["answer 17"] * 2
        case.forget_answers()
        case.type(f"rm -rf {library} ~/.Renviron ~/.Rprofile")


def r_computed_source(case):
    """No scan sees which packages the script loads, and the job's status hides R's error."""
    case.write("model/DESCRIPTION", "Package: model\nVersion: 1.0\n")
    case.write("model/NAMESPACE", "export(answer)\n")
    case.write("model/R/model.R", "answer <- 7\n")
    library = case.type("Rscript -e 'cat(Sys.getenv(\"R_LIBS_USER\"))'")
    case.type(f"mkdir -p {library}/notes; R CMD INSTALL --no-docs --no-test-load model 2>&1; rm -r model; "
              f"echo private | tee {library}/todo.txt {library}/notes/todo.txt")
    case.write("lib.R", f'library(abind); library(model); cat(answer, dir("{library}"), file = "out")\n')
    case.write("main.R", 'source(file.path(getwd(), paste0("lib", ".R")))\n')
    case.write("job.sh", "#!/bin/sh\n#SBATCH --time=2\nR CMD BATCH --no-save main.R\necho finished\n")
    case.approve("infinity run job.sh", f"{library.replace(HOME, '~')}/model")
    printed = case.type("infinity run job.sh 2>&1")
    assert case.type("cat out || cat main.Rout") == "7 model" and "retrying" not in printed, printed
    case.type(f"rm -r {library}")


def r_with_rmpi(case):
    case.write("fit.R", """library(Rmpi)
set.seed(mpi.comm.rank(0)); x <- 1:50; y <- 2 * x + rnorm(50)
slope <- mpi.allreduce(unname(coef(lm(y ~ x))[2]), type = 2, op = "sum", comm = 0)
cat(sprintf("slope %.6f\\n", slope))
mpi.quit()
""")
    assert len(case.compare("-n 4 Rscript fit.R", r"slope [\d.]+")) == 4


def r_with_rcpp(case):
    """No scan sees which file and function compile the code, and R's errors go to a file."""
    case.write("twice.cpp", "#include <Rcpp.h>\n// [[Rcpp::export]]\nint twice (int value) { return 2 * value; }\n")
    case.write("R/build.R", 'library(Rcpp)\nlapply("twice.cpp", sourceCpp)\n')
    case.write("fit.R", 'source(file.path("R", "build.R"))\ncat(twice(21), file = "answer.txt")\n')
    printed = case.type("infinity run R CMD BATCH fit.R 2>&1 || { cat fit.Rout >&2; false; }")
    assert case.type("cat answer.txt") == "42" and "retrying" not in printed, printed


def r_with_renv(case):
    """The project's library links to a package in renv's cache. Debian has no renv, so it comes from conda-forge."""
    prefix = case.folder.parent / "renv-files"
    version = case.type("Rscript -e 'cat(R.version$major, substr(R.version$minor, 1, 1), sep = \"\")'")
    create_conda_environment(prefix, "--no-deps", f"r-renv=*=r{version}*")
    case.write("model/DESCRIPTION", "Package: model\nVersion: 1.0\nRepository: local\n")
    case.write("model/NAMESPACE", "export(answer)\n")
    case.write("model/R/model.R", "answer <- 17\n")
    case.type(f"""mkdir -p ~/repository/src/contrib; tar -czf ~/repository/src/contrib/model_1.0.tar.gz model; rm -r model
              R_LIBS={prefix}/lib/R/library Rscript -e 'tools::write_PACKAGES("~/repository/src/contrib")' \\
                -e 'options(repos = c(local = "file:///home/owner/repository"), renv.consent = TRUE)' \\
                -e 'renv::init(bare = TRUE); renv::install("model"); renv::snapshot(type = "all")'""")
    assert "/.cache/R/renv/cache/" in case.type("find renv/library -name model -printf %l")
    case.write("fit.R", 'library(model)\ncat("answer", answer, "\\n")\n')
    case.approve("infinity run Rscript fit.R", "~/.cache/R/renv/cache")
    printed = case.type("infinity run Rscript fit.R 2>&1")
    assert "answer 17" in printed and not re.search("Warning|retrying|not sent", printed), printed


def julia(case):
    """The package has an artifact. Both are put into the depot by hand, as is an empty registry."""
    prefix = case.folder.parent / "julia-env"
    create_conda_environment(prefix, "julia")
    uuid, tree = "7876af07-990d-54b4-ab0e-23690620f79a", "1" * 40
    case.write("Project.toml", f'[deps]\nModel = "{uuid}"\n')
    case.write("Manifest.toml", f'manifest_format = "2.0"\n[[deps.Model]]\nuuid = "{uuid}"\n'
               f'git-tree-sha1 = "{tree}"\nversion = "1.0.0"\n')
    case.write("Model.jl", f"""module Model
answer() = readchomp(only(filter(isfile, joinpath.(DEPOT_PATH, "artifacts/{tree}/table"))))
end
""")
    case.write("fit.jl", """import Pkg
Pkg.instantiate()
is_compiled = Base.isprecompiled(Base.identify_package("Model"))
using Model
println("answer ", Model.answer(), " ", is_compiled)
""")
    case.write("registries/General/Registry.toml",
               'name = "General"\nuuid = "23338594-aafe-5451-b93e-139f81909106"\nrepo = "none"\n[packages]\n')
    case.write("load.jl", 'using Model\nprintln("answer ", Model.answer(), " ", readdir(DEPOT_PATH[1]))\n')
    first = f"PATH={prefix}/bin:$PATH"
    case.type(f"""{first}; slug=$(julia -e 'print(Base.version_slug(Base.UUID("{uuid}"), Base.SHA1("{tree}")))')
              mkdir -p ~/.julia/packages/Model/$slug/src ~/.julia/artifacts/{tree}; echo 17 >~/.julia/artifacts/{tree}/table
              mv registries ~/.julia; mv Model.jl ~/.julia/packages/Model/$slug/src
              environment=~/.julia/environments/$(julia -e 'print("v$(VERSION.major).$(VERSION.minor)")')
              mkdir -p $environment; mv *.toml $environment; julia fit.jl""")
    depot = [f"~/.julia/{name}" for name in ("artifacts", "compiled", "environments", "packages", "registries")]
    case.approve(f"{first}; infinity run julia fit.jl", prefix, *depot)
    printed = case.type(f"{first}; infinity run julia fit.jl 2>&1")
    assert "answer 17 true" in printed and not re.search("^Warning|retrying|not sent", printed, re.M), printed
    # Other options need other compiled code, as another processor would.
    printed = case.type(f"{first}; infinity run julia --check-bounds=yes load.jl 2>&1")
    assert 'answer 17 ["compiled"' in printed and "Output files" not in printed, printed
    # A program in another repository includes its neighbor.
    case.write("model/src/main.jl", 'include("util.jl")\nprintln("twice ", twice(21))\n')
    case.write("model/src/util.jl", "twice(value) = 2 * value\n")
    case.type("git init -q model; mv model ~/model")
    line = f"{first}; infinity run -q julia ~/model/src/main.jl"
    case.approve(line, "~/model", is_for_all_projects=False)
    assert case.type(f"{line} 2>&1") == "twice 42\n"
    # Active, the environment has a depot of its own, and needs no question.
    case.forget_answers()
    case.type("rm -rf ~/.julia ~/model")
    case.write("active.sh", f"export CONDA_PREFIX={prefix} {first}\n. {prefix}/etc/conda/activate.d/julia_activate.sh\n"
               "infinity run -q julia -e 'print(17)'\n")
    assert case.type("bash -e active.sh 2>&1") == "17"


def juliaup(case):
    """The real launcher starts a stand-in, because its versions come from the internet."""
    prefix = case.folder.parent / "juliaup-env"
    create_conda_environment(prefix, "juliaup")
    version = "1.10.0+0.x64.linux.gnu"
    case.write(f"juliaup/julia-{version}/bin/julia", "#!/bin/sh\necho started\n")
    case.write("juliaup/juliaup.json", json.dumps({
        "Default": "1.10.0", "InstalledVersions": {version: {"Path": f"./julia-{version}"}},
        "InstalledChannels": {"1.10.0": {"Version": version}}}))
    case.type("mkdir -p ~/.julia; mv juliaup ~/.julia")
    line = f"export CONDA_PREFIX={prefix} PATH={prefix}/bin:$PATH; infinity run julia"
    case.approve(line, f"~/.julia/juliaup/julia-{version}", "~/.julia/juliaup/juliaup.json")
    printed = case.type(f"{line} 2>&1")
    assert "\nstarted\n" in printed and "Output files" not in printed and "Warning" not in printed, printed


def jupyter_kernel(case):
    """The guide's recipe. The kernel is a venv that nothing else selects."""
    tools, kernel = case.folder.parent / "jupyter-env", case.folder.parent / "kernel-env"
    create_venv(tools, "nbconvert")
    create_venv(kernel, "ipykernel")
    case.type(f"{kernel}/bin/python -m ipykernel install --user --name sim")
    cell = {"cell_type": "code", "metadata": {}, "outputs": [], "execution_count": None,
            "source": "import sys; print('in', sys.prefix)"}
    case.write("a.ipynb", json.dumps({"nbformat": 4, "nbformat_minor": 2, "cells": [cell],
                                      "metadata": {"kernelspec": {"name": "sim", "display_name": "sim"}}}))
    case.type(f". {tools}/bin/activate; infinity run --with ~/.local/share/jupyter/kernels/sim --with {kernel} "
              "jupyter nbconvert --execute --to markdown a.ipynb")
    assert f"in {kernel}" in case.type("cat a.md")


def conda(case):
    """The environment has its own Python, numpy and Open MPI 5."""
    prefix = case.folder.parent / "conda-env"
    create_conda_environment(prefix, "python=3.12", "openmpi>=5", "mpi4py", "numpy")
    case.write("sim.py", SIMULATION)
    found = case.compare("-n 4 python3 sim.py", r"result .*", first=f"export CONDA_PREFIX={prefix} PATH={prefix}/bin:$PATH")
    assert re.fullmatch(rf"result 14 \S+ \('Open MPI', \(5, .*\) {prefix}", found[0]), found
    assert found[0] in run_direct(case, "-n 4 python3 sim.py", f"export CONDA_PREFIX={prefix} PATH={prefix}/bin:$PATH")
    case.write("app.py", "from mpi4py import MPI\nprint(f'app {MPI.COMM_WORLD.Get_attr(MPI.APPNUM)}')\n")
    assert case.compare("-n 1 python3 app.py : -n 3 python3 app.py", r"app \d",
                        first=f"export CONDA_PREFIX={prefix} PATH={prefix}/bin:$PATH") == ["app 0"] + ["app 1"] * 3


def real_conda_activate(case):
    """The named environment has MPICH, which the script imports by a computed name."""
    root = case.folder.parent / "miniforge"
    create_conda_environment(root, "conda")
    create_conda_environment(root / "envs/sim", "python=3.12", "mpich", "mpi4py")
    case.write("sim.py", "import importlib, sys\nMPI = importlib.import_module('mpi4' + 'py.MPI')\n"
               "sys.stdout.write(f'{MPI.COMM_WORLD.size} {sys.prefix}\\n')\n")
    printed = run_script(case, "#SBATCH -n 2\nsource $(conda info --base)/etc/profile.d/conda.sh\n"
                         "conda activate sim\nmpirun python sim.py", f". {root}/etc/profile.d/conda.sh; conda activate",
                         asks=[root / "envs/sim"])
    assert printed == f"2 {root}/envs/sim\n" * 2, printed
    case.write("sim.py", "from mpi4py import MPI\nprint(MPI.COMM_WORLD.allreduce(1))\n")
    assert run_direct(case, "-n 4 python sim.py", f". {root}/etc/profile.d/conda.sh; conda activate sim") == "4\n" * 4


def images(case):
    """An image of this release with Open MPI, as a root file system and as podman saves it."""
    images_dir = case.folder.parent / "image-files"
    images_dir.mkdir(mode=0o700)
    create_root_file_system(images_dir / "root.tar", "openmpi-bin")
    podman = ["env", f"XDG_RUNTIME_DIR={images_dir}", "podman", "--root", f"{images_dir}/storage",
              "--runroot", f"{images_dir}/run", "--storage-driver", "vfs"]
    try:
        run([*podman, "import", "--change", "ENV GREETING=hello", f"{images_dir}/root.tar", "base"])
        run([*podman, "save", "-o", f"{images_dir}/docker-archive.tar", "base"])
        run([*podman, "rmi", "base"])
    finally:
        run([*podman, "system", "migrate"])  # ends the process that holds podman's user namespace
    case.write("solver.c", SOLVER + "int scale (int value) { return 7 * value; }\n")
    case.type("mpicc -o solver solver.c")
    for name in ("root", "docker-archive"):
        option = f"--image {images_dir}/{name}.tar"
        assert case.compare("-n 4 ./solver", r"sum (\d+)", options=option) == ["42"] * 4
        printed = case.type(f"infinity run {option} -n 1 sh -c 'command -v apt-get; echo $GREETING'")
        assert printed.split() == ["/usr/bin/apt-get"] + (["hello"] if name != "root" else []), printed
    assert run_direct(case, f"{option} -n 4 ./solver") == "sum 42\n" * 4
    assert "Debian" in case.type(f"infinity run {option} -n 2 /usr/bin/cat /etc/os-release")
    refused = case.type(f"infinity run {option} /usr/bin/lmp 2>&1 || echo status $?")
    assert refused.startswith("infinity: cannot find the program") and "status 127" in refused, refused


def cache(case):
    """Hosts list what the earlier cases left in their caches, and can clear it."""
    case.type("infinity run -N 2 sh -c true")
    for host in case.lab.hosts[1:-1]:
        assert json.loads(case.lab.on(host, case.lab.infinity, "cache", "--json"))
        case.lab.on(host, case.lab.infinity, "cache", "clear")
        assert not json.loads(case.lab.on(host, case.lab.infinity, "cache", "--json"))


# The file that each case needs, and the package that provides it.
MPICC = ("/usr/bin/mpicc", "libopenmpi-dev")
NUMPY = ("/usr/lib/python3/dist-packages/numpy", "python3-numpy")
PYTHON = ("/usr/bin/python3", "python3")
PYTHON_HEADERS = ("/usr/bin/python3-config", "python3-dev")
EXTENSION_TOOLS = ("/usr/bin/g++", "g++") if os.path.exists(PYTHON_HEADERS[0]) else PYTHON_HEADERS
SHELL = ("/bin/sh", "dash")
NEEDS = {
    hosts_are_bare: SHELL,
    libraries: MPICC,
    home_prefix: SHELL,
    toolchain: ("/usr/bin/cmake", "cmake"),
    graphviz: ("/usr/bin/dot", "graphviz"),
    tex: ("/usr/bin/pdflatex", "texlive-latex-base"),
    shell_script: PYTHON,
    venv: PYTHON,
    conda_activate: SHELL,
    modules_in_any_prefix: (MICROMAMBA, "micromamba"),
    modules: ("/etc/profile.d/lmod.sh", "lmod"),
    locale: ("/usr/share/i18n/locales/de_DE", "locales"),
    retries: ("/usr/bin/ninja", "ninja-build"),
    array_retries: ("/usr/bin/xmllint", "libxml2-utils"),
    array_sweep: ("/usr/bin/gnuplot", "gnuplot-nox") if os.path.exists(NUMPY[0]) else NUMPY,
    module_tools: EXTENSION_TOOLS,
    sent_caches: SHELL,
    no_internet: PYTHON,
    cached_model: PYTHON,
    pymc: EXTENSION_TOOLS,
    named_package: ("/usr/bin/ninja", "ninja-build"),
    wrong_architecture: SHELL,
    paths: SHELL,
    https: ("/usr/bin/openssl", "openssl"),
    lammps: ("/usr/share/lammps/potentials/Cu_u3.eam", "lammps"),
    fortran_with_lapack: (f"/usr/lib/{os.uname().machine}-linux-gnu/liblapack.so", "liblapack-dev"),
    python_with_numpy: MPI4PY,
    python_user_site: PYTHON,
    r_user_library: ("/usr/bin/Rscript", "r-base-core"),
    r_computed_source: ("/usr/lib/R/site-library/abind", "r-cran-abind"),
    r_with_rmpi: ("/usr/lib/R/site-library/Rmpi", "r-cran-rmpi"),
    r_with_rcpp: ("/usr/lib/R/site-library/Rcpp", "r-cran-rcpp"),
    r_with_renv: (MICROMAMBA, "micromamba") if os.path.exists("/usr/bin/Rscript") else ("/usr/bin/Rscript", "r-base-core"),
    julia: (MICROMAMBA, "micromamba"),
    juliaup: (MICROMAMBA, "micromamba"),
    jupyter_kernel: PYTHON,
    conda: (MICROMAMBA, "micromamba"),
    real_conda_activate: (MICROMAMBA, "micromamba"),
    images: ("/usr/bin/podman", "podman"),
    cache: SHELL,
    late_mount: ("/usr/bin/ninja", "ninja-build"),
}

if __name__ == "__main__":
    run_cases(NEEDS)
