#!/usr/bin/env python3
"""Tests the web page in a browser, including attacks from other origins. Arguments: infinity.

Screenshots are written to screenshots/ in the build directory."""

import contextlib
import http.server
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import unittest
import urllib.parse

import browser
from http_node import TIMEOUT_S, Node, matches

LOOKS = {"light": (1100, 900, "light"), "dark": (1100, 900, "dark"), "phone": (360, 740, "light")}
ROOT = os.environ.get("INFINITY_TEST_ROOT", "build")
MARKUP = "<b>oak & elm</b>"

# Sample responses that fill every part of the screenshots. They are validated against openapi.json.
MINUTE_US = 60 * 1000 * 1000
NOW_US = 1_790_000_000 * 1000 * 1000


def make_job(name, state, **more):
    job = {"id": name, "name": name, "program": "taskadd", "state": state, "reason": "", "progress": -1.0, "nodes": 3,
           "exit-status": 0, "hosts": ["elm", "ash"], "spent": 1_250_000, "result": "", "summary": "", "progress-text": "",
           "delivery": "complete"}
    return {**job, **more}


def make_peer(name, state, **more):
    peer = {"id": name, "name": name, "state": state, "address": "192.0.2.7:7848", "hosting": True, "slots-total": 4,
            "slots-free": 2, "price": 1_000_000, "rtt-us": 1234}
    return {**peer, **more}


def make_row(name, gamma, amplitude):
    return {"name": name, "when": "2027-01-04 10:00:00", "code": "c545b4f+edits", "state": "done" if amplitude else "failed",
            "time_s": 1.5, "host": "elm", "job": name.partition("_")[0], "task": None, "failure": None, "output": None,
            "parameters": {"gamma": gamma}, "answers": {"amplitude": amplitude},
            "units": {"amplitude": "mm" if amplitude else None}}


FULL = {
    "/api/node": {
        "name": "oak", "id": "oak", "grid": "wood", "connection": "connected",
        "sharing": {"state": "hosting", "reason": "", "title": "Running 1 Job"},
        "peers-alive": 3, "jobs-active": 2, "leases": 1, "balance": 998_750_000_000, "rate": -3_000_000, "version": "1", "blocked-reason": ""},
    "/api/jobs": [
        make_job("sweep-1", "running", array={"tasks": 900, "running": 4, "done": 812, "failed": 3, "cancelled": 0,
                                              "left-us": -1, "map": "", "group-size": 1, "discarded": 0, "discarded-us": 0,
                                              "error": {"code": "exited", "status": 1}, "error-count": 3,
                                              "error-index": 7, "error-position": 6}),
        make_job("primes-4", "running", progress=0.42, **{"progress-text": "step 42 of 100"}),
        make_job("primes-3", "queued", hosts=[], reason="not enough hosts: 2 of 3 available",
                 cause={"code": "too-few-hosts", "found": 2, "requested": 3}),
        make_job("primes-2", "failed", summary="elm lost its connection", **{"exit-status": 1}),
        make_job("primes-1", "done", result="/", delivery="incomplete"),
        make_job("a-name-that-is-rather-long-for-the-screen-of-a-phone-1", "done", answer="5050", result="/",
                 **{"answer-label": "Sum of 100 integers"})],
    "/api/table": [make_row("sweep-1_1", 0.05, 19.86), make_row("sweep-1_2", 0.1, MARKUP), make_row("primes-2", 0.2, None)],
    "/api/leases": [{"id": "1", "submitter-name": "elm", "program": "taskmult", "slots": 2, "state": "running", "earned": 70_000}],
    "/api/peers": [make_peer("elm", "alive"), make_peer("ash", "reclaimed", hosting=False, title="Paused"),
                   make_peer("fir", "dead", hosting=False, title="Offline", **{"rtt-us": 0})],
    "/api/node/resources": [{"sha256": "0" * 64, "size": 41_943_040, "name": "weather.csv", "added-unix": NOW_US}],
}
BUSY_PLAN = {"possible": True, "busy": True, "hosts": [], "price": 1_000_000, "worst-case": 3_600_000_000,
             "unusable-hosts": "elm: not accepting jobs"}
EMPTY = {path: [] for path in FULL} | {"/api/node": {
    **FULL["/api/node"], "grid": "", "connection": "no-grid", "peers-alive": 0, "jobs-active": 0, "leases": 0, "balance": 0,
    "connection-detail": {"message": "Create a grid, or join one with an invite."}}}


class Pages(http.server.BaseHTTPRequestHandler):
    """Serves pages from another origin: a different port on this machine."""

    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(b"<!DOCTYPE html><title>Elsewhere</title><body></body>")

    def log_message(self, format, *args):
        pass


