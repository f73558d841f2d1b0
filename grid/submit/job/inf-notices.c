#include "grid/submit/job/inf-notices.h"

#include "common/inf-credits.h"
#include "common/inf-hint.h"
#include "grid/runtime/preload/inf-lookup-table.h"
#include "grid/software/inf-missing.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <string.h>

#define MISSING_BILL_TEXT " has not sent its bill; "
#define MAX_HOST_NAME_BYTES 253
/* Neither an address, nor the name of a job's host, which has no dot. */
#define DOMAIN_NAME "\\A([a-z0-9_-]{1,63}\\.)+[a-z][a-z0-9-]{1,62}\\z"
/* No internet access would resolve these (RFC 6761, RFC 6762 and RFC 8375). Libraries probe them.
 */
#define LOCAL_DOMAIN "\\.(localhost|localdomain|local|internal|invalid|arpa)\\z"

static const InfField fields[] = {
  { "text", INF_STRING (InfNotices, text), .flags = INF_FIELD_NULLABLE },
  { "missed-paths", INF_STRV (InfNotices, missed_paths) },
  { "missed-software", INF_STRV (InfNotices, missed_software) },
  { "remedy", INF_ENUM (InfNotices, remedy, inf_remedy_names) },
  { "not-found", INF_STRV (InfNotices, not_found), .flags = INF_FIELD_OPTIONAL },
  { "missed-hosts", INF_STRV (InfNotices, missed_hosts), .flags = INF_FIELD_OPTIONAL },
  { "tolerated-paths", INF_STRV (InfNotices, tolerated_paths), .flags = INF_FIELD_OPTIONAL },
};

const InfRecordType inf_notices_type = { "job notices", INF_FIELDS (InfNotices, fields) };

/* Adds @line to the text, unless it is there. */
void
inf_notices_add (InfNotices *self, const char *line)
{
  if (!self->text)
    self->text = g_strdup (line);
  else if (!strstr (self->text, line))
    inf_set_string (&self->text, g_strjoin ("\n", self->text, line, NULL));
}

/* Returns: (transfer full): the messages, each with its hint */
static char **
list_lines (const InfNotices *self)
{
  return g_regex_split_simple ("\n(?!" INF_HINT_PREFIX ")", self->text ?: "", 0, 0);
}

static void
add_distinct (char ***list, char **items, guint max_items)
{
  g_autoptr (GStrvBuilder) all = g_strv_builder_new ();
  guint n_items = g_strv_length (*list);

  g_strv_builder_addv (all, (const char **)*list);
  for (; *items && n_items < max_items; items++)
    if (!g_strv_contains ((const char *const *)*list, *items))
      {
        g_strv_builder_add (all, *items);
        n_items++;
      }
  inf_set_strv (list, g_strv_builder_end (all));
}

/* Adds the members of an #InfMissedPaths, for as long as there is space for them. */
void
inf_notices_add_missed (InfNotices *self, char **paths, char **software)
{
  add_distinct (&self->missed_paths, paths, INF_NOTICES_MAX_MISSED_PATHS);
  add_distinct (&self->missed_software, software, INF_MISSING_MAX_MESSAGES);
}

void
inf_notices_add_tolerated (InfNotices *self, char **paths)
{
  add_distinct (&self->tolerated_paths, paths, INF_NOTICES_MAX_MISSED_PATHS);
}

/* Returns whether an array task may have succeeded without one of the missed paths. */
gboolean
inf_notices_is_miss_tolerated (const InfNotices *self)
{
  /* A full list may lack some. */
  if (g_strv_length (self->tolerated_paths) == INF_NOTICES_MAX_MISSED_PATHS)
    return TRUE;
  for (char **tolerated = self->tolerated_paths; *tolerated; tolerated++)
    for (char **missed = self->missed_paths; *missed; missed++)
      if (inf_path_is_within (*missed, *tolerated) || inf_path_is_within (*tolerated, *missed))
        return TRUE;
  return FALSE;
}

/* @name: untrusted; @length bytes */
static void
add_missed_host (InfNotices *self, const char *name, gsize length)
{
  if (length > 0 && name[length - 1] == '.')
    length--;
  if (length > MAX_HOST_NAME_BYTES)
    return;
  g_autofree char *lowercase = g_ascii_strdown (name, (gssize)length);
  gboolean is_domain = g_regex_match_simple (DOMAIN_NAME, lowercase, G_REGEX_RAW, 0);
  if (is_domain && !g_regex_match_simple (LOCAL_DOMAIN, lowercase, G_REGEX_RAW, 0))
    add_distinct (&self->missed_hosts, (char *[]){ lowercase, NULL }, INF_NOTICES_MAX_MISSED_HOSTS);
}

