#include "grid/submit/inputs/inf-stored-output.h"

#include "common/inf-fd.h"
#include "grid/detect/inf-hash-cache.h"

#include <fcntl.h>
#include <sys/stat.h>

/* When an output becomes an input, the store shares the result's file instead of making a third
 * copy. It never shares the file in the user's folder, which the user may edit. */

/* Outputs usually become inputs soon, and each result costs a submission the time to read it. */
#define MAX_RESULTS 8

static void
add_output (GHashTable *outputs, const InfTreeEntry *file, const char *folder)
{
  const InfObject *object = &file->object;
  GHashTable *paths = g_hash_table_lookup (outputs, &object->size_bytes);

  if (!paths)
    {
      paths = g_hash_table_new_full (inf_object_hash, inf_object_equal, g_free, g_free);
      g_hash_table_insert (outputs, g_memdup2 (&object->size_bytes, sizeof (guint64)), paths);
    }
  if (!g_hash_table_contains (paths, object))
    g_hash_table_insert (paths, g_memdup2 (object, sizeof *object),
                         g_build_filename (folder, file->path, NULL));
}

/* Lists the large outputs in the newest results. Blocks.
 *
 * Returns: (transfer full): a size as guint64 → (InfObject → its path in a result) */
GHashTable *
inf_stored_output_list (InfResults *results)
{
  GHashTable *outputs = g_hash_table_new_full (g_int64_hash, g_int64_equal, g_free,
                                               (GDestroyNotify)g_hash_table_unref);
  g_auto (GStrv) names = inf_results_list (results, NULL);

  for (guint i = 0; names && names[i] && i < MAX_RESULTS; i++)
    {
      g_autoptr (InfResultManifest) manifest = inf_results_load (results, names[i], NULL);
      g_autofree char *folder = inf_results_get_path (results, names[i]);

      for (guint k = 0; manifest && k < manifest->outputs->len; k++)
        {
          const InfTreeEntry *file = manifest->outputs->pdata[k];

          if (file->object.size_bytes >= INF_STORED_OUTPUT_MIN_BYTES)
            add_output (outputs, file, folder);
        }
    }
  return outputs;
}

/* If @outputs, from inf_stored_output_list(), has @object, makes the result's file read-only,
 * verifies it, and hard-links it into @store. Blocks.
 *
 * Returns: whether @pins now has @object. If not, the caller should copy it */
gboolean
inf_stored_output_link (GHashTable *outputs, const InfObject *object, InfStore *store,
                        InfStorePins *pins, InfCopy *copy)
{
  GHashTable *paths = g_hash_table_lookup (outputs, &object->size_bytes);
  const char *path = paths ? g_hash_table_lookup (paths, object) : NULL;

  if (!path)
    return FALSE;
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);
  struct stat info;
  InfObject found;

  if (fd < 0 || fstat (fd, &info) != 0 || !S_ISREG (info.st_mode)
      || (info.st_nlink > 1 && (info.st_mode & S_IWUSR))
      || inf_hash_cache_check_ctime (fd) == INF_CTIME_HAS_WRITER
      || fchmod (fd, info.st_mode & 0500) != 0)
    return FALSE;
  inf_copy_expect (copy, object->size_bytes);
  if (!inf_store_add_linked (store, fd, copy, &found.id, &found.size_bytes, NULL))
    return FALSE;
  inf_store_pins_take (pins, &found.id);
  return inf_object_equal (&found, object);
}
