#pragma once

#include "cli/inf-exit.h"
#include "cli/inf-table.h"

#include <glib.h>

/**
 * InfListOptions:
 * @is_json: `--json`
 * @is_quiet: `--quiet`
 * @columns: (nullable): `--columns`
 *
 * The options shared by all listing commands. One global instance is enough, because a process runs
 * one command.
 */
typedef struct
{
  gboolean is_json;
  gboolean is_quiet;
  char *columns;
} InfListOptions;

extern InfListOptions inf_list_options;

/* Entries for a command's GOptionEntry array. */
#define INF_JSON_ENTRY                                                                             \
  {                                                                                                \
    "json", 0, 0, G_OPTION_ARG_NONE, &inf_list_options.is_json, "Print the output as JSON", NULL   \
  }
#define INF_LIST_ENTRIES                                                                           \
  INF_JSON_ENTRY,                                                                                  \
      { "columns",                                                                                 \
        0,                                                                                         \
        0,                                                                                         \
        G_OPTION_ARG_STRING,                                                                       \
        &inf_list_options.columns,                                                                 \
        "Show these columns, named as in the header; 'help' lists all (default: the main "         \
        "columns)",                                                                                \
        "NAME,…" },                                                                                \
  {                                                                                                \
    "quiet", 'q', 0, G_OPTION_ARG_NONE, &inf_list_options.is_quiet,                                \
        "Print only the ids, one per line", NULL                                                   \
  }

/* For commands that have no other options. */
extern const GOptionEntry inf_list_entries[], inf_json_entries[];

/* Prints a list whose rows arrive in pages, in the format selected by the listing options. */
typedef struct _InfListPrinter InfListPrinter;

InfListPrinter *inf_list_printer_new (const InfColumn *columns, const char *id_key, GError **error);
void inf_list_printer_free (InfListPrinter *self);
void inf_list_printer_add (InfListPrinter *self, GVariant *rows);
void inf_list_printer_add_record (InfListPrinter *self, gpointer record);
gboolean inf_list_printer_flush (InfListPrinter *self);
void inf_list_printer_finish (InfListPrinter *self, const char *empty_text);

gboolean inf_list_begin (const InfColumn *columns, int *ret_status, GError **error);
int inf_list_print (const InfColumn *columns, const char *id_key, GVariant *rows,
                    const char *empty_text, GError **error);
int inf_list_print_record (const InfColumn *columns, GVariant *row);
void inf_list_print_section (const InfColumn *columns, const GPtrArray *rows);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfListPrinter, inf_list_printer_free)
