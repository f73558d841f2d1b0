#pragma once

#include "discovery/table/inf-dht-message.h"

/**
 * InfDhtPeek:
 * @n_asked: how many owners are to be asked: a majority
 * @is_agreed: once all have answered: whether @state is what the key has
 * @state: what the first one has
 *
 * A read in one round trip, by any member. A plain value, without I/O.
 */
typedef struct
{
  guint n_asked;
  gboolean is_agreed;
  InfDhtState state;

  /*< private >*/
  guint answered; /* a bit for each */
  guint64 accepted;
} InfDhtPeek;

void inf_dht_peek_begin (InfDhtPeek *peek, guint n_owners);
void inf_dht_peek_clear (InfDhtPeek *peek);
InfDhtRequest inf_dht_peek_make_request (guint index, guint64 epoch, const char *key);
gboolean inf_dht_peek_take_reply (InfDhtPeek *peek, guint index, const InfDhtReply *reply);
