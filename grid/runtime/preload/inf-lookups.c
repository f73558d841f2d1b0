#include "grid/runtime/preload/inf-lookups.h"

#include "grid/runtime/preload/inf-write-mark.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Records the paths that a job's programs did not find. The submitter decides which of them matter,
 * so this leaves out only what would fill the table. */

#define MAX_PROBES 32
#define DEFAULT_SEARCH_PATH "/bin:/usr/bin"
/* The library replaces mmap(), but the table needs no lock. */
#ifdef SYS_mmap2
#define MMAP SYS_mmap2
#else
#define MMAP SYS_mmap
#endif

/* Nothing in these is ever sent. */
static const char *const kernel_dirs[] = { "/proc/", "/sys/", "/dev/", "/infinity/", NULL };
/* In these, only commands, headers and libraries count. */
static const char *const system_dirs[] = { "/usr/", "/etc/", "/lib/", "/lib64/", NULL };

/* Returns: (nullable): the table, which stays mapped; NULL outside a sandbox. Changes errno */
InfLookupTable *
inf_lookups_get_table (void)
{
  static InfLookupTable *_Atomic table;

  if (table)
    return table;
  int fd = (int)syscall (SYS_openat, AT_FDCWD, INF_LOOKUP_TABLE_PATH, O_RDWR | O_CLOEXEC);
  if (fd < 0)
    return NULL;
  /* Two threads may each map it. Both mappings show the same memory. */
  void *mapping
      = (void *)syscall (MMAP, NULL, sizeof *table, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0L);
  syscall (SYS_close, fd);
  if (mapping != MAP_FAILED)
    table = mapping;
  return table;
}

/* Returns: the length of the path of the open folder @dir, or 0 if it is unknown */
static size_t
read_dir_path (int dir, char ret_path[static INF_LOOKUP_MAX_PATH_BYTES])
{
  char link[INF_FD_LINK_BYTES];
  long length;

  if (dir == AT_FDCWD)
    length = syscall (SYS_getcwd, ret_path, INF_LOOKUP_MAX_PATH_BYTES) - 1;
  else
    {
      inf_write_mark_format_fd_link (dir, link);
      length = syscall (SYS_readlinkat, AT_FDCWD, link, ret_path, INF_LOOKUP_MAX_PATH_BYTES);
    }
  return length > 0 && ret_path[0] == '/' ? (size_t)length : 0;
}

/**
 * inf_lookups_make_absolute:
 * @dir: as for openat()
 *
 * Joins @dir and @path, without resolving anything in @path. Changes errno.
 *
 * Returns: false if the folder is unknown, or the result is too long
 */
bool
inf_lookups_make_absolute (int dir, const char *path,
                           char ret_path[static INF_LOOKUP_MAX_PATH_BYTES])
{
  size_t path_bytes = strlen (path) + 1;
  size_t start = 0;

  if (*path != '/')
    {
      start = read_dir_path (dir, ret_path);
      if (start == 0)
        return false;
      start++;
    }
  if (start + path_bytes > INF_LOOKUP_MAX_PATH_BYTES)
    return false;
  if (start > 0)
    ret_path[start - 1] = '/';
  memcpy (ret_path + start, path, path_bytes);
  return true;
}

/* @dirs: (array zero-terminated=1): each ends in a slash */
bool
inf_lookups_is_in_any (const char *path, const char *const *dirs)
{
  for (; *dirs; dirs++)
    if (strncmp (path, *dirs, strlen (*dirs)) == 0)
      return true;
  return false;
}

static bool
is_worth_recording (const char *path)
{
  if (inf_lookups_is_in_any (path, kernel_dirs))
    return false;
  if (!inf_lookups_is_in_any (path, system_dirs))
    return true;
  const char *name = strrchr (path, '/') + 1;
  bool is_library = strncmp (name, "lib", 3) == 0 && (strstr (name, ".so") || strstr (name, ".a"));
  return is_library || strstr (path, "bin/") || strstr (path, "/include/");
}

/* @may_add: whether @hash may be added if it is new
 * Returns: the slot of @hash, or -1 if it has none */
static int
find_slot (InfLookupTable *table, uint64_t hash, bool may_add, bool *ret_is_new)
{
  uint32_t value = (uint32_t)(hash >> 32) | 1;

  for (unsigned i = 0; i < MAX_PROBES; i++)
    {
      int slot = (int)((hash + i) % INF_LOOKUP_N_SLOTS);
      uint32_t found = table->hashes[slot];

      if (found == 0 && !may_add)
        return -1;
      *ret_is_new
          = found == 0 && atomic_compare_exchange_strong (&table->hashes[slot], &found, value);
      if (*ret_is_new || found == value)
        return slot;
    }
  return -1;
}

