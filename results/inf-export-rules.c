#include "results/inf-export-rules.h"

#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-output-names.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-tools.h"
#include "libinfinity/spec/inf-workflow-files.h"
#include "results/inf-output-filter.h"
#include "results/inf-result-path.h"

#include <string.h>

/* The rules for copying outputs to a user's directory. Their names and content come from an
 * untrusted host, so no change to an existing directory may run the host's code or disclose a file
 * without the user's consent. Nothing here performs I/O. Start reading at apply_rules(). */

#define ELF_MAGIC "\177ELF"
#define ZIP_MAGIC "PK\3\4"

/* An output, with the conclusions that several rules share. */
typedef struct
{
  const InfExportFacts *facts;
  const InfTreeEntry *input; /* the version that the job started with, or NULL */
  gboolean is_record;        /* see %INF_WORKFLOW_FILE_RECORD */
  gboolean is_named;         /* the user has asked for it by its exact name */
  gboolean is_code;          /* its own name or content shows that it is code */
  gboolean is_script;        /* it is code, or the local file is a script */
  gboolean is_program;       /* it is a script, or the local file is another kind of program */
} Output;

/* Returns whether a file that starts with @magic has one of the headers that tools.ini lists. */
static gboolean
has_header (const char magic[INF_EXPORT_MAGIC_BYTES], InfToolKey key)
{
  for (const char *const *header = inf_tools_get (key); *header; header++)
    if (strncmp (magic, *header, MIN (strlen (*header), INF_EXPORT_MAGIC_BYTES)) == 0)
      return TRUE;
  return FALSE;
}

static gboolean
has_shebang (const char magic[INF_EXPORT_MAGIC_BYTES], gboolean is_executable)
{
  if (memcmp (magic, "#!", 2) != 0)
    return FALSE;
  /* Some data formats start with these two characters as well. */
  return is_executable || !has_header (magic, INF_TOOL_DATA_HEADERS);
}

static gboolean
local_is_compiled (const InfExportFacts *facts)
{
  return memcmp (facts->local_magic, ELF_MAGIC, INF_EXPORT_MAGIC_BYTES) == 0;
}

static const char *
get_base_name (const char *path)
{
  const char *slash = strrchr (path, '/');

  return slash ? slash + 1 : path;
}

static gboolean
has_code_name (const InfExportFacts *facts)
{
  gboolean is_zip = memcmp (facts->magic, ZIP_MAGIC, INF_EXPORT_MAGIC_BYTES) == 0;

  if (inf_tools_match (INF_TOOL_CODE, facts->path))
    return TRUE;
  return !is_zip && inf_tools_match (INF_TOOL_CODE_UNLESS_ZIP, facts->path);
}

static gboolean
is_code_file (const InfExportFacts *facts)
{
  if (facts->kind == INF_ENTRY_DIRECTORY)
    return FALSE;
  if (has_code_name (facts) || has_shebang (facts->magic, facts->is_executable))
    return TRUE;
  if (has_header (facts->magic, INF_TOOL_CODE_HEADERS))
    return TRUE;
  /* A file that a shell sources can have any name, and needs no header. */
  return g_strv_contains ((const char **)facts->manifest->shell_scripts,
                          get_base_name (facts->path));
}

/* Returns whether the job ran the output's path with a command such as "python3 -u PATH". */
static gboolean
is_interpreted (const InfExportFacts *facts)
{
  const InfResultManifest *manifest = facts->manifest;
  /* A command reaches a script in an input folder by another path than its job path. */
  const char *path = facts->is_input_folder ? get_base_name (facts->path) : facts->path;
  const char *below_start = inf_path_get_below (path, manifest->start_folder ?: ".");
  char **argument = manifest->args;

  if (below_start)
    path = below_start;
  while (*argument && **argument == '-')
    argument++;
  if (!*argument || !strstr (*argument, path))
    return FALSE;
  if (!inf_tools_match (INF_TOOL_INTERPRETERS, manifest->program))
    return FALSE;

  g_autofree char *script = g_canonicalize_filename (*argument, "/");
  g_autofree char *suffix = g_strconcat ("/", path, NULL);
  /* The manifest has only job paths, so only the end of such an argument can be compared. */
  if (**argument == '/' || g_str_has_prefix (*argument, "../"))
    return g_str_has_suffix (script, suffix);
  return g_str_equal (script, suffix);
}

