#include "libinfinity/spec/inf-directives.h"

#include "common/inf-error.h"
#include "common/inf-slurm-words.h"
#include "libinfinity/spec/inf-infinity-directives.h"
#include "libinfinity/spec/inf-job-gpus.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-sbatch-directives.h"
#include "libinfinity/spec/inf-script-problems.h"
#include "libinfinity/views/inf-notices.h"

#include <string.h>

/* Collects the #SBATCH and #INFINITY lines of a job script in a spec of their own, and then merges
 * that with the user's choices. */

#define MAX_LINE_BYTES 8192

/* Returns: (transfer full) (nullable): the words of the current directive, for free() */
static char **
split_directive (const InfDirectiveLines *lines, GError **error)
{
  g_autofree char **words = inf_directive_lines_split (lines);
  gboolean is_valid = lines->length <= MAX_LINE_BYTES;

  if (!words)
    {
      inf_error_set (error, INF_ERROR_INVALID, INF_DIRECTIVE_QUOTE_TEXT);
      return NULL;
    }
  for (char **word = words; is_valid && *word; word++)
    is_valid = g_utf8_validate (*word, -1, NULL);
  if (!is_valid)
    {
      inf_error_set (error, INF_ERROR_INVALID, "the line is longer than %d bytes, or not UTF-8",
                     MAX_LINE_BYTES);
      return NULL;
    }
  return g_steal_pointer (&words);
}

/* Returns whether @text starts with a line such as "#!/bin/sh". */
static gboolean
has_interpreter_line (const char *text)
{
  return g_regex_match_simple ("\\A#![ \\t]*/", text, G_REGEX_RAW, 0);
}

/* @text: the whole script */
static gboolean
read_line (InfScriptRequest *request, const char *text, const InfDirectiveLines *lines,
           InfDirectiveKind kind, GError **error)
{
  if (kind == INF_DIRECTIVE_UNRUNNABLE)
    return inf_error_set (error, INF_ERROR_INVALID, "%s", lines->problem);
  if (kind == INF_DIRECTIVE_LATE)
    {
      request->has_late_directives = TRUE;
      return TRUE;
    }
  /* An output with such a first line counts as code, and is withheld. So a host cannot put a script
   * with #INFINITY lines into the user's folders. */
  if (kind == INF_DIRECTIVE_INFINITY && !has_interpreter_line (text))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "a script with #INFINITY lines must start with a line such as "
                          "'#!/bin/sh'");

  g_autofree char **words = split_directive (lines, error);
  if (!words)
    return FALSE;
  if (kind == INF_DIRECTIVE_SBATCH)
    return inf_sbatch_directive_read (request, words, error);
  return inf_infinity_directive_read (request->given, request->wanted, words, error);
}

/* Returns: (transfer full): the lines of @text that count for its job, or make it invalid */
static char **
list_lines (const char *text)
{
  GPtrArray *list = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  InfDirectiveLines lines = { .rest = text };
  InfDirectiveKind kind;

  while ((kind = inf_directive_lines_next (&lines)) != INF_DIRECTIVE_END)
    if (kind != INF_DIRECTIVE_LATE)
      g_ptr_array_add (list, g_strndup (lines.line, lines.length));
  return (char **)g_ptr_array_free (list, FALSE);
}

/* Returns whether two scripts have the same directives. */
gboolean
inf_directives_are_equal (const char *text, const char *other)
{
  g_auto (GStrv) first = list_lines (text);
  g_auto (GStrv) second = list_lines (other);

  return g_strv_equal ((const char *const *)first, (const char *const *)second);
}

/* Reports all invalid lines in one @error.
 * @excused: (nullable): the lines whose errors don't count */
static gboolean
read_lines (InfScriptRequest *request, const char *text, char **excused, const char *file_name,
            GError **error)
{
  g_autoptr (InfScriptProblems) problems = inf_script_problems_new ();
  InfDirectiveLines lines = { .rest = text };
  InfDirectiveKind kind;

  while ((kind = inf_directive_lines_next (&lines)) != INF_DIRECTIVE_END)
    {
      g_autoptr (GError) problem = NULL;
      g_autofree char *line = g_strndup (lines.line, lines.length);

      /* The character may be in an earlier line, and then spoils all later ones. */
      if (kind == INF_DIRECTIVE_LOOK_ALIKE)
        {
          inf_script_problems_add (problems, "%s: %s", file_name, lines.problem);
          if (lines.false_command)
            break;
          continue;
        }
      if (read_line (request, text, &lines, kind, &problem))
        continue;
      if (excused && g_strv_contains ((const char *const *)excused, line))
        continue;
      inf_script_problems_add (problems, "%s:%u: %s", file_name, lines.line_number,
                               problem->message);
      /* One conversion corrects all line endings. */
      if (kind == INF_DIRECTIVE_UNRUNNABLE)
        break;
    }
  return inf_script_problems_check (problems, error);
}

