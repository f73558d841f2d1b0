"""mpiexec on the hosts of a lab, without Infinity."""

import os
import stat
import subprocess


def write_agent(lab):
    """mpiexec's remote shell that takes no time to log in: it enters the host's namespaces."""
    path = os.path.join(lab.directory, "agent")
    with open(path, "w", encoding="utf-8") as file:
        file.write("#!/bin/sh\nhost=$1\nshift\ncase $host in\n")
        for host in lab.hosts:
            # mpiexec is in the lab's user namespace already, and none can be entered twice
            enter = [word for word in lab.enter(host) if word != "--user"]
            file.write(f"{host}) exec {' '.join(enter)} /bin/sh -c \"$*\" ;;\n")
        file.write("esac\n")
    os.chmod(path, stat.S_IRWXU)
    return path


def remote_shell(agent, arguments=""):
    """mpiexec's options, which Open MPI 5.0 has given other names."""
    version = subprocess.run(["mpiexec", "--version"], stdout=subprocess.PIPE, text=True, check=True).stdout
    kind, module = ("--mca", "plm_rsh") if ") 4." in version else ("--prtemca", "plm_ssh")
    options = [kind, f"{module}_agent", agent]
    return [*options, kind, f"{module}_args", arguments] if arguments else options
