#include "grid/submit/task/inf-unit.h"

/* A double has this many digits for certain, so 0.9 does not become 0.90000000000000002. */
#define NUMBER_FORMAT "%.15g"

/* @factor: how many of @base it is
 * @prefixes: those that it can have, separated by spaces. Ambiguous ones are left out, such as the
 *   "M" that some programs write for "m" */
typedef struct
{
  const char *name;
  const char *base;
  double factor;
  const char *prefixes;
} Unit;

static const Unit units[] = {
  { "s", "s", 1, "f p n u µ μ m" },
  { "sec", "s", 1, "n u m" },
  { "secs", "s", 1, "" },
  { "second", "s", 1, "" },
  { "seconds", "s", 1, "" },
  { "milliseconds", "s", 1e-3, "" },
  { "min", "s", 60, "" },
  { "mins", "s", 60, "" },
  { "minute", "s", 60, "" },
  { "minutes", "s", 60, "" },
  { "h", "s", 3600, "" },
  { "hour", "s", 3600, "" },
  { "hours", "s", 3600, "" },
  { "day", "s", 86400, "" },
  { "days", "s", 86400, "" },
  { "B", "B", 1, "k K M G T Ki Mi Gi Ti" },
  { "bytes", "B", 1, "" },
  { "B/s", "B/s", 1, "k K M G T Ki Mi Gi Ti" },
  { "m", "m", 1, "p n u µ μ m c k" },
  { "g", "g", 1, "n u µ μ m k" },
  { "Hz", "Hz", 1, "m k M G T" },
  { "eV", "eV", 1, "m k M G T" },
  { "J", "J", 1, "n u µ μ m k M G" },
  { "W", "W", 1, "n u µ μ m k M G" },
  { "V", "V", 1, "u µ μ m k" },
  { "A", "A", 1, "p n u µ μ m k" },
  { "N", "N", 1, "p n m k" },
  { "Pa", "Pa", 1, "k M G" },
  { "K", "K", 1, "m" },
  { "%", "%", 1, "" },
};

static const struct
{
  const char *name;
  double factor;
} prefixes[] = {
  { "f", 1e-15 },   { "p", 1e-12 },   { "n", 1e-9 }, { "u", 1e-6 },    { "µ", 1e-6 },
  { "μ", 1e-6 },    { "m", 1e-3 },    { "c", 1e-2 }, { "k", 1e3 },     { "K", 1e3 },
  { "M", 1e6 },     { "G", 1e9 },     { "T", 1e12 }, { "Ki", 0x1p10 }, { "Mi", 0x1p20 },
  { "Gi", 0x1p30 }, { "Ti", 0x1p40 },
};

/* Returns: a table from the name of each unit, with or without a prefix, to its #Unit */
static gpointer
list_units (gpointer data)
{
  GHashTable *table = g_hash_table_new (g_str_hash, g_str_equal);

  for (guint i = 0; i < G_N_ELEMENTS (units); i++)
    {
      g_auto (GStrv) allowed = g_strsplit (units[i].prefixes, " ", -1);

      g_hash_table_insert (table, (gpointer)units[i].name, (gpointer)&units[i]);
      for (guint j = 0; j < G_N_ELEMENTS (prefixes); j++)
        {
          if (!g_strv_contains ((const char *const *)allowed, prefixes[j].name))
            continue;
          Unit *unit = g_memdup2 (&units[i], sizeof *unit);
          unit->factor *= prefixes[j].factor;
          g_hash_table_insert (table, g_strconcat (prefixes[j].name, units[i].name, NULL), unit);
        }
    }
  return table;
}

static const Unit *
find_unit (const char *name)
{
  static GOnce once = G_ONCE_INIT;

  return g_hash_table_lookup (g_once (&once, list_units, NULL), name);
}

gboolean
inf_unit_is_known (const char *unit)
{
  return find_unit (unit) != NULL;
}

/* Returns: (transfer full) (nullable): @number in the unit @to, if both measure the same thing */
char *
inf_unit_convert (const char *number, const char *from, const char *to)
{
  const Unit *source = find_unit (from);
  const Unit *target = find_unit (to);
  char text[G_ASCII_DTOSTR_BUF_SIZE];

  if (!source || !target || !g_str_equal (source->base, target->base))
    return NULL;
  double converted = g_ascii_strtod (number, NULL) * source->factor / target->factor;
  return g_strdup (g_ascii_formatd (text, sizeof text, NUMBER_FORMAT, converted));
}
