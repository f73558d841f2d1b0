#include "grid/lease/inf-lease-prepare.h"

#include "grid/software/inf-manifest.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"

#include <string.h>

/* Returns: whether @text is safe as a file name and in /etc/passwd */
gboolean
inf_lease_prepare_is_user_name (const char *text)
{
  return g_regex_match_simple ("^\\w[\\w.@-]{0,63}\\z", text, G_REGEX_RAW, 0);
}

static gboolean
check_program (const InfLeasePrepare *prepare, GError **error)
{
  gboolean is_own = prepare->program_kind == INF_PROGRAM_OWN;
  gboolean has_path = *prepare->program_path != '\0';

  if (has_path && (!is_own || !inf_job_path_is_safe (prepare->program_path)))
    return inf_field_reject (error, "the program's path is not allowed");
  if (is_own && inf_object_is_known (&prepare->manifest))
    return TRUE;
  if (inf_object_is_known (&prepare->program)
      != (prepare->program_kind == INF_PROGRAM_BUILTIN || has_path))
    return inf_field_reject (error, "the program must be either installed or identified by a hash");
  return TRUE;
}

static gboolean
check_prepare (gpointer record, GError **error)
{
  InfLeasePrepare *prepare = record;
  gboolean is_working_dir_shared = FALSE;

  prepare->program_mtime_unix_ns = inf_file_time_clamp (prepare->program_mtime_unix_ns);
  if (!prepare->home_dir)
    prepare->home_dir = g_strdup (prepare->working_dir);
  if (!prepare->user)
    prepare->user = g_strdup ("job");
  for (guint i = 0; i < prepare->participants->len; i++)
    if (((InfParticipant *)prepare->participants->pdata[i])->index != i + 1)
      return inf_field_reject (error, "the participants are not numbered from 1");
  if (prepare->own_index > prepare->participants->len)
    return inf_field_reject (error, "the receiver is not one of the job's hosts");
  for (char **path = prepare->shared_paths; *path; path++)
    is_working_dir_shared |= inf_path_get_below (prepare->working_dir, *path) != NULL;
  if (!is_working_dir_shared)
    return inf_field_reject (error, "the working directory is not in a shared path");
  if (prepare->manifest.size_bytes > INF_MANIFEST_MAX_SIZE_BYTES)
    return inf_field_reject (error, "the manifest of the software environment is too large");
  if (prepare->list_content_bytes > 0 && !inf_object_is_known (&prepare->list))
    return inf_field_reject (error, "only a stored file list has a declared size");
  return check_program (prepare, error)
         && inf_file_list_check_stored (prepare->files, &prepare->list, error);
}

static const InfField prepare_fields[] = {
  { "lease-id", INF_FIXED_BYTES (InfLeasePrepare, lease_id) },
  { "job-id", INF_FIXED_BYTES (InfLeasePrepare, job_id) },
  { "participants", INF_LIST (InfLeasePrepare, participants, inf_participant_type), .min = 2,
    .max = INF_MAX_PARTICIPANTS },
  { "own-index", INF_UINT32 (InfLeasePrepare, own_index), .min = 2 },
  { "program-kind", INF_UINT32 (InfLeasePrepare, program_kind), .max = INF_PROGRAM_INSTALLED },
  { "program-name", INF_STRING (InfLeasePrepare, program_name), .is_valid = inf_job_name_is_safe },
  { "program-path", INF_STRING (InfLeasePrepare, program_path) },
  { "program", INF_RECORD (InfLeasePrepare, program, inf_object_type) },
  { "program-mtime-unix-ns", INF_INT64 (InfLeasePrepare, program_mtime_unix_ns) },
  { "working-dir", INF_STRING (InfLeasePrepare, working_dir),
    .is_valid = inf_job_folder_can_cover },
  { "home-dir", INF_STRING (InfLeasePrepare, home_dir), .is_valid = inf_job_folder_can_cover,
    .flags = INF_FIELD_NULLABLE },
  { "user", INF_STRING (InfLeasePrepare, user), .is_valid = inf_lease_prepare_is_user_name,
    .flags = INF_FIELD_NULLABLE },
  { "shared-paths", INF_STRV (InfLeasePrepare, shared_paths),
    .max = INF_JOB_FOLDER_MAX_SHARED_PATHS, .is_valid = inf_job_folder_can_hold },
  { "files", INF_FILE_LIST (InfLeasePrepare, files) },
  { "list", INF_RECORD (InfLeasePrepare, list, inf_object_type) },
  { "list-content-bytes", INF_UINT64 (InfLeasePrepare, list_content_bytes) },
  { "manifest", INF_RECORD (InfLeasePrepare, manifest, inf_object_type) },
  { "memory-bytes", INF_UINT64 (InfLeasePrepare, memory_bytes), .max = G_MAXINT64 },
  { "time-limit-us", INF_UINT64 (InfLeasePrepare, time_limit_us), .min = 1,
    .max = INF_JOB_SPEC_MAX_TIME_US },
  { "shares-folder", INF_BOOLEAN (InfLeasePrepare, shares_folder) },
  { "streams-output", INF_BOOLEAN (InfLeasePrepare, streams_output) },
  { "unencrypted", INF_BOOLEAN (InfLeasePrepare, is_unencrypted) },
  { "checkpoint-files", INF_STRV (InfLeasePrepare, checkpoint_files),
    .max = INF_JOB_SPEC_MAX_OUTPUTS },
  { "checkpoint-interval-us", INF_UINT64 (InfLeasePrepare, checkpoint_interval_us),
    .max = INF_JOB_SPEC_MAX_TIME_US },
  { "mounts-inputs", INF_BOOLEAN (InfLeasePrepare, mounts_inputs), .flags = INF_FIELD_OPTIONAL },
  { "output-patterns", INF_STRV (InfLeasePrepare, output_patterns), .max = INF_JOB_SPEC_MAX_OUTPUTS,
    .flags = INF_FIELD_OPTIONAL },
  { "log-patterns", INF_STRV (InfLeasePrepare, log_patterns), .max = INF_JOB_SPEC_MAX_OUTPUTS,
    .flags = INF_FIELD_OPTIONAL },
};
const InfRecordType inf_lease_prepare_type
    = { "lease prepare request", INF_FIELDS (InfLeasePrepare, prepare_fields),
        .max_size_bytes = 512 * 1024, .check = check_prepare };

const InfRecordType inf_lease_prepared_type = { "lease prepare reply", .max_size_bytes = 64 };

/* Returns: the total size of the program and the input files, or %G_MAXUINT64 on overflow */
guint64
inf_lease_prepare_count_bytes (const InfLeasePrepare *prepare)
{
  guint64 size_bytes = inf_object_is_known (&prepare->list)
                           ? prepare->list_content_bytes
                           : inf_tree_count_bytes (prepare->files->files);

  if (inf_object_is_known (&prepare->program)
      && !g_uint64_checked_add (&size_bytes, size_bytes, prepare->program.size_bytes))
    return G_MAXUINT64;
  return size_bytes;
}
