#pragma once

#include "grid/runtime/seal/inf-sealed-socket.h"

/* The encrypted sockets of this process, by descriptor. */

#define INF_SEAL_TABLE_SIZE 65536

bool inf_seal_table_add (int fd, const InfAead *aead, const InfSealKeys *keys);
InfSealedSocket *inf_seal_table_find (int fd);
bool inf_seal_table_has (int fd);
void inf_seal_table_doubt (void);
bool inf_seal_table_refuse (int fd);