/* Returns whether a path leads to the part of a tool's metadata folder in which the tool keeps
 * software or settings that it runs.
 * @names: the components of the path, from the metadata folder on */
static gboolean
may_be_tool_software (char **names)
{
  for (const InfTool *tool = inf_tools_list (); tool->name; tool++)
    {
      const char *const *harmless_parts = tool->values[INF_TOOL_METADATA_PARTS];

      if (*harmless_parts && g_str_equal (tool->values[INF_TOOL_METADATA][0], names[0]))
        return !names[1] || !g_strv_contains (harmless_parts, names[1]);
    }
  return FALSE;
}

/* Returns whether component @index of a path is a tool's metadata, which needs no consent. */
static gboolean
is_harmless_metadata (char **components, guint index)
{
  const char *name = components[index];

  /* Tools put a .gitignore into their own folders, so its folder decides. */
  if (index > 0 && g_str_equal (name, ".gitignore"))
    name = components[index - 1];
  return inf_file_name_is_metadata (name) && !may_be_tool_software (components + index);
}

/* Returns whether the component @name of the output's path is ordinary, or the user expects it. */
static gboolean
is_allowed_component (const InfExportFacts *facts, const char *name, gboolean is_folder)
{
  char **patterns = inf_result_manifest_get_users_patterns (facts->manifest);

  if (inf_output_filter_allows (patterns, facts->job_path, name))
    return TRUE;
  if (inf_output_filter_allows (facts->names, facts->job_path, name))
    return TRUE;
  if (!is_folder || inf_file_name_is_never_sent (name))
    return FALSE;
  return g_strv_contains ((const char **)facts->manifest->hidden_names, name);
}

/* Returns whether a hidden or option-like component of the path lacks the user's consent. */
static gboolean
is_hidden (const InfExportFacts *facts)
{
  g_auto (GStrv) components = g_strsplit (facts->job_path, "/", -1);

  for (guint i = 0; components[i]; i++)
    {
      gboolean is_folder = components[i + 1] || facts->kind == INF_ENTRY_DIRECTORY;

      if (is_harmless_metadata (components, i))
        continue;
      if (!is_allowed_component (facts, components[i], is_folder))
        return TRUE;
    }
  return FALSE;
}

/* Returns whether one of @patterns matches @path, and starts with @folder. */
static gboolean
names_folder (char **patterns, const char *folder, const char *path)
{
  for (char **pattern = patterns; *pattern; pattern++)
    {
      const char *start = g_str_has_prefix (*pattern, "./") ? *pattern + strlen ("./") : *pattern;

      if (inf_path_is_within (start, folder) && inf_job_pattern_matches (*pattern, path))
        return TRUE;
    }
  return FALSE;
}

/* Returns whether the output is in a folder that was not sent, and that the user has not named. */
static gboolean
is_in_unsent_folder (const InfExportFacts *facts)
{
  const InfResultManifest *manifest = facts->manifest;
  char **requests[] = { facts->names, manifest->output_patterns, manifest->checkpoint_patterns,
                        manifest->log_patterns };

  if (!facts->unsent_folder)
    return FALSE;
  for (guint i = 0; i < G_N_ELEMENTS (requests); i++)
    if (names_folder (requests[i], facts->unsent_folder, facts->path))
      return FALSE;
  return TRUE;
}

static Output
classify (const InfExportFacts *facts, gboolean is_record)
{
  const InfResultManifest *manifest = facts->manifest;
  char **patterns = inf_result_manifest_get_users_patterns (manifest);
  gboolean is_jobs_program = g_strcmp0 (facts->path, manifest->program_path) == 0;
  gboolean local_can_run = local_is_compiled (facts) || facts->local_is_executable;
  Output output = { .facts = facts, .is_record = is_record };

  output.input = inf_tree_lookup (manifest->inputs, facts->path);
  output.is_named
      = facts->is_requested || inf_output_filter_names_exactly (patterns, facts->job_path);
  output.is_code = is_code_file (facts);
  output.is_script
      = output.is_code || has_shebang (facts->local_magic, FALSE) || is_interpreted (facts);
  output.is_program = output.is_script || local_can_run || is_jobs_program;
  return output;
}

/* Returns whether the output is of no interest, so that it is left out without a message. Git's
 * index is such a file, because even "git status" rewrites it. */
