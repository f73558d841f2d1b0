"""Both halves of `tls-tunnel` on hosts of a lab."""

import os
import shlex

PORT = "9003"


def command(lab, build_dir, near, far):
    """Returns a command that measures tunnels between two hosts, which may be the same."""
    program = os.path.join(os.path.abspath(build_dir), "tests", "bench", "tls-tunnel")
    far_half = shlex.join([*lab.enter(far), program, PORT])
    near_half = shlex.join([*lab.enter(near), program, lab.addresses[far], PORT])
    return ["sh", "-c", f"{far_half} | (read -r listening && {near_half})"]
