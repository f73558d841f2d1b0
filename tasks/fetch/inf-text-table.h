#pragma once

#include <stddef.h>
#include <stdint.h>

#define INF_TEXT_TABLE_NEW UINT32_MAX

typedef struct
{
  const char *text; /* NULL for a free slot */
  uint32_t length;
  uint32_t value;
} InfTextTableEntry;

/* A hash table from strings to numbers, sized for millions of entries. Initialize it with zeros.
 * The strings must outlive it. */
typedef struct
{
  InfTextTableEntry *entries;
  size_t n_entries;
  size_t capacity; /* the number of slots, a power of two */
} InfTextTable;

uint32_t *inf_text_table_find (const InfTextTable *table, const char *text, size_t length);
uint32_t *inf_text_table_insert (InfTextTable *table, const char *text, size_t length);
void inf_text_table_clear (InfTextTable *table);
uint64_t inf_text_hash (const char *text, size_t length);
