#pragma once

#include "discovery/identity/inf-invite.h"

#include <gio/gio.h>

InfInvite *inf_invite_lookup (const char *text, GCancellable *cancellable, GError **error);
