#include "grid/detect/inf-hash-cache.h"

#include "common/inf-error.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

/* The cache is a file of records, sorted by device and inode. It is mapped for each search and
 * replaced as a whole, so an idle daemon keeps none of it in memory. */

#define BUFFER_BYTES (128 * 1024)
#define MAX_THREADS 8
#define MAX_ATTEMPTS 3
#define REFRESH_AFTER_DAYS 7
#define EXPIRE_AFTER_DAYS 60
/* A second write within the file system's timestamp granularity leaves the ctime as it is, so the
 * hash of a file that changed this recently is not saved. FAT has the coarsest timestamps. */
#define SETTLE_TIME_US (2 * G_USEC_PER_SEC)

typedef struct
{
  InfFileVersion version;
  InfObjectId id;
  guint32 used_unix_day;
  guint32 checksum; /* the file is not synced, so a power cut can damage it */
} Record;

struct _InfHashCache
{
  char *path;
  GMappedFile *mapped;
  GArray *added; /* of Record */
  gint64 now_unix_us;
  guint32 today;
};

typedef struct
{
  GPtrArray *files;
  InfCopy *progress;
  GMutex lock; /* guards the fields below */
  InfHashCache *cache;
  guint next;
  GError *error;
} Hashing;

static guint32
compute_checksum (const Record *record)
{
  const guint32 *words = (const guint32 *)record;
  guint32 sum = 1;

  for (gsize i = 0; i < offsetof (Record, checksum) / sizeof *words; i++)
    sum = sum * 16777619u + words[i];
  return sum;
}

static int
compare_records (gconstpointer a, gconstpointer b)
{
  const InfFileVersion *first = a, *second = b;

  if (first->device != second->device)
    return first->device < second->device ? -1 : 1;
  return (first->inode > second->inode) - (first->inode < second->inode);
}

static const Record *
get_records (GMappedFile *mapped, gsize *ret_n_records)
{
  *ret_n_records = mapped ? g_mapped_file_get_length (mapped) / sizeof (Record) : 0;
  return *ret_n_records > 0 ? (const Record *)g_mapped_file_get_contents (mapped) : NULL;
}

/* Call this before reading the file. A write through an existing memory mapping need not update the
 * ctime, and on tmpfs neither need one through a new mapping. The kernel grants a read lease only
 * if the file has no writer; NFS and SMB also need the server's consent. SIGURG is ignored by
 * default. */
InfCtime
inf_hash_cache_check_ctime (int fd)
{
  struct statfs info;

  if (fstatfs (fd, &info) != 0 || fcntl (fd, F_SETSIG, SIGURG) != 0)
    return INF_CTIME_UNKNOWN;
  guint32 type = (guint32)info.f_type;
  if (fcntl (fd, F_SETLEASE, F_RDLCK) == 0 && fcntl (fd, F_SETLEASE, F_UNLCK) == 0)
    return type == TMPFS_MAGIC ? INF_CTIME_UNKNOWN : INF_CTIME_RELIABLE;
  return errno == EAGAIN && type != NFS_SUPER_MAGIC && type != SMB2_SUPER_MAGIC
             ? INF_CTIME_HAS_WRITER
             : INF_CTIME_UNKNOWN;
}

/* @now_unix_us: a time before any of the files is read */
InfHashCache *
inf_hash_cache_open (const char *path, gint64 now_unix_us)
{
  const InfHashCache self = { g_strdup (path), g_mapped_file_new (path, FALSE, NULL),
                              g_array_new (FALSE, FALSE, sizeof (Record)), now_unix_us,
                              (guint32)(now_unix_us / G_TIME_SPAN_DAY) };

  return g_memdup2 (&self, sizeof self);
}

