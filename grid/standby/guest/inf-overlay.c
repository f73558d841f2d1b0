#include "grid/standby/guest/inf-overlay.h"

#include "grid/lease/inf-stored-list.h"
#include "grid/submit/result/inf-merge-pass.h"
#include "grid/submit/result/inf-rebase.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "results/inf-export-rules.h"

#include <string.h>

/* The outputs of one run of an ancestor.
 * @inputs: the stored list of what the run has started with, or all zero
 * @saved: likewise, of the outputs that the dependent job has already */
typedef struct
{
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  InfResultManifest *manifest;
  GBytes *outputs;
  InfObject stored_outputs; /* instead of @outputs */
  InfObject inputs;
  InfObject saved;
} Layer;

/* A file of the dependent job: the content of @entry, followed by @tails. */
typedef struct
{
  InfTreeEntry *entry;
  GArray *tails;
} File;

typedef struct
{
  InfObject object;
  guint64 offset;
} Tail;

struct _InfOverlay
{
  InfStore *store;
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  GBytes *encoded;
  GPtrArray *layers;
  InfJobSnapshot *snapshot;
  GHashTable *files; /* job path → File */
  guint64 max_bytes;
  InfStorePins *pins;
  InfObjectSet *objects; /* the files that were joined */
};

static void
layer_free (gpointer data)
{
  g_autofree Layer *layer = data;

  inf_job_spec_unref (layer->spec);
  inf_job_findings_unref (layer->findings);
  inf_record_unref (layer->manifest);
  g_bytes_unref (layer->outputs);
}

static void
file_free (gpointer data)
{
  g_autofree File *file = data;

  inf_tree_entry_free (file->entry);
  g_array_unref (file->tails);
}

/* @snapshot: the job's encoded one
 * @max_bytes: for the files that it joins */
InfOverlay *
inf_overlay_new (InfStore *store, const InfJob *job, GBytes *snapshot, guint64 max_bytes)
{
  InfOverlay *self = g_new0 (InfOverlay, 1);

  self->store = inf_store_ref (store);
  self->spec = inf_job_spec_ref (job->spec);
  self->findings = inf_job_findings_ref (job->findings);
  self->encoded = g_bytes_ref (snapshot);
  self->max_bytes = max_bytes;
  self->layers = g_ptr_array_new_with_free_func (layer_free);
  self->files = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, file_free);
  self->pins = inf_store_pins_new (store);
  self->objects = inf_object_set_new ();
  return self;
}

void
inf_overlay_free (InfOverlay *self)
{
  inf_object_set_free (self->objects);
  inf_store_pins_free (self->pins);
  g_hash_table_unref (self->files);
  inf_record_unref (self->snapshot);
  g_ptr_array_unref (self->layers);
  g_bytes_unref (self->encoded);
  inf_job_findings_unref (self->findings);
  inf_job_spec_unref (self->spec);
  inf_store_unref (self->store);
  g_free (self);
}

static Layer *
add_layer (InfOverlay *self, const InfJob *ancestor)
{
  Layer *layer = g_new0 (Layer, 1);

  layer->spec = inf_job_spec_ref (ancestor->spec);
  layer->findings = inf_job_findings_ref (ancestor->findings);
  layer->manifest = inf_merge_pass_describe_job (ancestor);
  g_ptr_array_add (self->layers, layer);
  return layer;
}

/* @list: as in #InfJobCopy */
void
inf_overlay_add_unexported (InfOverlay *self, const InfJob *ancestor, const InfObject *list)
{
  if (inf_object_is_known (list))
    add_layer (self, ancestor)->stored_outputs = *list;
}

/* @saved: (nullable): as in #InfSharedRun */
void
inf_overlay_add_run (InfOverlay *self, const InfJob *ancestor, const InfKeptRun *run,
                     const InfObject *saved)
{
  if (!run->counted)
    return;
  Layer *layer = add_layer (self, ancestor);
  layer->outputs = g_bytes_ref (run->counted);
  layer->inputs = run->shared.inputs;
  if (saved)
    layer->saved = *saved;
}

