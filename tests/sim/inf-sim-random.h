#pragma once

#include <glib.h>

/**
 * InfSimRandom:
 *
 * A SplitMix64 generator (Steele, Lea, Flood, 2014), which gives the same sequence on every
 * platform. Initialize @state with the seed.
 */
typedef struct
{
  guint64 state;
} InfSimRandom;

guint64 inf_sim_random_next (InfSimRandom *random);
guint64 inf_sim_random_below (InfSimRandom *random, guint64 end);
gint64 inf_sim_random_between (InfSimRandom *random, gint64 first, gint64 last);
double inf_sim_random_unit (InfSimRandom *random);
guint64 inf_sim_mix (guint64 a, guint64 b);
