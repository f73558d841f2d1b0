#include "grid/runtime/preload/inf-intercept.h"

#include "grid/runtime/preload/inf-lookups.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

/* Lists folders in the byte order of their names. Each disk has an order of its own, so tasks that
 * take the Nth file would otherwise disagree between hosts.
 *
 * A DIR stays the C library's, so that code that bypasses this library can still use it. The first
 * readdir() reads all of it into a Listing. */

#define N_BUCKETS 251

/* On 32-bit machines, there are two kinds of entries, and listings stay unsorted. */
#if _DIRENT_MATCHES_DIRENT64

typedef int (*Filter) (const struct dirent *);
typedef int (*Comparison) (const struct dirent **, const struct dirent **);

typedef struct Listing
{
  struct Listing *next; /* in the bucket */
  DIR *_Atomic stream;  /* NULL while the listing is unused */

  pthread_mutex_t lock; /* for the fields below; threads may share a stream */
  char *records;
  struct dirent **entries; /* sorted pointers into @records */
  size_t n_entries;
  size_t position;     /* the index of the next entry, and the result of telldir() */
  bool is_end_pending; /* the stream's end was read, and the program has not reached it yet */
  int end_code;        /* the errno that ended the stream, or 0 */
} Listing;

/* Listings are reused and never unlinked, so this needs no lock that fork() could leave locked. */
static Listing *_Atomic buckets[N_BUCKETS];

/* Programs do not expect readdir() to need memory. Most would take an error for an empty folder. */
static void *
resize_or_abort (void *memory, size_t size_bytes)
{
  static const char message[] = "infinity: cannot list a folder: out of memory\n";
  void *resized = realloc (memory, size_bytes);

  if (resized)
    return resized;
  syscall (SYS_write, STDERR_FILENO, message, sizeof message - 1);
  abort ();
}

static Listing *_Atomic *
get_bucket (DIR *stream)
{
  return &buckets[(uintptr_t)stream % N_BUCKETS];
}

/* Returns: (nullable): NULL if @stream is not sorted */
static Listing *
find_listing (DIR *stream)
{
  for (Listing *listing = stream ? *get_bucket (stream) : NULL; listing; listing = listing->next)
    if (listing->stream == stream)
      return listing;
  return NULL;
}

static void
add_listing (DIR *stream)
{
  Listing *_Atomic *bucket = get_bucket (stream);

  for (Listing *listing = *bucket; listing; listing = listing->next)
    {
      DIR *unused = NULL;
      bool is_claimed = atomic_compare_exchange_strong (&listing->stream, &unused, stream);

      if (is_claimed)
        return;
    }
  Listing *added = resize_or_abort (NULL, sizeof *added);
  *added = (Listing){ .next = *bucket, .stream = stream, .lock = PTHREAD_MUTEX_INITIALIZER };
  for (bool is_linked = false; !is_linked;)
    is_linked = atomic_compare_exchange_weak (bucket, &added->next, added);
}

static void
reset_listing (Listing *listing)
{
  listing->n_entries = 0;
  listing->position = 0;
  listing->is_end_pending = false;
}

static void
remove_listing (DIR *stream)
{
  Listing *listing = find_listing (stream);

  if (!listing)
    return;
  reset_listing (listing);
  free (listing->records);
  free (listing->entries);
  listing->records = NULL;
  listing->entries = NULL;
  listing->stream = NULL;
}

static int
compare_names (const void *a, const void *b)
{
  return strcmp ((*(struct dirent *const *)a)->d_name, (*(struct dirent *const *)b)->d_name);
}

/* Takes @records, which holds @n_entries entries without gaps. */
static void
set_entries (Listing *listing, char *records, size_t n_entries)
{
  free (listing->records);
  listing->records = records;
  listing->entries = resize_or_abort (listing->entries, n_entries * sizeof *listing->entries);
  for (size_t i = 0; i < n_entries; i++)
    {
      listing->entries[i] = (struct dirent *)records;
      records += listing->entries[i]->d_reclen;
    }
  qsort (listing->entries, n_entries, sizeof *listing->entries, compare_names);
  for (size_t i = 0; i < n_entries; i++)
    listing->entries[i]->d_off = (off_t)i + 1;

  /* After its end, a stream has more entries only if lseek() has rewound it. */
  if (listing->n_entries > 0)
    listing->position = 0;
  listing->n_entries = n_entries;
}

