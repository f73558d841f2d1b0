#include "libinfinity/views/host/inf-host-views.h"

static const InfField sharing_fields[] = {
  { "state", INF_STRING (InfSharingView, state),
    .help = "hosting (a job is running), ready, paused (by a rule or manually), off, or unable" },
  { "reason", INF_STRING (InfSharingView, reason),
    .help = "a code that depends on state. hosting and ready: empty. off: sharing-off. unable: "
            "no-sandbox (see BlockedReason), or Node1.State if the node is not connected. paused: "
            "snoozed (manually), outside-hours, on-battery, in-use, "
            "idle-unknown, busy, shared-by-other-node, traffic-limit" },
  { "until-unix", INF_INT64 (InfSharingView, until_unix_us), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .zero_help = "unknown", .help = "when the pause is expected to end" },
  { "leases", INF_UINT32 (InfSharingView, n_leases), .help = "the number of jobs hosted now" },
  { "running", INF_STRING (InfSharingView, running),
    .help = "suspend or stop while paused with leases; else empty" },
  { "inhibit-refused", INF_BOOLEAN (InfSharingView, is_inhibit_refused),
    .flags = INF_FIELD_OPTIONAL, .help = "whether logind refused to keep the machine awake" },
  { "suspended-leases", INF_UINT32 (InfSharingView, n_suspended), .flags = INF_FIELD_OPTIONAL,
    .help = "how many of the leases are suspended" },
  { "slots-withheld", INF_UINT32 (InfSharingView, slots_withheld), .flags = INF_FIELD_OPTIONAL,
    .help = "the shared slots that are not offered, because the owner's programs use them" },
  { "owner-busy", INF_BOOLEAN (InfSharingView, is_owner_busy), .flags = INF_FIELD_OPTIONAL,
    .help = "whether those programs have taken all slots, or a job is suspended for them" },
  { "title", INF_STRING (InfSharingView, title), .flags = INF_FIELD_OPTIONAL,
    .help = "the state and its reason, in English" },
};

const InfRecordType inf_sharing_view_type
    = { "sharing state", INF_FIELDS (InfSharingView, sharing_fields),
        .form = INF_RECORD_DICTIONARY };

/**
 * inf_sharing_view_new:
 * @state: (nullable): the value of Host1.State
 *
 * Returns: (transfer full): the state, with empty fields if @state is missing or invalid
 */
InfSharingView *
inf_sharing_view_new (GVariant *state)
{
  InfSharingView *view
      = state ? inf_record_from_variant (&inf_sharing_view_type, state, NULL) : NULL;

  return view ? view : inf_record_new (&inf_sharing_view_type);
}

static const char *const power_sources[] = { "unknown", "mains", "battery", NULL };

static const InfField sensors_fields[] = {
  { "idle-seconds", INF_INT64 (InfSensorsView, idle_s),
    .help = "the machine's idle time; -1 if unknown or if idle-minutes is 0" },
  { "idle-source", INF_STRING (InfSensorsView, idle_source),
    .help = "gnome, wayland, x11, logind, terminals, pending or empty" },
  { "power", INF_ENUM (InfSensorsView, power, power_sources), .help = "the power source" },
  { "busy-percent", INF_INT32 (InfSensorsView, busy_percent),
    .help = "the CPU use of everything except jobs; -1 if not known yet" },
};

const InfRecordType inf_sensors_view_type
    = { "sensor readings", INF_FIELDS (InfSensorsView, sensors_fields),
        .form = INF_RECORD_DICTIONARY };

static const InfField cache_entry_fields[] = {
  { "id", INF_STRING (InfCacheEntryView, id), .help = "a hash, in hexadecimal" },
  { "description", INF_STRING (InfCacheEntryView, description),
    .help = "the first program that used it and its directories, or an image's name" },
  { "kind", INF_STRING (InfCacheEntryView, kind),
    .help = "layer (over this machine's /usr), root, partial, inputs, kept or image" },
  { "origin", INF_STRING (InfCacheEntryView, origin),
    .help = "the submitter's name, or the path of an image's archive" },
  { "files", INF_UINT32 (InfCacheEntryView, n_files), .help = "the number of files" },
  { "size-bytes", INF_UINT64 (InfCacheEntryView, size_bytes), .unit = INF_UNIT_BYTES,
    .help = "its disk space, including files that it shares with other entries" },
  { "used-unix", INF_INT64 (InfCacheEntryView, used_unix_us), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "when a job last started with it" },
  { "in-use", INF_BOOLEAN (InfCacheEntryView, is_in_use), .help = "whether a job is using it" },
};

