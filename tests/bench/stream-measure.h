#pragma once

#include <stdint.h>

/* Measures the latency and throughput of a TCP connection. Any failure exits the process. */

/* Serves measurements on @fd until the other side closes it. */
void stream_measure_serve (int fd);

/* Returns the median round-trip time of one byte, in microseconds. */
double stream_measure_latency_us (int fd, int n_rounds);

/* Sends @n_mib in one direction and waits for the acknowledgment. Returns MiB/s. */
double stream_measure_throughput (int fd, uint64_t n_mib);

double stream_measure_now_us (void);

/* Sorts @times_us. */
double stream_measure_median_us (double *times_us, int n);
