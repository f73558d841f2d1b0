#pragma once

/* The type numbers of this module's messages; see inf_wire_encode(). The range 50 to 69 is
 * reserved for discovery/link. */
#define INF_KIND_LINK_OPEN 50
#define INF_KIND_LINK_ERROR 51
