#!/usr/bin/env python3
"""Boots the output of `./dev package --stick` in QEMU, as a USB stick beside a second disk.

The lab host oak is the founder. elm is the room's switch, DHCP server and time server. Each case
continues where the previous one stopped.

usage: test-stick.py BUILD-DIR"""

import contextlib
import datetime
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import time

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(SOURCE / "tests/bench"))
from lab_grid import Lab, run

IMAGE = pathlib.Path(sys.argv[1], "package/infinity-stick.img")
FIRMWARE = pathlib.Path("/usr/share/OVMF/OVMF_CODE_4M.secboot.fd")
MICROSOFT_KEYS = FIRMWARE.with_name("OVMF_VARS_4M.ms.fd")
PROGRAMS = ["qemu-system-x86_64", "dnsmasq", "nmap", "mcopy", "sfdisk"]
# Without KVM, a boot takes minutes.
TIMEOUT_S = 1200
# Windows keeps the hardware clock in local time.
CLOCK_AHEAD = datetime.timedelta(hours=9)
SETTINGS_OFFSET = "@@1M"
TIME_SERVER = """
import socket, struct, time
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("", 123))
while True:
    request, client = server.recvfrom(48)
    now = int((time.time() + 2208988800) * 2 ** 32)
    server.sendto(struct.pack("!4B8x4sQ8sQQ", 0x24, 1, 4, 0xec, b"LOCL", now, request[40:], now, now), client)
"""


def poll(function, describe):
    deadline = time.monotonic() + TIMEOUT_S
    while True:
        value = function()
        if value:
            return value
        assert time.monotonic() < deadline, describe()
        time.sleep(2)


class Machine:
    """A running PC. `number` selects its network card, and so its address."""

    def __init__(self, room, number, stick, other_disk, has_secure_boot=False):
        self.folder = room.folder / f"pc{number}"
        self.folder.mkdir(exist_ok=True)
        self.other_disk = other_disk
        self.other_disk_changed = other_disk.stat().st_mtime_ns
        self.events = []
        clock = datetime.datetime.now(datetime.timezone.utc) + CLOCK_AHEAD
        command = ["qemu-system-x86_64", "-machine", "q35,accel=kvm:tcg", "-m", "2G",
                   "-display", "none", "-no-reboot", "-rtc", f"base={clock:%Y-%m-%dT%H:%M:%S}",
                   "-device", "qemu-xhci", "-device", "usb-storage,drive=stick,bootindex=1",
                   "-drive", f"id=stick,if=none,format=raw,file={stick}",
                   "-drive", f"if=ide,format=raw,file={other_disk}",
                   "-netdev", f"tap,id=net,ifname=tap{number},script=no,downscript=no",
                   "-device", f"e1000,netdev=net,romfile=,mac=52:54:00:00:00:0{number}"]
        if has_secure_boot:
            variables = shutil.copy(MICROSOFT_KEYS, self.folder)
            command += ["-machine", "smm=on", "-global", "driver=cfi.pflash01,property=secure,value=on",
                        "-drive", f"if=pflash,format=raw,readonly=on,file={FIRMWARE}",
                        "-drive", f"if=pflash,format=raw,file={variables}"]
        ours, theirs = socket.socketpair()
        with ours, theirs:
            command += ["-chardev", f"socket,id=qmp,fd={theirs.fileno()}", "-mon", "qmp,mode=control"]
            self.process = room.start(*command, pass_fds=[theirs.fileno()])
            ours.settimeout(TIMEOUT_S)
            self.monitor = ours.makefile("rw", encoding="utf-8")
        self.call("qmp_capabilities")

    def call(self, command, **arguments):
        print(json.dumps({"execute": command, "arguments": arguments}), file=self.monitor, flush=True)
        for line in self.monitor:
            message = json.loads(line)
            assert "error" not in message, message
            if "return" in message:
                return
            self.events.append(message)
        raise AssertionError("QEMU has exited")

    def type(self, text):
        for character in text:
            key = {"-": "minus", "\n": "ret", "\b": "backspace"}.get(character, character)
            self.press(key)

    def press(self, *keys):
        events = [{"type": "key", "data": {"down": is_down, "key": {"type": "qcode", "data": key}}}
                  for is_down in (True, False) for key in keys]
        self.call("input-send-event", events=events)
        # The keyboard has a small buffer.
        time.sleep(0.5)

    def read_screen(self):
        """Works only under BIOS, where the screen is in VGA text mode."""
        dump = self.folder / "screen"
        self.call("pmemsave", val=0xb8000, size=0x8000, filename=str(dump))
        text = dump.read_bytes()[::2].decode("cp437")
        lines = (text[start:start + 80].strip(" \0") for start in range(0, len(text), 80))
        return "\n".join(filter(None, lines))

    def await_screen(self, pattern):
        return poll(lambda: re.search(pattern, self.read_screen()), lambda: f"no {pattern} in\n{self.read_screen()}")

    def cut_power(self):
        self.call("stop")
        self.process.kill()
        self.check_after_exit()

    def switch_off(self):
        self.type("o")
        self.check_after_exit()
        assert any(event.get("data", {}).get("reason") == "guest-shutdown" for event in self.events), self.events

    def check_after_exit(self):
        with contextlib.suppress(ConnectionResetError):
            self.events += map(json.loads, self.monitor)
        self.process.wait()
        assert self.other_disk.stat().st_mtime_ns == self.other_disk_changed, "the other disk was written"
        # UEFI firmware writes back the time that it has read.
        changes_s = [event["data"]["offset"] for event in self.events if event.get("event") == "RTC_CHANGE"]
        assert all(abs(change_s) < 3600 for change_s in changes_s), f"the hardware clock was set: {changes_s}"


