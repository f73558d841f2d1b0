#pragma once

#include "discovery/link/inf-link-channel.h"
#include "discovery/link/inf-splice.h"

#include <gio/gio.h>

void inf_link_loopback_start (const InfSplice *opening, const InfSplice *serving,
                              InfLinkChannel **ret_opening, InfLinkChannel **ret_serving);
