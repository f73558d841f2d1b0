#pragma once

#include "common/record/inf-record.h"

/* The records of the D-Bus interfaces Host1 and Resources1. The tables in inf-host-views.c describe
 * their fields. */

/* The property Host1.State. */
typedef struct
{
  const char *state;
  const char *reason;
  gint64 until_unix_us;
  guint n_leases;
  const char *running;
  gboolean is_inhibit_refused;
  guint n_suspended;
  guint slots_withheld;
  gboolean is_owner_busy;
  const char *title;
} InfSharingView;

typedef enum
{
  INF_POWER_UNKNOWN,
  INF_POWER_MAINS,
  INF_POWER_BATTERY,
} InfPower;

typedef struct
{
  gint64 idle_s;
  const char *idle_source;
  InfPower power;
  int busy_percent;
} InfSensorsView;

/* The idle source until the first reading has arrived. */
#define INF_IDLE_SOURCE_PENDING "pending"

typedef struct
{
  const char *id;
  const char *description;
  const char *kind;
  const char *origin;
  guint n_files;
  guint64 size_bytes;
  gint64 used_unix_us;
  gboolean is_in_use;
} InfCacheEntryView;

typedef enum
{
  INF_GPU_OFF,
  INF_GPU_UNAVAILABLE,
  INF_GPU_FREE,
  INF_GPU_TAKEN,
  INF_GPU_SCREEN,
} InfGpuState;

/* An item of the property Host1.Gpus. */
typedef struct
{
  const char *address;
  InfGpuState state;
  const char *model;
  guint64 memory_bytes;
  const char *details;
  gboolean drives_screen;
  const char *problem;
} InfGpuView;

/* A change that an administrator made to this host. */
typedef struct
{
  gint64 time_unix_us;
  char *administrator;
  char *administrator_id;
  char *command;
} InfRemoteChange;

/**
 * InfSampleKind:
 * @INF_SAMPLE_CPU: total CPU use, in percent of all processors
 * @INF_SAMPLE_CPU_JOBS: the part of that which is not the owner's load: this node and its jobs
 * @INF_SAMPLE_MEMORY: total memory use, in bytes
 * @INF_SAMPLE_MEMORY_JOBS: the memory use of hosted jobs, in bytes
 * @INF_SAMPLE_EARNED: earnings, in micro-credits per second
 */
typedef enum
{
  INF_SAMPLE_CPU,
  INF_SAMPLE_CPU_JOBS,
  INF_SAMPLE_MEMORY,
  INF_SAMPLE_MEMORY_JOBS,
  INF_SAMPLE_EARNED,
  INF_N_SAMPLE_KINDS,
} InfSampleKind;

/* The first fields of its table are the @values, so a kind is also the index of its field. */
typedef struct
{
  gint64 time_unix_us;
  double values[INF_N_SAMPLE_KINDS];
  guint64 earned_today_ucredits;
} InfSample;

/**
 * InfEarningDay:
 * @begin_unix_us: the start of the day, in local time
 * @amount_ucredits: the amount earned that day
 * @n_leases: the number of leases that earned it
 */
typedef struct
{
  gint64 begin_unix_us;
  guint64 amount_ucredits;
  guint n_leases;
} InfEarningDay;

extern const InfRecordType inf_sharing_view_type, inf_sensors_view_type, inf_cache_entry_view_type,
    inf_gpu_view_type, inf_sample_type, inf_earning_day_type, inf_remote_change_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSensorsView, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSharingView, inf_record_unref)

InfSharingView *inf_sharing_view_new (GVariant *state);
gboolean inf_sample_kind_from_text (const char *text, InfSampleKind *ret_kind);
