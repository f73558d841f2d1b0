#!/usr/bin/env python3
"""Checks the DHT with real daemons under shutdowns, power failures, firewalls and wrong clocks.

No case waits between its last put and the fault.

usage: test-dht-faults.py BUILD-DIR [NAME…]"""

import functools
import itertools
import json
import os
import signal
import sys

sys.dont_write_bytecode = True
from dht_grid import N_COPIES, STATE_DIR, DhtGrid, at_once, poll

KEYS = [f"user/{i}" for i in range(200)]
PORT = 7848


def stop(grid, host):
    grid.must(host, "daemon", "stop")


def start(grid, host):
    grid.must(host, "daemon", "start")


def clocks():
    """The founder's clock is ahead, so all certificates seem to be issued in the future."""
    with DhtGrid(7, ahead=["oak", "ash", "yew"]) as grid, grid.measure("clocks two hours apart"):
        grid.put("oak", KEYS[:100])
        grid.put("elm", KEYS[100:], "--ttl", "1h")
        grid.check(grid.hosts)
        for writer, reader in itertools.permutations(["oak", "elm", "ash", "fir"], 2):
            grid.put(writer, KEYS[:1], "--ttl", "1h")
            grid.check([reader], KEYS[:1])
        grid.delete("elm", KEYS[:10])
        grid.put("ash", KEYS[10:11], "--ttl", "1s")
        grid.values[KEYS[10]] = None
        poll(lambda: not grid.find_mismatches("elm", KEYS[10:11]), lambda: "the key has not expired")
        grid.check(["ash"], KEYS[:12])


def clocks_of_two():
    """Neither clock has a majority."""
    with DhtGrid(2, ahead=["elm"]) as grid:
        for writer, reader in [grid.hosts, grid.hosts[::-1]] * 2:
            grid.put(writer, KEYS[:2], "--ttl", "10m")
            grid.put(writer, KEYS[2:4])
            grid.check([reader])


def shut_down(how):
    with DhtGrid(8) as grid:
        last = grid.hosts[-1]
        grid.put("oak", KEYS)
        for leaving, staying in [(grid.hosts[:5], grid.hosts[5:]), (grid.hosts[5:7], [last])]:
            with grid.measure(f"{8 - len(staying)} of 8 shut down"):
                with grid.traffic(last, KEYS[:40]):
                    how(functools.partial(stop, grid), leaving)
                grid.check(staying)
                grid.put(staying[0], KEYS[40:60])
        grid.check([last], KEYS[40:60])
        grid.check_listing(last)


def shutdown_in_turn():
    shut_down(lambda function, hosts: [function(host) for host in hosts])


def shutdown_at_once():
    shut_down(at_once)


def seven_at_once():
    """The last node lacks three eighths of the keys, and all others stop at the same time."""
    with DhtGrid(8) as grid:
        grid.put("oak", KEYS)
        with grid.measure("7 of 8 shut down"):
            with grid.traffic(grid.hosts[-1], KEYS[:40]):
                at_once(functools.partial(stop, grid), grid.hosts[:-1])
            grid.check(grid.hosts[-1:])


def off_and_back():
    """Two of the nodes shut down and two lose power. They return with outdated and deleted keys."""
    with DhtGrid(7) as grid:
        writer = grid.hosts[-1]
        grid.put("oak", KEYS)
        with grid.measure("4 of 7 go off"), grid.traffic(writer, KEYS[:100]):
            for i, host in enumerate(["oak", "elm", "ash", "fir"]):
                if i % 2:
                    grid.control("kill", host)
                else:
                    stop(grid, host)
                grid.put("yew", KEYS[100 + 10 * i:110 + 10 * i])
                grid.delete("yew", KEYS[150 + 5 * i:155 + 5 * i])
        with grid.measure("they return"), grid.traffic(writer, KEYS[:100]):
            for host in ["elm", "oak", "fir", "ash"]:
                if host in ["elm", "fir"]:
                    grid.control("boot", host)
                start(grid, host)
                grid.check([host], KEYS[100:170:3])
        grid.await_replicated(grid.hosts)
        grid.check(grid.hosts)
        grid.check_listing("elm")


def leave():
    with DhtGrid(4) as grid:
        grid.put("ash", KEYS)
        with grid.measure("2 of 4 leave"):
            with grid.traffic("elm", KEYS[:40]):
                for host in ["ash", "fir"]:
                    grid.must(host, "grid", "leave")
            grid.check(["oak", "elm"])
        # The former members don't count as missing replicas.
        grid.await_replicated(["oak", "elm"])


