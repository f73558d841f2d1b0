heat: heat.c
	mpicc -O2 -Wall -o $@ $< -lm
