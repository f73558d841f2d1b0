/* Reads the Singularity Image Format, version 1 (github.com/apptainer/sif). Its root file system is
 * a SquashFS, which a confined unsquashfs prints as a "pseudo file": a list of the entries, and
 * then the data of all files. So nothing is written under a name that the image chose. */

#include "grid/image/inf-image-sif.h"

#include "common/inf-error.h"
#include "grid/software/inf-confined.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MAGIC "SIF_MAGIC"
#define MAX_DESCRIPTORS 4096
#define MAX_LIST_BYTES (128 << 20)
#define SILENCE_TIMEOUT_US (10 * G_TIME_SPAN_MINUTE)
/* The comment after the list starts like an entry of this name. */
#define END_OF_LIST "#\n#"
#define DAMAGED "it is a damaged SIF file"

enum
{
  DATA_PARTITION = 0x4004,
  FILE_SYSTEM_SQUASHFS = 1,
  PARTITION_ROOT = 2,
  PARTITION_OVERLAY = 4,
};

/* The numbers in these two are little-endian. */
typedef struct __attribute__ ((packed))
{
  char launch_script[32];
  char magic[sizeof MAGIC];
  char unused[46];
  guint64 n_descriptors;
  guint64 descriptors_offset;
} Header;

typedef struct __attribute__ ((packed))
{
  guint32 data_type;
  guint8 is_used;
  char ids[12];
  guint64 offset;
  char unused[176];
  guint32 file_system;
  guint32 partition_type;
  char rest[376];
} Descriptor;

typedef struct
{
  InfImageUnpacker *unpacker;
  InfConfined *unsquashfs;
  guint64 list_bytes;
  guint64 data_bytes; /* of the files so far */
  gsize start;        /* of the unread part of the buffer */
  gsize end;
  char buffer[64 * 1024];
} Reader;

static gboolean
read_header (int fd, Header *header)
{
  return pread (fd, header, sizeof *header, 0) == sizeof *header
         && memcmp (header->magic, MAGIC, sizeof MAGIC) == 0;
}

gboolean
inf_image_is_sif (int fd)
{
  Header header;

  return read_header (fd, &header);
}

static gboolean
find_root (int fd, guint64 *ret_offset, GError **error)
{
  Header header;
  guint64 offset = 0;

  if (!read_header (fd, &header) || GUINT64_FROM_LE (header.n_descriptors) > MAX_DESCRIPTORS)
    return inf_error_set (error, INF_ERROR_INVALID, DAMAGED);
  for (guint64 i = 0; i < GUINT64_FROM_LE (header.n_descriptors); i++)
    {
      Descriptor part;
      guint64 position = GUINT64_FROM_LE (header.descriptors_offset) + i * sizeof part;

      if (pread (fd, &part, sizeof part, (off_t)position) != sizeof part)
        return inf_error_set (error, INF_ERROR_INVALID, DAMAGED);
      if (!part.is_used || GUINT32_FROM_LE (part.data_type) != DATA_PARTITION)
        continue;
      if (GUINT32_FROM_LE (part.partition_type) == PARTITION_OVERLAY)
        return inf_error_set (error, INF_ERROR_UNSUPPORTED,
                              "it has an overlay; build an image that includes those files");
      if (GUINT32_FROM_LE (part.partition_type) == PARTITION_ROOT
          && GUINT32_FROM_LE (part.file_system) == FILE_SYSTEM_SQUASHFS)
        offset = GUINT64_FROM_LE (part.offset);
    }
  if (offset == 0)
    return inf_error_set (error, INF_ERROR_UNSUPPORTED,
                          "it has no SquashFS root; build it without encryption and OCI layers");
  *ret_offset = offset;
  return TRUE;
}

