#include "discovery/identity/inf-lockout.h"

#include "common/inf-backoff.h"
#include "common/inf-damaged-file.h"
#include "common/inf-error.h"
#include "discovery/identity/inf-secret-file.h"

#include <errno.h>
#include <glib/gstdio.h>
#include <stdio.h>
#include <string.h>

#define FILE_NAME "identity.failures"
#define FREE_FAILURES 3

static const InfBackoff backoff
    = { .first_us = 5 * G_TIME_SPAN_SECOND, .factor = 2, .max_us = G_TIME_SPAN_HOUR };

static gint64
wait_us (guint failures)
{
  if (failures < FREE_FAILURES)
    return 0;
  return inf_backoff_get_delay_us (&backoff, failures - FREE_FAILURES);
}

/**
 * inf_lockout_get_retry_unix_us:
 *
 * Returns: the earliest time for the next attempt, or 0 if it is allowed now
 */
gint64
inf_lockout_get_retry_unix_us (const InfLockout *lockout, gint64 now_unix_us)
{
  gint64 retry_unix_us = lockout->last_unix_us + wait_us (lockout->failures);

  return retry_unix_us > now_unix_us ? retry_unix_us : 0;
}

/**
 * inf_lockout_check:
 * @error: #INF_ERROR_REFUSED, with the remaining delay in the message
 *
 * Returns: whether a passphrase may be tried now
 */
gboolean
inf_lockout_check (InfLockout *lockout, gint64 now_unix_us, GError **error)
{
  /* Setting the clock back must not lengthen the delay. */
  lockout->last_unix_us = MIN (lockout->last_unix_us, now_unix_us);
  gint64 retry_unix_us = inf_lockout_get_retry_unix_us (lockout, now_unix_us);

  if (retry_unix_us == 0)
    return TRUE;
  return inf_error_set (error, INF_ERROR_REFUSED,
                        "%u wrong passphrases in a row; try again in %" G_GINT64_FORMAT " s",
                        lockout->failures,
                        (retry_unix_us - now_unix_us + G_USEC_PER_SEC - 1) / G_USEC_PER_SEC);
}

void
inf_lockout_fail (InfLockout *lockout, gint64 now_unix_us)
{
  if (lockout->failures < G_MAXUINT)
    lockout->failures++;
  lockout->last_unix_us = now_unix_us;
}

/**
 * inf_lockout_load:
 * @lockout: (out caller-allocates): the saved state
 * @error: #INF_ERROR_FAILED
 */
gboolean
inf_lockout_load (InfLockout *lockout, const char *state_dir, GError **error)
{
  g_autoptr (GError) local_error = NULL;
  g_autoptr (GBytes) bytes = inf_secret_file_load (state_dir, FILE_NAME, &local_error);
  InfLockout read = { 0 };

  if (!bytes && !inf_error_is_not_found (local_error))
    {
      g_propagate_error (error, g_steal_pointer (&local_error));
      return FALSE;
    }
  if (bytes)
    {
      g_autofree char *text = g_strndup (g_bytes_get_data (bytes, NULL), g_bytes_get_size (bytes));
      if (sscanf (text, "%u %" G_GINT64_FORMAT, &read.failures, &read.last_unix_us) != 2)
        {
          g_autofree char *path = g_build_filename (state_dir, FILE_NAME, NULL);
          if (!inf_damaged_file_quarantine (path, "invalid count of failed unlocks", error))
            return FALSE;
          read = (InfLockout){ 0 };
        }
    }
  *lockout = read;
  return TRUE;
}

/**
 * inf_lockout_save:
 * @error: #INF_ERROR_FAILED
 */
gboolean
inf_lockout_save (const InfLockout *lockout, const char *state_dir, GError **error)
{
  g_autofree char *path = g_build_filename (state_dir, FILE_NAME, NULL);

  if (lockout->failures == 0)
    {
      if (g_unlink (path) == 0 || errno == ENOENT)
        return TRUE;
      return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", path);
    }
  g_autofree char *text
      = g_strdup_printf ("%u %" G_GINT64_FORMAT "\n", lockout->failures, lockout->last_unix_us);
  g_autoptr (GBytes) bytes = g_bytes_new (text, strlen (text));
  return inf_secret_file_save (state_dir, FILE_NAME, bytes, error);
}
