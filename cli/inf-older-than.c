#include "cli/inf-older-than.h"

#include "common/inf-quantity.h"

static char *opt_older_than;

const GOptionEntry inf_older_than_options[] = {
  { "older-than", 0, 0, G_OPTION_ARG_STRING, &opt_older_than,
    "Remove all that finished more than DURATION ago, such as 30d (default: the named ones)",
    "DURATION" },
  G_OPTION_ENTRY_NULL,
};

/**
 * inf_older_than_parse:
 * @names: the command's arguments
 * @ret_before_unix_us: (out): the time that the option names; meaningless if there are @names
 * @error: a #GOptionError, also unless there are either @names or the option
 */
gboolean
inf_older_than_parse (char **names, gint64 *ret_before_unix_us, GError **error)
{
  guint64 age_s = 0;

  if (!names[0] == !opt_older_than)
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                   "%sgive either names or --older-than", names[0] ? "" : "missing argument; ");
      return FALSE;
    }
  if (opt_older_than && !inf_quantity_parse_duration (opt_older_than, &age_s, error))
    return FALSE;
  *ret_before_unix_us = g_get_real_time () - (gint64)MIN (age_s, G_MAXUINT32) * G_USEC_PER_SEC;
  return TRUE;
}
