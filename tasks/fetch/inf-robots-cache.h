#pragma once

#include "tasks/fetch/inf-robots.h"

#include <stdint.h>

typedef enum
{
  INF_ROBOTS_UNKNOWN, /* nobody has asked for it yet */
  INF_ROBOTS_ASKED,
  INF_ROBOTS_KNOWN,
  INF_ROBOTS_UNREACHABLE, /* then nothing may be fetched (RFC 9309, section 2.3.1.4) */
} InfRobotsState;

/* What is known of one origin's robots.txt. */
typedef struct
{
  char *origin;
  uint64_t hash;
  uint64_t last_used;
  InfRobotsState state;
  InfRobots rules;
  char problem[160];
  void *waiting; /* the user's: who waits for it; an entry with any is kept */
} InfRobotsEntry;

/* The robots.txt that were needed last; zeroed at first. */
typedef struct
{
  InfRobotsEntry **entries;
  size_t n_entries;
  size_t size_bytes;
  uint64_t clock;
} InfRobotsCache;

InfRobotsEntry *inf_robots_cache_get (InfRobotsCache *cache, const char *origin, size_t length);
void inf_robots_cache_learn (InfRobotsCache *cache, InfRobotsEntry *entry, const char *text,
                             size_t size_bytes);
void inf_robots_cache_clear (InfRobotsCache *cache);
