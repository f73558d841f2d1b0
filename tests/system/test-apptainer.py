#!/usr/bin/env python3
"""Checks SIF files, and scripts that call Apptainer, on hosts that have only a minimal Debian.

usage: test-apptainer.py BUILD-DIR [NAME…]"""

import json
import os
import pathlib
import re
import shutil
import struct
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
import terminal
from program_cases import MICROMAMBA, SUBMITTER, SkipTest, download, run, run_cases

PROGRAMS = ["sh", "bash", "cat", "env", "ls", "mkdir", "sort"]
VARIABLES = 'export PATH="/opt/bin:$PATH"\nGREETING="${GREETING:-"hello world"}"\nexport GREETING\n'
ODD_NAMES = ['a b"\\c', "#", "new\nline"]
ROOT_OFFSET = 8192


def write_root(root):
    """Writes a small root file system with this machine's shells, and a `python` of its own."""
    for name in PROGRAMS:
        program = shutil.which(name)
        for path in [f"/bin/{name}", *re.findall(r"/\S+", run(["ldd", program]))]:
            (root / path[1:]).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(path, root / path[1:])
    (root / "opt/bin").mkdir(parents=True)
    (root / "opt/bin/python").write_text('#!/bin/sh\necho "image python: $GREETING: $*"\n')
    (root / "opt/bin/python").chmod(0o755)
    for name in ODD_NAMES:
        (root / "opt" / name).write_text("odd\n")
    os.link(root / "opt" / ODD_NAMES[0], root / "opt/hard")
    (root / "opt/soft").symlink_to(ODD_NAMES[0])
    os.mkfifo(root / "opt/fifo")


def write_sif(path, variables=VARIABLES, partition_type=2, fill=write_root):
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder, "root")
        fill(root)
        (root / ".singularity.d/env").mkdir(parents=True)
        (root / ".singularity.d/env/90-environment.sh").write_text(variables)
        (root / ".singularity.d/runscript").write_text('#!/bin/sh\nexec python run "$@"\n')
        (root / ".singularity.d/runscript").chmod(0o755)
        run(["mksquashfs", root, f"{folder}/squashfs", "-quiet", "-no-progress"])
        header = struct.pack("<32s10s46xQQ", b"#!/usr/bin/env run-singularity\n", b"SIF_MAGIC", 1, 4096)
        descriptor = struct.pack("<I?12xQ176xII", 0x4004, True, ROOT_OFFSET, 1, partition_type)
        start = (header.ljust(4096, b"\0") + descriptor).ljust(ROOT_OFFSET, b"\0")
        path.write_bytes(start + pathlib.Path(folder, "squashfs").read_bytes())


def expect_refusal(case, arguments, text):
    printed = case.type(f"infinity submit {arguments} 2>&1 </dev/null || echo refused")
    assert text in printed and printed.endswith("refused\n"), (text, printed)


def sif_file(case):
    write_sif(case.folder / "a.sif")
    printed = case.type("GREETING=mine infinity run -q -n 1 --image a.sif python x")
    assert printed == "image python: hello world: x\n", printed
    printed = case.type("infinity run -q -n 1 --image a.sif sh -c 'cd /opt; cat a* ? new* hard soft'")
    assert printed == "odd\n" * 5, printed


