#!/usr/bin/env python3
"""Checks SIF files, and scripts that call Apptainer, on hosts that have only a minimal Debian.

usage: test-apptainer.py BUILD-DIR [NAME…]"""

import os
import pathlib
import re
import shutil
import struct
import sys
import tempfile

sys.dont_write_bytecode = True
from program_cases import run, run_cases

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


def write_sif(path, variables=VARIABLES, partition_type=2):
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder, "root")
        write_root(root)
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


SQUASHFS = ("/usr/bin/mksquashfs", "squashfs-tools")
NEEDS = {
    sif_file: SQUASHFS,
    damaged_files: SQUASHFS,
}

if __name__ == "__main__":
    run_cases(NEEDS)
