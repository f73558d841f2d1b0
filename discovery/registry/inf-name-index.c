#include "discovery/registry/inf-name-index.h"

#include <string.h>

/* The names are divided into blocks, so that a removal moves little memory. */
#define BLOCK_NAMES 128

/* @text has "/", the folded name and a NUL byte for each resource. A search for "/", a term and a
 * NUL byte therefore finds the exact matches. */
typedef struct
{
  GString *text;
  guint n_names;
  guint ends[BLOCK_NAMES]; /* the offset in @text after each name */
  InfResource *resources[BLOCK_NAMES];
} Block;

struct _InfNameIndex
{
  GPtrArray *blocks;
  GPtrArray *open_blocks; /* the blocks that are not full */
  GHashTable *block_of;   /* InfResource → Block */
  gsize size_bytes;
};

static void
block_free (gpointer data)
{
  Block *block = data;

  g_string_free (block->text, TRUE);
  g_free (block);
}

InfNameIndex *
inf_name_index_new (void)
{
  InfNameIndex *index = g_new0 (InfNameIndex, 1);

  index->blocks = g_ptr_array_new_with_free_func (block_free);
  index->open_blocks = g_ptr_array_new ();
  index->block_of = g_hash_table_new (NULL, NULL);
  return index;
}

void
inf_name_index_free (InfNameIndex *index)
{
  g_ptr_array_unref (index->blocks);
  g_ptr_array_unref (index->open_blocks);
  g_hash_table_unref (index->block_of);
  g_free (index);
}

void
inf_name_index_add (InfNameIndex *index, InfResource *resource)
{
  g_autofree char *folded = inf_resource_fold_name (resource->name);

  if (index->open_blocks->len == 0)
    {
      Block *added = g_new0 (Block, 1);
      added->text = g_string_new (NULL);
      g_ptr_array_add (index->blocks, added);
      g_ptr_array_add (index->open_blocks, added);
    }
  Block *block = index->open_blocks->pdata[index->open_blocks->len - 1];
  g_string_append_c (block->text, '/');
  g_string_append_len (block->text, folded, (gssize)strlen (folded) + 1);
  block->ends[block->n_names] = (guint)block->text->len;
  block->resources[block->n_names++] = resource;
  if (block->n_names == BLOCK_NAMES)
    g_ptr_array_remove_index (index->open_blocks, index->open_blocks->len - 1);
  g_hash_table_insert (index->block_of, resource, block);
  index->size_bytes += strlen (folded) + 2;
}

/* @resource: the pointer that was added */
void
inf_name_index_remove (InfNameIndex *index, const InfResource *resource)
{
  Block *block = g_hash_table_lookup (index->block_of, resource);
  guint i = 0;

  g_hash_table_remove (index->block_of, resource);
  while (block->resources[i] != resource)
    i++;
  guint start = i > 0 ? block->ends[i - 1] : 0, length = block->ends[i] - start;
  g_string_erase (block->text, start, length);
  index->size_bytes -= length;
  if (block->n_names-- == BLOCK_NAMES)
    g_ptr_array_add (index->open_blocks, block);
  for (; i < block->n_names; i++)
    {
      block->ends[i] = block->ends[i + 1] - length;
      block->resources[i] = block->resources[i + 1];
    }
}

/* Returns how much memory the search for one term reads. */
gsize
inf_name_index_get_size_bytes (const InfNameIndex *index)
{
  return index->size_bytes;
}

/* Returns the first name from number @i on that contains @needle, or `n_names` if there is none. */
static guint
find_in_block (const Block *block, guint i, const char *needle, gsize needle_bytes)
{
  gsize start = i > 0 ? block->ends[i - 1] : 0;
  const char *match
      = memmem (block->text->str + start, block->text->len - start, needle, needle_bytes);

  if (!match)
    return block->n_names;
  while (block->text->str + block->ends[i] <= match)
    i++;
  return i;
}

static gboolean
ends_with (const Block *block, guint i, const char *suffix, gsize suffix_bytes)
{
  return block->ends[i] >= suffix_bytes
         && memcmp (block->text->str + block->ends[i] - suffix_bytes, suffix, suffix_bytes) == 0;
}

/**
 * inf_name_index_find:
 * @ret_has_more: (out): whether matches may be missing
 *
 * Returns: (transfer container) (element-type InfResource): the files whose name contains the term.
 *   Files with exactly that name come first, so that other matches cannot crowd them out.
 */
GPtrArray *
inf_name_index_find (InfNameIndex *index, const InfNameQuery *query, gboolean *ret_has_more)
{
  g_autofree char *part = inf_resource_fold_name (query->term);
  g_autofree char *whole = g_strconcat ("/", part, NULL);
  const gsize part_bytes = strlen (part), whole_bytes = part_bytes + 2;
  GPtrArray *found = g_ptr_array_new ();
  g_autoptr (GPtrArray) partial = g_ptr_array_new ();
  guint b = 0;

  for (; b < index->blocks->len && found->len <= query->max_found; b++)
    {
      const Block *block = index->blocks->pdata[b];
      if (block->text->len > *query->budget_bytes)
        break;
      *query->budget_bytes -= block->text->len;
      for (guint i = 0; i < block->n_names; i++)
        {
          i = partial->len > query->max_found ? find_in_block (block, i, whole, whole_bytes)
                                              : find_in_block (block, i, part, part_bytes);
          if (i < block->n_names && query->is_wanted (block->resources[i], query->user_data))
            g_ptr_array_add (ends_with (block, i, whole, whole_bytes) ? found : partial,
                             block->resources[i]);
        }
    }
  g_ptr_array_extend (found, partial, NULL, NULL);
  *ret_has_more = b < index->blocks->len || found->len > query->max_found;
  g_ptr_array_set_size (found, (int)MIN (found->len, query->max_found));
  return found;
}
