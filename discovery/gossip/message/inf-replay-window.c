#include "discovery/gossip/message/inf-replay-window.h"

#define WIDTH 64

/**
 * inf_replay_window_accept:
 * @session: the number of the sender's run, which increases with every restart
 * @counter: the datagram's number within @session, starting at 1
 *
 * Checks a datagram against the sliding window of RFC 4303, section 3.4.3, and records it if it is
 * new. A higher session starts a new window, and lower sessions are always rejected.
 *
 * Returns: %FALSE if the datagram is a replay or is older than the window
 */
gboolean
inf_replay_window_accept (InfReplayWindow *window, guint64 session, guint64 counter)
{
  if (session < window->session || counter == 0)
    return FALSE;
  if (session > window->session)
    {
      *window = (InfReplayWindow){ .session = session, .highest = counter, .seen = 1 };
      return TRUE;
    }
  if (counter > window->highest)
    {
      guint64 step = counter - window->highest;
      window->seen = step < WIDTH ? window->seen << step | 1 : 1;
      window->highest = counter;
      return TRUE;
    }

  guint64 age = window->highest - counter;
  if (age >= WIDTH || (window->seen >> age & 1))
    return FALSE;
  window->seen |= G_GUINT64_CONSTANT (1) << age;
  return TRUE;
}
