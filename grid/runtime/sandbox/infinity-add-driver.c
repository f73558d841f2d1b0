/* infinity-add-driver COMMAND… starts each command of a sandbox that has a device. The first one
 * writes the dynamic loader's cache: the host's driver, and the entries of the job's own cache.
 * LD_LIBRARY_PATH would not do, because jobs replace it, and some tools read only the cache.
 *
 * The job's cache is untrusted, so it is parsed here, in the sandbox. This program is static, and
 * uses only the C library. The format is in glibc's sysdeps/generic/dl-cache.h:
 *
 *   header, entries, strings, extensions
 *
 * All offsets count from the header. The old cache is appended whole to the new one, so that its
 * offsets all grow by the same amount. */

#include "grid/software/inf-device-paths.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAGIC "glibc-ld.so.cache1.1"
#define EXTENSION_MAGIC 0xeaa42174
#define HWCAPS_TAG 1
#define MAX_OLD_BYTES (1 << 20)
#define EXIT_SETUP_FAILED 125
#define EXIT_NOT_FOUND 127
#ifdef __aarch64__
#define NATIVE_FLAGS 0x0a03
#else
#define NATIVE_FLAGS 0x0303
#endif

typedef struct
{
  [[gnu::nonstring]] char magic[sizeof MAGIC - 1];
  uint32_t n_entries;
  uint32_t strings_bytes;
  uint32_t flags;
  uint32_t extensions;
  uint32_t unused[3];
} Header;

typedef struct
{
  uint32_t flags;
  uint32_t name;
  uint32_t path;
  uint32_t os_version;
  uint64_t hwcap;
} Entry;

typedef struct
{
  uint32_t tag;
  uint32_t flags;
  uint32_t offset;
  uint32_t size_bytes;
} Section;

typedef struct
{
  uint32_t magic;
  uint32_t n_sections;
  Section sections[];
} Extensions;

typedef struct
{
  char *data; /* starts with the header, and is followed by a NUL */
  size_t size_bytes;
  uint32_t n_entries;
  uint32_t prefix_bytes; /* what precedes the header in its file */
} Cache;

static void __attribute__ ((noreturn)) fail (void)
{
  fprintf (stderr, "infinity-sandbox: cannot add the host's driver to %s: %s\n",
           INF_LOADER_CACHE_PATH, strerror (errno));
  exit (EXIT_SETUP_FAILED);
}

static bool
contains (const Cache *cache, uint64_t offset, uint64_t size_bytes)
{
  return offset % sizeof (uint32_t) == 0 && offset + size_bytes <= cache->size_bytes;
}

/* Returns an empty cache if the file is missing or damaged, because the loader ignores it then. */
static Cache
read_old_cache (void)
{
  static _Alignas(Entry) char data[MAX_OLD_BYTES + 1];
  const Cache empty = { data };
  int fd = open (INF_DEVICE_OLD_CACHE_PATH, O_RDONLY | O_CLOEXEC);
  ssize_t n_read = read (fd, data, sizeof data);

  if (n_read > MAX_OLD_BYTES)
    {
      errno = EFBIG;
      fail ();
    }
  /* Before glibc 2.32, a table in an older format comes first. */
  char *start = n_read > 0 ? memmem (data, n_read, MAGIC, strlen (MAGIC)) : NULL;
  if (!start)
    return empty;
  Cache cache = { data, data + n_read - start, .prefix_bytes = start - data };
  memmove (data, start, cache.size_bytes + 1);
  cache.n_entries = ((Header *)data)->n_entries;
  return contains (&cache, sizeof (Header), (uint64_t)cache.n_entries * sizeof (Entry)) ? cache
                                                                                        : empty;
}

/* Adapts the names of the glibc-hwcaps directories to a cache that starts at @shift. Entries refer
 * to them by index. Returns the new offset of the extensions, or 0. */
static uint32_t
move_extensions (Cache *cache, uint32_t shift)
{
  if (cache->size_bytes == 0)
    return 0;
  /* Unlike all others, the offsets of extensions count from the start of the file. */
  uint32_t offset = ((Header *)cache->data)->extensions - cache->prefix_bytes;
  if (offset == 0 || !contains (cache, offset, sizeof (Extensions)))
    return 0;
  Extensions *extensions = (void *)(cache->data + offset);
  uint64_t size_bytes = sizeof *extensions + (uint64_t)extensions->n_sections * sizeof (Section);
  if (extensions->magic != EXTENSION_MAGIC || !contains (cache, offset, size_bytes))
    return 0;
  uint32_t n_sections = extensions->n_sections;
  for (uint32_t i = 0; i < n_sections; i++)
    {
      Section *section = &extensions->sections[i];
      const Section old = *section;
      uint32_t start = old.offset - cache->prefix_bytes;

      section->offset = start + shift;
      if (old.tag != HWCAPS_TAG || !contains (cache, start, old.size_bytes))
        continue;
      uint32_t *names = (void *)(cache->data + start);
      for (uint32_t k = 0; k < old.size_bytes / sizeof *names; k++)
        names[k] += shift;
    }
  return offset + shift;
}

