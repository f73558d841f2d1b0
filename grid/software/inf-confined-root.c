#include "grid/software/inf-confined-root.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"

#include <string.h>
#include <sys/mman.h>

/* Bubblewrap accepts 9,000 arguments. */
#define MAX_ENTRIES 2000

/* If a path is added twice, the later of these kinds wins. */
typedef enum
{
  ENTRY_DIR,
  ENTRY_HIDDEN_DIR,
  ENTRY_HIDDEN_FILE,
  ENTRY_LINK,
  ENTRY_MOUNT,
  ENTRY_FILE,
} EntryKind;

typedef struct
{
  EntryKind kind;
  char *text; /* a link's target or a file's content; otherwise NULL */
} Entry;

struct _InfConfinedRoot
{
  GTree *entries; /* path -> Entry. A directory sorts before its contents */
};

/* The rest of /usr can have the user's files, as in /usr/src/app and /usr/local/etc. */
static const char *const system_paths[] = {
  "/usr/bin", "/usr/sbin", "/usr/lib", "/usr/lib32", "/usr/lib64",        "/bin",
  "/sbin",    "/lib",      "/lib32",   "/lib64",     "/etc/alternatives", "/etc/ld.so.cache",
};

static void
entry_free (gpointer data)
{
  Entry *entry = data;

  g_free (entry->text);
  g_free (entry);
}

static int
compare_paths (gconstpointer a, gconstpointer b, gpointer user_data)
{
  return strcmp (a, b);
}

/* Returns: whether the root has changed */
static gboolean
add_entry (InfConfinedRoot *self, const char *path, EntryKind kind, const char *text)
{
  const Entry *old = g_tree_lookup (self->entries, path);

  if (old && old->kind >= kind)
    return FALSE;
  Entry *entry = g_new (Entry, 1);
  *entry = (Entry){ kind, g_strdup (text) };
  g_tree_insert (self->entries, g_strdup (path), entry);
  return TRUE;
}

/* Returns: (transfer full): a root with only the system's programs and libraries */
InfConfinedRoot *
inf_confined_root_new (void)
{
  InfConfinedRoot *self = g_new (InfConfinedRoot, 1);

  self->entries = g_tree_new_full (compare_paths, NULL, g_free, entry_free);
  for (guint i = 0; i < G_N_ELEMENTS (system_paths); i++)
    {
      g_autofree char *target = g_file_read_link (system_paths[i], NULL);

      if (target && g_str_has_prefix (target + (*target == '/'), "usr/"))
        inf_confined_root_add_link (self, system_paths[i], target);
      else if (g_file_test (system_paths[i], G_FILE_TEST_EXISTS))
        inf_confined_root_mount (self, system_paths[i]);
    }
  return self;
}

void
inf_confined_root_free (InfConfinedRoot *self)
{
  g_tree_unref (self->entries);
  g_free (self);
}

/* Returns: whether this machine's own file is at @path already, because of a mounted parent */
static gboolean
is_below_mount (const InfConfinedRoot *self, const char *path)
{
  g_autofree char *parent = g_strdup (path);

  for (char *slash; (slash = strrchr (parent, '/'));)
    {
      *slash = '\0';
      const Entry *entry = g_tree_lookup (self->entries, parent);
      if (entry && entry->kind != ENTRY_DIR)
        return entry->kind == ENTRY_MOUNT;
    }
  return FALSE;
}

/* Adds this machine's file or directory tree. Returns: whether it was not visible before */
gboolean
inf_confined_root_mount (InfConfinedRoot *self, const char *path)
{
  const Entry *old = g_tree_lookup (self->entries, path);
  gboolean is_hidden = old && (old->kind == ENTRY_HIDDEN_DIR || old->kind == ENTRY_HIDDEN_FILE);

  if (is_below_mount (self, path) && !is_hidden)
    return FALSE;
  return add_entry (self, path, ENTRY_MOUNT, NULL);
}

