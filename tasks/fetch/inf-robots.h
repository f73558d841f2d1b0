#pragma once

#include <stdbool.h>
#include <stddef.h>

/* What is read of a robots.txt at most; RFC 9309 asks for 500 KiB at least. */
#define INF_ROBOTS_MAX_BYTES ((size_t)512 << 10)

/* What a robots.txt says to one robot. */
typedef struct
{
  char *rules; /* each '+' or '-', a pattern and a 0; NULL where there are none */
  size_t size_bytes;
} InfRobots;

void inf_robots_parse (const char *text, size_t size_bytes, const char *robot,
                       InfRobots *ret_robots);
bool inf_robots_allow (const InfRobots *robots, const char *path);
void inf_robots_clear (InfRobots *robots);
