#include "grid/detect/script/inf-pattern.h"

/* Returns: (transfer none) */
GRegex *
inf_pattern_get (const char *pattern)
{
  static GMutex mutex;
  static GHashTable *regexes;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&mutex);

  if (!regexes)
    regexes = g_hash_table_new (NULL, NULL);
  if (!g_hash_table_contains (regexes, pattern))
    g_hash_table_insert (regexes, (char *)pattern, g_regex_new (pattern, G_REGEX_RAW, 0, NULL));
  return g_hash_table_lookup (regexes, pattern);
}

bool
inf_pattern_matches (const char *pattern, const char *text)
{
  return g_regex_match (inf_pattern_get (pattern), text, 0, NULL);
}
