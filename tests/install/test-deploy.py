#!/usr/bin/env python3
"""Installs the portable archive on oak, and deploys it to the other hosts through a real sshd. The
cases build on each other.

usage: test-deploy.py BUILD-DIR"""

import fcntl
import json
import os
import re
import shlex
import subprocess
import sys

sys.dont_write_bytecode = True
from ssh_lab import GOOD, ROOT, SshLab, can_run

from array_grid import await_value, expect
from lab_grid import HOME

STATE = f"{HOME}/.local/state/infinity"
NEXT_BUILD = "0123456789abcdef"
TOKEN = r"infinity:\w{20}"
SYSTEM_NODE = r"""import socket, sys
claim = socket.socket(socket.AF_UNIX)
claim.bind("\0infinity-service-shares-this-machine")
print(flush=True)
sys.stdin.read()
"""


def expect_line(lines, host, pattern):
    assert re.search(pattern, lines[host]), f"{host}: {lines[host]}"


def install(lab):
    assert "not in PATH" in lab.install(lab.archive, "PATH=/usr/bin")
    lab.build = lab.type(f"ls {ROOT}/builds").strip()
    # This counts the copies that are sent.
    lab.write("bin/tar", f'#!/bin/sh\ncase "$*" in *BUILD-ID) echo >>{lab.path}/copies ;; esac\nexec /usr/bin/tar "$@"\n')
    lab.deploy("-oProxyCommand=true", status=2)
    # This creates a grid without a recovery key.
    lab.type("infinity run -q --wait true")


def first_run(lab):
    lines = lab.deploy("ada@elm", *GOOD[1:], "nickname", "oak", "stranger", "rude", "antique", "nowhere.invalid", status=1)
    for host in GOOD:
        expect_line(lines, host, r"^joined, \d+ cores?; to start it at boot")
    expect_line(lines, "nickname", "same machine as ada@elm")
    expect_line(lines, "oak", "this machine")
    expect_line(lines, "stranger", "host key is unknown.*'ssh-copy-id -i .*/key stranger'")
    expect_line(lines, "rude", r"^\[2J\$\(touch")
    assert "ssh" not in lines["rude"], "a command with shell syntax was offered for pasting"
    expect_line(lines, "antique", "i686.*needs Linux on x86_64")
    assert "nowhere.invalid: cannot connect" in lab.output
    assert "recovery key" in lab.output
    assert "\033" not in lab.output and not (lab.path / "evaluated").exists()
    expect(lab.count_copies(), 3)
    lab.check_job(GOOD)
    expect({name for name, member in lab.list_members().items() if member["granted"]}, {"oak", *GOOD})
    assert "no open invites" in lab.type("infinity grid invite --revoke 2>&1")


def new_nodes_are_ordinary_and_managed(lab):
    expect(lab.output.count("are managed"), 1)
    output = lab.paste(lab.output, "pause")
    for host in GOOD:
        assert f"{host}: done" in output and "paused" in lab.get_fact(host, "hosting"), output
    assert "for this node, oak, run" in output, output
    lab.type("infinity host --on all resume")
    lab.await_hosts(GOOD)
    await_value(lambda: lab.remote("ash", "mkdir -p job; cd job; infinity run -q --host elm printenv INFINITY_HOST || true"), "elm\n")
    lab.remote("ash", "infinity host set --managed no")
    expect(lab.type("infinity complete deploy --rem").split(), ["--remove"])


def second_run(lab):
    before = lab.remote("elm", "pidof infinityd")
    lines = lab.deploy(*GOOD)
    for host in GOOD:
        expect_line(lines, host, "^already a member")
    expect(lab.count_copies(), 3)
    expect(lab.remote("elm", "pidof infinityd"), before)
    expect(lab.get_fact("ash", "managed"), "no")
    assert "managed" not in lab.output


def unusable_homes(lab):
    lab.deploy("full", status=1)
    assert "No space left on device" in lab.output and "Welcome" not in lab.output
    expect_line(lab.deploy("noexec", status=1), "noexec", "programs cannot run in its home.*noexec")


