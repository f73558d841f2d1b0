#include "libinfinity/spec/inf-findings.h"

#include "libinfinity/spec/inf-job-spec.h"

/* The flags of a string that may be unset. */
#define UNSET (INF_FIELD_OPTIONAL | INF_FIELD_NULLABLE | INF_FIELD_NOT_EMPTY)

static const char *const code_state_names[] = { "unknown", "committed", "edited", NULL };

static const InfField fields[] = {
  { "sha256", INF_FIXED_BYTES (InfJobFindings, program.id.bytes) },
  { "size-bytes", INF_UINT64 (InfJobFindings, program.size_bytes) },
  { "software", INF_DICTIONARY (InfJobFindings, software), .flags = INF_FIELD_NULLABLE },
  { "tasks", INF_UINT32 (InfJobFindings, n_tasks), .max = INF_JOB_SPEC_MAX_TASKS },
  { "notices", INF_NOTICES (InfJobFindings, notices), .flags = INF_FIELD_OPTIONAL },
  { "script-notice", INF_STRING (InfJobFindings, old_text), .flags = UNSET },
  { "unsent-variables", INF_STRV (InfJobFindings, unsent_variables), .flags = INF_FIELD_OPTIONAL },
  { "skipped", INF_STRV (InfJobFindings, skipped), .flags = INF_FIELD_OPTIONAL },
  { "skipped-count", INF_UINT32 (InfJobFindings, n_skipped), .flags = INF_FIELD_OPTIONAL },
  { "skipped-named", INF_UINT32 (InfJobFindings, n_skipped_named), .flags = INF_FIELD_OPTIONAL },
  { "git-head", INF_STRING (InfJobFindings, git_head), .flags = UNSET },
  { "divided-bytes", INF_UINT64 (InfJobFindings, divided_bytes), .flags = INF_FIELD_OPTIONAL },
  { "refreshed", INF_BOOLEAN (InfJobFindings, is_refreshed), .flags = INF_FIELD_OPTIONAL },
  { "changed", INF_STRV (InfJobFindings, changed), .flags = INF_FIELD_OPTIONAL },
  { "changed-count", INF_UINT32 (InfJobFindings, n_changed), .flags = INF_FIELD_OPTIONAL },
  { "failed-outputs", INF_STRV (InfJobFindings, failed_outputs), .flags = INF_FIELD_OPTIONAL },
  { "failed-output-count", INF_UINT32 (InfJobFindings, n_failed_outputs),
    .flags = INF_FIELD_OPTIONAL },
  { "project-id", INF_STRING (InfJobFindings, project_id), .flags = UNSET },
  { "chosen-inputs", INF_STRV (InfJobFindings, chosen_inputs), .flags = INF_FIELD_OPTIONAL },
  { "chosen-software", INF_STRV (InfJobFindings, chosen_software), .flags = INF_FIELD_OPTIONAL },
  { "reported-software", INF_STRV (InfJobFindings, reported_software),
    .flags = INF_FIELD_OPTIONAL },
  { "approved-inputs", INF_STRV (InfJobFindings, approved_inputs), .flags = INF_FIELD_OPTIONAL },
  { "installations", INF_STRV (InfJobFindings, installations), .flags = INF_FIELD_OPTIONAL },
  { "sent-private", INF_STRV (InfJobFindings, sent_private), .flags = INF_FIELD_OPTIONAL },
  { "left-out", INF_STRV (InfJobFindings, left_out), .flags = INF_FIELD_OPTIONAL },
  { "predecessors", INF_STRV (InfJobFindings, predecessors), .flags = INF_FIELD_OPTIONAL },
  { "seen-outputs", INF_STRV (InfJobFindings, seen_outputs), .flags = INF_FIELD_OPTIONAL },
  { "passed-gate", INF_BOOLEAN (InfJobFindings, has_passed_gate), .flags = INF_FIELD_OPTIONAL },
  { "submitter-user", INF_STRING (InfJobFindings, user), .max = 256, .flags = UNSET },
  { "code-id", INF_STRING (InfJobFindings, code_id), .max = 64, .flags = UNSET },
  { "code-state", INF_ENUM (InfJobFindings, code_state, code_state_names),
    .flags = INF_FIELD_OPTIONAL },
};

static gboolean
convert_old_text (gpointer record, GError **error)
{
  InfJobFindings *findings = record;
  g_autofree char *text = g_steal_pointer (&findings->old_text);

  inf_notices_add_stored_text (findings->notices, text, INF_TOPIC_SUBMISSION, INF_SEVERITY_NOTE);
  return TRUE;
}

/* The findings of a job from 0.10.0 also have the keys of its spec, which are ignored. */
const InfRecordType inf_job_findings_type
    = { "job findings", INF_FIELDS (InfJobFindings, fields), .form = INF_RECORD_DICTIONARY,
        .max_size_bytes = 2 * INF_JOB_SPEC_MAX_SIZE_BYTES, .check = convert_old_text };

/* Returns: (transfer full): the findings of a job whose files have not been read */
InfJobFindings *
inf_job_findings_new (void)
{
  return inf_record_new (&inf_job_findings_type);
}

InfJobFindings *
inf_job_findings_copy (const InfJobFindings *findings)
{
  return inf_record_copy (&inf_job_findings_type, findings);
}

const InfJobFindings *
inf_job_findings_ref (const InfJobFindings *findings)
{
  return inf_record_ref ((gpointer)findings);
}

/* @findings: (nullable) */
void
inf_job_findings_unref (const InfJobFindings *findings)
{
  inf_record_unref ((gpointer)findings);
}

/* @summary: (nullable): a floating reference is consumed */
void
inf_job_findings_set_software (InfJobFindings *findings, GVariant *summary)
{
  g_clear_pointer (&findings->software, g_variant_unref);
  if (summary)
    findings->software = g_variant_ref_sink (summary);
}
