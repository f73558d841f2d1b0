"""Draws one of 48 Julia sets, and saves it as images/NUMBER.png.

usage: python3 julia.py NUMBER"""

import cmath
import colorsys
import pathlib
import struct
import sys
import zlib

N_IMAGES = 48
SIZE = 256
MAX_ITERATIONS = 100


def count_iterations(z, c):
    for n in range(MAX_ITERATIONS):
        if abs(z) > 2:
            return n
        z = z * z + c
    return MAX_ITERATIONS


def encode_png(rows, palette):
    """Each row holds one byte for each pixel, which is an index into the palette (RFC 2083)."""
    chunks = {b"IHDR": struct.pack(">IIBB3x", SIZE, SIZE, 8, 3), b"PLTE": palette,
              b"IDAT": zlib.compress(b"".join(b"\0" + row for row in rows)), b"IEND": b""}
    return b"\x89PNG\r\n\x1a\n" + b"".join(
        struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))
        for kind, data in chunks.items())


if len(sys.argv) != 2:
    sys.exit(__doc__)
number = int(sys.argv[1])
turn = number / (N_IMAGES + 1)

# The sets have most detail just outside the main cardioid of the Mandelbrot set.
w = cmath.rect(1.05, cmath.tau * turn)
c = w / 2 - w * w / 4

axis = [3.2 * (i / SIZE - 0.5) for i in range(SIZE)]
rows = [bytes(count_iterations(complex(x, y), c) for x in axis) for y in axis]
levels = [(n / MAX_ITERATIONS) ** 0.6 for n in range(MAX_ITERATIONS + 1)]
palette = bytes(int(255 * part) for level in levels
                for part in colorsys.hls_to_rgb(3 * turn + level / 3, 0.05 + 0.85 * level, 0.9))

path = pathlib.Path("images", f"{number:02}.png")
path.parent.mkdir(exist_ok=True)
path.write_bytes(encode_png(rows, palette))
print(f"{path}: c = {c:.3f}")
