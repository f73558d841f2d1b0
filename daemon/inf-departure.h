#pragma once

#include "daemon/inf-connection.h"
#include "daemon/session/inf-session.h"

/**
 * InfDeparture:
 *
 * A session on its way to its end, and who waits for that. Going down waits for what runs, or ends
 * it; clients that don't come back for what is theirs are waited for a while only.
 */
typedef struct _InfDeparture InfDeparture;

/**
 * InfDepartureFuncs:
 * @progressed: less may be left than before
 * @is_over: the session has stopped; to be closed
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
gboolean inf_departure_can_be_called_off (const InfDeparture *departure);
