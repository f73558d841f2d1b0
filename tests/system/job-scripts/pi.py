import sys

from mpi4py import MPI

world, n = MPI.COMM_WORLD, int(sys.argv[1])
pi = world.reduce(sum(4 / (1 + ((i + 0.5) / n) ** 2) / n for i in range(world.rank, n, world.size)))
if world.rank == 0:
    print(f"{n} steps on {world.size} ranks")
    with open("pi.txt", "w") as file:
        print(f"{pi:.4f}", file=file)
