#include "grid/submit/inputs/inf-git-objects.h"

#include "common/inf-fd.h"

#include <fcntl.h>
#include <gio/gio.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

/* See gitformat-pack(5). Objects are named by their hashes in hexadecimal. */

#define MAX_OBJECT_BYTES (16 << 20)
/* A host may have written the repository, so all work is counted, as bytes. */
#define MAX_WORK_BYTES (256 << 20)
#define STEP_BYTES 256  /* for each file, delta or name that is looked at */
#define MAX_DELTAS 1000 /* on top of each other; Git's default is 50 */
#define MAX_HASH_BYTES 32
#define SHA1_BYTES 20
#define BLOCK_BYTES 4096

#define INDEX_MAGIC "\377tOc\0\0\0\2"
#define INDEX_FANOUT_OFFSET 8
#define INDEX_NAMES_OFFSET (INDEX_FANOUT_OFFSET + 256 * 4)
#define INDEX_LARGE_FLAG 0x80000000u

#define TYPE_OFFSET_DELTA 6
#define TYPE_NAMED_DELTA 7
#define MORE_FLAG 0x80
#define DEFAULT_COPY_BYTES 0x10000

#define TREE_MODE "40000 "
#define SUBMODULE_MODE "160000 "

struct _InfGitObjects
{
  char *dir;
  gsize hash_bytes;
  gsize work_bytes;
  char *root;        /* the tree of the commit */
  GHashTable *trees; /* each Tree that has been read, by its name */
};

typedef struct
{
  GBytes *content;
  GTree *entries; /* "MODE FILE" by FILE. Its hash follows the NUL */
} Tree;

/* The unread part of untrusted bytes. */
typedef struct
{
  const guint8 *at;
  const guint8 *end;
  gboolean has_failed;
} Cursor;

/* Returns whether the work may go on. */
static gboolean
spend (InfGitObjects *self, gsize work_bytes)
{
  self->work_bytes += work_bytes;
  return self->work_bytes <= MAX_WORK_BYTES;
}

static guint8
take_byte (Cursor *cursor)
{
  if (cursor->at == cursor->end)
    {
      cursor->has_failed = TRUE;
      return 0;
    }
  cursor->at++;
  return cursor->at[-1];
}

static void
skip_size (Cursor *cursor)
{
  guint8 byte = MORE_FLAG;

  while (byte & MORE_FLAG)
    byte = take_byte (cursor);
}

static Cursor
start_cursor (GBytes *bytes)
{
  gsize size_bytes;
  const guint8 *data = g_bytes_get_data (bytes, &size_bytes);

  return (Cursor){ data, size_bytes > 0 ? data + size_bytes : data, FALSE };
}

static char *
format_name (const InfGitObjects *self, const guint8 *hash)
{
  gsize size_bytes = 2 * self->hash_bytes + 1;

  return sodium_bin2hex (g_malloc (size_bytes), size_bytes, hash, self->hash_bytes);
}

/* A named pipe must not block. */
static int
open_file (const char *path)
{
  return open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
}

static gboolean
read_at (int fd, guint64 offset, void *data, gsize size_bytes)
{
  return pread (fd, data, size_bytes, (off_t)offset) == (ssize_t)size_bytes;
}

/* Returns: (transfer full) (nullable): the content of the zlib stream at @offset */
static GBytes *
inflate_at (InfGitObjects *self, int fd, guint64 offset)
{
  g_autoptr (GZlibDecompressor) zlib = g_zlib_decompressor_new (G_ZLIB_COMPRESSOR_FORMAT_ZLIB);
  g_autoptr (GByteArray) content = g_byte_array_new ();
  GConverterResult result = G_CONVERTER_CONVERTED;

  while (result == G_CONVERTER_CONVERTED && content->len <= MAX_OBJECT_BYTES)
    {
      guint8 input[BLOCK_BYTES];
      guint8 output[4 * BLOCK_BYTES];
      gsize n_used = 0;
      gsize n_written = 0;
      ssize_t n_read = pread (fd, input, sizeof input, (off_t)offset);

      if (n_read <= 0)
        return NULL;
      result = g_converter_convert (G_CONVERTER (zlib), input, (gsize)n_read, output, sizeof output,
                                    G_CONVERTER_NO_FLAGS, &n_used, &n_written, NULL);
      g_byte_array_append (content, output, (guint)n_written);
      offset += n_used;
      if (!spend (self, n_used + n_written))
        return NULL;
    }
  return result == G_CONVERTER_FINISHED ? g_byte_array_free_to_bytes (g_steal_pointer (&content))
                                        : NULL;
}

