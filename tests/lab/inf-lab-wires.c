#include "tests/lab/inf-lab-private.h"

/* Injects network faults between a lab's hosts. A fault lasts until it is undone, even if the
 * host is killed and booted. */

/**
 * inf_lab_cut:
 *
 * Silently drops all frames to and from @host. The interface stays up, and connections are not
 * reset.
 */
gboolean
inf_lab_cut (InfLab *lab, const char *host, GError **error)
{
  return inf_lab_request_host (lab, "cut", host, NULL, 0, error);
}

/**
 * inf_lab_heal:
 *
 * Undoes inf_lab_cut(), and every inf_lab_block() of packets sent to @host.
 */
gboolean
inf_lab_heal (InfLab *lab, const char *host, GError **error)
{
  return inf_lab_request_host (lab, "heal", host, NULL, 0, error);
}

/**
 * inf_lab_block:
 *
 * Silently drops all IP packets from @from to @to. The opposite direction is not affected.
 */
gboolean
inf_lab_block (InfLab *lab, const char *from, const char *to, GError **error)
{
  return inf_lab_request_host (lab, "block", from, to, 0, error);
}

/**
 * inf_lab_unblock:
 *
 * Undoes inf_lab_block().
 */
gboolean
inf_lab_unblock (InfLab *lab, const char *from, const char *to, GError **error)
{
  return inf_lab_request_host (lab, "unblock", from, to, 0, error);
}

/**
 * inf_lab_loss:
 *
 * Drops @percent (0 to 100) of the IP packets to and from @host, at random.
 */
gboolean
inf_lab_loss (InfLab *lab, const char *host, double percent, GError **error)
{
  return inf_lab_request_host (lab, "loss", host, NULL, percent, error);
}

/**
 * inf_lab_rate:
 * @mbit: Mbit/s, at least 0.01, or 0 for no limit
 *
 * Limits the bandwidth of @host in each direction.
 */
gboolean
inf_lab_rate (InfLab *lab, const char *host, double mbit, GError **error)
{
  return inf_lab_request_host (lab, "rate", host, NULL, mbit, error);
}

/**
 * inf_lab_delay:
 * @ms: 0 to 10000
 *
 * Delays each frame to and from @host. Frames in flight when the delay changes are lost.
 */
gboolean
inf_lab_delay (InfLab *lab, const char *host, double ms, GError **error)
{
  return inf_lab_request_host (lab, "delay", host, NULL, ms, error);
}
