#!/usr/bin/python3
"""Checks that handled signals do not fail a call to a frozen server.

Rank 1 waits for SIGUSR1, which means that the server is frozen. It then writes while handling
frequent signals. Meanwhile two other blocked processes are killed."""

import ctypes
import os
import signal

PR_SET_NAME = 15


def kill_a_waiting_process():
    if os.fork() == 0:
        signal.setitimer(signal.ITIMER_REAL, 0.1)
        os.stat("log")
    assert os.wait()[1] == signal.SIGALRM


if os.environ["OMPI_COMM_WORLD_RANK"] == "1":
    fd = os.open("log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    ctypes.CDLL(None).prctl(PR_SET_NAME, b"interrupted")
    print("ready", flush=True)
    signal.sigwait([signal.SIGUSR1])
    if os.fork() == 0:
        kill_a_waiting_process()
        kill_a_waiting_process()
        print("the killed ones are gone", flush=True)
    else:
        signal.signal(signal.SIGALRM, lambda *_: None)
        signal.setitimer(signal.ITIMER_REAL, 0.01, 0.01)
        os.write(fd, b"once")
        signal.setitimer(signal.ITIMER_REAL, 0)
