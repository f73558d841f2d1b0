#include "grid/detect/inf-image-binds.h"

#include "common/inf-hint.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <string.h>

/* What an image has at a path, or below it. */
typedef struct
{
  bool has_files;
  bool has_programs;
} Content;

static Content
examine (const InfManifest *image, const char *path)
{
  Content content = { false };

  for (guint i = 0; i < image->entries->len; i++)
    {
      const InfTreeEntry *entry = inf_tree_get (image->entries, i);

      if (entry->kind == INF_ENTRY_DIRECTORY || !inf_path_is_within (entry->path, path))
        continue;
      content.has_files = true;
      content.has_programs |= entry->kind == INF_ENTRY_FILE && inf_tree_entry_is_executable (entry);
    }
  return content;
}

/* Returns: whether the image has only folders on the way to @path */
static bool
is_reachable (const InfManifest *image, const char *path)
{
  g_autofree char *above = g_path_get_dirname (path);

  for (; *above; *strrchr (above, '/') = '\0')
    {
      const InfTreeEntry *entry = inf_tree_lookup (image->entries, above);

      if (entry)
        return entry->kind == INF_ENTRY_DIRECTORY;
    }
  return true;
}

static void
check_renaming (const InfManifest *image, const InfContainerUse *use, const char *path,
                InfScriptProblems *problems)
{
  const InfContainerBind *bind = g_hash_table_lookup (use->binds, path);
  g_autofree char *parent = g_path_get_dirname (path);

  if (!inf_manifest_path_is_valid (path) || !is_reachable (image, path)
      || inf_container_use_renames (use, parent))
    inf_script_problems_add (problems,
                             "cannot bind a path to '%s', which lies below a link or another "
                             "bind" INF_HINT "choose another path inside the image",
                             path);
  else if (bind->n_calls < use->n_calls && examine (image, path).has_files)
    inf_script_problems_add (problems,
                             "only some calls bind '%s', but that would hide the image's files "
                             "from all" INF_HINT "give every call the same binds",
                             path);
}

/* Adds the binds that the job cannot have to @problems. */
void
inf_image_binds_check (const InfManifest *image, const InfContainerUse *use,
                       InfScriptProblems *problems)
{
  GHashTableIter iter;
  gpointer path;

  g_hash_table_iter_init (&iter, use->binds);
  while (g_hash_table_iter_next (&iter, &path, NULL))
    if (inf_container_use_renames (use, path))
      check_renaming (image, use, path, problems);
    /* No job gets such a folder as an input, so it would run the image's programs instead. */
    else if ((inf_path_is_in_system (path) || !inf_job_folder_can_cover (path))
             && g_file_test (path, G_FILE_TEST_EXISTS) && examine (image, path).has_programs)
      inf_script_problems_add (problems,
                               "the bind '%s' would replace programs of the image by this "
                               "machine's, which a job cannot do" INF_HINT
                               "bind only the folders of your own that the job needs",
                               (char *)path);
}

/* @manifest: has nothing at the paths that @use renames */
void
inf_image_binds_add_links (InfManifest *manifest, const InfContainerUse *use)
{
  GHashTableIter iter;
  gpointer path, value;

  g_hash_table_iter_init (&iter, use->binds);
  while (g_hash_table_iter_next (&iter, &path, &value))
    {
      const InfContainerBind *bind = value;

      if (g_str_equal (bind->source, path))
        continue;
      inf_manifest_add (manifest, &(InfTreeEntry){ path, bind->source, INF_ENTRY_LINK });
      inf_manifest_add_mount_point (manifest, path);
    }
}
