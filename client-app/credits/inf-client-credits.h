#pragma once

#include "libinfinity/client/inf-service.h"

#include <adwaita.h>

#define INF_TYPE_CLIENT_CREDITS (inf_client_credits_get_type ())

G_DECLARE_FINAL_TYPE (InfClientCredits, inf_client_credits, INF, CLIENT_CREDITS, AdwBin)

void inf_client_credits_set_service (InfClientCredits *self, InfService *service);
void inf_client_credits_search (InfClientCredits *self);
