/* Chooses the files that are kept for `job diff`. They come from the job's snapshot, so they are
 * exactly those that it ran with, and no file of the user is opened again. */

#include "grid/submit/inputs/inf-code-choice.h"

#include "common/inf-fd.h"
#include "common/inf-sha256.h"
#include "grid/submit/job/inf-kept-files.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-tools.h"

#include <string.h>
#include <unistd.h>

#define MAX_FILES 2000
#define MAX_FILE_BYTES (256 << 10)
#define MAX_TOTAL_BYTES (4 << 20)

typedef struct
{
  GPtrArray *files;
  InfStore *store;
  bool ignores_modes; /* all of the user's files are owner-only */
  gsize size_bytes;
  GChecksum *rest; /* of the files beyond the limit; NULL if there are none */
} Choice;

/* Returns: (transfer full) (nullable): the content of @object, if it is text */
static GBytes *
read_text (InfStore *store, const InfObject *object)
{
  gsize size_bytes = (gsize)object->size_bytes;
  g_autofree char *data = g_malloc0 (size_bytes + 1);
  guint64 stored_bytes;
  inf_autofd int fd = inf_store_open_unchecked (store, &object->id, &stored_bytes, NULL);

  if (size_bytes > 0 && pread (fd, data, size_bytes, 0) != (gssize)size_bytes)
    return NULL;
  return strlen (data) == size_bytes ? g_bytes_new_take (g_steal_pointer (&data), size_bytes)
                                     : NULL;
}

static void
add_file (Choice *choice, const char *path, const InfObject *object, guint mode)
{
  if (choice->files->len >= MAX_FILES)
    {
      choice->rest = choice->rest ?: g_checksum_new (G_CHECKSUM_SHA256);
      g_checksum_update (choice->rest, (const guchar *)path, (gssize)strlen (path) + 1);
      g_checksum_update (choice->rest, object->id.bytes, sizeof object->id.bytes);
      return;
    }
  InfKeptFile *file = inf_kept_files_add (choice->files, path, &object->id);
  bool fits = object->size_bytes <= MAX_FILE_BYTES
              && choice->size_bytes + object->size_bytes <= MAX_TOTAL_BYTES;
  bool is_private = !choice->ignores_modes && inf_file_mode_is_private (mode);
  if (!fits || is_private || inf_file_name_suggests_secret (basename (path)))
    return;
  file->content = read_text (choice->store, object);
  choice->size_bytes += object->size_bytes;
}

static bool
is_kept (const InfTreeEntry *entry, GHashTable *named)
{
  return entry->kind == INF_ENTRY_FILE
         && (g_hash_table_contains (named, basename (entry->path))
             || inf_tree_entry_is_executable (entry) || inf_tools_match (INF_TOOL_CODE, entry->path)
             || inf_tools_match (INF_TOOL_SOURCES, entry->path)
             || inf_tools_match (INF_TOOL_CONFIGURATIONS, entry->path));
}

/* Returns: (transfer full): the base names in the job's arguments, as in "--config=conf/a.json" */
static GHashTable *
list_named_files (const InfJobSpec *spec)
{
  GHashTable *names = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  for (guint i = 0; i <= spec->commands->len; i++)
    {
      g_auto (GStrv) words = inf_array_list_words (spec, i, NULL);

      for (char **word = words; *word; word++)
        {
          const char *equals = strchr (*word, '=');

          g_hash_table_add (names, g_strdup (basename (equals ? equals + 1 : *word)));
        }
    }
  return names;
}

static guint
get_depth (const InfTreeEntry *entry)
{
  guint depth = 0;

  for (const char *at = entry->path; *at; at++)
    depth += *at == '/';
  return depth;
}

/* The user's own code is near the top, and vendored code is deep. */
static int
compare_depths (gconstpointer a, gconstpointer b)
{
  const InfTreeEntry *one = *(const InfTreeEntry *const *)a;
  const InfTreeEntry *other = *(const InfTreeEntry *const *)b;
  int difference = (int)get_depth (one) - (int)get_depth (other);

  return difference != 0 ? difference : strcmp (one->path, other->path);
}

/* Adds the names and versions of the packages in environments, which their records have. */
static void
list_environment_packages (const InfManifest *manifest, GPtrArray *lines)
{
  for (guint i = 0; i < manifest->entries->len; i++)
    {
      const char *path = inf_tree_get (manifest->entries, i)->path;
      const char *name = basename (path);
      bool is_record = g_str_has_suffix (name, ".dist-info")
                       || (g_str_has_suffix (name, ".json") && strstr (path, "/conda-meta/"));

      if (is_record)
        g_ptr_array_add (lines, g_strndup (name, (gsize)(strrchr (name, '.') - name)));
    }
}

/* @software: (nullable) */
static void
add_software (GPtrArray *files, const InfSoftware *software)
{
  g_autoptr (GPtrArray) lines = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  InfObjectId id;

  for (guint i = 0; software && i < software->parts->len; i++)
    {
      const InfSoftwarePart *part = software->parts->pdata[i];

      /* The size is all that shows a change in software without a version. */
      if (part->kind == INF_SOFTWARE_PART_PACKAGE)
        g_ptr_array_add (lines, g_strconcat (part->name, " ", part->version, NULL));
      else
        g_ptr_array_add (lines, g_strdup_printf ("%s (%" G_GUINT64_FORMAT " bytes)", part->name,
                                                 part->size_bytes));
    }
  if (software)
    list_environment_packages (software->manifest, lines);
  g_ptr_array_sort (lines, inf_compare_strings);
  char *text = g_strjoinv ("\n", (char **)lines->pdata);
  inf_sha256_of_data (text, strlen (text), id.bytes);
  inf_kept_files_add (files, INF_KEPT_SOFTWARE, &id)->content
      = g_bytes_new_take (text, strlen (text));
}

/* @snapshot: has its software loaded, and its files pinned in @store
 * Returns: (transfer full) (element-type InfKeptFile). Blocks */
GPtrArray *
inf_code_choice_make (const InfJobSpec *spec, const InfJobSnapshot *snapshot, InfStore *store)
{
  Choice choice = { inf_kept_files_new (), store, spec->has_strict_umask };
  g_autoptr (GPtrArray) entries = g_ptr_array_new ();
  g_autoptr (InfFileList) project = inf_job_snapshot_list_project (snapshot);
  g_autoptr (GHashTable) named = list_named_files (spec);
  const InfObject *program = snapshot->programs->pdata[0];

  add_software (choice.files, snapshot->software);
  if (*snapshot->program_path && program->size_bytes > 0)
    add_file (&choice, snapshot->program_path, program, snapshot->program_mode);
  for (guint i = 0; i < project->files->len; i++)
    if (is_kept (project->files->pdata[i], named))
      g_ptr_array_add (entries, project->files->pdata[i]);
  g_ptr_array_sort (entries, compare_depths);
  for (guint i = 0; i < entries->len; i++)
    {
      const InfTreeEntry *entry = entries->pdata[i];

      add_file (&choice, entry->path, &entry->object, entry->mode);
    }
  if (choice.rest)
    {
      InfObjectId id;
      gsize size_bytes = sizeof id.bytes;

      g_checksum_get_digest (choice.rest, id.bytes, &size_bytes);
      g_checksum_free (choice.rest);
      inf_kept_files_add (choice.files, INF_KEPT_REST, &id);
    }
  return choice.files;
}
