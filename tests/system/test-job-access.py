#!/usr/bin/env python3
"""Tests `job exec` and `job forward`.

usage: test-job-access.py BUILD-DIR [CASE…]"""

from array_grid import HOLD, await_value, expect, run_cases

SUBMIT = "infinity submit --no-software"

# Ports 8001 to 8003 echo until the end of the input, and then add to it. Port 8004 ends its output first.
SERVER = """
import contextlib, pathlib, socket, threading
def echo(peer):
    while data := peer.recv(65536):
        peer.sendall(data)
    peer.sendall(b"end")
    peer.close()
def store(peer):
    peer.shutdown(socket.SHUT_WR)
    pathlib.Path("stored").write_bytes(peer.makefile("rb").read())
def serve(listener, function):
    while True:
        threading.Thread(target=function, args=(listener.accept()[0],)).start()
for port, ip in enumerate(["127.0.0.1", "10.77.0.2", "::1", "127.0.0.1"], 8001):
    with contextlib.suppress(OSError):
        listener = socket.create_server((ip, port), family=socket.AF_INET6 if ":" in ip else socket.AF_INET)
        threading.Thread(target=serve, args=(listener, store if port == 8004 else echo)).start()
pathlib.Path("/dev/shm/up").touch()
threading.Event().wait()
"""

CLIENT = """
import concurrent.futures, contextlib, os, socket
def check(peer, data=b"x"):
    def send():
        peer.sendall(data)
        peer.shutdown(socket.SHUT_WR)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(send)
        assert peer.makefile("rb").read() == data + b"end"
def connect(port, ip="127.0.0.1"):
    return socket.create_connection((ip, port))
ips = ["127.0.0.1"]
with contextlib.suppress(OSError), socket.create_server(("::1", 0), family=socket.AF_INET6):
    ips += ["::1", "::ffff:127.0.0.1"]
for peer in reversed([connect(9001) for _ in range(50)]):
    check(peer)
check(connect(9002), os.urandom(8 << 20))
for ip in ips:
    check(connect(9003 if ":" in ip else 9001, ip))
with connect(9004) as peer:
    assert peer.recv(1) == b""
    peer.sendall(b"late")
with contextlib.suppress(ConnectionResetError):
    raise AssertionError(connect(9005).recv(1))
try:
    "".encode("idna")
    os.setuid(os.getuid() + 1)
except OSError:
    print("# the lab has no other user to connect as")
else:
    assert all(connect(9001, ip).recv(1) == b"" for ip in ips)
"""

TERMINAL = r"""
import fcntl, os, struct, subprocess, termios
master, slave = os.openpty()
mode = termios.tcgetattr(slave)
def enter(keys, expected):
    os.write(master, keys)
    seen = b""
    while expected not in seen:
        seen += os.read(master, 1)
    return seen
def start(*command, stdin=slave):
    return subprocess.Popen(["infinity", "job", "exec", "tty-1", *command], stdin=stdin, stdout=slave, stderr=slave)
def start_shell():
    shell = start("env", "PS1=ready", "sh")
    enter(b"", b"ready")
    return shell
shell = start_shell()
for size in (30, 100), (40, 120):
    fcntl.ioctl(master, termios.TIOCSWINSZ, struct.pack("4H", *size, 0, 0))
    enter(b"stty size\n", b"%d %d\r\nready" % size)
enter(b"sed s/a/b/g\naaa\n", b"bbb")
enter(b"\3", b"ready")
enter(b"sleep 1h & exit 7\n", b"")
assert (shell.wait(), termios.tcgetattr(slave)) == (7, mode)
assert start("printf", r"\033]0;title\007done\n", stdin=subprocess.DEVNULL).wait() == 0
assert b"\033]" not in enter(b"", b"done")
shell = start("sh", "-c", "echo ready; exec sleep 1h")
enter(b"", b"ready")
enter(b"\3", b"")
assert (shell.wait(), termios.tcgetattr(slave)) == (-2, mode)
assert start("sh", "-c", "exit 130").wait() == 130
shell = start_shell()
shell.terminate()
assert (shell.wait(), termios.tcgetattr(slave)) == (-15, mode)
shell = start_shell()
subprocess.run(["infinity", "job", "cancel", "tty-1"], check=True)
assert (shell.wait(), termios.tcgetattr(slave)) == (125, mode)
"""