@contextlib.contextmanager
def serve_pages():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Pages) as server:
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        try:
            yield f"http://elsewhere.localhost:{server.server_port}/"
        finally:
            server.shutdown()
            thread.join(TIMEOUT_S)


def log_in(node, window):
    """Signs in and returns the page's base URL."""
    address = node.run("web")
    window.open(address)
    window.wait_for("return document.getElementById('name')?.textContent === 'oak'")
    parts = urllib.parse.urlsplit(address)
    return f"{parts.scheme}://{parts.netloc}"


def row(place, text):
    return f"return [...document.querySelectorAll('#{place} li')].some((row) => row.innerText.includes({json.dumps(text)}))"


def test_live(node, window):
    """The page updates while it is open, and never interprets names as HTML."""
    log_in(node, window)
    if blocked_reason := json.loads(node.run("status", "--json"))["blocked-reason"]:
        raise unittest.SkipTest(f"no job can run here: {blocked_reason}")
    window.wait_for("return document.getElementById('state').textContent.startsWith('Ready')")
    window.wait_for(row("files", "big file"))
    job = {"program": "taskadd", "args": ["--generate", "10"], "nodes": 3, "wait-for-hosts": True, "name": "first"}
    assert node.post("/api/jobs", job)[0] == 201
    window.wait_for(row("jobs", "first-1"))
    window.run("window.prompt = () => '30'; document.querySelector('#jobs .extend').click()")
    window.wait_for(row("jobs", "time limit 90 minutes"))
    window.run("document.querySelector('#jobs .cancel').click(); document.querySelector('dialog[open] .bad').click()")
    window.wait_for(row("jobs", "Cancelled"))
    path = os.path.join(node.home, MARKUP.replace("/", "∕"))
    with open(path, "w", encoding="utf-8") as file:
        file.write("x")
    node.run("files", "add", path)
    window.wait_for(row("files", os.path.basename(path)))
    complaints = window.read_complaints()
    assert not complaints, complaints


def choose_file(window, selector, path):
    root = window.command("DOM.getDocument")["root"]["nodeId"]
    field = window.command("DOM.querySelector", nodeId=root, selector=selector)["nodeId"]
    window.command("DOM.setFileInputFiles", nodeId=field, files=[path])


def test_runs_a_task(node, window):
    """The page uploads a file, and shows the job's answer, log and output file."""
    log_in(node, window)
    if blocked_reason := json.loads(node.run("status", "--json"))["blocked-reason"]:
        raise unittest.SkipTest(f"no job can run here: {blocked_reason}")
    assert window.run("return location.hash") == "", "the token is still in the address bar"
    numbers = pathlib.Path(node.home, '-my "numbers".txt')
    numbers.write_text("".join(f"{number}\n" for number in range(1, 1_000_001)))
    window.wait_for("return document.getElementById('parameter-input')")
    window.run("$('parameter-generate').value = 1e9; $('parameter-write-input').value = 'all.txt'")
    window.wait_for("return $('plan').innerText.includes('The result will need about 20')")
    choose_file(window, "#parameter-input", str(numbers))
    node.run("host", "set", "--slots", "2")
    blocker = node.run("submit", "-q", "--slots", "2", "/bin/sleep", "600")
    window.wait_for("return $('run').innerText === 'Queue Job' && $('plan').innerText.includes('Free')")
    window.run("document.getElementById('run').click()")
    window.wait_for(row("jobs", "Unavailable Nodes"))
    node.run("job", "cancel", blocker)
    window.wait_for(row("jobs", "500,000,500,000"))
    assert node.get("/api/jobs")[0]["usage"][0]["slots"] == 2
    window.wait_for("return $('plan').innerText.startsWith('2 processes on 1 node')")
    window.run("document.querySelector('#jobs .show-log').click()")
    window.wait_for("return document.getElementById('log').textContent.includes('taskadd:')")
    assert "@infinity" not in window.run("return $('log').textContent")
    # The cancelled job wrote no files.
    window.wait_for("return [...document.querySelectorAll('#jobs .results')].slice(0, 2).map((e) => e.hidden).join() === 'false,true'")
    window.run("document.getElementById('log-close').click(); document.querySelector('#jobs .results summary').click()")
    window.wait_for("return document.querySelector('#jobs details a')?.textContent === 'sum.txt'")
    window.run("""fetch(document.querySelector("#jobs details a").href).then((response) => response.text())
                      .then((text) => { window.downloaded = text; })""")
    assert window.wait_for("return window.downloaded") == "500000500000\n"


def cells(selector):
    return f"[...document.querySelectorAll('#table {selector}')].map((cell) => cell.textContent).join()"