static GBytes *
read_loose (InfGitObjects *self, const char *name)
{
  g_autofree char *path = g_strdup_printf ("%s/%.2s/%s", self->dir, name, name + 2);
  inf_autofd int fd = open_file (path);
  g_autoptr (GBytes) object = fd >= 0 ? inflate_at (self, fd, 0) : NULL;

  if (!object || g_bytes_get_size (object) == 0)
    return NULL;
  Cursor all = start_cursor (object);
  const guint8 *header_end = memchr (all.at, '\0', g_bytes_get_size (object));
  return header_end ? g_bytes_new (header_end + 1, (gsize)(all.end - header_end - 1)) : NULL;
}

static guint32
read_uint32 (int fd, guint64 offset)
{
  guint32 number;

  return read_at (fd, offset, &number, sizeof number) ? GUINT32_FROM_BE (number) : 0;
}

static guint64
read_pack_offset (const InfGitObjects *self, int index_fd, guint64 n_objects, guint64 position)
{
  /* The names are followed by a checksum for each object, and then by the offsets. */
  guint64 offsets = INDEX_NAMES_OFFSET + n_objects * (self->hash_bytes + 4);
  guint32 offset = read_uint32 (index_fd, offsets + 4 * position);

  if (!(offset & INDEX_LARGE_FLAG))
    return offset;
  guint64 large = offsets + 4 * n_objects + 8 * (guint64)(offset & ~INDEX_LARGE_FLAG);
  return (guint64)read_uint32 (index_fd, large) << 32 | read_uint32 (index_fd, large + 4);
}

/* Returns: where the object @name is in the pack of @index_fd, or 0 */
static guint64
find_in_index (const InfGitObjects *self, int index_fd, const char *name)
{
  guint8 hash[MAX_HASH_BYTES];
  guint64 n_objects = read_uint32 (index_fd, INDEX_NAMES_OFFSET - 4);
  guint64 low = 0;
  guint64 high = n_objects;

  if (!read_at (index_fd, 0, hash, INDEX_FANOUT_OFFSET)
      || memcmp (hash, INDEX_MAGIC, INDEX_FANOUT_OFFSET) != 0)
    return 0;
  while (low < high)
    {
      guint64 middle = (low + high) / 2;

      if (!read_at (index_fd, INDEX_NAMES_OFFSET + middle * self->hash_bytes, hash,
                    self->hash_bytes))
        return 0;
      g_autofree char *found = format_name (self, hash);
      int order = strcmp (found, name);
      if (order == 0)
        return read_pack_offset (self, index_fd, n_objects, middle);
      if (order < 0)
        low = middle + 1;
      else
        high = middle;
    }
  return 0;
}

/* Reads the bytes of a little-endian number that the low bits of @present select. */
static gsize
take_sparse_number (Cursor *cursor, guint present, guint n_bytes)
{
  gsize number = 0;

  for (guint i = 0; i < n_bytes; i++)
    if (present & (1u << i))
      number |= (gsize)take_byte (cursor) << (8 * i);
  return number;
}

