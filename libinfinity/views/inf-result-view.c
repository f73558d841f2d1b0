#include "libinfinity/views/inf-result-view.h"

#include "libinfinity/views/inf-cause-code.h"

const char *const inf_result_check_names[] = { "verified", "changed", "missing", NULL };

static const InfField output_file_fields[] = {
  { "name", INF_STRING (InfOutputFileView, name), .help = "The relative name" },
  { "size-bytes", INF_UINT64 (InfOutputFileView, size_bytes), .unit = INF_UNIT_BYTES,
    .help = "0 for a symbolic link" },
  { "sha256", INF_STRING (InfOutputFileView, sha256),
    .help = "Hexadecimal; empty for a symbolic link" },
  { "host", INF_STRING (InfOutputFileView, host), .help = "Empty if array tasks appended to it" },
  { "task", INF_STRING (InfOutputFileView, task), .flags = INF_FIELD_OPTIONAL,
    .help = "For a picture, the value of the array task that wrote it" },
};
const InfRecordType inf_output_file_view_type
    = { "output file", INF_FIELDS (InfOutputFileView, output_file_fields) };

static const InfField missing_output_fields[] = {
  { "name", INF_STRING (InfMissingOutputView, name) },
  { "reason", INF_STRING (InfMissingOutputView, reason) },
  { "host", INF_STRING (InfMissingOutputView, host) },
};
const InfRecordType inf_missing_output_view_type
    = { "missing output", INF_FIELDS (InfMissingOutputView, missing_output_fields) };

