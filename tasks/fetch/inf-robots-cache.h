#pragma once

#include "tasks/fetch/inf-robots.h"

#include <stdint.h>

typedef enum
{
  INF_ROBOTS_UNKNOWN, /* not requested yet */
  INF_ROBOTS_REQUESTED,
  INF_ROBOTS_KNOWN,
  INF_ROBOTS_UNREACHABLE, /* nothing may be fetched (RFC 9309, section 2.3.1.4) */
} InfRobotsState;

/* The cached robots.txt of one origin. */
typedef struct
{
  char *origin;
  uint64_t hash;
  uint64_t last_used;
  InfRobotsState state;
  InfRobots rules;
  char problem[512];
  void *waiting; /* URLs waiting for this file; if set, the entry stays cached */
} InfRobotsEntry;

/* A least-recently-used cache of robots.txt files. Initialize it with zeros. */
typedef struct
{
  InfRobotsEntry **entries;
  size_t n_entries;
  size_t size_bytes;
  uint64_t clock;
} InfRobotsCache;

InfRobotsEntry *inf_robots_cache_get (InfRobotsCache *cache, const char *origin, size_t length);
void inf_robots_cache_store (InfRobotsCache *cache, InfRobotsEntry *entry, const char *text,
                             size_t size_bytes);
void inf_robots_cache_clear (InfRobotsCache *cache);
