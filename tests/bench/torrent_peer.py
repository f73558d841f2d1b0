"""A libtorrent peer for bench-files.py.

    make FILE                        writes FILE.torrent, with pieces of 1 MiB
    join FILE FOLDER PEER… OWN       downloads or seeds it in FOLDER, prints "complete", and runs until stdin closes
"""

import os
import sys
import time

import libtorrent

PORT = 6881
TIMEOUT_S = 120


def make(path):
    files = libtorrent.file_storage()
    libtorrent.add_files(files, path)
    torrent = libtorrent.create_torrent(files, 1 << 20, libtorrent.create_torrent.v1_only)
    libtorrent.set_piece_hashes(torrent, os.path.dirname(path))
    with open(path + ".torrent", "wb") as file:
        file.write(libtorrent.bencode(torrent.generate()))


def join(path, folder, *addresses):
    # Use only TCP between the given peers, with no choking.
    unused = ("dht", "lsd", "upnp", "natpmp", "outgoing_utp", "incoming_utp")
    session = libtorrent.session({"listen_interfaces": f"{addresses[-1]}:{PORT}", "unchoke_slots_limit": -1,
                                  "min_reconnect_time": 1, **{f"enable_{name}": False for name in unused}})
    torrent = session.add_torrent({"ti": libtorrent.torrent_info(path + ".torrent"), "save_path": folder, "flags": 0})
    deadline = time.monotonic() + TIMEOUT_S
    while not torrent.status().is_seeding:
        if time.monotonic() > deadline:
            sys.exit("timed out downloading the torrent")
        for address in addresses[:-1]:
            torrent.connect_peer((address, PORT))
        time.sleep(0.1)
    print("complete", flush=True)
    sys.stdin.read()


{"make": make, "join": join}[sys.argv[1]](*sys.argv[2:])