def test_table(node, window):
    """The page opens on the table of the newest job's project. A program's text stays text."""
    if blocked_reason := json.loads(node.run("status", "--json"))["blocked-reason"]:
        raise unittest.SkipTest(f"no job can run here: {blocked_reason}")
    program = os.path.abspath(node.infinity)
    with tempfile.TemporaryDirectory() as project:
        for name, answer in (("slow", "t = 1.2 s"), ("fast", "t = 900 ms"), ("odd", "t=<b>bold</b>")):
            subprocess.run([program, "run", "--name", name, "--env", f"OUT={answer}", "sh", "-c", "echo $OUT"],
                           cwd=project, env=node.environment, stdin=subprocess.DEVNULL, capture_output=True, check=True)
    window.look(*LOOKS["light"])
    log_in(node, window)
    window.wait_for(f"return {cells('td:nth-child(3)')} === '<b>bold</b>,0.9 s,1.2 s'")
    assert window.run("return $('project').value") == os.path.realpath(project)
    window.run("document.querySelectorAll('#table th button')[2].click()")
    window.wait_for(f"return {cells('td:first-child')} === 'fast-1,slow-1,odd-1'")
    window.run("fetch($('table-download').href).then((response) => response.text()).then((text) => { window.csv = text; })")
    assert window.wait_for("return window.csv").startswith("name,when,OUT,code,state,t,")
    window.look(*LOOKS["phone"])
    window.wait_for(f"return {cells('th')}.startsWith('name,t,OUT,state,')")
    window.look(*LOOKS["light"])

    description = node.get("/api/openapi.json")
    schema = description["paths"]["/api/table"]["get"]["responses"]["200"]["content"]["application/json"]["schema"]
    rows = node.get("/api/table?job=slow-1&job=fa*&sort=t&limit=1")
    assert [each["name"] for each in rows] == ["fast-1"] and matches(rows, schema, description["components"]["schemas"])


def test_changes_need_the_token(node, window):
    """The cookie alone shows the page, but cannot submit a job."""
    log_in(node, window)
    before = len(node.get("/api/jobs"))
    window.wait_for("return !document.getElementById('run').disabled")
    window.run("localStorage.clear(); document.getElementById('run').click()")
    window.wait_for("return document.getElementById('submit-error').textContent.includes('signed out')")
    assert len(node.get("/api/jobs")) == before


def test_login_code_is_private(node, window):
    """The browser's command line, which every user can read, contains no credentials."""
    data = pathlib.Path(node.home, "desktop")
    (data / "applications").mkdir(parents=True)
    (data / "applications/browser.desktop").write_text("[Desktop Entry]\nType=Application\nName=Browser\nExec=echo opens %f\n")
    (data / "mimeapps.list").write_text("[Default Applications]\nx-scheme-handler/http=browser.desktop\n")
    printed = node.run("web", DISPLAY=":none", XDG_DATA_HOME=str(data), XDG_CONFIG_HOME=str(data))
    path, = (pathlib.Path(line.removeprefix("opens ")) for line in printed.splitlines() if line.startswith("opens "))
    assert path.stat().st_mode & 0o077 == 0
    window.command("Network.clearBrowserCookies")
    window.open(path.as_uri())
    window.wait_for("return document.getElementById('name')?.textContent === 'oak'")


def test_cross_origin_pages(node, window):
    """Pages from other origins cannot read or change anything, even in the owner's signed-in
    browser."""
    base = log_in(node, window)
    with serve_pages() as elsewhere:
        window.open(elsewhere)
        addresses = [base, f"http://{node.address.netloc}"]
        for mode in ("cors", "no-cors"):
            for method in ("GET", "POST"):
                window.run(f"""
                    window.found = null;
                    const body = "{method}" === "POST" ? JSON.stringify({{program: "taskadd", nodes: 9, "wait-for-hosts": true}}) : null;
                    Promise.all({json.dumps(addresses)}.map((address) => fetch(address + "/api/jobs", {{
                        method: "{method}", mode: "{mode}", credentials: "include", body,
                        headers: body ? {{"Content-Type": "{'application/json' if mode == 'cors' else 'text/plain'}"}} : {{}},
                    }}).then((answer) => answer.text(), () => ""))).then((texts) => {{ window.found = texts.join("") + "."; }});""")
                assert window.wait_for("return window.found") == ".", (mode, method)
        window.run(f"""
            const form = document.createElement("form"), field = document.createElement("input");
            Object.assign(form, {{method: "POST", action: "{base}/api/jobs", enctype: "text/plain"}});
            Object.assign(field, {{name: '{{"program": "taskadd", "nodes": 9, "name": "', value: '"}}'}});
            form.append(field);
            document.body.append(form);
            form.submit();""")
        window.wait_for("return document.contentType === 'application/problem+json' || document.body.innerText.includes('403')")
        window.open(elsewhere)
        window.run(f"""
            const frame = document.createElement("iframe");
            frame.src = "{base}/";
            frame.onload = () => {{ document.title = "loaded"; }};
            document.body.append(frame);""")
        window.wait_for("return document.title === 'loaded'")
        assert any("frame" in complaint.lower() for complaint in window.read_complaints()), "it was framed"
    assert node.get("/api/jobs?state=active") == []


