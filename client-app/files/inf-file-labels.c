#include "client-app/files/inf-file-labels.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <string.h>

#define HASH_LENGTH 64
#define SHORT_LENGTH 12
/* How long a transfer must have run before its remaining time is estimated. */
#define MIN_SPAN_US (2 * G_USEC_PER_SEC)

/* Formats files and transfers for display. This module does not need GTK. */

/**
 * inf_file_labels_parse_hash:
 *
 * Extracts a SHA-256 hash from pasted text, such as the output of `sha256sum`.
 *
 * Returns: (transfer full) (nullable): the hash in lowercase, or %NULL unless @text contains
 *   exactly one
 */
char *
inf_file_labels_parse_hash (const char *text)
{
  g_auto (GStrv) words = g_strsplit_set (text, " \t\r\n*", -1);
  char *hash = NULL;

  for (guint i = 0; words[i]; i++)
    {
      gboolean is_hash = strlen (words[i]) == HASH_LENGTH
                         && strspn (words[i], "0123456789abcdefABCDEF") == HASH_LENGTH;
      if (is_hash && hash)
        {
          g_free (hash);
          return NULL;
        }
      if (is_hash)
        hash = g_ascii_strdown (words[i], -1);
    }
  return hash;
}

/* Returns (transfer full) the file name, or a prefix of the hash if the file has no name. */
char *
inf_file_labels_name (const char *name, const char *sha256)
{
  return *name ? g_strdup (name) : g_strdup_printf ("%.*s…", SHORT_LENGTH, sha256);
}

static char *
describe_sources (const InfFileDetails *details)
{
  guint n_others = details->n_sources - 1;

  if (n_others == 0)
    /* Translators: %s is a node name */
    return g_strdup_printf (_ ("shared by %s"), details->source);
  /* Translators: %s is a node name */
  return g_strdup_printf (
      ngettext ("shared by %s and %u other node", "shared by %s and %u other nodes", n_others),
      details->source, n_others);
}

/* Returns (transfer full) a subtitle with the file's size, age, usage, sources and hash prefix. */
char *
inf_file_labels_subtitle (const InfFileDetails *details, gint64 now_unix_us)
{
  g_autofree char *size = inf_ui_format_size (details->size_bytes);
  g_autofree char *when = inf_ui_format_age (MAX (now_unix_us - details->added_unix, 0) / 1000);
  GString *text = g_string_new (size);

  if (*when)
    g_string_append_printf (text, " · %s", when);
  if (details->is_in_use)
    g_string_append_printf (text, " · %s", _ ("in use"));
  if (details->n_sources > 0)
    {
      g_autofree char *sources = describe_sources (details);
      g_string_append_printf (text, " · %s", sources);
    }
  else if (!details->is_shared)
    g_string_append_printf (text, " · %s", _ ("cached from a job"));
  /* A file without a name already shows the hash as its title. */
  if (*details->name)
    g_string_append_printf (text, " · %.*s…", SHORT_LENGTH, details->sha256);
  return g_string_free (text, FALSE);
}

gboolean
inf_file_labels_is_active (const InfTransferDetails *details)
{
  return g_str_equal (details->state, "searching") || g_str_equal (details->state, "fetching")
         || g_str_equal (details->state, "adding") || g_str_equal (details->state, "saving");
}

/* Returns the progress from 0 to 1, or a negative value if it is unknown. */
double
inf_file_labels_fraction (const InfTransferDetails *details)
{
  if (g_str_equal (details->state, "done"))
    return 1;
  if (!details->size_bytes || g_str_equal (details->state, "searching"))
    return -1;
  return (double)MIN (details->received_bytes, details->size_bytes) / (double)details->size_bytes;
}

/* Returns (transfer full) the estimated remaining time, or %NULL if there is no estimate yet. */
static char *
format_remaining_time (const InfTransferDetails *details, gint64 now_unix_us)
{
  gint64 span_us = now_unix_us - details->started_unix;
  double left_us;

  if (!details->received_bytes || details->received_bytes >= details->size_bytes
      || span_us < MIN_SPAN_US)
    return NULL;
  double rate = details->rate ? (double)details->rate
                              : (double)details->received_bytes * G_USEC_PER_SEC / (double)span_us;
  left_us = (double)(details->size_bytes - details->received_bytes) * G_USEC_PER_SEC / rate;
  return inf_ui_format_duration ((gint64)MIN (left_us, (double)365 * G_TIME_SPAN_DAY));
}

