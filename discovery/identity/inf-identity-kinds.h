#pragma once

/* The kinds of the records that must be small, and so use the envelope of inf_wire_encode(). The
 * first travels in gossip datagrams, and users paste the second. */
enum
{
  INF_KIND_CERTIFICATE = 1,
  INF_KIND_INVITE = 3,
};
