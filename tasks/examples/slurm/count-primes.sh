#!/bin/sh
# Prints the number of primes in this task's share of the numbers from 1 to $1.
first=$(($1 * SLURM_PROCID / SLURM_NTASKS + 1))
last=$(($1 * (SLURM_PROCID + 1) / SLURM_NTASKS))
seq "$first" "$last" | factor | awk 'NF == 2' | wc -l
