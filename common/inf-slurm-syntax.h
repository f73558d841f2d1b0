#pragma once

/* The values of Slurm's options. The static infinity-step uses this file too, so it must not use
 * GLib. */

#include <stdbool.h>
#include <stdint.h>

#define INF_SLURM_MAX_INDEX INT32_MAX

/* The value of --signal. */
typedef struct
{
  int number;         /* 0 if no signal was requested */
  unsigned lead_s;    /* how long before the time limit it is sent */
  bool is_for_script; /* "B:" sends it to the script, instead of the ranks of its steps */
} InfSlurmSignal;

bool inf_slurm_read_number (const char **text, unsigned *ret_number);
bool inf_slurm_parse_time (const char *text, uint64_t *ret_seconds);
bool inf_slurm_parse_memory (const char *text, uint64_t *ret_size_bytes);
bool inf_slurm_parse_signal (const char *text, InfSlurmSignal *ret_signal);
bool inf_slurm_read_export_item (const char **list, char *item);
unsigned inf_slurm_parse_range (const char *text, unsigned max_indices, uint32_t **ret_indices,
                                unsigned *ret_max_running);
bool inf_slurm_has_large_number (const char *range);
unsigned inf_slurm_find_stride (const char *range);

/* These continue a sentence that starts with the invalid value. */
#define INF_SLURM_TIME_ADVICE "write MINUTES, HH:MM:SS, DAYS-HH:MM:SS, or units as in 1h30m"
#define INF_SLURM_MEMORY_ADVICE "write megabytes, or a size with the unit K, M, G or T"
#define INF_SLURM_SIGNAL_ADVICE "write [B:]SIGNAL[@SECONDS], as in B:USR1@60"
