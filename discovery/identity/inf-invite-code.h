#pragma once

#include "discovery/identity/inf-invite.h"

#define INF_INVITE_CODE_EXAMPLE "k4xm-2f7q-9hte"
#define INF_INVITE_TAG_SIZE_BYTES 16

/**
 * InfInviteCode:
 * @text: the canonical spelling
 * @tag: identifies the code in requests
 * @key: encrypts the reply
 *
 * A short code that fetches an invite from its issuer. Deriving a code, parsing it and opening a
 * reply compute Argon2id hashes, so call those functions in a thread.
 */
typedef struct
{
  char text[sizeof INF_INVITE_CODE_EXAMPLE];
  guint8 tag[INF_INVITE_TAG_SIZE_BYTES];
  guint8 key[32];
} InfInviteCode;

gboolean inf_invite_code_derive (InfInviteCode *code, const InfInvite *invite, GError **error);
gboolean inf_invite_code_parse (InfInviteCode *code, const char *text, GError **error);

GBytes *inf_invite_code_make_request (const InfInviteCode *code);
const guint8 *inf_invite_code_read_request (const guint8 *data, gsize size_bytes);
GBytes *inf_invite_code_seal_reply (const InfInviteCode *code, const InfInvite *invite);
InfInvite *inf_invite_code_open_reply (const InfInviteCode *code, const guint8 *data,
                                       gsize size_bytes);