static gboolean
is_byproduct (const InfExportFacts *facts)
{
  return facts->stays_in_result || g_str_equal (facts->path, ".git/index");
}

static gboolean
is_outside_jobs_folders (const InfExportFacts *facts)
{
  return inf_job_path_is_outside (facts->job_path) && !facts->is_input_folder;
}

/* Returns whether the output is never copied, not even if the user names it. */
static gboolean
is_refused (const InfExportFacts *facts)
{
  return facts->will_be_in_repository || inf_output_path_is_refused (facts->path);
}

static gboolean
has_hidden_name (const char *path)
{
  return path[0] == '.' || strstr (path, "/.");
}

/* Returns: why the output needs a consent that the user has not given, or %INF_REASON_USUAL */
static InfExportReason
find_reason_to_withhold (const Output *output)
{
  const InfExportFacts *facts = output->facts;

  /* Infinity runs an environment's Python, so a pattern is not enough. */
  if (facts->is_in_environment && !facts->is_selected)
    return INF_REASON_IN_ENVIRONMENT;
  if (facts->lacks_cache_stamp)
    return INF_REASON_CACHE_STAMP;
  if (output->is_named)
    return INF_REASON_USUAL;
  if (inf_output_path_changes_folder_kind (facts->path))
    return INF_REASON_FOLDER_MARKER;

  /* The rest can do harm only among the user's existing files. */
  if (facts->is_new_directory)
    return INF_REASON_USUAL;
  if (!output->is_record && output->is_code && facts->local == INF_LOCAL_NOTHING)
    return INF_REASON_NEW_CODE;
  if (!output->is_record && is_hidden (facts))
    return has_hidden_name (facts->job_path) ? INF_REASON_HIDDEN : INF_REASON_OPTION_LIKE;
  return is_in_unsent_folder (facts) ? INF_REASON_UNSENT_FOLDER : INF_REASON_USUAL;
}

static gboolean
is_withheld (const Output *output)
{
  return find_reason_to_withhold (output) != INF_REASON_USUAL;
}

/* Returns whether the output is a new build of a program that only jobs have written. */
static gboolean
is_rebuilt (const Output *output)
{
  const InfExportFacts *facts = output->facts;

  if (!output->is_program || !facts->local_is_from_job)
    return FALSE;
  if (output->is_named)
    return TRUE;
  /* The user may have reviewed a script, or made a file in PATH executable. */
  return !output->is_script && !facts->is_in_search_path;
}

static gboolean
replaces_earlier_build (const Output *output)
{
  return is_rebuilt (output) && output->facts->local_is_executable;
}

/* Returns whether the local file is a program or script that the output must not replace. */
static gboolean
local_is_protected (const Output *output)
{
  gboolean is_forced = output->facts->force && output->is_named;

  return output->is_program && !is_rebuilt (output) && !is_forced;
}

/* Returns whether an executable output may keep that permission. */
static gboolean
may_execute (const Output *output)
{
  const InfExportFacts *facts = output->facts;

  if (output->is_named)
    return TRUE;
  /* An enabled link may lead to a program that the user runs. */
  if (facts->is_in_search_path || output->is_record || facts->local_is_enabled_link)
    return FALSE;
  return facts->local == INF_LOCAL_NOTHING || replaces_earlier_build (output);
}

/* Returns whether the output is a link that the user wants to work. A pattern cannot ask for that,
 * because it is chosen before the host chooses the target. */
static gboolean
enables_link (const Output *output)
{
  const InfExportFacts *facts = output->facts;

  if (facts->kind != INF_ENTRY_LINK || !facts->is_requested)
    return FALSE;
  if (facts->local == INF_LOCAL_SAME)
    return TRUE;
  if (facts->local != INF_LOCAL_NOTHING && !facts->local_is_working_link)
    return FALSE;

  /* The messages tell the user to name the outputs that were left out, and don't say which of them
   * are links. Naming such a link only copies it. */
  InfExportFacts unnamed = *facts;
  unnamed.names = (char *[]){ NULL };
  unnamed.is_selected = FALSE;
  unnamed.is_requested = FALSE;
  unnamed.is_new_directory = FALSE;
  Output as_usual = classify (&unnamed, FALSE);
  as_usual.is_named = FALSE;
  return !is_withheld (&as_usual) && !as_usual.is_program && !is_outside_jobs_folders (facts);
}

