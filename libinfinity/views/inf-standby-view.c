#include "libinfinity/views/inf-standby-view.h"

static const char *const state_names[]
    = { "idle", "ready", "copying", "needed", "returning", NULL };

static const char *const need_names[]
    = { "none",       "standby-off", "no-standby",  "attached", "stdin",
        "own-slots",  "excluded",    "later-files", "answer",   "unreadable",
        "dependency", "space",       "credits",     "dht",      NULL };

static const InfField need_fields[] = {
  { "job", INF_STRING (InfStandbyNeedView, job), .help = "The job's name" },
  { "reason", INF_ENUM (InfStandbyNeedView, reason, need_names), .help = "Why it needs this node" },
};

const InfRecordType inf_standby_need_view_type
    = { "job that needs its submitter", INF_FIELDS (InfStandbyNeedView, need_fields) };

static const InfField standby_fields[] = {
  { "state", INF_ENUM (InfStandbyView, state, state_names),
    .help = "Whether this node can switch off. It can if this is ready or idle" },
  { "name", INF_STRING (InfStandbyView, name), .help = "The standby; empty if there is none" },
  { "running", INF_UINT32 (InfStandbyView, n_running), .help = "Unfinished jobs that have hosts" },
  { "waiting", INF_UINT32 (InfStandbyView, n_waiting), .help = "The other unfinished jobs" },
  { "left-bytes", INF_UINT64 (InfStandbyView, left_bytes), .unit = INF_UNIT_BYTES,
    .help = "What remains to be copied to the standby; 0 if that is not known yet" },
  { "needs", INF_LIST (InfStandbyView, needs, inf_standby_need_view_type),
    .help = "The first 100 jobs that need this node" },
  { "need-count", INF_UINT32 (InfStandbyView, n_needs), .help = "The number of all such jobs" },
  { "away-done", INF_UINT32 (InfStandbyView, n_away_done),
    .help = "Jobs that succeeded during this node's last absence, until the next submission" },
  { "away-failed-count", INF_UINT32 (InfStandbyView, n_away_failed),
    .help = "Those that failed then" },
  { "away-failed", INF_STRV (InfStandbyView, away_failed),
    .help = "The names of the first 100 of them" },
};

const InfRecordType inf_standby_view_type
    = { "standby", INF_FIELDS (InfStandbyView, standby_fields), .form = INF_RECORD_DICTIONARY };

static const InfField guest_fields[] = {
  { "submitter", INF_STRING (InfGuestView, submitter), .help = "The submitter's name" },
  { "jobs", INF_UINT32 (InfGuestView, n_jobs), .help = "The jobs that this node has a copy of" },
  { "size-bytes", INF_UINT64 (InfGuestView, size_bytes), .unit = INF_UNIT_BYTES,
    .help = "The space of their inputs, software and outputs" },
  { "prepaid-ucredits", INF_UINT64 (InfGuestView, prepaid_ucredits), .unit = INF_UNIT_MICROCREDITS,
    .help = "The most that the submitter repays" },
  { "spent-ucredits", INF_UINT64 (InfGuestView, spent_ucredits), .unit = INF_UNIT_MICROCREDITS,
    .help = "What this node has paid for the jobs" },
  { "acting", INF_BOOLEAN (InfGuestView, is_acting),
    .help = "Whether the submitter is away, so that this node runs its queue" },
};

const InfRecordType inf_guest_view_type
    = { "held jobs", INF_FIELDS (InfGuestView, guest_fields), .form = INF_RECORD_DICTIONARY };