/* Returns: (transfer full) (nullable): the path in the dependent job of the ancestor's @path */
static char *
map_path (const InfOverlay *self, const Layer *layer, const char *path)
{
  const char *project = inf_job_spec_get_project_dir (self->spec);

  if (!layer->spec->to)
    return NULL;
  g_autofree char *destination = g_canonicalize_filename (layer->spec->to, "/");
  g_autofree char *local = inf_job_path_to_absolute (destination, path);
  if (inf_job_path_is_outside (path)
      && !inf_job_spec_sends_path (layer->spec, layer->findings, local))
    return NULL;
  bool is_sent = inf_path_is_within (local, project)
                 || inf_job_spec_sends_path (self->spec, self->findings, local);
  return is_sent && inf_job_folder_can_hold (local) ? inf_job_path_from_absolute (project, local)
                                                    : NULL;
}

/* Returns whether an export would write @output over @old (nullable). That excludes code. */
static bool
would_be_exported (const Layer *layer, const InfTreeEntry *output, GBytes *content,
                   const InfTreeEntry *old)
{
  InfExportFacts facts = {
    .manifest = layer->manifest,
    .names = (char *[]){ NULL },
    .is_input_folder = inf_job_path_is_outside (output->path),
    .path = output->path,
    .job_path = output->path,
    .kind = output->kind,
    .size_bytes = output->object.size_bytes,
    .is_executable = inf_tree_entry_is_executable (output),
    .local = old ? INF_LOCAL_SENT : INF_LOCAL_NOTHING,
    .local_is_executable = old && inf_tree_entry_is_executable (old),
  };

  if (content && g_bytes_get_size (content) > 0)
    memcpy (facts.magic, g_bytes_get_data (content, NULL),
            MIN (g_bytes_get_size (content), sizeof facts.magic));
  return inf_export_decide (&facts).action == INF_EXPORT_ACTION_WRITE;
}

/* @start: (nullable): the version that the dependent job has already */
static bool
is_appended (const InfTreeEntry *output, GBytes *content, const InfTreeEntry *start)
{
  if (!content || output->write_mode == INF_WRITE_REPLACED
      || output->write_mode == INF_WRITE_RESTARTED)
    return false;
  if (!start)
    return output->write_mode == INF_WRITE_APPENDED;
  return start->kind == INF_ENTRY_FILE && inf_rebase_starts_with (content, &start->object);
}

static File *
put_file (InfOverlay *self, const char *path, const InfTreeEntry *entry)
{
  File *file = g_new (File, 1);
  InfTreeEntry renamed = *entry;

  renamed.path = path;
  *file = (File){ inf_tree_entry_copy (&renamed), g_array_new (FALSE, FALSE, sizeof (Tail)) };
  g_hash_table_replace (self->files, g_strdup (path), file);
  return file;
}

static gboolean
add_output (InfOverlay *self, const Layer *layer, const InfTreeEntry *output,
            const InfTreeEntry *start, GError **error)
{
  g_autofree char *path = map_path (self, layer, output->path);
  g_autoptr (GBytes) content = NULL;

  /* An export disables links. */
  if (!path || !*path || output->kind == INF_ENTRY_LINK)
    return TRUE;
  if (output->kind == INF_ENTRY_FILE)
    {
      content = inf_stored_bytes_get (self->store, &output->object, error);
      if (!content)
        return FALSE;
    }
  File *file = g_hash_table_lookup (self->files, path);
  const InfTreeEntry *old
      = file ? file->entry : inf_tree_lookup (self->snapshot->files->files, path);
  if (!would_be_exported (layer, output, content, old))
    return TRUE;
  if (!old || old->kind != INF_ENTRY_FILE || !is_appended (output, content, start))
    {
      put_file (self, path, output);
      return TRUE;
    }
  const Tail tail = { output->object, start ? start->object.size_bytes : 0 };
  if (!file)
    file = put_file (self, path, old);
  file->entry->mtime_unix_ns = MAX (file->entry->mtime_unix_ns, output->mtime_unix_ns);
  g_array_append_val (file->tails, tail);
  return TRUE;
}

static InfFileList *
load_list (InfOverlay *self, const InfObject *object, GError **error)
{
  return inf_object_is_known (object) ? inf_stored_list_get (self->store, object, error)
                                      : inf_file_list_new ();
}

