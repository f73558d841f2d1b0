#include "common/inf-tree-writer.h"

#include "common/inf-disabled-link.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-sanitize.h"
#include "common/inf-sparse.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#define DIRECTORY_FLAGS (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
#define MAX_SHOWN_PATH_BYTES 1024

/* Returns: whether @path is relative, and has no empty, "." or ".." component */
static gboolean
is_plain (const char *path)
{
  g_autofree char *framed = g_strconcat ("/", path, "/", NULL);

  return !strstr (framed, "//") && !strstr (framed, "/./") && !strstr (framed, "/../");
}

/**
 * inf_link_stays_inside:
 * @path: the link's path in a tree
 *
 * A target may contain ".." only at its start. A component in the middle may itself be a link, and
 * a following ".." would be resolved from that link's target.
 *
 * Returns: whether the link stays inside the tree, provided that all other links there do
 */
gboolean
inf_link_stays_inside (const char *path, const char *target)
{
  guint depth = 0;

  for (const char *c = path; *c; c++)
    depth += *c == '/' && c > path;
  for (; g_str_has_prefix (target, "../"); target += strlen ("../"))
    if (depth-- == 0)
      return FALSE;
  if (g_str_equal (target, ".."))
    return depth > 0;
  return g_str_equal (target, ".") || is_plain (target);
}

/**
 * inf_tree_open_parent:
 * @make_mode: the mode for missing directories, or 0 not to create them
 * @ret_name: (out): the last component of @path
 *
 * Returns: (transfer full): the directory that contains @path, or -1 with errno set
 */
int
inf_tree_open_parent (int top_fd, const char *path, mode_t make_mode, const char **ret_name)
{
  const struct open_how how = { .flags = DIRECTORY_FLAGS, .resolve = RESOLVE_NO_SYMLINKS };
  const char *slash = strrchr (path, '/');

  *ret_name = slash ? slash + 1 : path;
  path += *path == '/';
  if (!is_plain (path))
    {
      errno = EINVAL;
      return -1;
    }
  g_autofree char *parents = g_path_get_dirname (path);
  int fd = (int)syscall (SYS_openat2, top_fd, parents, &how, sizeof how);
  if (fd >= 0)
    return fd;

  /* Some directories may be missing, or the kernel may lack openat2(). */
  fd = fcntl (top_fd, F_DUPFD_CLOEXEC, 0);
  for (; fd >= 0 && (slash = strchr (path, '/')); path = slash + 1)
    {
      g_autofree char *name = g_strndup (path, (gsize)(slash - path));
      inf_autofd int parent = fd;

      if (make_mode && mkdirat (parent, name, make_mode) != 0 && errno != EEXIST)
        return -1;
      fd = openat (parent, name, DIRECTORY_FLAGS);
    }
  return fd;
}

/* Sets @ret_status to that of @path itself, or to all zero if there is no such file.
 * Returns: FALSE if a parent of @path is a link, a file, or unreadable */
gboolean
inf_tree_stat (int top_fd, const char *path, struct stat *ret_status)
{
  const char *name;
  inf_autofd int parent = inf_tree_open_parent (top_fd, path, 0, &name);

  if (parent >= 0 && fstatat (parent, name, ret_status, AT_SYMLINK_NOFOLLOW) == 0)
    return TRUE;
  *ret_status = (struct stat){ 0 };
  return errno == ENOENT;
}

/* Call this last, because creating an entry changes the time of its directory. Does nothing if
 * @path is not a directory. */
void
inf_tree_set_directory_time (int top_fd, const char *path, gint64 mtime_unix_ns)
{
  const char *name;
  inf_autofd int parent = inf_tree_open_parent (top_fd, path, 0, &name);
  inf_autofd int fd = parent >= 0 ? openat (parent, name, DIRECTORY_FLAGS) : -1;

  if (fd >= 0)
    inf_file_time_set (fd, ".", mtime_unix_ns);
}

/* Returns: the ctime of @fd, or -1 */
gint64
inf_fd_get_ctime_ns (int fd)
{
  struct stat status;

  return fstat (fd, &status) == 0 ? inf_file_time_from_timespec (&status.st_ctim) : -1;
}

static gboolean
fail (GError **error)
{
  int code = errno;

  return inf_error_set (error, inf_error_code_for_write (code), "%s", g_strerror (code));
}