static InfConfined *
start_unsquashfs (int fd, guint64 offset, GError **error)
{
  g_autofree char *program = g_find_program_in_path ("/usr/bin/unsquashfs")
                                 ?: g_find_program_in_path ("/usr/sbin/unsquashfs");
  g_autofree char *fd_path = g_strdup_printf ("/proc/self/fd/%d", fd);
  g_autofree char *path = realpath (fd_path, NULL);
  g_autofree char *offset_text = g_strdup_printf ("%" G_GUINT64_FORMAT, offset);
  g_autoptr (InfConfinedRoot) root = inf_confined_root_new ();
  const char *const argv[] = { program,     "-quiet", "-no-progress", "-no-xattrs", "-offset",
                               offset_text, "-pf",    "/dev/stdout",  path,         NULL };

  if (!program)
    {
      inf_error_set (error, INF_ERROR_UNSUPPORTED,
                     "a SIF file needs unsquashfs; install the package squashfs-tools");
      return NULL;
    }
  if (!path)
    {
      inf_error_set (error, INF_ERROR_FAILED, "it was removed while it was being read");
      return NULL;
    }
  inf_confined_root_mount (root, path);
  return inf_confined_start (root, argv, (const char *const[]){ NULL }, "/", error);
}

/* Returns: the number of new bytes in the buffer, 0 after unsquashfs has succeeded, or -1 */
static gssize
fill_buffer (Reader *reader, GError **error)
{
  gssize n_bytes = inf_confined_read (reader->unsquashfs, reader->buffer, sizeof reader->buffer,
                                      g_get_monotonic_time () + SILENCE_TIMEOUT_US,
                                      reader->unpacker->copy, error);

  if (n_bytes < 0)
    g_prefix_error (error, "unsquashfs: ");
  reader->start = 0;
  reader->end = (gsize)MAX (n_bytes, 0);
  return n_bytes;
}

static gboolean
read_bytes (Reader *reader, char *buffer, gsize size_bytes, GError **error)
{
  while (size_bytes > 0)
    {
      if (reader->start == reader->end && fill_buffer (reader, error) < 0)
        return FALSE;
      gsize n_bytes = MIN (size_bytes, reader->end - reader->start);
      if (n_bytes == 0)
        return inf_error_set (error, INF_ERROR_INVALID, DAMAGED);
      memcpy (buffer, reader->buffer + reader->start, n_bytes);
      reader->start += n_bytes;
      buffer += n_bytes;
      size_bytes -= n_bytes;
    }
  return TRUE;
}

static gboolean
read_file_data (void *buffer, gsize size_bytes, gpointer data, GError **error)
{
  Reader *reader = data;

  return read_bytes (reader, buffer, size_bytes, error)
         && inf_copy_advance (reader->unpacker->copy, size_bytes, error);
}

/* Reads a part of the list, and the character @end after it.
 * Returns: (transfer none) (nullable): the text, which is added to @fields */
static const char *
read_field (Reader *reader, char end, gboolean has_escapes, GPtrArray *fields, GError **error)
{
  g_autoptr (GString) text = g_string_new (NULL);

  for (; reader->list_bytes < MAX_LIST_BYTES; reader->list_bytes++)
    {
      char c = '\0';

      if (!read_bytes (reader, &c, 1, error))
        return NULL;
      if (c == end)
        {
          /* This is about the memory that a field needs besides its text. */
          reader->list_bytes += 32;
          g_ptr_array_add (fields, g_strdup (text->str));
          return fields->pdata[fields->len - 1];
        }
      if (has_escapes && c == '\\' && !read_bytes (reader, &c, 1, error))
        return NULL;
      g_string_append_c (text, c);
    }
  inf_error_set (error, INF_ERROR_TOO_LARGE, "it has too many files");
  return NULL;
}

