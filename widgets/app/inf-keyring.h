#pragma once

#include <libsecret/secret.h>

/* Describes the passphrase in the user's keyring, where it is stored on request, so that a host can
 * start sharing at login. Entries are keyed by "peer-id". */
extern const SecretSchema inf_keyring_schema;
