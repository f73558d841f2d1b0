#pragma once

#include "tasks/inf-builtin-error.h"

#include <stddef.h>

/* A piece of the input that never splits an integer. It grows to hold a long integer. */
typedef struct
{
  char *data;
  size_t size_bytes;
  size_t capacity_bytes;
} InfBlock;

/* Splits a file into blocks at white space. */
typedef struct
{
  int fd;
  const char *path;
  size_t block_size_bytes;
  size_t file_size_bytes; /* the file's size; 0 if unknown, as for a pipe */
  size_t n_read_bytes;
  InfBlock tail; /* data read past the end of the last block */
  bool at_end;
} InfBlockReader;

bool inf_block_reader_open (InfBlockReader *reader, const char *path, InfBuiltinError *error);
void inf_block_reader_close (InfBlockReader *reader);
bool inf_block_reader_next (InfBlockReader *reader, InfBlock *block, InfBuiltinError *error);

void inf_block_reserve (InfBlock *block, size_t capacity_bytes);
void inf_block_clear (InfBlock *block);
