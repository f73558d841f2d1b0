#pragma once

#include "grid/detect/inf-script-scan.h"
#include "grid/detect/inf-source-file.h"
#include "libinfinity/views/inf-notices.h"

/* No program can be found below this folder. */
#define INF_SCAN_MASK "/nonexistent/"
/* Matches the variables with the folders in which tools look for modules and environments. */
#define INF_SCAN_SETTING_NAMES "^(MODULEPATH|CONDA_ENVS_\\w+|CONDARC|MAMBA_ROOT_PREFIX)$"

typedef struct _InfScanBuild InfScanBuild;
typedef struct _InfScanDispatcher InfScanDispatcher;

/**
 * InfScan:
 * @paths: (element-type filename): the result so far
 * @notes: (nullable): see inf_script_scan()
 * @trust: decides which files are read, run and listed
 * @lists_unapproved: whether @trust is the scan's own, and the caller checks the result
 * @visited: keys of the work that is done, which also ends cycles
 * @ownership: caches inf_scan_is_packaged()
 * @interpreters: (element-type InfScanInterpreter): each interpreter that the command starts
 * @replies: those of @notes, or else the scan's own
 * @is_optional: whether the job may not use what is being added
 * @build: (nullable): what the compilers and build tools have been called with
 * @sought: (nullable): a command or library to search for wherever the job would
 * @sought_path: (nullable): where it was found first
 * @replay: that of @notes, or else the scan's own
 * @trusted: NAME=ENTRY for each entry of a variable that no script has set
 * @is_in_installed_script: whether the current shell script is not one of the job's own
 * @is_conditional: whether the job may never reach the current command
 * @depth: how many commands enclose the current one
 */
typedef struct
{
  const InfScanDispatcher *dispatcher;
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  const InfPackageDb *package_db;
  InfCopy *copy;
  GPtrArray *paths;
  InfScanNotes *notes;
  InfTrust *trust;
  gboolean lists_unapproved;
  GHashTable *visited;
  GHashTable *ownership;
  GPtrArray *interpreters;
  GHashTable *replies;
  gboolean is_optional;
  InfScanBuild *build;
  const InfMissing *sought;
  char *sought_path;
  InfReplay *replay;
  GHashTable *trusted;
  guint n_evaluations;
  guint n_queries;
  gboolean is_in_installed_script;
  GSList *running_scripts; /* the paths of the shell scripts around the current command */
  gboolean is_conditional;
  guint depth;
  guint n_steps;
  guint64 read_bytes;
} InfScan;

/**
 * InfScanContext:
 * @env: the environment that a command would start with
 * @dir: its absolute working directory
 * @stdin_path: (nullable): the file that contains its standard input, perhaps as a here-document
 */
typedef struct
{
  char **env;
  char *dir;
  const char *stdin_path;
} InfScanContext;

typedef void (*InfScanLanguageFunc) (InfScan *scan, const InfScanContext *context,
                                     const char *interpreter, const char *const *args);
/* Scans an installed module. Returns: (transfer full) (nullable): its path */
typedef char *(*InfScanModuleFunc) (InfScan *scan, const InfScanContext *context,
                                    const char *interpreter, const char *name);

/* Commands can nest, so each scanner may find one that belongs to another. It passes that on with
 * inf_scan_command() or inf_scan_shell_command(), which call these functions. */
struct _InfScanDispatcher
{
  void (*scan_command) (InfScan *scan, const InfScanContext *context, const char *const *argv);
  InfScanLanguageFunc scan_shell;
};

/* inf-scan.c */
gboolean inf_scan_step (InfScan *scan);
gboolean inf_scan_visit (InfScan *scan, const char *scope, const char *key);
void inf_scan_add (InfScan *scan, const char *path);
void inf_scan_add_optional_packages (InfScan *scan, const char *path);
void inf_scan_warn (InfScan *scan, const InfCause *notice);
void inf_scan_refuse (InfScan *scan, const char *command, const InfCause *cause);
gboolean inf_scan_select_environment (InfScan *scan, const InfScanContext *context,
                                      const char *word);
