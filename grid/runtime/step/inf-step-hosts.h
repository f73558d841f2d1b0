#pragma once

#include <stdbool.h>

#define INF_STEP_MAX_HOSTS 250

/* @name: the hostname, or the address if it has none */
typedef struct
{
  char address[16];
  char name[65];
  unsigned n_ranks;
  unsigned n_cpus;
  unsigned memory_mib; /* 0 if unknown */
} InfStepHost;

typedef struct
{
  InfStepHost items[INF_STEP_MAX_HOSTS];
  unsigned n;
} InfStepHosts;

bool inf_step_hosts_read (InfStepHosts *hosts);
const char *inf_step_hosts_resolve (const InfStepHosts *hosts, const char *name);
unsigned inf_step_hosts_count_slots (const InfStepHost *host, bool is_beyond_ranks);
bool inf_step_hosts_select (const InfStepHosts *hosts, const unsigned *n_ranks, bool may_spawn,
                            const char *dir);
char *inf_step_hosts_format_names (const InfStepHosts *hosts, const unsigned *counts);
char *inf_step_hosts_format_counts (const InfStepHosts *hosts, const unsigned *counts);
bool inf_step_uses_hydra (void);
const char *inf_step_hosts_get_first_address (void);