/* Reads the stream to its end. Changes errno. */
static void
load_entries (Listing *listing)
{
  char *records = NULL;
  size_t used_bytes = 0, size_bytes = 0, n_entries = 0;

  for (;; n_entries++)
    {
      errno = 0;
      const struct dirent *entry = INF_NEXT (readdir) (listing->stream);
      if (!entry)
        break;
      /* Some programs copy a whole struct dirent, which is longer than the last record. */
      size_t needed_bytes = used_bytes + entry->d_reclen + sizeof *entry;
      if (needed_bytes > size_bytes)
        {
          size_bytes = needed_bytes * 2;
          records = resize_or_abort (records, size_bytes);
        }
      memcpy (records + used_bytes, entry, entry->d_reclen);
      used_bytes += entry->d_reclen;
    }
  listing->end_code = errno;
  listing->is_end_pending = true;
  if (n_entries > 0)
    set_entries (listing, records, n_entries);
}

/* Preserves errno.
 * @ret_entry: gets the next entry, or NULL at the end
 * Returns: 0, or the errno of a failed read, once the entries before it are returned */
static int
take_entry (Listing *listing, struct dirent **ret_entry)
{
  int saved_errno = errno, code = 0;

  pthread_mutex_lock (&listing->lock);
  if (listing->position >= listing->n_entries && !listing->is_end_pending)
    load_entries (listing);
  if (listing->position < listing->n_entries)
    {
      *ret_entry = listing->entries[listing->position];
      listing->position++;
    }
  else
    {
      *ret_entry = NULL;
      code = listing->end_code;
      listing->is_end_pending = false;
    }
  pthread_mutex_unlock (&listing->lock);
  errno = saved_errno;
  return code;
}

/* Programs expect processes in numerical order. They also list these folders where they must not
 * allocate more than the C library does: before exec(), or while their malloc() starts.
 * fstatfs() would tell as well, but costs a round trip in the shared folder. */
static bool
is_kernel_folder (DIR *stream)
{
  char path[INF_LOOKUP_MAX_PATH_BYTES];

  if (!inf_lookups_make_absolute (dirfd (stream), "", path))
    return false;
  return strncmp (path, "/proc/", strlen ("/proc/")) == 0
         || strncmp (path, "/sys/", strlen ("/sys/")) == 0;
}

/* Returns @stream, which is new or NULL. */
static DIR *
watch_stream (DIR *stream)
{
  int saved_errno = errno;

  /* Code that bypasses this library may have closed a stream with the same address. */
  remove_listing (stream);
  if (stream && !is_kernel_folder (stream))
    add_listing (stream);
  errno = saved_errno;
  return stream;
}

INF_INTERCEPT (DIR *, opendir, (const char *path))
{
  DIR *stream = INF_NEXT (opendir) (path);

  if (!stream)
    inf_lookups_note_failure (AT_FDCWD, path);
  return watch_stream (stream);
}

INF_INTERCEPT (DIR *, fdopendir, (int fd))
{
  return watch_stream (INF_NEXT (fdopendir) (fd));
}

INF_INTERCEPT (int, closedir, (DIR * stream))
{
  int saved_errno = errno;

  remove_listing (stream);
  errno = saved_errno;
  return INF_NEXT (closedir) (stream);
}

static struct dirent *
read_entry (DIR *stream)
{
  Listing *listing = find_listing (stream);
  struct dirent *entry;

  if (!listing)
    return INF_NEXT (readdir) (stream);
  int code = take_entry (listing, &entry);
  if (code != 0)
    errno = code;
  return entry;
}

#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
static int
read_entry_into (DIR *stream, struct dirent *buffer, struct dirent **ret_entry)
{
  Listing *listing = find_listing (stream);
  struct dirent *entry;

  if (!listing)
    return INF_NEXT (readdir_r) (stream, buffer, ret_entry);
  int code = take_entry (listing, &entry);
  *ret_entry = NULL;
  if (!entry)
    return code;
  size_t length = strlen (entry->d_name);
  if (length > NAME_MAX)
    return ENAMETOOLONG;
  *ret_entry = memcpy (buffer, entry, offsetof (struct dirent, d_name) + length + 1);
  return 0;
}

INF_INTERCEPT (void, rewinddir, (DIR * stream))
{
  Listing *listing = find_listing (stream);

  if (!listing)
    {
      INF_NEXT (rewinddir) (stream);
      return;
    }
  pthread_mutex_lock (&listing->lock);
  INF_NEXT (rewinddir) (stream);
  reset_listing (listing);
  pthread_mutex_unlock (&listing->lock);
}

INF_INTERCEPT (long, telldir, (DIR * stream))
{
  Listing *listing = find_listing (stream);

  if (!listing)
    return INF_NEXT (telldir) (stream);
  pthread_mutex_lock (&listing->lock);
  long position = (long)listing->position;
  pthread_mutex_unlock (&listing->lock);
  return position;
}

