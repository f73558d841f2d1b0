#pragma once

#include "libinfinity/client/inf-service.h"

#include <adwaita.h>

#define INF_TYPE_SIGN_IN (inf_sign_in_get_type ())

G_DECLARE_FINAL_TYPE (InfSignIn, inf_sign_in, INF, SIGN_IN, AdwBin)

gboolean inf_sign_in_is_needed (InfSignIn *self);

void inf_sign_in_set_service (InfSignIn *self, InfService *service);
gboolean inf_sign_in_set_invite (InfSignIn *self, const char *text);
char *inf_sign_in_find_invite (const char *text);
