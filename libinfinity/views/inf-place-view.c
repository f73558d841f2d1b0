#include "libinfinity/views/inf-place-view.h"

static const char *const kind_names[]
    = { "data", "software", "private", "variable", "left-out", "destination", NULL };

static const InfField fields[] = {
  { "path", INF_STRING (InfPlaceView, path),
    .help = "An absolute path without symbolic links, or the name of a variable" },
  { "kind", INF_ENUM (InfPlaceView, kind, kind_names), .help = "What jobs may do with it" },
  { "project", INF_STRING (InfPlaceView, project),
    .help = "The project or job file that the answer is for; empty for all projects" },
};
const InfRecordType inf_place_view_type
    = { "place", INF_FIELDS (InfPlaceView, fields), INF_RECORD_DICTIONARY };

gboolean
inf_place_view_is_variable_name (const char *text)
{
  return g_regex_match_simple ("\\A[A-Za-z_][A-Za-z0-9_]*\\z", text, G_REGEX_RAW, 0);
}
