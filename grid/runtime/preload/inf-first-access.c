#include "grid/runtime/preload/inf-first-access.h"

#include "grid/runtime/preload/inf-lookups.h"
#include "grid/runtime/preload/inf-write-mark.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Records whether an array task has first read or first replaced each file. An extended attribute
 * would not do: the file may not exist, and an overlay would copy each input that is read.
 *
 * An entry of the hash table has the upper bits of the real path's hash, the task's number, and
 * READ_FLAG. The entries of earlier tasks count as free, so nothing is ever cleared. */

#define READ_FLAG UINT64_C (1)
#define TASK_MASK UINT64_C (0xfffffe)
#define HASH_MASK (~(TASK_MASK | READ_FLAG))
#define MAX_PROBES 64

/* The first three members are as for resolve(). */
typedef struct
{
  int fd;
  int dir;
  const char *path;
  const char *root;
  InfAccess access;
  bool is_exclusive; /* it has created the file with O_EXCL */
} Call;

/* Most calls are about these, and they have no outputs. */
static const char *const software_dirs[]
    = { "/usr/bin/",       "/usr/sbin/", "/usr/lib/", "/usr/share/", "/usr/include/",
        "/usr/local/bin/", "/bin/",      "/lib/",     "/etc/",       "/proc/",
        "/sys/",           "/infinity/", NULL };

/* The hash of a path whose first access was a check by this process, or 0. */
static _Atomic uint64_t checked_hash;

/* Returns: (nullable): the table, if an array task is running */
static InfLookupTable *
get_task_table (void)
{
  InfLookupTable *table = inf_lookups_get_table ();

  return table && table->task_number > 0 ? table : NULL;
}

/* Returns: (nullable): the task's entry for @hash, or the free one that it would take. NULL if the
 *   table is full there
 * @ret_entry: the value of that entry */
static _Atomic uint64_t *
find_slot (InfLookupTable *table, uint64_t hash, uint64_t task_bits, uint64_t *ret_entry)
{
  for (unsigned i = 0; i < MAX_PROBES; i++)
    {
      _Atomic uint64_t *slot = &table->accesses[(hash + i) % INF_LOOKUP_N_ACCESSES];
      uint64_t entry = *slot;

      if ((entry & TASK_MASK) != task_bits || (entry & HASH_MASK) == (hash & HASH_MASK))
        {
          *ret_entry = entry;
          return slot;
        }
    }
  return NULL;
}

static uint64_t
get_task_bits (const InfLookupTable *table)
{
  return ((uint64_t)table->task_number << 1) & TASK_MASK;
}

/* @must_override: whether this access counts as the first, even if there was another
 * Returns: whether it was recorded */
static bool
record (InfLookupTable *table, uint64_t hash, InfAccess access, bool must_override)
{
  uint64_t task_bits = get_task_bits (table);
  uint64_t entry = (hash & HASH_MASK) | task_bits | (access == INF_ACCESS_REPLACE ? 0 : READ_FLAG);

  for (;;)
    {
      uint64_t found;
      _Atomic uint64_t *slot = find_slot (table, hash, task_bits, &found);

      if (!slot || ((found & TASK_MASK) == task_bits && !must_override))
        return false;
      if (atomic_compare_exchange_strong (slot, &found, entry))
        return true;
    }
}

/* A program that checks for a table, to read it if it exists, has in effect read it. But cp checks
 * its destination too. It then creates the file with O_EXCL, so that check does not count. Other
 * programs do the same to create a table that they will then read. */
static void
note (InfLookupTable *table, const char *real_path, InfAccess access, bool is_exclusive)
{
  uint64_t hash = inf_write_mark_hash_path (real_path);
  bool follows_check = hash == checked_hash;
  bool is_copy = is_exclusive && strcmp (program_invocation_short_name, "cp") == 0;
  bool is_first = record (table, hash, access, follows_check && is_copy);

  if (access == INF_ACCESS_CHECK && is_first)
    checked_hash = hash;
  else if (access != INF_ACCESS_CHECK && follows_check)
    checked_hash = 0;
}

/* Returns: the length of the real path that @fd is open on, or 0 if it is unknown */
static size_t
read_fd_path (int fd, char ret_path[static INF_LOOKUP_MAX_PATH_BYTES])
{
  char link[INF_FD_LINK_BYTES];

  inf_write_mark_format_fd_link (fd, link);
  long length = syscall (SYS_readlinkat, AT_FDCWD, link, ret_path, INF_LOOKUP_MAX_PATH_BYTES);
  if (length <= 0 || length >= INF_LOOKUP_MAX_PATH_BYTES || ret_path[0] != '/')
    return 0;
  ret_path[length] = '\0';
  return (size_t)length;
}

/* Writes the real path of the last folder in the absolute @path that exists.
 * Returns: (nullable): the rest of @path */
static const char *
resolve_existing_folder (char *path, char ret_folder[static INF_LOOKUP_MAX_PATH_BYTES])
{
  for (size_t i = strlen (path) - 1; i > 0; i--)
    {
      if (path[i] != '/')
        continue;
      path[i] = '\0';
      int fd = (int)syscall (SYS_openat, AT_FDCWD, path, O_PATH | O_DIRECTORY | O_CLOEXEC);
      path[i] = '/';
      if (fd < 0)
        continue;
      size_t length = read_fd_path (fd, ret_folder);
      syscall (SYS_close, fd);
      return length > 0 ? path + i : NULL;
    }
  *ret_folder = '\0';
  return path;
}

