#include "grid/submit/array/inf-array-inputs.h"

#include "libinfinity/spec/inf-array-range.h"

#include <string.h>

/* Staging a file costs about as much as staging this many more bytes. */
#define FILE_OVERHEAD_BYTES (32 * 1024)
/* The files of other tasks are links to this, so that a task which needs them fails. */
#define UNSENT_TARGET "not-sent-to-this-task/name-it-with--input"

struct _InfArrayInputs
{
  InfJobDriver *driver;
  InfJob *array;
  InfJobSnapshot *snapshot;
  GPtrArray *shared;   /* entries of the snapshot */
  GHashTable *by_task; /* index → GPtrArray of entries */
  InfArrayRange range;
};

/* Returns: the index of the task that has @path or one of its parents, or 0 */
static guint
find_owner (GHashTable *owners, const char *path)
{
  g_autofree char *prefix = g_strdup (path);

  for (;;)
    {
      guint owner = GPOINTER_TO_UINT (g_hash_table_lookup (owners, prefix));
      char *slash = strrchr (prefix, '/');

      if (owner > 0 || !slash)
        return owner;
      *slash = '\0';
    }
}

static void
add_task_file (InfArrayInputs *self, guint index, gpointer entry)
{
  GPtrArray *list = g_hash_table_lookup (self->by_task, GUINT_TO_POINTER (index));

  if (!list)
    {
      list = g_ptr_array_new ();
      g_hash_table_insert (self->by_task, GUINT_TO_POINTER (index), list);
    }
  g_ptr_array_add (list, entry);
}

/* Sorts the snapshot's files into the shared ones and those of each task. */
static void
divide (InfArrayInputs *self)
{
  g_autoptr (GHashTable) owners = g_hash_table_new (g_str_hash, g_str_equal);
  InfTree *files = self->snapshot->files->files;
  char **paths = self->snapshot->task_paths;

  for (guint i = 0; paths[i]; i++)
    {
      /* A path that several tasks have belongs to none of them. */
      guint owner = g_hash_table_contains (owners, paths[i]) ? 0 : i + 1;

      if (*paths[i] != '\0')
        g_hash_table_insert (owners, paths[i], GUINT_TO_POINTER (owner));
    }
  for (guint i = 0; i < files->len; i++)
    {
      guint owner = find_owner (owners, inf_tree_get (files, i)->path);

      if (owner > 0)
        add_task_file (self, owner, files->pdata[i]);
      else
        g_ptr_array_add (self->shared, files->pdata[i]);
    }
}

static InfJobSnapshot *
load_snapshot (InfJobDriver *driver, const char *id, GError **error)
{
  g_autoptr (GBytes) bytes = inf_job_store_get_inputs (driver->job_store, id, error);

  return bytes ? inf_job_snapshot_decode (bytes, error) : NULL;
}

/* Loads the array's snapshot. The array's @driver must outlive the result. In this file, errors are
 * those of the job store and of inf_job_snapshot_decode(). */
InfArrayInputs *
inf_array_inputs_load (InfJobDriver *driver, GError **error)
{
  InfJob *array = driver->job;
  InfJobSnapshot *snapshot = load_snapshot (driver, array->id_text, error);

  if (!snapshot)
    return NULL;
  InfArrayInputs *self = g_new0 (InfArrayInputs, 1);
  self->driver = driver;
  self->array = array;
  self->snapshot = snapshot;
  self->shared = g_ptr_array_new ();
  self->by_task = g_hash_table_new_full (NULL, NULL, NULL, (GDestroyNotify)g_ptr_array_unref);
  divide (self);
  if (inf_array_range_parse_or_all (&self->range, array->spec->array, array->findings->n_tasks,
                                    error))
    return self;
  inf_array_inputs_free (self);
  return NULL;
}

void
inf_array_inputs_free (InfArrayInputs *self)
{
  inf_array_range_clear (&self->range);
  g_hash_table_unref (self->by_task);
  g_ptr_array_unref (self->shared);
  inf_record_unref (self->snapshot);
  g_free (self);
}

static const InfTree *
get_task_files (const InfArrayInputs *self, guint position)
{
  guint index = g_array_index (self->range.indices, guint32, position);

  return g_hash_table_lookup (self->by_task, GUINT_TO_POINTER (index));
}

