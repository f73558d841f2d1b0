#pragma once

#include "common/record/inf-message.h"

#define INF_LINK_NAME_MAX_BYTES 64
#define INF_LINK_CHANNEL_HEADER_MAX_BYTES 32768
#define INF_LINK_ERROR_MAX_BYTES 4096

/**
 * InfLinkStreamKind:
 * @INF_LINK_STREAM_CALL: a request and its reply
 * @INF_LINK_STREAM_CHANNEL: a byte stream that connects file descriptors on both nodes
 */
typedef enum
{
  INF_LINK_STREAM_CALL,
  INF_LINK_STREAM_CHANNEL,
} InfLinkStreamKind;

/**
 * InfLinkOpen:
 * @name: the method or service name
 * @header: (nullable): for a channel, the opener's data for the service
 *
 * The body of an OPEN frame.
 */
typedef struct
{
  InfLinkStreamKind kind;
  char *name;
  GBytes *header;
} InfLinkOpen;

extern const InfRecordType inf_link_open_type;

GBytes *inf_link_error_encode (const GError *error);
GError *inf_link_error_decode (GBytes *bytes);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLinkOpen, inf_record_unref)