static GBytes *
apply_delta (InfGitObjects *self, GBytes *base, GBytes *delta)
{
  g_autoptr (GByteArray) content = g_byte_array_new ();
  const Cursor source = start_cursor (base);
  Cursor cursor = start_cursor (delta);

  skip_size (&cursor);
  skip_size (&cursor);
  while (cursor.at < cursor.end)
    {
      guint8 command = take_byte (&cursor);
      gboolean is_copy = (command & MORE_FLAG) != 0;
      gsize offset = is_copy ? take_sparse_number (&cursor, command, 4) : 0;
      gsize size_bytes = is_copy ? take_sparse_number (&cursor, command >> 4, 3) : command;
      const Cursor *from = is_copy ? &source : &cursor;

      if (is_copy && size_bytes == 0)
        size_bytes = DEFAULT_COPY_BYTES;
      if (size_bytes == 0 || offset + size_bytes > (gsize)(from->end - from->at)
          || content->len > MAX_OBJECT_BYTES || !spend (self, size_bytes))
        return NULL;
      g_byte_array_append (content, from->at + offset, (guint)size_bytes);
      if (!is_copy)
        cursor.at += size_bytes;
    }
  return cursor.has_failed ? NULL : g_byte_array_free_to_bytes (g_steal_pointer (&content));
}

static guint64
take_distance (Cursor *cursor)
{
  guint8 byte = take_byte (cursor);
  guint64 distance = byte & ~MORE_FLAG;

  while (byte & MORE_FLAG)
    {
      byte = take_byte (cursor);
      distance = (distance + 1) << 7 | (byte & ~MORE_FLAG);
    }
  return distance;
}

/* @n_deltas: how many objects are waiting for this one as their base */
static GBytes *
read_packed (InfGitObjects *self, int index_fd, int pack_fd, guint64 offset, guint n_deltas)
{
  guint8 header[2 * MAX_HASH_BYTES] = { 0 };
  Cursor cursor = { header, header + MAX_HASH_BYTES, FALSE };
  guint64 base_offset = 0;

  if (offset == 0 || n_deltas > MAX_DELTAS || !spend (self, STEP_BYTES)
      || pread (pack_fd, header, sizeof header, (off_t)offset) <= 0)
    return NULL;
  guint type = header[0] >> 4 & 7;
  skip_size (&cursor);
  if (type == TYPE_OFFSET_DELTA)
    {
      guint64 distance = take_distance (&cursor);

      base_offset = offset - MIN (distance, offset);
    }
  else if (type == TYPE_NAMED_DELTA)
    {
      g_autofree char *name = format_name (self, cursor.at);

      base_offset = find_in_index (self, index_fd, name);
      cursor.at += self->hash_bytes;
    }
  guint64 data_offset = offset + (guint64)(cursor.at - header);
  if (type < TYPE_OFFSET_DELTA)
    return inflate_at (self, pack_fd, data_offset);

  g_autoptr (GBytes) base = read_packed (self, index_fd, pack_fd, base_offset, n_deltas + 1);
  g_autoptr (GBytes) delta = base ? inflate_at (self, pack_fd, data_offset) : NULL;
  return delta ? apply_delta (self, base, delta) : NULL;
}

static GBytes *
read_object (InfGitObjects *self, const char *name)
{
  GBytes *content = read_loose (self, name);
  g_autofree char *packs = g_build_filename (self->dir, "pack", NULL);
  g_autoptr (GDir) dir = content ? NULL : g_dir_open (packs, 0, NULL);

  while (dir && !content && spend (self, STEP_BYTES))
    {
      const char *file = g_dir_read_name (dir);

      if (!file)
        break;
      if (!g_str_has_suffix (file, ".idx"))
        continue;
      g_autofree char *index_path = g_build_filename (packs, file, NULL);
      g_autofree char *pack_path
          = g_strdup_printf ("%.*spack", (int)(strlen (index_path) - strlen ("idx")), index_path);
      inf_autofd int index_fd = open_file (index_path);
      inf_autofd int pack_fd = open_file (pack_path);
      if (index_fd >= 0 && pack_fd >= 0)
        content = read_packed (self, index_fd, pack_fd, find_in_index (self, index_fd, name), 0);
    }
  return content;
}

static void
tree_free (gpointer data)
{
  Tree *tree = data;

  g_tree_unref (tree->entries);
  g_bytes_unref (tree->content);
  g_free (tree);
}

