#pragma once

#include "common/record/inf-record.h"
#include "libinfinity/views/host/inf-internet-policy.h"

#define INF_SETTINGS_MAX_OFFERS_BYTES 1000
#define INF_SETTINGS_MAX_GPUS_BYTES 255
#define INF_SETTINGS_MAX_STANDBY_BYTES 127
#define INF_SETTINGS_MAX_COMMAND_BYTES 1023
#define INF_SETTINGS_MAX_ALLOWED 256
#define INF_SETTINGS_NODE_ID_SIZE_BYTES 32
#define INF_SCHEDULE_MAX_RANGES 64
#define INF_MINUTES_PER_DAY 1440
/* The value of InfOwnerRules.snoozed_until_unix_us for a pause without an end time. */
#define INF_OWNER_SNOOZED_UNTIL_RESUMED G_MAXINT64

/* The time between SIGTERM and the forced stop when the owner reclaims the machine. */
#define INF_HOST_POLICY_MIN_NOTICE_S 5
#define INF_HOST_POLICY_NOTICE_S 30
#define INF_HOST_POLICY_MAX_NOTICE_S 90

typedef enum
{
  INF_ADMIT_ALL,
  INF_ADMIT_LISTED, /* only submitters on the allow list */
} InfAdmission;

/* What a pause does to running jobs. */
typedef enum
{
  INF_PAUSE_SUSPEND,
  INF_PAUSE_STOP,
} InfPauseAction;

/* Whether this node indexes the files that other nodes share. */
typedef enum
{
  INF_SUPERNODE_MODE_AUTO, /* when the grid needs it */
  INF_SUPERNODE_MODE_YES,
  INF_SUPERNODE_MODE_NO,
} InfSupernodeMode;

/**
 * InfTimeRange:
 * @weekday: 1 (Monday) to 7 (Sunday)
 * @from: the start, in minutes since midnight, local time
 * @to: the end, after @from and at most 1440
 */
typedef struct
{
  guint weekday;
  guint from;
  guint to;
} InfTimeRange;

/* A schedule without ranges means always. */
typedef struct
{
  InfTimeRange ranges[INF_SCHEDULE_MAX_RANGES];
  guint n_ranges;
} InfSchedule;

typedef struct
{
  guint8 ids[INF_SETTINGS_MAX_ALLOWED][INF_SETTINGS_NODE_ID_SIZE_BYTES];
  guint n_ids;
} InfAllowList;

/* The settings that pause sharing. */
typedef struct
{
  InfSchedule hours;
  guint idle_minutes;
  gboolean mains_only;
  guint busy_percent;
  guint64 month_bytes;
  gint64 snoozed_until_unix_us;
  gint64 remote_pause_until_unix_us; /* likewise for an administrator's pause */
  gboolean was_refused; /* another node had the machine, and `host start` has not run since */
} InfOwnerRules;

/**
 * InfSettings:
 *
 * The owner's settings, described by the table in inf-settings.c. Their dictionary is the D-Bus
 * property Host1.Policy. The struct holds no pointers, so it can be copied by assignment.
 */
typedef struct
{
  gboolean hosting;
  guint slots;
  guint64 memory_bytes;
  guint64 price_ucredits;
  guint max_lease_s;
  guint grace_s;
  guint submitter_timeout_s;
  char offers[INF_SETTINGS_MAX_OFFERS_BYTES + 1];
  char gpus[INF_SETTINGS_MAX_GPUS_BYTES + 1]; /* "all", or PCI addresses with commas between them */
  guint64 disk_bytes;
  guint64 upload_bytes_s;
  guint64 download_bytes_s;
  InfOwnerRules rules;
  InfAdmission submitters;
  InfAllowList allowed;
  InfPauseAction when_paused;
  gboolean inhibits_suspend;
  gboolean allows_direct_sockets;
  gboolean is_managed;
  gboolean stands_by; /* holds other nodes' jobs as their standby */
  InfInternetPolicy internet;
  InfSupernodeMode supernode;
  gboolean relays;
  char address[81];
  /* "auto", "none", or a node's name or id, as inf_node_name_resolve() takes it. */
  char standby[INF_SETTINGS_MAX_STANDBY_BYTES + 1];
  char notify_command[INF_SETTINGS_MAX_COMMAND_BYTES + 1]; /* shell code, or empty */
  gboolean snooze_stops;
  gboolean remote_pause_stops;
  guint16 port;
  gboolean connected;
  char web_address[64];
  guint16 web_port;
  gboolean web_is_plain;
} InfSettings;

extern const InfRecordType inf_settings_type;
/* The same, but it ignores unknown keys, because another node may run a newer release. */
extern const InfRecordType inf_remote_settings_type;

guint inf_settings_get_slots (const InfSettings *settings, guint cores);
guint64 inf_settings_get_default_disk_bytes (guint64 total_bytes);
guint64 inf_settings_get_memory_bytes (const InfSettings *settings, guint64 physical_bytes);
