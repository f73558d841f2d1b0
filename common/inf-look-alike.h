#pragma once

/* Recognizes the characters that word processors, web pages and input methods put in place of
 * ASCII ones. The static infinity-step uses this file too, so it must not use GLib. */

#include <stddef.h>

/* These stand for a character without width, and for one that resembles no ASCII character. */
#define INF_LOOK_ALIKE_INVISIBLE '\x01'
#define INF_LOOK_ALIKE_OTHER '\x02'
/* This stands for a byte that is not UTF-8. */
#define INF_LOOK_ALIKE_INVALID '\x03'

typedef struct
{
  unsigned code; /* the code point, or the invalid byte */
  size_t size_bytes;
  char ascii; /* what a reader sees */
} InfLookAlike;

InfLookAlike inf_look_alike_read (const char *text);