static gboolean
apply_layer (InfOverlay *self, const Layer *layer, GError **error)
{
  g_autoptr (InfFileList) outputs = layer->outputs
                                        ? inf_file_list_decode (layer->outputs, error)
                                        : load_list (self, &layer->stored_outputs, error);
  g_autoptr (InfFileList) inputs = outputs ? load_list (self, &layer->inputs, error) : NULL;
  g_autoptr (InfFileList) saved = inputs ? load_list (self, &layer->saved, error) : NULL;

  if (!saved)
    return FALSE;
  for (guint i = 0; i < outputs->files->len; i++)
    {
      const InfTreeEntry *output = outputs->files->pdata[i];
      const InfTreeEntry *known = inf_tree_lookup (saved->files, output->path);

      if (known && inf_object_equal (&known->object, &output->object))
        continue;
      if (!add_output (self, layer, output, known ?: inf_tree_lookup (inputs->files, output->path),
                       error))
        return FALSE;
    }
  return TRUE;
}

static gboolean
join_tails (InfOverlay *self, File *file, GError **error)
{
  g_autoptr (GPtrArray) pieces = g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref);
  InfObject *object = &file->entry->object;
  guint64 size_bytes = self->objects->size_bytes + inf_object_count_space (object);

  for (guint i = 0; i < file->tails->len; i++)
    {
      const Tail *tail = &g_array_index (file->tails, Tail, i);

      size_bytes += tail->object.size_bytes - tail->offset;
    }
  if (size_bytes > self->max_bytes)
    return inf_error_set (error, INF_ERROR_TOO_LARGE, "the job's inputs would exceed the quota");

  for (guint i = 0; i < file->tails->len; i++)
    {
      const Tail *tail = &g_array_index (file->tails, Tail, i);
      g_autoptr (GBytes) content = inf_stored_bytes_get (self->store, &tail->object, error);

      if (!content)
        return FALSE;
      g_ptr_array_add (pieces, g_bytes_new_from_bytes (content, tail->offset,
                                                       g_bytes_get_size (content) - tail->offset));
    }
  if (!inf_rebase_join (self->store, object, pieces, self->pins, object, error))
    return FALSE;
  inf_object_set_add (self->objects, object);
  return TRUE;
}

/* An #InfBlockingFunc. Its errors are those of the store. */
void
inf_overlay_apply (gpointer overlay, GError **error)
{
  InfOverlay *self = overlay;
  g_autoptr (InfFileList) outputs = inf_file_list_new ();
  GHashTableIter iter;
  File *file;

  self->snapshot = inf_job_snapshot_decode (self->encoded, error);
  if (!self->snapshot)
    return;
  for (guint i = 0; i < self->layers->len; i++)
    if (!apply_layer (self, self->layers->pdata[i], error))
      return;
  g_hash_table_iter_init (&iter, self->files);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&file))
    {
      if (file->tails->len > 0 && !join_tails (self, file, error))
        return;
      /* A folder that has files is only implied. */
      if (file->entry->kind == INF_ENTRY_FILE
          || !g_hash_table_contains (self->snapshot->files->parent_times, file->entry->path))
        inf_tree_add (outputs->files, file->entry);
    }

  /* In reverse order, a file comes before its folder, and so takes the place of an empty one. */
  inf_tree_sort (outputs->files);
  for (guint i = 0, k = outputs->files->len; i + 1 < k; i++, k--)
    {
      gpointer first = outputs->files->pdata[i];

      outputs->files->pdata[i] = outputs->files->pdata[k - 1];
      outputs->files->pdata[k - 1] = first;
    }
  inf_job_snapshot_add_outputs (self->snapshot, outputs);
  if (self->snapshot->files->files->len > INF_FILE_LIST_MAX_FILES)
    {
      inf_error_set (error, INF_ERROR_TOO_LARGE, "the job would get too many files");
      return;
    }
  g_bytes_unref (self->encoded);
  self->encoded = inf_job_snapshot_encode (self->snapshot);
  inf_store_pins_sync (self->pins, error);
}

/* Returns: (transfer none): the encoded snapshot with the outputs */
GBytes *
inf_overlay_get_snapshot (InfOverlay *self)
{
  return self->encoded;
}

/* Returns: (transfer none): the new objects in it */
const InfObjectSet *
inf_overlay_get_objects (InfOverlay *self)
{
  return self->objects;
}
