#pragma once

/* With up to this many ranks, only one pair of ranks is measured at a time. */
#define INF_PING_MAX_SEQUENTIAL 6

int inf_ping_get_n_turns (int n_ranks);
int inf_ping_get_partner (int n_ranks, int turn, int rank);
