#include "libinfinity/views/inf-plan-view.h"

static const InfField plan_host_fields[] = {
  { "name", INF_STRING (InfPlanHostView, name) },
  { "slots", INF_UINT32 (InfPlanHostView, slots) },
  { "price", INF_UINT64 (InfPlanHostView, price), .unit = INF_UNIT_MICROCREDITS,
    .help = "The price per second of the job's share of it" },
};
const InfRecordType inf_plan_host_view_type
    = { "planned host", INF_FIELDS (InfPlanHostView, plan_host_fields) };

static const InfField plan_fields[] = {
  { "possible", INF_BOOLEAN (InfPlanView, is_possible),
    .help = "Whether the job could start, now or once other jobs end" },
  { "busy", INF_BOOLEAN (InfPlanView, is_busy),
    .help = "Whether a possible job would wait for other jobs; hosts and price are estimates" },
  { "reason", INF_STRING (InfPlanView, reason), .help = "Why the job cannot start now, or empty" },
  { "unusable-hosts", INF_STRING (InfPlanView, unusable_hosts),
    .help = "The details of `reason`: up to three hosts that the job cannot use, one per line" },
  { "cause", INF_SHOWN_CAUSE (InfPlanView, cause),
    .help = "As for a job, but with all unusable hosts" },
  { "hosts", INF_LIST (InfPlanView, hosts, inf_plan_host_view_type) },
  { "price", INF_UINT64 (InfPlanView, price), .unit = INF_UNIT_MICROCREDITS,
    .help = "The price per second of all hosts" },
  { "worst-case", INF_UINT64 (InfPlanView, worst_case), .unit = INF_UNIT_MICROCREDITS,
    .help = "The maximum cost on any hosts, including all retries" },
  { "time-limit-us", INF_UINT64 (InfPlanView, time_limit_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "The job's time limit" },
  { "funded-us", INF_INT64 (InfPlanView, funded_us), INF_PRESENCE (InfPlanView, is_underfunded),
    .unit = INF_UNIT_MICROSECONDS,
    .help = "How long the balance would last; only if that is less than the time limit" },
  { "prepaid-us", INF_INT64 (InfPlanView, prepaid_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "How long a submitted job would run without top-ups; 0 if it needs none" },
  { "separate-folders", INF_BOOLEAN (InfPlanView, has_separate_folders),
    .help = "Whether several hosts would each have their own folder; false for tasks" },
  { "on-submitter", INF_BOOLEAN (InfPlanView, is_on_submitter),
    .help = "Whether this node would be a host of a prepaid job, and so must stay on" },
  { "overpriced", INF_STRV (InfPlanView, overpriced),
    .help = "The hosts that are skipped because they charge over ten times the usual price" },
  { "far-hosts", INF_STRV (InfPlanView, far_hosts),
    .help = "The two most distant hosts; empty if all are near and connected directly" },
  { "far-rtt-us", INF_UINT32 (InfPlanView, far_rtt_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "The round-trip time between them; 0 if unknown" },
  { "slow-folder", INF_BOOLEAN (InfPlanView, has_slow_folder),
    .help = "Whether they would share the job folder" },
  { "input-files", INF_UINT32 (InfPlanView, n_input_files),
    .help = "The number of input files, up to 10,001; 0 for a built-in task" },
  { "input-bytes", INF_UINT64 (InfPlanView, input_bytes), .unit = INF_UNIT_BYTES,
    .help = "The size of those files" },
  { "tasks", INF_UINT32 (InfPlanView, n_tasks),
    .help = "The number of tasks of an array, or 0. `hosts` and `price` are then for one task" },
  { "tasks-later", INF_BOOLEAN (InfPlanView, lists_tasks_later), .flags = INF_FIELD_OPTIONAL,
    .help = "Whether the array gets its tasks after its dependencies; `tasks` is then 1" },
  { "first-file", INF_STRING (InfPlanView, first_file),
    .help
    = "The first match of `--each` or row of `--each-row`, unless `--array` selects; or empty" },
  { "unattended-us", INF_INT64 (InfPlanView, unattended_us), .unit = INF_UNIT_MICROSECONDS,
    .flags = INF_FIELD_OPTIONAL,
    .help = "How long an array can start tasks while this node is off" },
  { "unattended-bytes", INF_UINT64 (InfPlanView, unattended_bytes), .unit = INF_UNIT_BYTES,
    .flags = INF_FIELD_OPTIONAL, .help = "The hosts' space for the files of those tasks" },
  { "large-result-bytes", INF_UINT64 (InfPlanView, large_result_bytes), .unit = INF_UNIT_BYTES,
    .help = "The estimated output of a built-in task if it exceeds 2 GiB, or 0" },
  { "project", INF_STRING (InfPlanView, project), .flags = INF_FIELD_OPTIONAL,
    .help = "The project folder; empty if the job has none" },
  { "outside-inputs", INF_BOOLEAN (InfPlanView, has_outside_inputs), .flags = INF_FIELD_OPTIONAL,
    .help = "Whether the job gets files outside the project" },
  { "left-out", INF_UINT32 (InfPlanView, n_left_out), .flags = INF_FIELD_OPTIONAL,
    .help = "The number of private inputs that the user has chosen to leave out" },
  { "sends-no-files", INF_BOOLEAN (InfPlanView, sends_no_files), .flags = INF_FIELD_OPTIONAL,
    .help = "Whether the user's program starts in an empty folder" },
};
const InfRecordType inf_plan_view_type
    = { "plan", INF_FIELDS (InfPlanView, plan_fields), INF_RECORD_DICTIONARY };

static const InfField input_fields[] = {
  { "path", INF_STRING (InfInputView, path) },
  { "files", INF_UINT32 (InfInputView, n_files), .help = "The number of files" },
  { "size-bytes", INF_UINT64 (InfInputView, size_bytes), .unit = INF_UNIT_BYTES,
    .help = "Their size" },
};
const InfRecordType inf_input_view_type
    = { "previewed input", INF_FIELDS (InfInputView, input_fields), INF_RECORD_DICTIONARY };

static const char *const offer_kind_names[]
    = { "repository",   "project", "named",    "linked",
        "software",     "folder",  "reported", "reported-software",
        "installation", "private", "startup",  "variable",
        "destination",  "guess",   NULL };

static const InfField offer_fields[] = {
  { "path", INF_STRING (InfOfferView, path),
    .help = "An absolute path without symbolic links, or the name of a variable" },
  { "kind", INF_ENUM (InfOfferView, kind, offer_kind_names), .help = "Why the job would get it" },
  { "source", INF_STRING (InfOfferView, source),
    .help
    = "The script, variable, list or link that names it; empty for the command and software" },
  { "files", INF_UINT32 (InfOfferView, n_files), .help = "The number of files, up to 10,001" },
  { "size-bytes", INF_UINT64 (InfOfferView, size_bytes), .unit = INF_UNIT_BYTES,
    .help = "Their size" },
  { "approved", INF_BOOLEAN (InfOfferView, is_approved), .help = "Whether the user has answered" },
  { "left-out", INF_BOOLEAN (InfOfferView, is_left_out), .flags = INF_FIELD_OPTIONAL,
    .help = "Whether the answer is to run the job without it" },
  { "all-projects", INF_BOOLEAN (InfOfferView, is_for_all_projects), .flags = INF_FIELD_OPTIONAL,
    .help = "Whether the answer is saved for all of the user's projects" },
};
const InfRecordType inf_offer_view_type
    = { "offer", INF_FIELDS (InfOfferView, offer_fields), INF_RECORD_DICTIONARY };

static const InfField preview_fields[] = {
  { "software", INF_RECORD (InfPreviewView, software, inf_software_view_type),
    INF_PRESENCE (InfPreviewView, has_software),
    .help = "Missing if the job uses the hosts' software" },
  { "parts", INF_LIST (InfPreviewView, parts, inf_software_part_view_type),
    .help = "The origins of the software" },
  { "variables", INF_STRV (InfPreviewView, variables),
    .help = "The NAME=VALUE entries that the job gets from the submitter" },
  { "withheld-variables", INF_STRV (InfPreviewView, withheld),
    .help = "The names of the user's other variables; only `--dry-run` fills this in" },
  { "unsent-variables", INF_STRV (InfPreviewView, unsent_variables), .flags = INF_FIELD_OPTIONAL,
    .help = "The user's variables that the job's code reads, but that need `-x`, such as secrets" },
  { "inputs", INF_LIST (InfPreviewView, inputs, inf_input_view_type),
    .help = "The inputs, and programs outside them that are not part of the software" },
  { "files", INF_STRV (InfPreviewView, files), .help = "The first 10,000 files of the inputs" },
  { "skipped", INF_STRV (InfPreviewView, skipped),
    .help = "The first 10,000 entries of input folders that are not sent" },
  { "unsent", INF_STRV (InfPreviewView, unsent),
    .help = "Local files that the arguments name, but that the job won't have" },
  { "notice-lists", INF_LIST (InfPreviewView, notice_lists, inf_notice_list_view_type),
    .max = G_MAXINT32, .help = "The whole lists behind the warnings about its software" },
  { "offers", INF_LIST (InfPreviewView, offers, inf_offer_view_type),
    .help = "The paths that need the user's approval. The job is refused until all have it" },
  { "approval-file", INF_STRING (InfPreviewView, approval_file),
    .help = "The file with the project's saved answers" },
  { "plan", INF_RECORD (InfPreviewView, plan, inf_plan_view_type),
    .help = "The plan, which also considers an image's architecture" },
  { "uses-mpi", INF_BOOLEAN (InfPreviewView, uses_mpi),
    .help = "Whether the program is known to load an MPI library" },
};
const InfRecordType inf_preview_view_type
    = { "preview", INF_FIELDS (InfPreviewView, preview_fields), INF_RECORD_DICTIONARY };

gboolean
inf_offer_view_is_software (const InfOfferView *offer)
{
  return offer->kind == INF_OFFER_SOFTWARE || offer->kind == INF_OFFER_REPORTED_SOFTWARE
         || offer->kind == INF_OFFER_INSTALLATION;
}

/* Returns: whether @offer is left out unless the user chooses it */
gboolean
inf_offer_view_is_private (const InfOfferView *offer)
{
  return offer->kind == INF_OFFER_PRIVATE || offer->kind == INF_OFFER_STARTUP
         || offer->kind == INF_OFFER_VARIABLE;
}

/* Returns: whether the question has two ways on: send it, or leave it out */
gboolean
inf_offer_view_may_be_left_out (const InfOfferView *offer)
{
  return inf_offer_view_is_private (offer) || offer->kind == INF_OFFER_GUESS;
}
