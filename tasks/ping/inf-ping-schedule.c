#include "tasks/ping/inf-ping-schedule.h"

/* With few ranks, pairs are measured one at a time so that they do not interfere. With many,
 * each rank has one partner per round, as in a round-robin tournament (the circle method).
 * Players i and j meet in round (i + j) modulo (n - 1). The last player is the exception, and
 * meets the player that would otherwise meet itself. For an odd number of ranks, the last player
 * is a dummy. */

static int
n_players (int n_ranks)
{
  return n_ranks + n_ranks % 2;
}

/* Returns the number of turns needed to measure every pair. */
int
inf_ping_get_n_turns (int n_ranks)
{
  if (n_ranks < 2)
    return 0;
  return n_ranks <= INF_PING_MAX_SEQUENTIAL ? n_ranks * (n_ranks - 1) / 2 : n_players (n_ranks) - 1;
}

static int
get_partner_sequential (int n_ranks, int turn, int rank)
{
  int first = 0, second;

  while (turn >= n_ranks - 1 - first)
    turn -= n_ranks - 1 - first++;
  second = first + 1 + turn;
  return rank == first ? second : rank == second ? first : -1;
}

/**
 * inf_ping_get_partner:
 * @turn: from 0 to inf_ping_get_n_turns() - 1
 *
 * Returns: the partner of @rank, or -1 if @rank is idle in this turn
 */
int
inf_ping_get_partner (int n_ranks, int turn, int rank)
{
  int last = n_players (n_ranks) - 1, partner;

  if (n_ranks <= INF_PING_MAX_SEQUENTIAL)
    return get_partner_sequential (n_ranks, turn, rank);
  if (rank == last)
    partner = (int)((long)turn * (last + 1) / 2 % last);
  else
    partner = (turn - rank + last) % last;
  if (partner == rank)
    partner = last;
  return partner < n_ranks ? partner : -1;
}
