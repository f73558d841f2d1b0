#!/usr/bin/env python3
"""Checks that the benchmarks count the CPU time of threads that have exited.

usage: test-cpu-time.py BENCH-DIR
"""

import os
import sys
import threading
import time

sys.path.insert(0, sys.argv[1])
from lab_grid import core_seconds  # noqa: E402 (the path comes first)

WORK_S = 0.05


def work():
    while time.thread_time() < WORK_S:
        pass


before_s = core_seconds(os.getpid())
thread = threading.Thread(target=work)
thread.start()
thread.join()
while os.path.exists(f"/proc/self/task/{thread.native_id}"):
    os.sched_yield()
used_s = core_seconds(os.getpid()) - before_s
assert used_s >= WORK_S, used_s
