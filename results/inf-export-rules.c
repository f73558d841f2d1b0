#include "results/inf-export-rules.h"

#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-workflow-files.h"
#include "results/inf-output-filter.h"

#include <string.h>

/* The rules for copying outputs to a user's directory. Their names and content come from an
 * untrusted host, so no change to an existing directory may run the host's code or disclose a file
 * without the user's consent. Nothing here performs I/O. */

/* Scripts, modules and build files. They need neither "#!" nor execute permission, and many tools
 * load them from the working directory without being asked. */
static gboolean
has_code_name (const char *path)
{
  static GRegex *regex;

  if (g_once_init_enter (&regex))
    g_once_init_leave (
        &regex,
        g_regex_new ("(\\.(awk|bash|[cm]?js|class|cmake|csh|egg-link|jar|jl|ksh|lua|m|mex\\w*|mk|"
                     "nf|ninja|oct|php|pl|pm|pyc?|r|rb|sbatch|sh|slurm|smk|so(\\.\\d+)*|tcl|zsh|"
                     "groovy|_pth|py\\.lock|infinity-job)|"
                     "(^|/)((gnumake|make|snake|rake|just)file(\\.[^/]*)?|make\\.inc|latexmkrc|"
                     "cmakelists\\.txt|meson\\.build|(uv|pixi)\\.(lock|toml)|\\.pixi/config\\.toml|"
                     "(hatch|pdm|poetry|pytest)\\.(lock|toml)|pipfile(\\.lock)?|"
                     "profiles/default/[^/]*\\.yaml|"
                     "pylock(\\.[^/]*)?\\.toml|\\.python-versions?|"
                     "sconstruct|nextflow\\.config|package\\.json|pyproject\\.toml|setup\\.cfg|"
                     "(pytest|tox)\\.ini|entry_points\\.txt|pkg_add|python\\d+\\.zip))$",
                     G_REGEX_CASELESS, 0, NULL));
  return g_regex_match (regex, path, 0, NULL);
}

/* Python runs the .pth files in its package folders. PyTorch saves models as ZIP archives with the
 * same suffix. */
static gboolean
is_path_file (const InfExportFacts *facts)
{
  return g_str_has_suffix (facts->path, ".pth")
         && (memcmp (facts->magic, "PK\3\4", 4) != 0 || strstr (facts->path, "-packages/"));
}

/* PLUMED starts its data files with "#! FIELDS". */
static gboolean
has_shebang (const char magic[4], gboolean is_executable)
{
  return memcmp (magic, "#!", 2) == 0 && (is_executable || memcmp (magic, "#! F", 4) != 0);
}

/* joblib never runs this copy of a function. Without it, it would not notice that the function has
 * changed, and would return old results from its cache. */
static gboolean
is_joblib_record (const InfExportFacts *facts)
{
  return g_str_has_suffix (facts->path, "/func_code.py")
         && memcmp (facts->local == INF_LOCAL_NOTHING ? facts->magic : facts->local_magic,
                    "# first line:", sizeof facts->magic)
                == 0;
}

/* Snakemake evaluates the Python in profiles/default/config.yaml. A link could give that path to a
 * file with another one. */
static gboolean
is_profile_link (const InfExportFacts *facts)
{
  return facts->kind == INF_ENTRY_LINK
         && g_regex_match_simple ("(^|/)profiles(/default)?$", facts->path, G_REGEX_RAW, 0);
}

/* Sourced files and Tcl module files can have any name. */
static gboolean
is_code_file (const InfExportFacts *facts)
{
  const char *slash = strrchr (facts->path, '/');

  return (has_code_name (facts->path) && !is_joblib_record (facts)) || is_path_file (facts)
         || is_profile_link (facts) || has_shebang (facts->magic, facts->is_executable)
         || memcmp (facts->magic, "#%Module", sizeof facts->magic) == 0
         || g_strv_contains ((const char **)facts->manifest->shell_scripts,
                             slash ? slash + 1 : facts->path);
}

/* Whether the job was a command such as "bash PATH" or "python3 -u PATH". */
static gboolean
is_interpreted (const InfResultManifest *manifest, const char *path)
{
  char **argument = manifest->args;

  path = inf_path_get_below (path, manifest->start_folder ?: ".") ?: path;
  while (*argument && **argument == '-')
    argument++;
  if (!*argument || !strstr (*argument, path)
      || !g_regex_match_simple ("(^|/)((ba|da|k|t?c|tcl|z)?sh|gnuplot|julia|lua|node|octave|perl|"
                                "php|python|Rscript|ruby)[\\d.]*$",
                                manifest->program, 0, 0))
    return FALSE;
  /* The argument may be absolute, and the manifest has only job paths. */
  g_autofree char *script = g_canonicalize_filename (*argument, "/");
  g_autofree char *suffix = g_strconcat ("/", path, NULL);
  return **argument == '/' || g_str_has_prefix (*argument, "../")
             ? g_str_has_suffix (script, suffix)
             : g_str_equal (script, suffix);
}

