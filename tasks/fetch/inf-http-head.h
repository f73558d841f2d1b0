#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#define INF_HTTP_HEAD_MAX_BYTES ((size_t)256 << 10)

/* The raw status line and headers of a response. Initialize it with zeros. */
typedef struct
{
  char *text;
  size_t size_bytes;
  size_t capacity_bytes;
  bool is_whole; /* the empty line was seen; later lines are trailers */
} InfHttpHead;

bool inf_http_head_add_line (InfHttpHead *head, const char *line, size_t size_bytes);
void inf_http_head_reset (InfHttpHead *head);
void inf_http_head_clear (InfHttpHead *head);

bool inf_http_head_find_refusal (const InfHttpHead *head, const char *nonce, char *ret_reason,
                                 size_t capacity);
void inf_http_head_write_json (const InfHttpHead *head, FILE *file);