static gboolean
copy_object (const InfObject *object, int from_fd, int to_fd, gboolean must_hash, InfCopy *copy,
             GError **error)
{
  InfObject found = *object;

  if (!inf_sparse_copy (from_fd, to_fd, object->size_bytes, copy, must_hash ? found.id.bytes : NULL,
                        &found.size_bytes, error))
    return FALSE;
  if (inf_object_equal (&found, object))
    return inf_copy_advance (copy, 0, error);
  if (found.size_bytes != object->size_bytes)
    return inf_error_set (
        error, INF_ERROR_CORRUPT, "the content is %s than the expected %" G_GUINT64_FORMAT " bytes",
        found.size_bytes > object->size_bytes ? "longer" : "shorter", object->size_bytes);
  g_autofree char *hex = inf_sha256_to_hex (found.id.bytes);
  return inf_error_set (error, INF_ERROR_CORRUPT, "checksum mismatch: the content has hash %s",
                        hex);
}

static gboolean
needs_hash (InfTreeUse use, const InfTreeSource *source)
{
  return use == INF_TREE_RESULT
         && (!source->verified_ctime_ns
             || source->verified_ctime_ns != inf_fd_get_ctime_ns (source->fd));
}

static gboolean
copy_file (int parent, const char *name, InfTreeUse use, const InfTreeEntry *entry,
           const InfTreeSource *source, GError **error)
{
  gboolean must_hash = needs_hash (use, source);
  inf_autofd int fd = openat (parent, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC,
                              inf_tree_entry_is_executable (entry) ? 0777 : 0666);

  if (fd < 0 || (use != INF_TREE_RESULT && fchmod (fd, entry->mode & 0777) != 0))
    return fail (error);
  if (!copy_object (&entry->object, source->fd, fd, must_hash, source->copy, error))
    return FALSE;
  /* The source may have changed during the copy. */
  if (!must_hash && needs_hash (use, source)
      && !copy_object (&entry->object, fd, -1, TRUE, NULL, error))
    return FALSE;
  if (close (g_steal_fd (&fd)) != 0)
    return fail (error);
  return TRUE;
}

static mode_t
get_directory_mode (InfTreeUse use)
{
  return use == INF_TREE_RESULT ? 0777 : 0755;
}

/* An object may be a job's output file, with ACLs or overlayfs attributes of the job's choice.
 * Returns whether any are left, after removing them if @removes. */
static gboolean
keeps_extended_attributes (const char *path, gboolean removes)
{
  char names[256];
  gssize size_bytes = llistxattr (path, names, sizeof names);

  for (gssize i = 0; i < size_bytes; i += (gssize)strlen (names + i) + 1)
    if (!g_str_equal (names + i, "security.selinux")
        && (!removes || lremovexattr (path, names + i) != 0))
      return TRUE;
  return size_bytes < 0 && errno != ENOTSUP;
}

/* Returns: whether @path has no extended attributes any more, except its security label */
gboolean
inf_path_remove_extended_attributes (const char *path)
{
  return !keeps_extended_attributes (path, TRUE);
}

static gboolean
create_link (int parent, const char *name, InfTreeUse use, const InfTreeEntry *link, GError **error)
{
  if (use == INF_TREE_WRITABLE && !inf_link_stays_inside (link->path, link->target))
    return inf_error_set (error, INF_ERROR_INVALID, "the link may point outside the folder");

  g_autofree char *target
      = use == INF_TREE_RESULT ? inf_disabled_link_encode (link->target) : g_strdup (link->target);
  if (symlinkat (target, parent, name) == 0)
    return TRUE;
  if (errno == ENAMETOOLONG)
    return inf_error_set (error, INF_ERROR_INVALID, "the link's target is too long");
  return fail (error);
}