/* Reads the script's lines, and then the options of @call. */
static gboolean
read_with_call (InfScriptRequest *request, const InfSbatchCall *call, const char *text,
                const char *file_name, GError **error)
{
  InfSlurmReader reader = { .context = INF_SLURM_IN_JOB, .is_sbatch = call->is_command };

  if (inf_slurm_read_directive (&reader, call->words))
    request->later = reader.options;
  if (!call->is_wrapped && !read_lines (request, text, NULL, file_name, error))
    return FALSE;
  request->later = (InfSlurmOptions){ 0 };
  return inf_sbatch_directive_read (request, call->words, error);
}

static guint
divide_rounding_up (guint dividend, guint divisor)
{
  return (dividend - 1) / divisor + 1;
}

/* Chooses the number of nodes for the job's ranks and the script's --ntasks-per-node.
 *
 * @has_script_nodes: whether the number of nodes is the script's, and so may be a range
 * @ret_ranks_per_node: (out): the most ranks that a node then gets */
static gboolean
choose_nodes (const InfScriptRequest *request, InfJobSpec *spec, gboolean has_script_nodes,
              guint *ret_ranks_per_node, GError **error)
{
  guint n_needed = divide_rounding_up (spec->ranks, request->ranks_per_node);
  gboolean is_in_range
      = has_script_nodes && n_needed > spec->nodes && n_needed <= request->max_nodes;

  if (!spec->has_nodes || is_in_range)
    spec->nodes = n_needed;
  if (n_needed > spec->nodes)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "%u tasks need %u nodes at %u tasks per node, but the job has %u",
                          spec->ranks, n_needed, request->ranks_per_node, spec->nodes);
  spec->has_nodes = TRUE;
  /* The job pays for no slots that its ranks cannot fill. */
  if (n_needed < spec->nodes || spec->nodes == 1)
    *ret_ranks_per_node = divide_rounding_up (spec->ranks, spec->nodes);
  else
    *ret_ranks_per_node = request->ranks_per_node;
  return TRUE;
}

/* Derives the slots from --ntasks-per-node and --exclusive, unless they are already chosen. */
static gboolean
choose_slots (const InfScriptRequest *request, InfJobSpec *spec, gboolean has_script_nodes,
              GError **error)
{
  guint ranks_per_node = request->ranks_per_node;

  /* Slurm leaves out the nodes that would get no rank. */
  if (has_script_nodes && spec->ranks > 0)
    spec->nodes = MIN (spec->nodes, spec->ranks);
  if (spec->has_slots || spec->all_slots || inf_job_spec_fit_listed_ranks (spec) > 0)
    return TRUE;
  if (request->is_exclusive)
    spec->is_exclusive = TRUE;
  if (ranks_per_node == 0)
    {
      spec->all_slots = spec->is_exclusive && spec->ranks == 0;
      return TRUE;
    }
  if (spec->ranks > 0 && !choose_nodes (request, spec, has_script_nodes, &ranks_per_node, error))
    return FALSE;
  spec->slots = ranks_per_node * MAX (spec->cpus_per_rank, 1);
  spec->has_slots = TRUE;
  return TRUE;
}

/* With --ntasks-per-gpu, either of the two counts follows from the other. */
static gboolean
choose_gpus (const InfScriptRequest *request, InfJobSpec *spec, GError **error)
{
  if (spec->ignores_gpus)
    {
      spec->gpus = 0;
      return TRUE;
    }
  if (spec->gpus == 0 && !inf_job_gpus_apply (spec, &request->gpus, error))
    return FALSE;
  if (spec->gpus > 0 && spec->ranks == 0 && !spec->has_slots && !spec->all_slots)
    spec->ranks = spec->gpus * request->gpus.ranks_per_gpu;
  return TRUE;
}

/* Applies --cpus-per-gpu, unless the job has no GPU or its cores are already chosen.
 *
 * @had_slots: whether the slots were chosen before choose_slots() */
