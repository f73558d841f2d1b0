#pragma once

#include "libinfinity/views/host/inf-host-views.h"
#include "libinfinity/views/host/inf-settings.h"
#include "libinfinity/views/inf-cause.h"
#include "libinfinity/views/inf-suspension.h"

/**
 * InfOwnerSensors:
 * @idle_s: the machine's idle time; -1 if unknown
 * @power: the power source
 * @busy_percent: the CPU use of everything except this node and its jobs, in percent of all cores;
 *   -1 if not known yet
 * @is_shared_by_other_node: whether another user's node shares the machine
 * @month_bytes: the file traffic of this month
 */
typedef struct
{
  gint64 idle_s;
  InfPower power;
  int busy_percent;
  gboolean is_shared_by_other_node;
  guint64 month_bytes;
} InfOwnerSensors;

/**
 * InfOwnerReason:
 *
 * The reasons why sharing is paused. A manual pause takes precedence over all others.
 */
typedef enum
{
  INF_OWNER_SHARING,
  INF_OWNER_SNOOZED,
  INF_OWNER_OUTSIDE_HOURS,
  INF_OWNER_ON_BATTERY,
  INF_OWNER_IN_USE,
  INF_OWNER_IDLE_UNKNOWN,
  INF_OWNER_BUSY,
  INF_OWNER_SHARED_BY_OTHER_NODE,
  INF_OWNER_TRAFFIC_LIMIT,
} InfOwnerReason;

/**
 * InfOwnerVerdict:
 * @reason: %INF_OWNER_SHARING, or the reason for the pause
 * @until_unix_us: when the pause is expected to end; 0 if unknown
 * @hours_end_unix_us: when the current sharing hours end; 0 if they never do, or while paused
 */
typedef struct
{
  InfOwnerReason reason;
  gint64 until_unix_us;
  gint64 hours_end_unix_us;
} InfOwnerVerdict;

InfOwnerVerdict inf_owner_rules_evaluate (const InfOwnerRules *rules,
                                          const InfOwnerSensors *sensors, GDateTime *now,
                                          InfOwnerReason before);
gint64 inf_owner_rules_get_pause_end_unix_us (const InfOwnerRules *rules);
gint64 inf_owner_rules_tomorrow_unix_us (GDateTime *now);
gint64 inf_owner_verdict_get_end_unix_us (const InfOwnerVerdict *verdict, GDateTime *now);
InfSuspensionReason inf_owner_reason_to_suspension (InfOwnerReason reason);
const char *inf_owner_reason_to_text (InfOwnerReason reason);
InfCauseCode inf_owner_reason_to_cause (InfOwnerReason reason);
