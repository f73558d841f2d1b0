#include "grid/software/inf-executable.h"

#include "common/inf-fd.h"

#include <elf.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* Reads the parts of an ELF file that the loader uses to find libraries (System V ABI, chapter
 * 5). The file is not mapped, because a compiler may be rewriting it. */

#define MAX_SEGMENTS 64
#define MAX_ENTRIES 512
#define MAX_STRING_BYTES 4096
#define MAX_TABLE_BYTES (1 << 20)

/* Returns the number of complete items that were read. */
static gsize
read_items (int fd, guint64 offset, void *items, gsize item_bytes, gsize n_items)
{
  gssize n = offset <= G_MAXINT64 ? pread (fd, items, item_bytes * n_items, (off_t)offset) : 0;

  return n > 0 ? (gsize)n / item_bytes : 0;
}

static gboolean
contains (const char *strings, gsize size_bytes, const char *part)
{
  return memmem (strings, size_bytes, part, strlen (part)) != NULL;
}

/* Returns whether the program certainly does not use MPI. @strings is the ELF string table, which
 * contains the names of all imported symbols. If an unrelated string is mistaken for such a name,
 * the only effect is that Open MPI is sent needlessly. */
static gboolean
is_self_contained (const InfExecutable *self, const char *strings, gsize size_bytes)
{
  static const char *const plain[]
      = { "libc.so.6", "libm.so.6", "libstdc++.so.6", "libgcc_s.so.1", NULL };
  static const char *const escape_symbols[]
      = { "/",      "MPI",   "dlopen",  "dlmopen", "exec",  "spawn",
          "system", "popen", "wordexp", "fork",    "clone", "syscall" };

  if (self->needed->len == 0)
    return FALSE;
  for (guint i = 0; i < self->needed->len; i++)
    if (!g_strv_contains (plain, self->needed->pdata[i]))
      return FALSE;
  for (guint i = 0; i < G_N_ELEMENTS (escape_symbols); i++)
    if (contains (strings, size_bytes, escape_symbols[i]))
      return FALSE;
  return TRUE;
}

static void
read_imports (InfExecutable *self, int fd, guint64 offset, guint64 size_bytes)
{
  if (size_bytes == 0 || size_bytes > MAX_TABLE_BYTES)
    return;
  g_autofree char *strings = g_malloc (size_bytes);
  if (read_items (fd, offset, strings, size_bytes, 1) != 1)
    return;
  self->is_self_contained = is_self_contained (self, strings, size_bytes);
  self->uses_mpi_io = contains (strings, size_bytes, "MPI_File_open")
                      || contains (strings, size_bytes, "mpi_file_open");
}

static void
read_dynamic (InfExecutable *self, int fd, guint64 offset, const Elf64_Phdr *segments,
              gsize n_segments, gboolean reads_imports)
{
  Elf64_Dyn entries[MAX_ENTRIES];
  gsize n_entries = read_items (fd, offset, entries, sizeof *entries, MAX_ENTRIES);
  guint64 address = 0, strings = 0, strings_bytes = 0;

  for (gsize i = 0; i < n_entries && entries[i].d_tag != DT_NULL; i++)
    if (entries[i].d_tag == DT_STRTAB)
      address = entries[i].d_un.d_ptr;
    else if (entries[i].d_tag == DT_STRSZ)
      strings_bytes = entries[i].d_un.d_val;
  for (gsize i = 0; i < n_segments; i++)
    if (segments[i].p_type == PT_LOAD && address - segments[i].p_vaddr < segments[i].p_filesz)
      strings = segments[i].p_offset + (address - segments[i].p_vaddr);

  for (gsize i = 0; strings > 0 && i < n_entries && entries[i].d_tag != DT_NULL; i++)
    {
      gboolean is_path = entries[i].d_tag == DT_RPATH || entries[i].d_tag == DT_RUNPATH;
      char text[MAX_STRING_BYTES + 1];

      if (!is_path && entries[i].d_tag != DT_NEEDED)
        continue;
      text[read_items (fd, strings + entries[i].d_un.d_val, text, 1, MAX_STRING_BYTES)] = '\0';
      char **search_path = entries[i].d_tag == DT_RPATH ? &self->rpath : &self->runpath;
      if (!is_path)
        g_ptr_array_add (self->needed, g_strdup (text));
      else if (!*search_path)
        *search_path = g_strdup (text);
    }
  if (reads_imports)
    read_imports (self, fd, strings, strings_bytes);
}

static InfExecutable *
read_file (int fd, gboolean reads_imports)
{
  Elf64_Ehdr header;
  Elf64_Phdr segments[MAX_SEGMENTS];

  if (read_items (fd, 0, &header, sizeof header, 1) != 1
      || memcmp (header.e_ident, ELFMAG, SELFMAG) != 0 || header.e_ident[EI_CLASS] != ELFCLASS64
      || header.e_phentsize != sizeof *segments)
    return NULL;

  InfExecutable *self = g_new0 (InfExecutable, 1);
  gsize n_segments = read_items (fd, header.e_phoff, segments, sizeof *segments,
                                 MIN (header.e_phnum, MAX_SEGMENTS));
  self->machine = header.e_machine;
  self->needed = g_ptr_array_new_with_free_func (g_free);
  for (gsize i = 0; i < n_segments; i++)
    if (segments[i].p_type == PT_DYNAMIC)
      read_dynamic (self, fd, segments[i].p_offset, segments, n_segments, reads_imports);
    else if (segments[i].p_type == PT_INTERP && !self->interpreter)
      {
        char text[MAX_STRING_BYTES];

        self->interpreter = g_strndup (text, read_items (fd, segments[i].p_offset, text, 1,
                                                         MIN (segments[i].p_filesz, sizeof text)));
      }
  return self;
}

/**
 * inf_executable_read:
 *
 * Returns: (transfer full) (nullable): the program's requirements, or %NULL if @fd is not a 64-bit
 *   ELF file in native byte order (a script, for example)
 */
InfExecutable *
inf_executable_read (int fd)
{
  return read_file (fd, TRUE);
}

/* Like inf_executable_read(). Also returns %NULL if @path cannot be opened. */
InfExecutable *
inf_executable_read_path (const char *path)
{
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

  return fd < 0 ? NULL : inf_executable_read (fd);
}

/* Like inf_executable_read(), but faster: it leaves @is_self_contained and @uses_mpi_io unset. */
InfExecutable *
inf_executable_read_links (int fd)
{
  return read_file (fd, FALSE);
}

void
inf_executable_free (InfExecutable *self)
{
  if (!self)
    return;
  g_ptr_array_unref (self->needed);
  g_free (self->interpreter);
  g_free (self->rpath);
  g_free (self->runpath);
  g_free (self);
}
