#pragma once

#include "libinfinity/views/host/inf-host-views.h"
#include "libinfinity/views/inf-peer-view.h"
#include "libinfinity/views/inf-suspension.h"

/* The words for a host's state, for every screen. Only the apps select a text domain, so other
 * programs get English. */

char *inf_host_text_format_title (const InfSharingView *view);
char *inf_host_text_format_suspended (const InfSharingView *view);
const char *inf_host_text_get_advice (const InfSharingView *view);
const char *inf_host_text_get_peer_title (const InfPeerView *peer);
const char *inf_host_text_get_suspension (InfSuspensionReason reason);