static void
apply_cpus_per_gpu (InfScriptRequest *request, InfJobSpec *spec, gboolean had_slots)
{
  if (request->cpus_per_gpu == 0)
    return;
  if (spec->gpus == 0 || spec->cpus_per_rank > 0 || had_slots)
    {
      inf_script_request_ignore (request, "--cpus-per-gpu");
      return;
    }
  guint n_ranks = spec->ranks ?: MAX (spec->slots, 1);
  spec->cpus_per_rank = divide_rounding_up (request->cpus_per_gpu * spec->gpus, n_ranks);
  spec->slots *= spec->cpus_per_rank;
}

/* Likewise applies --mem-per-gpu. */
static void
apply_memory_per_gpu (InfScriptRequest *request, InfJobSpec *spec)
{
  if (request->memory_per_gpu_bytes == 0)
    return;
  if (spec->gpus == 0 || spec->memory_bytes > 0 || spec->memory_per_slot_bytes > 0)
    inf_script_request_ignore (request, "--mem-per-gpu");
  else
    spec->memory_bytes = MIN (request->memory_per_gpu_bytes, G_MAXINT64 / spec->gpus) * spec->gpus;
}

/* @blank: a new spec, which has the defaults */
static gboolean
is_set (const InfField *field, const InfJobSpec *spec, const InfJobSpec *blank)
{
  if (field->presence)
    return !inf_field_is_omitted (field, spec);
  g_autoptr (GVariant) value = inf_field_get (field, spec);
  g_autoptr (GVariant) initial = inf_field_get (field, blank);
  return !g_variant_equal (value, initial);
}

static gboolean
has_input_named (const InfJobSpec *spec, const char *name)
{
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];

      if (g_strcmp0 (input->name, name) == 0)
        return TRUE;
    }
  return FALSE;
}

/* As for a job file, the user's variables replace only those of the same name. */
static void
merge_variables (InfJobSpec *spec, const InfJobSpec *wanted)
{
  for (char **entry = wanted->env; *entry; entry++)
    {
      g_auto (GStrv) pair = g_strsplit (*entry, "=", 2);

      if (g_environ_getenv (spec->env, pair[0]))
        continue;
      spec->env = g_environ_setenv (spec->env, pair[0], pair[1], TRUE);
      inf_job_spec_mark_script_variable (spec, pair[0]);
    }
}

/* The same holds for inputs. The lists of --with add up. */
static void
merge_files (InfJobSpec *spec, const InfJobSpec *wanted)
{
  g_autoptr (GStrvBuilder) with = g_strv_builder_new ();

  for (guint i = 0; i < wanted->inputs->len; i++)
    {
      const InfJobInput *input = wanted->inputs->pdata[i];

      if (!has_input_named (spec, input->name))
        inf_job_spec_add_input (spec, input->name, input->path);
    }
  g_strv_builder_addv (with, (const char **)spec->with);
  g_strv_builder_addv (with, (const char **)wanted->with);
  inf_set_strv (&spec->with, g_strv_builder_end (with));
}

/* Removes the script's requests that conflict with a different field of the user's @spec. */
static void
drop_conflicts (InfJobSpec *wanted, const InfJobSpec *spec)
{
  /* "--slots all" is parsed as 0 slots. */
  gboolean wants_all_slots = wanted->has_slots && wanted->slots == 0;

  if (spec->memory_bytes > 0 || wanted->memory_bytes > 0)
    wanted->memory_per_slot_bytes = 0;
  if (wants_all_slots || spec->all_slots)
    wanted->has_slots = FALSE;
  wanted->all_slots = wants_all_slots && !spec->has_slots && spec->ranks == 0;
  if (spec->all_slots)
    wanted->ranks = 0;
  if (spec->excluded[0])
    inf_set_strv (&wanted->cluster_nodes, g_new0 (char *, 1));
}

/* Copies each field that only the script has set. */
static gboolean
merge_fields (InfJobSpec *spec, const InfJobSpec *wanted, GError **error)
{
  g_autoptr (InfJobSpec) blank = inf_record_new (&inf_job_spec_type);

  for (guint i = 0; i < inf_job_spec_type.n_fields; i++)
    {
      const InfField *field = &inf_job_spec_type.fields[i];

      if (!is_set (field, wanted, blank) || is_set (field, spec, blank))
        continue;
      g_autoptr (GVariant) value = inf_field_get (field, wanted);
      if (!inf_field_set (field, spec, value, error))
        {
          g_prefix_error (error, "'%s' ", field->name);
          return FALSE;
        }
    }
  return TRUE;
}

