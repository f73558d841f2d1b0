#pragma once

#include <glib.h>

#define INF_SOURCE_MAX_SHEBANG_BYTES 256 /* BINPRM_BUF_SIZE in Linux */
#define INF_SOURCE_MAX_SIZE_BYTES (4 * 1024 * 1024)

/**
 * InfSourceParser:
 * @text: a file's untrusted content
 * @items: (element-type utf8): receives newly allocated strings
 */
typedef void (*InfSourceParser) (const char *text, GPtrArray *items);

char *inf_source_read (const char *path, gsize max_bytes);
char **inf_source_parse (const char *path, InfSourceParser parser, guint64 *total_read_bytes);
char **inf_source_parse_text (const char *text, InfSourceParser parser);
void inf_source_list_matches (const char *pattern, const char *text, const char *suffix,
                              GPtrArray *items);
