#pragma once

#include <glib.h>

/* Decides what the owner's use of the processor and the memory leaves to jobs. Does no I/O. */

#define INF_LOAD_SUSPEND_AFTER_S 30
#define INF_LOAD_RESUME_AFTER_S 60

/**
 * InfLoadSample:
 * @begin_us: the monotonic time at which the previous sample ended
 * @cores: the machine's cores, or its shared slots if those are more
 * @owner_cores: how many of @cores the owner has used on average
 */
typedef struct
{
  gint64 begin_us;
  gint64 end_us;
  guint cores;
  double owner_cores;
} InfLoadSample;

/* A lease that holds slots. The caller keeps it between samples, and sets the first five fields. */
typedef struct
{
  guint slots;
  guint64 memory_bytes; /* in use; needed only while it is frozen */
  gboolean is_exempt;   /* the owner's own job */
  gboolean is_frozen;   /* for any reason */
  gboolean has_gpus;

  gboolean is_starved; /* must be suspended */
  gboolean is_evicted; /* must be stopped */
  gint64 pending_us;   /* for how long the load has spoken for changing @is_starved */
} InfLoadLease;

typedef struct
{
  gint64 suspend_after_us;
  gint64 resume_after_us;

  double average_cores;
  guint owner_cores; /* @average_cores as a steady whole number */
} InfLoadRules;

void inf_load_rules_add_sample (InfLoadRules *rules, const InfLoadSample *sample,
                                GPtrArray *leases);
guint inf_load_rules_count_offered (const InfLoadRules *rules, guint cores, guint slots,
                                    GPtrArray *leases);
int inf_load_rules_evict (GPtrArray *leases, double available_share);
