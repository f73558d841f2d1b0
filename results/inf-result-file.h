#pragma once

#include "common/inf-tree-writer.h"
#include "results/inf-output-rule.h"
#include "results/inf-results.h"

/* Accesses files under a directory without following symbolic links. */

int inf_result_file_open (int dir_fd, const char *path, GError **error);
gboolean inf_result_file_exists (int dir_fd, const char *path);
char *inf_result_file_read_disabled_link (int dir_fd, const char *path);
gboolean inf_result_file_unlink (int dir_fd, const char *path, int flags);
gboolean inf_result_file_hash (int fd, InfObject *ret_object, GError **error);
InfObject inf_result_file_hash_target (const char *target);
InfResultCheck inf_result_file_check (int dir_fd, const InfTreeEntry *entry, InfCopy *copy);
gboolean inf_result_file_sync (int dir_fd, InfTree *outputs, GError **error);
int inf_result_file_open_to_append (int dir_fd, const char *path, GError **error);
GBytes *inf_result_file_map (int fd, guint64 offset, GError **error);
InfObject inf_result_file_hash_start (int fd, guint64 size_bytes, GBytes *rest);
gboolean inf_result_file_is_line_start (int fd, guint64 offset);
gboolean inf_result_file_append (int fd, int from_fd, guint64 offset, const char *path,
                                 GError **error);
int inf_result_file_truncate (int dir_fd, const InfTreeEntry *entry, GError **error);
gboolean inf_result_file_rehash (int dir_fd, InfTreeEntry *entry, GError **error);
gboolean inf_result_file_equal (const InfTreeEntry *one, const InfTreeEntry *other);
gboolean inf_result_file_starts_with (int fd, const InfObject *start);
InfOutputVersion inf_result_file_examine (int fd, InfWriteMode mode, const InfTreeEntry *input);
gboolean inf_result_file_repeats_header (int fd, int other_fd);
guint64 inf_result_file_count_space (int fd);
gboolean inf_result_file_check_space (const char *directory, guint64 needed_bytes, GError **error);
gboolean inf_result_file_enable_link (int dir_fd, const InfTreeEntry *link, GError **error);
gboolean inf_result_file_move (int from_fd, const char *from_path, int to_fd, const char *path,
                               GError **error);