/* @path: absolute. It is modified and then restored */
static uint64_t
hash_folder (char *path)
{
  char *slash = strrchr (path, '/');

  *slash = '\0';
  uint64_t hash = inf_write_mark_hash_path (path);
  *slash = '/';
  return hash;
}

/* @path: absolute, or the entry of a host name */
static void
record_miss (char *path)
{
  InfLookupTable *table = is_worth_recording (path) ? inf_lookups_get_table () : NULL;
  uint32_t size_bytes = (uint32_t)strlen (path) + 1;

  if (!table)
    return;
  _Atomic uint8_t *n_misses = &table->n_misses[hash_folder (path) % INF_LOOKUP_N_SLOTS];
  bool has_space = table->text_bytes < INF_LOOKUP_MAX_TEXT_BYTES
                   && *n_misses < INF_LOOKUP_MAX_MISSES_IN_FOLDER;
  bool is_new;
  int slot = find_slot (table, inf_write_mark_hash_path (path), has_space, &is_new);
  if (slot < 0)
    return;
  uint32_t task_number = table->task_number;
  if (table->misses[slot].task_number != task_number)
    table->misses[slot].task_number = task_number;
  if (!is_new)
    return;

  atomic_fetch_add (n_misses, 1);
  uint32_t start = atomic_fetch_add (&table->text_bytes, size_bytes);
  table->misses[slot].start = start;
  if (start > INF_LOOKUP_MAX_TEXT_BYTES - size_bytes)
    return;
  memcpy (table->text + start, path, size_bytes);
  if (task_number > 0 && *path == '/')
    table->text[start] = INF_LOOKUP_UNTOLERATED;
}

/* Records that the current array task has succeeded without the paths that it has missed. */
void
inf_lookups_note_successful_task (void)
{
  InfLookupTable *table = inf_lookups_get_table ();

  for (unsigned i = 0; table && i < INF_LOOKUP_N_SLOTS; i++)
    {
      if (table->misses[i].task_number != table->task_number)
        continue;
      uint32_t start = table->misses[i].start;
      if (start < INF_LOOKUP_MAX_TEXT_BYTES && table->text[start] == INF_LOOKUP_UNTOLERATED)
        table->text[start] = '/';
    }
}

/* These functions are not inlined, so that only a failed call needs the stack for a path. */

/* Call this after a call with @dir and @path, as for openat(), has failed. */
__attribute__ ((noinline)) void
inf_lookups_note_failure (int dir, const char *path)
{
  char absolute[INF_LOOKUP_MAX_PATH_BYTES];

  if (errno != ENOENT || *path == '\0')
    return;
  if (inf_lookups_make_absolute (dir, path, absolute))
    record_miss (absolute);
  errno = ENOENT;
}

/* The same for a call that would have created @path. It has missed the folder. */
__attribute__ ((noinline)) void
inf_lookups_note_failed_creation (int dir, const char *path)
{
  char absolute[INF_LOOKUP_MAX_PATH_BYTES];

  if (errno != ENOENT || *path == '\0')
    return;
  if (inf_lookups_make_absolute (dir, path, absolute))
    {
      char *slash = strrchr (absolute, '/');

      *slash = '\0';
      if (slash > absolute)
        record_miss (absolute);
    }
  errno = ENOENT;
}

/* The same for a call that has searched $PATH for @name, as execvp() does. */
__attribute__ ((noinline)) void
inf_lookups_note_failed_command (const char *name)
{
  char path[INF_LOOKUP_MAX_PATH_BYTES];

  if (errno != ENOENT || *name == '\0')
    return;
  if (strchr (name, '/'))
    {
      inf_lookups_note_failure (AT_FDCWD, name);
      return;
    }
  size_t name_bytes = strlen (name) + 1;
  for (const char *dirs = getenv ("PATH") ?: DEFAULT_SEARCH_PATH; *dirs;)
    {
      size_t length = strcspn (dirs, ":");

      if (*dirs == '/' && length + 1 + name_bytes <= sizeof path)
        {
          memcpy (path, dirs, length);
          path[length] = '/';
          memcpy (path + length + 1, name, name_bytes);
          record_miss (path);
        }
      dirs += length;
      dirs += strspn (dirs, ":");
    }
  errno = ENOENT;
}

/* Call this after the host @name was not resolved. Preserves errno. */
__attribute__ ((noinline)) void
inf_lookups_note_failed_host (const char *name)
{
  char entry[INF_LOOKUP_MAX_PATH_BYTES];
  size_t prefix_length = strlen (INF_LOOKUP_HOST_PREFIX);
  size_t name_bytes = strlen (name) + 1;
  int saved_errno = errno;

  if (prefix_length + name_bytes > sizeof entry)
    return;
  memcpy (entry, INF_LOOKUP_HOST_PREFIX, prefix_length);
  memcpy (entry + prefix_length, name, name_bytes);
  record_miss (entry);
  errno = saved_errno;
}