/* @fields: receives the path, the type and the details of each entry */
static gboolean
read_list (Reader *reader, GPtrArray *fields, GError **error)
{
  for (;;)
    {
      const char *path = read_field (reader, ' ', TRUE, fields, error);
      const char *type = path ? read_field (reader, ' ', FALSE, fields, error) : NULL;
      const char *details = type ? read_field (reader, '\n', *type == 'L', fields, error) : NULL;
      guint64 size_bytes;

      if (!details)
        return FALSE;
      if (g_str_equal (path, END_OF_LIST) && g_str_equal (type, "START"))
        break;
      if (*type == 'R' && sscanf (details, "%*u %*o %*u %*u %" G_GUINT64_FORMAT, &size_bytes) == 1)
        inf_copy_expect (reader->unpacker->copy, size_bytes);
    }
  char last_line[sizeof "#\n" - 1];
  g_ptr_array_set_size (fields, (int)fields->len - 3);
  return read_bytes (reader, last_line, sizeof last_line, error);
}

/* @details: "TIME MODE UID GID", and then a link's target, or a file's size and offset */
static gboolean
add_entry (Reader *reader, const char *path, char type, const char *details, InfImageTree *tree,
           GError **error)
{
  g_auto (GStrv) values = g_strsplit (details, " ", type == 'S' ? 5 : 7);
  InfTreeEntry entry = { .path = path };

  switch (type)
    {
    case 'L':
      return inf_image_tree_add_hard_link (tree, path, details, error);
    case 'D':
      entry.kind = INF_ENTRY_DIRECTORY;
      break;
    case 'S':
      if (g_strv_length (values) != 5)
        return inf_error_set (error, INF_ERROR_INVALID, DAMAGED);
      entry.kind = INF_ENTRY_LINK;
      entry.target = values[4];
      break;
    case 'R':
      if (g_strv_length (values) < 6
          || g_ascii_strtoull (values[5], NULL, 10) != reader->data_bytes)
        return inf_error_set (error, INF_ERROR_INVALID, DAMAGED);
      entry.kind = INF_ENTRY_FILE;
      entry.mtime_unix_ns = INF_NS_PER_S * (guint32)g_ascii_strtoull (values[0], NULL, 10);
      entry.mode = g_ascii_strtoull (values[1], NULL, 8) & 0111 ? 0755 : 0644;
      entry.object.size_bytes = g_ascii_strtoull (values[4], NULL, 10);
      if (!inf_image_unpacker_store (reader->unpacker, &entry, read_file_data, reader, error))
        return FALSE;
      reader->data_bytes += entry.object.size_bytes;
      break;
    case 'B':
    case 'C':
    case 'I':
      return inf_image_tree_add_special (tree, path, error);
    default:
      return inf_error_set (error, INF_ERROR_INVALID, DAMAGED);
    }
  return inf_image_tree_add (tree, &entry, error);
}

/* Like inf_image_unpack_tar(), for an untrusted SIF file. */
gboolean
inf_image_unpack_sif (InfImageUnpacker *unpacker, int fd, InfImageTree *tree, GError **error)
{
  g_autoptr (GPtrArray) fields = g_ptr_array_new_with_free_func (g_free);
  g_autofree Reader *reader = g_new0 (Reader, 1);
  guint64 offset = 0;

  if (!find_root (fd, &offset, error))
    return FALSE;
  g_autoptr (InfConfined) unsquashfs = start_unsquashfs (fd, offset, error);
  if (!unsquashfs)
    return FALSE;
  reader->unpacker = unpacker;
  reader->unsquashfs = unsquashfs;
  if (!read_list (reader, fields, error))
    return FALSE;

  inf_image_tree_start_layer (tree);
  for (guint i = 0; i < fields->len; i += 3)
    {
      const char *type = fields->pdata[i + 1];

      if (!add_entry (reader, fields->pdata[i], *type, fields->pdata[i + 2], tree, error))
        return FALSE;
    }
  /* Only the exit status shows that all data was intact. */
  if (reader->start == reader->end && fill_buffer (reader, error) < 0)
    return FALSE;
  if (reader->start != reader->end)
    return inf_error_set (error, INF_ERROR_INVALID, DAMAGED);
  return TRUE;
}
