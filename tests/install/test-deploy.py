#!/usr/bin/env python3
"""Installs the portable archive on oak, and deploys it to the other hosts through a real sshd. The
cases build on each other.

usage: test-deploy.py BUILD-DIR"""

import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(SOURCE / "tests/system"))
from array_grid import await_value, expect
from lab_grid import HOME, Lab, run

BUSYBOX = "/bin/busybox"
SSHD = "/usr/sbin/sshd"
ROOT = f"{HOME}/.local/lib/infinity"
NEXT_BUILD = "0123456789abcdef"
TOKEN = r"infinity:\w{20}"

# elm, fir and yew have only BusyBox, and the last two share their home directory.
GOOD = ["elm", "ash", "fir", "yew"]
BARE = ["elm", "fir", "yew"]
SHARING = ["fir", "yew"]

LOGIN_SHELL = r"""#!/bin/sh
printf '%s\n' "$*" >>{log}
printf '\033]0;title\007Welcome'
exec /bin/sh "$@"
"""
RUDE_SHELL = r"""#!/bin/sh
printf 'infinity-deploy-reply failed \033[2J$(touch {directory}/evaluated)\n'
"""
# The real ssh would read the configuration of the user who runs the test.
SSH = """#!/bin/sh
{{ printf '%s\\n' "$*"; env; }} >>{log}
case "$*" in *" hung "*) exec sleep 1234 ;; esac
/usr/bin/ssh -F {config} -G "$@" >{directory}/settings-$$
exec /usr/bin/ssh -F {config} "$@"
"""
SSH_CONFIG = """Port 2222
IdentityFile {directory}/key
UserKnownHostsFile {directory}/known_hosts
GlobalKnownHostsFile none
Host eager
  HostName elm
  ForwardAgent yes
  ForwardX11 yes
  GSSAPIDelegateCredentials yes
  RemoteForward 2223 localhost:2222
Host nickname
  HostName elm
Host stranger
  HostName elm
  HostKeyAlias stranger
Host rude
  HostName elm
  User rude
Host antique
  HostName ash
  User antique
Host *
  User ada
"""
SSHD_CONFIG = """HostKey {directory}/key
AuthorizedKeysFile {directory}/key.pub
StrictModes no
PidFile none
Port 2222
LogLevel ERROR
"""
SYSTEM_NODE = r"""import socket, sys
claim = socket.socket(socket.AF_UNIX)
claim.bind("\0infinity-service-shares-this-machine")
print(flush=True)
sys.stdin.read()
"""


