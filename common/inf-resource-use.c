#include "common/inf-resource-use.h"

/* No job reaches this value. It keeps sums and percentages from overflowing. */
#define MAX_AMOUNT ((guint64)1 << 56)

static const InfField fields[] = {
  { "cpu-us", INF_UINT64 (InfResourceUse, cpu_us) },
  { "reserved-cpu-us", INF_UINT64 (InfResourceUse, reserved_cpu_us) },
  { "peak-memory-bytes", INF_UINT64 (InfResourceUse, peak_memory_bytes) },
  { "memory-limit-bytes", INF_UINT64 (InfResourceUse, memory_limit_bytes) },
  { "gpu-leases", INF_UINT64 (InfResourceUse, n_gpu_leases), .flags = INF_FIELD_OPTIONAL },
  { "idle-gpu-leases", INF_UINT64 (InfResourceUse, n_idle_gpu_leases),
    .flags = INF_FIELD_OPTIONAL },
};
const InfRecordType inf_resource_use_type = { "resource use", INF_FIELDS (InfResourceUse, fields) };

static guint64
cap (guint64 amount)
{
  return MIN (amount, MAX_AMOUNT);
}

/* @more is untrusted. */
void
inf_resource_use_add (InfResourceUse *total, const InfResourceUse *more)
{
  total->cpu_us = cap (total->cpu_us + cap (more->cpu_us));
  total->reserved_cpu_us = cap (total->reserved_cpu_us + cap (more->reserved_cpu_us));
  total->n_gpu_leases = cap (total->n_gpu_leases + cap (more->n_gpu_leases));
  total->n_idle_gpu_leases = cap (total->n_idle_gpu_leases + cap (more->n_idle_gpu_leases));
  if (more->peak_memory_bytes <= total->peak_memory_bytes)
    return;
  total->peak_memory_bytes = cap (more->peak_memory_bytes);
  total->memory_limit_bytes = cap (more->memory_limit_bytes);
}
