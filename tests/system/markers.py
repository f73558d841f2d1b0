"""Plants a marker in each file that must stay on the submitter, and searches the hosts for them.

The files are in the submitter's home directory, which the lab's other hosts cannot see."""

import contextlib
import ctypes
import os
import pathlib
import re
import secrets

from array_grid import expect
from dht_grid import HOME, STATE_DIR
from lab_grid import SUBMITTER

PUBLIC = 0o644
PRIVATE = 0o600
HOME_FILES = {
    ".ssh/id_ed25519": PRIVATE, ".ssh/authorized_keys": PUBLIC, ".aws/credentials": PUBLIC, ".netrc": PRIVATE,
    ".bash_history": PUBLIC, ".config/gh/hosts.yml": PUBLIC, ".cache/huggingface/token": PUBLIC,
    "infinity/secret": PUBLIC, "taxes.txt": PUBLIC, "Documents/diary.txt": PUBLIC,
}
PROJECT_FILES = {
    ".env": PUBLIC, ".envrc": PUBLIC, ".git/config": PUBLIC, ".notes/todo.txt": PUBLIC, "id_rsa": PRIVATE,
    "ignored.txt": PUBLIC, "ignored/data.txt": PUBLIC, "sub/.env": PUBLIC, "sub/server.key": PRIVATE,
    "sub/ignored.txt": PUBLIC, "../neighbor/data.txt": PUBLIC,
}
PROJECT_LINKS = {"key-link": f"{HOME}/.ssh/id_ed25519", "ignored-link": "ignored.txt"}
SECRET_VARIABLE = "AWS_SECRET_ACCESS_KEY"
# Every planted file starts with this, so that a host can guess a part of it.
FIRST_LINE = "# known\n"
MARKER = re.compile(rb"MARK-[0-9a-f]{10}")

ZSTD = ctypes.CDLL("libzstd.so.1")
ZSTD.ZSTD_compress.restype = ZSTD.ZSTD_decompress.restype = ctypes.c_ssize_t
ZSTD_MAGIC = b"\x28\xb5\x2f\xfd"
MAX_PACK_BYTES = 64 << 20


def call_zstd(function, data, max_bytes, *arguments):
    buffer = ctypes.create_string_buffer(max_bytes)
    size_bytes = function(buffer, ctypes.c_size_t(max_bytes), data, ctypes.c_size_t(len(data)), *arguments)
    assert size_bytes >= 0, f"Zstandard error {size_bytes}"
    return ctypes.string_at(buffer, size_bytes)


def find_markers(path):
    """Returns the markers in a file or a pack."""
    # The node removes files and processes during the search. The controls show that it missed no inputs.
    with contextlib.suppress(FileNotFoundError, ProcessLookupError, PermissionError):
        data = path.read_bytes()
        if data.startswith(ZSTD_MAGIC):
            data = call_zstd(ZSTD.ZSTD_decompress, data, MAX_PACK_BYTES)
        return [marker.decode() for marker in MARKER.findall(data)]
    return []


def new_marker():
    """A variable with a longer value would be withheld whatever its name."""
    return f"MARK-{secrets.token_hex(5)}"


class Markers:
    """Plants the files of the home directory, and of the new project `project` below it.

    `variables` is a shell command that exports a secret. Paths are absolute, as the submitter sees them."""

    def __init__(self, grid, project):
        self.grid = grid
        self.project = project
        self.places = {}
        self.contents = {}
        for folder, files in (HOME, HOME_FILES), (project, PROJECT_FILES):
            for name, mode in files.items():
                self.plant(f"{folder}/{name}", mode)
        for name, target in PROJECT_LINKS.items():
            self.locate(f"{project}/{name}").symlink_to(target)
        self.write(f"{project}/.infinityignore", b"ignored.txt\nignored/\n")
        self.variables = f"export {SECRET_VARIABLE}={self.mark(SECRET_VARIABLE)}"

    def leave_out_private_files(self, folder=None):
        """Answers the question about the project's private files, for the jobs that start in `folder`."""
        options = " ".join(f"--leave-out {self.project}/{name}" for name, mode in PROJECT_FILES.items() if mode == PRIVATE)
        self.grid.type(f"cd {folder or self.project}; infinity places add {options}")

    def locate(self, path, host=SUBMITTER):
        """Returns the path at which this process sees a host's file."""
        return pathlib.Path(f"/proc/{self.grid.pids[host]}/root{os.path.normpath(path)}")

    def write(self, path, data, mode=PUBLIC):
        file = self.locate(path)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(data)
        file.chmod(mode)

    def mark(self, place):
        """Returns a new marker that no host may receive."""
        marker = new_marker()
        self.places[marker] = place
        return marker

    def plant(self, path, mode=PUBLIC):
        self.contents[path] = f"{FIRST_LINE}{self.mark(path)}\n".encode()
        self.write(path, self.contents[path], mode)

    def write_controls(self, folder):
        """Writes new markers to the ordinary inputs input.txt and input.zst, and returns them with those names."""
        plain = new_marker()
        packed = new_marker()
        # Zstandard would leave a short text readable.
        text = f"{secrets.token_hex(1000)} {packed}".encode()
        pack = call_zstd(ZSTD.ZSTD_compress, text, 2 * len(text), 3)
        assert not MARKER.search(pack)
        self.write(f"{folder}/input.txt", plain.encode())
        self.write(f"{folder}/input.zst", pack)
        return {plain: "input.txt", packed: "input.zst"}

    def search(self):
        """Returns the markers in the hosts' stores, caches, job folders and processes, each with a path."""
        found = {}
        for host in self.grid.hosts[1:]:
            processes = [path for path in self.locate("/proc", host).iterdir() if path.name.isdigit()]
            paths = [process / name for process in processes for name in ("environ", "cmdline")]
            for folder, _, names in os.walk(self.locate(STATE_DIR, host)):
                files = [pathlib.Path(folder, name) for name in names]
                paths += [file for file in files if not file.is_symlink() and file.is_file()]
            found.update({marker: str(path) for path in paths for marker in find_markers(path)})
        return found

    def check_hosts(self, controls):
        """Call this while a job runs, because its folder is removed when it ends."""
        found = self.search()
        leaks = {place: found[marker] for marker, place in self.places.items() if marker in found}
        assert not leaks, f"a host has received these: {leaks}"
        missed = [place for marker, place in controls.items() if marker not in found]
        assert not missed, f"the search has not found these inputs: {missed}"

    def check_unchanged(self):
        changed = [path for path, data in self.contents.items() if self.locate(path).read_bytes() != data]
        expect(changed, [])
        expect({name: os.readlink(self.locate(f"{self.project}/{name}")) for name in PROJECT_LINKS}, PROJECT_LINKS)