/* Creates @entry as @name in @parent. Only a directory may exist already. */
static gboolean
create (int parent, const char *name, InfTreeUse use, const InfTreeEntry *entry,
        const InfTreeSource *source, GError **error)
{
  if (entry->kind == INF_ENTRY_DIRECTORY)
    {
      inf_autofd int fd = mkdirat (parent, name, get_directory_mode (use)) == 0 || errno == EEXIST
                              ? openat (parent, name, DIRECTORY_FLAGS)
                              : -1;

      if (fd >= 0 && (use != INF_TREE_READ_ONLY || fchmod (fd, 0755) == 0))
        return TRUE;
      return fail (error);
    }
  if (entry->kind == INF_ENTRY_LINK)
    return create_link (parent, name, use, entry, error);
  if (!source->path || use == INF_TREE_RESULT)
    return copy_file (parent, name, use, entry, source, error);
  struct stat info;
  if (use == INF_TREE_WRITABLE)
    {
      if (lstat (source->path, &info) == 0 && (guint64)info.st_size != entry->object.size_bytes)
        return inf_error_set (error, INF_ERROR_CORRUPT,
                              "the content does not have the expected size");
      if (chmod (source->path, entry->mode & 0777) != 0)
        return fail (error);
      /* Some file systems do not support RENAME_NOREPLACE. */
      if (renameat2 (AT_FDCWD, source->path, parent, name, RENAME_NOREPLACE) != 0
          && (linkat (AT_FDCWD, source->path, parent, name, 0) != 0 || unlink (source->path) != 0))
        return fail (error);
      return inf_copy_advance (source->copy, entry->object.size_bytes, error);
    }
  if (lstat (source->path, &info) != 0 || info.st_mode != (S_IFREG | entry->mode)
      || inf_file_time_from_timespec (&info.st_mtim) != entry->mtime_unix_ns
      || info.st_uid != geteuid () || keeps_extended_attributes (source->path, FALSE))
    return inf_error_set (error, INF_ERROR_FAILED, "a hard link would have the wrong attributes");
  if (linkat (AT_FDCWD, source->path, parent, name, 0) != 0)
    return fail (error);
  return TRUE;
}

static gboolean
set_time (int parent, const char *name, InfTreeUse use, const InfTreeEntry *entry, GError **error)
{
  if (inf_file_time_set (parent, name, entry->mtime_unix_ns))
    return TRUE;
  if (use != INF_TREE_RESULT)
    return fail (error);
  /* Some network file systems refuse to set times. */
  g_message ("cannot set the modification time of '%s': %s", entry->path, g_strerror (errno));
  return TRUE;
}

/* Creates @entry as @name in @parent. If @temporary is not NULL, the entry has that name until it
 * is complete. */
static gboolean
create_in (int parent, const char *name, const char *temporary, InfTreeUse use,
           const InfTreeEntry *entry, const InfTreeSource *source, GError **error)
{
  gboolean has_time = use != INF_TREE_READ_ONLY || (entry->kind == INF_ENTRY_FILE && !source->path);

  if (!create (parent, temporary ?: name, use, entry, source, error))
    return FALSE;
  if (has_time && !set_time (parent, temporary ?: name, use, entry, error))
    return FALSE;
  if (temporary && renameat (parent, temporary, parent, name) != 0)
    return fail (error);
  return TRUE;
}

/* A rename costs nearly as much as creating a small file, so a result's new file gets its name at
 * once. If a kill leaves it incomplete, the repeated merge or export replaces it. */
static gboolean
create_in_result (int parent, const char *name, const InfTreeEntry *entry,
                  const InfTreeSource *source, GError **error)
{
  static int counter;
  g_autofree char *temporary = NULL;
  struct stat info;

  gboolean is_unused = fstatat (parent, name, &info, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT;
  if (!is_unused || !source || source->appears_complete)
    temporary = g_strdup_printf (".infinity-%d-%d", (int)getpid (), g_atomic_int_add (&counter, 1));
  if (create_in (parent, name, temporary, INF_TREE_RESULT, entry, source, error))
    return TRUE;
  unlinkat (parent, temporary ?: name, 0);
  return FALSE;
}

/**
 * inf_tree_write:
 * @source: (nullable): needed for a regular file
 * @error: #INF_ERROR_INVALID for an unsafe or overlong link; #INF_ERROR_CORRUPT for wrong content;
 *   #INF_ERROR_TOO_LARGE for a full disk; #INF_ERROR_CANCELLED; #INF_ERROR_FAILED
 *
 * Creates @entry and its missing parents. Entries are safe to write in any order. Blocks, but does
 * not sync.
 */
gboolean
inf_tree_write (int top_fd, InfTreeUse use, const InfTreeEntry *entry, const InfTreeSource *source,
                GError **error)
{
  gboolean may_replace = use == INF_TREE_RESULT && entry->kind != INF_ENTRY_DIRECTORY;
  const char *name;
  inf_autofd int parent
      = inf_tree_open_parent (top_fd, entry->path, get_directory_mode (use), &name);
  if (parent < 0)
    fail (error);
  else if (may_replace ? create_in_result (parent, name, entry, source, error)
                       : create_in (parent, name, NULL, use, entry, source, error))
    return TRUE;
  g_autofree char *shown = inf_sanitize_line (entry->path, -1, MAX_SHOWN_PATH_BYTES);
  g_prefix_error (error, "cannot write '%s': ", shown);
  return FALSE;
}
