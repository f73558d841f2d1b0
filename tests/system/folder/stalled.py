#!/usr/bin/python3
"""Rank 1 waits for SIGUSR1, which means that the server is frozen, and then blocks on the server
in the worst possible way."""

import ctypes
import mmap
import os
import signal

PR_SET_NAME = 15

if os.environ["OMPI_COMM_WORLD_RANK"] == "1":
    signal.signal(signal.SIGTERM, lambda *_: print("asked to end", flush=True))
    if os.fork() == 0:
        signal.pause()
        os._exit(0)
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    fd = os.open("mapped", os.O_RDWR | os.O_CREAT)
    os.ftruncate(fd, 1)
    mapped = mmap.mmap(fd, 1)
    mapped[0] = 1
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    ctypes.CDLL(None).prctl(PR_SET_NAME, b"stalled-rank")
    print("ready", flush=True)
    signal.sigwait([signal.SIGUSR1])
    print("going on", flush=True)
    # exec() waits for the dirty page to be written. On some kernels, readers of /proc/PID/stat then
    # block too.
    os.execv("/bin/cat", ["cat", "mapped"])
signal.pause()