/* Appends the absolute @rest to @path, without "." and repeated slashes. Returns whether it fits.
 */
static bool
append_names (char path[static INF_LOOKUP_MAX_PATH_BYTES], const char *rest)
{
  size_t length = strlen (path);

  if (length + strlen (rest) >= INF_LOOKUP_MAX_PATH_BYTES)
    return false;
  /* Each part is a slash and a name. */
  for (size_t part_bytes; *rest; rest += part_bytes)
    {
      part_bytes = 1 + strcspn (rest + 1, "/");
      if (part_bytes == 1 || (part_bytes == 2 && rest[1] == '.'))
        continue;
      memcpy (path + length, rest, part_bytes);
      length += part_bytes;
    }
  path[length] = '\0';
  return true;
}

/* Returns whether @path surely has no link or "..". That saves using /proc, whose first use costs a
 * short process a few percent. */
static bool
is_direct (int dir, const char *path)
{
  const struct open_how how = { .flags = O_PATH | O_CLOEXEC, .resolve = RESOLVE_NO_SYMLINKS };

  if (strstr (path, ".."))
    return false;
  long fd = syscall (SYS_openat2, dir, path, &how, sizeof how);
  if (fd < 0)
    return errno == ENOENT;
  syscall (SYS_close, fd);
  return true;
}

/* Finds the real path that a file at @dir and @path has, or will have once its folders exist.
 * @fd: the file if it is open, or -1. Only then is a link at the end followed
 * @path: may be empty if @fd is given */
static bool
resolve (int fd, int dir, const char *path, char ret_path[static INF_LOOKUP_MAX_PATH_BYTES])
{
  char absolute[INF_LOOKUP_MAX_PATH_BYTES];
  bool has_absolute = *path != '\0' && inf_lookups_make_absolute (dir, path, absolute);

  *ret_path = '\0';
  if (has_absolute && is_direct (dir, path))
    return append_names (ret_path, absolute);
  if (fd >= 0)
    return read_fd_path (fd, ret_path) > 0;
  if (!has_absolute)
    return false;
  const char *rest = resolve_existing_folder (absolute, ret_path);
  return rest && append_names (ret_path, rest);
}

/* Not inlined, so that only array tasks need the stack for a path. */
__attribute__ ((noinline)) static void
resolve_and_note (InfLookupTable *table, const Call *call)
{
  char path[INF_LOOKUP_MAX_PATH_BYTES];
  size_t root_bytes = strlen (call->root);

  if (resolve (call->fd, call->dir, call->path, path) && strlen (path) > root_bytes)
    note (table, path + root_bytes, call->access, call->is_exclusive);
}

static void
note_call (const Call *call)
{
  if (inf_lookups_is_in_any (call->path, software_dirs))
    return;
  int saved_errno = errno;
  InfLookupTable *table = get_task_table ();
  if (table)
    resolve_and_note (table, call);
  errno = saved_errno;
}

/* Notes an @access to @dir and @path, as for openat(). Preserves errno.
 * @root: where the caller sees the sandbox's root directory; "" in the sandbox */
void
inf_first_access_note_path (int dir, const char *path, InfAccess access, const char *root)
{
  note_call (&(Call){ -1, dir, path, root, access, false });
}

/**
 * inf_first_access_note_open:
 * @fd: the result of openat() with @dir, @path and @flags, which may have failed
 * @path: may be empty if it is unknown
 * @root: as for inf_first_access_note_path()
 *
 * A failure counts too: a task that misses a file would have read it, had another task written it
 * first. Preserves errno.
 */
void
inf_first_access_note_open (int fd, int dir, const char *path, int flags, const char *root)
{
  bool replaces = (flags & (O_TRUNC | O_EXCL)) != 0;
  bool reads = (flags & O_ACCMODE) != O_WRONLY && !(flags & (O_PATH | O_DIRECTORY));
  bool is_missed = fd < 0 && errno == ENOENT && !(flags & O_CREAT);

  if (fd >= 0 && replaces)
    note_call (&(Call){ fd, dir, path, root, INF_ACCESS_REPLACE, (flags & O_EXCL) != 0 });
  else if (reads && (fd >= 0 || is_missed))
    note_call (&(Call){ fd, dir, path, root, INF_ACCESS_READ, false });
}

/* Forgets all accesses. None are recorded before the first call in a sandbox. */
void
inf_first_access_start_task (void)
{
  InfLookupTable *table = inf_lookups_get_table ();

  if (table)
    table->task_number++;
}

/* Returns whether the current task has read the real @path before any replacement, or whether that
 * is unknown. */
bool
inf_first_access_may_be_read (const char *path)
{
  InfLookupTable *table = get_task_table ();
  uint64_t entry;

  if (!table || strlen (path) >= INF_LOOKUP_MAX_PATH_BYTES)
    return true;
  uint64_t task_bits = get_task_bits (table);
  if (!find_slot (table, inf_write_mark_hash_path (path), task_bits, &entry))
    return true;
  return (entry & TASK_MASK) == task_bits && (entry & READ_FLAG) != 0;
}

/* Returns whether the current task has replaced the real @path before any read. */
bool
inf_first_access_is_replacement (const char *path)
{
  InfLookupTable *table = get_task_table ();
  uint64_t entry;

  if (!table)
    return false;
  uint64_t task_bits = get_task_bits (table);
  if (!find_slot (table, inf_write_mark_hash_path (path), task_bits, &entry))
    return false;
  return (entry & TASK_MASK) == task_bits && (entry & READ_FLAG) == 0;
}
