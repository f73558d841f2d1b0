#include "grid/detect/inf-loader.h"

#include "common/inf-fd.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define CACHE_PATH "/etc/ld.so.cache"
#define CACHE_MAGIC "glibc-ld.so.cache1.1"

/* The layout of /etc/ld.so.cache. Strings are offsets from the start of the header. */
typedef struct __attribute__ ((packed))
{
  char magic[sizeof CACHE_MAGIC - 1];
  guint32 n_entries;
  guint32 unused[6];
} CacheHeader;

typedef struct __attribute__ ((packed))
{
  guint32 flags;
  guint32 name;
  guint32 path;
  guint32 os_version;
  guint64 hwcap;
} CacheEntry;

/* A file that is being loaded. */
typedef struct Object
{
  const struct Object *needed_by;
  const InfExecutable *elf;
  char *origin;
} Object;

struct _InfLoader
{
  InfFileTree *tree;
  InfFile *working_dir;
  char *library_path;
  char **preload;
  char *cache_data;
  GHashTable *cache;    /* a library's name -> GPtrArray of paths */
  GHashTable *elfs;     /* InfFile -> InfExecutable, or NULL for other files */
  GHashTable *expanded; /* each InfFile whose libraries have been listed */
};

/* Returns: (transfer full): a table from a library's name to the #GPtrArray of its paths. It
 *   borrows the strings from @ret_data */
static GHashTable *
read_cache (char **ret_data)
{
  GHashTable *cache
      = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, (GDestroyNotify)g_ptr_array_unref);
  gsize size_bytes;

  if (!g_file_get_contents (CACHE_PATH, ret_data, &size_bytes, NULL))
    return cache;
  /* An older format may come first. */
  char *start = memmem (*ret_data, size_bytes, CACHE_MAGIC, strlen (CACHE_MAGIC));
  if (!start || (size_bytes -= (gsize)(start - *ret_data)) < sizeof (CacheHeader))
    return cache;
  const CacheEntry *entries = (const CacheEntry *)(start + sizeof (CacheHeader));
  gsize n_entries = MIN (((const CacheHeader *)start)->n_entries,
                         (size_bytes - sizeof (CacheHeader)) / sizeof *entries);

  for (gsize i = 0; i < n_entries; i++)
    {
      /* A variant for this machine's processor may not run on a host. */
      if (entries[i].hwcap || entries[i].name >= size_bytes || entries[i].path >= size_bytes)
        continue;
      GPtrArray *paths = g_hash_table_lookup (cache, start + entries[i].name);
      if (!paths)
        g_hash_table_insert (cache, start + entries[i].name, paths = g_ptr_array_new ());
      g_ptr_array_add (paths, start + entries[i].path);
    }
  return cache;
}

/* Returns: (transfer full): the set of the libraries outside the system's folders that the
 *   administrator has registered with ldconfig. It has each by its name and by its real path */
GHashTable *
inf_loader_list_registered (void)
{
  GHashTable *registered = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autofree char *data = NULL;
  g_autoptr (GHashTable) cache = read_cache (&data);
  GHashTableIter iter;
  GPtrArray *paths;

  g_hash_table_iter_init (&iter, cache);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&paths))
    for (guint i = 0; i < paths->len; i++)
      {
        const char *path = paths->pdata[i];

        if (inf_path_is_in_system (path))
          continue;
        g_hash_table_add (registered, g_strdup (path));
        g_hash_table_add (registered, inf_path_resolve (path));
      }
  return registered;
}

/**
 * inf_loader_new:
 * @tree: must outlive the loader
 * @working_dir: (nullable): the job's working directory
 * @library_path: (nullable): the job's `LD_LIBRARY_PATH`
 * @preload: (nullable): the job's `LD_PRELOAD`
 */
InfLoader *
inf_loader_new (InfFileTree *tree, InfFile *working_dir, const char *library_path,
                const char *preload)
{
  InfLoader *self = g_new0 (InfLoader, 1);

  self->tree = tree;
  self->working_dir = working_dir;
  inf_loader_set_library_path (self, library_path);
  self->preload = g_strsplit_set (preload ? preload : "", ": ", -1);
  self->cache = read_cache (&self->cache_data);
  self->elfs = g_hash_table_new_full (NULL, NULL, NULL, (GDestroyNotify)inf_executable_free);
  self->expanded = g_hash_table_new (NULL, NULL);
  return self;
}

void
inf_loader_free (InfLoader *self)
{
  g_free (self->library_path);
  g_strfreev (self->preload);
  g_free (self->cache_data);
  g_hash_table_unref (self->cache);
  g_hash_table_unref (self->elfs);
  g_hash_table_unref (self->expanded);
  g_free (self);
}

/* Replaces the nullable `LD_LIBRARY_PATH` for the following searches. */
void
inf_loader_set_library_path (InfLoader *self, const char *library_path)
{
  g_free (self->library_path);
  self->library_path = library_path ? g_strdelimit (g_strdup (library_path), ";", ':') : NULL;
}

/* Returns: (transfer none) (nullable): as inf_executable_read_links(), for a nullable @file */
const InfExecutable *
inf_loader_read (InfLoader *self, InfFile *file)
{
  gpointer elf = NULL;

  if (!file || !S_ISREG (file->mode) || g_hash_table_lookup_extended (self->elfs, file, NULL, &elf))
    return elf;
  inf_autofd int fd = open (file->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd >= 0)
    elf = inf_executable_read_links (fd);
  g_hash_table_insert (self->elfs, file, elf);
  return elf;
}

/* The loader skips libraries of other architectures. */
static gboolean
is_loadable (InfLoader *self, const Object *object, const char *path)
{
  const InfExecutable *elf
      = inf_loader_read (self, inf_file_tree_resolve (self->tree, self->working_dir, path, NULL));

  return elf && elf->machine == object->elf->machine;
}

