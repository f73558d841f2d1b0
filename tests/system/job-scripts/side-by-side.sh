#!/bin/bash
#SBATCH -N 2
#SBATCH -n 4
#SBATCH -t 00:05:00
#SBATCH -o logs/%x-%j.log
#SBATCH --exclusive

# Run four independent serial tasks at once. Each ends with its input, when all have started.
for i in $(seq 1 $SLURM_NTASKS); do
  until [ -s host.1 ] && [ -s host.2 ] && [ -s host.3 ] && [ -s host.4 ]; do sleep 0.1; done |
    srun --exclusive -N1 -n1 sh -c 'hostname; cat' >host.$i &
done
wait

sort host.* | uniq -c
