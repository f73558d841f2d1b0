#pragma once

/* The kinds of the records that must be small, and so use the envelope of inf_wire_encode(). The
 * first two travel in gossip datagrams, and users paste the third. */
enum
{
  INF_KIND_CERTIFICATE = 1,
  INF_KIND_REVOCATIONS = 2,
  INF_KIND_INVITE = 3,
};
