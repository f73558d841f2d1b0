#include "grid/submit/job/inf-sent-files.h"

#include <string.h>

/* A sample has every file of at least SAMPLE_BYTES. A smaller file is in it with a probability in
 * proportion to its size, and then counts as SAMPLE_BYTES. This is threshold sampling (Duffield,
 * Lund and Thorup 2005, "Learn more, sample less"), with the file's hash as the random number. */

#define SAMPLE_BYTES (2 * 1024 * 1024)
#define MAX_JOB_FILES 512
#define MAX_HOST_FILES 2048
#define MAX_HOSTS 256
/* Hosts drop inputs and outputs after a day without use, and software only if they need space. */
#define DATA_EXPIRY_HOURS 24
/* A host that needs a file this often in a row doesn't keep it, and gains nothing by receiving it.
 */
#define MAX_DOWNLOADS 3

/* Stored as it is. Another byte order only gives keys that match nothing. */
typedef struct
{
  guint64 key; /* the start of the hash */
  guint64 size_bytes;
} SampledFile;

/* Likewise. Whole hours spare most jobs a write. */
typedef struct
{
  guint64 key;
  guint32 used_unix_hours;
  guint32 n_downloads; /* of software, in a row, at most MAX_DOWNLOADS; 0 for data */
} SentFile;

struct _InfSentFiles
{
  InfDb *db;
  GHashTable *hosts; /* InfPeerId → GArray of SentFile, sorted by key */
};

/* Returns whether @object belongs in samples. */
static gboolean
is_sampled (const InfObject *object)
{
  guint32 random;

  memcpy (&random, object->id.bytes + sizeof (guint64), sizeof random);
  return random % SAMPLE_BYTES < object->size_bytes;
}

static guint64
get_key (const InfObject *object)
{
  guint64 key;

  memcpy (&key, object->id.bytes, sizeof key);
  return key;
}

/* Compares two SampledFile or SentFile. */
static int
compare_keys (gconstpointer a, gconstpointer b)
{
  const guint64 *left = a, *right = b;

  return (*left > *right) - (*left < *right);
}

static int
compare_sizes (gconstpointer a, gconstpointer b)
{
  const SampledFile *left = a, *right = b;

  if (left->size_bytes == right->size_bytes)
    return compare_keys (a, b);
  return left->size_bytes > right->size_bytes ? -1 : 1;
}

/* Leaves each content once, and only the largest files if there are too many. */
static void
limit_sample (InfFileSample *sample)
{
  SampledFile *files = (SampledFile *)sample->data;
  guint n_kept = 0;

  g_array_sort (sample, compare_sizes);
  for (guint i = 0; i < sample->len && n_kept < MAX_JOB_FILES; i++)
    if (n_kept == 0 || files[i].key != files[n_kept - 1].key)
      files[n_kept++] = files[i];
  g_array_set_size (sample, n_kept);
}

InfFileSample *
inf_file_sample_new (void)
{
  return g_array_new (FALSE, FALSE, sizeof (SampledFile));
}

void
inf_file_sample_add (InfFileSample *sample, const InfObject *object)
{
  const SampledFile file = { get_key (object), MAX (object->size_bytes, SAMPLE_BYTES) };

  if (is_sampled (object))
    g_array_append_val (sample, file);
}

void
inf_file_sample_add_tree (InfFileSample *sample, const InfTree *tree)
{
  for (guint i = 0; i < tree->len; i++)
    if (inf_tree_get (tree, i)->kind == INF_ENTRY_FILE)
      inf_file_sample_add (sample, &inf_tree_get (tree, i)->object);
}

/* Returns: (transfer full): at most 8 KiB, for the job store and inf_sent_files_count_bytes() */
GBytes *
inf_file_sample_encode (InfFileSample *sample)
{
  limit_sample (sample);
  return g_bytes_new (sample->data, sample->len * sizeof (SampledFile));
}

/**
 * inf_sent_files_load:
 * @db: has %INF_SENT_FILES_TABLE, and must outlive the result
 */