def test_errors(node, window):
    """The page shows an error when the browser is signed out or the node is unreachable."""
    log_in(node, window)
    window.command("Network.clearBrowserCookies")
    window.wait_for("return document.getElementById('error').innerText.includes('signed out')")
    window.command("Network.enable")
    window.command("Network.emulateNetworkConditions", offline=True, latency=0, downloadThroughput=0, uploadThroughput=0)
    window.wait_for("return document.getElementById('error').innerText.includes('not responding')")
    window.command("Network.emulateNetworkConditions", offline=False, latency=0, downloadThroughput=-1, uploadThroughput=-1)


def show(window, base, answers):
    """Loads the page with these responses instead of the node's."""
    script = f"""
        const answers = {json.dumps(answers)};
        window.fetch = async (path) => new Response(JSON.stringify(answers[path.split("?")[0]]));"""
    shown = window.command("Page.addScriptToEvaluateOnNewDocument", source=script)["identifier"]
    window.open(f"{base}/")
    window.command("Page.removeScriptToEvaluateOnNewDocument", identifier=shown)
    window.wait_for("return document.querySelector('#files + .empty').hidden === (document.querySelector('#files li') !== null)"
                    " && !document.getElementById('state').textContent.startsWith('Loading')")


def complete(value, schema, schemas):
    """Adds empty values for the required keys that a sample leaves out."""
    if "$ref" in schema:
        schema = schemas[schema["$ref"].rsplit("/", 1)[1]]
    if isinstance(value, list):
        for each in value:
            complete(each, schema["items"], schemas)
    for name in schema.get("required", []):
        member = schema["properties"][name]
        if name not in value:
            value[name] = {"object": {}, "array": [], "string": "", "boolean": False}.get(member["type"], 0)
        complete(value[name], member, schemas)


def test_layout(node, window):
    """In wide, narrow, light and dark layouts, nothing overflows and every control has an
    accessible name."""
    description = node.get("/api/openapi.json")
    for path, answer in FULL.items():
        schema = description["paths"][path]["get"]["responses"]["200"]["content"]["application/json"]["schema"]
        complete(answer, schema, description["components"]["schemas"])
        assert matches(answer, schema, description["components"]["schemas"]), path
    base = log_in(node, window)
    window.command("Network.clearBrowserCookies")
    window.look(*LOOKS["light"])
    window.open(f"{base}/")
    os.makedirs(f"{ROOT}/screenshots", exist_ok=True)
    window.save_picture(f"{ROOT}/screenshots/web-signed-out.png")
    log_in(node, window)
    window.read_complaints()
    for state, answers in (("full", FULL), ("empty", EMPTY)):
        for look, size in LOOKS.items():
            window.look(*size)
            show(window, base, {**answers, "/api/tasks": node.get("/api/tasks"), "/api/plan": BUSY_PLAN})
            assert window.run("return document.documentElement.scrollWidth <= window.innerWidth"), (state, look)
            window.save_picture(f"{ROOT}/screenshots/web-{state}-{look}.png")
        text = window.run("return document.body.textContent")
        assert state == "empty" or "Done, outputs not delivered" in text and "Offline" in text
        assert state == "empty" or "not enough hosts: 2 of 3" in text
        assert state == "empty" or "812 of 900 done, 3 failed" in text
        assert "1 credit per second" in text and "Replicated" not in text
        for part in window.command("Accessibility.getFullAXTree")["nodes"]:
            if part.get("role", {}).get("value") in ("region", "link", "progressbar", "heading", "button", "textbox"):
                assert part["name"]["value"], part
    complaints = window.read_complaints()
    assert not complaints, complaints


TESTS = (test_live, test_runs_a_task, test_table, test_changes_need_the_token, test_login_code_is_private,
         test_cross_origin_pages, test_errors, test_layout)


def main():
    if not browser.is_there():
        print("1..0 # SKIP there is no Chromium with its driver")
        return
    with contextlib.ExitStack() as stack:
        node = Node(sys.argv[1])
        stack.callback(node.end)
        window = browser.Browser()
        stack.callback(window.close)
        print(f"1..{len(TESTS)}", flush=True)
        for number, test in enumerate(TESTS, 1):
            remark = ""
            try:
                test(node, window)
            except unittest.SkipTest as reason:
                remark = f" # SKIP {reason}"
            print(f"ok {number} {test.__name__.removeprefix('test_').replace('_', ' ')}{remark}", flush=True)


if __name__ == "__main__":
    main()
