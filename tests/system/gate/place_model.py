"""The rule for what may leave the submitter, as docs/concepts/jobs.md states it. It shares no code with Infinity."""

import re
from pathlib import PurePosixPath

SECRET_NAME = re.compile(r"\b(secrets?|credentials?|id_rsa)\b|\.env$")
STANDARD_FOLDERS = {"bin", "lib", "share"}


class Model:
    """`modes` has all files and folders. `ignored` has those that an ignore file lists."""

    def __init__(self, modes, ignored, installations):
        self.modes = modes
        self.ignored = ignored
        self.installations = installations
        self.data = set()
        self.software = set()
        self.sent = set()
        self.left_out = set()

    def is_installed(self, path):
        return any(top in path.parents and path.relative_to(top).parts[0] in STANDARD_FOLDERS
                   for top in self.installations)

    def passes(self, path, is_software):
        """The filter, for one file or folder in a place."""
        is_exempt = is_software and self.is_installed(path)
        if path in self.ignored or (path.name.startswith(".") and not is_exempt):
            return False
        if path in self.left_out and not is_exempt:
            return False
        if SECRET_NAME.search(path.name) and not is_exempt:
            return path in self.sent
        return self.modes[path] & 0o044 != 0 or bool(self.sent & {path, *path.parents})

    def is_in(self, path, place, is_software):
        way = [step for step in (path, *path.parents) if place in step.parents]
        return place == path or (bool(way) and all(self.passes(step, is_software) for step in way))

    def may_leave(self, path):
        return (any(self.is_in(path, place, False) for place in self.data)
                or any(self.is_in(path, place, True) for place in self.software))

    def may_be_missing(self, path, project):
        """Returns whether the job may lack this file of its project."""
        way = {step for step in (path, *path.parents) if project in step.parents}
        return any(step.name.startswith(".") for step in way) or bool(way & self.ignored) or bool(
            {path, *path.parents} & self.left_out)

    def answer(self, words):
        """Applies the arguments of `infinity places add`."""
        lists = {"--with": self.software, "--private": self.sent, "--leave-out": self.left_out}
        words = iter(words)
        for word in words:
            if word in ("--project", "--to"):
                next(words)
            elif word in lists:
                lists[word].add(PurePosixPath(next(words)))
            else:
                self.data.add(PurePosixPath(word))
