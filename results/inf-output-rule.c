#include "results/inf-output-rule.h"

/* Decides what happens when two versions of a file meet: in an array's result, or in the user's
 * folder. Nothing here performs I/O. */

/* Returns whether a submission has read the user's file at the path of @input (nullable). Other
 * inputs have a write mode. A host chose their name and content, so they prove nothing about a
 * local file that has the same name. */
gboolean
inf_output_rule_is_submitted (const InfTreeEntry *input)
{
  return input && input->write_mode == INF_WRITE_UNKNOWN;
}

/* An input that only grew counts as appended to. Every file starts with an empty input, so the
 * host's report takes precedence there. */
gboolean
inf_output_rule_is_appended (InfOutputVersion version, const InfTreeEntry *input)
{
  if (version.mode == INF_WRITE_APPENDED)
    return version.growth != INF_GROWTH_NONE;
  return version.growth == INF_GROWTH_LINES && input
         && (input->object.size_bytes > 0 || version.mode == INF_WRITE_UNKNOWN);
}

/* Returns: how a file was written, if one task or attempt has continued that of another */
InfWriteMode
inf_output_rule_chain (InfWriteMode earlier, InfWriteMode later)
{
  if (later != INF_WRITE_APPENDED)
    return later;
  return earlier == INF_WRITE_REPLACED ? INF_WRITE_UPDATED : earlier;
}

InfMeetingOutcome
inf_output_rule_decide (const InfMeeting *meeting)
{
  InfOutputVersion output = meeting->output, other = meeting->other;
  /* Tasks may have read any other file before they replaced it. */
  gboolean is_overwritten = meeting->is_one_array && meeting->is_scratch
                            && output.mode == INF_WRITE_REPLACED && other.mode == output.mode;
  /* An unfinished line is added only to a file that jobs are known to append to. */
  gboolean is_appended = inf_output_rule_is_appended (output, meeting->input)
                         && inf_output_rule_is_appended (other, meeting->input)
                         && (output.growth == INF_GROWTH_LINES || other.mode == output.mode);

  if (meeting->saw_other)
    return INF_MEETING_REPLACE;
  if (is_appended && !is_overwritten && !meeting->is_protected)
    return INF_MEETING_APPEND;
  if (meeting->is_retry)
    return INF_MEETING_REPLACE;
  if (is_overwritten)
    return meeting->is_equal ? INF_MEETING_SAME : INF_MEETING_SPARE;
  if (!meeting->is_equal)
    return INF_MEETING_CONFLICT;
  return meeting->input || meeting->is_one_array || output.mode == INF_WRITE_APPENDED
             ? INF_MEETING_REPEATED
             : INF_MEETING_SAME;
}
