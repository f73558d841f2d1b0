#pragma once

#include "grid/internet/inf-outside-address.h"

gboolean inf_route_query (const InfAddress *address, InfOutsideRoute *ret_route, GError **error);