static char *
describe_fetching (const InfTransferDetails *details, gint64 now_unix_us)
{
  g_autofree char *received = inf_ui_format_size (details->received_bytes);
  g_autofree char *size = inf_ui_format_size (details->size_bytes);
  g_autofree char *left = format_remaining_time (details, now_unix_us);

  if (!details->size_bytes)
    /* Translators: downloaded size, node name */
    return g_strdup_printf (_ ("%s from %s"), received, details->from);
  if (!left)
    /* Translators: downloaded size, total size, node name */
    return g_strdup_printf (_ ("%s of %s from %s"), received, size, details->from);
  /* Translators: downloaded size, total size, node name, remaining time */
  return g_strdup_printf (_ ("%s of %s from %s, %s left"), received, size, details->from, left);
}

static char *
describe_copying (const InfTransferDetails *details, gint64 now_unix_us)
{
  g_autofree char *received = inf_ui_format_size (details->received_bytes);
  g_autofree char *size = inf_ui_format_size (details->size_bytes);
  g_autofree char *left = format_remaining_time (details, now_unix_us);

  if (!details->size_bytes)
    return g_strdup (g_str_equal (details->state, "adding") ? _ ("Adding…") : _ ("Saving…"));
  if (!left)
    /* Translators: copied size, total size */
    return g_strdup_printf (_ ("%s of %s"), received, size);
  /* Translators: copied size, total size, remaining time */
  return g_strdup_printf (_ ("%s of %s, %s left"), received, size, left);
}

/* Returns (transfer full) the tooltip of the transfer's cancel button. */
char *
inf_file_labels_cancel (const InfTransferDetails *details)
{
  g_autofree char *name = inf_file_labels_name (details->name, details->sha256);

  if (g_str_equal (details->state, "adding"))
    /* Translators: %s is a file name */
    return g_strdup_printf (_ ("Cancel Adding %s"), name);
  if (g_str_equal (details->state, "saving"))
    /* Translators: %s is a file name */
    return g_strdup_printf (_ ("Cancel Saving %s"), name);
  if (g_str_equal (details->state, "offered"))
    /* Translators: %s is a file name */
    return g_strdup_printf (_ ("Decline %s"), name);
  /* Translators: %s is a file name */
  return g_strdup_printf (_ ("Cancel Downloading %s"), name);
}

/* Returns (transfer full) the status line of a transfer. */
char *
inf_file_labels_transfer (const InfTransferDetails *details, gint64 now_unix_us)
{
  g_autofree char *size = inf_ui_format_size (details->size_bytes);

  if (g_str_equal (details->state, "searching"))
    return g_strdup (_ ("Searching for sources…"));
  if (g_str_equal (details->state, "fetching"))
    {
      g_autofree char *so_far = describe_fetching (details, now_unix_us);
      g_autofree char *rate = inf_ui_format_size (details->rate);
      if (details->rate == 0)
        return g_steal_pointer (&so_far);
      /* Translators: progress text, size transferred per second, number of source nodes */
      return g_strdup_printf (
          ngettext ("%s · %s/s, %u source", "%s · %s/s, %u sources", details->n_sources), so_far,
          rate, details->n_sources);
    }
  if (g_str_equal (details->state, "offered"))
    /* Translators: node name, file size */
    return g_strdup_printf (_ ("%s wants to send you this file (%s)"), details->from, size);
  if (inf_file_labels_is_active (details))
    return describe_copying (details, now_unix_us);
  if (g_str_equal (details->state, "done"))
    /* Translators: file size, node name */
    return g_strdup_printf (_ ("Downloaded %s from %s"), size, details->from);
  if (g_str_equal (details->state, "cancelled"))
    return g_strdup (_ ("Cancelled"));
  return g_strdup_printf (_ ("Failed: %s"), details->message);
}
