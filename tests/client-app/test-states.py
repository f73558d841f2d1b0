#!/usr/bin/env python3
"""Shows each state and each kind of notice on every front end: the command line, both apps in English and German, and
the web page in a browser.

A real node has the jobs that a test can hold in their state. A mock node has the whole table, because most states last
only milliseconds.

usage: test-states.py BUILD-DIR"""

import contextlib
import dataclasses
import functools
import gettext
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

TESTS = pathlib.Path(__file__).resolve().parent.parent
sys.path[:0] = [str(TESTS / "daemon"), str(TESTS / "host-app")]
import browser  # noqa: E402  (the path comes first)
from demo_apps import show_job  # noqa: E402
from desktop import App, Steps, wait_for  # noqa: E402
from http_node import Node  # noqa: E402

BUILD = pathlib.Path(sys.argv[1]).resolve()
MARK = "<b>orbit&"  # in each notice, where it must stay text


@dataclasses.dataclass
class Row:
    """A job, a lease or both. `job` and `lease` are their further keys for the mock node."""
    name: str
    word: str | None = None
    job: str = ""
    lease_word: str | None = None
    lease: str = ""
    notice_key: str | None = None  # in `job show --json`
    is_translated: bool = True


def state(word):
    return Row(f"job-{word}", word, f"'state': <'{word}'>")


def condition(word):
    return Row(f"job-{word}", word, f"'state': <'running'>, 'condition': <'{word}'>")


def lease(word, keys=None):
    return Row(f"lease-{word}", lease_word=word, lease=keys or f"'state': <'{word}'>")


def notice(name, key, keys, word="done"):
    notices = f"'notices': <[{{{keys}}}]>"
    job = f"'software': <{{{notices}}}>" if key == "software" else notices
    if word == "running":
        job += ", 'can-extend': <true>"
    return Row(name, word, f"'state': <'{word}'>, {job}", notice_key=key, is_translated="stored-text" not in keys)


PATHS = f"'paths': <['{MARK}']>"
STORED = f"'code': <'stored-text'>, 'text': <'Warning: an earlier release said {MARK}.'>, 'severity': <'warning'>"
TABLE = [
    *map(state, ("queued", "planning", "leasing", "staging", "checking", "launching", "running", "collecting",
                 "settling", "saving", "done", "failed", "cancelled")),
    *map(condition, ("suspended", "unreachable", "cancelling")),
    *map(lease, ("leased", "staging", "ready", "running", "stopped")),
    lease("suspended", "'state': <'running'>, 'suspended-slots': <@u 2>"),
    notice("outcome-note", "notice", f"'code': <'missed-paths'>, {PATHS}"),
    notice("outcome-warning", "notice", f"'code': <'not-found'>, {PATHS}"),
    notice("outcome-error", "notice", f"'code': <'not-found'>, 'severity': <'error'>, {PATHS}", "failed"),
    notice("outcome-stored", "notice", STORED),
    notice("script-note", "script-notice", f"'code': <'directives-ignored'>, 'program': <'a'>, 'other': <'{MARK}'>"),
    notice("script-warning", "script-notice",
           f"'code': <'directives-ignored'>, 'severity': <'warning'>, 'program': <'a'>, 'other': <'{MARK}'>"),
    notice("script-stored", "script-notice", f"{STORED}, 'topic': <'submission'>"),
    notice("software-warning", "software", f"'code': <'software-unreadable'>, 'program': <'{MARK}'>"),
    notice("checkpoint-warning", "checkpoint-warning", f"'code': <'checkpoint-files-open'>, {PATHS}", "running"),
]


