#pragma once

#include <linux/sockios.h>
#include <stdint.h>

/* What infinity-seal.so and the socket guard agree on. */

/* The paths of infinity-seal.so and infinity-cipher.so inside the sandbox. */
#define INF_SEAL_LIBRARY_PATH "/infinity/seal.so"
#define INF_SEAL_CIPHER_PATH "/infinity/cipher.so"

/* An AES-128 key and its 96-bit initialization vector. */
#define INF_SEAL_KEY_BYTES 28

/* The keys of one end of a direct socket. Those of an unencrypted job are not set. */
typedef struct
{
  int are_set;
  uint8_t send[INF_SEAL_KEY_BYTES];
  uint8_t receive[INF_SEAL_KEY_BYTES];
} InfSealKeys;

/* A *registered* connect(), listen() or accept4() promises to encrypt a direct socket. It has this
 * value in the upper half of its descriptor argument, which the kernel ignores. Its argument number
 * %INF_SEAL_KEYS_ARGUMENT, counted from 0, points to an #InfSealKeys that the guard fills in.
 *
 * A separate call could be parted from the one that it announces, by a signal or another thread. */
#define INF_SEAL_REGISTERED 0x5ea1ed01u
#define INF_SEAL_KEYS_ARGUMENT 4

/* An ioctl without an argument. It reports that a direct socket has delivered a damaged record. */
#define INF_SEAL_REPORT_DAMAGE SIOCPROTOPRIVATE