const InfRecordType inf_cache_entry_view_type
    = { "cache entry", INF_FIELDS (InfCacheEntryView, cache_entry_fields),
        .form = INF_RECORD_DICTIONARY };

static const char *const gpu_states[] = { "off", "unavailable", "free", "taken", "screen", NULL };

static const InfField gpu_fields[] = {
  { "address", INF_STRING (InfGpuView, address), .help = "the PCI address" },
  { "state", INF_ENUM (InfGpuView, state, gpu_states),
    .help = "off: not shared. unavailable: see problem. taken: a job has it. screen: it drives a "
            "screen, and the machine has not been idle for ten minutes" },
  { "model", INF_STRING (InfGpuView, model), .help = "empty until it has passed a self-test" },
  { "memory-bytes", INF_UINT64 (InfGpuView, memory_bytes), .unit = INF_UNIT_BYTES,
    .help = "its video memory" },
  { "details", INF_STRING (InfGpuView, details),
    .help = "its compute capability and the driver's CUDA version" },
  { "drives-screen", INF_BOOLEAN (InfGpuView, drives_screen),
    .help = "whether a screen is connected to it" },
  { "problem", INF_STRING (InfGpuView, problem), .help = "why it cannot be offered, in English" },
};

const InfRecordType inf_gpu_view_type
    = { "GPU", INF_FIELDS (InfGpuView, gpu_fields), .form = INF_RECORD_DICTIONARY };

/* -1 means that a client has received no sample yet. */
static const InfField sample_fields[] = {
  { "cpu", INF_DOUBLE (InfSample, values[INF_SAMPLE_CPU]), .initial = -1 },
  { "cpu-jobs", INF_DOUBLE (InfSample, values[INF_SAMPLE_CPU_JOBS]), .initial = -1 },
  { "memory", INF_DOUBLE (InfSample, values[INF_SAMPLE_MEMORY]), .initial = -1 },
  { "memory-jobs", INF_DOUBLE (InfSample, values[INF_SAMPLE_MEMORY_JOBS]), .initial = -1 },
  { "earned", INF_DOUBLE (InfSample, values[INF_SAMPLE_EARNED]), .initial = -1 },
  { "time-unix", INF_INT64 (InfSample, time_unix_us), .unit = INF_UNIT_UNIX_MICROSECONDS },
  { "earned-today", INF_UINT64 (InfSample, earned_today_ucredits), .unit = INF_UNIT_MICROCREDITS },
};

const InfRecordType inf_sample_type
    = { "usage sample", INF_FIELDS (InfSample, sample_fields), .form = INF_RECORD_DICTIONARY };

/**
 * inf_sample_kind_from_text:
 * @ret_kind: (out): unchanged if @text is invalid
 */
gboolean
inf_sample_kind_from_text (const char *text, InfSampleKind *ret_kind)
{
  const InfField *field = inf_record_find_field (&inf_sample_type, text);

  if (!field || field - sample_fields >= INF_N_SAMPLE_KINDS)
    return FALSE;
  *ret_kind = field - sample_fields;
  return TRUE;
}

static const InfField earning_day_fields[] = {
  { "day-unix", INF_INT64 (InfEarningDay, begin_unix_us), .unit = INF_UNIT_UNIX_MICROSECONDS },
  { "earned", INF_UINT64 (InfEarningDay, amount_ucredits), .unit = INF_UNIT_MICROCREDITS },
  { "leases", INF_UINT32 (InfEarningDay, n_leases) },
};

const InfRecordType inf_earning_day_type
    = { "day of earnings", INF_FIELDS (InfEarningDay, earning_day_fields) };

static const InfField remote_change_fields[] = {
  { "time-unix", INF_INT64 (InfRemoteChange, time_unix_us), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "when it was made" },
  { "administrator", INF_STRING (InfRemoteChange, administrator),
    .help = "the name of the node that made it" },
  { "administrator-id", INF_STRING (InfRemoteChange, administrator_id),
    .help = "that node's id; its name may belong to another node later" },
  { "command", INF_STRING (InfRemoteChange, command),
    .help = "the change, as a subcommand of 'infinity host'" },
};

const InfRecordType inf_remote_change_type
    = { "remote change", INF_FIELDS (InfRemoteChange, remote_change_fields),
        .form = INF_RECORD_DICTIONARY };
