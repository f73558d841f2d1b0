#include "tasks/fetch/inf-text-table.h"

#include "tasks/inf-builtin-memory.h"

#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

/* Computes FNV-1a with a random seed per process, so that an attacker cannot prepare collisions. */
uint64_t
inf_text_hash (const char *text, size_t length)
{
  static uint64_t start;
  uint64_t hash;

  if (start == 0 && getrandom (&start, sizeof start, 0) != sizeof start)
    start = UINT64_C (0xcbf29ce484222325);
  hash = start;
  for (size_t i = 0; i < length; i++)
    hash = (hash ^ (unsigned char)text[i]) * UINT64_C (0x100000001b3);
  return hash ^ hash >> 32;
}

/* Returns the slot that holds @text, or the free slot where it belongs. */
static InfTextTableEntry *
locate (const InfTextTable *table, const char *text, size_t length)
{
  size_t at = inf_text_hash (text, length) & (table->capacity - 1);

  for (;; at = (at + 1) & (table->capacity - 1))
    {
      InfTextTableEntry *entry = &table->entries[at];

      if (!entry->text || (entry->length == length && memcmp (entry->text, text, length) == 0))
        return entry;
    }
}

/* Returns a pointer to the value of @text, or NULL. */
uint32_t *
inf_text_table_find (const InfTextTable *table, const char *text, size_t length)
{
  InfTextTableEntry *entry = table->capacity > 0 ? locate (table, text, length) : NULL;

  return entry && entry->text ? &entry->value : NULL;
}

static void
grow (InfTextTable *table)
{
  InfTextTable larger = { .capacity = table->capacity > 0 ? 2 * table->capacity : 64,
                          .n_entries = table->n_entries };

  larger.entries = inf_builtin_alloc (larger.capacity, sizeof *larger.entries);
  memset (larger.entries, 0, larger.capacity * sizeof *larger.entries);
  for (size_t i = 0; i < table->capacity; i++)
    if (table->entries[i].text)
      *locate (&larger, table->entries[i].text, table->entries[i].length) = table->entries[i];
  free (table->entries);
  *table = larger;
}

/**
 * inf_text_table_insert:
 * @text: (array length=length): not copied
 *
 * Returns: a pointer to the value, valid until the next insertion. For a new key the value is
 *   %INF_TEXT_TABLE_NEW, and the caller must set it.
 */
uint32_t *
inf_text_table_insert (InfTextTable *table, const char *text, size_t length)
{
  InfTextTableEntry *entry;

  if (2 * table->n_entries >= table->capacity)
    grow (table);
  entry = locate (table, text, length);
  if (!entry->text)
    {
      *entry = (InfTextTableEntry){ text, (uint32_t)length, INF_TEXT_TABLE_NEW };
      table->n_entries++;
    }
  return &entry->value;
}

void
inf_text_table_clear (InfTextTable *table)
{
  free (table->entries);
  *table = (InfTextTable){ .entries = NULL };
}
