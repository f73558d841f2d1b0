#pragma once

#include "results/inf-results.h"

#include <glib.h>
#include <sys/stat.h>

/* Accesses files under a directory one path component at a time, without following symbolic
 * links. */

int inf_result_file_open (int dir_fd, const char *path, GError **error);
gboolean inf_result_file_stat (int dir_fd, const char *path, struct stat *ret_status);
gint64 inf_result_file_get_ctime_ns (int fd);
gboolean inf_result_file_put (const InfResultManifestOutput *output, int from_fd, int dir_fd,
                              InfCopy *copy, GError **error);
void inf_result_file_set_directory_time (int dir_fd, const char *path, gint64 mtime_unix_ns);
InfResultCheck inf_result_file_check_special (const InfResultManifestOutput *output, int dir_fd);
gboolean inf_result_file_sync (int dir_fd, GPtrArray *outputs, GError **error);
gboolean inf_result_file_concatenate (int first_fd, int second_fd, guint64 offset, int dir_fd,
                                      const char *path, GError **error);
gboolean inf_result_file_extends (int fd, const guint8 *sha256, guint64 size_bytes);
guint64 inf_result_file_count_space (int fd);
gboolean inf_result_file_check_space (const char *directory, guint64 needed_bytes, GError **error);
gboolean inf_result_file_move (int from_fd, const char *from_path, int to_fd, const char *path,
                               GError **error);
gboolean inf_result_file_remove_tree (int dir_fd, const char *name, GError **error);
