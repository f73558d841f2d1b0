#include "libinfinity/spec/inf-private-files.h"
#include "common/inf-paths.h"

#include <sys/stat.h>

#define MAX_SECRET_BYTES (64 * 1024)

gboolean
inf_file_name_is_version_control (const char *name)
{
  static const char *const names[]
      = { ".git", ".hg", ".svn", ".bzr", ".jj", "CVS", "_darcs", NULL };

  return g_strv_contains (names, name);
}

/* The stores of keys and passwords in a home directory, which are never sent as software. */
const char *const inf_credential_paths[] = {
  ".aws",    ".azure",           ".config/gcloud", ".config/gh", ".config/rclone",
  ".docker", ".git-credentials", ".gnupg",         ".kube",      ".local/share/keyrings",
  ".netrc",  ".password-store",  ".pki",           ".ssh",       NULL,
};

/* Returns whether files or directories called @name hold credentials or a project's history. */
gboolean
inf_file_name_is_private (const char *name)
{
  static const char *const names[] = { ".env", ".ssh", ".gnupg", ".aws", ".netrc", NULL };

  return inf_file_name_is_version_control (name) || g_strv_contains (names, name)
         || g_str_has_prefix (name, ".env.");
}

/* Returns whether @name is hidden, but belongs to a data set or to a tool's record of its work.
 * Such files are sent and copied back like visible ones. */
gboolean
inf_file_name_is_metadata (const char *name)
{
  static const char *const names[]
      = { ".hydra",  ".nextflow", ".pytask", ".snakemake", ".snakemake_timestamp",
          ".zarray", ".zattrs",   ".zgroup", ".zmetadata", NULL };

  return g_strv_contains (names, name);
}

/* Returns whether the absolute @path holds a Hugging Face login. HF_HOME can have any name. */
gboolean
inf_file_is_login_token (const char *path)
{
  if (!g_str_has_suffix (path, "/token"))
    return g_str_has_suffix (path, "/stored_tokens");
  g_autofree char *models = g_canonicalize_filename ("../hub", path);
  g_autofree char *others = g_canonicalize_filename ("../stored_tokens", path);
  return g_file_test (path, G_FILE_TEST_IS_REGULAR)
         && (g_str_has_suffix (path, "huggingface/token")
             || g_file_test (models, G_FILE_TEST_IS_DIR)
             || g_file_test (others, G_FILE_TEST_EXISTS));
}

/* Returns whether a file is small, and only its owner can read it. */
gboolean
inf_file_mode_is_private (guint mode, guint64 size_bytes)
{
  return S_ISREG (mode) && size_bytes < MAX_SECRET_BYTES && !(mode & (S_IRGRP | S_IROTH));
}

/* Returns whether @path is the state directory of any Infinity node, which contains a private
 * key. It need not be this node's, because a home directory on a network file system has a state
 * directory for each machine. Their parts on the local disk count too. */
gboolean
inf_dir_is_node_state (const char *path)
{
  g_autofree char *identity = g_build_filename (path, "identity", NULL);
  g_autofree char *jobs = g_build_filename (path, "jobs.db", NULL);

  return g_str_has_prefix (path, INF_PATHS_LOCAL_PREFIX)
         || (g_file_test (identity, G_FILE_TEST_EXISTS) && g_file_test (jobs, G_FILE_TEST_EXISTS));
}