/* The loader's order of names: numbers compare by value, and above other characters. */
static int
compare_names (const char *a, const char *b)
{
  while (*a || *b)
    {
      bool is_a_number = isdigit ((unsigned char)*a);
      bool is_b_number = isdigit ((unsigned char)*b);

      if (is_a_number != is_b_number)
        return is_a_number ? 1 : -1;
      if (is_a_number)
        {
          unsigned long a_value = strtoul (a, (char **)&a, 10);
          unsigned long b_value = strtoul (b, (char **)&b, 10);

          if (a_value != b_value)
            return a_value > b_value ? 1 : -1;
          continue;
        }
      if (*a != *b)
        return *a - *b;
      a++;
      b++;
    }
  return 0;
}

static int
compare_descending (const void *a, const void *b)
{
  return compare_names (*(char *const *)b, *(char *const *)a);
}

/* Merges two lists that are in descending order. The driver's entries replace those of the same
 * name. Returns the number of @entries. */
static uint32_t
merge_entries (Entry *entries, const glob_t *driver, uint32_t path_offset, const Cache *old,
               uint32_t shift)
{
  const Entry *old_entries = (void *)(old->data + sizeof (Header));
  const size_t dir_bytes = strlen (INF_DEVICE_LIBRARY_DIR "/");
  uint32_t n_entries = 0;
  size_t next_driver = 0;
  uint32_t next_old = 0;

  while (next_driver < driver->gl_pathc || next_old < old->n_entries)
    {
      const char *path = next_driver < driver->gl_pathc ? driver->gl_pathv[next_driver] : NULL;
      int order = path ? 1 : -1;

      if (path && next_old < old->n_entries)
        {
          uint32_t name = old_entries[next_old].name;

          order = name < old->size_bytes ? compare_names (path + dir_bytes, old->data + name) : 0;
        }
      if (order > 0)
        {
          entries[n_entries++] = (Entry){ NATIVE_FLAGS, path_offset + dir_bytes, path_offset };
          path_offset += strlen (path) + 1;
          next_driver++;
          continue;
        }
      Entry entry = old_entries[next_old++];
      entry.name += shift;
      entry.path += shift;
      if (order < 0)
        entries[n_entries++] = entry;
    }
  return n_entries;
}

static void
write_cache (FILE *file)
{
  Cache old = read_old_cache ();
  glob_t driver = { 0 };

  if (glob (INF_DEVICE_LIBRARY_DIR "/*", 0, NULL, &driver) == 0)
    qsort (driver.gl_pathv, driver.gl_pathc, sizeof (char *), compare_descending);
  size_t max_entries = driver.gl_pathc + old.n_entries;
  Entry *entries = calloc (max_entries + 1, sizeof (Entry));
  if (!entries)
    fail ();
  uint32_t shift = sizeof (Header) + max_entries * sizeof (Entry);
  uint32_t paths_offset = shift + old.size_bytes + 1;
  Header header = { MAGIC };
  header.n_entries = merge_entries (entries, &driver, paths_offset, &old, shift);
  header.extensions = move_extensions (&old, shift);
  header.strings_bytes = old.size_bytes + 1;
  for (size_t i = 0; i < driver.gl_pathc; i++)
    header.strings_bytes += strlen (driver.gl_pathv[i]) + 1;

  fwrite (&header, sizeof header, 1, file);
  fwrite (entries, sizeof (Entry), max_entries, file);
  fwrite (old.data, 1, old.size_bytes + 1, file);
  for (size_t i = 0; i < driver.gl_pathc; i++)
    fwrite (driver.gl_pathv[i], 1, strlen (driver.gl_pathv[i]) + 1, file);
  if (fflush (file) != 0 || ferror (file))
    fail ();
}

int
main (int argc, char **argv)
{
  struct stat info;

  if (argc < 2)
    {
      fprintf (stderr, "usage: infinity-add-driver COMMAND…\n");
      return 2;
    }
  FILE *file = fopen (INF_LOADER_CACHE_PATH, "r+e");
  if (!file || flock (fileno (file), LOCK_EX) < 0 || fstat (fileno (file), &info) < 0)
    fail ();
  if (info.st_size < (off_t)sizeof (Header))
    write_cache (file);
  fclose (file);
  execvp (argv[1], argv + 1);
  fprintf (stderr, "infinity-sandbox: cannot run '%s': %s\n", argv[1], strerror (errno));
  return EXIT_NOT_FOUND;
}
