#pragma once

#include "common/inf-tree.h"

/* Whether a file is text that starts with a job's input. A missing input counts as empty. */
typedef enum
{
  INF_GROWTH_NONE,
  INF_GROWTH_TEXT,
  INF_GROWTH_LINES, /* the input and the rest are complete lines, too */
} InfGrowth;

typedef struct
{
  InfWriteMode mode;
  InfGrowth growth;
} InfOutputVersion;

/* An output of a task or job, and the other version that is at its path already. */
typedef struct
{
  const InfTreeEntry *input; /* the version that the job started with, or NULL */
  InfOutputVersion output;
  InfOutputVersion other;
  gboolean is_equal;
  gboolean saw_other;  /* @other is the input, or an earlier state of the job's own file */
  gboolean is_retry;   /* @other is from a failed attempt */
  gboolean is_one_job; /* tasks or hosts of one job wrote both */
  gboolean is_safe_to_overwrite; /* one version is enough, if the tasks only replaced it */
  gboolean is_protected;         /* it must not be merged, like a script or a checkpoint file */
} InfMeeting;

typedef enum
{
  INF_MEETING_REPLACE,
  INF_MEETING_APPEND, /* the part after the input */
  INF_MEETING_SAME,
  INF_MEETING_MAY_HAVE_LOST_UPDATE, /* equal versions, but the user is warned */
  INF_MEETING_KEEP_IN_RESULT,       /* it is exported only on request */
  INF_MEETING_CONFLICT,
} InfMeetingOutcome;

InfMeetingOutcome inf_output_rule_decide (const InfMeeting *meeting);
gboolean inf_output_rule_is_submitted (const InfTreeEntry *input);
gboolean inf_output_rule_is_appended (InfOutputVersion version, const InfTreeEntry *input);
InfWriteMode inf_output_rule_chain (InfWriteMode earlier, InfWriteMode later);