static const InfField result_fields[] = {
  { "name", INF_STRING (InfResultView, name), .help = "The job name" },
  { "job", INF_STRING (InfResultView, job), .help = "The job id" },
  { "program", INF_STRING (InfResultView, program), .help = "The program that ran" },
  { "directory", INF_STRING (InfResultView, directory), .help = "The result directory" },
  { "finished-unix", INF_INT64 (InfResultView, finished_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When the job finished" },
  { "complete", INF_BOOLEAN (InfResultView, is_complete),
    .help = "Whether the job succeeded and no output file is missing" },
  { "size-bytes", INF_UINT64 (InfResultView, size_bytes), .unit = INF_UNIT_BYTES,
    .help = "The disk space of its folder, with the log and the files that it has replaced" },
  { "outputs", INF_LIST (InfResultView, outputs, inf_output_file_view_type),
    .help = "The files and symbolic links" },
  { "missing", INF_LIST (InfResultView, missing, inf_missing_output_view_type),
    .help = "The files that were not retrieved; may be truncated" },
  { "missing-count", INF_UINT64 (InfResultView, n_missing),
    .help = "The number of missing files, without a job script's scratch files" },
  { "notices", INF_NOTICES (InfResultView, notices),
    .help = "As for its job, when that ended. A list of results has only those in 'notice'" },
  { "notice", INF_STRING (InfResultView, notice),
    .help = "A warning about output patterns that match no file, or empty" },
  { "notice-lists", INF_LIST (InfResultView, notice_lists, inf_notice_list_view_type),
    .flags = INF_FIELD_OPTIONAL, .help = "As for its job; empty in a list of results" },
  { "has-originals", INF_BOOLEAN (InfResultView, has_originals), .flags = INF_FIELD_OPTIONAL,
    .help = "Whether it has files of the user that its outputs replaced" },
  { "has-undelivered", INF_BOOLEAN (InfResultView, has_undelivered), .flags = INF_FIELD_OPTIONAL,
    .help = "Whether some of its outputs were not delivered" },
  { "output-count", INF_UINT64 (InfResultView, n_outputs), .flags = INF_FIELD_OPTIONAL,
    .help = "The number of files and symbolic links" },
};
const InfRecordType inf_result_view_type
    = { "result", INF_FIELDS (InfResultView, result_fields), INF_RECORD_DICTIONARY };

static const InfField output_check_fields[] = {
  { "name", INF_STRING (InfOutputCheckView, name), .help = "The relative name" },
  { "state", INF_ENUM (InfOutputCheckView, state, inf_result_check_names) },
};
const InfRecordType inf_output_check_view_type
    = { "verified output", INF_FIELDS (InfOutputCheckView, output_check_fields) };

static const InfField link_fields[] = {
  { "name", INF_STRING (InfLinkView, name) },
  { "target", INF_STRING (InfLinkView, target),
    .help = "Absolute, or relative to the top of the destination" },
};
const InfRecordType inf_link_view_type = { "symbolic link", INF_FIELDS (InfLinkView, link_fields) };

static bool
belongs_to_key (const InfCause *notice, const char *key)
{
  return g_strcmp0 (inf_cause_rows[notice->code].export_key, key) == 0;
}

static GVariant *
pack_paths (const InfField *field, gconstpointer member)
{
  const GPtrArray *notices = *(const GPtrArray *const *)member;
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE_STRING_ARRAY);

  for (guint i = 0; notices && i < notices->len; i++)
    {
      const InfCause *notice = notices->pdata[i];

      if (!belongs_to_key (notice, field->name))
        continue;
      for (char **path = notice->paths; *path; path++)
        g_variant_builder_add (&builder, "s", *path);
    }
  return g_variant_builder_end (&builder);
}

static GVariant *
pack_links (const InfField *field, gconstpointer member)
{
  const GPtrArray *notices = *(const GPtrArray *const *)member;
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(ss)"));

  for (guint i = 0; notices && i < notices->len; i++)
    {
      const InfCause *notice = notices->pdata[i];

      if (!belongs_to_key (notice, field->name))
        continue;
      for (guint k = 0; notice->paths[k] && notice->targets[k]; k++)
        g_variant_builder_add (&builder, "(ss)", notice->paths[k], notice->targets[k]);
    }
  return g_variant_builder_end (&builder);
}

static gboolean
skip_value (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  return TRUE;
}

/* Keys for scripts, which are never decoded. */
static const InfFieldType paths_field = { "as", pack_paths, skip_value };
static const InfFieldType links_field = { NULL, pack_links, skip_value, .is_record_list = TRUE };
#define FROM_NOTICES(kind) INF_MEMBER (InfExportView, whole_notices, kind, TRUE)

static const InfField export_fields[] = {
  { "complete", INF_BOOLEAN (InfExportView, is_complete),
    .help = "Whether there was no conflict or failure" },
  { "notices", INF_NOTICES (InfExportView, notices), .help = "As for a job" },
  { "notice", INF_STRING (InfExportView, notice),
    .help = "Those that are not routine, in English, one per line" },
  { "notice-lists", INF_LIST (InfExportView, notice_lists, inf_notice_list_view_type),
    .help = "The files of each message" },
  { "replaced", FROM_NOTICES (paths_field),
    .help = "Files and links that were overwritten; the old versions are in the result's "
            "replaced-inputs/" },
  { "appended", FROM_NOTICES (paths_field),
    .help = "Files to which the job's new lines were appended" },
  { "rebuilt", FROM_NOTICES (paths_field),
    .help = "Not copied because the job rebuilt the user's own program" },
  { "refused", FROM_NOTICES (paths_field),
    .help = "Version control files and .Rprofile; never copied" },
  { "not-executable", FROM_NOTICES (paths_field), .help = "Copied without the execute permission" },
  { "withheld", FROM_NOTICES (paths_field),
    .help = "Hidden files, new scripts and files in unsent folders; copied only if named" },
  { "outside", FROM_NOTICES (paths_field),
    .help = "Outputs outside the destination and the job's input folders, which were not copied" },
  { "conflicts", FROM_NOTICES (paths_field),
    .help = "Written under a name with the job's name, because a different file exists" },
  { "protected", FROM_NOTICES (paths_field),
    .help = "Not copied because a different script exists" },
  { "blocked", FROM_NOTICES (paths_field),
    .help = "Not copied because a link, directory or file is in the way" },
  { "failed", FROM_NOTICES (paths_field), .help = "Could not be written" },
  { "deleted", FROM_NOTICES (paths_field),
    .help = "Earlier outputs that the job deleted; now in the result's replaced-inputs/" },
  { "not-deleted", FROM_NOTICES (paths_field),
    .help = "Other inputs that the job deleted; left in place" },
  { "disabled-links", FROM_NOTICES (links_field), .record = &inf_link_view_type,
    .help = "Symbolic links that work only in later jobs" },
  { "enabled-links", FROM_NOTICES (links_field), .record = &inf_link_view_type,
    .help = "Symbolic links that were named, and now work" },
};
const InfRecordType inf_export_view_type
    = { "export report", INF_FIELDS (InfExportView, export_fields), INF_RECORD_DICTIONARY };

/* Returns whether an export that overwrites files would copy more. */
bool
inf_export_view_has_conflicts (const InfExportView *view)
{
  for (guint i = 0; i < view->notices->len; i++)
    if (belongs_to_key (view->notices->pdata[i], "conflicts"))
      return true;
  return false;
}

static const InfField offered_output_fields[] = {
  { "path", INF_STRING (InfOfferedOutputView, path), .help = "Absolute; a host has chosen it" },
  { "size-bytes", INF_UINT64 (InfOfferedOutputView, size_bytes), .unit = INF_UNIT_BYTES },
  { "replaces", INF_BOOLEAN (InfOfferedOutputView, replaces),
    .help = "Whether a different file exists there" },
  { "old-size-bytes", INF_UINT64 (InfOfferedOutputView, old_size_bytes), .unit = INF_UNIT_BYTES,
    .help = "The size of that file" },
  { "new-folder", INF_BOOLEAN (InfOfferedOutputView, is_in_new_folder),
    .help = "Whether its folder would be created" },
};
const InfRecordType inf_offered_output_view_type
    = { "offered output", INF_FIELDS (InfOfferedOutputView, offered_output_fields),
        INF_RECORD_DICTIONARY };

static const InfField output_offer_fields[] = {
  { "files", INF_LIST (InfOutputOfferView, files, inf_offered_output_view_type),
    .help = "The replacements come first" },
  { "code", INF_STRING (InfOutputOfferView, code),
    .help = "Identifies these outputs, and the versions of the files that they replace" },
};
const InfRecordType inf_output_offer_view_type
    = { "output offer", INF_FIELDS (InfOutputOfferView, output_offer_fields),
        INF_RECORD_DICTIONARY };

static const InfField output_delivery_fields[] = {
  { "delivered-count", INF_UINT32 (InfOutputDeliveryView, n_delivered),
    .help = "The number of files that were written" },
  { "folders", INF_STRV (InfOutputDeliveryView, folders), .help = "The folders that got them" },
  { "replaced-count", INF_UINT32 (InfOutputDeliveryView, n_replaced),
    .help = "How many of them replaced a file" },
  { "backup-directory", INF_STRING (InfOutputDeliveryView, backup_directory),
    .help = "Has the old versions" },
  { "failed-count", INF_UINT32 (InfOutputDeliveryView, n_failed),
    .help = "The number of files that could not be written" },
  { "error", INF_STRING (InfOutputDeliveryView, error), .help = "Why the first failed, or empty" },
};
const InfRecordType inf_output_delivery_view_type
    = { "delivery report", INF_FIELDS (InfOutputDeliveryView, output_delivery_fields),
        INF_RECORD_DICTIONARY };
