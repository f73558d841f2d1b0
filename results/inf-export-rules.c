#include "results/inf-export-rules.h"

#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-tools.h"
#include "libinfinity/spec/inf-workflow-files.h"
#include "results/inf-output-filter.h"

#include <string.h>

/* The rules for copying outputs to a user's directory. Their names and content come from an
 * untrusted host, so no change to an existing directory may run the host's code or disclose a file
 * without the user's consent. Nothing here performs I/O. */

static gboolean
has_header (const char magic[4], InfToolKey key)
{
  for (const char *const *header = inf_tools_get (key); *header; header++)
    if (strncmp (magic, *header, MIN (strlen (*header), 4)) == 0)
      return TRUE;
  return FALSE;
}

static gboolean
has_shebang (const char magic[4], gboolean is_executable)
{
  return memcmp (magic, "#!", 2) == 0
         && (is_executable || !has_header (magic, INF_TOOL_DATA_HEADERS));
}

static gboolean
has_code_name (const InfExportFacts *facts)
{
  gboolean is_zip = memcmp (facts->magic, "PK\3\4", 4) == 0;
  gboolean is_link = facts->kind == INF_ENTRY_LINK;

  return inf_tools_match (INF_TOOL_CODE, facts->path)
         || (!is_zip && inf_tools_match (INF_TOOL_CODE_UNLESS_ZIP, facts->path))
         || (is_link && inf_tools_match (INF_TOOL_CODE_LINKS, facts->path));
}

/* Sourced files can have any name. */
static gboolean
is_code_file (const InfExportFacts *facts)
{
  const char *slash = strrchr (facts->path, '/');

  return has_code_name (facts) || has_shebang (facts->magic, facts->is_executable)
         || has_header (facts->magic, INF_TOOL_CODE_HEADERS)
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
      || !inf_tools_match (INF_TOOL_INTERPRETERS, manifest->program))
    return FALSE;
  /* The argument may be absolute, and the manifest has only job paths. */
  g_autofree char *script = g_canonicalize_filename (*argument, "/");
  g_autofree char *suffix = g_strconcat ("/", path, NULL);
  return **argument == '/' || g_str_has_prefix (*argument, "../")
             ? g_str_has_suffix (script, suffix)
             : g_str_equal (script, suffix);
}

/* Tools run code from these files as soon as the user starts them in the folder. */
static gboolean
has_refused_name (const char *path)
{
  g_auto (GStrv) components = g_strsplit (path, "/", -1);

  for (char **name = components; *name; name++)
    if (inf_file_name_is_version_control (*name) || inf_tools_match (INF_TOOL_NEVER_COPIED, *name))
      return TRUE;
  return FALSE;
}

/* Some tools also keep software and settings in their metadata folder, and run those.
 * @names: the rest of a path */
static gboolean
may_be_tool_software (char **names)
{
  for (const InfTool *tool = inf_tools_list (); tool->name; tool++)
    {
      const char *const *parts = tool->values[INF_TOOL_METADATA_PARTS];

      if (*parts && g_str_equal (tool->values[INF_TOOL_METADATA][0], names[0]))
        return !names[1] || !g_strv_contains (parts, names[1]);
    }
  return FALSE;
}

