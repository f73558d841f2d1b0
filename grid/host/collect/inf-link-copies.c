#include "grid/host/collect/inf-link-copies.h"

#include "common/inf-symlink.h"

/* The submitter disables every link. So that it can read a link to one of the job's files, the
 * host lists that link as a copy. Links are resolved in the file lists, never on the disk. */

/* The limit for all copies of files that have been copied once. A workflow may link one large file
 * into the folders of a thousand steps. */
#define MAX_REPEATED_BYTES (100 * 1024 * 1024)

/* The job's folder, as the job has left it. */
typedef struct
{
  const InfTree *outputs;
  const InfTree *inputs;
  GHashTable *removed; /* the set of the paths of removed inputs */
} Folder;

static const InfTreeEntry *
find_entry (const Folder *folder, const char *job_path)
{
  const InfTreeEntry *entry = inf_tree_lookup (folder->outputs, job_path);

  if (!entry && !g_hash_table_contains (folder->removed, job_path))
    entry = inf_tree_lookup (folder->inputs, job_path);
  return entry;
}

/* See #InfReadLinkFunc. */
static const char *
read_link (const char *path, gboolean is_parent, gpointer user_data)
{
  const InfTreeEntry *entry = find_entry (user_data, path + 1);

  return entry ? entry->target : NULL;
}

/* Returns: (nullable): the output or input file of which @link becomes a copy */
static const InfTreeEntry *
find_original (Folder *folder, const InfTreeEntry *link)
{
  const InfTreeEntry *input = inf_tree_lookup (folder->inputs, link->path);

  /* The job has only renewed a link that it got. A copy would conflict with the user's link. */
  if (input && g_strcmp0 (input->target, link->target) == 0)
    return NULL;

  g_autofree char *path = g_strconcat ("/", link->path, NULL);
  g_autofree char *real = inf_symlink_resolve (path, read_link, folder, NULL);
  const InfTreeEntry *file = find_entry (folder, real + 1);
  return file && file->kind == INF_ENTRY_FILE ? file : NULL;
}

static void
replace_with_copy (InfTreeEntry *link, const InfTreeEntry *original)
{
  const InfTreeEntry file = {
    .kind = INF_ENTRY_FILE,
    .mode = original->mode,
    .object = original->object,
    /* Make reads the time of a link's target, and Snakemake that of the link. */
    .mtime_unix_ns = MAX (link->mtime_unix_ns, original->mtime_unix_ns),
    .write_mode = INF_WRITE_REPLACED,
  };

  inf_tree_entry_assign (link, &file);
}

/**
 * inf_link_copies_make:
 * @outputs: with their hashes and write modes; they get sorted
 * @inputs: sorted
 * @store_input: is called once for each input that is to be copied
 * @copy: (nullable): can cancel the operation
 * @error: #INF_ERROR_CANCELLED
 *
 * Replaces the links that lead to a file in @outputs or @inputs with copies of its entry.
 */
gboolean
inf_link_copies_make (InfFileList *outputs, const InfTree *inputs, InfStoreInputFunc store_input,
                      gpointer user_data, InfCopy *copy, GError **error)
{
  g_autoptr (GHashTable) removed = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (GHashTable) copied = g_hash_table_new (NULL, NULL);
  g_autoptr (GHashTable) unavailable = g_hash_table_new (NULL, NULL);
  g_autoptr (GHashTable) originals = g_hash_table_new (NULL, NULL);
  Folder folder = { outputs->files, inputs, removed };
  guint64 spare_bytes = MAX_REPEATED_BYTES;
  GHashTableIter iter;

  inf_tree_sort (outputs->files);
  for (guint i = 0; i < outputs->removed->len; i++)
    g_hash_table_add (removed, outputs->removed->pdata[i]);
  for (guint i = 0; i < outputs->files->len; i++)
    {
      InfTreeEntry *link = inf_tree_get (outputs->files, i);

      if (link->kind != INF_ENTRY_LINK)
        continue;
      if (!inf_copy_advance (copy, 0, error))
        return FALSE;
      const InfTreeEntry *original = find_original (&folder, link);
      if (!original || g_hash_table_contains (unavailable, original))
        continue;
      gboolean is_first = g_hash_table_add (copied, (gpointer)original);
      gboolean is_input = !inf_tree_lookup (outputs->files, original->path);
      if (is_first && is_input && !store_input (original, user_data))
        {
          g_hash_table_add (unavailable, (gpointer)original);
          continue;
        }
      guint64 repeated_bytes = is_first ? 0 : original->object.size_bytes;
      if (repeated_bytes > spare_bytes)
        continue;
      spare_bytes -= repeated_bytes;
      g_hash_table_insert (originals, link, (gpointer)original);
    }

  /* This comes last, so that no copy counts as the original of another. */
  g_hash_table_iter_init (&iter, originals);
  for (gpointer link, original; g_hash_table_iter_next (&iter, &link, &original);)
    replace_with_copy (link, original);
  return inf_copy_advance (copy, 0, error);
}