class Screens:
    """The front ends of the node in `home`."""

    def __init__(self, home):
        self.environment = {"INFINITY_HOME": home}

    def run(self, *words):
        return subprocess.run([BUILD / "cli/infinity", *words], env=os.environ | self.environment, check=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True).stdout

    def query(self, *words):
        return json.loads(self.run(*words, "--json"))

    def job(self, row):
        return self.query("job", "show", row.name)

    def find_program(self, row):
        return next(lease["program"] for lease in self.query("host", "leases") if lease["job-name"] == row.name)

    def find_notice(self, row):
        """Returns the words of the row's notice that all screens share."""
        job = self.job(row)
        text = job["software"]["warnings"][0] if row.notice_key == "software" else job[row.notice_key]
        assert MARK in text, job
        return re.sub("^(warning|error): ", "", text.splitlines()[0].lower()).rstrip(".")

    def check_terminal(self, rows):
        jobs = self.run("jobs", "--all")
        grid_jobs = self.run("jobs", "--grid")
        leases = self.run("host", "leases", "--columns", "program,state")
        for row in rows:
            if row.word:
                assert re.search(rf"^{row.name} +{row.word}\b", jobs, re.MULTILINE), (row, jobs)
                shown = self.run("job", "show", row.name)
                assert shown.startswith(f"{row.name}: {row.word}"), shown
                assert not row.notice_key or self.find_notice(row) in shown.lower(), shown
            if row.lease_word:
                assert re.search(rf"^{row.name} +oak +{row.lease_word}\b", grid_jobs, re.MULTILINE), (row, grid_jobs)
                assert re.search(rf"^{self.find_program(row)} +{row.lease_word}\b", leases, re.MULTILINE), (row, leases)

    def check_page(self, rows, window):
        def await_row(place, name, part, test):
            window.wait_for(f"""return [...document.querySelectorAll('#{place} > li')].some((row) =>
                row.querySelector('.title').textContent === {json.dumps(name)}
                && row.querySelector('.{part}').innerText{test})""")

        for row in rows:
            if row.word:
                await_row("jobs", row.name, "value", f" === '{row.word.capitalize()}'")
            if row.notice_key:
                await_row("jobs", row.name, "notices", f".toLowerCase().includes({json.dumps(self.find_notice(row))})")
            if row.lease_word:
                await_row("leases", self.find_program(row), "subtitle", f".endsWith('{row.lease_word.capitalize()}')")

    def check_client(self, rows, language):
        labels = [language.label(row.word) for row in TABLE if row.word]

        def shows(row, job_id, english):
            show_job(job_id)
            texts = app.texts()
            page = "\n".join(texts)
            if job_id not in page or find_labels(texts, labels) != {language.label(row.word)}:
                return False
            stays_english = language.code == "en" or not row.is_translated
            # GTK may drop underscores from accessible names.
            is_english = english and english.replace("_", "") in page.lower().replace("_", "")
            return not english or (MARK in page and is_english == stays_english)

        with App([BUILD / "client-app/infinity-client"], self.environment | language.environment) as app:
            for row in (row for row in rows if row.word):
                app.wait(row.name, functools.partial(shows, row, self.job(row)["id"],
                                                     row.notice_key and self.find_notice(row)))

    def check_host(self, rows, language):
        labels = {language.label(row.lease_word) for row in rows if row.lease_word}
        with App([BUILD / "host-app/infinity-host"], self.environment | language.environment) as app:
            app.wait(labels, lambda: find_labels(app.texts(), labels) == labels)


def find_labels(texts, labels):
    """Returns those that one of the texts starts with, as a state."""
    return {label for label in labels for text in texts if re.match(rf"{label}($| ·| \(| in \d)", text)}


class Language:
    def __init__(self, code, environment):
        self.code, self.environment = code, environment
        self.catalog = gettext.translation("infinity", BUILD / "assets/po", [code], fallback=code == "en")

    def label(self, word):
        label = self.catalog.pgettext("state", word.capitalize())
        assert self.code == "en" or label != word.capitalize(), f"no translation of {word}"
        return label


def make_languages(folder):
    subprocess.run(["localedef", "-i", "de_DE", "-f", "UTF-8", f"{folder}/de_DE.UTF-8"], check=True)
    return (Language("en", {"LC_ALL": "C.UTF-8", "LANGUAGE": ""}),
            Language("de", {"LC_ALL": "de_DE.UTF-8", "LANGUAGE": "de", "LOCPATH": folder}))