/* Makes a file in a mounted tree unreadable, or a directory empty, unless it is mounted itself. */
void
inf_confined_root_hide (InfConfinedRoot *self, const char *path, gboolean is_dir)
{
  add_entry (self, path, is_dir ? ENTRY_HIDDEN_DIR : ENTRY_HIDDEN_FILE, NULL);
}

/* Adds a directory of this machine without its contents. */
void
inf_confined_root_add_dir (InfConfinedRoot *self, const char *path)
{
  add_entry (self, path, ENTRY_DIR, NULL);
}

/* Adds a symbolic link of this machine without the file that it leads to. */
void
inf_confined_root_add_link (InfConfinedRoot *self, const char *path, const char *target)
{
  add_entry (self, path, ENTRY_LINK, target);
}

/* Adds a regular file of this machine with another content. */
void
inf_confined_root_add_file (InfConfinedRoot *self, const char *path, const char *text)
{
  add_entry (self, path, ENTRY_FILE, text);
}

static gboolean
pass_text (GSubprocessLauncher *launcher, const char *text, int child_fd, GError **error)
{
  inf_autofd int fd = memfd_create ("file", MFD_CLOEXEC);

  if (!inf_fd_pwrite_all (fd, text, strlen (text), 0))
    {
      inf_error_set_from_errno (error, INF_ERROR_FAILED, "cannot copy a file");
      return FALSE;
    }
  g_subprocess_launcher_take_fd (launcher, g_steal_fd (&fd), child_fd);
  return TRUE;
}

/**
 * inf_confined_root_list_options:
 * @options: receives the options of bubblewrap that build the root
 * @launcher: receives the descriptors that they refer to, with numbers from @first_fd
 * @error: %INF_ERROR_TOO_LARGE; %INF_ERROR_FAILED
 */
gboolean
inf_confined_root_list_options (const InfConfinedRoot *self, GStrvBuilder *options,
                                GSubprocessLauncher *launcher, int first_fd, GError **error)
{
  g_autoptr (GPtrArray) empty_dirs = g_ptr_array_new ();
  int next_fd = first_fd;

  if (g_tree_nnodes (self->entries) > MAX_ENTRIES)
    return inf_error_set (error, INF_ERROR_TOO_LARGE,
                          "too many of its files must be hidden or copied");
  for (GTreeNode *node = g_tree_node_first (self->entries); node; node = g_tree_node_next (node))
    {
      const char *path = g_tree_node_key (node);
      const Entry *entry = g_tree_node_value (node);
      gboolean exists = is_below_mount (self, path);

      if (entry->kind == ENTRY_MOUNT && !exists)
        g_strv_builder_add_many (options, "--ro-bind", path, path, NULL);
      else if (entry->kind == ENTRY_LINK && !exists)
        g_strv_builder_add_many (options, "--symlink", entry->text, path, NULL);
      else if (entry->kind == ENTRY_HIDDEN_FILE && exists)
        g_strv_builder_add_many (options, "--ro-bind", "/dev/null", path, NULL);
      else if (entry->kind == ENTRY_HIDDEN_DIR && exists)
        {
          g_strv_builder_add_many (options, "--tmpfs", path, NULL);
          g_ptr_array_add (empty_dirs, (char *)path);
        }
      else if ((entry->kind == ENTRY_DIR || entry->kind == ENTRY_HIDDEN_DIR) && !exists)
        g_strv_builder_add_many (options, "--dir", path, NULL);
      else if (entry->kind == ENTRY_FILE)
        {
          g_autofree char *fd = g_strdup_printf ("%d", next_fd);

          if (!pass_text (launcher, entry->text, next_fd, error))
            return FALSE;
          g_strv_builder_add_many (options, exists ? "--ro-bind-data" : "--file", fd, path, NULL);
          next_fd++;
        }
    }
  for (guint i = 0; i < empty_dirs->len; i++)
    g_strv_builder_add_many (options, "--remount-ro", empty_dirs->pdata[i], NULL);
  return TRUE;
}
