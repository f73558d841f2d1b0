#pragma once

#include "common/inf-slurm-options.h"
#include "grid/runtime/step/inf-step-hosts.h"

/* In these functions, @n_free and @counts have one element for each host. @n_free has the free
 * slots, or is NULL if all are free. @counts receives the ranks. */

bool inf_rank_placement_allows (const InfSlurmOptions *options, const InfStepHost *host);
bool inf_rank_placement_spread (const InfStepHosts *hosts, const InfSlurmOptions *options,
                                const unsigned *n_free, unsigned *counts);
bool inf_rank_placement_pack (const InfStepHosts *hosts, const InfSlurmOptions *options,
                              const unsigned *n_free, unsigned *counts);
unsigned inf_rank_placement_count_slots (const InfSlurmOptions *options, const InfStepHost *host,
                                         unsigned n_ranks);
unsigned inf_rank_placement_find_first_host (const InfStepHosts *hosts, const unsigned *counts);