gboolean
inf_hash_cache_lookup (InfHashCache *self, const InfFileVersion *version, InfObjectId *ret_id)
{
  gsize n_records;
  const Record *records = get_records (self->mapped, &n_records);
  const Record *record
      = records ? bsearch (version, records, n_records, sizeof *records, compare_records) : NULL;

  if (!record || memcmp (&record->version, version, sizeof *version) != 0
      || record->checksum != compute_checksum (record))
    return FALSE;
  *ret_id = record->id;
  if (record->used_unix_day + REFRESH_AFTER_DAYS < self->today)
    inf_hash_cache_add (self, version, ret_id);
  return TRUE;
}

/* @version: from before the file was read, so that it never matches a file that changed meanwhile
 */
void
inf_hash_cache_add (InfHashCache *self, const InfFileVersion *version, const InfObjectId *id)
{
  Record record = { .version = *version, .used_unix_day = self->today };

  record.id = *id;
  record.checksum = compute_checksum (&record);
  if (version->ctime_unix_ns / 1000 < self->now_unix_us - SETTLE_TIME_US)
    g_array_append_val (self->added, record);
}

/* Merges @records with the current file, which another search may have replaced meanwhile. */
static void
save (const char *path, GArray *records, guint32 today)
{
  static GMutex lock;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&lock);
  g_autoptr (GMappedFile) mapped = g_mapped_file_new (path, FALSE, NULL);
  g_autofree char *dir = g_path_get_dirname (path);
  g_autoptr (GError) error = NULL;
  gsize n_old, n_kept = 0;
  const Record *old = get_records (mapped, &n_old);

  for (gsize i = 0; i < n_old; i++)
    if (old[i].used_unix_day + EXPIRE_AFTER_DAYS >= today
        && old[i].checksum == compute_checksum (&old[i]))
      g_array_append_val (records, old[i]);
  /* The sort is stable, so a new record comes before the one that it replaces. */
  g_array_sort (records, compare_records);
  Record *all = (Record *)records->data;
  for (guint i = 0; i < records->len; i++)
    if (n_kept == 0 || compare_records (&all[n_kept - 1], &all[i]) != 0)
      all[n_kept++] = all[i];
  g_mkdir_with_parents (dir, 0700);
  if (!g_file_set_contents_full (path, records->data, (gssize)(n_kept * sizeof *all),
                                 G_FILE_SET_CONTENTS_CONSISTENT | G_FILE_SET_CONTENTS_ONLY_EXISTING,
                                 0600, &error))
    g_message ("cannot save the hashes of files: %s", error->message);
}

/* Saves the added hashes, and frees @self. */
void
inf_hash_cache_close (InfHashCache *self)
{
  if (self->added->len > 0)
    save (self->path, self->added, self->today);
  g_clear_pointer (&self->mapped, g_mapped_file_unref);
  g_array_unref (self->added);
  g_free (self->path);
  g_free (self);
}

static gboolean
fail_to_read (const InfFile *file, InfError code, const char *reason, GError **error)
{
  g_autofree char *path = g_filename_display_name (file->path);

  return inf_error_set (error, code, "cannot read '%s', which is part of the job's software: %s",
                        path, reason);
}

/* Sets the file's hash, and its version to the one that was hashed. */
static gboolean
hash_open_file (InfFile *file, int fd, guint8 *buffer, InfCopy *progress, GError **error)
{
  for (guint attempt = 0; attempt < MAX_ATTEMPTS; attempt++)
    {
      g_autoptr (InfSha256) hash = inf_sha256_new ();
      struct stat info;
      gssize n = 1;

      for (guint64 offset = 0; n > 0 && offset < file->version.size_bytes; offset += (guint64)n)
        {
          n = TEMP_FAILURE_RETRY (pread (fd, buffer, BUFFER_BYTES, (off_t)offset));
          if (n < 0)
            return fail_to_read (file, INF_ERROR_FAILED, g_strerror (errno), error);
          inf_sha256_update (hash, buffer, (gsize)n);
          if (!inf_copy_advance (progress, (guint64)n, error))
            return FALSE;
        }
      if (fstat (fd, &info) != 0 || !S_ISREG (info.st_mode))
        break;
      InfFileVersion version = inf_file_version_from_stat (&info);
      if (n > 0 && memcmp (&version, &file->version, sizeof version) == 0)
        {
          inf_sha256_finish (hash, file->id.bytes);
          return TRUE;
        }
      file->version = version;
    }
  gboolean is_from_system = file->part && file->part->kind == INF_SOFTWARE_PART_PACKAGE;
  return fail_to_read (file, is_from_system ? INF_ERROR_BUSY : INF_ERROR_FAILED,
                       "it is being changed; try again later", error);
}

