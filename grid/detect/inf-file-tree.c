#include "grid/detect/inf-file-tree.h"

#include "common/inf-symlink.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-tools.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#define MAX_LINKS_FOLLOWED 40

struct _InfFileTree
{
  InfFile root;
  GHashTable *files; /* path -> InfFile, or NULL if there is none */
  GStringChunk *strings;
  GString *scratch;
  GPtrArray *included;
  InfChooser chooser;
  gboolean omits_driver;
};

InfFileTree *
inf_file_tree_new (void)
{
  InfFileTree *self = g_new0 (InfFileTree, 1);

  self->root = (InfFile){ .path = "", .name = "", .mode = S_IFDIR | 0755, .is_public = TRUE };
  self->files = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, g_free);
  self->strings = g_string_chunk_new (256 * 1024);
  self->scratch = g_string_new (NULL);
  self->included = g_ptr_array_new ();
  return self;
}

void
inf_file_tree_free (InfFileTree *self)
{
  g_hash_table_unref (self->files);
  g_string_chunk_free (self->strings);
  g_string_free (self->scratch, TRUE);
  g_ptr_array_unref (self->included);
  g_free (self);
}

/* Makes the files of a GPU's driver absent, because the job gets them from its host. Call this
 * before the first lookup. */
void
inf_file_tree_omit_driver (InfFileTree *self)
{
  self->omits_driver = TRUE;
}

/* Returns: whether the job gets the library or command @name from its host */
gboolean
inf_file_tree_is_omitted (InfFileTree *self, const char *name)
{
  return self->omits_driver && inf_tools_match (INF_TOOL_DRIVER_FILES, name);
}

InfFileVersion
inf_file_version_from_stat (const struct stat *info)
{
  const guint64 ns_per_s = 1000000000;

  return (InfFileVersion){
    .device = info->st_dev,
    .inode = info->st_ino,
    .size_bytes = (guint64)info->st_size,
    .mtime_unix_ns = (gint64)((guint64)info->st_mtime * ns_per_s + (guint64)info->st_mtim.tv_nsec),
    .ctime_unix_ns = (gint64)((guint64)info->st_ctime * ns_per_s + (guint64)info->st_ctim.tv_nsec),
  };
}

static InfFile *
read_file (InfFileTree *self, InfFile *dir, const char *path)
{
  char target[PATH_MAX];
  gssize length = 0;
  struct stat info;

  if (inf_file_tree_is_omitted (self, strrchr (path, '/') + 1) || lstat (path, &info) != 0
      || !(S_ISREG (info.st_mode) || S_ISDIR (info.st_mode) || S_ISLNK (info.st_mode)))
    return NULL;
  if (S_ISLNK (info.st_mode))
    {
      length = readlink (path, target, sizeof target);
      if (length <= 0)
        return NULL;
    }

  InfFile *file = g_new0 (InfFile, 1);
  file->parent = dir;
  file->path = path;
  file->name = path + strlen (dir->path) + 1;
  file->target = length > 0 ? g_string_chunk_insert_len (self->strings, target, length) : NULL;
  file->mode = info.st_mode;
  file->is_public = dir->is_public && (info.st_mode & (S_ISDIR (info.st_mode) ? S_IXOTH : S_IROTH));
  file->is_secret = dir->is_secret || inf_file_is_login_token (path)
                    || inf_tools_match (INF_TOOL_CREDENTIALS, file->name)
                    || (S_ISDIR (info.st_mode) && inf_dir_is_node_state (path));
  file->version = inf_file_version_from_stat (&info);
  return file;
}

static InfFile *
get_child (InfFileTree *self, InfFile *dir, const char *name, gsize length)
{
  GString *path = g_string_assign (self->scratch, dir->path);
  gpointer file;

  g_string_append_len (g_string_append_c (path, '/'), name, (gssize)length);
  if (g_hash_table_lookup_extended (self->files, path->str, NULL, &file))
    return file;
  char *key = g_string_chunk_insert_len (self->strings, path->str, (gssize)path->len);
  file = S_ISDIR (dir->mode) ? read_file (self, dir, key) : NULL;
  g_hash_table_insert (self->files, key, file);
  return file;
}

/* Returns: (transfer none) (nullable): the entry of @dir. Devices, sockets and pipes are ignored */
InfFile *
inf_file_tree_get_child (InfFileTree *self, InfFile *dir, const char *name)
{
  return get_child (self, dir, name, strlen (name));
}

