#include "grid/submit/job/inf-misses.h"

#include "grid/runtime/preload/inf-lookup-table.h"
#include "grid/software/inf-missing.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <string.h>

#define MAX_HOST_NAME_BYTES 253
/* Neither an address, nor the name of a job's host, which has no dot. */
#define DOMAIN_NAME "\\A([a-z0-9_-]{1,63}\\.)+[a-z][a-z0-9-]{1,62}\\z"
/* No internet access would resolve these (RFC 6761, RFC 6762 and RFC 8375). Libraries probe them.
 */
#define LOCAL_DOMAIN "\\.(localhost|localdomain|local|internal|invalid|arpa)\\z"

static const InfField fields[] = {
  { "missed-paths", INF_STRV (InfMisses, paths) },
  { "missed-software", INF_STRV (InfMisses, software) },
  { "remedy", INF_ENUM (InfMisses, remedy, inf_remedy_names) },
  { "not-found", INF_STRV (InfMisses, not_found), .flags = INF_FIELD_OPTIONAL },
  { "missed-hosts", INF_STRV (InfMisses, hosts), .flags = INF_FIELD_OPTIONAL },
  { "tolerated-paths", INF_STRV (InfMisses, tolerated_paths), .flags = INF_FIELD_OPTIONAL },
};

const InfRecordType inf_misses_type = { "job misses", INF_FIELDS (InfMisses, fields) };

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
inf_misses_add (InfMisses *self, char **paths, char **software)
{
  add_distinct (&self->paths, paths, INF_MISSES_MAX_PATHS);
  add_distinct (&self->software, software, INF_MISSING_MAX_MESSAGES);
}

void
inf_misses_add_tolerated (InfMisses *self, char **paths)
{
  add_distinct (&self->tolerated_paths, paths, INF_MISSES_MAX_PATHS);
}

/* Returns whether an array task may have succeeded without one of the missed paths. */
gboolean
inf_misses_is_tolerated (const InfMisses *self)
{
  /* A full list may lack some. */
  if (g_strv_length (self->tolerated_paths) == INF_MISSES_MAX_PATHS)
    return TRUE;
  for (char **tolerated = self->tolerated_paths; *tolerated; tolerated++)
    for (char **missed = self->paths; *missed; missed++)
      if (inf_path_is_within (*missed, *tolerated) || inf_path_is_within (*tolerated, *missed))
        return TRUE;
  return FALSE;
}

/* @name: untrusted; @length bytes */
static void
add_missed_host (InfMisses *self, const char *name, gsize length)
{
  if (length > 0 && name[length - 1] == '.')
    length--;
  if (length > MAX_HOST_NAME_BYTES)
    return;
  g_autofree char *lowercase = g_ascii_strdown (name, (gssize)length);
  gboolean is_domain = g_regex_match_simple (DOMAIN_NAME, lowercase, G_REGEX_RAW, 0);
  if (is_domain && !g_regex_match_simple (LOCAL_DOMAIN, lowercase, G_REGEX_RAW, 0))
    add_distinct (&self->hosts, (char *[]){ lowercase, NULL }, INF_MISSES_MAX_HOSTS);
}

/* @lookups: untrusted; the text of an #InfLookupTable */
void
inf_misses_add_hosts (InfMisses *self, GBytes *lookups)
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
inf_misses_suggest (InfMisses *self, InfRemedyCode remedy)
{
  if (self->remedy == INF_REMEDY_NONE)
    self->remedy = remedy;
}

/* Forgets what a new attempt makes obsolete. The tasks that have succeeded don't run again. */
void
inf_misses_reset (InfMisses *self)
{
  g_auto (GStrv) tolerated = g_strdupv (self->tolerated_paths);

  inf_record_clear (&inf_misses_type, self);
  inf_record_init (&inf_misses_type, self);
  inf_misses_add_tolerated (self, tolerated);
}

/* @items: (nullable): software that a program has reported as missing, although it succeeded */
void
inf_misses_add_not_found (InfMisses *self, const char *const *items)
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
inf_misses_add_all (InfMisses *self, const InfMisses *other)
{
  add_distinct (&self->not_found, other->not_found, INF_MISSING_MAX_MESSAGES);
  inf_misses_add (self, other->paths, other->software);
  inf_misses_add_tolerated (self, other->tolerated_paths);
  add_distinct (&self->hosts, other->hosts, INF_MISSES_MAX_HOSTS);
  inf_misses_suggest (self, other->remedy);
}
