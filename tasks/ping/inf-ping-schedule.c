#include "tasks/ping/inf-ping-schedule.h"

/* A few pairs are measured one after the other, so that none disturbs another. Many are measured
 * in rounds in which every rank has one partner: a round-robin tournament by the circle method.
 * There i and j meet in round (i + j) modulo (n - 1), and the last player, for whom that does not
 * hold, meets whoever would meet himself. An odd number of ranks has a last player who does not
 * exist. */

static int
n_players (int n_ranks)
{
  return n_ranks + n_ranks % 2;
}

/* In how many turns every pair of @n_ranks has been measured. */
int
inf_ping_get_n_turns (int n_ranks)
{
  if (n_ranks < 2)
    return 0;
  return n_ranks <= INF_PING_MAX_ALONE ? n_ranks * (n_ranks - 1) / 2 : n_players (n_ranks) - 1;
}

static int
get_partner_alone (int n_ranks, int turn, int rank)
{
  int first = 0, second;

  while (turn >= n_ranks - 1 - first)
    turn -= n_ranks - 1 - first++;
  second = first + 1 + turn;
  return rank == first ? second : rank == second ? first : -1;
}

/**
 * inf_ping_get_partner:
 * @n_ranks: all of them
 * @turn: from 0 to inf_ping_get_n_turns() - 1
 * @rank: whose partner is asked for
 *
 * Returns: the partner's rank, or -1 for a turn in which @rank rests
 */
int
inf_ping_get_partner (int n_ranks, int turn, int rank)
{
  int last = n_players (n_ranks) - 1, partner;

  if (n_ranks <= INF_PING_MAX_ALONE)
    return get_partner_alone (n_ranks, turn, rank);
  if (rank == last)
    partner = (int)((long)turn * (last + 1) / 2 % last);
  else
    partner = (turn - rank + last) % last;
  if (partner == rank)
    partner = last;
  return partner < n_ranks ? partner : -1;
}