/* @lookups: untrusted; the text of an #InfLookupTable */
void
inf_notices_add_missed_hosts (InfNotices *self, GBytes *lookups)
{
  const gsize prefix_length = strlen (INF_LOOKUP_HOST_PREFIX);
  gsize size_bytes;
  const char *text = g_bytes_get_data (lookups, &size_bytes);
  guint n_examined = 0;

  for (gsize start = 0; start < size_bytes && n_examined < INF_LOOKUP_MAX_MISSES_IN_FOLDER;)
    {
      const char *entry = text + start;
      gsize length = strnlen (entry, size_bytes - start);
      gboolean is_complete = start + length < size_bytes;

      if (is_complete && g_str_has_prefix (entry, INF_LOOKUP_HOST_PREFIX))
        {
          add_missed_host (self, entry + prefix_length, length - prefix_length);
          n_examined++;
        }
      start += length + 1;
    }
}

/* The first remedy stays. */
void
inf_notices_suggest (InfNotices *self, InfRemedyCode remedy)
{
  if (self->remedy == INF_REMEDY_NONE)
    self->remedy = remedy;
}

void
inf_notices_add_all (InfNotices *self, const InfNotices *other)
{
  if (other->text)
    inf_notices_add (self, other->text);
  inf_notices_copy_not_found (self, other);
}

/* Forgets what a new attempt makes obsolete. A bill is still missing then, and the tasks that have
 * succeeded don't run again. */
void
inf_notices_reset (InfNotices *self)
{
  g_auto (GStrv) lines = list_lines (self);
  g_auto (GStrv) tolerated = g_strdupv (self->tolerated_paths);

  inf_record_clear (&inf_notices_type, self);
  inf_record_init (&inf_notices_type, self);
  inf_notices_add_tolerated (self, tolerated);
  for (char **line = lines; *line; line++)
    if (strstr (*line, MISSING_BILL_TEXT))
      inf_notices_add (self, *line);
}

/* @items: (nullable): software that a program has reported as missing, although it succeeded */
void
inf_notices_add_not_found (InfNotices *self, const char *const *items)
{
  for (InfMissing missing; items && *items && inf_missing_from_text (*items, &missing); items++)
    if (missing.kind != INF_MISSING_COPY)
      {
        g_autofree char *label = inf_missing_describe (&missing);
        g_autofree char *name = g_strconcat ("the ", label, NULL);

        add_distinct (&self->not_found, (char *[]){ name, NULL }, INF_MISSING_MAX_MESSAGES);
      }
}

void
inf_notices_add_dropped_host (InfNotices *self, const InfJobHost *host)
{
  g_autofree char *text
      = g_strdup_printf ("Warning: %s failed every task, so its tasks ran again "
                         "on other hosts." INF_HINT "to avoid it, use --exclude %s",
                         host->name, host->name);

  inf_notices_add (self, text);
}

/* Copies what @other says about missing files, software and servers. */
void
inf_notices_copy_not_found (InfNotices *self, const InfNotices *other)
{
  add_distinct (&self->not_found, other->not_found, INF_MISSING_MAX_MESSAGES);
  inf_notices_add_missed (self, other->missed_paths, other->missed_software);
  inf_notices_add_tolerated (self, other->tolerated_paths);
  add_distinct (&self->missed_hosts, other->missed_hosts, INF_NOTICES_MAX_MISSED_HOSTS);
  inf_notices_suggest (self, other->remedy);
}

void
inf_notices_remove_missing_bill (InfNotices *self, const InfJobHost *host)
{
  g_autofree char *prefix = g_strconcat ("Warning: ", host->name, MISSING_BILL_TEXT, NULL);
  g_auto (GStrv) lines = list_lines (self);

  g_clear_pointer (&self->text, g_free);
  for (char **line = lines; *line; line++)
    if (!g_str_has_prefix (*line, prefix))
      inf_notices_add (self, *line);
}

/* @reserved_ucredits: for all leases of that node that have no bill, beyond their known cost */
void
inf_notices_set_missing_bill (InfNotices *self, const InfJobHost *host, guint64 reserved_ucredits)
{
  g_autofree char *amount = inf_credits_format ((gint64)reserved_ucredits);
  g_autofree char *line = g_strdup_printf (
      "Warning: %s" MISSING_BILL_TEXT
      "%s %s will stay reserved until it does, or for a week after the time limit.",
      host->name, amount, inf_credits_get_unit (amount));

  inf_notices_remove_missing_bill (self, host);
  inf_notices_add (self, line);
}