def removal():
    with DhtGrid(3) as grid:
        grid.put("ash", KEYS[:10])
        grid.must("oak", "grid", "remove", "ash")
        grid.await_replicated(["oak", "elm"])
        poll(lambda: "removed" in grid.call("ash", "status").out, lambda: "ash has not noticed its removal")
        result = grid.call("ash", "put", KEYS[0], "lost")
        assert result.status != 0 and "removed from the grid" in result.err, result
        grid.check(["oak", "elm"])


def slow_link():
    """The large values take longer than a request's timeout to cross the link."""
    with DhtGrid(7) as grid:
        slow, others = grid.hosts[-1], grid.hosts[:-1]
        path = f"{grid.directory}/keys.jsonl"

        def import_keys(host):
            grid.values = {key: os.urandom(32768).hex() for key in KEYS[:24]}
            with open(path, "w", encoding="utf-8") as file:
                file.writelines(json.dumps({"key": key, "value": value}) + "\n" for key, value in grid.values.items())
            grid.must(host, "dht", "import", path)

        import_keys("oak")
        grid.await_replicated(grid.hosts)
        grid.control("rate", slow, "1")
        grid.control("delay", slow, "150")
        records = map(json.loads, grid.must(slow, "dht", "export").splitlines())
        assert {record["key"]: record["value"] for record in records} == grid.values
        import_keys(slow)
        grid.control("kill", slow)
        wrong = grid.find_mismatches(others[0], grid.values)
        assert not wrong, list(wrong)


