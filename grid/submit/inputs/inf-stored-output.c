#include "grid/submit/inputs/inf-stored-output.h"

#include "common/inf-fd.h"
#include "grid/detect/inf-hash-cache.h"

#include <fcntl.h>
#include <sys/stat.h>

/* When an output becomes an input, the store shares the result's file instead of making a third
 * copy. It never shares the file in the user's folder, which the user may edit. */

/* Outputs usually become inputs soon, and each result costs a submission the time to read it. */
#define MAX_RESULTS 8

/* Opens the newest results. Blocks.
 *
 * Returns: (transfer full) (element-type InfResultIndex) */
GPtrArray *
inf_stored_output_list (InfResults *results)
{
  GPtrArray *outputs = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_result_index_free);
  g_auto (GStrv) names = inf_results_list (results, NULL);

  for (guint i = 0; names && names[i] && i < MAX_RESULTS; i++)
    {
      InfResultIndex *index = inf_result_index_open (results, names[i], NULL);

      if (index)
        g_ptr_array_add (outputs, index);
    }
  return outputs;
}

/* Returns whether @outputs, from inf_stored_output_list(), has a large file of this size. */
gboolean
inf_stored_output_has_size (GPtrArray *outputs, guint64 size_bytes)
{
  for (guint i = 0; i < outputs->len; i++)
    if (inf_result_index_has_size (outputs->pdata[i], size_bytes))
      return TRUE;
  return FALSE;
}

/* If @outputs, from inf_stored_output_list(), has @object, makes the result's file read-only,
 * verifies it, and hard-links it into @store. Blocks.
 *
 * Returns: whether @pins now has @object. If not, the caller should copy it */
gboolean
inf_stored_output_link (GPtrArray *outputs, const InfObject *object, InfStore *store,
                        InfStorePins *pins, InfCopy *copy)
{
  g_autofree char *path = NULL;

  for (guint i = 0; !path && i < outputs->len; i++)
    path = inf_result_index_find_content (outputs->pdata[i], object);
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