def expect_error(grid, command, status, text):
    printed = grid.type(f"infinity job {command} 2>&1", status=status)
    assert text in printed, printed


def commands_run_in_the_job(grid):
    grid.script("sim", f"""[ $OMPI_COMM_WORLD_RANK = 0 ] || until bash -c 'cat </dev/tcp/10.77.0.2/7852'; do :; done
        SLURM_ARRAY_TASK_ID=1; {HOLD}""")
    grid.type(f"{SUBMIT} -N 2 --separate-folders --env SEED=7 ./sim")
    # The second rank gets here only because the server closes its connection.
    grid.await_held(2)
    run = "infinity job exec sim-1"
    expect(grid.type(f"{run} sh -c 'echo $SEED $PWD; echo bad >&2; sleep 1h & exit 3' 2>error", status=3), f"7 {grid.folder}\n")
    expect(grid.read("error"), "bad\n")
    expect(grid.type(f"""{run} -- printf %s, "a'b" '' '$c' --help"""), "a'b,,$c,--help,")
    grid.type(f"head -c 8M /dev/urandom >large; {run} cat <large | cmp - large")
    grid.type(f"{run} no-such-program", status=127)
    for source in "/dev/null", "/dev/zero":
        pid = grid.type(f"{run} sh -c 'setsid sleep 1h 2 & wait' <{source} >/dev/null 2>&1 & echo $!")
        grid.await_held(3)
        grid.type(f"kill -KILL {pid}")
        grid.await_held(2)
    ranks = grid.held()
    grid.type(f"{run} sleep 1h 2 >/dev/null 2>&1 &")
    grid.await_held(3)
    grid.release(ranks)
    grid.type("infinity job wait sim-1")
    grid.await_held(0)
    expect_error(grid, "exec sim-1 true", 125, "has finished")
    expect_error(grid, "forward sim-1 8000", 1, "has finished")
    expect_error(grid, "put sim-1 large", 2, "job exec")


def a_shell_has_a_terminal(grid):
    grid.script("tty", "#SBATCH -n 2\nsleep 1h 1")
    grid.write("terminal.py", TERMINAL)
    grid.type(f"{SUBMIT} ./tty")
    grid.await_held(1)
    expect(grid.type("infinity job exec tty-1 sh -c 'srun -n 1 echo $SLURM_NTASKS'"), "2\n")
    grid.type("python3 terminal.py")


def ports_are_forwarded(grid):
    def await_server():
        await_value(lambda: grid.type("infinity job exec web-1 ls /dev/shm/up || true"), "/dev/shm/up\n")

    def await_message(number, text):
        await_value(lambda: text in grid.read(f"log{number}"), True)

    grid.write("server.py", SERVER)
    grid.write("client.py", CLIENT)
    for host in grid.hosts:
        grid.set_hosting(host, False)
    grid.type(f"{SUBMIT} --name web --retries 1 /usr/bin/env python3 server.py")
    expect_error(grid, "exec web-1 true", 125, "has not started yet")
    for n in range(1, 6):
        grid.type(f"touch log{n}; (infinity job forward web-1 900{n}:800{n} && echo success) >log{n} 2>&1 &")
        await_message(n, "Waiting for job web-1")
    expect_error(grid, "forward web-1 9001", 1, "it is in use")
    expect_error(grid, "forward web-1 1:65536", 2, "invalid port")
    for host in "elm", "ash":
        grid.set_hosting(host, True)
        await_server()
        print(grid.type("python3 client.py"), end="")
        await_value(lambda: grid.type("infinity job exec web-1 cat stored || true"), "late")
        if host == "elm":
            grid.type("infinity host stop; infinity daemon stop; infinity daemon start", host)
            await_value(lambda: grid.query("job show web-1")["state"], "queued")
    await_message(5, "Nothing is listening on port 8005")
    grid.type("infinity job cancel web-1")
    for n in range(1, 6):
        await_message(n, "Job web-1 has ended.\nsuccess")


def arrays_are_refused(grid):
    grid.type(f"{SUBMIT} --name many --array 1-2 /bin/sleep 1h")
    expect_error(grid, "exec many-1 true", 125, "array")
    expect_error(grid, "forward many-1 8000", 1, "array")
    grid.type("infinity job cancel many-1")


run_cases({"all": [commands_run_in_the_job, a_shell_has_a_terminal, ports_are_forwarded, arrays_are_refused]}, 3)
