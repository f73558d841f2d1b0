"""Reads the table of cases and Slurm's recorded answers. README.md describes both files."""

import dataclasses
import hashlib
import json
import pathlib
import re

FOLDER = pathlib.Path(__file__).resolve().parent
ANSWERS = FOLDER / "answers.json"
NODES = ["elm", "ash"]
N_SLOTS = 4
REFUSAL = {"status": "refused"}
# Each case starts with these files.
INPUTS = {"data.txt": "one\ntwo\n", "sub/data.txt": "three\n", "old.log": "old\n"}
ARRAY_OPTION = "--array=3"
# Each case gets the functions that it names.
FUNCTIONS = {
    "show": 'for name; do echo "$name=${!name-unset}"; done',
    "field": 'for name; do scontrol show job $SLURM_JOB_ID | grep -oP "(^| )\\K$name=\\S*"; done',
    "add": 'sbatch --parsable -o /dev/null "$@"',
    "hold": "sbatch --parsable -o /dev/null \"$@\" --wrap 'until [ -e go ]; do sleep .1; done'",
    "release": "touch go",
    "await": 'until [ "$(squeue -hr -t all -j $1 -o %T | sort -u | xargs)" = "$2" ]; do sleep .1; done',
    # Slurm's accounting lags behind its queue, and learns the partition last.
    "booked": 'until [ "$(sacct -nPX -j $1 -o Partition,State | cut -d " " -f 1 | uniq)" = "infinity|$2" ]; do\n'
              "  sleep .1; done",
    "digits": "tr 0-9 0",
}


@dataclasses.dataclass
class Case:
    name: str
    places: list
    script: str
    arguments: str = "job.sh"
    variables: str = ""
    refused: str = ""
    differs: str = ""
    prints: str = ""
    status: str = "0"

    def make_script(self):
        directives = re.match(r"(#.*\n)*", self.script).group()
        commands = self.script[len(directives):]
        functions = "".join(f"{name}() {{ {body}; }}\n" for name, body in FUNCTIONS.items()
                            if re.search(rf"\b{name}\b", commands))
        first_line = "" if directives.startswith("#!") else "#!/bin/bash\n"
        # Infinity takes only a file with a directive or a launcher for a job script.
        marker = "" if "#SBATCH" in directives or self.places == ["workflow"] else "#SBATCH --time=10\n"
        return first_line + directives + marker + functions + commands

    def make_arguments(self, place):
        return f"{ARRAY_OPTION} {self.arguments}" if place == "array" else self.arguments

    def make_key(self, place):
        """For Slurm, a workflow's step is an ordinary job."""
        return f"{self.name} (array)" if place == "array" else self.name

    def make_digest(self, place):
        """Ties a recorded answer to everything that the case gave to Slurm."""
        question = [self.make_script(), self.make_arguments(place), self.variables, INPUTS]
        return hashlib.sha256(json.dumps(question).encode()).hexdigest()[:12]

    def write(self, folder):
        for name, text in {**INPUTS, "job.sh": self.make_script()}.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text, encoding="utf-8")
        (folder / "job.sh").chmod(0o755)

    def read_answer(self, folder, status):
        """Returns the status and the lines of each new or changed file. `status` is empty after a refusal."""
        def normalize(text):
            text = re.sub(r"(?<![1-9])[1-9]\d{7}(?!\d)", "<job-id>", text.replace(str(folder), "<folder>"))
            return re.sub(rf"(?<![a-z])({'|'.join(NODES)})(?![a-z])", "<n>", text)

        if not status:
            return REFUSAL
        answer = {"status": int(status)}
        initial = {**INPUTS, "job.sh": self.make_script()}
        files = {str(path.relative_to(folder)): path.read_bytes().decode(errors="replace")
                 for path in folder.rglob("*") if path.is_file()}
        for name, text in sorted((normalize(name), normalize(text)) for name, text in files.items()
                                 if text != initial.get(name)):
            while name in answer:
                name += "+"
            answer[name] = text.split("\n")
        return answer


def parse_row(text):
    heading, *lines = text.strip().split("\n")
    name, places = re.fullmatch(r"(.*) \[(.*)\]", heading).groups()
    settings = {}
    while lines and lines[0].startswith(": "):
        key, _, value = lines.pop(0)[2:].partition(" ")
        settings[key] = f"{settings[key]}\n{value}" if key in settings else value
    script = "\n".join(lines) + "\n"
    return [Case(name.replace("@@", value), places.split(), script.replace("@@", value),
                 **{key: text.replace("@@", value) for key, text in settings.items() if key != "each"})
            for value in settings.get("each", "-").split()]


def read_cases(patterns=()):
    """Returns the cases whose names match one of the regular expressions, or all."""
    text = re.sub(r"(?m)^--.*\n", "", (FOLDER / "cases.txt").read_text(encoding="utf-8"))
    cases = [case for row in re.split(r"(?m)^== ", text)[1:] for case in parse_row(row)]
    assert len({case.name for case in cases}) == len(cases), "two cases have the same name"
    return [case for case in cases if not patterns or any(re.search(pattern, case.name) for pattern in patterns)]


def read_answers():
    """Returns the recorded answers that are current, by key."""
    recorded = json.loads(ANSWERS.read_bytes()) if ANSWERS.exists() else {}
    digests = {case.make_key(place): case.make_digest(place) for case in read_cases() for place in case.places}
    return {key: entry for key, entry in recorded.items() if entry["digest"] == digests.get(key)}
