#pragma once

#include <curl/curl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <time.h>

/* The result of one URL. Strings that are NULL are left out. */
typedef struct
{
  const char *url; /* as listed; it may contain any bytes */
  size_t url_length;
  const char *error;
  const char *final_url;
  unsigned n_redirects;
  unsigned n_retries;
  struct timespec started;
  int rank;
  const char *host;

  /* The response, if there is no @error. */
  long status;
  uint64_t body_bytes;
  const char *sha256;
  const char *path; /* the file that has the body */
  double connect_s, first_byte_s, total_s;
  CURL *easy; /* has the headers */
} InfFetchLine;

void inf_fetch_line_write (const InfFetchLine *line, FILE *file);
bool inf_fetch_line_get_url (const char *line, size_t size_bytes, char *ret_url,
                             size_t *ret_length);
const char *inf_fetch_line_get_file_name (const char *line, size_t size_bytes, size_t *ret_length);
bool inf_fetch_line_has_error (const char *line, size_t size_bytes);
