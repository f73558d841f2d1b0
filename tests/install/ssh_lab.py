"""A lab whose hosts run a real sshd, for `infinity deploy`."""

import json
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(SOURCE / "tests/system"))
from array_grid import await_value, expect
from lab_grid import HOME, Lab, run

BUSYBOX = "/bin/busybox"
SSHD = "/usr/sbin/sshd"
ROOT = f"{HOME}/.local/lib/infinity"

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
printf 'infinity-deploy-reply failed \033[2J$(touch {directory}/evaluated) %s\n' "'infinity status; id'"
"""
# The real ssh would read the configuration of the user who runs the test.
SSH = """#!/bin/sh
{{ printf '%s\\n' "$*"; env; }} >>{log}
case "$*" in *" hung "*) exec sleep 1234 ;; esac
/usr/bin/ssh -F {config} -G "$@" >{directory}/settings-$$
exec /usr/bin/ssh -F {config} "$@"
"""
SSH_CONFIG = """Port 2222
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
Host full noexec guarded
  HostName {spare}
Host full
  User full
Host noexec
  User noexec
Host guarded
  HostKeyAlias guarded
  IdentityFile {home}/.ssh/id_ed25519
Host * !guarded
  IdentityFile {directory}/key
Host *
  User ada
"""
SSHD_CONFIG = """HostKey {directory}/key
AuthorizedKeysFile {directory}/key.pub .ssh/authorized_keys
StrictModes no
PidFile none
Port 2222
LogLevel ERROR
"""
# Gives the answers that a user would type.
ASKPASS = """#!/bin/sh
case $1 in *yes/no*) echo yes ;; *password*) echo secret ;; *) echo ;; esac
"""
# The hash of "secret".
PASSWORD = "$5$infinity$M4.b0TZecRcsXpvjoG4ruZ4rtYM3l26./QeqkB08xQ7"


class SshLab(Lab):
    desk = "oak"  # where commands are typed

    def _prepare(self):
        self.path = pathlib.Path(self.directory)
        self.outsider, self.firewalled, self.restricted, self.spare = self.hosts[5:]
        self.archive = run([str(SOURCE / "packaging/portable.sh"), sys.argv[1], self.directory]).strip()
        self.servers = []
        self.write_configuration()
        self.make_bare_system()
        for host in self.hosts:
            self.start_sshd(host)
        for host in self.hosts:
            await_value(lambda host=host: self.type(f"ssh {host} true >/dev/null || echo failed"), "")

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
        names = {"directory": self.path, "log": self.path / "log", "config": self.path / "ssh_config",
                 "spare": self.spare, "home": HOME}
        run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(self.path / "key")])
        self.write("known_hosts", f"*:2222 {(self.path / 'key.pub').read_text()}")
        self.write("bin/ssh", SSH.format(**names))
        self.write("askpass", ASKPASS)
        self.write("shell", LOGIN_SHELL.format(**names))
        self.write("rude-shell", RUDE_SHELL.format(**names))
        self.write("antique-shell", '#!/bin/sh\nexec setarch i686 sh "$@"\n')
        self.write("ssh_config", SSH_CONFIG.format(**names))
        self.write("sshd_config", SSHD_CONFIG.format(**names))
        self.write("passwd", f"root:x:0:0::/root:/bin/sh\nada:{PASSWORD}:1000:1000::{HOME}:{self.path}/shell\n"
                             f"full:*:1000:1000::{self.path}/full:{self.path}/shell\n"
                             f"noexec:*:1000:1000::{self.path}/noexec:{self.path}/shell\n"
                             f"rude:*:1000:1000::/:{self.path}/rude-shell\n"
                             f"antique:*:1000:1000::/:{self.path}/antique-shell\n")
        for home in "shared-home", "full", "noexec":
            (self.path / home).mkdir()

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
        if host == self.spare:
            # sshd would give a terminal to the group "tty", which the lab does not map.
            setup.append("mount --bind /dev/null /etc/group")
            setup.append(f"mount -t tmpfs -o size=1m none {self.path}/full")
            setup.append(f"mount -t tmpfs -o noexec none {self.path}/noexec")
        if host == self.restricted:
            server = f"unshare -r sh -c 'echo 1 >/proc/sys/user/max_user_namespaces; exec \"$@\"' - {server}"
        script = "; ".join([*setup, f"exec {server} -o 'SetEnv {' '.join(variables)}'"])
        self.servers.append(subprocess.Popen(self.command(host, "unshare", "--mount", "sh", "-ec", script),
                                             stdin=subprocess.DEVNULL))

    def shell_command(self, line):
        return self.command(self.desk, "sh", "-ec", f"PATH={HOME}/.local/bin:{self.path}/bin:/usr/bin; cd; {line}")

    def type(self, line):
        return run(self.shell_command(line))

    def remote(self, host, line):
        line = f"PATH=$HOME/.local/bin:$PATH; {line}"
        return self.type(f"ssh {host} {shlex.quote(line)}").partition("Welcome")[2]

    def install(self, archive, variables=""):
        return self.type(f"{variables} {shlex.quote(str(SOURCE / 'packaging/deploy/install.sh'))} {archive} 2>&1")

    def deploy(self, *arguments, status=0):
        """Returns each machine's line."""
        self.output = self.type(f"infinity deploy {' '.join(arguments)} 2>&1 && echo 0 || echo $?")
        print("".join(f"# {line}\n" for line in self.output.splitlines()), end="")
        expect(self.output.split()[-1], str(status))
        return dict(re.findall(r"(?m)^([\w-]+): (.*)", self.output))

    def paste(self, text, word, host=None):
        """Runs the quoted commands in `text` that contain `word`, on oak or on that host."""
        commands = [command for command in re.findall(r"(?<= )'([^']+)'", text) if word in command]
        assert commands, text
        line = f"export SSH_ASKPASS={self.path}/askpass SSH_ASKPASS_REQUIRE=force; "
        line += f"{{ {' && '.join(commands)}; }} 2>&1"
        return self.remote(host, line) if host else self.type(line)

    def get_fact(self, host, key):
        return re.search(f"(?m)^{key} (.*)", self.remote(host, "infinity status --porcelain"))[1]

    def list_members(self):
        return {member["name"]: member for member in json.loads(self.type("infinity grid members --json"))}

    def wipe(self, host):
        self.remote(host, "infinity daemon stop 2>&1 || true; rm -rf .local")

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


def can_run():
    """Otherwise, skips a TAP test."""
    if all(map(shutil.which, [BUSYBOX, SSHD, "/usr/bin/ssh"])):
        return True
    print("1..0 # SKIP busybox-static or openssh-server is not installed")
    return False
