#include "grid/cache/inf-host-usr.h"

#include "common/inf-fd.h"
#include "grid/cache/inf-content-file.h"
#include "grid/software/inf-module-dirs.h"

#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#define MAX_REMEMBERED_HASHES 50000

struct _InfHostUsr
{
  char *dir;
  char *release;
  GMutex lock;
  GHashTable *hashes; /* a file's identity as text → its SHA-256; guarded by the lock */
};

/* The result of comparing one entry of a manifest with the host. */
typedef enum
{
  MATCH_OUTSIDE_USR,
  MATCH_SAME,
  MATCH_DIFFERENT,
  MATCH_HIDDEN,  /* in a module directory that the sandbox replaces */
  MATCH_PRIVATE, /* a directory that the host has, but not for everyone */
} Match;

InfHostUsr *
inf_host_usr_new (const char *dir, const char *release)
{
  InfHostUsr *usr = g_new0 (InfHostUsr, 1);

  usr->dir = g_strdup (dir);
  usr->release = g_strdup (release);
  g_mutex_init (&usr->lock);
  usr->hashes = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  return usr;
}

void
inf_host_usr_free (InfHostUsr *usr)
{
  g_free (usr->dir);
  g_free (usr->release);
  g_mutex_clear (&usr->lock);
  g_hash_table_unref (usr->hashes);
  g_free (usr);
}

static gboolean
is_public_dir (const struct stat *info)
{
  return S_ISDIR (info->st_mode) && (info->st_mode & S_IXOTH);
}

static gboolean
could_be_copy (const struct stat *info, const InfTreeEntry *entry)
{
  return S_ISREG (info->st_mode) && (info->st_mode & S_IROTH)
         && (guint64)info->st_size == entry->object.size_bytes;
}

/* Returns: (nullable): the part of @path below /usr. On a merged system, /bin and /lib are there
 * too. */
static const char *
get_relative_path (const char *path)
{
  if (g_str_has_prefix (path, "/usr/"))
    return path + strlen ("/usr/");
  if (g_str_has_prefix (path, "/bin/") || g_str_has_prefix (path, "/sbin/")
      || g_str_has_prefix (path, "/lib/") || g_str_has_prefix (path, "/lib64/"))
    return path + 1;
  return NULL;
}

/**
 * inf_host_usr_open:
 * @entry: a file
 *
 * Returns: (transfer full): a descriptor for the public file with the path and size of @entry, or
 *   -1. Its content is not verified
 */