static void
expand_origin (GString *path, const Object *object)
{
  if (!strchr (path->str, '$'))
    return;
  g_string_replace (path, "${ORIGIN}", object->origin, 0);
  g_string_replace (path, "$ORIGIN", object->origin, 0);
  g_string_replace (path, "${LIB}", "lib/" INF_MULTIARCH, 0);
  g_string_replace (path, "$LIB", "lib/" INF_MULTIARCH, 0);
}

/* @dirs: (nullable): separated by colons. An empty entry is the working directory */
static char *
search_dirs (InfLoader *self, const Object *object, const char *dirs, const char *name)
{
  if (!dirs || !*dirs)
    return NULL;
  for (g_autoptr (GString) path = g_string_new (NULL);; dirs++)
    {
      gsize length = strcspn (dirs, ":");

      g_string_append_len (g_string_truncate (path, 0), dirs, (gssize)length);
      expand_origin (path, object);
      g_string_append (path, length > 0 ? "/" : "./");
      g_string_append (path, name);
      if (is_loadable (self, object, path->str))
        return g_strdup (path->str);
      if (!*(dirs += length))
        return NULL;
    }
}

static char *
search (InfLoader *self, const Object *object, const char *name)
{
  const Object *program = object;
  char *path = NULL;

  if (strchr (name, '/'))
    {
      g_autoptr (GString) expanded = g_string_new (name);

      expand_origin (expanded, object);
      return is_loadable (self, object, expanded->str) ? g_strdup (expanded->str) : NULL;
    }
  /* RPATH is inherited from the objects that caused this one to be loaded; RUNPATH is not. */
  for (const Object *each = object; each; program = each, each = each->needed_by)
    if (!path && !object->elf->runpath && !each->elf->runpath)
      path = search_dirs (self, each, each->elf->rpath, name);
  if (path)
    return path;
  path = search_dirs (self, program, self->library_path, name);
  if (path)
    return path;
  path = search_dirs (self, object, object->elf->runpath, name);
  if (path)
    return path;

  GPtrArray *cached = g_hash_table_lookup (self->cache, name);
  for (guint i = 0; cached && i < cached->len; i++)
    if (is_loadable (self, object, cached->pdata[i]))
      return g_strdup (cached->pdata[i]);
  return search_dirs (
      self, object,
      "/lib/" INF_MULTIARCH ":/usr/lib/" INF_MULTIARCH ":/lib64:/usr/lib64:/lib:/usr/lib", name);
}

/* Returns: (transfer full) (nullable): the file that dlopen() in the nullable @program would load
 */
char *
inf_loader_find_library (InfLoader *self, InfFile *program, const char *name)
{
  const InfExecutable *elf = inf_loader_read (self, program);
  g_autofree char *origin = elf ? g_path_get_dirname (program->path) : NULL;

  return elf ? search (self, &(Object){ NULL, elf, origin }, name) : NULL;
}

static void
object_free (gpointer data)
{
  g_free (((Object *)data)->origin);
  g_free (data);
}

static void
add_object (InfLoader *self, GPtrArray *objects, const Object *needed_by, InfFile *file,
            const char *path, gboolean is_complete)
{
  const InfExecutable *elf = inf_loader_read (self, file);

  if (!elf || (g_hash_table_contains (self->expanded, file) && !is_complete))
    return;
  g_hash_table_add (self->expanded, file);
  Object *object = g_new (Object, 1);
  /* For a program, $ORIGIN is its real directory. For a library, it is where it was found. */
  *object = (Object){ needed_by, elf,
                      g_path_get_dirname (!needed_by && elf->interpreter ? file->path : path) };
  g_ptr_array_add (objects, object);
}

/**
 * inf_loader_list_libraries:
 * @path: the path by which the job loads @file
 * @is_complete: whether to examine files again that an earlier call has examined
 * @missing: (nullable) (element-type filename): receives the names that were not found
 *
 * Returns: (transfer full) (element-type filename): the dynamic loader and the libraries that @file
 *   needs, directly or indirectly, by the paths at which the loader finds them
 */
GPtrArray *
inf_loader_list_libraries (InfLoader *self, InfFile *file, const char *path, gboolean is_complete,
                           GPtrArray *missing)
{
  GPtrArray *paths = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GPtrArray) objects = g_ptr_array_new_with_free_func (object_free);
  g_autoptr (GHashTable) loaded = g_hash_table_new (g_str_hash, g_str_equal);

  add_object (self, objects, NULL, file, path, is_complete);
  /* Breadth first, as the loader does: the first library of each name is used for all objects. */
  for (guint i = 0; i < objects->len; i++)
    {
      const Object *object = objects->pdata[i];
      g_autoptr (GPtrArray) names = g_ptr_array_new ();

      if (i == 0 && object->elf->interpreter)
        {
          g_ptr_array_add (names, object->elf->interpreter);
          for (char **name = self->preload; *name; name++)
            g_ptr_array_add (names, *name);
        }
      g_ptr_array_extend (names, object->elf->needed, NULL, NULL);
      for (guint j = 0; j < names->len; j++)
        {
          char *name = names->pdata[j], *found;

          if (!*name || !g_hash_table_add (loaded, name))
            continue;
          found = search (self, object, name);
          if (found)
            {
              g_ptr_array_add (paths, found);
              add_object (self, objects, object,
                          inf_file_tree_resolve (self->tree, self->working_dir, found, NULL), found,
                          is_complete);
            }
          else if (missing && !inf_file_tree_is_omitted (self->tree, name))
            g_ptr_array_add (missing, g_strdup (name));
        }
    }
  return paths;
}
