#pragma once

#include "common/inf-object.h"

#include <time.h>

#define INF_NS_PER_S ((gint64)1000000000)
/* Modification times are clamped to the years 1970 to 2106, which archives can represent. */
#define INF_FILE_TIME_MAX_UNIX_NS (G_MAXUINT32 * INF_NS_PER_S)

typedef enum
{
  INF_ENTRY_FILE,
  INF_ENTRY_DIRECTORY,
  INF_ENTRY_LINK,
} InfEntryKind;

/**
 * InfWriteMode:
 * @INF_WRITE_UNKNOWN: the host did not watch the job, or the file is no output
 * @INF_WRITE_REPLACED: the job only created, truncated or renamed the file
 * @INF_WRITE_APPENDED: the job only appended to the file
 * @INF_WRITE_UPDATED: the job changed the file in another way, or in several
 * @INF_WRITE_RESTARTED: likewise, but it discarded the old content at some point
 *
 * How a job wrote an output file. This is a hint from an untrusted host. For the mode of an input,
 * see inf_output_rule_is_submitted().
 */
typedef enum
{
  INF_WRITE_UNKNOWN,
  INF_WRITE_REPLACED,
  INF_WRITE_APPENDED,
  INF_WRITE_UPDATED,
  INF_WRITE_RESTARTED,
} InfWriteMode;

/**
 * InfTreeEntry:
 * @target: (nullable): a symbolic link's target. In a tree, the entry owns it
 * @mode: a regular file's permissions, 0 to 0777
 * @object: the hash and size of a regular file
 * @mtime_unix_ns: the modification time, 0 to %INF_FILE_TIME_MAX_UNIX_NS
 *
 * A file, directory or symbolic link in a job's inputs, software, checkpoints or results.
 */
typedef struct
{
  const char *path;
  const char *target;
  InfEntryKind kind;
  guint mode;
  InfObject object;
  gint64 mtime_unix_ns;
  InfWriteMode write_mode;
} InfTreeEntry;

/* An array of #InfTreeEntry. A valid tree is sorted by path, has no path twice, and has no entry
 * below a file or a link. */
typedef GPtrArray InfTree;

/**
 * InfTreeRules:
 * @target_is_valid: (nullable): restricts where links may point
 * @lists_parents: whether each parent directory except the top needs an entry
 *
 * The additional conditions that one kind of tree must meet.
 */
typedef struct
{
  guint max_entries;
  gboolean (*path_is_valid) (const char *path);
  gboolean (*target_is_valid) (const char *path, const char *target);
  gboolean lists_parents;
} InfTreeRules;

#define inf_tree_get(tree, index) ((InfTreeEntry *)(tree)->pdata[index])
#define inf_tree_entry_is_executable(entry) (((entry)->mode & 0111) != 0)

InfTreeEntry *inf_tree_entry_copy (const InfTreeEntry *entry);
void inf_tree_entry_assign (InfTreeEntry *entry, const InfTreeEntry *from);
void inf_tree_entry_free (gpointer entry);

InfTree *inf_tree_new (void);
InfTreeEntry *inf_tree_add (InfTree *tree, const InfTreeEntry *entry);
void inf_tree_sort (InfTree *tree);
guint inf_tree_search (const InfTree *tree, const char *path);
InfTreeEntry *inf_tree_lookup (const InfTree *tree, const char *path);
guint64 inf_tree_count_bytes (const InfTree *tree);

gboolean inf_tree_validate (const InfTree *tree, const InfTreeRules *rules, GError **error);
GBytes *inf_tree_encode (const InfTree *tree);
gboolean inf_tree_decode (InfTree *tree, GBytes *bytes, const InfTreeRules *rules, GError **error);

gint64 inf_file_time_clamp (gint64 unix_ns);
gint64 inf_file_time_from_timespec (const struct timespec *time);
struct timespec inf_file_time_to_timespec (gint64 unix_ns);
gboolean inf_file_time_set (int dir_fd, const char *path, gint64 mtime_unix_ns);

/* inf-tree-remove.c */
gboolean inf_tree_remove (const char *path, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTree, g_ptr_array_unref)
