#include "grid/lease/inf-lease-request.h"

#include "common/inf-error.h"
#include "common/inf-name-list.h"
#include "common/inf-wire.h"
#include "grid/lease/inf-market-kinds.h"
#include "grid/job/inf-executable.h"

#include <string.h>

/* The fields of an encoded lease request: job id, slots, memory, highest price, duration,
 * program, architecture, Open MPI series, internet hosts, library names separated by spaces. */
#define REQUEST_TYPE G_VARIANT_TYPE ("(ayuttxsssss)")
#define MAX_SIZE_BYTES 2048
#define MAX_TEXT_BYTES 128
#define MAX_LIBRARIES_BYTES 900

void
inf_lease_request_init (InfLeaseRequest *request)
{
  memset (request, 0, sizeof *request);
}

void
inf_lease_request_clear (InfLeaseRequest *request)
{
  g_free (request->program);
  g_free (request->arch);
  g_free (request->open_mpi_series);
  g_free (request->internet);
  g_strfreev (request->libraries);
  inf_lease_request_init (request);
}

/* An absent requirement is encoded as "". */
static const char *
text_or_empty (const char *text)
{
  return text ? text : "";
}

static char *
text_or_null (const char *text)
{
  return text[0] ? g_strdup (text) : NULL;
}

GBytes *
inf_lease_request_encode (const InfLeaseRequest *request)
{
  g_autoptr (GString) libraries = g_string_new (NULL);

  for (char **name = request->libraries; name && *name; name++)
    if (libraries->len + strlen (*name) < MAX_LIBRARIES_BYTES)
      g_string_append_printf (libraries, "%s%s", libraries->len > 0 ? " " : "", *name);
  return inf_wire_encode (
      INF_KIND_LEASE_REQUEST,
      g_variant_new ("(@ayuttxsssss)",
                     inf_wire_variant_from_data (request->job_id, sizeof request->job_id),
                     request->slots, request->memory_bytes, request->max_price_ucredits,
                     request->duration_us, text_or_empty (request->program),
                     text_or_empty (request->arch), text_or_empty (request->open_mpi_series),
                     text_or_empty (request->internet), libraries->str));
}

/* Checks that @text is safe to show in a message: short, printable and without spaces. */
static gboolean
is_plain_word (const char *text)
{
  gsize length = strlen (text);

  if (length > MAX_TEXT_BYTES)
    return FALSE;
  for (gsize i = 0; i < length; i++)
    if (!g_ascii_isgraph (text[i]))
      return FALSE;
  return TRUE;
}

static gboolean
check_ranges (gsize job_id_size, guint slots, gint64 duration_us, GError **error)
{
  if (job_id_size != INF_JOB_ID_SIZE_BYTES)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "lease request has a job id of %" G_GSIZE_FORMAT " bytes, expected %d",
                 job_id_size, INF_JOB_ID_SIZE_BYTES);
  else if (slots < 1 || slots > INF_LEASE_MAX_SLOTS)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "cannot lease %u slots: the number must be between 1 and %d", slots,
                 INF_LEASE_MAX_SLOTS);
  else if (duration_us <= 0 || duration_us > INF_LEASE_MAX_DURATION_US)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "invalid lease duration of %" G_GINT64_FORMAT
                 " µs: it must be positive and at most 31 days",
                 duration_us);
  else
    return TRUE;
  return FALSE;
}

static gboolean
read_libraries (const char *text, char ***ret_names, GError **error)
{
  g_auto (GStrv) names = *text ? g_strsplit (text, " ", -1) : NULL;

  for (char **name = names; name && *name; name++)
    if (!inf_library_name_is_plain (*name))
      {
        g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                             "lease request has an invalid library name");
        return FALSE;
      }
  *ret_names = g_steal_pointer (&names);
  return TRUE;
}

/**
 * inf_lease_request_decode:
 * @request: (out): free with inf_lease_request_clear(); unchanged on failure
 * @bytes: the untrusted data to decode
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 */
gboolean
inf_lease_request_decode (InfLeaseRequest *request, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_LEASE_REQUEST, REQUEST_TYPE, MAX_SIZE_BYTES, error);
  if (!body)
    return FALSE;

  g_autoptr (GVariant) job_id = NULL;
  const char *program, *arch, *series, *internet, *library_names;
  guint slots;
  guint64 memory_bytes, max_price_ucredits;
  gint64 duration_us;
  g_variant_get (body, "(@ayuttx&s&s&s&s&s)", &job_id, &slots, &memory_bytes, &max_price_ucredits,
                 &duration_us, &program, &arch, &series, &internet, &library_names);

  gsize job_id_size;
  const void *job_id_data = g_variant_get_fixed_array (job_id, &job_id_size, 1);
  g_auto (GStrv) libraries = NULL;
  if (!check_ranges (job_id_size, slots, duration_us, error)
      || !read_libraries (library_names, &libraries, error))
    return FALSE;
  if (*internet && !inf_name_list_is_valid (internet))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "lease request has an invalid list of internet hosts");
      return FALSE;
    }
  if (!is_plain_word (program) || !is_plain_word (arch) || !is_plain_word (series))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "lease request has an invalid program, architecture or Open MPI series");
      return FALSE;
    }

  memcpy (request->job_id, job_id_data, sizeof request->job_id);
  request->slots = slots;
  request->memory_bytes = memory_bytes;
  request->max_price_ucredits = max_price_ucredits;
  request->duration_us = duration_us;
  request->program = text_or_null (program);
  request->arch = text_or_null (arch);
  request->open_mpi_series = text_or_null (series);
  request->internet = text_or_null (internet);
  request->libraries = g_steal_pointer (&libraries);
  return TRUE;
}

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
