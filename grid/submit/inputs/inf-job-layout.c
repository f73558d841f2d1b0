#include "grid/submit/inputs/inf-job-layout.h"

#include "common/inf-symlink.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <string.h>

struct _InfJobLayout
{
  const InfManifest *manifest; /* NULL if the job uses the hosts' software */
  GHashTable *mount_points;    /* the strings belong to the manifest */
  GHashTable *shared;
  GHashTable *links; /* a link in the job folder → its absolute destination */
};

typedef enum
{
  LAYER_ROOT,
  LAYER_SHARED,
  LAYER_MOUNT_POINT,
} Layer;

/**
 * inf_job_layout_new:
 * @manifest: (nullable) (transfer none): the job's software; it must outlive the layout
 */
InfJobLayout *
inf_job_layout_new (const InfManifest *manifest)
{
  InfJobLayout *layout = g_new0 (InfJobLayout, 1);

  layout->manifest = manifest;
  layout->mount_points = g_hash_table_new (g_str_hash, g_str_equal);
  layout->shared = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  layout->links = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  for (guint i = 0; manifest && i < manifest->mount_points->len; i++)
    g_hash_table_add (layout->mount_points, manifest->mount_points->pdata[i]);
  return layout;
}

void
inf_job_layout_free (InfJobLayout *layout)
{
  g_hash_table_unref (layout->mount_points);
  g_hash_table_unref (layout->shared);
  g_hash_table_unref (layout->links);
  g_free (layout);
}

/* Returns: the layer that is visible at @path, which is the one mounted nearest to it */
static Layer
find_layer (const InfJobLayout *layout, const char *path)
{
  g_autofree char *above = g_strdup (path);

  for (; *above; *strrchr (above, '/') = '\0')
    if (g_hash_table_contains (layout->mount_points, above))
      return LAYER_MOUNT_POINT;
    else if (g_hash_table_contains (layout->shared, above))
      return LAYER_SHARED;
  return LAYER_ROOT;
}

gboolean
inf_job_layout_is_mount_point (const InfJobLayout *layout, const char *path)
{
  return g_hash_table_contains (layout->mount_points, path);
}

/* Returns: whether the job sees its writable folder at @path */
gboolean
inf_job_layout_is_shared (const InfJobLayout *layout, const char *path)
{
  return find_layer (layout, path) == LAYER_SHARED;
}

/* Returns: (nullable): the software's entry at @path, unless the job folder hides it */
const InfTreeEntry *
inf_job_layout_find_software (const InfJobLayout *layout, const char *path)
{
  const InfTreeEntry *entry
      = layout->manifest ? inf_tree_lookup (layout->manifest->entries, path) : NULL;

  return entry && !inf_job_layout_is_shared (layout, path) ? entry : NULL;
}

/* Returns: whether @path is part of a prefix or is a loose file of the software */
gboolean
inf_job_layout_is_mounted_software (const InfJobLayout *layout, const char *path)
{
  return find_layer (layout, path) == LAYER_MOUNT_POINT
         && inf_tree_lookup (layout->manifest->entries, path);
}

/**
 * inf_job_layout_set_link:
 * @destination: (nullable): an absolute path, or %NULL if @path is no longer a link
 */
void
inf_job_layout_set_link (InfJobLayout *layout, const char *path, const char *destination)
{
  if (destination)
    g_hash_table_insert (layout->links, g_strdup (path), g_strdup (destination));
  else
    g_hash_table_remove (layout->links, path);
}

static const char *
read_link (const char *path, gboolean is_parent, gpointer user_data)
{
  const InfJobLayout *layout = user_data;
  const InfTreeEntry *entry = inf_job_layout_find_software (layout, path);

  return entry ? entry->target : g_hash_table_lookup (layout->links, path);
}

/**
 * inf_job_layout_resolve:
 *
 * Follows the symbolic links of the software and of the job folder. The file need not exist.
 *
 * Returns: (transfer full): the canonical path that the job reaches through @path
 */
char *
inf_job_layout_resolve (const InfJobLayout *layout, const char *path)
{
  return inf_symlink_resolve (path, read_link, (gpointer)layout, NULL);
}