/* Git and R run code from these files as soon as the user starts them in the folder. */
static gboolean
has_refused_name (const char *path)
{
  g_auto (GStrv) components = g_strsplit (path, "/", -1);

  for (char **name = components; *name; name++)
    if (inf_file_name_is_version_control (*name) || g_str_equal (*name, ".Rprofile"))
      return TRUE;
  return FALSE;
}

/* Snakemake and Nextflow also keep environments, images, plugins and settings in their folders, and
 * run those. @names: the rest of a path */
static gboolean
may_be_tool_software (char **names)
{
  static const char *const records[]
      = { "auxiliary", "cache",    "history",     "incomplete", "locks",
          "log",       "metadata", "metadata.db", "slurm_logs", NULL };

  return (g_str_equal (names[0], ".snakemake") || g_str_equal (names[0], ".nextflow"))
         && !g_strv_contains (records, names[1] ?: "");
}

/* Whether a hidden or option-like component of the path lacks the user's consent. */
static gboolean
is_hidden (const InfExportFacts *facts)
{
  g_auto (GStrv) components = g_strsplit (facts->job_path, "/", -1);

  for (char **name = components; *name; name++)
    {
      gboolean is_folder = name[1] || facts->kind == INF_ENTRY_DIRECTORY;

      /* Tools put a .gitignore into their own folders. */
      if (inf_file_name_is_metadata (
              name > components && g_str_equal (*name, ".gitignore") ? name[-1] : *name)
          && !may_be_tool_software (name))
        continue;
      if (!inf_output_filter_allows (facts->manifest->output_patterns, facts->job_path, *name)
          && !inf_output_filter_allows (facts->names, facts->job_path, *name)
          && !(is_folder && !inf_file_name_is_private (*name)
               && g_strv_contains ((const char **)facts->manifest->hidden_names, *name)))
        return TRUE;
    }
  return FALSE;
}

/* Whether one of @patterns matches @path, and starts with @folder. */
static gboolean
names_folder (char **patterns, const char *folder, const char *path)
{
  for (; *patterns; patterns++)
    if (inf_path_is_within (*patterns + (g_str_has_prefix (*patterns, "./") ? 2 : 0), folder)
        && inf_job_pattern_matches (*patterns, path))
      return TRUE;
  return FALSE;
}

/* Whether the output is in a folder that was not sent, and that the user has not asked for. */
static gboolean
is_in_unsent_folder (const InfExportFacts *facts)
{
  const InfResultManifest *manifest = facts->manifest;
  const char *folder = facts->unsent_folder;

  return folder && !names_folder (facts->names, folder, facts->path)
         && !names_folder (manifest->output_patterns, folder, facts->path)
         && !names_folder (manifest->checkpoint_patterns, folder, facts->path)
         && !names_folder (manifest->log_patterns, folder, facts->path);
}

/* These names turn their folder into a venv, a conda environment or a node's state directory. */
static gboolean
changes_folder_kind (const char *path)
{
  g_autofree char *enclosed = g_strconcat ("/", path, "/", NULL);

  return strstr (enclosed, "/pyvenv.cfg/") || strstr (enclosed, "/conda-meta/")
         || strstr (enclosed, "/jobs.db/");
}

static InfExportDecision
leave (InfExportNote note)
{
  return (InfExportDecision){ INF_EXPORT_ACTION_NONE, note };
}