def cloned_disk(lab):
    def restore():
        lab.wipe(lab.spare)
        lab.remote(lab.spare, f"tar -xf {lab.path}/disk.tar")

    lab.remote("ash", f"infinity daemon stop; tar -cf {lab.path}/disk.tar .local; infinity daemon start")
    members = lab.list_members().keys()

    # The machine has found its original, which is gone by the time of deploying.
    restore()
    lab.remote(lab.spare, "infinity daemon start")
    await_value(lambda: lab.get_fact(lab.spare, "connection"), "cloned")
    lab.remote("ash", "infinity daemon stop")
    expect_line(lab.deploy(lab.spare), lab.spare, "^already a member")
    expect(lab.get_fact(lab.spare, "name"), "ash")
    expect(lab.list_members().keys(), members)

    restore()
    expect_line(lab.deploy("ash"), "ash", "^started")
    expect_line(lab.deploy(lab.spare), lab.spare, "^joined, .*copy of another node")
    expect(lab.list_members().keys() - members, {lab.spare})
    expect(lab.remote(lab.spare, f"cksum <$(echo {STATE}/cloned-*/identity)"), lab.remote("ash", f"cksum <{STATE}/identity"))
    lab.check_job(GOOD)


def reinstalled_machine(lab):
    lab.wipe(lab.spare)
    # In a shared home directory, the service starts a node as soon as deploying logs in.
    lab.remote(lab.spare, f"tar -xf {lab.path}/disk.tar .local/bin .local/lib; infinity daemon start")
    expect_line(lab.deploy(lab.spare), lab.spare, f"^joined as {lab.spare}-2")
    lab.paste(lab.output, "grid remove")
    expect(lab.get_fact(lab.spare, "name"), lab.spare)
    expect(lab.get_fact(lab.spare, "managed"), "yes")


def misleading_replies(lab):
    lab.write("rude-shell", r"""#!/bin/sh
case $(head -n 2) in
  *"'probe'"*) echo infinity-deploy-reply found rude ;;
  *"'prepare'"*) echo infinity-deploy-reply ready ;;
  *) printf 'infinity-deploy-%s\n' 'fact taken-name ash' "reply ok 'sudo id ada@lab', 'sudo id \$USER'" ;;
esac
""")
    expect(lab.deploy("rude")["rude"], "'ssh -t rude sudo id ada@lab', 'sudo id $USER' on that machine")
    assert "grid remove" not in lab.output
    lab.type("infinity grid invite --revoke")


def only_passwords(lab):
    lab.type("mkdir -p .ssh")
    lab.deploy("guarded", status=1)
    assert "ssh-keygen" in lab.output
    lab.paste(lab.output, "ssh-")
    expect_line(lab.deploy("guarded"), "guarded", "^already a member")

    # Now there is a key, and the host key is known.
    lab.remote(lab.spare, "rm .ssh/authorized_keys")
    lab.deploy("guarded", status=1)
    assert "ssh-keygen" not in lab.output
    lab.paste(lab.output, "ssh-")
    lab.deploy("guarded")