class Room(Lab):
    def __init__(self):
        super().__init__(sys.argv[1], 2)
        self.processes = []
        self.stick = self.pc = self.node = None

    def _prepare(self):
        self.folder = pathlib.Path(self.directory)
        address = self.addresses["elm"]
        network = address.rpartition(".")[0]
        self.on_switch("sh", "-ec", f"""
            ip link add room up type bridge mcast_snooping 0
            ip address flush eth0
            ip address add {address}/24 dev room
            ip link set eth0 master room
            for tap in tap1 tap2; do ip tuntap add $tap mode tap; ip link set $tap up master room; done""")
        self.start("dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--port=0", "--leasefile-ro", "--quiet-dhcp",
                   f"--dhcp-range={network}.100,{network}.120", f"--dhcp-option=option:ntp-server,{address}")
        self.start(sys.executable, "-c", TIME_SERVER)
        self.type("infinity grid create physics --node-name oak; infinity host stop")

    def __exit__(self, *arguments):
        for process in self.processes:
            process.kill()
            process.wait()
        super().__exit__(*arguments)

    def start(self, *command, **options):
        process = subprocess.Popen([*self.enter("elm", "--net"), *command], stdin=subprocess.DEVNULL,
                                   stdout=sys.stderr, **options)
        self.processes.append(process)
        return process

    def on_switch(self, *command):
        return run([*self.enter("elm", "--net"), *command])

    def type(self, line):
        return self.on("oak", "sh", "-ec", f"PATH=$0:$PATH; cd; {line}", os.path.dirname(self.infinity))

    def invite(self):
        """The invite seems to have expired until the PC has the right time."""
        return re.search(r"grid join (\w{4}-\w{4}-\w{4})", self.type("infinity grid invite --lifetime 4h 2>&1"))[1]

    def find_host(self, name):
        hosts = [peer for peer in self.list_peers("oak") if peer["state"] == "alive" and peer["hosting"]]
        return next((peer for peer in hosts if peer["name"] == name), None)

    def await_host(self, name):
        return poll(lambda: self.find_host(name), lambda: self.list_peers("oak"))

    def copy_disk(self, source, name, size="4G"):
        run(["cp", "--sparse=always", str(source), str(self.folder / name)])
        run(["truncate", "--size", size, str(self.folder / name)])
        return self.folder / name

    def make_other_disk(self, name):
        """Returns a stick of another build, with everything that Linux might want to mount."""
        disk = self.copy_disk(IMAGE, name)
        run(["sfdisk", "--relocate", "gpt-bak-std", str(disk)])
        run(["sfdisk", "--part-uuid", str(disk), "3", "11111111-2222-4333-8444-555555555555"])
        run(["sfdisk", "--append", str(disk)], """start=1GiB, size=1GiB, name=infinity-data
            start=2GiB, size=1GiB, type=home
            start=3GiB, size=64MiB, type=swap""")
        for start_gib in (1, 2):
            run(["mkfs.ext4", "-q", "-F", "-E", f"nodiscard,offset={start_gib * 2 ** 30}", str(disk), "64M"])
        return disk

    def add_numbers(self, host):
        total = self.type(f"rm -rf out; seq 100 | infinity run -q --wait --host {host} --to out taskadd - >&2; cat out/sum.txt")
        assert total == "5050\n", total