static guint64
count_bytes (const InfTree *files)
{
  return files ? inf_tree_count_bytes (files) + (guint64)files->len * FILE_OVERHEAD_BYTES : 0;
}

/* Returns the size of the files that only one task needs, plus an overhead for each. */
guint64
inf_array_inputs_count_bytes (const InfArrayInputs *self, guint position)
{
  return count_bytes (get_task_files (self, position));
}

static gboolean
save_snapshot (InfArrayInputs *self, const char *id, const InfJobSnapshot *snapshot, GError **error)
{
  g_autoptr (GBytes) bytes = inf_job_snapshot_encode (snapshot);

  if (!inf_job_store_put_inputs (self->driver->job_store, id, bytes, error))
    return FALSE;
  InfStorePins *pins = inf_store_pins_new (self->driver->context->store);
  inf_job_snapshot_pin (snapshot, pins);
  inf_result_writer_set_inputs (self->driver->result_writer, id, pins);
  return TRUE;
}

static void
add_files (InfArrayInputs *self, InfFileList *list, const InfTree *files)
{
  for (guint i = 0; files && i < files->len; i++)
    {
      const InfTreeEntry *added = inf_tree_add (list->files, files->pdata[i]);

      inf_file_list_copy_parent_times (list, self->snapshot->files, added->path);
    }
}

/* Adds a dangling link to @files for each file of the snapshot that they lack. The links must fail
 * inf_output_rule_is_submitted(), because a host may have chosen their paths.
 * @files: sorted */
static void
add_unsent_links (InfArrayInputs *self, InfTree *files)
{
  const InfTree *all = self->snapshot->files->files;
  InfTree *links = inf_tree_new ();

  for (guint i = 0; files->len < all->len && i < all->len; i++)
    {
      const InfTreeEntry entry = { .path = inf_tree_get (all, i)->path,
                                   .target = UNSENT_TARGET,
                                   .kind = INF_ENTRY_LINK,
                                   .write_mode = INF_WRITE_UPDATED };

      if (!inf_tree_lookup (files, entry.path))
        inf_tree_add (links, &entry);
    }
  g_ptr_array_extend_and_steal (files, links);
}

/* Returns whether @entry, an input of a batch, stands for the file of another task. */
gboolean
inf_array_inputs_is_unsent (const InfTreeEntry *entry)
{
  return g_strcmp0 (entry->target, UNSENT_TARGET) == 0;
}

/* Saves the snapshot of @batch, which runs the tasks at @positions (of guint32). */
gboolean
inf_array_inputs_give (InfArrayInputs *self, InfRun *batch, const GArray *positions, GError **error)
{
  g_autoptr (InfFileList) files = inf_file_list_new ();
  InfJobSnapshot subset = *self->snapshot;

  add_files (self, files, self->shared);
  for (guint i = 0; i < positions->len; i++)
    add_files (self, files, get_task_files (self, g_array_index (positions, guint32, i)));
  inf_tree_sort (files->files);
  add_unsent_links (self, files->files);
  subset.files = files;
  subset.project_files = NULL;
  subset.task_values = NULL;
  subset.task_paths = (char *[]){ NULL };
  return save_snapshot (self, batch->id_text, &subset, error);
}

/* Returns what it costs to give the outputs in @changes (of #InfChange) to later batches. */
guint64
inf_array_inputs_count_changes (const GPtrArray *changes)
{
  guint64 total_bytes = 0;

  for (guint i = 0; i < changes->len; i++)
    total_bytes += count_bytes (((const InfChange *)changes->pdata[i])->files->files);
  return total_bytes;
}

/* Gives later batches the software that @batch has added or upgraded. */
gboolean
inf_array_inputs_adopt_software (InfArrayInputs *self, const InfRun *batch, GError **error)
{
  InfJobSnapshot *repaired = load_snapshot (self->driver, batch->id_text, error);

  if (!repaired)
    return FALSE;
  g_autoptr (InfJobSnapshot) old = self->snapshot;
  inf_file_list_unref (repaired->files);
  repaired->files = inf_file_list_ref (old->files);
  repaired->first_attempt = old->first_attempt;
  repaired->project_files = g_steal_pointer (&old->project_files);
  inf_set_strv (&repaired->task_paths, g_strdupv (old->task_paths));
  self->snapshot = repaired;
  inf_job_adopt_software (self->array, batch);
  return save_snapshot (self, self->array->id_text, repaired, error);
}
