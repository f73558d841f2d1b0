#pragma once

#include "daemon/inf-connection.h"
#include "daemon/session/inf-session.h"

/**
 * InfDeparture:
 *
 * A disconnect in progress, and the callers that wait for it. It either lets running jobs finish or
 * stops them. Submitters get a limited time to download their output files.
 */
typedef struct _InfDeparture InfDeparture;

/**
 * InfDepartureFuncs:
 * @progressed: called periodically, because the number of remaining jobs may have changed
 * @is_over: called when the node's grid session has stopped; the callback must close the session
 */
typedef struct
{
  void (*progressed) (gpointer user_data);
  void (*is_over) (gpointer user_data);
} InfDepartureFuncs;

InfDeparture *inf_departure_new (InfSession *session, const InfDepartureFuncs *funcs,
                                 gpointer user_data);
void inf_departure_end (InfDeparture *departure, const char *problem);

void inf_departure_stop (InfDeparture *departure);
void inf_departure_wait (InfDeparture *departure, GTask *task);
void inf_departure_set_locks (InfDeparture *departure, gboolean locks);

gboolean inf_departure_get_locks (const InfDeparture *departure);
InfDisconnecting inf_departure_get_stage (const InfDeparture *departure);
gboolean inf_departure_can_cancel (const InfDeparture *departure);