def joins_with_a_typed_code(room):
    room.stick = room.copy_disk(IMAGE, "stick.img")
    room.pc = Machine(room, 1, room.stick, room.make_other_disk("other1.img"))
    room.pc.await_screen(r"(?s)Address: +\d.*Invite code:")
    room.pc.type("nonsense\n")
    room.pc.await_screen("infinity: .*invite")
    room.pc.type("x\b" + room.invite() + "\n")
    room.pc.await_screen(r"Name: +stick\nGrid: +physics \(connected\)")
    room.node = room.await_host("stick")


def shows_jobs_and_earnings(room):
    room.add_numbers("stick")
    room.pc.await_screen(r"Earned: +[0.]*[1-9]")
    room.type("infinity submit --name nap --host stick sleep 1h")
    room.pc.await_screen(r"oak +\S*sleep +1 +running")


def pauses_and_resumes(room):
    room.pc.press("ctrl", "c")
    room.pc.type("p")
    room.pc.await_screen(r"(?s)State: +paused.*suspended")
    room.pc.type("r")
    room.pc.await_screen(r"oak +\S*sleep +1 +running")
    room.type("infinity job cancel nap")
    room.pc.await_screen("No jobs")


def opens_only_the_nodes_port(room):
    address = room.pc.await_screen(r"Address: +(\S+)")[1]
    # DNS, NTP, NetBIOS, SSDP, mDNS and LLMNR
    udp_ports = "53,123,137,1900,5353,5355"
    found = room.on_switch("nmap", "-n", "-Pn", "-sS", "-sU", "-p", f"T:1-65535,U:{udp_ports}", "-oG", "-", address)
    assert re.findall(r"(\d+)/open[^/]*/(\w+)", found) == [("7848", "tcp")], found


def survives_a_power_cut_and_boots_securely(room):
    room.pc.cut_power()
    poll(lambda: not room.find_host("stick"), lambda: "the node is still online")
    room.copy_disk(room.stick, "copy.img")
    room.pc = Machine(room, 1, room.stick, room.pc.other_disk, has_secure_boot=True)
    assert room.await_host("stick")["id"] == room.node["id"]
    room.add_numbers("stick")


def copy_joins_with_a_file_from_notepad(room):
    copy, settings = room.folder / "copy.img", room.folder / "infinity.txt"
    run(["mcopy", "-i", f"{copy}{SETTINGS_OFFSET}", "::infinity.txt", str(settings)])
    text = settings.read_text(encoding="ascii")
    text = text.replace("invite=", f"invite = {room.invite()} ").replace("#slots=4", "slots=3")
    settings.write_text(text, encoding="utf-8-sig", newline="\r\n")
    run(["mcopy", "-o", "-i", f"{copy}{SETTINGS_OFFSET}", str(settings), "::"])

    pc = Machine(room, 2, copy, room.make_other_disk("other2.img"))
    node = room.await_host("stick-2")
    assert node["id"] != room.node["id"] and node["slots-total"] == 3, node
    assert room.await_host("stick")["id"] == room.node["id"]
    pc.await_screen("Name: +stick-2")
    pc.switch_off()
    room.pc.switch_off()


def refuses_two_copies(room):
    stick = room.copy_disk(IMAGE, "fresh.img")
    pc = Machine(room, 1, stick, room.stick)
    pc.await_screen("Another disk has a copy")
    pc.switch_off()


def explains_a_full_disk(room):
    stick = room.copy_disk(IMAGE, "small.img", size="+0")
    pc = Machine(room, 1, stick, room.folder / "other1.img")
    pc.await_screen("no space for the node's data")
    pc.switch_off()


CASES = [joins_with_a_typed_code, shows_jobs_and_earnings, pauses_and_resumes, opens_only_the_nodes_port,
         survives_a_power_cut_and_boots_securely, copy_joins_with_a_file_from_notepad, refuses_two_copies,
         explains_a_full_disk]


def main():
    os.environ["PATH"] = "/usr/bin:/usr/sbin"
    missing = [name for name in PROGRAMS if not shutil.which(name)]
    missing += [str(path) for path in (IMAGE, FIRMWARE) if not path.exists()]
    if not os.access("/dev/net/tun", os.R_OK | os.W_OK):
        missing.append("/dev/net/tun")
    if missing:
        print(f"1..0 # SKIP needs {', '.join(missing)}")
        return
    print(f"1..{len(CASES)}")
    with Room() as room:
        for number, case in enumerate(CASES, 1):
            began = time.monotonic()
            case(room)
            print(f"ok {number} {case.__name__}\n# {time.monotonic() - began:.0f} s", flush=True)


if __name__ == "__main__":
    main()
