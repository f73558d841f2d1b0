#include "common/inf-tree.h"

#include "common/inf-error.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

/* An encoded entry is this header, its path and its target, which is empty unless it is a link.
 * Both strings end with NUL. This decodes much faster than a list of records. */
typedef struct __attribute__ ((packed))
{
  guint8 kind; /* with the write mode in the upper four bits */
  guint16 mode_le;
  gint64 mtime_unix_ns_le;
  guint64 size_bytes_le;
  InfObjectId id;
} Header;

/* Returns: (transfer full): a copy of @entry and its strings, for inf_tree_entry_free() */
InfTreeEntry *
inf_tree_entry_copy (const InfTreeEntry *entry)
{
  gsize path_bytes = strlen (entry->path) + 1;
  InfTreeEntry *copy = g_malloc (sizeof *copy + path_bytes);

  *copy = *entry;
  copy->path = memcpy (copy + 1, entry->path, path_bytes);
  copy->target = g_strdup (entry->target);
  return copy;
}

/* Overwrites an entry of a tree, except for its path. */
void
inf_tree_entry_assign (InfTreeEntry *entry, const InfTreeEntry *from)
{
  const InfTreeEntry old = *entry;

  *entry = *from;
  entry->path = old.path;
  entry->target = g_strdup (from->target);
  g_free ((char *)old.target);
}

void
inf_tree_entry_free (gpointer entry)
{
  g_free ((char *)((InfTreeEntry *)entry)->target);
  g_free (entry);
}

InfTree *
inf_tree_new (void)
{
  return g_ptr_array_new_with_free_func (inf_tree_entry_free);
}

/* Returns: (transfer none): the appended copy of @entry */
InfTreeEntry *
inf_tree_add (InfTree *tree, const InfTreeEntry *entry)
{
  g_ptr_array_add (tree, inf_tree_entry_copy (entry));
  return tree->pdata[tree->len - 1];
}

static int
compare_entries (gconstpointer a, gconstpointer b)
{
  const InfTreeEntry *const *one = a, *const *other = b;

  return strcmp ((*one)->path, (*other)->path);
}

void
inf_tree_sort (InfTree *tree)
{
  g_ptr_array_sort (tree, compare_entries);
}

/* Returns: the index that @path has, or would have, in the sorted @tree */
guint
inf_tree_search (const InfTree *tree, const char *path)
{
  guint low = 0, high = tree->len;

  while (low < high)
    {
      guint middle = low + (high - low) / 2;

      if (strcmp (inf_tree_get (tree, middle)->path, path) < 0)
        low = middle + 1;
      else
        high = middle;
    }
  return low;
}

/* Returns: (transfer none) (nullable): the entry of the sorted @tree whose path is @path */
InfTreeEntry *
inf_tree_lookup (const InfTree *tree, const char *path)
{
  guint i = inf_tree_search (tree, path);

  return i < tree->len && g_str_equal (inf_tree_get (tree, i)->path, path) ? tree->pdata[i] : NULL;
}

/* Returns: the total size of the files, or %G_MAXUINT64 on overflow */
guint64
inf_tree_count_bytes (const InfTree *tree)
{
  guint64 size_bytes = 0;

  for (guint i = 0; i < tree->len; i++)
    if (!g_uint64_checked_add (&size_bytes, size_bytes, inf_tree_get (tree, i)->object.size_bytes))
      return G_MAXUINT64;
  return size_bytes;
}

/* Returns: (nullable): why @entry is invalid by itself */
static const char *
find_problem (const InfTreeEntry *entry, const InfTreeRules *rules)
{
  if (!rules->path_is_valid (entry->path))
    return "is not a valid path";
  if (entry->kind > INF_ENTRY_LINK || entry->mode > 0777 || entry->write_mode > INF_WRITE_RESTARTED
      || (entry->kind != INF_ENTRY_FILE
          && (entry->mode || entry->object.size_bytes || inf_object_is_known (&entry->object))))
    return "has an invalid type, mode or size";
  if (entry->kind != INF_ENTRY_LINK)
    return entry->target ? "has a target, but is not a link" : NULL;
  if (!entry->target || !*entry->target || strlen (entry->target) >= PATH_MAX
      || (rules->target_is_valid && !rules->target_is_valid (entry->path, entry->target)))
    return "is a link with an invalid target";
  return NULL;
}

/* Checks the nearest parent that has an entry. Those above it were checked for that entry. */
static gboolean
is_in_directory (const InfTree *tree, guint index, const InfTreeRules *rules)
{
  const char *path = inf_tree_get (tree, index)->path, *name = strrchr (path, '/');

  /* Most entries are in the same directory as the previous one. */
  if (!name
      || (index > 0
          && strncmp (path, inf_tree_get (tree, index - 1)->path, (gsize)(name - path) + 1) == 0))
    return TRUE;
  g_autofree char *parent = g_strdup (path);
  for (char *slash; (slash = strrchr (parent, '/')) && slash != parent;)
    {
      *slash = '\0';
      const InfTreeEntry *found = inf_tree_lookup (tree, parent);
      if (found || rules->lists_parents)
        return found && found->kind == INF_ENTRY_DIRECTORY;
    }
  return TRUE;
}

