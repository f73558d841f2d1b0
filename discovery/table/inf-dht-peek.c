#include "discovery/table/inf-dht-peek.h"

/* What a majority of a key's owners has voted for under one number is agreed on, and nothing later
 * was when the first of them was asked: every majority has one of them in it. So that is the answer
 * to a read, and nobody need promise anything. Where they differ, a change is under way or was
 * missed, and an owner has to see to it (inf-dht-core.c). */

/**
 * inf_dht_peek_begin:
 * @peek: all zero, or an earlier one
 * @n_owners: how many owners the key has
 */
void
inf_dht_peek_begin (InfDhtPeek *peek, guint n_owners)
{
  inf_dht_peek_clear (peek);
  *peek = (InfDhtPeek){ .n_asked = n_owners / 2 + 1, .is_agreed = TRUE };
}

void
inf_dht_peek_clear (InfDhtPeek *peek)
{
  inf_dht_state_clear (&peek->state);
}

/**
 * inf_dht_peek_make_request:
 * @index: which of those that are asked; only the first sends the value
 * @epoch: the epoch in which they own the key
 * @key: the key, which the request borrows
 */
InfDhtRequest
inf_dht_peek_make_request (guint index, guint64 epoch, const char *key)
{
  return (InfDhtRequest){
    .verb = INF_DHT_PEEK,
    .epoch = epoch,
    .key = (char *)key,
    .known = index > 0 ? INF_DHT_KNOWS_ALL : 0,
  };
}

/**
 * inf_dht_peek_take_reply:
 * @peek: a read
 * @index: who answers; a second answer of the same is ignored
 * @reply: (nullable): the answer; %NULL when there was none
 *
 * Returns: whether this was the last that it waited for
 */
gboolean
inf_dht_peek_take_reply (InfDhtPeek *peek, guint index, const InfDhtReply *reply)
{
  if (peek->answered & 1u << index)
    return FALSE;
  if (!reply || reply->verdict != INF_DHT_GRANTED || (reply->accepted && !reply->is_vote)
      || (peek->answered && reply->accepted != peek->accepted))
    peek->is_agreed = FALSE;
  else
    {
      peek->accepted = reply->accepted;
      if (index == 0)
        inf_dht_state_copy (&peek->state, &reply->state);
    }
  peek->answered |= 1u << index;
  return peek->answered == (1u << peek->n_asked) - 1;
}