def advice_can_be_pasted(lab):
    host = lab.spare
    lab.remote(host, f"infinity host stop; infinity daemon stop; rm {STATE}/deploy-grid")
    lab.paste(lab.deploy(host, status=1)[host], "daemon start")
    line = lab.deploy(host)[host]
    assert "@reboot" in lab.paste(line.replace("enable'", "enable || true'"), "daemon enable")
    lab.paste(line, "host start")
    expect(lab.get_fact(host, "hosting"), "yes")

    lab.remote(host, "echo a-long-secret | infinity identity passphrase --passphrase-fd 0")
    lab.remote(host, "infinity daemon stop; infinity daemon start")
    command = re.search("'(ssh .* unlock)'", lab.deploy(host, status=1)[host])[1]
    with subprocess.Popen(lab.shell_command(f"exec script -qefc {shlex.quote(command)} {lab.path}/screen"),
                          stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as terminal:
        screen = lab.path / "screen"
        await_value(lambda: screen.exists() and "passphrase" in screen.read_text().lower(), True)
        terminal.stdin.write(b"a-long-secret\n")
        terminal.stdin.flush()
        expect(terminal.wait(), 0)
    expect_line(lab.deploy(host), host, "^already a member")


def one_failed_port_test(lab):
    """The port opens while deploying waits to test it again."""
    host, rule = lab.spare, ["INPUT", "-p", "tcp", "--dport", "7848", "--syn", "-j", "REJECT"]
    lab.on(host, "iptables", "-A", *rule)
    lab.remote(host, "infinity daemon stop")
    with subprocess.Popen(lab.shell_command(f"infinity deploy {host} >&2"), stdin=subprocess.DEVNULL) as command:
        await_value(lambda: bool(lab.remote(host, "pgrep -xf 'sleep 2' || true")), True)
        lab.on(host, "iptables", "-D", *rule)
        expect(command.wait(), 0)


def remove_during_a_job(lab):
    host = lab.spare
    await_value(lambda: lab.type(f"infinity run -q --host {host} true || echo failed"), "")
    lab.type(f"infinity submit -q --name lengthy --no-requeue --host {host} sleep 1h")
    await_value(lambda: "lengthy" in lab.remote(host, "infinity status --porcelain"), True)
    lines = lab.deploy("--remove", host, status=1)
    expect_line(lines, host, "job lengthy-1 of oak")
    lab.paste(lines[host], "stop-lease")
    lab.type("infinity job cancel --all || true")

    lab.remote(host, "mkdir job; cd job; infinity submit -q --name own --host ash sleep 1h")
    lines = lab.deploy("--remove", host, status=1)
    expect_line(lines, host, "its job own-1 is active")
    lab.paste(lines[host], "job cancel")
    await_value(lambda: lab.type(f"infinity deploy --remove {host} || true"), f"{host}: removed\n")


def advice_without_credits(lab):
    """The spare machine joins a grid with an allowance, and then founds one without any credits."""
    def run_job(host, other):
        return lab.remote(host, f"mkdir -p job; cd job; infinity run -q --host {other} echo finished 2>&1 || true")

    def get_advice(host, other):
        await_value(lambda: "not enough credits" in run_job(host, other), True)
        return run_job(host, other)

    founder, member = lab.spare, lab.outsider
    lab.wipe(founder)
    lab.remote(founder, f"tar -xf {lab.path}/disk.tar .local/bin .local/lib")
    lab.type(f"infinity grid invite --no-grant | ssh {founder} .local/bin/infinity grid join --node-name needy")
    lab.paste(get_advice(founder, "ash"), "credits grant")
    await_value(lambda: run_job(founder, "ash"), "finished\n")
    await_value(lambda: lab.remote(founder, "infinity grid leave || echo failed"), "")

    lab.remote(founder, f"mkdir bin; cp {lab.path}/bin/ssh bin; infinity grid create poor --grant 0")
    lab.remote(member, f"{shlex.quote(lab.infinity)} grid leave --force; {shlex.quote(lab.infinity)} daemon stop")
    output = lab.remote(founder, f"PATH=$HOME/bin:$PATH; infinity-deploy {member} 2>&1")
    assert "joined" in output and "managed" not in output, output
    expect(lab.get_fact(member, "managed"), "no")

    # An appointed administrator cannot grant credits either.
    advice = get_advice(member, founder)
    lab.remote(founder, f"infinity grid appoint {member}")
    await_value(lambda: lab.get_fact(member, "role"), "administrator")
    expect(get_advice(member, founder), advice)
    assert f"' on {founder}" in advice and "host start" not in advice and "--nodes" not in advice, advice
    lab.paste(advice, "credits grant", founder)
    await_value(lambda: run_job(member, founder), "finished\n")

    # The founder has earned a little with that job.
    lab.remote(founder, "infinity host stop")
    lab.remote(member, "infinity host set --price 9")
    advice = get_advice(founder, member)
    assert "ask the founder" not in advice, advice
    lab.paste(advice, "host start", founder)
    expect(lab.get_fact(founder, "hosting"), "yes")
    lab.paste(advice, "credits grant", founder)
    await_value(lambda: run_job(founder, member), "finished\n")


def unsuitable_machines(lab):
    lab.remote(lab.outsider, f"{shlex.quote(lab.infinity)} grid create other")
    lab.on(lab.firewalled, "iptables", "-A", "INPUT", "-p", "tcp", "--dport", "7848", "-j", "REJECT")
    lines = lab.deploy(lab.outsider, lab.firewalled, lab.restricted, status=1)
    expect_line(lines, lab.outsider, "member of another grid")
    expect_line(lines, lab.firewalled, "cannot reach port 7848.*To fix this")
    expect_line(lines, lab.restricted, "user-namespaces is missing.*To fix this")
    lab.remote(lab.outsider, f"test ! -e {ROOT} && test ! -e .local/bin")
    expect_line(lab.deploy("--remove", lab.outsider, status=1), lab.outsider, "installed nothing")
    lab.deploy("--remove", lab.firewalled, lab.restricted)
    lab.paste(lab.output, "grid remove")
    assert lab.restricted not in lab.list_members()

    with subprocess.Popen(lab.command(lab.outsider, "python3", "-c", SYSTEM_NODE), stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE) as node:
        node.stdout.readline()
        expect_line(lab.deploy(lab.outsider, status=1), lab.outsider, "system service")


def interruptions(lab):
    lab.type(f"""mkdir next; tar -xf {lab.archive} -C next; echo {NEXT_BUILD} >next/infinity/BUILD-ID
        tar -cf next.tar -C next infinity; rm -r next""")
    assert "PATH" not in lab.install("next.tar")
    counting_tar = (lab.path / "bin/tar").read_text()
    lab.write("bin/tar", '#!/bin/sh\n/usr/bin/tar "$@" | head -c 2048000\n')
    expect_line(lab.deploy("elm", status=1), "elm", "cannot copy")
    lab.write("bin/tar", counting_tar)
    expect(lab.remote("elm", f"infinity status >/dev/null && ls {ROOT}/builds").split(), [lab.build])

    with subprocess.Popen(lab.shell_command("exec env --default-signal infinity-deploy hung")) as command:
        await_value(lambda: bool(lab.type("pgrep -xf 'sleep 1234' || true")), True)
        lab.type("kill -INT $(pgrep -of '^bash .*infinity-deploy hung$')")
        expect(command.wait(), 130)
    await_value(lambda: lab.type("pgrep -xf 'sleep 1234' || true"), "")


def upgrade(lab):
    await_value(lambda: NEXT_BUILD in lab.type("ls -l /proc/$(pidof -s infinityd)/exe || true"), True)
    lab.await_hosts(GOOD)
    job = lab.type("infinity submit -q --retries 0 --host yew sh -c 'sleep 1h || true'").strip()
    await_value(lambda: bool(lab.remote("yew", "pidof sleep || true").strip()), True)
    lines = lab.deploy(*GOOD)
    expect_line(lines, "yew", "^upgraded")
    for host in "elm", "ash", "fir":
        await_value(lambda: lab.find_build(host), [NEXT_BUILD])
    lab.deploy("elm", "fir")
    expect(lab.remote("elm", f"ls {ROOT}/builds").split(), [NEXT_BUILD])
    # yew's node still needs the old build.
    assert lab.build in lab.remote("fir", f"ls {ROOT}/builds")
    expect(lab.find_build("yew"), [lab.build])

    lab.remote("yew", "kill $(pidof sleep)")
    lab.type(f"infinity job wait {job}")
    await_value(lambda: lab.find_build("yew"), [NEXT_BUILD])
    lab.deploy("yew")
    expect(lab.remote("fir", f"ls {ROOT}/builds").split(), [NEXT_BUILD])
    lab.check_job(GOOD)


def remove(lab):
    # A node cannot leave until it has closed the last job's lease.
    for host in "elm", "fir":
        await_value(lambda: lab.type(f"infinity-deploy --remove {host} || true"), f"{host}: removed\n")
        await_value(lambda: lab.find_build(host), [])
    expect(lab.deploy("--remove", "elm"), {"elm": "removed"})
    lab.check_job(["ash", "yew"])


def not_an_administrator(lab):
    lab.remote("ash", f"mkdir bin; cp {lab.path}/bin/ssh bin")
    output = lab.remote("ash", "PATH=$HOME/bin:$PATH; ! infinity-deploy elm yew")
    assert re.search("elm: .*only an administrator", output) and "yew: already a member" in output, output


def invite_stays_secret(lab):
    assert re.match(TOKEN, lab.type("infinity grid invite --uses 7"))
    expect_line(lab.deploy("elm"), "elm", "^joined")
    assert "for 7 nodes" in lab.type("infinity grid invite --revoke 2>&1")
    assert not re.search(TOKEN, (lab.path / "log").read_text())


def nothing_is_forwarded(lab):
    """The configuration asks for it. `ssh -G` has recorded the settings that were in effect."""
    lab.deploy("eager")
    recorded = [path.read_text().splitlines() for path in lab.path.glob("settings-*")]
    settings = {line for lines in recorded if "host eager" in lines for line in lines
                if line.startswith(("forwardagent ", "forwardx11 ", "gssapidelegatecredentials ", "remoteforward "))}
    expect(settings, {"forwardagent no", "forwardx11 no", "gssapidelegatecredentials no"})


def new_system_image(lab):
    """The state gets the name that another machine ID gave it. tests/vm changes the real ID."""
    def on_yew(line):
        return lab.remote("yew", f"cd .local/state/infinity; {{ {line}; }} 2>&1")

    def read_node_id():
        return json.loads(on_yew("infinity status --json"))["id"]

    node_id = read_node_id()
    on_yew("infinity daemon stop; mv yew-* yew-00000000")
    # This machine's name only starts like ours. The other state has no grid.
    on_yew("mkdir yew-11111111 yew-22222222; touch yew-11111111/membership; printf yew.far >yew-11111111/bus.lock")
    advice = "'infinity daemon adopt yew-00000000'"
    for command in "infinity", "infinity status", "infinity grid create again":
        output = on_yew(f"! {command}")
        assert advice in output and output.count("daemon adopt") == 1 and "grid create" not in output, output
    assert "grid create" not in on_yew("infinity status")
    for name in "yew-11111111", "yew-22222222", "../infinity/yew-00000000":
        assert "is not the state" in on_yew(f"! infinity daemon adopt {name}")

    # Without a recorded name, the directory's name decides.
    on_yew(": >yew-11111111/bus.lock")
    assert "adopt yew-11111111' (its full host name is unknown)" in on_yew("infinity status")
    on_yew("rm yew-11111111/membership")

    # A job creates a grid by itself, which must neither hide the advice nor be lost.
    # In an unprivileged lab, yew's /usr and /etc have different owners, so /etc is no system software.
    job = on_yew("cd; infinity submit -q --no-software sleep 1h").strip()
    command = re.search("'(ssh .*?)'", lab.deploy("yew", status=1)["yew"])[1]
    expect(command, "ssh yew .local/bin/infinity daemon adopt yew-00000000")
    assert "active jobs" in lab.type(f"! {command} 2>&1")
    on_yew(f"infinity job cancel {job}; infinity job wait {job} || true")
    with open(lab.path / "shared-home/.local/state/infinity/yew-00000000/bus.lock", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert "is in use" in lab.type(f"! {command} 2>&1")
        assert "daemon adopt" not in on_yew("infinity status")

    lab.type(command)
    expect(read_node_id(), node_id)
    on_yew("test -s yew-*.replaced-*/membership")
    expect_line(lab.deploy("yew"), "yew", "^already a member")
    lab.check_job(["elm", "ash", "yew"])
    on_yew("touch yew-22222222/membership")
    assert "daemon adopt" not in on_yew("infinity status")
    assert "already in a grid" in on_yew("! infinity daemon adopt yew-22222222")


def new_system_image_of_founder(lab):
    """Deploying must not create a second grid. This is a separate node on oak."""
    output = lab.type(f"""export XDG_STATE_HOME={HOME}/nfs LD_PRELOAD={lab.path}/yew.so GRID_NFS=1; unset INFINITY_HOME
        mkdir -p nfs/infinity/oak-00000000; touch nfs/infinity/oak-00000000/membership
        infinity-deploy ash 2>&1 || echo refused
        infinity grid create other --force 2>&1; infinity daemon stop""")
    assert re.search("(?s)'infinity daemon adopt oak-00000000'.*refused.*Created grid 'other'", output), output
    assert "ash:" not in output, output


def main():
    cases = [install, first_run, new_nodes_are_ordinary_and_managed, second_run, unusable_homes, cloned_disk,
             misleading_replies,
             reinstalled_machine, only_passwords, one_failed_port_test, advice_can_be_pasted,
             remove_during_a_job, unsuitable_machines,
             advice_without_credits, interruptions, upgrade, remove, not_an_administrator, invite_stays_secret, nothing_is_forwarded,
             new_system_image, new_system_image_of_founder]
    if not can_run():
        return
    os.environ["LC_ALL"] = "C.UTF-8"
    print(f"1..{len(cases)}")
    with SshLab(sys.argv[1], 9) as lab:
        for number, case in enumerate(cases, 1):
            case(lab)
            print(f"ok {number} {case.__name__}", flush=True)


if __name__ == "__main__":
    main()
