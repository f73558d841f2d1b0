#include "libinfinity/spec/inf-missing-cause.h"

/* Returns: (transfer full): the cause for the number that a file list has for a missing file */
InfCause *
inf_missing_cause_new (InfMissingReason reason)
{
  static const InfCauseCode codes[INF_N_MISSING_REASONS] = {
    [INF_MISSING_LINK] = INF_CAUSE_UNSUPPORTED_LINK,
    [INF_MISSING_TEMPORARY] = INF_CAUSE_TEMPORARY_FILE,
    [INF_MISSING_SPECIAL] = INF_CAUSE_SPECIAL_FILE,
    [INF_MISSING_UNREADABLE] = INF_CAUSE_UNREADABLE_FILE,
    [INF_MISSING_NAME] = INF_CAUSE_INVALID_FILE_NAME,
    [INF_MISSING_DEEP] = INF_CAUSE_NESTED_TOO_DEEPLY,
    [INF_MISSING_MANY] = INF_CAUSE_TOO_MANY_FILES,
  };

  g_assert (reason < INF_N_MISSING_REASONS);
  return inf_cause_copy (&(InfCause){ codes[reason] });
}