/* The first matching rule applies. @is_record: see %INF_WORKFLOW_FILE_RECORD */
static InfExportDecision
apply_rules (const InfExportFacts *facts, gboolean is_record)
{
  const InfResultManifest *manifest = facts->manifest;
  const char *path = facts->path;
  const InfTreeEntry *input = inf_tree_lookup (manifest->inputs, path);
  gboolean is_link = facts->kind == INF_ENTRY_LINK;
  gboolean is_directory = facts->kind == INF_ENTRY_DIRECTORY;
  gboolean is_named
      = facts->is_requested
        || inf_output_filter_names_exactly (manifest->output_patterns, facts->job_path);
  gboolean is_trusted = is_named || facts->is_new_directory;
  gboolean is_code = !is_directory && is_code_file (facts);
  gboolean is_compiled = memcmp (facts->local_magic, "\177ELF", 4) == 0;
  gboolean is_program = is_code || is_compiled || facts->local_is_executable
                        || has_shebang (facts->local_magic, FALSE)
                        || g_strcmp0 (path, manifest->program_path) == 0
                        || is_interpreted (manifest, path);
  gboolean is_refused
      = facts->is_in_repository || has_refused_name (path) || (is_link && !facts->has_new_target);
  gboolean is_withheld = !is_trusted
                         && ((is_hidden (facts) && !is_record) || is_in_unsent_folder (facts)
                             || changes_folder_kind (path)
                             || (is_code && !is_record && facts->local == INF_LOCAL_NOTHING)
                             || (is_link && facts->is_in_search_path));
  /* With --force, the table of a repeated job replaces that of its last run. */
  gboolean starts_over
      = facts->force && !input && !facts->was_appended && facts->delivered_bytes == 0;
  InfMeetingOutcome outcome = inf_output_rule_decide (&(InfMeeting){
      .input = input,
      .output = facts->version,
      .other = facts->local_version,
      .is_equal = facts->local == INF_LOCAL_SAME,
      .saw_other = facts->local == INF_LOCAL_SENT || facts->local_is_superseded,
      .is_protected = is_program || starts_over || facts->is_executable
                      || (facts->local_has_stale_part && !facts->was_appended)
                      || inf_job_patterns_match (manifest->checkpoint_patterns, path),
  });
  gboolean has_new_part
      = outcome == INF_MEETING_APPEND && !facts->was_appended
        && facts->size_bytes > (input ? input->object.size_bytes : 0) + facts->delivered_bytes;
  gboolean may_execute
      = is_named || (facts->local == INF_LOCAL_NOTHING && !facts->is_in_search_path && !is_record);
  InfExportDecision write = {
    INF_EXPORT_ACTION_WRITE,
    facts->is_executable && !may_execute ? INF_EXPORT_NOT_EXECUTABLE : INF_EXPORT_NO_NOTE,
    facts->is_executable && may_execute,
  };

  /* Even "git status" rewrites the index. */
  if ((facts->is_spare || g_str_equal (path, ".git/index")) && !facts->is_selected)
    return leave (INF_EXPORT_NO_NOTE);
  /* Empty folders are left out silently: many programs create ~/.config/NAME. */
  if (inf_job_path_is_outside (facts->job_path) && !facts->is_selected)
    return leave (is_directory ? INF_EXPORT_NO_NOTE : INF_EXPORT_OUTSIDE);
  /* An identical file proves nothing about a new part: another job may have added the same. */
  if (facts->local == INF_LOCAL_SAME && !has_new_part)
    {
      if (is_refused || is_withheld || facts->kind != INF_ENTRY_FILE)
        return leave (INF_EXPORT_NO_NOTE);
      if (write.is_executable && !facts->local_is_executable)
        return write;
      return (InfExportDecision){ is_program ? INF_EXPORT_ACTION_NONE : INF_EXPORT_ACTION_SET_TIME,
                                  .is_repeated = outcome == INF_MEETING_REPEATED };
    }
  if (is_refused || is_withheld)
    return is_directory
               ? leave (INF_EXPORT_NO_NOTE)
               : (InfExportDecision){ .note = is_refused ? INF_EXPORT_REFUSED : INF_EXPORT_WITHHELD,
                                      .withholds_data
                                      = !is_code && *path != '.' && !strstr (path, "/.") };
  if (facts->local == INF_LOCAL_BLOCKED)
    return leave (INF_EXPORT_BLOCKED);
  if (facts->local == INF_LOCAL_NOTHING)
    return write;
  if (outcome == INF_MEETING_APPEND)
    return has_new_part ? (InfExportDecision){ INF_EXPORT_ACTION_APPEND, INF_EXPORT_APPENDED }
                        : leave (INF_EXPORT_NO_NOTE);
  /* Python recreates stale bytecode. */
  if (is_program && !(facts->force && is_named))
    return leave (g_str_has_suffix (path, ".pyc") ? INF_EXPORT_NO_NOTE
                  : is_compiled                   ? INF_EXPORT_REBUILT
                                                  : INF_EXPORT_PROTECTED);
  if (facts->local == INF_LOCAL_SENT && !is_link)
    write.note = INF_EXPORT_REPLACED;
  if (outcome == INF_MEETING_REPLACE || facts->force)
    return write;
  return (InfExportDecision){ INF_EXPORT_ACTION_WRITE_BESIDE, INF_EXPORT_CONFLICT };
}

/* Returns: what to do with an output, and what to tell the user */
InfExportDecision
inf_export_decide (const InfExportFacts *facts)
{
  if (!facts->manifest->is_workflow || facts->is_selected)
    return apply_rules (facts, FALSE);
  InfWorkflowFile kind
      = inf_workflow_file_classify (facts->job_path, facts->kind == INF_ENTRY_LINK);
  InfExportDecision decision = apply_rules (facts, kind == INF_WORKFLOW_FILE_RECORD);

  switch (decision.note)
    {
    case INF_EXPORT_OUTSIDE:
      /* Tools keep their settings in the home directory. */
      return g_regex_match_simple ("/\\.(cache|config|local|ipython|jupyter|nextflow)/",
                                   facts->job_path, G_REGEX_RAW, 0)
                 ? leave (INF_EXPORT_NO_NOTE)
                 : decision;
    case INF_EXPORT_CONFLICT:
      /* The hidden log of a run on this machine was not sent. */
      return kind == INF_WORKFLOW_FILE_RECORD ? leave (INF_EXPORT_NO_NOTE) : decision;
    case INF_EXPORT_NOT_EXECUTABLE:
    case INF_EXPORT_WITHHELD:
    case INF_EXPORT_REFUSED:
      return kind == INF_WORKFLOW_FILE_OTHER ? decision : (InfExportDecision){ decision.action };
    default:
      return decision;
    }
}
