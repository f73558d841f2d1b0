#pragma once

#include "common/inf-name-list.h"

#include <glib.h>

/**
 * InfInternetPolicy:
 * @names: the internet hostnames that jobs may reach, see common/inf-name-list.c; empty allows none
 * @inside: the allowed names that may also resolve to local or private addresses
 * @ports: comma-separated ports that HTTP CONNECT may use
 * @rate_bytes_s: the rate limit per job, for both directions together; 0 is unlimited
 * @volume_bytes: the total traffic limit per job; 0 is unlimited
 *
 * The internet access that the machine's owner allows. The structure can be copied by assignment.
 */
typedef struct
{
  char names[INF_NAME_LIST_MAX_BYTES + 1];
  char inside[INF_NAME_LIST_MAX_BYTES + 1];
  char ports[INF_NAME_LIST_MAX_BYTES + 1];
  guint64 rate_bytes_s;
  guint64 volume_bytes;
} InfInternetPolicy;