/* Returns whether the lines that the job added may be appended to the local file. */
static gboolean
may_merge (const Output *output)
{
  const InfExportFacts *facts = output->facts;
  gboolean has_delivered_part = facts->was_appended || facts->delivered_bytes > 0;

  if (output->is_program || facts->is_executable)
    return FALSE;
  /* That program would write over the job's lines. */
  if (facts->local_writer == INF_WRITER_OTHER)
    return FALSE;
  /* The file's other names may be a snapshot, or outside the job's folders. */
  if (facts->local_has_hard_links)
    return FALSE;
  /* With --force, an appended file that the job created replaces that of an earlier job. */
  if (facts->force && !output->input && !has_delivered_part)
    return FALSE;
  if (facts->local_has_stale_part && !facts->was_appended)
    return FALSE;
  return !inf_job_patterns_match (facts->manifest->checkpoint_patterns, facts->path);
}

/* Returns how the contents of the output and the local file relate. */
static InfMeetingOutcome
meet_local_file (const Output *output)
{
  const InfExportFacts *facts = output->facts;
  gboolean is_known = facts->local == INF_LOCAL_SENT || facts->local_is_superseded;
  const InfOutputVersion appended = { INF_WRITE_APPENDED, INF_GROWTH_LINES };
  const InfMeeting meeting = {
    .input = output->input,
    .output = facts->version,
    .other = facts->local_has_users_lines ? appended : facts->local_version,
    .is_equal = facts->local == INF_LOCAL_SAME,
    /* A program that has the file open is about to change it. */
    .saw_other = is_known && facts->local_writer == INF_WRITER_NONE,
    .is_protected = !may_merge (output),
  };

  return inf_output_rule_decide (&meeting);
}

/* Returns whether the job has appended more than earlier exports have delivered. */
static gboolean
has_undelivered_part (const Output *output)
{
  const InfExportFacts *facts = output->facts;
  guint64 input_bytes = output->input ? output->input->object.size_bytes : 0;

  return !facts->was_appended && facts->size_bytes > input_bytes + facts->delivered_bytes;
}

static InfExportDecision
make_decision (InfExportAction action, InfExportNote note)
{
  return (InfExportDecision){ .action = action, .note = note };
}

/* Returns the decision to copy nothing. */
static InfExportDecision
leave (InfExportNote note)
{
  return make_decision (INF_EXPORT_ACTION_NONE, note);
}

/* Returns the decision to write the output at its own path. */
static InfExportDecision
write_output (const Output *output)
{
  InfExportDecision decision = make_decision (INF_EXPORT_ACTION_WRITE, INF_EXPORT_NO_NOTE);

  decision.enables_link = enables_link (output);
  if (!output->facts->is_executable)
    return decision;
  if (may_execute (output))
    decision.is_executable = TRUE;
  else
    decision.note = INF_EXPORT_NOT_EXECUTABLE;
  return decision;
}

/* Returns whether @job_path is in the hidden records of a workflow tool. Only that tool reads them.
 */
gboolean
inf_export_is_bookkeeping (const char *job_path)
{
  return has_hidden_name (job_path)
         && inf_workflow_file_classify (job_path) != INF_WORKFLOW_FILE_OTHER;
}

/* Returns whether the user will not miss the output. Tools put a .gitignore into their folders. */
static gboolean
is_dispensable (const InfExportFacts *facts)
{
  if (facts->is_selected)
    return FALSE;
  return facts->is_in_tagged_cache || inf_export_is_bookkeeping (facts->job_path)
         || g_str_has_suffix (facts->job_path, "/.gitignore");
}

/* Decides about an output that is refused or withheld. @note says which. */
static InfExportDecision
keep_in_result (const Output *output, InfExportNote note)
{
  if (output->facts->kind == INF_ENTRY_DIRECTORY)
    return leave (INF_EXPORT_NO_NOTE);

  InfExportDecision decision = leave (note);
  if (note == INF_EXPORT_WITHHELD && is_dispensable (output->facts))
    {
      decision.note = INF_EXPORT_NO_NOTE;
      decision.reason = INF_REASON_DISPENSABLE;
      return decision;
    }
  if (note == INF_EXPORT_WITHHELD)
    decision.reason = find_reason_to_withhold (output);
  decision.withholds_data = !output->is_code && !has_hidden_name (output->facts->path);
  return decision;
}

