#pragma once

/* Up to so many ranks, one pair is measured after the other. */
#define INF_PING_MAX_ALONE 6

int inf_ping_get_n_turns (int n_ranks);
int inf_ping_get_partner (int n_ranks, int turn, int rank);