static InfFile *
walk (InfFileTree *self, InfFile *file, const char *path, gboolean follows_last, GPtrArray *steps,
      guint *n_links)
{
  if (!file || *path == '/')
    file = &self->root;
  while (file && *(path += strspn (path, "/")))
    {
      const char *name = path;
      gsize length = strcspn (name, "/");

      path += length;
      if (!S_ISDIR (file->mode))
        return NULL;
      if (length == 2 && name[0] == '.' && name[1] == '.' && file->parent)
        {
          if (steps)
            g_ptr_array_add (steps, file);
          file = file->parent;
        }
      else if (length > 2 || strspn (name, ".") < length)
        file = get_child (self, file, name, length);
      if (!file || !file->target || (!*path && !follows_last))
        continue;
      if (++*n_links > MAX_LINKS_FOLLOWED)
        return NULL;
      if (steps)
        g_ptr_array_add (steps, file);
      file = walk (self, file->parent, file->target, TRUE, steps, n_links);
    }
  return file;
}

/**
 * inf_file_tree_resolve:
 * @dir: (nullable): where a relative @path starts; %NULL for "/"
 * @steps: (nullable) (element-type InfFile): receives what else must exist for @path to work: each
 *   link that is followed, and each directory that is left through ".."
 *
 * Returns: (transfer none) (nullable): the regular file or directory that @path leads to
 */
InfFile *
inf_file_tree_resolve (InfFileTree *self, InfFile *dir, const char *path, GPtrArray *steps)
{
  return walk (self, dir, path, TRUE, steps, &(guint){ 0 });
}

/* Like inf_file_tree_resolve(), but returns a link if the last component of @path is one. */
InfFile *
inf_file_tree_lookup (InfFileTree *self, InfFile *dir, const char *path, GPtrArray *steps)
{
  return walk (self, dir, path, FALSE, steps, &(guint){ 0 });
}

static int
compare_names (gconstpointer a, gconstpointer b)
{
  return strcmp ((*(InfFile *const *)a)->name, (*(InfFile *const *)b)->name);
}

/* Returns: (transfer container) (element-type InfFile): the sorted entries; none if unreadable */
GPtrArray *
inf_file_tree_list (InfFileTree *self, InfFile *dir)
{
  g_autoptr (GDir) stream = g_dir_open (dir->parent ? dir->path : "/", 0, NULL);
  GPtrArray *children = g_ptr_array_new ();

  for (const char *name; stream && (name = g_dir_read_name (stream));)
    {
      InfFile *child = inf_file_tree_get_child (self, dir, name);

      if (child)
        g_ptr_array_add (children, child);
    }
  g_ptr_array_sort (children, compare_names);
  return children;
}

/* Sets the chooser of the files that are included from now on. At first, it is the user. */
void
inf_file_tree_set_chooser (InfFileTree *self, InfChooser chooser)
{
  self->chooser = chooser;
}

/* Selects @file to be sent as a member of @part, unless it already is selected. A directory is
 * selected without its contents. */
void
inf_file_tree_include (InfFileTree *self, InfFile *file, InfSoftwarePart *part)
{
  if (file->part || !file->parent)
    return;
  file->part = part;
  file->chooser = self->chooser;
  if (self->chooser == INF_CHOOSER_USER && g_str_equal (file->name, "os.py"))
    file->parent->is_chosen_python = TRUE;
  g_ptr_array_add (self->included, file);
}

/* Returns: (transfer none) (element-type InfFile): the selected files, in the order of selection */
GPtrArray *
inf_file_tree_get_included (InfFileTree *self)
{
  return self->included;
}

/* Returns: whether @file is @top or lies below it. Either may be %NULL, which gives %FALSE */
gboolean
inf_file_is_inside (const InfFile *file, const InfFile *top)
{
  while (file && file != top)
    file = file->parent;
  return file != NULL;
}

/* Returns: whether @file is at @path or below it */
gboolean
inf_file_is_below_path (const InfFile *file, const char *path)
{
  return inf_path_is_within (file->path, path);
}

/* Returns: whether @file is in one of the kernel's file systems, which each sandbox has itself */
gboolean
inf_file_is_virtual (const InfFile *file)
{
  return inf_file_is_below_path (file, "/proc") || inf_file_is_below_path (file, "/sys")
         || (inf_file_is_below_path (file, "/dev") && !g_str_has_prefix (file->path, "/dev/shm/"));
}
