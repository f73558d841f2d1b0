"""Checks a node against NVIDIA's real driver, as root in the VM of run.sh. Prints TAP."""

import collections
import glob
import json
import os
import re
import signal
import subprocess
import time

FIRST, SECOND = "0000:00:03.0", "0000:00:04.0"
STATE_DIR = "/var/lib/infinity"
AS_NODE = f"setpriv --reuid infinity --regid infinity --clear-groups env INFINITY_HOME={STATE_DIR}"
# Writes to the kernel's log, where the order shows which program caused each of the module's messages.
STRACE = "strace -qq -f -y -X raw -s 200 -e trace=execve,ioctl,symlink -e signal=none -o /dev/kmsg"
TIMEOUT_S = 120
DRIVER_FILES = {"libcuda.so.1", "libnvidia-ml.so.1", "libnvidia-ptxjitcompiler.so.1", "nvidia-smi"}
NODES = ["/dev/nvidia-uvm", "/dev/nvidia-uvm-tools", "/dev/nvidia0", "/dev/nvidia1", "/dev/nvidiactl"]
DEAD_CARD_MESSAGE = (r"^(\S+): not offered: .* the card or its driver is at fault\. "
                     r"Inside: (cuInit returned \d+ \(CUDA_ERROR_\w+\).*)\. Outside: \2$")

# One run of infinity-gpu-test: its ioctls on NVIDIA's nodes, and the cards that the module tried to start.
Run = collections.namedtuple("Run", "is_inside ioctls started")
results = []