int
inf_host_usr_open (InfHostUsr *usr, const InfTreeEntry *entry)
{
  const char *relative = get_relative_path (entry->path);
  struct stat info;

  if (!relative)
    return -1;
  g_auto (GStrv) names = g_strsplit (relative, "/", -1);
  int fd = open (usr->dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
  for (char **name = names; *name && fd >= 0; name++)
    {
      int dir_fd = fd;
      gboolean is_public = fstatat (dir_fd, *name, &info, AT_SYMLINK_NOFOLLOW) == 0
                           && (name[1] ? is_public_dir (&info) : could_be_copy (&info, entry));

      fd = is_public ? openat (dir_fd, *name,
                               (name[1] ? O_PATH : O_RDONLY | O_NONBLOCK) | O_NOFOLLOW | O_CLOEXEC)
                     : -1;
      close (dir_fd);
    }
  return fd;
}

static gboolean
has_same_hash (InfHostUsr *usr, const InfTreeEntry *entry, const struct stat *info, InfCopy *copy)
{
  g_autofree char *identity
      = g_strdup_printf ("%ju %ju %jd %jd.%ld", (uintmax_t)info->st_dev, (uintmax_t)info->st_ino,
                         (intmax_t)info->st_size, (intmax_t)info->st_ctime, info->st_ctim.tv_nsec);
  guint8 sha256[INF_SHA256_SIZE_BYTES];

  g_mutex_lock (&usr->lock);
  const guint8 *known = g_hash_table_lookup (usr->hashes, identity);
  if (known)
    memcpy (sha256, known, sizeof sha256);
  g_mutex_unlock (&usr->lock);
  if (!known)
    {
      inf_autofd int fd = inf_host_usr_open (usr, entry);

      if (fd < 0
          || !inf_content_file_copy (inf_content_file_read_fd, GINT_TO_POINTER (fd), -1,
                                     entry->object.size_bytes, sha256, copy, NULL))
        return FALSE;
      g_mutex_lock (&usr->lock);
      if (g_hash_table_size (usr->hashes) >= MAX_REMEMBERED_HASHES)
        g_hash_table_remove_all (usr->hashes);
      g_hash_table_insert (usr->hashes, g_steal_pointer (&identity),
                           g_memdup2 (sha256, sizeof sha256));
      g_mutex_unlock (&usr->lock);
    }
  return memcmp (sha256, entry->object.id.bytes, sizeof sha256) == 0;
}

/* Compares an entry whose parents are all public directories on the host. */
static Match
compare_entry (InfHostUsr *usr, int usr_fd, const InfTreeEntry *entry, InfCopy *copy)
{
  const char *relative = get_relative_path (entry->path);
  char target[PATH_MAX];
  struct stat info;

  if (entry->kind == INF_ENTRY_LINK)
    {
      gssize length = readlinkat (usr_fd, relative, target, sizeof target);

      return length == (gssize)strlen (entry->target)
                     && memcmp (target, entry->target, (gsize)length) == 0
                 ? MATCH_SAME
                 : MATCH_DIFFERENT;
    }
  if (fstatat (usr_fd, relative, &info, AT_SYMLINK_NOFOLLOW) != 0)
    return MATCH_DIFFERENT;
  if (entry->kind == INF_ENTRY_DIRECTORY)
    {
      if (!S_ISDIR (info.st_mode))
        return MATCH_DIFFERENT;
      if (!is_public_dir (&info) || !(info.st_mode & S_IROTH))
        return MATCH_PRIVATE;
      return inf_path_is_in_module_dir (entry->path) ? MATCH_HIDDEN : MATCH_SAME;
    }
  gboolean is_executable = (info.st_mode & S_IXOTH) != 0;
  if (!could_be_copy (&info, entry) || is_executable != inf_tree_entry_is_executable (entry))
    return MATCH_DIFFERENT;
  /* dpkg preserves modification times, so they identify a version as in rsync's quick check.
   * OSTree and Nix give all files the time 0 or 1 instead. */
  if (info.st_mtime == entry->mtime_unix_ns / INF_NS_PER_S && info.st_mtime > 1)
    return MATCH_SAME;
  return has_same_hash (usr, entry, &info, copy) ? MATCH_SAME : MATCH_DIFFERENT;
}

/* Returns: the index of the directory that contains entry @index, which is not at the top level.
 * @guess is tried first. */
static guint
find_parent (const InfManifest *manifest, guint index, guint guess)
{
  InfTreeEntry **entries = (InfTreeEntry **)manifest->entries->pdata;
  const char *path = entries[index]->path;
  gsize length = (gsize)(strrchr (path, '/') - path);

  if (strncmp (entries[guess]->path, path, length) == 0 && !entries[guess]->path[length])
    return guess;
  g_autofree char *parent = g_strndup (path, length);
  return inf_tree_search (manifest->entries, parent);
}

/* Fills in @plan for a layer. Returns: whether a layer is possible, given overlayfs. */
static gboolean
plan_layer (InfHostUsr *usr, int usr_fd, const InfManifest *manifest, InfTreePlan *plan,
            InfCopy *copy)
{
  InfTreeEntry **entries = (InfTreeEntry **)manifest->entries->pdata;
  const InfTreeEntry *top = inf_tree_lookup (manifest->entries, "/usr");
  g_autofree guint8 *matches = g_new0 (guint8, manifest->entries->len);
  g_autofree guint *parents = g_new0 (guint, manifest->entries->len);

  if (!top)
    return TRUE;
  if (top->kind != INF_ENTRY_DIRECTORY)
    return FALSE;
  for (guint i = inf_tree_search (manifest->entries, "/usr") + 1; i < manifest->entries->len; i++)
    {
      if (!g_str_has_prefix (entries[i]->path, "/usr/"))
        continue;
      parents[i] = find_parent (manifest, i, parents[i - 1]);
      /* In an overlay, a directory that replaces a link or a file hides whatever that led to. */
      Match parent = matches[parents[i]];
      matches[i] = parent == MATCH_DIFFERENT || parent == MATCH_HIDDEN
                       ? parent
                       : compare_entry (usr, usr_fd, entries[i], copy);
      /* An overlay would either expose that directory or fail to search it. */
      if (matches[i] == MATCH_PRIVATE)
        return FALSE;
      plan->is_included[i] = matches[i] != MATCH_SAME;
      plan->overlays_usr |= matches[i] == MATCH_DIFFERENT;
    }
  for (guint i = manifest->entries->len; i-- > 0;)
    if (matches[i] != MATCH_OUTSIDE_USR && plan->is_included[i])
      plan->is_included[parents[i]] = TRUE;
  return TRUE;
}

/**
 * inf_host_usr_plan:
 * @ret_plan: (out): the caller frees its @is_included
 * @error: #INF_ERROR_CANCELLED
 *
 * Decides which entries of @manifest this host needs a copy of. A layer that changes nothing in
 * /usr is possible even without overlayfs.
 */
gboolean
inf_host_usr_plan (InfHostUsr *usr, const InfManifest *manifest, gboolean can_overlay,
                   InfTreePlan *ret_plan, InfCopy *copy, GError **error)
{
  guint n_entries = manifest->entries->len;
  InfTreePlan plan = { .is_included = memset (g_malloc (n_entries + 1), TRUE, n_entries) };
  struct utsname system;

  if (*manifest->release && g_str_equal (manifest->release, usr->release) && uname (&system) == 0
      && g_str_equal (manifest->arch, system.machine))
    {
      inf_autofd int usr_fd = open (usr->dir, O_PATH | O_DIRECTORY | O_CLOEXEC);

      plan.is_layer = usr_fd >= 0 && plan_layer (usr, usr_fd, manifest, &plan, copy)
                      && (can_overlay || !plan.overlays_usr);
    }
  if (!inf_copy_advance (copy, 0, error))
    {
      g_free (plan.is_included);
      return FALSE;
    }
  if (!plan.is_layer)
    plan = (InfTreePlan){ .is_included = memset (plan.is_included, TRUE, n_entries) };
  *ret_plan = plan;
  return TRUE;
}