def damaged_files(case):
    write_sif(case.folder / "a.sif")
    whole = (case.folder / "a.sif").read_bytes()
    (case.folder / "header.sif").write_bytes(whole[:2000])
    expect_refusal(case, "--image header.sif sh", "damaged SIF file")
    (case.folder / "short.sif").write_bytes(whole[:len(whole) // 2])
    expect_refusal(case, "--image short.sif sh", "unsquashfs: ")
    (case.folder / "data.sif").write_bytes(whole[:ROOT_OFFSET + 4096] + bytes(4096) + whole[ROOT_OFFSET + 8192:])
    expect_refusal(case, "--image data.sif sh", "unsquashfs: ")
    write_sif(case.folder / "overlay.sif", partition_type=4)
    expect_refusal(case, "--image overlay.sif sh", "has an overlay")
    write_sif(case.folder / "command.sif", f"export A=$(touch {case.folder}/ran)\n")
    expect_refusal(case, "--image command.sif sh", "runs commands to set its variables")
    assert not (case.folder / "ran").exists()
    for line in (r'export A="${X:-\\$(id)}"', r"A=$'\';id;#'"):
        write_sif(case.folder / "quoted.sif", f"{line}\n")
        expect_refusal(case, "--image quoted.sif sh", "runs commands to set its variables")
    write_sif(case.folder / "memory.sif", "A=x\n" + "A=$A$A\n" * 28 + "unset A\n")
    expect_refusal(case, "--image memory.sif sh", "cannot read the variables")


def run_script(case, text, shell="bash", options=""):
    case.write("job.sh", f"#!/bin/{shell}\n{text}\n")
    return case.type(f"infinity run -q {options} job.sh 2>&1 || echo status $?")


def scripts(case):
    write_sif(case.folder / "a.sif", VARIABLES + "export COMPUTED=$(cat /opt/hard)\n")
    case.write("steps.sh", 'step() { $RUN python "$1"; }\n')
    text = """#SBATCH -n 1 -c 2
set -eu
module load apptainer
cd "$SLURM_SUBMIT_DIR"
IMAGE=${IMAGE:-$PWD/a.sif}
RUN="singularity exec --nv -B $PWD:$PWD $IMAGE"
. ./steps.sh
mkdir -p out
for i in 1 2; do step $i; done >out/steps
srun apptainer run --env GREETING=hi "$IMAGE" x
echo "outside: ${GREETING:-unset}"
echo input | apptainer exec a.sif sh -c 'cat; echo $COMPUTED; exit 3'"""
    for shell in ("bash", "sh"):
        printed = run_script(case, text, shell)
        assert printed.startswith("image python: hi: run x\noutside: unset\ninput\nodd\n"), printed
        assert printed.endswith("status 3\n"), printed
        assert (case.folder / "out/steps").read_text() == "image python: hello world: 1\nimage python: hello world: 2\n"
        shutil.rmtree(case.folder / "out")
    assert run_script(case, "#SBATCH -n 2\napptainer exec a.sif python") == "image python: hello world: \n"
    loop = "for ((i = 0; i < 2; i++))\ndo apptainer exec a.sif python $i; done"
    assert run_script(case, loop) == "image python: hello world: 0\nimage python: hello world: 1\n"
    assert run_script(case, "apptainer exec a.sif python") == "image python: hello world: \n"
    # Only the job can see that the second image is another one.
    printed = run_script(case, "for i in $(echo a b); do apptainer exec $i.sif python; done", options="--image a.sif")
    assert f"and not '{case.folder}/b.sif'" in printed and "status 125" in printed, printed
    printed = run_script(case, "for i in $(echo none/.. v2); do apptainer exec $i/a.sif python $i; done", options="--image a.sif")
    assert printed.count("image python") == 1 and f"and not '{case.folder}/v2/a.sif'" in printed, printed
    assert run_script(case, "while read i; do apptainer exec a.sif python $i; done <<<x") == "image python: hello world: x\n"
    # A `cd` and a function end with their shell, unless the function is exported.
    case.write("sub/enter.sh", "#!/bin/bash\ncd sub\n")
    printed = run_script(case, """(cd sub); top=$(cd $NONE; pwd); sub/enter.sh
python() { apptainer exec a.sif python "$@"; }
export -f python
time python 1; bash -c 'python 2'""")
    assert re.findall("hello world: (.)", printed) == ["1", "2"], printed


def script_arguments(case):
    """The script's arguments name its folder, a second script and the image."""
    write_sif(case.folder / "a.sif")
    case.write("work/input", "")
    case.write("bin/inner.sh", '#!/bin/bash\nIMAGE=$1\nsingularity exec $IMAGE python "$2"\n')
    case.write("job.sh", '#!/bin/bash\n#SBATCH -n 1\nset -euo pipefail\ncd $1\n$2/inner.sh "$3" ${4:-x}\n')
    printed = case.type("infinity run -q job.sh work ../bin $PWD/a.sif")
    assert printed == "image python: hello world: x\n", printed
    # In each of these, $1 is not the script's first argument.
    for line in ["shift; $1 x", "set -- python; $1 x", "f() { $1 x; }; f python", "sh -c '$1 x' sh python",
                 "for i in 1 2; do $1 x; shift; done"]:
        case.write("job.sh", f"#!/bin/bash\n#SBATCH -n 1\napptainer exec a.sif python\n{line}\n")
        expect_refusal(case, "job.sh echo python", "runs 'python' outside its image")


def binds(case):
    """A bind gives the job's files another name, and the user's program replaces the image's."""
    write_sif(case.folder / "a.sif")
    case.write("data/in.txt", "input\n")
    case.write("mine/python", "#!/bin/sh\necho my python\n")
    printed = run_script(case, """mkdir -p out
export APPTAINER_BIND=$PWD/mine:/opt/bin
apptainer exec -B data:/mnt/data:ro,"$SLURM_SUBMIT_DIR/out":/results --pwd /results a.sif \\
  sh -c 'cat /mnt/data/in.txt >copy; python'""")
    assert printed == "my python\n", printed
    assert (case.folder / "out/copy").read_text() == "input\n"


def write_python_root(root):
    write_root(root)
    (root / "opt/bin/python3.9").write_text('#!/bin/sh\n[ "$PYTHONNOUSERSITE" ] || ls ~/.local/lib/*/site-packages\n')
    (root / "opt/bin/python3.9").chmod(0o755)


def user_packages(case):
    """Apptainer would let the image's Python use what `pip install --user` has installed for that version."""
    write_sif(case.folder / "a.sif", fill=write_python_root)
    case.type("for v in 3.9 3.8; do d=~/.local/lib/python$v/site-packages; mkdir -p $d; echo >$d/for$v.py; done")
    try:
        assert run_script(case, "apptainer exec --no-home a.sif python3.9") == ""
        case.write("job.sh", "#!/bin/sh\napptainer exec a.sif python3.9; apptainer exec -C a.sif python3.9\n")
        case.approve("infinity run job.sh", "~/.local/lib/python3.9/site-packages", is_for_all_projects=False)
        assert case.type("infinity run -q job.sh") == "for3.9.py\n"
    finally:
        case.type("rm -r ~/.local/lib/python3.[89]")


def without_unsquashfs(case):
    write_sif(case.folder / "a.sif")
    case.write("job.sh", "#!/bin/sh\n#SBATCH -n 1\napptainer exec a.sif python\n")
    jobs = case.type("infinity jobs --all --json")
    case.type("mount --bind /dev/null /usr/bin/unsquashfs")
    try:
        expect_refusal(case, "job.sh", "install the package squashfs-tools")
    finally:
        case.type("umount /usr/bin/unsquashfs")
    assert len(json.loads(case.type("infinity jobs --all --json"))) == len(json.loads(jobs))


def surroundings(case):
    """The script sees a file for its image, no startup file, and only basic commands."""
    write_sif(case.folder / "a.sif")
    (case.folder / "images").mkdir()
    (case.folder / "linked").symlink_to("images")
    shutil.copy(case.folder / "a.sif", case.folder / "images/b.sif")
    whole = (case.folder / "a.sif").read_bytes()
    for shell, image in ("bash", "a.sif"), ("sh", "images/b.sif"), ("bash", "linked/b.sif"):
        printed = run_script(case, f"""set -e
. ~/.bashrc
. /etc/profile.d/modules.sh
SIF={image}
[ -f $SIF ]; [ -r $SIF ]; [ -s $SIF ]; ls $SIF
apptainer exec $SIF python >out""", shell)
        assert printed.endswith(f"{image}\n") and "No such" not in printed, printed
        assert "the job skips ~/.bashrc" in printed, printed
        assert "image python" in (case.folder / "out").read_text()
        assert (case.folder / image).read_bytes() == whole
        (case.folder / "out").unlink()
    printed = run_script(case, "apptainer exec a.sif ls /opt/hard; P=ls; declare -n R=P; R=python; $P")
    assert "python: command not found" in printed and "image python" not in printed, printed


def waiting_job(case):
    """A job that waits keeps its image in the cache, although it has a manifest of its own."""
    write_sif(case.folder / "held.sif")
    case.write("job.sh", "#!/bin/sh\n#SBATCH -n 1\napptainer exec held.sif python >out\n")
    case.type("infinity submit --name first --host ash --slots all --no-software /bin/sh -c 'while :; do :; done'")
    case.type("infinity submit --name second --host ash job.sh")
    case.type("infinity cache clear")
    cached = case.type("infinity cache --json")
    assert "held.sif" in cached, cached
    case.type("infinity job cancel first-1; infinity job wait second-1")
    assert "image python" in (case.folder / "out").read_text()


def refusals(case):
    write_sif(case.folder / "a.sif")
    case.write("inner.sh", "#!/bin/sh\npython plot.py\n")
    case.write("plot.py", "#!/usr/bin/env python\n")
    call = "apptainer exec a.sif python"
    case.write("calls.sh", f"#!/bin/sh\n{call}\n")
    outside = ["python x", "x=$(python x)", "srun -n 1 python x", "time env A=1 python x", "./inner.sh", "sh inner.sh",
               "bash -c 'python x'", "P=python; $P x", "ls | xargs python", "trap 'python x' EXIT", "eval python x",
               "function f { python x; }", ">log python x", "echo ${A:-$(python x)}", "cat <<E\n$(python x)\nE",
               f"mpirun -n 1 {call} : -n 1 python x", "for ((;;)) do python x; done", "for i do python x; done"]
    outside += [f"python() {{ {call}; }}; {line}" for line in ("env python", "command python", "srun python", "./inner.sh")]
    problems = {f"{call}; {line}": "runs 'python' outside its image" for line in outside} | {
        f"{call}; ./plot.py": "runs './plot.py' outside",
        f"{call}; conda activate x": "runs 'conda' outside",
        f"{call}; apptainer exec b.sif ls": "'b.sif' is a second image",
        "I=a.sif; f() { apptainer exec $I ls; }; f; I=b.sif; f": "'b.sif' is a second image",
        "read I; apptainer exec $I ls": "cannot tell which image '${I}' is",
        "apptainer exec docker://debian ls": "cannot download the image",
        "apptainer pull a.sif docker://debian": "and not 'pull'",
        "apptainer exec -B $TMPDIR:/data a.sif ls": "cannot tell which folder the bind",
        f"export APPTAINER_BIND=/a,/b:/tmp; {call}": "the bind '/b:/tmp' would replace",
        f"apptainer exec -B $PWD:/opt/bin a.sif python; {call}": "only some calls bind '/opt/bin'",
        "apptainer exec -B a.sif:$PWD/inner.sh a.sif ls": "would replace",
        "apptainer exec -B $PWD:/data a.sif sh -c 'find /data -type f'": "write '/data/'",
        "apptainer exec -B /bin a.sif ls": "would replace programs of the image",
        "apptainer exec --overlay o.img a.sif ls": "option '--overlay'",
        f"{call} | cut -c 1": "which has no 'cut'",
        f"timeout 9 {call}": "which has no 'timeout'",
        f"/opt/apptainer/bin/{call}": "call it without its folder",
        f"mpirun {call}": "cannot find Open MPI",
        f"#SBATCH -n 2\nsrun {call}": "cannot find Open MPI",
        "PATH=$PWD:$PATH; calls.sh": "this call is too indirect",
        "apptainer exec missing.sif ls": "missing.sif",
    }
    jobs = case.type("infinity jobs --json")
    for text, problem in problems.items():
        case.write("job.sh", f"#!/bin/bash\n#SBATCH -n 1\n{text}\n")
        expect_refusal(case, "job.sh", problem)
    case.write("job.sh", f"#!/bin/bash\n#SBATCH --frob\n#SBATCH -t soon\nmake; {call}; apptainer pull a; srun -t 1 {call}\n")
    for problem in "--frob", "--time", "runs 'make'", "not 'pull'", "calls srun":
        expect_refusal(case, "job.sh", problem)
    case.write("long.sh", ": a b c d e f g\n" * 60000)
    case.write("job.sh", f"#!/bin/bash\n#SBATCH -n 1\n{call}\n" + ". ./long.sh\n" * 100)
    assert "too many other scripts" in case.type("timeout 60 infinity submit job.sh 2>&1 || true")
    expect_refusal(case, f"sh -c '{call}'", "--image IMAGE COMMAND")
    # A program may never run the call in its text.
    case.write("optional.py", f"import os\nif False:\n    os.system('{call}')\n")
    case.type("infinity submit --dry-run -n 1 python3 optional.py")
    assert len(json.loads(case.type("infinity jobs --json"))) == len(json.loads(jobs))


def unsent_scripts(case):
    """The paths of startup files reach the hosts. A script can build them from variables and links."""
    write_sif(case.folder / "a.sif")
    case.write(".env", "TOKEN=secret-word\n")
    case.write("ignored.sh", "OTHER=secret-too\n")
    case.write(".infinityignore", "ignored.sh\n")
    case.type("mkdir ~/secret-folder; ln -s secret-folder ~/link")
    case.write("job.sh", """#!/bin/sh
#SBATCH -n 1
START=.e
if false; then . ./${START}nv; . ./ignored.sh; . ~/$TOKEN/.bashrc; . ~/$OTHER/.bashrc; . ~/link/.bashrc; fi
apptainer exec a.sif sh -c 'ls -a ~/; echo listed'
""")
    case.type("infinity places add --leave-out .env")
    printed = case.type("infinity run -q job.sh 2>&1")
    assert "listed" in printed and "secret" not in printed, printed

    case.write(".settings.sh", "RUN='apptainer exec a.sif'\n")
    case.write("job.sh", "#!/bin/sh\n#SBATCH -n 1\n. ./.settings.sh\n$RUN python x\n")
    assert "image python" in case.type("infinity run -q --input .settings.sh job.sh")
    case.approve("infinity run job.sh", case.folder / ".settings.sh", is_for_all_projects=False)
    assert "image python" in case.type("infinity run -q job.sh")

    case.write(".steps/run.sh", "#!/bin/sh\napptainer exec a.sif python x\n")
    case.write("job.sh", "#!/bin/sh\n#SBATCH -n 1\n.steps/run.sh\n")
    shown = terminal.converse(case.lab, SUBMITTER, case.folder, "infinity run -q job.sh", lambda _: "y\n")
    assert ".steps/run.sh" in shown and "image python" in shown, shown


def continued_substitution(case):
    """The shell removes the line break, and would run the command on the submitter."""
    write_sif(case.folder / "a.sif", 'export FOUND="$\\\n(echo /usr/*)"\n')
    expect_refusal(case, "--image a.sif env", "runs commands to set its variables")


def outside_image(case):
    """A host may have written the script, so it cannot send an image by itself."""
    write_sif(case.folder / "a.sif")
    project = case.folder / "project"
    case.write("project/job.sh", "#!/bin/sh\n#SBATCH -n 1\nD=../a\napptainer exec $D.sif python\n")
    case.write("project/linked.sh", "#!/bin/sh\n#SBATCH -n 1\napptainer exec link.sif python\n")
    (project / "link.sif").symlink_to("../a.sif")
    (project / ".infinityignore").write_text("link.sif\n")
    for name in ("job.sh", "linked.sh"):
        printed = case.type(f"infinity run {name} 2>&1 </dev/null || echo refused", project)
        assert "a.sif" in printed and printed.endswith("refused\n"), printed
    # The project's ignored and hidden files are no different.
    (project / ".infinityignore").write_text("link.sif\nignored.sif\n")
    for name in ("ignored.sif", ".hidden.sif"):
        write_sif(project / name)
        case.write("project/inside.sh", f"#!/bin/sh\n#SBATCH -n 1\napptainer exec {name} python\n")
        printed = case.type("infinity run inside.sh 2>&1 </dev/null || echo refused", project)
        assert name in printed and printed.endswith("refused\n"), printed
    assert "image python" in case.type("infinity run -q --image ../a.sif job.sh", project)
    case.write("project/tests.sh", "#!/bin/sh\n#SBATCH -n 1\n[ -f ../a.sif ] && apptainer exec ../a.sif python\n")
    assert "image python" in case.type("infinity run -q --image ../a.sif tests.sh", project)
    for reply in ("n", "y"):
        shown = terminal.converse(case.lab, SUBMITTER, project, "infinity run job.sh || true", lambda _: f"{reply}\n")
        assert ("image python" in shown) == (reply == "y"), shown


def real_apptainer(case):
    """Apptainer builds an image, and runs the same script."""
    prefix = case.folder.parent / "apptainer"
    root = case.folder.parent / "apptainer-root"
    download(MICROMAMBA, "create", "-q", "-y", "-p", prefix, "-c", "conda-forge", "apptainer")
    write_root(root)
    (root / "opt/fifo").unlink()
    case.write("a.def", f"Bootstrap: localimage\nFrom: {root}\n%environment\n{VARIABLES}"
                        '%runscript\nexec python run "$@"\n')
    case.write("job.sh", """#!/bin/bash
export GREETING=mine OTHER=other APPTAINERENV_PASSED='a b'
SHOW='echo "$GREETING|$OTHER|$PASSED|$A|$B|$PATH|$LD_LIBRARY_PATH|$APPTAINER_NAME"'
apptainer -s exec -u a.sif sh -c "$SHOW"
apptainer -s exec -u --cleanenv --env A=1,B=2 a.sif sh -c "$SHOW"
SINGULARITYENV_PREPEND_PATH=/x singularity -s exec -u --env=GREETING=a,b a.sif sh -c "$SHOW"
APPTAINERENV_B='$GREETING "$OTHER' apptainer -s exec -u --env 'PATH=/x:$PATH' a.sif sh -c "$SHOW"
APPTAINERENV_HOME=/opt apptainer -s exec -u a.sif sh -c '[ $HOME = /opt ] || echo ${APPTAINER_CONTAINER##*/}'
apptainer -s run -u a.sif 'one argument'
apptainer -s exec -u --pwd /opt a.sif cat hard soft
apptainer -s exec -u a.sif sh -c 'exit 7' || echo $?
""")
    native = {"cwd": case.folder, "env": {"PATH": f"{prefix}/bin:/usr/bin", "HOME": str(prefix)}, "text": True}
    subprocess.run(["apptainer", "-s", "build", "a.sif", "a.def"], stdout=sys.stderr, check=True, **native)
    if subprocess.run(["apptainer", "-s", "exec", "-u", "a.sif", "sh", "-c", ":"], check=False, **native).returncode:
        raise SkipTest("Apptainer cannot run here")
    expected = subprocess.check_output(["./job.sh"], **native)
    printed = case.type("infinity run -q job.sh")
    assert printed == expected, f"Apptainer:\n{expected}Infinity:\n{printed}"
    assert case.type("infinity run -q -n 1 --image a.sif python") == "image python: hello world: \n"


def write_mpi_root(root):
    """Adds this machine's Open MPI, without the libraries of its optional plugins."""
    write_root(root)
    installed = run(["dpkg-query", "-W", "-f", "${binary:Package} "]).split()
    packages = [name for name in installed if re.match(r"openmpi-|libopenmpi\d|libpmix\d|(lib)?prrte", name)]
    paths = [path for path in run(["dpkg", "-L", *packages]).splitlines() if os.path.isfile(path) and "/doc/" not in path]
    libraries = [path for path in paths if re.search(r"(/lib(mpi|pmix|open-rte|prrte|mca_common_sm)|_netlink)\.so", path)]
    for path in {*paths, *re.findall(r"=> (/\S+)", run(["ldd", *libraries]))}:
        (root / path[1:]).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(path, root / path[1:])
    (root / "usr/bin/mpiexec").symlink_to(os.path.realpath("/usr/bin/mpiexec"))


def mpi(case):
    """The ranks on two hosts form one MPI job."""
    write_sif(case.folder / "a.sif", fill=write_mpi_root)
    case.write("size.c", '#include <mpi.h>\n#include <stdio.h>\n#include <stdlib.h>\nint main () { int n; MPI_Init (0, 0);'
                         'MPI_Comm_size (MPI_COMM_WORLD, &n); printf ("%d %s\\n", n, getenv ("GREETING"));'
                         "return MPI_Finalize (); }")
    case.type("mpicc -o size size.c")
    printed = run_script(case, "#SBATCH -n 4\nmpirun -np $SLURM_NTASKS apptainer exec a.sif ./size\n"
                               "srun singularity exec a.sif ./size")
    assert printed == "4 hello world\n" * 8, printed


SQUASHFS = ("/usr/bin/mksquashfs", "squashfs-tools")
NEEDS = {
    sif_file: SQUASHFS,
    damaged_files: SQUASHFS,
    scripts: SQUASHFS,
    script_arguments: SQUASHFS,
    binds: SQUASHFS,
    user_packages: SQUASHFS,
    without_unsquashfs: SQUASHFS,
    surroundings: SQUASHFS,
    waiting_job: SQUASHFS,
    refusals: SQUASHFS,
    outside_image: SQUASHFS,
    unsent_scripts: SQUASHFS,
    continued_substitution: SQUASHFS,
    real_apptainer: (MICROMAMBA, "micromamba"),
    mpi: ("/usr/bin/mpicc", "libopenmpi-dev") if os.path.exists(SQUASHFS[0]) else SQUASHFS,
}

if __name__ == "__main__":
    run_cases(NEEDS)
