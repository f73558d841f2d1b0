#include "common/inf-error.h"

#include "common/inf-hint.h"

#include <errno.h>
#include <gio/gio.h>

/* These names are part of the protocol. They appear in D-Bus errors and in replies from peers. */
static const GDBusErrorEntry error_entries[] = {
  { INF_ERROR_FAILED, "org.infinitygrid.Error.Failed" },
  { INF_ERROR_INVALID, "org.infinitygrid.Error.Invalid" },
  { INF_ERROR_NOT_FOUND, "org.infinitygrid.Error.NotFound" },
  { INF_ERROR_EXISTS, "org.infinitygrid.Error.Exists" },
  { INF_ERROR_DENIED, "org.infinitygrid.Error.Denied" },
  { INF_ERROR_REFUSED, "org.infinitygrid.Error.Refused" },
  { INF_ERROR_UNREACHABLE, "org.infinitygrid.Error.Unreachable" },
  { INF_ERROR_TIMED_OUT, "org.infinitygrid.Error.TimedOut" },
  { INF_ERROR_CANCELLED, "org.infinitygrid.Error.Cancelled" },
  { INF_ERROR_TOO_LARGE, "org.infinitygrid.Error.TooLarge" },
  { INF_ERROR_EXPIRED, "org.infinitygrid.Error.Expired" },
  { INF_ERROR_NO_HOSTS, "org.infinitygrid.Error.NoHosts" },
  { INF_ERROR_NO_CREDITS, "org.infinitygrid.Error.NoCredits" },
  { INF_ERROR_CORRUPT, "org.infinitygrid.Error.Corrupt" },
  { INF_ERROR_UNSUPPORTED, "org.infinitygrid.Error.Unsupported" },
  { INF_ERROR_BAD_DATA, "org.infinitygrid.Error.BadData" },
  { INF_ERROR_JOB_FAILED, "org.infinitygrid.Error.JobFailed" },
  { INF_ERROR_NEEDS_APPROVAL, "org.infinitygrid.Error.NeedsApproval" },
  { INF_ERROR_DECLINED, "org.infinitygrid.Error.Declined" },
  { INF_ERROR_BUSY, "org.infinitygrid.Error.Busy" },
};

G_STATIC_ASSERT (G_N_ELEMENTS (error_entries) == INF_N_ERRORS);

#define NAME_PREFIX_LENGTH (sizeof "org.infinitygrid.Error." - 1)

GQuark
inf_error_quark (void)
{
  static gsize quark = 0;

  g_dbus_error_register_error_domain ("inf-error-quark", &quark, error_entries,
                                      G_N_ELEMENTS (error_entries));
  return (GQuark)quark;
}

/* Like g_set_error(), but an untrusted name cannot forge a hint; see inf_hint_vformat(). */
void
inf_error_set_message (GError **error, InfError code, const char *format, ...)
{
  va_list args;

  if (!error)
    return;
  va_start (args, format);
  g_autofree char *message = inf_hint_vformat (format, args);
  va_end (args);
  g_set_error_literal (error, INF_ERROR, code, message);
}

/**
 * inf_error_set_from_errno:
 * @format: what failed, such as "cannot read '%s'"
 *
 * Sets @error to the formatted text, a colon and the description of errno. Preserves errno.
 */
void
inf_error_set_from_errno (GError **error, InfError code, const char *format, ...)
{
  int saved = errno;
  va_list args;

  va_start (args, format);
  char *what = inf_hint_vformat (format, args);
  va_end (args);
  g_set_error (error, INF_ERROR, code, "%s: %s", what, g_strerror (saved));
  g_free (what);
  errno = saved;
}

/* Returns: #INF_ERROR_NOT_FOUND if @error_number means a missing file, or else #INF_ERROR_FAILED */
InfError
inf_error_code_for_read (int error_number)
{
  return error_number == ENOENT ? INF_ERROR_NOT_FOUND : INF_ERROR_FAILED;
}

/* Returns: #INF_ERROR_TOO_LARGE if @error_number means a full disk, or else #INF_ERROR_FAILED */
InfError
inf_error_code_for_write (int error_number)
{
  return error_number == ENOSPC || error_number == EDQUOT ? INF_ERROR_TOO_LARGE : INF_ERROR_FAILED;
}

/**
 * inf_error_code_name:
 *
 * Returns: (transfer none): the protocol name of @code, such as "NotFound", or "Failed" for an
 *   unknown code
 */
const char *
inf_error_code_name (InfError code)
{
  if ((guint)code >= INF_N_ERRORS)
    code = INF_ERROR_FAILED;
  return error_entries[code].dbus_error_name + NAME_PREFIX_LENGTH;
}

/**
 * inf_error_code_parse:
 * @name: as returned by inf_error_code_name()
 * @ret_code: (out): unchanged if @name is unknown
 *
 * Returns: whether @name is known
 */
gboolean
inf_error_code_parse (const char *name, InfError *ret_code)
{
  for (guint i = 0; i < INF_N_ERRORS; i++)
    if (g_str_equal (name, error_entries[i].dbus_error_name + NAME_PREFIX_LENGTH))
      {
        *ret_code = error_entries[i].error_code;
        return TRUE;
      }
  return FALSE;
}

gboolean
inf_error_is_not_found (const GError *error)
{
  return g_error_matches (error, INF_ERROR, INF_ERROR_NOT_FOUND);
}

gboolean
inf_error_is_refused (const GError *error)
{
  return g_error_matches (error, INF_ERROR, INF_ERROR_REFUSED);
}

gboolean
inf_error_is_unreachable (const GError *error)
{
  return g_error_matches (error, INF_ERROR, INF_ERROR_UNREACHABLE);
}

gboolean
inf_error_is_cancelled (const GError *error)
{
  return g_error_matches (error, INF_ERROR, INF_ERROR_CANCELLED)
         || g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED);
}

/* Returns: whether @error is one that a decoder reports for bad data */
gboolean
inf_error_is_malformed (const GError *error)
{
  return g_error_matches (error, INF_ERROR, INF_ERROR_INVALID)
         || g_error_matches (error, INF_ERROR, INF_ERROR_CORRUPT)
         || g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE);
}