static InfExportDecision
leave_outside (const InfExportFacts *facts)
{
  /* Empty folders are not reported, because many programs create ~/.config/NAME. */
  if (facts->kind == INF_ENTRY_DIRECTORY)
    return leave (INF_EXPORT_NO_NOTE);

  InfExportDecision decision = leave (INF_EXPORT_OUTSIDE);
  if (inf_result_folders_is_tool_state (facts->manifest->folders, facts->job_path))
    decision.reason = INF_REASON_TOOL_STATE;
  return decision;
}

static InfExportDecision
write_beside (const InfExportFacts *facts)
{
  InfExportDecision decision = make_decision (INF_EXPORT_ACTION_WRITE_BESIDE, INF_EXPORT_CONFLICT);

  if (facts->local_is_working_link)
    decision.reason = INF_REASON_WORKING_LINK;
  return decision;
}

/* Decides about an output that the destination has already. Only its mode or time can change,
 * or a link can be enabled. */
static InfExportDecision
update_identical_file (const Output *output, InfMeetingOutcome outcome)
{
  const InfExportFacts *facts = output->facts;
  InfExportDecision decision = leave (INF_EXPORT_NO_NOTE);

  if (facts->kind == INF_ENTRY_DIRECTORY || is_refused (facts) || is_withheld (output))
    return decision;
  if (enables_link (output))
    return write_output (output);
  if (facts->is_executable && !facts->local_is_executable && may_execute (output))
    return write_output (output);
  if (!output->is_program)
    decision.action = INF_EXPORT_ACTION_SET_TIME;
  decision.may_have_lost_update = outcome == INF_MEETING_MAY_HAVE_LOST_UPDATE;
  return decision;
}

static InfExportDecision
keep_local_program (const InfExportFacts *facts)
{
  /* Python recreates stale bytecode, so the user need not know. */
  if (g_str_has_suffix (facts->path, ".pyc"))
    return leave (INF_EXPORT_NO_NOTE);
  if (local_is_compiled (facts))
    return leave (INF_EXPORT_REBUILT);
  return leave (INF_EXPORT_PROTECTED);
}

static gboolean
may_replace_local_file (const Output *output, InfMeetingOutcome outcome)
{
  if (outcome == INF_MEETING_REPLACE || output->facts->force)
    return TRUE;
  /* A build does not need the old program, which is therefore often not sent. */
  return !output->input && replaces_earlier_build (output);
}

static InfExportDecision
replace_local_file (const Output *output)
{
  const InfExportFacts *facts = output->facts;
  InfExportDecision decision = write_output (output);

  /* This note causes a backup, which only the job's own intermediate version does not need. */
  if (facts->local == INF_LOCAL_SENT || !facts->local_is_interim)
    decision.note = INF_EXPORT_REPLACED;
  decision.is_in_place = facts->local_is_start && may_merge (output);
  return decision;
}

/* Decides about an output by the first rule that matches.
 * @is_record: see %INF_WORKFLOW_FILE_RECORD */
static InfExportDecision
apply_rules (const InfExportFacts *facts, gboolean is_record)
{
  const Output output = classify (facts, is_record);
  InfMeetingOutcome outcome = meet_local_file (&output);
  gboolean has_new_lines = outcome == INF_MEETING_APPEND && has_undelivered_part (&output);

  /* Some outputs are copied only if the user selects them. */
  if (!facts->is_selected && is_byproduct (facts))
    return leave (INF_EXPORT_NO_NOTE);
  if (!facts->is_selected && is_outside_jobs_folders (facts))
    return leave_outside (facts);

  /* An identical file can still lack this job's lines: another job may have added the same. */
  if (facts->local == INF_LOCAL_SAME && !has_new_lines)
    return update_identical_file (&output, outcome);

  /* These outputs are not written, whatever the destination has at their path. */
  if (is_refused (facts))
    return keep_in_result (&output, INF_EXPORT_REFUSED);
  if (is_withheld (&output))
    return keep_in_result (&output, INF_EXPORT_WITHHELD);

  if (facts->local == INF_LOCAL_BLOCKED)
    return leave (INF_EXPORT_BLOCKED);
  if (facts->local == INF_LOCAL_NOTHING)
    return write_output (&output);

  /* The destination has another version. */
  if (has_new_lines)
    return (InfExportDecision){ INF_EXPORT_ACTION_APPEND, INF_EXPORT_APPENDED,
                                .is_in_place = TRUE };
  if (outcome == INF_MEETING_APPEND)
    return leave (INF_EXPORT_NO_NOTE);
  if (local_is_protected (&output))
    return keep_local_program (facts);
  if (may_replace_local_file (&output, outcome))
    return replace_local_file (&output);
  return write_beside (facts);
}

