#pragma once

/* Wire message kinds. The range 50 to 69 is reserved for discovery/link. */
#define INF_KIND_LINK_OPEN 50
#define INF_KIND_LINK_ERROR 51