static gpointer
hash_remaining_files (gpointer data)
{
  Hashing *hashing = data;
  g_autofree guint8 *buffer = g_malloc (BUFFER_BYTES);

  for (GError *error = NULL;;)
    {
      InfFile *file = NULL;

      g_mutex_lock (&hashing->lock);
      if (!hashing->error)
        hashing->error = g_steal_pointer (&error);
      if (!hashing->error && hashing->next < hashing->files->len)
        file = hashing->files->pdata[hashing->next++];
      g_mutex_unlock (&hashing->lock);
      g_clear_error (&error);
      if (!file)
        return NULL;

      int fd = open (file->path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
      if (fd < 0)
        fail_to_read (file, INF_ERROR_FAILED, g_strerror (errno), &error);
      else
        {
          /* Most software belongs to root, and is too large to be read for every job. */
          gboolean saves_hash = inf_hash_cache_check_ctime (fd) != INF_CTIME_HAS_WRITER;

          if (hash_open_file (file, fd, buffer, hashing->progress, &error) && saves_hash)
            {
              g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&hashing->lock);
              inf_hash_cache_add (hashing->cache, &file->version, &file->id);
            }
          close (fd);
        }
    }
}

static gboolean
hash_in_parallel (InfHashCache *cache, GPtrArray *files, InfCopy *progress, GError **error)
{
  Hashing hashing = { .files = files, .progress = progress, .cache = cache };
  guint n_threads = MIN (MIN (g_get_num_processors (), MAX_THREADS), files->len);
  GThread *threads[MAX_THREADS];

  g_mutex_init (&hashing.lock);
  for (guint i = 1; i < n_threads; i++)
    threads[i] = g_thread_try_new ("hash", hash_remaining_files, &hashing, NULL);
  hash_remaining_files (&hashing);
  for (guint i = 1; i < n_threads; i++)
    if (threads[i])
      g_thread_join (threads[i]);
  g_mutex_clear (&hashing.lock);
  if (hashing.error)
    g_propagate_error (error, hashing.error);
  return hashing.error == NULL;
}

/**
 * inf_hash_cache_hash:
 * @cache_path: the file that stores hashes between calls
 * @files: (element-type InfFile): all but regular files are ignored
 * @now_unix_us: the current time
 * @progress: (nullable): counts the bytes that have to be read
 * @error: #INF_ERROR_FAILED if a file cannot be read; #INF_ERROR_BUSY if a system file keeps
 *   changing; #INF_ERROR_CANCELLED
 *
 * Sets the hash of each file, and reads only those that have changed. Blocks; thread-safe.
 */
gboolean
inf_hash_cache_hash (const char *cache_path, GPtrArray *files, gint64 now_unix_us,
                     InfCopy *progress, GError **error)
{
  g_autoptr (InfHashCache) cache = inf_hash_cache_open (cache_path, now_unix_us);
  g_autoptr (GPtrArray) unknown = g_ptr_array_new ();

  for (guint i = 0; i < files->len; i++)
    {
      InfFile *file = files->pdata[i];

      if (!S_ISREG (file->mode) || inf_hash_cache_lookup (cache, &file->version, &file->id))
        continue;
      g_ptr_array_add (unknown, file);
      inf_copy_expect (progress, file->version.size_bytes);
    }
  return hash_in_parallel (cache, unknown, progress, error);
}
