#pragma once

/* The list of a running job's files on one host stays well below the 4 MiB limit for a reply. Each
 * file counts with the length of its path, plus a fixed amount. */
#define INF_LIVE_LIST_MAX_BYTES (2 * 1024 * 1024)
#define INF_LIVE_LIST_ENTRY_BYTES 64
