#pragma once

#include "grid/host/inf-host-service.h"
#include "grid/standby/guest/inf-guest.h"

#define INF_TYPE_STANDBY_SERVICE (inf_standby_service_get_type ())
G_DECLARE_FINAL_TYPE (InfStandbyService, inf_standby_service, INF, STANDBY_SERVICE, GObject)

/**
 * InfStandbyService:
 *
 * A host's role as a standby. It applies the owner's rules, and passes each call to its sender's
 * #InfGuest.
 *
 * Signals:
 * `changed`: inf_standby_service_list_guests() has another result
 */

InfStandbyService *inf_standby_service_new (const InfGuestServices *services, InfHostService *host,
                                            bool has_battery);
void inf_standby_service_set_enabled (InfStandbyService *self, bool is_enabled);
GPtrArray *inf_standby_service_list_guests (InfStandbyService *self);
void inf_standby_service_stop (InfStandbyService *self);
