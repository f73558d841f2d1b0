#include "grid/lease/inf-lease-request.h"

#include "common/inf-error.h"
#include "common/inf-name-list.h"
#include "common/inf-wire.h"
#include "grid/lease/inf-market-kinds.h"
#include "grid/job/inf-executable.h"

#include <string.h>

/* job id, slots, memory, highest price, duration, program, architecture, Open MPI series */
#define REQUEST_TYPE G_VARIANT_TYPE ("(ayuttxsss)")
#define MAX_SIZE_BYTES 2048
#define MAX_TEXT_BYTES 128
/* Hosts that don't know of it don't say that they let jobs out, and are not asked. */
#define ADDITION_INTERNET 1
/* Names with spaces between them. Where a host doesn't know of it, its loader tells later. */
#define ADDITION_LIBRARIES 2
#define MAX_LIBRARIES_BYTES 900

void
inf_lease_request_init (InfLeaseRequest *request)
{
  memset (request, 0, sizeof *request);
}

/**
 * inf_lease_request_clear:
 * @request: an initialized request
 *
 * Frees what it holds and makes it empty again.
 */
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

/* No requirement travels as "". */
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

/**
 * inf_lease_request_encode:
 * @request: a request
 *
 * Returns: (transfer full): the request as it travels
 */
GBytes *
inf_lease_request_encode (const InfLeaseRequest *request)
{
  GVariant *body = g_variant_new (
      "(@ayuttxsss)", inf_wire_variant_from_data (request->job_id, sizeof request->job_id),
      request->slots, request->memory_bytes, request->max_price_ucredits, request->duration_us,
      text_or_empty (request->program), text_or_empty (request->arch),
      text_or_empty (request->open_mpi_series));
  g_auto (GVariantBuilder) additions = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(yay)"));
  g_autoptr (GString) libraries = g_string_new (NULL);

  for (char **name = request->libraries; name && *name; name++)
    if (libraries->len + strlen (*name) < MAX_LIBRARIES_BYTES)
      g_string_append_printf (libraries, "%s%s", libraries->len > 0 ? " " : "", *name);
  if (!request->internet && libraries->len == 0)
    return inf_wire_encode (INF_KIND_LEASE_REQUEST, body);
  if (request->internet)
    g_variant_builder_add (
        &additions, "(y@ay)", ADDITION_INTERNET,
        inf_wire_variant_from_data (request->internet, strlen (request->internet)));
  if (libraries->len > 0)
    g_variant_builder_add (&additions, "(y@ay)", ADDITION_LIBRARIES,
                           inf_wire_variant_from_data (libraries->str, libraries->len));
  return inf_wire_encode_with_additions (INF_KIND_LEASE_REQUEST, body,
                                         g_variant_builder_end (&additions));
}

/* A word that can stand in a message to a person: short, printable, without spaces. */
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
                 "lease request with a job id of %" G_GSIZE_FORMAT " bytes, not %d", job_id_size,
                 INF_JOB_ID_SIZE_BYTES);
  else if (slots < 1 || slots > INF_LEASE_MAX_SLOTS)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "lease request for %u slots; 1 to %d can be asked for", slots,
                 INF_LEASE_MAX_SLOTS);
  else if (duration_us <= 0 || duration_us > INF_LEASE_MAX_DURATION_US)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "lease request for %" G_GINT64_FORMAT " µs; a lease lasts 31 days at most",
                 duration_us);
  else
    return TRUE;
  return FALSE;
}

/* Returns: FALSE when there is one that makes no sense */
static gboolean
read_internet (GBytes *bytes, char **ret_names, GError **error)
{
  g_autoptr (GBytes) found = inf_wire_find_addition (bytes, REQUEST_TYPE, ADDITION_INTERNET);
  gsize size = found ? g_bytes_get_size (found) : 0;
  g_autofree char *names = size ? g_strndup (g_bytes_get_data (found, NULL), size) : NULL;

  if (found && (!names || strlen (names) != size || !inf_name_list_is_valid (names)))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "lease request for the internet without names of hosts");
      return FALSE;
    }
  *ret_names = g_steal_pointer (&names);
  return TRUE;
}

static gboolean
read_libraries (GBytes *bytes, char ***ret_names, GError **error)
{
  g_autoptr (GBytes) found = inf_wire_find_addition (bytes, REQUEST_TYPE, ADDITION_LIBRARIES);
  gsize size = found ? g_bytes_get_size (found) : 0;
  g_autofree char *text = size ? g_strndup (g_bytes_get_data (found, NULL), size) : NULL;
  g_auto (GStrv) names = text ? g_strsplit (text, " ", -1) : NULL;

  for (char **name = names; name && *name; name++)
    if (!inf_library_name_is_plain (*name))
      {
        g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                             "lease request for a library without a plain name");
        return FALSE;
      }
  *ret_names = g_steal_pointer (&names);
  return TRUE;
}

/**
 * inf_lease_request_decode:
 * @request: (out): the request, to be cleared; left alone on failure
 * @bytes: from anyone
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
  const char *program, *arch, *series;
  guint slots;
  guint64 memory_bytes, max_price_ucredits;
  gint64 duration_us;
  g_variant_get (body, "(@ayuttx&s&s&s)", &job_id, &slots, &memory_bytes, &max_price_ucredits,
                 &duration_us, &program, &arch, &series);

  gsize job_id_size;
  const void *job_id_data = g_variant_get_fixed_array (job_id, &job_id_size, 1);
  g_autofree char *internet = NULL;
  g_auto (GStrv) libraries = NULL;
  if (!check_ranges (job_id_size, slots, duration_us, error)
      || !read_internet (bytes, &internet, error) || !read_libraries (bytes, &libraries, error))
    return FALSE;
  if (!is_plain_word (program) || !is_plain_word (arch) || !is_plain_word (series))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "lease request with a requirement that is no plain word");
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
  request->internet = g_steal_pointer (&internet);
  request->libraries = g_steal_pointer (&libraries);
  return TRUE;
}

/**
 * inf_open_mpi_is_of_series:
 * @version: (nullable): a host's Open MPI; %NULL: it has none
 * @series: the series asked for
 *
 * Returns: whether they fit: "4.1" is the series of "4.1" and "4.1.4", not of "4.10"
 */
gboolean
inf_open_mpi_is_of_series (const char *version, const char *series)
{
  gsize length = strlen (series);

  return version && strncmp (version, series, length) == 0
         && (version[length] == '\0' || version[length] == '.');
}
