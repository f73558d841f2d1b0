#pragma once

#include "libinfinity/client/inf-item.h"
#include "libinfinity/views/inf-peer-view.h"

#define INF_TYPE_PEER_ITEM (inf_peer_item_get_type ())

/**
 * InfPeerItem:
 *
 * A peer of Node1, with the texts that the apps show about it.
 */
G_DECLARE_FINAL_TYPE (InfPeerItem, inf_peer_item, INF, PEER_ITEM, InfItem)

struct _InfPeerItem
{
  InfItem parent_instance;

  InfPeerView view;
  /* InfPeerList sets these from the jobs and transfers. */
  gboolean is_submitter, is_job_host, is_receiving;

  gboolean is_sharing;
  gboolean is_self;
  gboolean is_remote;
  gboolean is_online;
  char *ip;
  guint64 ip_order;
  guint slots_busy;
  char *capacity;
  char *style;
  char *role;
  char *summary;
  char *search_text;
  char **neighbor_ids;
  guint n_neighbors;
  char *memory_text;
  char *gpus_text;
  char *price_text;
  char *rtt_text;
  guint64 rtt_order;
  char *processor;
  char *system;
  char *short_id;
};

InfPeerItem *inf_peer_item_new (GVariant *peer);
