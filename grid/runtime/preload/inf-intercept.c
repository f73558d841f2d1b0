#include "grid/runtime/preload/inf-intercept.h"

#include <link.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/* Does the work of dlsym (RTLD_NEXT), which this library cannot use. Before glibc 2.34, only
 * programs that link libdl have it. It is not safe in a signal handler either, and other libraries
 * call open() before a constructor of this one could have prepared anything. */

#define HIDDEN_VERSION_FLAG 0x8000

/* The start of a DT_GNU_HASH section. The Bloom filter, the buckets and the chains follow it. */
typedef struct
{
  uint32_t n_buckets;
  uint32_t first_symbol;
  uint32_t n_filter_words;
  uint32_t filter_shift;
} HashHeader;

/* Returns: (nullable): the section that the dynamic entry @tag of @library points to */
static const void *
find_section (const struct link_map *library, int tag)
{
  for (const ElfW (Dyn) *entry = library->l_ld; entry->d_tag != DT_NULL; entry++)
    {
      ElfW (Addr) address = entry->d_un.d_ptr;

      if (entry->d_tag != tag)
        continue;
      /* The loader relocates these entries only on some architectures. */
      if (address < library->l_addr)
        address += library->l_addr;
      return (const void *)address;
    }
  return NULL;
}

/* The hash function of DT_GNU_HASH (Bernstein's). */
static uint32_t
hash_name (const char *name)
{
  uint32_t hash = 5381;

  for (; *name; name++)
    hash = hash * 33 + (unsigned char)*name;
  return hash;
}

/* Returns: (nullable): the default version of the function @name, if @library defines it */
static void *
find_function (const struct link_map *library, const char *name)
{
  const HashHeader *header = find_section (library, DT_GNU_HASH);
  const ElfW (Sym) *symbols = find_section (library, DT_SYMTAB);
  const ElfW (Versym) *versions = find_section (library, DT_VERSYM);
  const char *names = find_section (library, DT_STRTAB);

  if (!header || header->n_buckets == 0)
    return NULL;
  const ElfW (Addr) *filter = (const void *)(header + 1);
  const uint32_t *buckets = (const void *)(filter + header->n_filter_words);
  const uint32_t *chains = buckets + header->n_buckets;
  uint32_t first = buckets[hash_name (name) % header->n_buckets];
  if (first == STN_UNDEF)
    return NULL;

  for (uint32_t i = first;; i++)
    {
      const ElfW (Sym) *symbol = &symbols[i];
      bool is_function
          = ELF64_ST_TYPE (symbol->st_info) == STT_FUNC && symbol->st_shndx != SHN_UNDEF;
      bool is_old_version = versions && (versions[i] & HIDDEN_VERSION_FLAG);
      bool ends_chain = chains[i - header->first_symbol] & 1;

      if (is_function && !is_old_version && strcmp (names + symbol->st_name, name) == 0)
        return (void *)(library->l_addr + symbol->st_value);
      if (ends_chain)
        return NULL;
    }
}

/* Returns: (nullable): the function @name of the first library after this one that has it. That is
 *   the C library at the latest, so the search never meets a library that can be unloaded */
void *
inf_intercept_find_next (const char *name)
{
  bool is_after_own = false;

  for (const struct link_map *library = _r_debug.r_map; library; library = library->l_next)
    {
      void *function = is_after_own ? find_function (library, name) : NULL;

      if (function)
        return function;
      if (library->l_ld == _DYNAMIC)
        is_after_own = true;
    }
  return NULL;
}