void inf_scan_add_own_file (InfScan *scan, const char *path);
char *inf_scan_add_script (InfScan *scan, const InfScanContext *context, const char *name);
char *inf_scan_read (InfScan *scan, const char *path);
char **inf_scan_parse (InfScan *scan, const char *path, InfSourceParser parser);
GPtrArray *inf_scan_list_sources (InfScan *scan, const char *pattern);
void inf_scan_command (InfScan *scan, const InfScanContext *context, const char *const *argv);
void inf_scan_split_command (InfScan *scan, const InfScanContext *context, const char *words,
                             const char *script, const char *const *args);
void inf_scan_shell_command (InfScan *scan, const InfScanContext *context, const char *code);
void inf_scan_shell_file (InfScan *scan, const InfScanContext *context, const char *path);

const char *inf_scan_get_home (const InfScan *scan);
gboolean inf_scan_is_packaged (InfScan *scan, const char *path);
gboolean inf_scan_is_below (const char *path, const char *dir);
char *inf_scan_dup_prefix (const char *program);
gboolean inf_scan_is_conda (const char *prefix);
void inf_scan_add_matches (GPtrArray *paths, const char *pattern);
char *inf_scan_find_system_library (const char *name);

/* inf-scan-context.c */
void inf_scan_context_copy (InfScanContext *copy, const InfScanContext *context);
void inf_scan_context_clear (InfScanContext *context);
void inf_scan_context_assign (InfScanContext *context, const char *assignment);
void inf_scan_context_activate (InfScanContext *context, const char *prefix);
void inf_scan_context_list_dirs (const InfScanContext *context, const char *variable,
                                 GPtrArray *dirs);
char *inf_scan_context_find_command (const InfScanContext *context, const char *name);

/* inf-scan-mask.c */
char **inf_scan_mask_variables (InfScan *scan, const InfScanContext *context,
                                gboolean keeps_approved);
char *inf_scan_unmask (const char *text);
void inf_scan_trust_variables (InfScan *scan, char **env);
gboolean inf_scan_is_trusted (InfScan *scan, const char *name, const char *item);

/* The scanners, in inf-script-scan-*.c */
void inf_scan_project_tool (InfScan *scan, const InfScanContext *context, const char *name,
                            const char *const *args);

gboolean inf_scan_activation (InfScan *scan, InfScanContext *context, const char *const *argv,
                              GPtrArray *sourced);
gboolean inf_scan_activation_file (InfScan *scan, InfScanContext *context, const char *const *argv,
                                   const char *const *script_args, GPtrArray *sourced);
char *inf_scan_dup_conda_base (InfScan *scan, const InfScanContext *context);

void inf_scan_shell (InfScan *scan, const InfScanContext *context, const char *interpreter,
                     const char *const *args);
void inf_scan_python (InfScan *scan, const InfScanContext *context, const char *interpreter,
                      const char *const *args);
void inf_scan_r (InfScan *scan, const InfScanContext *context, const char *interpreter,
                 const char *const *args);
void inf_scan_perl (InfScan *scan, const InfScanContext *context, const char *interpreter,
                    const char *const *args);

gboolean inf_scan_build_command (InfScan *scan, const InfScanContext *context, const char *path,
                                 const char *const *args);
void inf_scan_build_finish (InfScan *scan);

char *inf_scan_python_module (InfScan *scan, const InfScanContext *context, const char *interpreter,
                              const char *name);
char *inf_scan_perl_module (InfScan *scan, const InfScanContext *context, const char *interpreter,
                            const char *name);

/* @text need not be UTF-8. */
static inline gboolean
inf_scan_matches (const char *pattern, const char *text)
{
  return g_regex_match_simple (pattern, text, G_REGEX_RAW, 0);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfScanContext, inf_scan_context_clear)