/* Returns: (transfer full) (nullable): the files of @commit, if that can be read */
InfGitObjects *
inf_git_objects_open (const char *objects_dir, const char *commit)
{
  g_autoptr (InfGitObjects) self = g_new0 (InfGitObjects, 1);
  gsize n_digits = strlen (commit);

  self->dir = g_strdup (objects_dir);
  self->hash_bytes = n_digits / 2;
  self->trees = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, tree_free);
  if (self->hash_bytes != SHA1_BYTES && self->hash_bytes != MAX_HASH_BYTES)
    return NULL;

  g_autoptr (GBytes) content = read_object (self, commit);
  if (!content || g_bytes_get_size (content) < strlen ("tree ") + n_digits)
    return NULL;
  const char *text = g_bytes_get_data (content, NULL);
  self->root = g_strndup (text + strlen ("tree "), n_digits);
  return strspn (self->root, "0123456789abcdef") == n_digits ? g_steal_pointer (&self) : NULL;
}

void
inf_git_objects_free (InfGitObjects *self)
{
  g_free (self->dir);
  g_free (self->root);
  g_hash_table_unref (self->trees);
  g_free (self);
}

/* Returns: (transfer full) (nullable): entries that point into @content */
static GTree *
index_entries (InfGitObjects *self, GBytes *content)
{
  g_autoptr (GTree) entries = g_tree_new ((GCompareFunc)strcmp);
  Cursor cursor = start_cursor (content);

  while (cursor.at < cursor.end)
    {
      char *entry = (char *)cursor.at;
      const guint8 *nul = memchr (cursor.at, '\0', (gsize)(cursor.end - cursor.at));
      char *space = nul ? strchr (entry, ' ') : NULL;

      if (!space || (gsize)(cursor.end - nul) <= self->hash_bytes || !spend (self, STEP_BYTES))
        return NULL;
      g_tree_insert (entries, space + 1, entry);
      cursor.at = nul + 1 + self->hash_bytes;
    }
  return g_steal_pointer (&entries);
}

/* Returns: (transfer none) (nullable) */
static const Tree *
get_tree (InfGitObjects *self, const char *name)
{
  if (!spend (self, STEP_BYTES))
    return NULL;
  Tree *tree = g_hash_table_lookup (self->trees, name);
  if (tree)
    return tree;
  g_autoptr (GBytes) content = read_object (self, name);
  GTree *entries = content ? index_entries (self, content) : NULL;
  if (!entries)
    return NULL;
  tree = g_new (Tree, 1);
  *tree = (Tree){ g_steal_pointer (&content), entries };
  g_hash_table_insert (self->trees, g_strdup (name), tree);
  return tree;
}

static gboolean
is_blob (const InfGitObjects *self, const char *name, GBytes *content)
{
  g_autoptr (GChecksum) checksum
      = g_checksum_new (self->hash_bytes == SHA1_BYTES ? G_CHECKSUM_SHA1 : G_CHECKSUM_SHA256);
  g_autofree char *header = g_strdup_printf ("blob %" G_GSIZE_FORMAT, g_bytes_get_size (content));

  g_checksum_update (checksum, (const guchar *)header, (gssize)strlen (header) + 1);
  g_checksum_update (checksum, g_bytes_get_data (content, NULL),
                     (gssize)g_bytes_get_size (content));
  return g_str_equal (g_checksum_get_string (checksum), name);
}

/* Compares @content with the file at @path, which is relative to the top of the work tree. */
InfGitFileState
inf_git_objects_compare (InfGitObjects *self, const char *path, GBytes *content)
{
  g_auto (GStrv) files = g_strsplit (path, "/", -1);
  g_autofree char *name = g_strdup (self->root);

  for (char **file = files; *file; file++)
    {
      const Tree *tree = get_tree (self, name);
      const char *entry = tree ? g_tree_lookup (tree->entries, *file) : NULL;

      if (!tree || (entry && g_str_has_prefix (entry, SUBMODULE_MODE)))
        return INF_GIT_FILE_UNKNOWN;
      if (!entry || (file[1] && !g_str_has_prefix (entry, TREE_MODE)))
        return INF_GIT_FILE_UNTRACKED;
      g_free (name);
      name = format_name (self, (const guint8 *)entry + strlen (entry) + 1);
    }
  return is_blob (self, name, content) ? INF_GIT_FILE_SAME : INF_GIT_FILE_CHANGED;
}