InfSentFiles *
inf_sent_files_load (InfDb *db)
{
  InfSentFiles *self = g_new (InfSentFiles, 1);
  g_auto (InfDbQuery) query = inf_db_query (db, NULL, "SELECT host, files FROM sent");
  InfPeerId host;
  GBytes *bytes;

  self->db = db;
  self->hosts = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free,
                                       (GDestroyNotify)g_array_unref);
  while (inf_db_next (&query, INF_DB_INTO_ID (host), INF_DB_INTO (bytes)))
    {
      GArray *files = g_array_new (FALSE, FALSE, sizeof (SentFile));

      if (bytes)
        g_array_append_vals (files, g_bytes_get_data (bytes, NULL),
                             (guint)(g_bytes_get_size (bytes) / sizeof (SentFile)));
      g_hash_table_insert (self->hosts, inf_peer_id_copy (&host), files);
      g_bytes_unref (bytes);
    }
  return self;
}

void
inf_sent_files_free (InfSentFiles *self)
{
  g_hash_table_unref (self->hosts);
  g_free (self);
}

/* @files: (nullable) */
static const SentFile *
find_file (GArray *files, guint64 key)
{
  guint index;

  if (!files || !g_array_binary_search (files, &key, compare_keys, &index))
    return NULL;
  return &g_array_index (files, SentFile, index);
}

/* Orders by what is worth remembering. Software comes first, because it is noted again only if the
 * host downloads it. Then come the files that were used last. */
static int
compare_worth (gconstpointer a, gconstpointer b)
{
  const SentFile *left = a, *right = b;
  gboolean is_left_software = left->n_downloads > 0, is_right_software = right->n_downloads > 0;

  if (is_left_software != is_right_software)
    return is_left_software ? -1 : 1;
  return (left->used_unix_hours < right->used_unix_hours)
         - (left->used_unix_hours > right->used_unix_hours);
}

/* A replaced row gets the highest rowid, so the lowest is that of the least recently used host. */
static void
forget_oldest_host (InfSentFiles *self)
{
  g_auto (InfDbQuery) query = inf_db_query (
      self->db, NULL,
      "DELETE FROM sent WHERE rowid = (SELECT min (rowid) FROM sent) RETURNING host");
  InfPeerId host;

  while (inf_db_next (&query, INF_DB_INTO_ID (host)))
    g_hash_table_remove (self->hosts, &host);
}

/* Replaces the record of @host with @files, plus its other files that were used in or after
 * @since_unix_hours. */
static void
update_host (InfSentFiles *self, const InfPeerId *host, GArray *files, guint64 since_unix_hours)
{
  GArray *old = g_hash_table_lookup (self->hosts, host);
  g_autoptr (GArray) all = g_array_copy (files);

  if (files->len == 0)
    return;
  g_array_sort (files, compare_keys);
  for (guint i = 0; old && i < old->len; i++)
    {
      const SentFile *file = &g_array_index (old, SentFile, i);

      if (file->used_unix_hours >= since_unix_hours && !find_file (files, file->key))
        g_array_append_vals (all, file, 1);
    }
  g_array_sort (all, compare_worth);
  g_array_set_size (all, MIN (all->len, MAX_HOST_FILES));
  g_array_sort (all, compare_keys);

  gsize size_bytes = all->len * sizeof (SentFile);
  if (old && old->len == all->len && memcmp (old->data, all->data, size_bytes) == 0)
    return;
  inf_db_execute (self->db, NULL, "INSERT OR REPLACE INTO sent VALUES (?1, ?2)", INF_DB_ID (*host),
                  INF_DB_DATA (all->data, size_bytes));
  g_hash_table_insert (self->hosts, inf_peer_id_copy (host), g_steal_pointer (&all));
  if (g_hash_table_size (self->hosts) > MAX_HOSTS)
    forget_oldest_host (self);
}

static guint32
to_hours (gint64 unix_us)
{
  return (guint32)(unix_us / G_TIME_SPAN_HOUR);
}

