#pragma once

#include "discovery/identity/inf-peer-id.h"
#include "discovery/link/session/inf-link-budget.h"

#define INF_LINK_TICK_MS 2500

typedef struct _InfLinkSession InfLinkSession;
typedef struct _InfLinkSource InfLinkSource;

/**
 * InfLinkEventFunc:
 *
 * Runs in the main context and frees @data.
 */
typedef void (*InfLinkEventFunc) (InfLinkSession *session, gpointer data);

InfLinkSource *inf_link_source_new (GMainContext *context);
InfLinkSource *inf_link_source_ref (InfLinkSource *source);
void inf_link_source_unref (InfLinkSource *source);

int inf_link_source_get_epoll_fd (InfLinkSource *source);
void inf_link_source_post (InfLinkSource *source, InfLinkSession *session, InfLinkEventFunc func,
                           gpointer data);
void inf_link_source_flush_later (InfLinkSource *source, InfLinkSession *session);
InfLinkBudget *inf_link_source_get_budget (InfLinkSource *source, const InfPeerId *peer);
void inf_link_source_add_ticked (InfLinkSource *source, InfLinkSession *session);
void inf_link_source_remove_ticked (InfLinkSource *source, InfLinkSession *session);