@contextlib.contextmanager
def serve_table(home):
    def format_list(entries):
        return "[" + ", ".join(f"{{{entry}}}" for entry in entries) + "]"

    jobs = format_list(f"'id': <'{row.name}'>, 'name': <'{row.name}'>, {row.job}" for row in TABLE if row.word)
    leases = format_list(f"'id': <'{row.name}'>, 'job': <'{row.name}'>, 'job-name': <'{row.name}'>, "
                         f"'program': <'{row.name}'>, 'submitter-name': <'oak'>, 'slots': <@u 2>, {row.lease}"
                         for row in TABLE if row.lease_word)
    with subprocess.Popen([BUILD / "tests/client-app/states-node", jobs, leases], stdout=subprocess.PIPE,
                          env=os.environ | {"INFINITY_HOME": home}) as node:
        try:
            assert node.stdout.readline()
            yield Screens(home)
        finally:
            node.terminate()


def make_real_jobs(screens, folder):
    """Returns their rows."""
    def submit(word, *arguments, **more):
        screens.run("submit", "-q", "--no-software", "--name", word, *arguments)
        row = Row(f"{word}-1", word, **more)
        await_word(row, "running" if word == "suspended" else word)
        return row

    def await_word(row, word):
        wait_for(f"{word} of {row.name}", lambda: ((job := screens.job(row))["condition"] or job["state"]) == word)

    script = pathlib.Path(folder, "job.sh")
    script.write_text(f"#!/bin/sh\n#SBATCH -o '/nowhere/{MARK}'\n", encoding="utf-8")
    rows = [submit("done", script, notice_key="script-notice"), submit("failed", "/bin/false"),
            submit("queued", "--nodes", "2", "/bin/true"),
            submit("suspended", "/bin/sleep", "600", lease_word="suspended")]
    screens.run("host", "pause")
    await_word(rows[-1], "suspended")
    return rows


def replace_responses(window, screens):
    """The mock node has no web server, so the page gets the same records from the command line."""
    answers = {"/api/jobs": screens.query("jobs", "--all"), "/api/leases": screens.query("host", "leases")}
    window.run(f"""const answers = {json.dumps(answers)}, fetchFromNode = window.fetch;
                   window.fetch = async (path, options) => path.split("?")[0] in answers
                     ? new Response(JSON.stringify(answers[path.split("?")[0]])) : fetchFromNode(path, options);""")


def check_all(steps, kind, screens, rows, window, languages):
    with steps.step(f"{kind} node: the command line"):
        screens.check_terminal(rows)
    with steps.step(f"{kind} node: the web page"):
        screens.check_page(rows, window)
    for language in languages:
        with steps.step(f"{kind} node: the client app ({language.code})"):
            screens.check_client(rows, language)
        with steps.step(f"{kind} node: the host app ({language.code})"):
            screens.check_host(rows, language)


def main():
    if not browser.is_there() or not os.path.exists("/usr/share/i18n/locales/de_DE"):
        print("1..0 # SKIP it needs Chromium, its driver and the package locales")
        return
    steps = Steps()
    with contextlib.ExitStack() as stack:
        locales, project, home = (stack.enter_context(tempfile.TemporaryDirectory(prefix="inf-states-")) for _ in range(3))
        stack.enter_context(contextlib.chdir(project))
        languages = make_languages(locales)
        node = Node(BUILD / "cli/infinity")
        stack.callback(node.end)
        stack.callback(node.run, "job", "cancel", "--all")
        window = browser.Browser()
        stack.callback(window.close)
        window.open(node.run("web"))

        real = Screens(node.home)
        if blocked_reason := real.query("status")["blocked-reason"]:
            print(f"# no job can run here: {blocked_reason}")
        else:
            check_all(steps, "real", real, make_real_jobs(real, project), window, languages[:1])
        mock = stack.enter_context(serve_table(home))
        replace_responses(window, mock)
        check_all(steps, "mock", mock, TABLE, window, languages)
    print(f"1..{steps.number}", flush=True)


if __name__ == "__main__":
    main()
