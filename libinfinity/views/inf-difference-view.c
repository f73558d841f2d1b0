#include "libinfinity/views/inf-difference-view.h"

#include <glib/gi18n.h>

static const char *const kind_names[] = {
  "command", "variables",     "software", "changed", "added",
  "removed", "further-files", "not-kept", NULL,
};

static const InfField fields[] = {
  { "kind", INF_ENUM (InfDifferenceView, kind, kind_names), .help = "What differs" },
  { "path", INF_STRING (InfDifferenceView, path),
    .help = "The file's path in the job; or the job whose code was not kept" },
  { "lines", INF_STRING (InfDifferenceView, lines),
    .help = "As in a unified diff; empty for a file that is large, private or no text" },
};
const InfRecordType inf_difference_view_type
    = { "difference", INF_FIELDS (InfDifferenceView, fields), INF_RECORD_DICTIONARY };

char *
inf_difference_view_format_heading (const InfDifferenceView *view)
{
  switch (view->kind)
    {
    case INF_DIFFERENCE_COMMAND:
      return g_strdup (_ ("Command"));
    case INF_DIFFERENCE_VARIABLES:
      return g_strdup (_ ("Variables"));
    case INF_DIFFERENCE_SOFTWARE:
      return g_strdup (_ ("Software"));
    case INF_DIFFERENCE_CHANGED:
      return g_strdup_printf (_ ("Changed: %s"), view->path);
    case INF_DIFFERENCE_ADDED:
      return g_strdup_printf (_ ("Added: %s"), view->path);
    case INF_DIFFERENCE_REMOVED:
      return g_strdup_printf (_ ("Removed: %s"), view->path);
    case INF_DIFFERENCE_FURTHER_FILES:
      return g_strdup (_ ("Further files differ, which were too many to keep"));
    case INF_DIFFERENCE_NOT_KEPT:
    default:
      return g_strdup_printf (_ ("The software and code of %s were not kept"), view->path);
    }
}