/**
 * inf_sent_files_note_software:
 * @tree: the software of a job that @host has staged
 * @is_requested: (nullable): for each entry of @tree, whether @host has downloaded it for that job
 *
 * Only downloads count, so a host gains nothing by pretending to have a file. Nor do the packages
 * count that hosts have installed.
 */
void
inf_sent_files_note_software (InfSentFiles *self, const InfPeerId *host, const InfTree *tree,
                              const guint8 *is_requested, gint64 now_unix_us)
{
  GArray *old = g_hash_table_lookup (self->hosts, host);
  g_autoptr (InfFileSample) sample = inf_file_sample_new ();
  g_autoptr (InfFileSample) downloaded = inf_file_sample_new ();
  g_autoptr (GArray) files = g_array_new (FALSE, FALSE, sizeof (SentFile));
  guint64 since_unix_hours = 0;

  inf_file_sample_add_tree (sample, tree);
  limit_sample (sample);
  for (guint i = 0; is_requested && i < tree->len; i++)
    if (is_requested[i])
      inf_file_sample_add (downloaded, &inf_tree_get (tree, i)->object);
  g_array_sort (downloaded, compare_keys);

  for (guint i = 0; i < sample->len; i++)
    {
      SentFile file = { g_array_index (sample, SampledFile, i).key, to_hours (now_unix_us), 1 };
      const SentFile *known = find_file (old, file.key);
      gboolean is_downloaded = g_array_binary_search (downloaded, &file.key, compare_keys, NULL);

      /* Hosts evict the least recently used files first, so the older ones are gone too. */
      if (is_downloaded && known && known->n_downloads > 0)
        {
          file.n_downloads = MIN (known->n_downloads + 1, MAX_DOWNLOADS);
          since_unix_hours = MAX (since_unix_hours, (guint64)known->used_unix_hours + 1);
        }
      if (is_downloaded || known)
        g_array_append_val (files, file);
    }
  update_host (self, host, files, since_unix_hours);
}

/* @sample: of inputs that @host has staged, or of outputs that it has returned */
void
inf_sent_files_note_data (InfSentFiles *self, const InfPeerId *host, InfFileSample *sample,
                          gint64 now_unix_us)
{
  GArray *old = g_hash_table_lookup (self->hosts, host);
  g_autoptr (GArray) files = g_array_new (FALSE, FALSE, sizeof (SentFile));

  limit_sample (sample);
  for (guint i = 0; i < sample->len; i++)
    {
      SentFile file = { g_array_index (sample, SampledFile, i).key, to_hours (now_unix_us) };
      const SentFile *known = find_file (old, file.key);

      /* A host must not clear its count by returning software as an output. */
      if (known)
        file.n_downloads = known->n_downloads;
      g_array_append_val (files, file);
    }
  update_host (self, host, files, 0);
}

static gboolean
is_cached (const SentFile *file, gint64 now_unix_us)
{
  if (file->n_downloads > 0)
    return file->n_downloads < MAX_DOWNLOADS;
  return to_hours (now_unix_us) <= (guint64)file->used_unix_hours + DATA_EXPIRY_HOURS;
}

/**
 * inf_sent_files_count_bytes:
 * @sample: (nullable): from inf_file_sample_encode(), possibly damaged
 *
 * Returns: an estimate of how much of the job's files @host need not download again
 */
guint64
inf_sent_files_count_bytes (const InfSentFiles *self, const InfPeerId *host, GBytes *sample,
                            gint64 now_unix_us)
{
  GArray *sent = g_hash_table_lookup (self->hosts, host);
  gsize size_bytes = 0;
  const SampledFile *files = sample ? g_bytes_get_data (sample, &size_bytes) : NULL;
  guint64 cached_bytes = 0;

  for (gsize i = 0; sent && i < size_bytes / sizeof *files; i++)
    {
      const SentFile *file = find_file (sent, files[i].key);

      if (file && is_cached (file, now_unix_us))
        cached_bytes += files[i].size_bytes;
    }
  return cached_bytes;
}