def shell(command, check=True):
    result = subprocess.run(command, shell=True, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if check and result.returncode != 0:
        raise RuntimeError(f"{command}: {result.stdout}")
    return result


def note(text):
    for line in str(text).splitlines():
        print("#", line)


def check(name, is_ok, evidence):
    results.append(is_ok)
    print("ok" if is_ok else "not ok", len(results), name)
    if not is_ok:
        note(evidence)


def wait_for(condition):
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(shell("journalctl --lines 30").stdout)
        time.sleep(0.5)


def infinity(arguments, check=True):
    return shell(f"{AS_NODE} infinity {arguments}", check)


def await_node(unit):
    """Returns the node's process id. A command that came too early would start a node of its own."""
    wait_for(lambda: STATE_DIR in shell("cat /proc/net/unix").stdout)
    return int(shell(f"systemctl show --property MainPID --value {unit}").stdout)


def parse_runs(log):
    runs = []
    for text in re.split(r'(?=execve\("[^"]*gpu-test")', log)[1:]:
        ioctls = re.findall(r"ioctl\(\d+</dev/(nvidia[^>]*)>, (\w+)", text)
        started = set(re.findall(r"GPU (\S+): RmInitAdapter failed", text))
        runs.append(Run(text.startswith('execve("/infinity/'), ioctls, started))
    return runs


def share(pid, cards):
    """Returns the result of `host set --gpus`, and the kernel's log meanwhile."""
    shell("dmesg --clear")
    tracer = subprocess.Popen(f"{STRACE} -p {pid}".split())
    wait_for(lambda: "TracerPid:\t0" not in shell(f"cat /proc/{pid}/status").stdout)
    result = infinity(f"host set --gpus {cards}", check=False)
    tracer.send_signal(signal.SIGINT)
    tracer.wait()
    return result, shell("dmesg --notime").stdout


def run_without_first_card():
    """Runs the test outside any sandbox. Each further dead card would add an ioctl that asks for its error."""
    shell("dmesg --clear && mv /dev/nvidia0 /dev/hidden")
    # Without new privileges, the driver cannot create the node again.
    shell(f"{STRACE} setpriv --no-new-privs {AS_NODE} /opt/build/grid/infinity-gpu-test {SECOND}", check=False)
    shell("mv /dev/hidden /dev/nvidia0")
    return parse_runs(shell("dmesg --notime").stdout)[0]


def check_node(name, pid):
    result, log = share(pid, SECOND)
    note(result.stdout)
    cards = {card["address"]: card for card in json.loads(infinity("host show --json").stdout)["cards"]}
    check(f"{name}: finds both cards", list(cards) == [FIRST, SECOND], cards)
    # The test outside the sandbox gets a link to each file that the finder has listed.
    files = set(re.findall(r'symlink\("[^"]*", "[^"]*/infinity-gpu-[^/]*/([^"]*)"', log))
    check(f"{name}: finds the driver's files", files >= DRIVER_FILES, files)

    runs = parse_runs(log)
    if len(runs) < 2:
        raise RuntimeError(f"the self-test did not run in the sandbox and outside: {runs}")
    inside, outside = runs[-2:]
    check(f"{name}: the sandbox starts only the second card", inside.is_inside and inside.started == {SECOND}, runs)
    check(f"{name}: the same program starts both cards outside", outside.started == {FIRST, SECOND}, runs)
    expected = run_without_first_card().ioctls
    note(f"{len(inside.ioctls)} ioctls in the sandbox, {len(expected)} outside")
    reaches_uvm = any(node == "nvidia-uvm" for node, _ in expected)
    check(f"{name}: libcuda makes the same ioctls in the sandbox as outside",
          reaches_uvm and inside.ioctls == expected, f"{inside.ioctls}\n{expected}")

    result, log = share(pid, "all")
    started = [run.started for run in parse_runs(log) if run.is_inside]
    check(f"{name}: each card is tested in a sandbox of its own", started == [{FIRST}, {SECOND}], started)
    states = [card["state"] for card in json.loads(infinity("host show --json").stdout)["cards"]]
    check(f"{name}: dead cards are not offered", result.returncode != 0 and states == ["unavailable"] * 2, states)
    blamed = re.findall(DEAD_CARD_MESSAGE, result.stdout, re.MULTILINE)
    check(f"{name}: the message blames the card, and names the call", [m[0] for m in blamed] == [FIRST, SECOND],
          result.stdout)
    result = infinity("run --no-software --gpus 1 true", check=False)
    note(result.stdout)
    check(f"{name}: a GPU job is refused", result.returncode != 0 and "--gpus 0" in result.stdout, result.stdout)
    infinity("host set --gpus none")


def remove_nodes():
    """Restores the state after a boot: only the main module is loaded, and there are no nodes."""
    shell("rmmod nvidia_uvm; rm -rf /dev/nvidia* /dev/char/*")


def check_plain_node():
    shell(f"systemd-run --unit plain --uid infinity -p Delegate=yes -p StateDirectory=infinity "
          f"-p StateDirectoryMode=0700 --setenv INFINITY_HOME={STATE_DIR} infinityd")
    pid = await_node("plain")
    infinity("grid create vm")
    check_node("plain node", pid)
    shell("systemctl stop plain")


def can_open(pid, node):
    """Tries the node in the control group of `pid`. A dead card's I/O error shows that the module was reached."""
    if not os.path.exists(node):
        return False
    group = shell(f"cut -d : -f 3 /proc/{pid}/cgroup").stdout.strip()
    output = shell(f"echo $$ >/sys/fs/cgroup{group}/cgroup.procs && echo entered && true <>{node}", check=False).stdout
    if "entered" not in output:
        raise RuntimeError(output)
    return output == "entered\n" or "Input/output error" in output


def check_service():
    remove_nodes()
    shell("systemctl start infinity")
    pid = await_node("infinity")
    modules = shell("lsmod").stdout
    check("service: loads nvidia-uvm", "nvidia_uvm" in modules, modules)
    nodes = sorted(glob.glob("/dev/nvidia*"))
    check("service: creates the nodes", set(nodes) >= set(NODES), nodes)
    check("service: DevicePolicy allows the nodes", all(can_open(pid, node) for node in NODES), nodes)
    check("service: DevicePolicy denies other nodes", not can_open(pid, "/dev/kmsg"), "/dev/kmsg was opened")
    check_node("service", pid)


os.chdir("/tmp")
shell("systemd-sysusers /opt/infinity.sysusers")
# The VM has no udev. Without /dev/char, nvidia-modprobe stops before it creates /dev/nvidia-uvm-tools.
shell("mkdir -p /dev/char && chmod 666 /dev/fuse")
shell("modprobe dead-cards && modprobe nvidia")
check_plain_node()
check_service()
print(f"1..{len(results)}")
