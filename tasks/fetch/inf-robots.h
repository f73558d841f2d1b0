#pragma once

#include <stdbool.h>
#include <stddef.h>

/* The size limit for a robots.txt. RFC 9309 requires at least 500 KiB. */
#define INF_ROBOTS_MAX_BYTES ((size_t)512 << 10)

/* The rules of a robots.txt for one crawler. */
typedef struct
{
  char *rules; /* each rule is '+' (allow) or '-', a pattern and a NUL; NULL if none */
  size_t size_bytes;
} InfRobots;

void inf_robots_parse (const char *text, size_t size_bytes, const char *robot,
                       InfRobots *ret_robots);
bool inf_robots_allow (const InfRobots *robots, const char *path);
void inf_robots_clear (InfRobots *robots);