/* Makes the job folder visible at @path, if it isn't already. */
void
inf_job_layout_share (InfJobLayout *layout, const char *path)
{
  if (!inf_job_layout_is_shared (layout, path))
    g_hash_table_add (layout->shared, g_strdup (path));
  /* If a prefix is at the same path, the sandbox mounts each of its entries instead. */
  if (!g_hash_table_remove (layout->mount_points, path))
    return;
  for (guint i = 0; i < layout->manifest->entries->len; i++)
    {
      const char *entry = inf_tree_get (layout->manifest->entries, i)->path;
      const char *below = inf_path_get_below (entry, path);

      if (below && *below && !strchr (below, '/'))
        g_hash_table_add (layout->mount_points, (char *)entry);
    }
}

static gboolean
would_hide_software (const InfJobLayout *layout, const char *dir)
{
  if (!inf_job_folder_can_cover (dir) || inf_path_get_below (dir, "/usr"))
    return TRUE;
  if (!inf_job_layout_find_software (layout, dir))
    return FALSE;
  if (find_layer (layout, dir) == LAYER_MOUNT_POINT)
    return TRUE;
  /* The manifest also lists the parents of its mount points, which stay visible. */
  for (guint i = 0; i < layout->manifest->mount_points->len; i++)
    if (inf_path_get_below (layout->manifest->mount_points->pdata[i], dir))
      return FALSE;
  return TRUE;
}

/**
 * inf_job_layout_share_parent:
 *
 * Shares the directory that contains @path, unless that would hide software. The job can then
 * replace the file or write others next to it, and many files need only one mount.
 *
 * Returns: whether @path is now in a shared directory
 */
gboolean
inf_job_layout_share_parent (InfJobLayout *layout, const char *path)
{
  g_autofree char *parent = g_path_get_dirname (path);

  /* The checks below are too slow to repeat for each file of an array. */
  if (inf_job_layout_is_shared (layout, parent))
    return TRUE;
  /* Sharing /tmp would make every temporary file an output. */
  if (!g_str_equal (parent, "/tmp") && !would_hide_software (layout, parent))
    inf_job_layout_share (layout, parent);
  return inf_job_layout_is_shared (layout, parent);
}

/* Shares /scratch, or the directory that the software's link there leads to. Software with a mount
 * point stays visible in it. An image's files would not, so they take precedence. */
void
inf_job_layout_share_scratch (InfJobLayout *layout, const char *working_dir)
{
  g_autofree char *dir = inf_job_layout_resolve (layout, INF_JOB_FOLDER_SCRATCH);

  if (g_str_equal (dir, "/tmp") || !inf_job_folder_can_cover (dir))
    return;
  for (guint i = 0; layout->manifest && i < layout->manifest->entries->len; i++)
    {
      const InfTreeEntry *entry = layout->manifest->entries->pdata[i];

      if (entry->object.size_bytes > 0 && inf_path_is_within (entry->path, dir)
          && find_layer (layout, entry->path) == LAYER_ROOT)
        return;
    }
  /* The working directory keeps its path in the job folder, even below an image's link. */
  inf_job_layout_share (layout, inf_path_is_within (working_dir, INF_JOB_FOLDER_SCRATCH)
                                    ? INF_JOB_FOLDER_SCRATCH
                                    : dir);
}

/**
 * inf_job_layout_list_shared:
 *
 * Leaves out the paths that another shared path covers, because rename() fails between two mounts.
 *
 * Returns: (transfer full): the shared paths, sorted
 */
char **
inf_job_layout_list_shared (const InfJobLayout *layout)
{
  g_autoptr (GList) paths
      = g_list_sort (g_hash_table_get_keys (layout->shared), (GCompareFunc)strcmp);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  for (GList *path = paths; path; path = path->next)
    {
      g_autofree char *parent = g_path_get_dirname (path->data);

      if (!inf_job_layout_is_shared (layout, parent))
        g_strv_builder_add (builder, path->data);
    }
  return g_strv_builder_end (builder);
}