/* Whether a hidden or option-like component of the path lacks the user's consent. */
static gboolean
is_hidden (const InfExportFacts *facts)
{
  g_auto (GStrv) components = g_strsplit (facts->job_path, "/", -1);
  char **patterns = inf_result_manifest_get_users_patterns (facts->manifest);

  for (char **name = components; *name; name++)
    {
      gboolean is_folder = name[1] || facts->kind == INF_ENTRY_DIRECTORY;

      /* Tools put a .gitignore into their own folders. */
      if (inf_file_name_is_metadata (
              name > components && g_str_equal (*name, ".gitignore") ? name[-1] : *name)
          && !may_be_tool_software (name))
        continue;
      if (!inf_output_filter_allows (patterns, facts->job_path, *name)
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

/* These names turn their folder into a venv, a conda environment, a node's state directory or a
 * project. That changes what later jobs send. */
static gboolean
changes_folder_kind (const char *path)
{
  g_auto (GStrv) components = g_strsplit (path, "/", -1);

  for (char **name = components; *name; name++)
    if (inf_tools_match (INF_TOOL_FOLDER_MARKERS, *name))
      return TRUE;
  return FALSE;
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
  gboolean is_named = facts->is_requested
                      || inf_output_filter_names_exactly (
                          inf_result_manifest_get_users_patterns (manifest), facts->job_path);
  gboolean is_trusted = is_named || facts->is_new_directory;
  gboolean is_code = !is_directory && is_code_file (facts);
  gboolean is_compiled = memcmp (facts->local_magic, "\177ELF", 4) == 0;
  /* A command reaches a script in an input folder by another path than its job path. */
  const char *script_path = facts->is_input_folder ? strrchr (path, '/') + 1 : path;
  gboolean is_script = is_code || has_shebang (facts->local_magic, FALSE)
                       || is_interpreted (manifest, script_path);
  gboolean is_program = is_script || is_compiled || facts->local_is_executable
                        || g_strcmp0 (path, manifest->program_path) == 0;
  /* The user may have reviewed a script, or made a file in PATH executable. */
  gboolean is_rebuilt = is_program && facts->local_is_from_job
                        && (is_named || !(is_script || facts->is_in_search_path));
  gboolean is_refused = facts->is_in_repository || has_refused_name (path);
  gboolean needs_trust = (is_hidden (facts) && !is_record) || is_in_unsent_folder (facts)
                         || (is_code && !is_record && facts->local == INF_LOCAL_NOTHING)
                         || (is_link && (facts->is_in_search_path || facts->local_is_link));
  /* An output pattern is chosen before the host chooses the link's target. */
  gboolean is_foreign_link = is_link && !facts->has_known_target && !facts->is_requested;
  /* Infinity runs an environment's Python, so a pattern is not enough. */
  gboolean changes_environment = facts->is_in_environment && !facts->is_selected;
  gboolean is_withheld = (needs_trust && !is_trusted) || (changes_folder_kind (path) && !is_named)
                         || is_foreign_link || changes_environment || facts->lacks_cache_stamp;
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
  gboolean is_free
      = facts->local == INF_LOCAL_NOTHING || (is_rebuilt && facts->local_is_executable);
  gboolean may_execute = is_named || (is_free && !facts->is_in_search_path && !is_record);
  InfExportDecision write = {
    INF_EXPORT_ACTION_WRITE,
    facts->is_executable && !may_execute ? INF_EXPORT_NOT_EXECUTABLE : INF_EXPORT_NO_NOTE,
    facts->is_executable && may_execute,
  };

  /* Even "git status" rewrites the index. */
  if ((facts->is_spare || g_str_equal (path, ".git/index")) && !facts->is_selected)
    return leave (INF_EXPORT_NO_NOTE);
  /* Empty folders are left out silently: many programs create ~/.config/NAME. */
  if (inf_job_path_is_outside (facts->job_path) && !facts->is_input_folder && !facts->is_selected)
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
  if (is_program && !is_rebuilt && !(facts->force && is_named))
    return leave (g_str_has_suffix (path, ".pyc") ? INF_EXPORT_NO_NOTE
                  : is_compiled                   ? INF_EXPORT_REBUILT
                                                  : INF_EXPORT_PROTECTED);
  if (facts->local == INF_LOCAL_SENT || !facts->local_is_interim)
    write.note = INF_EXPORT_REPLACED;
  /* A build does not need the old program, which is often not sent. */
  gboolean replaces_unsent = is_rebuilt && facts->local_is_executable && !input;
  if (outcome == INF_MEETING_REPLACE || facts->force || replaces_unsent)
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
      return inf_tools_match (INF_TOOL_SETTINGS_FOLDERS, facts->job_path)
                 ? leave (INF_EXPORT_NO_NOTE)
                 : decision;
    case INF_EXPORT_CONFLICT:
      /* The log of a run on this machine may be ignored, and then it was not sent. */
      return kind == INF_WORKFLOW_FILE_RECORD ? leave (INF_EXPORT_NO_NOTE) : decision;
    case INF_EXPORT_NOT_EXECUTABLE:
    case INF_EXPORT_WITHHELD:
    case INF_EXPORT_REFUSED:
      return kind == INF_WORKFLOW_FILE_OTHER ? decision : (InfExportDecision){ decision.action };
    default:
      return decision;
    }
}
