#pragma once

#include "grid/inf-job-context.h"
#include "libinfinity/views/inf-cause.h"

typedef struct _InfHostOffers InfHostOffers;
typedef void (*InfOfferChangedFunc) (const InfPeerId *host, gboolean has_grown, gpointer user_data);

InfHostOffers *inf_host_offers_new (InfJobContext *context, InfOfferChangedFunc changed,
                                    gpointer user_data);
void inf_host_offers_free (InfHostOffers *offers);

gboolean inf_host_offers_get_share (InfHostOffers *offers, const InfPeerId *host, guint *ret_share);
InfCause *inf_host_offers_get_holder (InfHostOffers *offers, const InfPeerId *host);
gboolean inf_host_offers_is_empty (InfHostOffers *offers);

guint64 inf_host_offers_draw_ticket (InfHostOffers *offers);
void inf_host_offers_request (InfHostOffers *offers, const InfPeerId *host, guint64 ticket,
                              guint slots);
