#pragma once

#include "common/record/inf-record.h"
#include "grid/lease/inf-lease-times.h"
#include "libinfinity/spec/inf-job-id.h"

#define INF_LEASE_MAX_SLOTS 65536

/**
 * InfLeaseRequest:
 * @slots: the number of ranks, at least 1
 * @memory_bytes: memory for all ranks; 0 requests the slots' share of the host's memory
 * @max_price_ucredits: the planned rate per second, which the lease may not exceed
 * @duration_us: how long the program may run, above 0; the lease lasts %INF_LEASE_MARGIN_US longer
 * @advance_us: how far in advance the submitter pays, which is the most that it can lose
 * @program: (nullable): an installed program that the host must offer; %NULL if the program is
 *   staged
 * @arch: (nullable): the required architecture, such as "x86_64"
 * @open_mpi_series: (nullable): the required Open MPI series, such as "4.1"
 * @internet: (nullable): the internet hosts that the job needs, see common/inf-name-list.c
 * @array_id: (nullable): the id of the array, if the job is one of its batches
 * @min_duration_us: for a batch, the shortest duration that the host may grant instead
 * @slice_us: for a batch, how long it expects to keep its slots while other jobs wait
 * @job_name: the name of the job or its array, which the host shows to all members
 * @gpus: the number of whole cards
 * @gpu_memory_bytes: the least video memory of each
 * @note: (nullable): if the sender is a standby, the note of the job's submitter
 *
 * A submitter's request for a lease. It is not signed, because the link authenticates the sender.
 */
typedef struct
{
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  guint slots;
  guint64 memory_bytes;
  guint64 max_price_ucredits;
  gint64 duration_us;
  gint64 advance_us;
  char *program;
  char *arch;
  char *open_mpi_series;
  char *internet;
  char *array_id;
  gint64 min_duration_us;
  gint64 slice_us;
  char *job_name;
  guint gpus;
  guint64 gpu_memory_bytes;
  GBytes *note;
} InfLeaseRequest;

/**
 * InfLeaseExtension:
 * @duration_us: how long the program may run in total
 *
 * The body of `lease.extend`.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  gint64 duration_us;
} InfLeaseExtension;

extern const InfRecordType inf_lease_request_type, inf_lease_extension_type;

gboolean inf_open_mpi_is_of_series (const char *version, const char *series);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeaseRequest, inf_record_unref)
