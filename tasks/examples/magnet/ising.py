"""Prints the magnetization of a two-dimensional Ising magnet, from 0 to 1.

usage: python3 ising.py KELVIN"""

import math
import random
import sys

SIZE = 32
N_SWEEPS = 4000
N_WARM_UP_SWEEPS = 300
CURIE_KELVIN = 1043  # of iron

if len(sys.argv) != 2:
    sys.exit(__doc__)
kelvin = float(sys.argv[1])
random.seed(kelvin)

# This coupling puts the model's phase transition (Onsager, 1944) at the Curie temperature.
coupling = math.log(1 + math.sqrt(2)) / 2 * CURIE_KELVIN / kelvin
flip_chance = {agreement: math.exp(-2 * coupling * agreement) for agreement in range(-4, 5, 2)}
spins = [[1] * SIZE for _ in range(SIZE)]


def sweep():
    """Gives each spin a chance to flip (Metropolis and others, 1953). The edges wrap around."""
    for y, row in enumerate(spins):
        above, below = spins[y - 1], spins[(y + 1) % SIZE]
        for x in range(SIZE):
            agreement = row[x] * (above[x] + below[x] + row[x - 1] + row[(x + 1) % SIZE])
            if random.random() < flip_chance[agreement]:
                row[x] = -row[x]


for _ in range(N_WARM_UP_SWEEPS):
    sweep()
total = 0
for _ in range(N_SWEEPS):
    sweep()
    total += abs(sum(map(sum, spins)))
print(f"magnetization = {total / N_SWEEPS / SIZE ** 2:.4f}")
