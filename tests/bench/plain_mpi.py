"""mpiexec on the hosts of a lab, without Infinity."""

import os
import stat
import subprocess


def write_agent(lab):
    """Writes a remote shell for mpiexec that enters the host's namespaces instead of logging in."""
    path = os.path.join(lab.directory, "agent")
    with open(path, "w", encoding="utf-8") as file:
        file.write("#!/bin/sh\nhost=$1\nshift\ncase $host in\n")
        for host in lab.hosts:
            # mpiexec is already in the lab's user namespace, which cannot be entered twice.
            enter = [word for word in lab.enter(host) if word != "--user"]
            file.write(f"{host}) exec {' '.join(enter)} /bin/sh -c \"$*\" ;;\n")
        file.write("esac\n")
    os.chmod(path, stat.S_IRWXU)
    return path


def remote_shell(agent, arguments=""):
    """Returns the mpiexec options that set the remote shell. Open MPI 5.0 renamed them."""
    version = subprocess.run(["mpiexec", "--version"], stdout=subprocess.PIPE, text=True, check=True).stdout
    kind, module = ("--mca", "plm_rsh") if ") 4." in version else ("--prtemca", "plm_ssh")
    options = [kind, f"{module}_agent", agent]
    return [*options, kind, f"{module}_args", arguments] if arguments else options
