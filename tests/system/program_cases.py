"""Runs test cases that compare mpirun on the submitter with `infinity run` on two bare hosts."""

import os
import pathlib
import platform
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from unittest import SkipTest

BENCH = pathlib.Path(__file__).resolve().parents[1] / "bench"
sys.path.insert(0, str(BENCH))
import terminal
from lab_grid import HOME, SUBMITTER, LabGrid, run

MICROMAMBA = shutil.which("micromamba") or ""
MPI4PY = ("/usr/lib/python3/dist-packages/mpi4py", "python3-mpi4py")


class Case:
    """A folder with a program's input files, and the lab that runs it."""

    def __init__(self, lab, name):
        self.lab = lab
        self.folder = pathlib.Path(lab.directory, name)
        self.folder.mkdir()

    def write(self, name, text):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
        if text.startswith("#!"):
            path.chmod(0o755)

    def type(self, line, folder=None):
        return self.lab.on(SUBMITTER, "sh", "-ec", f'PATH=$PATH:${{0%/*}}; cd {folder or self.folder}; {line}',
                           self.lab.infinity)

    def approve(self, line, *paths, is_for_all_projects=True, sends_private=False):
        """The job in `line` must be refused for exactly these paths. Runs the command that the refusal prints. An
        answer for all projects is given in a copy of the folder, so that the case goes on as a later project."""
        folder = self.copy_folder() if is_for_all_projects else self.folder
        printed = self.type(f"{line} 2>&1 || echo status $?", folder)
        commands = re.findall("run: (infinity places add .*)", printed)
        assert len(commands) == 1 and printed.endswith("status 125\n"), printed
        found = [word.replace(HOME, "~") for word in shlex.split(commands[0])[3:] if not word.startswith("--")]
        assert sorted(found) == sorted(map(str, paths)), printed
        self.type(commands[0].replace("--leave-out", "--private") if sends_private else commands[0], folder)

    def forget_answers(self):
        """Removes the answers for this project and for all."""
        self.type("infinity places -q | xargs -rd '\\n' infinity places remove")

    def copy_folder(self):
        return shutil.copytree(self.folder, tempfile.mkdtemp(dir=self.folder.parent), symlinks=True, dirs_exist_ok=True)

    def send_missing(self, *replies):
        """Follows the last job's hint, and returns what the terminal shows. The last reply is repeated."""
        left = iter(replies)
        line = "infinity job retry --send-missing || true"
        return terminal.converse(self.lab, SUBMITTER, self.folder, line, lambda _: f"{next(left, replies[-1])}\n")

    def compare(self, command, pattern, options="", first="true", then="true", threads=1):
        """Runs `first`, the command and `then` both ways. `pattern` must find the same, non-empty
        matches."""
        reference = self.copy_folder()
        expected = self.type(f"{first}; ulimit -s $(ulimit -Hs); OMP_NUM_THREADS={threads} mpirun --allow-run-as-root --oversubscribe "
                             f"{command}; {then}", reference)
        printed = self.type(f"{first}; infinity run --input . --to . {options} {command}; {then}")
        found = sorted(re.findall(pattern, printed, re.MULTILINE))
        if not found or found != sorted(re.findall(pattern, expected, re.MULTILINE)):
            sys.exit(f"mpirun:\n{expected}\ninfinity run:\n{printed}")
        return found


def download(*command):
    """Returns the output of a command that needs the internet. Skips the case if it fails."""
    done = subprocess.run(command, stdout=subprocess.PIPE, encoding="utf-8", check=False)
    if done.returncode != 0:
        raise SkipTest("a download failed")
    return done.stdout


def create_venv(prefix, *packages):
    download("python3", "-m", "venv", prefix)
    download(prefix / "bin/pip", "install", "--no-compile", *packages)


def create_conda_environment(prefix, *packages):
    run([MICROMAMBA, "create", "--yes", "--prefix", str(prefix), "--channel", "conda-forge", *packages])


def create_root_file_system(path, package):
    """Writes a tar file with a minimal Debian of this machine's release and the package."""
    release = platform.freedesktop_os_release()["VERSION_CODENAME"]
    run(["mmdebstrap", "--variant=apt", f"--include={package}", release, str(path)])


def run_cases(needs):
    """Runs the cases named on the command line, or all, and prints TAP. `needs` maps each case to
    the file without which it is skipped, and the package that provides the file."""
    cases = [case for case in needs if case.__name__ in sys.argv[2:] or not sys.argv[2:]]
    os.environ["PATH"] = "/usr/bin:/usr/sbin"  # Debian's python3, which has mpi4py
    os.environ.pop("PYTHONUNBUFFERED", None)  # it would mix the words of several ranks
    print(f"1..{len(sys.argv[2:]) or len(cases)}")
    with LabGrid(sys.argv[1], n_hosts=3, bare=True, outside="example.org=93.184.216.34", policy=["--slots", "2"]) as lab:
        for number, case in enumerate(cases, 1):
            path, package = needs[case]
            try:
                if not os.path.exists(path):
                    raise SkipTest(f"needs the package {package}")
                project = Case(lab, case.__name__)
                project.forget_answers()
                case(project)
                print(f"ok {number} {case.__name__}", flush=True)
            except SkipTest as reason:
                print(f"ok {number} {case.__name__} # SKIP {reason}")
