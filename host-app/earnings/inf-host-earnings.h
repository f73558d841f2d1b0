#pragma once

#include "host-app/inf-host-model.h"

#include <adwaita.h>

#define INF_TYPE_HOST_EARNINGS (inf_host_earnings_get_type ())

G_DECLARE_FINAL_TYPE (InfHostEarnings, inf_host_earnings, INF, HOST_EARNINGS, AdwBin)
