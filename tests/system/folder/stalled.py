#!/usr/bin/python3
"""Rank 1 gets ready, waits for SIGUSR1, which says that the server is frozen, and runs into that in the worst ways."""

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
    # This waits for the page to be written, and on some kernels whoever reads /proc/PID/stat waits for this.
    os.execv("/bin/cat", ["cat", "/job/mapped"])
signal.pause()
