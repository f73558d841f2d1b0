#pragma once

#include <glib.h>

/**
 * InfReplayWindow:
 * @session: the number of the sender's newest run (session)
 * @highest: the highest datagram counter seen in that session
 * @seen: bit i is set if counter @highest - i was seen
 *
 * Tracks the datagrams accepted from one sender, to detect replays. Initialize it to zero.
 */
typedef struct
{
  guint64 session;
  guint64 highest;
  guint64 seen;
} InfReplayWindow;

gboolean inf_replay_window_accept (InfReplayWindow *window, guint64 session, guint64 counter);
