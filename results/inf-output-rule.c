#include "results/inf-output-rule.h"

/* Decides what happens when two versions of a file meet: in a job's result, or in the user's
 * folder. Nothing here performs I/O. */

/* Returns whether a submission has read the user's file at the path of @input (nullable). Other
 * inputs have a write mode. A host chose their name and content, so they prove nothing about a
 * local file that has the same name. */
gboolean
inf_output_rule_is_submitted (const InfTreeEntry *input)
{
  return input && input->write_mode == INF_WRITE_UNKNOWN;
}

static gboolean
discards_content (InfWriteMode mode)
{
  return mode == INF_WRITE_REPLACED || mode == INF_WRITE_RESTARTED;
}

/* Returns whether @version is @input (nullable) with text added at its end. */
gboolean
inf_output_rule_is_appended (InfOutputVersion version, const InfTreeEntry *input)
{
  if (version.mode == INF_WRITE_APPENDED)
    return version.growth != INF_GROWTH_NONE;
  /* Such a file may start like its input by chance, as the output of a longer run does. */
  if (discards_content (version.mode))
    return FALSE;
  /* Otherwise, an input that has gained whole lines counts too. */
  if (!input || version.growth != INF_GROWTH_LINES)
    return FALSE;
  /* Every file starts with an empty input, so the host's report takes precedence there. */
  return input->object.size_bytes > 0 || version.mode == INF_WRITE_UNKNOWN;
}

/* Returns: how a file was written, if one task or attempt has continued that of another */
InfWriteMode
inf_output_rule_chain (InfWriteMode earlier, InfWriteMode later)
{
  if (discards_content (later))
    return later;
  if (discards_content (earlier))
    return INF_WRITE_RESTARTED;
  return later == INF_WRITE_APPENDED ? earlier : later;
}

/* Returns whether two tasks have each overwritten a file whose old content did not matter. A file
 * that a task has read first counts as updated, because keeping one version would lose a change. */
static gboolean
are_both_overwritten (const InfMeeting *meeting)
{
  if (!meeting->is_one_job || !meeting->is_safe_to_overwrite)
    return FALSE;
  return meeting->output.mode == INF_WRITE_REPLACED && meeting->other.mode == INF_WRITE_REPLACED;
}

static gboolean
can_combine (const InfMeeting *meeting)
{
  if (meeting->is_protected || are_both_overwritten (meeting))
    return FALSE;
  if (!inf_output_rule_is_appended (meeting->output, meeting->input)
      || !inf_output_rule_is_appended (meeting->other, meeting->input))
    return FALSE;
  /* An unfinished line is added only to a file that jobs are known to append to. */
  return meeting->output.growth == INF_GROWTH_LINES || meeting->other.mode == meeting->output.mode;
}

/* Returns whether two equal versions may be two changes that should both have counted. */
static gboolean
may_hide_update (const InfMeeting *meeting)
{
  return meeting->input || meeting->is_one_job || meeting->output.mode == INF_WRITE_APPENDED;
}

InfMeetingOutcome
inf_output_rule_decide (const InfMeeting *meeting)
{
  if (meeting->saw_other)
    return INF_MEETING_REPLACE;
  if (can_combine (meeting))
    return INF_MEETING_APPEND;
  if (meeting->is_retry)
    return INF_MEETING_REPLACE;
  if (are_both_overwritten (meeting))
    return meeting->is_equal ? INF_MEETING_SAME : INF_MEETING_KEEP_IN_RESULT;
  if (!meeting->is_equal)
    return INF_MEETING_CONFLICT;
  return may_hide_update (meeting) ? INF_MEETING_MAY_HAVE_LOST_UPDATE : INF_MEETING_SAME;
}
