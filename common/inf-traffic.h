#pragma once

#include <glib.h>

/**
 * InfTraffic:
 *
 * Applies the owner's rate limits to file transfers and relayed links, and counts the bytes per
 * month. Thread-safe.
 */
typedef struct _InfTraffic InfTraffic;

typedef enum
{
  INF_TRAFFIC_UP,
  INF_TRAFFIC_DOWN,
} InfTrafficDirection;

/**
 * InfTrafficLimits:
 * @up_bytes_s: total upload rate, in bytes per second
 * @down_bytes_s: total download rate, in bytes per second
 * @month_bytes: uploads plus downloads per calendar month
 *
 * The owner's limits on file transfers. 0 means unlimited.
 */
typedef struct
{
  guint64 up_bytes_s;
  guint64 down_bytes_s;
  guint64 month_bytes;
} InfTrafficLimits;

InfTraffic *inf_traffic_new (const char *path);
InfTraffic *inf_traffic_ref (InfTraffic *traffic);
void inf_traffic_unref (InfTraffic *traffic);

void inf_traffic_set_limits (InfTraffic *traffic, const InfTrafficLimits *limits);
gsize inf_traffic_get_portion (InfTraffic *traffic, InfTrafficDirection direction);
gint64 inf_traffic_record (InfTraffic *traffic, InfTrafficDirection direction, gsize n_bytes,
                           gint64 now_us);
void inf_traffic_pace (InfTraffic *traffic, InfTrafficDirection direction, gsize n_bytes);
void inf_traffic_save (InfTraffic *traffic);

guint64 inf_traffic_get_month_bytes (InfTraffic *traffic);
guint64 inf_traffic_get_month_limit (InfTraffic *traffic, guint *ret_month);
gboolean inf_traffic_check_month (InfTraffic *traffic, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTraffic, inf_traffic_unref)
