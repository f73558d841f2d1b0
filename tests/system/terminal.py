"""Runs a command on a terminal, so that it can ask questions."""

import subprocess

SCRIPT = 'PATH=$PATH:${0%/*}; cd "$1"; SHELL=/bin/sh exec script -qec "exec </dev/null; $2" /dev/null'
TIMEOUT_S = 180


def converse(lab, host, folder, line, respond, status=0):
    """Returns what the shell command shows. At each question, `respond` gets all that has been shown, and returns the
    keys to press. Keys that are pressed earlier would be discarded."""
    command = lab.command(host, "timeout", str(TIMEOUT_S), "sh", "-ec", SCRIPT, lab.infinity, str(folder), line)
    shown = b""
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0,
                          start_new_session=True) as terminal:
        while chunk := terminal.stdout.read(65536):
            shown += chunk.replace(b"\r", b"")
            if shown.lower().endswith((b"[y/n] ", b"[y/l/n] ")):
                terminal.stdin.write(respond(shown.decode()).encode())
    assert terminal.returncode == status, f"{line}: status {terminal.returncode}\n{shown[-2000:].decode(errors='replace')}"
    return shown.decode()
