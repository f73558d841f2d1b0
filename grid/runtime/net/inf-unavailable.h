#pragma once

#include "grid/runtime/net/inf-stream-limit.h"

/* Answers a rank's HTTP request to the DHT while the job's submitter is unreachable. */

void inf_unavailable_serve (int fd, InfStreamPermit *permit);
