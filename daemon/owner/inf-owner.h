#pragma once

#include "daemon/owner/inf-owner-rules.h"

#include <glib.h>

/**
 * InfOwner:
 *
 * Evaluates the owner's rules for when to host jobs. It polls the idle time, power source and CPU
 * load while a rule needs them, and reports when hosting must pause or may resume.
 */
typedef struct _InfOwner InfOwner;

/**
 * InfOwnerFuncs:
 * @changed: called when the decision to host or pause (the verdict), or inf_owner_is_away(), has
 *   changed
 * @own_ticks: returns the CPU time that this node and its jobs have used, in clock ticks
 * @month_bytes: returns the file traffic of this month, in bytes
 */
typedef struct
{
  void (*changed) (gpointer user_data);
  guint64 (*own_ticks) (gpointer user_data);
  guint64 (*month_bytes) (gpointer user_data);
} InfOwnerFuncs;

InfOwner *inf_owner_new (const InfOwnerFuncs *funcs, gpointer user_data);
void inf_owner_free (InfOwner *owner);
void inf_owner_set_rules (InfOwner *owner, const InfOwnerRules *rules);
void inf_owner_set_hosting (InfOwner *owner, gboolean is_sharing);
void inf_owner_set_shares_screen (InfOwner *owner, gboolean shares_screen);
gboolean inf_owner_is_away (InfOwner *owner);
gboolean inf_owner_is_on_battery (InfOwner *owner);
gboolean inf_owner_is_refused (InfOwner *owner);
InfOwnerVerdict inf_owner_get_verdict (InfOwner *owner);
void inf_owner_read_sensors (InfOwner *owner, InfOwnerSensors *ret_sensors,
                             const char **ret_idle_source);
