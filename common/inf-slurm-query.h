#pragma once

/* The arguments of squeue, sacct, sinfo, scancel and `scontrol requeue`, and the rows that they
 * select. The static infinity-step uses this file too, so it must not use GLib. */

#include "common/inf-slurm-row.h"

/* What Slurm's commands print for --version. */
#define INF_SLURM_VERSION_TEXT "slurm 24.05.0"
#define INF_SLURM_UNKNOWN_ID_TEXT "Invalid job id specified"

typedef enum
{
  INF_SLURM_SQUEUE,
  INF_SLURM_SACCT,
  INF_SLURM_SINFO,
  INF_SLURM_SCANCEL,
  INF_SLURM_REQUEUE,
} InfSlurmCommand;

/* Strings point into the arguments, and are NULL if they were not given. */
typedef struct
{
  InfSlurmCommand command;

  bool selects_ids; /* even if the list is empty */
  const char **ids; /* digits and "_", as in ID or ID_INDEX */
  unsigned n_ids;
  const char *names; /* this and the next are separated by commas */
  const char *states;

  /* The caller decides what these select. */
  bool has_user;
  const char *user; /* of scancel */
  const char *start_time;
  const char *end_time;

  const char *format;
  bool omits_header;
  bool has_bars; /* sacct's fields are separated by "|", and not padded */
  bool has_final_bar;

  char problem[256]; /* the message after a failure; it may end within a character */
} InfSlurmQuery;

bool inf_slurm_query_read (InfSlurmQuery *query, const char *command, char **args);
void inf_slurm_query_clear (InfSlurmQuery *query);
bool inf_slurm_query_refuse (InfSlurmQuery *query, const char *prefix, const char *text);
bool inf_slurm_query_has_filter (const InfSlurmQuery *query);
bool inf_slurm_query_needs_known_id (const InfSlurmQuery *query);
bool inf_slurm_query_remembers (const InfSlurmQuery *query, const InfSlurmRow *row);
bool inf_slurm_query_matches (const InfSlurmQuery *query, const InfSlurmRow *row);
