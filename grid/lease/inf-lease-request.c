#include "grid/lease/inf-lease-request.h"

#include "common/inf-gpu-offer.h"
#include "common/inf-name-list.h"
#include "grid/lease/inf-standby-note.h"

#include <string.h>

#define MAX_WORD_BYTES 128

/* Checks that @text is safe to show in a message: printable and without spaces. */
static gboolean
is_plain_word (const char *text)
{
  while (g_ascii_isgraph (*text))
    text++;
  return !*text;
}

static const InfField request_fields[] = {
  { "job-id", INF_FIXED_BYTES (InfLeaseRequest, job_id) },
  { "slots", INF_UINT32 (InfLeaseRequest, slots), .min = 1, .max = INF_LEASE_MAX_SLOTS },
  { "memory-bytes", INF_UINT64 (InfLeaseRequest, memory_bytes) },
  { "max-price-ucredits", INF_UINT64 (InfLeaseRequest, max_price_ucredits) },
  { "duration-us", INF_INT64 (InfLeaseRequest, duration_us), .min = 1,
    .max = INF_LEASE_MAX_DURATION_US },
  { "step-us", INF_INT64 (InfLeaseRequest, advance_us), .min = INF_LEASE_MIN_ADVANCE_US,
    .max = INF_LEASE_MAX_ADVANCE_US },
  { "program", INF_STRING (InfLeaseRequest, program), .max = MAX_WORD_BYTES,
    .is_valid = is_plain_word, .flags = INF_FIELD_NULLABLE },
  { "arch", INF_STRING (InfLeaseRequest, arch), .max = MAX_WORD_BYTES, .is_valid = is_plain_word,
    .flags = INF_FIELD_NULLABLE },
  { "open-mpi-series", INF_STRING (InfLeaseRequest, open_mpi_series), .max = MAX_WORD_BYTES,
    .is_valid = is_plain_word, .flags = INF_FIELD_NULLABLE },
  { "internet", INF_STRING (InfLeaseRequest, internet), .is_valid = inf_name_list_is_valid,
    .flags = INF_FIELD_NULLABLE },
  { "array-id", INF_STRING (InfLeaseRequest, array_id), .max = 2 * INF_JOB_ID_SIZE_BYTES,
    .is_valid = is_plain_word, .flags = INF_FIELD_NULLABLE | INF_FIELD_OPTIONAL },
  { "min-duration-us", INF_INT64 (InfLeaseRequest, min_duration_us),
    .max = INF_LEASE_MAX_DURATION_US, .flags = INF_FIELD_OPTIONAL },
  { "turn-us", INF_INT64 (InfLeaseRequest, slice_us), .max = INF_LEASE_MAX_DURATION_US,
    .flags = INF_FIELD_OPTIONAL },
  { "job-name", INF_STRING (InfLeaseRequest, job_name), .max = MAX_WORD_BYTES,
    .flags = INF_FIELD_SANITIZED | INF_FIELD_NULLABLE | INF_FIELD_OPTIONAL },
  { "gpus", INF_UINT32 (InfLeaseRequest, gpus), .max = INF_GPU_MAX_CARDS,
    .flags = INF_FIELD_OPTIONAL },
  { "gpu-memory-bytes", INF_UINT64 (InfLeaseRequest, gpu_memory_bytes),
    .flags = INF_FIELD_OPTIONAL },
  { "note", INF_BYTES (InfLeaseRequest, note), .max = INF_STANDBY_NOTE_MAX_SIZE_BYTES,
    .flags = INF_FIELD_NULLABLE | INF_FIELD_OPTIONAL },
};
const InfRecordType inf_lease_request_type
    = { "lease request", INF_FIELDS (InfLeaseRequest, request_fields), .max_size_bytes = 4096 };

static const InfField extension_fields[] = {
  { "lease-id", INF_FIXED_BYTES (InfLeaseExtension, lease_id) },
  { "duration-us", INF_INT64 (InfLeaseExtension, duration_us), .min = 1,
    .max = INF_LEASE_MAX_DURATION_US },
};
const InfRecordType inf_lease_extension_type
    = { "lease extension", INF_FIELDS (InfLeaseExtension, extension_fields) };

/**
 * inf_open_mpi_is_of_series:
 * @version: (nullable): a host's Open MPI version, or %NULL if it has none
 *
 * Checks whether @version belongs to @series. "4.1" matches "4.1" and "4.1.4", but not "4.10".
 */
gboolean
inf_open_mpi_is_of_series (const char *version, const char *series)
{
  gsize length = strlen (series);

  return version && strncmp (version, series, length) == 0
         && (version[length] == '\0' || version[length] == '.');
}
