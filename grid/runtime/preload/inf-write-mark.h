#pragma once

#include <stdbool.h>
#include <stdint.h>

#define INF_WRITE_MARK_ATTRIBUTE "user.infinity"
/* The path of infinity-opens.so inside the sandbox. */
#define INF_OPENS_LIBRARY_PATH "/infinity/opens.so"
#define INF_FD_LINK_BYTES 40

typedef enum
{
  INF_MARK_NONE,
  INF_MARK_REPLACED,
  INF_MARK_APPENDED,
  INF_MARK_UPDATED,
  INF_MARK_RESTARTED,
} InfMarkKind;

/**
 * InfWriteMark:
 * @kind: an #InfMarkKind
 * @birth_unix_ns: when the file was created. It tells a file's own mark from one that was copied
 *   with it, by `cp -a` or by an overlay
 * @path_hash: the file's path in the sandbox at the first append
 * @start_bytes: its size at the first append
 *
 * How a job has opened a file for writing. The mark is an extended attribute, so it follows links
 * and renames, disappears with the file, and survives a restart. The job can forge it.
 */
typedef struct
{
  uint64_t kind;
  uint64_t birth_unix_ns;
  uint64_t path_hash;
  uint64_t start_bytes;
} InfWriteMark;

struct statx;

bool inf_write_mark_note_open (int fd, int flags, const char *root);
void inf_write_mark_note_seek_to_end (int fd);
void inf_write_mark_note_restart (int fd);
void inf_write_mark_note_truncation (int fd);
void inf_write_mark_note_rename (const char *from, const char *to);
void inf_write_mark_note_replacement (const char *path);
void inf_write_mark_note_rewrite (const char *path, unsigned mode);
void inf_write_mark_format_fd_link (int fd, char ret_link[static INF_FD_LINK_BYTES]);
uint64_t inf_write_mark_hash_path (const char *path);
uint64_t inf_write_mark_get_birth_unix_ns (const struct statx *info);
