#pragma once

#include "grid/submit/job/inf-job-event.h"

#include <glib-object.h>

/* What a loop needs from its driver. */
typedef struct
{
  gboolean (*save) (gpointer driver, GError **error);
  void (*handle) (gpointer driver, const InfJobEvent *event);
  void (*act) (gpointer driver, const InfJobAction *action);
  gboolean (*can_resume) (gpointer driver); /* whether gossip has found the hosts that it needs */
} InfDriverLoopFuncs;

/**
 * InfDriverLoop:
 *
 * The part that the drivers of jobs and of runs share. It stores a state machine before it performs
 * the actions, and sends the events that come from this node: ticks, a full disk and a restart.
 * The fields are private.
 */
typedef struct
{
  GObject *driver;
  const InfDriverLoopFuncs *funcs;
  const char *job_name;

  guint timer;
  guint restart_timer; /* runs while gossip looks for the hosts */

  GPtrArray *waiting_actions; /* of InfJobAction, to perform once the state is saved */
  guint store_timer;
  gboolean is_flushing;
  gboolean must_flush_again;

  guint disk_timer;
  gboolean is_disk_full; /* whether the driver was last told that the disk is full */
} InfDriverLoop;

void inf_driver_loop_init (InfDriverLoop *self, gpointer driver, const InfDriverLoopFuncs *funcs,
                           const char *job_name);
void inf_driver_loop_stop (InfDriverLoop *self);
void inf_driver_loop_clear (InfDriverLoop *self);

void inf_driver_loop_advance (InfDriverLoop *self, GPtrArray *actions, gint64 deadline_us,
                              gboolean must_store);
void inf_driver_loop_watch_disk (InfDriverLoop *self);

void inf_driver_loop_restart (InfDriverLoop *self);
gboolean inf_driver_loop_is_resuming (const InfDriverLoop *self);
void inf_driver_loop_resume (InfDriverLoop *self);
void inf_driver_loop_peers_changed (InfDriverLoop *self);