/* @error: #INF_ERROR_INVALID, or #INF_ERROR_TOO_LARGE for too many entries or bytes */
gboolean
inf_tree_validate (const InfTree *tree, const InfTreeRules *rules, GError **error)
{
  if (tree->len > rules->max_entries)
    return inf_error_set (error, INF_ERROR_TOO_LARGE, "more than %u files", rules->max_entries);
  if (inf_tree_count_bytes (tree) > G_MAXINT64)
    return inf_error_set (error, INF_ERROR_TOO_LARGE, "the files are too large");
  for (guint i = 0; i < tree->len; i++)
    {
      const char *problem = find_problem (tree->pdata[i], rules);

      if (!problem && i > 0 && compare_entries (&tree->pdata[i - 1], &tree->pdata[i]) >= 0)
        problem = "is out of order or appears twice";
      if (!problem && !is_in_directory (tree, i, rules))
        problem = "is not in a directory";
      if (!problem)
        continue;
      g_autofree char *escaped = g_strescape (inf_tree_get (tree, i)->path, NULL);
      return inf_error_set (error, INF_ERROR_INVALID, "'%.200s' %s", escaped, problem);
    }
  return TRUE;
}

GBytes *
inf_tree_encode (const InfTree *tree)
{
  GString *out = g_string_new (NULL);

  for (guint i = 0; i < tree->len; i++)
    {
      const InfTreeEntry *entry = tree->pdata[i];
      const Header header = { (guint8)(entry->kind | entry->write_mode << 4),
                              GUINT16_TO_LE (entry->mode), GINT64_TO_LE (entry->mtime_unix_ns),
                              GUINT64_TO_LE (entry->object.size_bytes), entry->object.id };

      g_string_append_len (out, (const char *)&header, sizeof header);
      g_string_append_c (g_string_append (out, entry->path), '\0');
      g_string_append_c (g_string_append (out, entry->target ? entry->target : ""), '\0');
    }
  return g_string_free_to_bytes (out);
}

/* Returns: (nullable): the NUL-terminated string at *@offset, which is moved past it */
static const char *
read_string (const char *data, gsize size_bytes, gsize *offset)
{
  if (*offset >= size_bytes || !memchr (data + *offset, '\0', size_bytes - *offset))
    return NULL;
  const char *text = data + *offset;
  *offset += strlen (text) + 1;
  return text;
}

/* Fills the empty @tree from the untrusted @bytes, and validates it. Discard it on failure. */
gboolean
inf_tree_decode (InfTree *tree, GBytes *bytes, const InfTreeRules *rules, GError **error)
{
  gsize size_bytes, offset = 0;
  const char *data = g_bytes_get_data (bytes, &size_bytes);

  while (offset < size_bytes && tree->len <= rules->max_entries)
    {
      const Header *header = (const Header *)(data + offset);

      offset += sizeof *header;
      const char *path = read_string (data, size_bytes, &offset);
      const char *target = read_string (data, size_bytes, &offset);
      if (!path || !target)
        return inf_error_set (error, INF_ERROR_INVALID, "the last entry is truncated");
      const InfTreeEntry entry = {
        .path = path,
        .target = *target ? target : NULL,
        .kind = header->kind & 0xf,
        .write_mode = header->kind >> 4,
        .mode = GUINT16_FROM_LE (header->mode_le),
        .object = { header->id, GUINT64_FROM_LE (header->size_bytes_le) },
        .mtime_unix_ns = inf_file_time_clamp (GINT64_FROM_LE (header->mtime_unix_ns_le)),
      };
      inf_tree_add (tree, &entry);
    }
  return inf_tree_validate (tree, rules, error);
}

/* Limits a modification time to the supported range. Out-of-range times are not rejected, so
 * that an invalid time from a peer does not lose the file. */
gint64
inf_file_time_clamp (gint64 unix_ns)
{
  return CLAMP (unix_ns, 0, INF_FILE_TIME_MAX_UNIX_NS);
}

gint64
inf_file_time_from_timespec (const struct timespec *time)
{
  return inf_file_time_clamp (CLAMP ((gint64)time->tv_sec, -1, (gint64)G_MAXUINT32) * INF_NS_PER_S
                              + time->tv_nsec);
}

struct timespec
inf_file_time_to_timespec (gint64 unix_ns)
{
  return (struct timespec){ .tv_sec = unix_ns / INF_NS_PER_S, .tv_nsec = unix_ns % INF_NS_PER_S };
}

/**
 * inf_file_time_set:
 * @path: relative to @dir_fd; symbolic links are not followed
 *
 * Returns: whether the modification time was set; errno is set on failure
 */
gboolean
inf_file_time_set (int dir_fd, const char *path, gint64 mtime_unix_ns)
{
  const struct timespec times[]
      = { { .tv_nsec = UTIME_OMIT }, inf_file_time_to_timespec (mtime_unix_ns) };

  return utimensat (dir_fd, path, times, AT_SYMLINK_NOFOLLOW) == 0;
}
