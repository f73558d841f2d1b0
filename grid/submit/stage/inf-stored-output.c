#include "grid/submit/stage/inf-stored-output.h"

#include "common/inf-fd.h"
#include "grid/software/detect/inf-hash-cache.h"

#include <fcntl.h>
#include <sys/stat.h>

/* When an output becomes an input, the store shares the result's file instead of making a third
 * copy. It never shares the file in the user's folder, which the user may edit. */

/* Returns: (transfer full): InfObject → its path in the newest finished result. Blocks. */
GHashTable *
inf_stored_output_list (InfResults *results)
{
  GHashTable *paths = g_hash_table_new_full (inf_object_hash, inf_object_equal, g_free, g_free);
  g_auto (GStrv) names = inf_results_list (results, NULL);

  for (char **name = names; name && *name; name++)
    {
      g_autoptr (InfResultManifest) manifest = inf_results_load (results, *name, NULL);
      g_autofree char *folder = inf_results_get_path (results, *name);

      for (guint i = 0; manifest && i < manifest->outputs->len; i++)
        {
          const InfTreeEntry *file = manifest->outputs->pdata[i];

          if (file->object.size_bytes >= INF_STORED_OUTPUT_MIN_BYTES
              && !g_hash_table_contains (paths, &file->object))
            g_hash_table_insert (paths, g_memdup2 (&file->object, sizeof file->object),
                                 g_build_filename (folder, file->path, NULL));
        }
    }
  return paths;
}

/* Makes a result's file read-only, verifies it, and hard-links it into @store. Blocks.
 *
 * Returns: whether @pins now has @object. If not, the caller should copy it */
gboolean
inf_stored_output_link (const char *path, const InfObject *object, InfStore *store,
                        InfStorePins *pins, InfCopy *copy)
{
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);
  struct stat info;
  InfObject found;

  if (object->size_bytes < INF_STORED_OUTPUT_MIN_BYTES || fd < 0 || fstat (fd, &info) != 0
      || !S_ISREG (info.st_mode) || (info.st_nlink > 1 && (info.st_mode & S_IWUSR))
      || inf_hash_cache_check_ctime (fd) == INF_CTIME_HAS_WRITER
      || fchmod (fd, info.st_mode & 0500) != 0)
    return FALSE;
  inf_copy_expect (copy, object->size_bytes);
  if (!inf_store_add_linked (store, fd, copy, &found.id, &found.size_bytes, NULL))
    return FALSE;
  inf_store_pins_take (pins, &found.id);
  return inf_object_equal (&found, object);
}