/* Returns whether a yes to a list of paths is enough for the output. That is so only for data. */
static gboolean
may_be_offered (const InfExportFacts *facts)
{
  const Output output = classify (facts, FALSE);
  g_auto (GStrv) components = g_strsplit (facts->job_path, "/", -1);
  char *no_patterns[] = { NULL };

  if (output.is_program || memcmp (facts->magic, ELF_MAGIC, INF_EXPORT_MAGIC_BYTES) == 0)
    return FALSE;
  if (inf_tools_match (INF_TOOL_SOURCES, facts->path))
    return FALSE;
  if (is_refused (facts) || inf_output_path_changes_folder_kind (facts->path)
      || facts->lacks_cache_stamp)
    return FALSE;
  if (facts->local_is_working_link || facts->local_is_enabled_link || facts->local_is_disabled_link)
    return FALSE;
  for (char **name = components; *name; name++)
    if (**name == '-' && !inf_output_filter_allows (no_patterns, facts->job_path, *name))
      return FALSE;
  return facts->local != INF_LOCAL_BLOCKED;
}

/* Decides what a yes would do with an output outside the job's folders. */
static InfExportDecision
decide_offered (const InfExportFacts *facts)
{
  if (facts->local == INF_LOCAL_SAME)
    return leave (INF_EXPORT_NO_NOTE);
  if (!may_be_offered (facts))
    return leave (INF_EXPORT_OUTSIDE);
  if (facts->local == INF_LOCAL_NOTHING)
    return make_decision (INF_EXPORT_ACTION_WRITE, INF_EXPORT_NO_NOTE);
  return make_decision (INF_EXPORT_ACTION_WRITE, INF_EXPORT_REPLACED);
}

/* Drops the messages about a file that a workflow tool wrote for its own use, because there are
 * many. */
static InfExportDecision
silence_workflow_file (const InfExportFacts *facts, InfWorkflowFile kind,
                       InfExportDecision decision)
{
  switch (decision.note)
    {
    case INF_EXPORT_CONFLICT:
      /* The tool may have left a log on this machine that is ignored, and so was not sent. */
      if (kind == INF_WORKFLOW_FILE_RECORD)
        return leave (INF_EXPORT_NO_NOTE);
      return decision;
    case INF_EXPORT_NOT_EXECUTABLE:
    case INF_EXPORT_WITHHELD:
    case INF_EXPORT_REFUSED:
      if (kind != INF_WORKFLOW_FILE_OTHER)
        return make_decision (decision.action, INF_EXPORT_NO_NOTE);
      return decision;
    default:
      return decision;
    }
}

/* Returns: what to do with an output, and what to tell the user */
InfExportDecision
inf_export_decide (const InfExportFacts *facts)
{
  if (facts->is_offered)
    return decide_offered (facts);
  if (!facts->manifest->is_workflow || facts->is_selected)
    return apply_rules (facts, FALSE);

  InfWorkflowFile kind = inf_workflow_file_classify (facts->job_path);
  InfExportDecision decision = apply_rules (facts, kind == INF_WORKFLOW_FILE_RECORD);
  return silence_workflow_file (facts, kind, decision);
}

/* Returns whether the job's own export withholds @entry, an output of @manifest, because it is
 * hidden. That does not depend on the files in the destination. */
gboolean
inf_export_withholds_as_hidden (const InfResultManifest *manifest, const InfTreeEntry *entry)
{
  const char *job_path = inf_result_path_get_job_path (entry->path);
  const InfExportFacts facts = {
    .manifest = manifest,
    .names = (char *[]){ NULL },
    .is_new_directory = manifest->creating_attempt != 0,
    .path = job_path,
    .job_path = job_path,
    .kind = entry->kind,
  };
  const Output output = classify (&facts, FALSE);

  return has_hidden_name (job_path) && is_hidden (&facts) && is_withheld (&output);
}
