#include "results/inf-change.h"

#define FILE_LIST(m) INF_MEMBER (InfChange, m, inf_field_file_list, TRUE)

static const InfField writers_fields[] = {
  { "path", INF_STRING (InfFileWriters, path) },
  { "failed", INF_BOOLEAN (InfFileWriters, has_failed) },
  { "finished", INF_BOOLEAN (InfFileWriters, has_finished) },
  { "task", INF_STRING (InfFileWriters, task), .flags = INF_FIELD_NULLABLE },
};

const InfRecordType inf_file_writers_type
    = { "file writers", INF_FIELDS (InfFileWriters, writers_fields) };

static const InfField fields[] = {
  { "attempt", INF_UINT32 (InfChange, attempt) },
  { "run-number", INF_UINT32 (InfChange, run_number) },
  { "kind", INF_UINT32 (InfChange, kind), .max = INF_CHANGE_INTERRUPTED },
  { "host", INF_FIXED_BYTES (InfChange, host) },
  { "host-name", INF_STRING (InfChange, host_name) },
  { "first-host", INF_BOOLEAN (InfChange, is_first_host) },
  { "files", FILE_LIST (files) },
  { "inputs", FILE_LIST (inputs) },
  { "previous", FILE_LIST (previous) },
  { "writers", INF_LIST (InfChange, writers, inf_file_writers_type), .max = G_MAXINT32 },
  { "statement", INF_BYTES (InfChange, statement), .flags = INF_FIELD_NULLABLE },
};

const InfRecordType inf_change_type
    = { "change", INF_FIELDS (InfChange, fields), .max_size_bytes = G_MAXINT32 };

/* Returns: (transfer full): a change of @files, for the caller to complete */
InfChange *
inf_change_new (InfFileList *files)
{
  InfChange *change = inf_record_new (&inf_change_type);

  inf_file_list_unref (change->files);
  change->files = inf_file_list_ref (files);
  return change;
}

/* Returns: (transfer full): the entries of the sorted @tree (nullable) that @change touches */
static InfFileList *
list_versions (const InfChange *change, const InfTree *tree)
{
  g_autoptr (GHashTable) found = g_hash_table_new (NULL, NULL);
  g_autoptr (GPtrArray) paths = g_ptr_array_new ();
  InfFileList *versions = inf_file_list_new ();

  for (guint i = 0; i < change->files->files->len; i++)
    g_ptr_array_add (paths, (char *)inf_tree_get (change->files->files, i)->path);
  g_ptr_array_extend (paths, change->files->removed, NULL, NULL);

  for (guint i = 0; tree && i < paths->len; i++)
    {
      InfTreeEntry *entry = inf_tree_lookup (tree, paths->pdata[i]);

      /* A host may list a path twice. */
      if (entry && g_hash_table_add (found, entry))
        inf_tree_add (versions->files, entry);
    }
  inf_tree_sort (versions->files);
  return versions;
}

/**
 * inf_change_set_start:
 * @inputs: (nullable): all files that the run started with, sorted
 * @previous: (nullable): all its outputs at its last change, sorted
 */
void
inf_change_set_start (InfChange *change, const InfTree *inputs, const InfTree *previous)
{
  inf_file_list_unref (change->inputs);
  change->inputs = list_versions (change, inputs);
  inf_file_list_unref (change->previous);
  change->previous = list_versions (change, previous);
}
