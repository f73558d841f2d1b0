#include "tasks/integers/inf-block-reader.h"

#include "common/inf-plain-text.h"
#include "tasks/inf-builtin-memory.h"
#include "tasks/integers/inf-integer-parser.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The longest token to read: the digit limit, plus a sign and one more digit. That is enough for
 * the parser to reject an integer as too long. */
#define LONGEST_BYTES (INF_INTEGER_MAX_DIGITS + 2)
/* Spreadsheets and Windows editors start UTF-8 files with these bytes. */

/* Grows @block to @capacity_bytes. Its data is never NULL afterwards. */
void
inf_block_reserve (InfBlock *block, size_t capacity_bytes)
{
  if (block->capacity_bytes >= capacity_bytes && block->data)
    return;
  block->data = inf_builtin_realloc (block->data, capacity_bytes + 1, 1);
  block->capacity_bytes = capacity_bytes;
}

void
inf_block_clear (InfBlock *block)
{
  free (block->data);
  *block = (InfBlock){ .data = NULL };
}

/**
 * inf_block_reader_open:
 * @reader: (out): release it with inf_block_reader_close()
 * @path: a file or pipe, or "-" for standard input; must outlive @reader
 * @error: set to %INF_BUILTIN_IO on failure
 *
 * Opens the input. The caller must set block_size_bytes before reading the first block.
 */
bool
inf_block_reader_open (InfBlockReader *reader, const char *path, InfBuiltinError *error)
{
  struct stat status;

  if (strcmp (path, "-") == 0)
    *reader = (InfBlockReader){ .path = "standard input", .fd = dup (STDIN_FILENO) };
  else
    *reader = (InfBlockReader){ .path = path, .fd = open (path, O_RDONLY | O_CLOEXEC) };
  if (reader->fd < 0)
    return inf_builtin_error_set (error, INF_BUILTIN_IO, "cannot open input '%.380s': %s", path,
                                  strerror (errno));
  if (fstat (reader->fd, &status) == 0 && S_ISREG (status.st_mode))
    reader->file_size_bytes = (size_t)status.st_size;
  return true;
}

void
inf_block_reader_close (InfBlockReader *reader)
{
  if (reader->fd >= 0)
    close (reader->fd);
  reader->fd = -1;
  inf_block_clear (&reader->tail);
}

/* Reads until @block is full or the file ends. */
static bool
fill (InfBlockReader *reader, InfBlock *block, InfBuiltinError *error)
{
  bool is_first = reader->n_read_bytes == 0;

  while (block->size_bytes < block->capacity_bytes && !reader->at_end)
    {
      ssize_t n = read (reader->fd, block->data + block->size_bytes,
                        block->capacity_bytes - block->size_bytes);

      if (n < 0 && errno == EINTR)
        continue;
      if (n < 0)
        return inf_builtin_error_set (error, INF_BUILTIN_IO, "cannot read input '%.380s': %s",
                                      reader->path, strerror (errno));
      reader->at_end = n == 0;
      block->size_bytes += (size_t)n;
      reader->n_read_bytes += (size_t)n;
    }
  /* An input of any size is read in blocks, so it is not converted. */
  size_t mark_bytes = is_first ? inf_plain_text_measure_mark (block->data, block->size_bytes) : 0;
  if (mark_bytes == INF_PLAIN_TEXT_UTF16_MARK_BYTES)
    return inf_builtin_error_set (error, INF_BUILTIN_BAD_DATA,
                                  "the input is UTF-16 text; save it as UTF-8");
  memset (block->data, ' ', mark_bytes);
  return true;
}

/* Returns the offset after the last white space at or after @from, or 0 if there is none. */
static size_t
find_cut (const InfBlock *block, size_t from)
{
  for (size_t i = block->size_bytes; i > from; i--)
    if (inf_integer_is_space (block->data[i - 1]))
      return i;
  return 0;
}

static void
keep_tail (InfBlockReader *reader, InfBlock *block, size_t cut)
{
  InfBlock *tail = &reader->tail;

  tail->size_bytes = block->size_bytes - cut;
  inf_block_reserve (tail, tail->size_bytes);
  memcpy (tail->data, block->data + cut, tail->size_bytes);
  block->size_bytes = cut;
}

/**
 * inf_block_reader_next:
 * @block: (inout): its memory is reused; its size is 0 at the end of the file
 * @error: set to %INF_BUILTIN_IO on failure
 *
 * Reads the next block. A block without white space grows until its integer ends or exceeds the
 * digit limit. An oversized block is returned as the last one, for the parser to reject.
 */
bool
inf_block_reader_next (InfBlockReader *reader, InfBlock *block, InfBuiltinError *error)
{
  size_t searched = 0, capacity = reader->block_size_bytes;
  InfBlock *tail = &reader->tail;

  while (capacity <= tail->size_bytes)
    capacity *= 2;
  inf_block_reserve (block, capacity);
  block->size_bytes = tail->size_bytes;
  if (tail->size_bytes > 0)
    memcpy (block->data, tail->data, tail->size_bytes);
  tail->size_bytes = 0;
  for (;;)
    {
      size_t cut;

      if (!fill (reader, block, error))
        return false;
      cut = reader->at_end ? block->size_bytes : find_cut (block, searched);
      if (cut > 0 || reader->at_end || block->size_bytes > LONGEST_BYTES)
        {
          if (cut > 0)
            keep_tail (reader, block, cut);
          else
            reader->at_end = true;
          return true;
        }
      searched = block->size_bytes;
      inf_block_reserve (block, 2 * searched < LONGEST_BYTES ? 2 * searched : LONGEST_BYTES + 1);
    }
}