class SshLab(Lab):
    def _prepare(self):
        self.path = pathlib.Path(self.directory)
        self.outsider, self.firewalled, self.restricted = self.hosts[5:]
        self.archive = run([str(SOURCE / "packaging/portable.sh"), sys.argv[1], self.directory]).strip()
        self.servers = []
        self.write_configuration()
        self.make_bare_system()
        for host in self.hosts:
            self.start_sshd(host)
        for host in self.hosts:
            await_value(lambda: self.type(f"ssh {host} true >/dev/null || echo failed"), "")

    def __exit__(self, *arguments):
        for server in getattr(self, "servers", []):
            server.terminate()
            server.wait()
        super().__exit__(*arguments)

    def write(self, name, text):
        path = self.path / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
        path.chmod(0o755)

    def write_configuration(self):
        names = {"directory": self.path, "log": self.path / "log", "config": self.path / "ssh_config"}
        run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(self.path / "key")])
        self.write("known_hosts", f"*:2222 {(self.path / 'key.pub').read_text()}")
        self.write("bin/ssh", SSH.format(**names))
        self.write("shell", LOGIN_SHELL.format(**names))
        self.write("rude-shell", RUDE_SHELL.format(**names))
        self.write("antique-shell", '#!/bin/sh\nexec setarch i686 sh "$@"\n')
        self.write("ssh_config", SSH_CONFIG.format(**names))
        self.write("sshd_config", SSHD_CONFIG.format(**names))
        self.write("passwd", f"root:x:0:0::/root:/bin/sh\nada:*:1000:1000::{HOME}:{self.path}/shell\n"
                             f"rude:*:1000:1000::/:{self.path}/rude-shell\n"
                             f"antique:*:1000:1000::/:{self.path}/antique-shell\n")
        (self.path / "shared-home").mkdir()

    def make_bare_system(self):
        programs = [SSHD, "/usr/bin/unshare", *map(str, pathlib.Path("/usr/lib/openssh").glob("sshd-*"))]
        libraries = re.findall(r"(/\S+) \(0x", run(["ldd", *programs]))
        for name in {*programs, *libraries}:
            copy = self.path / "usr" / name.removeprefix("/usr").lstrip("/")
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(name, copy)
        shutil.copy(BUSYBOX, self.path / "usr/bin")
        for name in set(run([BUSYBOX, "--list"]).split()) - {"busybox", "unshare", "gzip", "sha256sum"}:
            (self.path / "usr/bin" / name).symlink_to("busybox")

    def start_sshd(self, host):
        """An unprivileged lab has one uid, and sshd needs a second one unless it is not root. So it
        runs in a user namespace in which that uid is ada's."""
        inherited = re.findall(r"(?m)^INFINITY_(?:LOAD|PROCESSOR|SEPARATE_FOLDERS|NORMAL_PRIORITY)=.*", self.on(host, "env"))
        variables = ["PATH=/usr/bin", *inherited]
        setup = [f"mount --bind {self.path}/passwd /etc/passwd"]
        server = f"/usr/bin/unshare --map-user=1000 --map-group=1000 {SSHD} -D -e -f {self.path}/sshd_config"
        if host in SHARING:
            shutil.copy(pathlib.Path(sys.argv[1], "tests/system/grid-machine.so"), self.path / f"{host}.so")
            variables += [f"LD_PRELOAD={self.path}/{host}.so", "GRID_NFS=1"]
            setup.append(f"mount --bind {self.path}/shared-home {HOME}")
        if host in BARE:
            setup.append(f"mount --bind {self.path}/usr /usr")
        if host == self.restricted:
            server = f"unshare -r sh -c 'echo 1 >/proc/sys/user/max_user_namespaces; exec \"$@\"' - {server}"
        script = "; ".join([*setup, f"exec {server} -o 'SetEnv {' '.join(variables)}'"])
        self.servers.append(subprocess.Popen(self.command(host, "unshare", "--mount", "sh", "-ec", script),
                                             stdin=subprocess.DEVNULL))

    def shell_command(self, line):
        return self.command("oak", "sh", "-ec", f"PATH={HOME}/.local/bin:{self.path}/bin:/usr/bin; cd; {line}")

    def type(self, line):
        return run(self.shell_command(line))

    def remote(self, host, line):
        line = f"PATH=$HOME/.local/bin:$PATH; {line}"
        return self.type(f"ssh {host} {shlex.quote(line)}").partition("Welcome")[2]

    def install(self, archive, variables=""):
        return self.type(f"{variables} {shlex.quote(str(SOURCE / 'packaging/deploy/install.sh'))} {archive} 2>&1")

    def deploy(self, *arguments, status=0):
        """Returns each machine's line."""
        self.output = self.type(f"infinity-deploy {' '.join(arguments)} 2>&1 && echo 0 || echo $?")
        print("".join(f"# {line}\n" for line in self.output.splitlines()), end="")
        expect(self.output.split()[-1], str(status))
        return dict(re.findall(r"(?m)^([\w-]+): (.*)", self.output))

    def await_hosts(self, hosts):
        def list_hosts():
            peers = json.loads(self.type("infinity peers --json"))
            return {peer["name"] for peer in peers if peer["hosting"] and peer["state"] == "alive"}

        await_value(lambda: list_hosts() & set(GOOD), set(hosts))

    def check_job(self, hosts):
        self.await_hosts(hosts)
        output = self.type(f"infinity run -q --wait --host {','.join(hosts)} printenv INFINITY_HOST")
        expect(sorted(output.split()), sorted(hosts))

    def count_copies(self):
        return (self.path / "copies").read_text().count("\n")

    def find_build(self, host):
        """Returns the build that the host's node runs."""
        return re.findall(r"builds/(\w+)/bin/infinityd", self.remote(host, "ls -l /proc/[0-9]*/exe || true"))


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
    expect_line(lines, "stranger", "host key.*'ssh stranger'")
    expect_line(lines, "rude", r"^\[2J\$\(touch")
    expect_line(lines, "antique", "i686.*needs Linux on x86_64")
    assert "nowhere.invalid: cannot connect" in lab.output
    assert "recovery key" in lab.output
    assert "\033" not in lab.output and not (lab.path / "evaluated").exists()
    expect(lab.count_copies(), 3)
    lab.check_job(GOOD)
    members = json.loads(lab.type("infinity grid members --json"))
    expect([member["name"] for member in members if member["granted"]], ["oak"])
    assert "no open invites" in lab.type("infinity grid invite --revoke 2>&1")


def second_run(lab):
    before = lab.remote("elm", "pidof infinityd")
    lines = lab.deploy(*GOOD)
    for host in GOOD:
        expect_line(lines, host, "^already a member")
    expect(lab.count_copies(), 3)
    expect(lab.remote("elm", "pidof infinityd"), before)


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


def main():
    cases = [install, first_run, second_run, unsuitable_machines, interruptions, upgrade, remove,
             not_an_administrator, invite_stays_secret, nothing_is_forwarded]
    if not all(map(shutil.which, [BUSYBOX, SSHD, "/usr/bin/ssh"])):
        print("1..0 # SKIP busybox-static or openssh-server is not installed")
        return
    os.environ["LC_ALL"] = "C.UTF-8"
    print(f"1..{len(cases)}")
    with SshLab(sys.argv[1], 8) as lab:
        for number, case in enumerate(cases, 1):
            case(lab)
            print(f"ok {number} {case.__name__}", flush=True)


if __name__ == "__main__":
    main()