def power_failure():
    """With five copies, any five of eight nodes hold all copies of 1/56 of the keys on average."""
    with DhtGrid(8) as grid:
        results = grid.call_each("oak", [["dht", "stats", "--json", key] for key in KEYS])
        replicas = {key: [node["name"] for node in json.loads(result.out)] for key, result in zip(KEYS, results)}
        assert all(len(names) == N_COPIES for names in replicas.values())
        # The number varies with the nodes' ids. Take the median of the sets that lose some key.
        placements = [set(names) for names in replicas.values()]
        losses = [(placements.count(set(hosts)), hosts) for hosts in itertools.combinations(grid.hosts, 5)]
        losses = sorted(loss for loss in losses if loss[0] > 0)
        victims = losses[len(losses) // 2][1]
        survivors = [host for host in grid.hosts if host not in victims]

        # The last puts are acknowledged by two nodes that lose power, and so does their writer.
        grid.put(victims[0], sorted(KEYS, key=lambda key: set(replicas[key][:2]) <= set(victims)))
        for host in victims:
            os.kill(grid.pids[host], signal.SIGKILL)  # `lab kill` does this too, but takes longer to start
        at_once(functools.partial(grid.control, "kill"), victims)
        with grid.measure("5 of 8 lose power"):
            unreadable = grid.find_mismatches(survivors[1], KEYS)
            grid.put(survivors[2], [f"user/new/{i}" for i in range(20)])
        print(f"# {len(KEYS) - len(unreadable)} of {len(KEYS)} keys are readable")
        assert len(unreadable) <= 0.05 * len(KEYS), unreadable
        for key, result in unreadable.items():
            assert set(replicas[key]) == set(victims) and "replicas are offline" in result.err, (key, result)
        curl = f'curl -s -o /dev/null -w %{{http_code}} -H "Authorization: Bearer $("{grid.infinity}" web token)"'
        url = grid.must(survivors[1], "web", "address").strip().rstrip("/")
        for key in list(unreadable)[:1]:
            assert grid.shell(survivors[1], f"{curl} {url}/api/dht/{key}") == "502"
            assert "may be incomplete" in grid.call(survivors[1], "dht", "export").err

        for host in victims:
            grid.control("boot", host)
            start(grid, host)
        grid.await_replicated(grid.hosts)
        grid.check(grid.hosts)


def firewall(target, direction, n_blocked):
    """Blocks TCP, including the open links. Gossip continues over UDP."""
    action = f"-j {target}" + (" --reject-with tcp-reset" if target == "REJECT" else "")
    rules = [f"INPUT -i eth0 -p tcp --dport {PORT} {action}"]
    if direction == "both":
        rules = [f"INPUT -i eth0 -p tcp {action}", f"OUTPUT -o eth0 -p tcp ! --tcp-flags RST RST {action}"]
    with DhtGrid(7) as grid:
        blocked, others = grid.hosts[-n_blocked:], grid.hosts[:-n_blocked]
        grid.put("oak", KEYS)
        script = "; ".join(f"/usr/sbin/{program} -A {rule}" for program in ["iptables", "ip6tables"] for rule in rules)
        at_once(lambda host: grid.shell(host, script), blocked)
        # A node without any link can write, but reads only its own copies.
        connected = others if direction == "both" else grid.hosts
        with grid.measure(f"{target} {direction} on {n_blocked} of 7"):
            grid.check(connected)
            at_once(lambda i: grid.put(connected[i], KEYS[i:70:len(connected)]), range(len(connected)))
            grid.check(connected[::-1], KEYS[:70])
            grid.check_listing(connected[-1])
            grid.put(blocked[0], ["user/blocked"])
            grid.check(blocked[:1], ["user/blocked"])
        peers = json.loads(grid.must("oak", "peers", "--json"))
        assert {peer["state"] for peer in peers} <= {"self", "alive", "suspect"}, peers


def links_break():
    """A router forgets the node's connections, but new ones work."""
    with DhtGrid(7) as grid:
        grid.put("oak", KEYS[:40])
        grid.await_replicated(grid.hosts)
        key = next(key for key in KEYS[:40] if "oak" not in grid.must("oak", "dht", "stats", key).split())
        ends = [line.split()[-2:] for line in grid.on("oak", "ss", "-Htn", "state", "established").splitlines()]
        assert len(ends) >= 6, ends
        rules = [f"INPUT -p tcp --dport {own.split(':')[-1]} --sport {other.split(':')[-1]} -j DROP" for own, other in ends]
        grid.shell("oak", "; ".join(f"/usr/sbin/iptables -A {rule}" for rule in rules))
        with grid.measure("all links of one node break"):
            grid.check(["oak"], [key] + KEYS[:40])


def partition():
    with DhtGrid(7) as grid:
        left, right = grid.hosts[:3], grid.hosts[3:]
        grid.put("oak", KEYS)

        def isolate(host):
            senders = right if host in left else left
            grid.shell(host, f"/usr/sbin/iptables -A INPUT -s {','.join(map(grid.addresses.get, senders))} -j DROP; "
                             "/usr/sbin/ip6tables -A INPUT -i eth0 -j DROP")

        at_once(isolate, grid.hosts)
        with grid.measure("partition"):
            grid.check(left)
            grid.check(right, KEYS[:100])
            # The clocks agree, so the later write of a key has the higher version.
            for side, written, deleted in [(left, KEYS[:30], KEYS[30:40]), (right, KEYS[20:35], KEYS[:5] + KEYS[40:45]),
                                           (left, KEYS[25:28] + KEYS[43:50], KEYS[20:22])]:
                grid.put(side[0], written)
                grid.delete(side[1], deleted)
                grid.check(side[2:], written + deleted)
        for side in [left, right]:
            grid.await_stats(side, lambda stats: stats["nodes"] == len(side))
        at_once(lambda host: grid.shell(host, "/usr/sbin/iptables -F INPUT; /usr/sbin/ip6tables -F INPUT"), grid.hosts)
        grid.await_replicated(grid.hosts)
        with grid.measure("after the partition"):
            grid.check(grid.hosts)
            grid.check(grid.hosts[::-1], KEYS[:50])
        grid.check_listing("fir")


def one_node():
    with DhtGrid(1) as grid, grid.measure("a grid of one"):
        grid.put("oak", KEYS)
        grid.delete("oak", KEYS[:5])
        grid.control("kill", "oak")
        grid.control("boot", "oak")
        start(grid, "oak")
        assert grid.call("oak", "get", KEYS[-1]).err == ""
        grid.check(["oak"])


def two_nodes():
    """The nodes take turns, and are never up together until the end."""
    with DhtGrid(2) as grid:
        grid.put("oak", KEYS)
        stop(grid, "oak")
        with grid.measure("the founder is off"):
            grid.check(["elm"])
            grid.put("elm", KEYS[:10])
            grid.delete("elm", KEYS[10:15])
        stop(grid, "elm")
        start(grid, "oak")
        with grid.measure("the founder restarts alone"):
            grid.check(["oak"], KEYS[15:50])
            assert "out of date" in grid.call("oak", "get", KEYS[0]).err
            grid.put("oak", KEYS[5:12])
        start(grid, "elm")
        grid.await_replicated(grid.hosts)
        grid.check(grid.hosts, KEYS[:20])
        assert grid.call("oak", "get", KEYS[0]).err == ""

        grid.put("elm", KEYS[20:30])
        grid.control("kill", "elm")
        with grid.measure("the other node loses power"):
            grid.put("oak", KEYS[30:35])
            grid.check(["oak"], KEYS[:40])


def under_replicated():
    with DhtGrid(3) as grid:
        grid.put("oak", KEYS[:20])
        grid.await_replicated(grid.hosts)
        assert "under-replicated" not in grid.must("oak", "status")
        n_keys = grid.stats("oak")["keys"]
        stop(grid, "ash")
        grid.await_stats(["oak"], lambda stats: stats["under-replicated-keys"] == n_keys)
        status = grid.must("oak", "status")
        assert any("under-replicated" in line and str(n_keys) in line for line in status.splitlines()), status
        start(grid, "ash")
        grid.await_replicated(grid.hosts)
        assert "under-replicated" not in grid.must("oak", "status")


def full_disk():
    def fill(host):
        grid.shell(host, f"! head -c 64M /dev/zero >{STATE_DIR}/fill")

    with DhtGrid(3) as grid:
        for host in grid.hosts:
            stop(grid, host)
            grid.shell(host, f"cp -a {STATE_DIR} /tmp/state; mount -t tmpfs -o size=32m,mode=700 none {STATE_DIR}; "
                             f"cp -a /tmp/state/. {STATE_DIR}")
            start(grid, host)
        grid.await_replicated(grid.hosts)
        grid.put("oak", KEYS[:100])
        fill("elm")
        with grid.measure("one disk is full"):
            grid.put("oak", KEYS[50:150])
            grid.put("elm", KEYS[130:])
            grid.delete("elm", KEYS[:10])
            grid.check(["elm", "ash"])
        grid.await_stats(["oak"], lambda stats: stats["under-replicated-keys"] > 0)

        fill("oak")
        fill("ash")
        refused = grid.call("oak", "put", "user/large", "x" * 60000)
        assert refused.status != 0 and "disk" in refused.err, refused
        grid.check(grid.hosts, KEYS[::5])

        for host in grid.hosts:
            grid.shell(host, f"rm {STATE_DIR}/fill")
        grid.put("elm", KEYS[:5])
        grid.await_replicated(grid.hosts)
        grid.control("kill", "oak")
        grid.control("kill", "ash")
        grid.await_stats(["elm"], lambda stats: stats["nodes"] == 1)
        grid.check(["elm"], KEYS[::3])


def damaged_file():
    with DhtGrid(2) as grid:
        database = f"{STATE_DIR}/dht-*.db"
        grid.put("elm", KEYS[:10])
        grid.must("elm", "put", "user/a", "the truth")
        grid.values["user/a"] = "the truth"
        stop(grid, "oak")
        grid.shell("oak", f"grep -q 'the truth' {database}; LC_ALL=C sed -i 's/the truth/a big lie/g' {database}")
        start(grid, "oak")
        grid.await_replicated(grid.hosts)
        grid.check(["oak"])

        stop(grid, "oak")
        grid.shell("oak", f"head -c 65536 /dev/urandom | tee {database} >/dev/null")
        start(grid, "oak")
        grid.await_replicated(grid.hosts)
        grid.control("kill", "elm")
        grid.check(["oak"])

        stop(grid, "oak")
        grid.shell("oak", f"LC_ALL=C sed -i 's/the truth/a big lie/g' {database}")
        start(grid, "oak")
        result = grid.call("oak", "get", "user/a")
        assert result.status != 0 and "no replica has a valid copy" in result.err, result


def quota():
    with DhtGrid(2) as grid:
        grid.shell("elm", "head -c 65536 /dev/urandom >/tmp/value")
        n_fitting = grid.stats("elm")["quota"] // 65536
        results = grid.call_each("elm", [["put", f"user/{i}", "--file", "/tmp/value"] for i in range(n_fitting + 5)])
        assert all(result.status == 0 for result in results[:n_fitting - 5]), results
        assert "quota exceeded" in results[-1].err, results[-1]
        grid.put("oak", ["user/other"])
        grid.delete("elm", KEYS[:10])
        poll(lambda: grid.call("elm", "put", "user/a", "1").status == 0, lambda: grid.stats("elm"))


def main():
    cases = {case.__name__: case for case in [
        one_node, two_nodes, under_replicated, clocks_of_two, clocks, shutdown_in_turn, shutdown_at_once,
        seven_at_once, off_and_back, leave, power_failure, links_break, partition, full_disk, damaged_file, quota,
        removal, slow_link]}
    for options in itertools.product(["DROP", "REJECT"], ["inbound", "both"], [1, 3]):
        cases["firewall_{}_{}_{}".format(*options).lower()] = functools.partial(firewall, *options)
    names = sys.argv[2:] or list(cases)
    print(f"1..{len(names)}")
    for number, name in enumerate(names, 1):
        cases[name]()
        print(f"ok {number} {name}", flush=True)


if __name__ == "__main__":
    main()
