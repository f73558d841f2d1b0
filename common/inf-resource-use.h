#pragma once

#include "common/record/inf-record.h"

/**
 * InfResourceUse:
 * @reserved_cpu_us: the running time multiplied by the slots
 * @peak_memory_bytes: of the lease that used the most
 * @memory_limit_bytes: of that lease
 * @n_gpu_leases: the leases whose program ran with GPUs
 * @n_idle_gpu_leases: those of them whose program never opened a card
 *
 * The resources that one or more ended leases have used; all zero if unknown. Hosts report these
 * numbers, so they are only for display.
 */
typedef struct
{
  guint64 cpu_us;
  guint64 reserved_cpu_us;
  guint64 peak_memory_bytes;
  guint64 memory_limit_bytes;
  guint64 n_gpu_leases;
  guint64 n_idle_gpu_leases;
} InfResourceUse;

extern const InfRecordType inf_resource_use_type;

void inf_resource_use_add (InfResourceUse *total, const InfResourceUse *more);
