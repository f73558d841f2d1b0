#!/usr/bin/env python3
"""Checks that seconds × rate = cost = the fall of the balance: in the CLI, over HTTP and in both apps.

usage: test-figures.py BUILD-DIR"""

import json
import os
import re
import sys

from demo_apps import enter_session, open_apps, run, show_job
from desktop import Steps, wait_for

CREDIT = 1_000_000
GRANT = 1_000_000 * CREDIT


def format_credits(ucredits):
    return f"{(ucredits + 50_000) // 100_000 / 10:,.1f}"


def get(lab, route):
    return json.loads(run(*lab.program("oak", "curl", "-fsS", f"http://127.0.0.1:7849/api/{route}", "-H",
                                       "Authorization: Bearer " + lab.on("oak", "web", "token").strip())))


def set_price(lab, node, price):
    lab.on(node, "host", "set", "--slots", "4", "--price", str(price))
    wait_for("the price", lambda: lab.json_on("oak", "peers", node)["price"] == price * CREDIT)


def check_figures(lab, client, name, before):
    """Compares all figures of a one-host job whose cost does not change. Returns its host's usage."""
    job = lab.json_on("oak", "job", "show", name)
    (usage,), cost = job["usage"], job["spent"]
    assert cost == usage["spent"] > 0 and abs(usage["paid-us"] * usage["price"] / 1e6 - cost) < 10, usage
    assert get(lab, f"jobs/{name}")["spent"] == cost
    for account in (lab.json_on("oak", "credits"), get(lab, "credits")):
        assert (before - account["balance"], account["rate"]) == (cost, 0), (account, cost)
        assert account["available"] + account["escrowed"] == account["balance"]
    assert [row["amount"] for row in lab.json_on("oak", "credits", "history") if row["name"] == name] == [-cost]
    seconds, rate = f"{usage['paid-us'] / 1e6:.1f} s", f"{usage['price'] / CREDIT:.7g}"
    assert f"{seconds} × {rate} " in lab.on("oak", "job", "show", name)

    show_job(job["id"])
    card = {f"{rate} credits per second", format_credits(cost)} | ({seconds} if job["finished-unix"] else set())
    client.wait(card, lambda: card <= set(client.texts()))
    client.wait_shows(f"Balance: {format_credits(before - cost)} credits")
    client.select("Pages", "Credits")
    client.wait_shows("−" + format_credits(cost).removesuffix(".0"))
    return usage


def run_on_a_live_host(lab, client, host, steps):
    with steps.step("the host shows the paid time, the rate and their product"):
        set_price(lab, "elm", 1.5)
        lab.on("oak", "submit", "--host", "elm", "--name", "nap", "sleep", "600")
        wait_for("a cost", lambda: lab.json_on("oak", "job", "show", "nap-1")["spent"] > CREDIT)
        host.bring_to_front()
        host.select("Pages", "Overview")
        host.activate_row(host.wait("the job", lambda: next((text for text in host.texts() if text.endswith("for oak")), None)))
        host.wait_shows(" s × ")
        earned, seconds, rate = map(float, re.search(r"(\S+) credits · (\S+) s × (\S+)", " ".join(host.texts())).groups())
        assert abs(seconds * rate - earned) < 0.051 * (1 + rate)  # both are rounded to one decimal
        client.bring_to_front()
    with steps.step("the figures of a finished job agree at a fractional rate"):
        lab.on("oak", "job", "cancel", "nap-1")
        wait_for("the job's end", lambda: lab.json_on("oak", "job", "show", "nap-1")["state"] == "cancelled")
        usage = check_figures(lab, client, "nap-1", GRANT)
        assert usage["price"] == rate * CREDIT and seconds - 0.1 <= usage["paid-us"] / 1e6 < usage["run-us"] / 1e6 + 1
        client.wait_shows("You compute freely. Next daily allowance: 1,000,000 credits on ")
        client.wait_shows("Your balance buys 278 hours on this grid’s usual node, at 1 credit per second.")
        host.wait_shows(f"Balance: {format_credits(GRANT + usage['spent'])} credits")


def lose_a_host(lab, client, steps):
    def get_refusal():
        client.select("Pages", "New Job")
        return run(*lab.program("oak", "sh", "-c", '! "$0" run --host fir --max-price 900000 true 2>&1', lab.infinity))

    before = lab.json_on("oak", "credits")["balance"]
    with steps.step("the header bar shows the exact rate, and a refusal names the job that reserves credits"):
        set_price(lab, "ash", 2.5)
        for node in ("elm", "fir", "yew"):
            set_price(lab, node, 900_000)
        lab.on("oak", "submit", "--host", "ash", "--retries", "0", "--name", "lost", "sleep", "600")
        wait_for("a cost", lambda: lab.json_on("oak", "job", "show", "lost-1")["spent"] > CREDIT)
        client.wait_shows(f"−{lab.json_on('oak', 'job', 'show', 'lost-1')['price'] / CREDIT}/s")
        job = lab.json_on("oak", "job", "show", "lost-1")
        show_job(job["id"])
        client.wait_shows(f"Costs at most {format_credits(job['worst-case']).removesuffix('.0')} credits")
        client.wait_shows("per second. Prepaid")
        assert "job lost-1 has reserved credits until it ends" in get_refusal()
    with steps.step("the figures stop together when the only host dies"):
        # A host saves its claim every two seconds. Before that, its bill would be zero.
        wait_for("a saved claim", lambda: lab.json_on("oak", "job", "show", "lost-1")["usage"][0]["paid-us"] > 4e6)
        lab.call("kill", "ash")
        wait_for("a steady balance", lambda: lab.json_on("oak", "credits")["rate"] == 0)
        check_figures(lab, client, "lost-1", before)
    with steps.step("a refusal names the lost host and the next allowance"):
        wait_for("the lost host", lambda: "until its lost host ash returns, or until 2" in get_refusal())
        client.press("Add Integers")
        client.type("Random Integers", "100")
        client.wait_shows("until its lost host ash returns")
        client.wait_shows("the next daily allowance is due")
    with steps.step("the figures agree after the submitter restarts, and after the late bill"):
        lab.on("oak", "job", "cancel", "lost-1")
        wait_for("the job's end", lambda: lab.json_on("oak", "job", "show", "lost-1")["state"] in ("failed", "cancelled"))
        lab.on("oak", "daemon", "stop")
        lab.on("oak", "daemon", "start")
        client.wait_shows("Balance: ")
        check_figures(lab, client, "lost-1", before)
        lab.call("boot", "ash")
        lab.on("ash", "daemon", "start")
        wait_for("the bill", lambda: "bill" not in lab.json_on("oak", "job", "show", "lost-1")["notice"])
        assert check_figures(lab, client, "lost-1", before)["spent"] == lab.json_on("ash", "credits")["earned"]


def main():
    enter_session()
    steps = Steps()
    with open_apps(os.path.abspath(sys.argv[1])) as (lab, client, host):
        run_on_a_live_host(lab, client, host, steps)
        lose_a_host(lab, client, steps)
    print(f"1..{steps.number}", flush=True)


if __name__ == "__main__":
    main()