static gboolean
merge (InfScriptRequest *request, InfJobSpec *spec, GError **error)
{
  InfJobSpec *wanted = request->wanted;
  gboolean has_script_nodes = wanted->has_nodes && !spec->has_nodes;

  drop_conflicts (wanted, spec);
  if (!spec->outputs[0])
    spec->has_script_outputs = wanted->outputs[0] != NULL;
  merge_variables (spec, wanted);
  merge_files (spec, wanted);
  if (!merge_fields (spec, wanted, error))
    return FALSE;
  gboolean had_slots
      = spec->has_slots || spec->all_slots || inf_job_spec_fit_listed_ranks (spec) > 0;
  if (!choose_slots (request, spec, has_script_nodes, error) || !choose_gpus (request, spec, error))
    return FALSE;
  if (!had_slots)
    spec->ranks_per_node = request->ranks_per_node;
  else if (request->ranks_per_node > 0 && spec->has_slots && !spec->all_slots)
    spec->ranks_per_node = spec->slots / MAX (spec->cpus_per_rank, 1);
  apply_cpus_per_gpu (request, spec, had_slots);
  apply_memory_per_gpu (request, spec);
  inf_project_folder_apply (spec, TRUE);
  return inf_sbatch_directives_place_paths (spec, error);
}

/* Adds the notices about what @request has ignored in @file_name. */
static void
add_notices (GPtrArray *notices, const InfScriptRequest *request, const InfJobSpec *spec,
             const char *file_name)
{
  g_autofree char *options = g_strjoinv (", ", (char **)request->ignored->pdata);

  if (*options)
    inf_notices_add (notices, &(InfCause){ INF_CAUSE_DIRECTIVES_IGNORED, .program = file_name,
                                           .other = options });
  if (request->has_late_directives)
    inf_notices_add (notices,
                     &(InfCause){ INF_CAUSE_LATE_DIRECTIVES_IGNORED, .program = file_name });
  if (request->names_gpu_partition && spec->gpus == 0 && !spec->ignores_gpus)
    inf_notices_add (notices,
                     &(InfCause){ INF_CAUSE_PARTITION_GPUS_IGNORED, .program = file_name });
}

static gboolean
apply (InfJobSpec *spec, const char *text, char **excused, const char *file_name,
       GPtrArray *notices, GError **error)
{
  g_autoptr (InfJobSpec) wanted = inf_record_new (&inf_job_spec_type);
  g_autoptr (GPtrArray) ignored = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  InfScriptRequest request = { .given = spec, .wanted = wanted, .ignored = ignored };
  gboolean is_read = spec->sbatch_call
                         ? read_with_call (&request, spec->sbatch_call, text, file_name, error)
                         : read_lines (&request, text, excused, file_name, error);

  if (!is_read)
    return FALSE;
  if (!merge (&request, spec, error))
    {
      g_prefix_error (error, "%s: ", file_name);
      return FALSE;
    }
  if (notices)
    add_notices (notices, &request, spec, file_name);
  return TRUE;
}

/**
 * inf_directives_apply:
 * @spec: what the user chose; its working directory is where relative paths start
 * @text: the untrusted script, from inf_script_text_read_raw()
 * @file_name: its name in messages
 * @notices: (nullable): gets those about ignored directives
 * @error: %INF_ERROR_INVALID, whose message names the script, and has a line for each invalid one
 *
 * Sets the fields that @spec leaves unset from the script's directives, and adds the job's
 * project. Blocks to resolve paths.
 */
gboolean
inf_directives_apply (InfJobSpec *spec, const char *text, const char *file_name, GPtrArray *notices,
                      GError **error)
{
  return apply (spec, text, NULL, file_name, notices, error);
}

/* Like inf_directives_apply(), for a new version of the accepted script @old_text. A line that both
 * have may fail, because it may depend on an option that @spec lacks, as "--array=1-N" does. */
gboolean
inf_directives_apply_again (InfJobSpec *spec, const char *text, const char *old_text,
                            const char *file_name, GError **error)
{
  g_auto (GStrv) old_lines = list_lines (old_text);

  return apply (spec, text, old_lines, file_name, NULL, error);
}