INF_INTERCEPT (void, seekdir, (DIR * stream, long position))
{
  Listing *listing = find_listing (stream);

  if (!listing)
    {
      INF_NEXT (seekdir) (stream, position);
      return;
    }
  pthread_mutex_lock (&listing->lock);
  listing->position = (size_t)position;
  pthread_mutex_unlock (&listing->lock);
}

/* Appends the entries that pass @filter to @entries, each in its own allocation.
 * Returns: 0, or the errno of a failed read */
static int
copy_entries (DIR *stream, Filter filter, struct dirent ***entries, size_t *n_entries)
{
  for (size_t capacity = 0;;)
    {
      errno = 0;
      const struct dirent *entry = read_entry (stream);
      if (!entry)
        return errno;
      if (filter && !filter (entry))
        continue;
      if (*n_entries == capacity)
        {
          capacity = capacity * 2 + 16;
          *entries = resize_or_abort (*entries, capacity * sizeof **entries);
        }
      struct dirent *copy = resize_or_abort (NULL, entry->d_reclen);
      (*entries)[*n_entries] = memcpy (copy, entry, entry->d_reclen);
      (*n_entries)++;
    }
}

/* The C library's own version would not call our readdir(). */
static int
scan (int dir, const char *path, struct dirent ***ret_entries, Filter filter, Comparison compare)
{
  int saved_errno = errno;
  struct dirent **entries = NULL;
  size_t n_entries = 0;

  /* This is the openat() that notes failures. */
  int fd = openat (dir, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0)
    return -1;
  DIR *stream = fdopendir (fd);
  if (!stream)
    {
      close (fd);
      return -1;
    }
  int code = copy_entries (stream, filter, &entries, &n_entries);
  closedir (stream);
  if (code != 0)
    {
      for (size_t i = 0; i < n_entries; i++)
        free (entries[i]);
      free (entries);
      errno = code;
      return -1;
    }
  if (compare && entries)
    qsort (entries, n_entries, sizeof *entries, (comparison_fn_t)compare);
  *ret_entries = entries;
  errno = saved_errno;
  return (int)n_entries;
}

/* GNU's tools walk trees with their own copy of fts. It sorts a folder with more than 10,000
 * entries again, by inode number, except on a few file systems such as NFS. These three print what
 * they find, and use the type of the file system only for such optimizations. */
static bool
is_tree_walker (void)
{
  const char *name = program_invocation_short_name;

  return strcmp (name, "find") == 0 || strcmp (name, "grep") == 0 || strcmp (name, "du") == 0;
}

#define DEFINE_FUNCTIONS(suffix)                                                                   \
  INF_INTERCEPT (struct dirent##suffix *, readdir##suffix, (DIR * stream))                         \
  {                                                                                                \
    return (struct dirent##suffix *)read_entry (stream);                                           \
  }                                                                                                \
  INF_INTERCEPT (                                                                                  \
      int, readdir##suffix##_r,                                                                    \
      (DIR * stream, struct dirent##suffix * buffer, struct dirent##suffix * *ret_entry))          \
  {                                                                                                \
    return read_entry_into (stream, (struct dirent *)buffer, (struct dirent **)ret_entry);         \
  }                                                                                                \
  INF_INTERCEPT (                                                                                  \
      int, scandirat##suffix,                                                                      \
      (int dir, const char *path, struct dirent##suffix ***ret_entries,                            \
       int (*filter) (const struct dirent##suffix *),                                              \
       int (*compare) (const struct dirent##suffix **, const struct dirent##suffix **)))           \
  {                                                                                                \
    return scan (dir, path, (struct dirent ***)ret_entries, (Filter)filter, (Comparison)compare);  \
  }                                                                                                \
  INF_INTERCEPT (                                                                                  \
      int, scandir##suffix,                                                                        \
      (const char *path, struct dirent##suffix ***ret_entries,                                     \
       int (*filter) (const struct dirent##suffix *),                                              \
       int (*compare) (const struct dirent##suffix **, const struct dirent##suffix **)))           \
  {                                                                                                \
    return scan (AT_FDCWD, path, (struct dirent ***)ret_entries, (Filter)filter,                   \
                 (Comparison)compare);                                                             \
  }                                                                                                \
  INF_INTERCEPT (int, fstatfs##suffix, (int fd, struct statfs##suffix *info))                      \
  {                                                                                                \
    int result = INF_NEXT (fstatfs##suffix) (fd, info);                                            \
    if (result == 0 && is_tree_walker ())                                                          \
      info->f_type = NFS_SUPER_MAGIC;                                                              \
    return result;                                                                                 \
  }

DEFINE_FUNCTIONS ()
DEFINE_FUNCTIONS (64)

#endif
