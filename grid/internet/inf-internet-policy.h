#pragma once

#include "common/inf-name-list.h"

#include <glib.h>

#define INF_INTERNET_POLICY_DEFAULT_PORTS "443"
#define INF_INTERNET_POLICY_DEFAULT_RATE_BYTES_S ((guint64)10 << 20)
#define INF_INTERNET_POLICY_DEFAULT_VOLUME_BYTES ((guint64)10 << 30)

/**
 * InfInternetPolicy:
 * @names: whom jobs may reach (common/inf-name-list.c); empty: nobody
 * @inside: of these, whom also where that is in a network of this machine's own, and no address of
 *   the internet
 * @ports: which ports jobs may have a tunnel to, by CONNECT, with commas between them
 * @rate_bytes_s: how much of a job passes in a second, in both directions together; 0: no limit
 * @volume_bytes: how much of a job in all; 0: no limit
 *
 * What a machine's owner allows jobs. A plain value.
 */
typedef struct
{
  char names[INF_NAME_LIST_MAX_BYTES + 1];
  char inside[INF_NAME_LIST_MAX_BYTES + 1];
  char ports[INF_NAME_LIST_MAX_BYTES + 1];
  guint64 rate_bytes_s;
  guint64 volume_bytes;
} InfInternetPolicy;
