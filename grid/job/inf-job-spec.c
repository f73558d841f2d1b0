#include "grid/job/inf-job-spec.h"

#include "common/inf-error.h"
#include "common/inf-host-slots.h"
#include "common/inf-job-folder.h"
#include "common/inf-wire.h"
#include "grid/job/inf-job-name.h"

#include <stdlib.h>
#include <string.h>

static const char *const kind_texts[] = { "builtin", "own", "installed" };

const char *
inf_program_kind_to_text (InfProgramKind kind)
{
  g_return_val_if_fail ((guint)kind < G_N_ELEMENTS (kind_texts), NULL);
  return kind_texts[kind];
}

gboolean
inf_program_kind_from_text (const char *text, InfProgramKind *ret_kind)
{
  for (guint i = 0; i < G_N_ELEMENTS (kind_texts); i++)
    if (g_str_equal (text, kind_texts[i]))
      {
        *ret_kind = (InfProgramKind)i;
        return TRUE;
      }
  return FALSE;
}

/**
 * inf_job_object_is_known:
 *
 * Returns: whether the content has been hashed
 */
gboolean
inf_job_object_is_known (const InfJobObject *object)
{
  for (guint i = 0; i < sizeof object->sha256; i++)
    if (object->sha256[i] != 0)
      return TRUE;
  return FALSE;
}

/**
 * inf_job_input_new:
 * @name: the destination; see #InfJobInput
 * @path: (nullable): the path on the submitter
 *
 * Returns: (transfer full): a new input
 */
InfJobInput *
inf_job_input_new (const char *name, const char *path)
{
  InfJobInput *input = g_new0 (InfJobInput, 1);

  input->name = g_strdup (name);
  input->path = g_strdup (path);
  return input;
}

void
inf_job_input_free (InfJobInput *input)
{
  if (!input)
    return;
  g_free (input->name);
  g_free (input->path);
  g_free (input);
}

static void
command_free (gpointer data)
{
  InfJobCommand *command = data;

  g_free (command->program);
  g_strfreev (command->args);
  g_free (command);
}

/**
 * inf_job_spec_new:
 * @program: a name, or the absolute path of the user's executable
 *
 * Returns: (transfer full): a spec with the defaults: one slot on one host for one hour
 */
InfJobSpec *
inf_job_spec_new (InfProgramKind kind, const char *program)
{
  InfJobSpec *spec = g_new0 (InfJobSpec, 1);

  g_atomic_ref_count_init (&spec->ref_count);
  spec->kind = kind;
  spec->program = g_strdup (program);
  spec->args = g_new0 (char *, 1);
  spec->env = g_new0 (char *, 1);
  spec->outputs = g_new0 (char *, 1);
  spec->inputs = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_job_input_free);
  spec->commands = g_ptr_array_new_with_free_func (command_free);
  spec->hosts = g_new0 (char *, 1);
  spec->excluded = g_new0 (char *, 1);
  spec->checkpoint_files = g_new0 (char *, 1);
  spec->puts = g_new0 (char *, 1);
  spec->with = g_new0 (char *, 1);
  spec->software_env = g_new0 (char *, 1);
  spec->nodes = 1;
  spec->slots = 1;
  spec->time_limit_us = INF_JOB_SPEC_DEFAULT_TIME_US;
  return spec;
}

InfJobSpec *
inf_job_spec_ref (InfJobSpec *spec)
{
  g_atomic_ref_count_inc (&spec->ref_count);
  return spec;
}

void
inf_job_spec_unref (InfJobSpec *spec)
{
  if (!spec || !g_atomic_ref_count_dec (&spec->ref_count))
    return;
  g_free (spec->program);
  g_strfreev (spec->args);
  g_strfreev (spec->env);
  g_ptr_array_unref (spec->inputs);
  g_strfreev (spec->outputs);
  g_ptr_array_unref (spec->commands);
  g_strfreev (spec->hosts);
  g_strfreev (spec->excluded);
  g_strfreev (spec->checkpoint_files);
  g_strfreev (spec->puts);
  g_free (spec->name);
  g_free (spec->to);
  g_free (spec->internet);
  g_free (spec->working_dir);
  g_free (spec->home_dir);
  g_strfreev (spec->with);
  g_free (spec->image);
  g_strfreev (spec->software_env);
  g_clear_pointer (&spec->software, g_variant_unref);
  g_free (spec);
}

/* Returns: whether the job runs with the hosts' own software, instead of a software environment */
gboolean
inf_job_spec_uses_host_software (const InfJobSpec *spec)
{
  return spec->no_software || (spec->kind == INF_PROGRAM_INSTALLED && !spec->image);
}

/* Returns: whether the job is retried with software that its output reports as missing */
gboolean
inf_job_spec_can_add_software (const InfJobSpec *spec)
{
  return spec->kind == INF_PROGRAM_OWN && !spec->no_software && !spec->image;
}

/**
 * inf_job_spec_add_input:
 * @name: the destination; see #InfJobInput
 * @path: (nullable): the path on the submitter
 *
 * Returns: (transfer none): the new input
 */
InfJobInput *
inf_job_spec_add_input (InfJobSpec *spec, const char *name, const char *path)
{
  InfJobInput *input = inf_job_input_new (name, path);

  g_ptr_array_add (spec->inputs, input);
  return input;
}

/* Returns: (transfer full): a safe file name based on @name. The contents of @name are
 *   overwritten */
static char *
make_safe (char *name, gsize max_bytes)
{
  if (strlen (name) > max_bytes)
    name[max_bytes] = '\0';
  g_strcanon (name, G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "._+-", '-');
  return g_strdup (inf_job_name_is_safe (name) ? name : "job");
}

/**
 * inf_job_spec_base_name:
 * @spec: a valid job description
 *
 * Returns: (transfer full): the job's name without its "-NUMBER" suffix: the chosen name or the
 *   program's name, made safe for use as a folder name
 */
char *
inf_job_spec_base_name (const InfJobSpec *spec)
{
  g_autofree char *base = spec->name ? g_strdup (spec->name) : g_path_get_basename (spec->program);

  /* Leave space for the "-NUMBER" suffix. */
  return make_safe (base, INF_JOB_NAME_MAX_BYTES / 2);
}

/* Returns: (transfer none): the absolute path of the directory that the job starts in */
const char *
inf_job_spec_get_working_dir (const InfJobSpec *spec)
{
  return spec->working_dir ? spec->working_dir : INF_JOB_FOLDER_DEFAULT_DIR;
}

/* @index: 0 for the first program, and up to the number of commands for the additional ones */
const char *
inf_job_spec_get_program (const InfJobSpec *spec, guint index)
{
  return index == 0 ? spec->program
                    : ((const InfJobCommand *)spec->commands->pdata[index - 1])->program;
}

/* Returns: whether @program, one of the job's programs, is a file on the submitter */
gboolean
inf_job_spec_is_local_program (const InfJobSpec *spec, const char *program)
{
  return g_path_is_absolute (program)
         && !(spec->kind == INF_PROGRAM_INSTALLED && g_str_equal (program, spec->program));
}

/**
 * inf_job_spec_dup_sandbox_path:
 * @spec: a valid job description
 * @program: one of the job's programs
 *
 * A program has the same path as on the submitter. One inside a renamed input moves with that
 * input, so that it finds the files next to it.
 *
 * Returns: (transfer full): the absolute path by which the job starts @program, or an installed
 *   program as it was named
 */
char *
inf_job_spec_dup_sandbox_path (const InfJobSpec *spec, const char *program)
{
  const char *working_dir = inf_job_spec_get_working_dir (spec);
  g_autofree char *name = g_path_get_basename (program), *dir = g_path_get_dirname (program);

  if (!inf_job_spec_is_local_program (spec, program))
    return spec->kind == INF_PROGRAM_INSTALLED ? g_strdup (program)
                                               : g_build_filename ("/app", program, NULL);
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];
      const char *below = input->path ? inf_path_get_below (program, input->path) : NULL;
      g_autofree char *moved = below ? g_build_filename (input->name, below, NULL) : NULL;

      if (moved)
        return g_canonicalize_filename (moved, working_dir);
    }
  /* The hosts' own /usr is read-only, so nothing can be added to it. */
  if (!inf_job_folder_can_hold (program)
      || (spec->no_software && g_regex_match_simple ("^/(usr|s?bin|lib\\w*|etc)(/|$)", dir, 0, 0)
          && !inf_path_get_below (program, working_dir)))
    return g_build_filename (working_dir, name, NULL);
  return g_strdup (program);
}

/* Returns: (transfer full) (nullable): @path with its prefix @alias replaced by the real path */
static char *
resolve_alias (const char *path, const char *alias)
{
  const char *below = alias && *alias == '/' ? inf_path_get_below (path, alias) : NULL;
  g_autofree char *real = below ? realpath (alias, NULL) : NULL;

  return real && g_utf8_validate (real, -1, NULL) ? g_build_filename (real, below, NULL) : NULL;
}

/**
 * inf_job_spec_to_job_path:
 * @text: a path or pattern from the user: a job path, an absolute path, or one with ".."
 *
 * Returns: (transfer full): the job path or pattern for @text
 */
char *
inf_job_spec_to_job_path (const InfJobSpec *spec, const char *text)
{
  const char *working_dir = inf_job_spec_get_working_dir (spec);

  if (*text != '/' && !strstr (text, "../") && !g_str_equal (text, ".."))
    return g_strdup (text);
  g_autofree char *path = g_canonicalize_filename (text, working_dir);
  g_autofree char *real = NULL;
  if (!inf_path_get_below (path, working_dir)
      && !(real = resolve_alias (path, g_environ_getenv (spec->env, "PWD"))))
    real = resolve_alias (path, spec->home_dir);
  g_autofree char *job_path = inf_job_path_from_absolute (working_dir, real ? real : path);
  return g_strdup (*job_path ? job_path : ".");
}

/* Returns how many of the job's ranks fit into @slots slots of one host. */
guint
inf_job_spec_fit_ranks (const InfJobSpec *spec, guint slots)
{
  return slots / MAX (spec->cpus_per_rank, 1);
}

/* Returns how many ranks fit on the hosts of a NAME:SLOTS list, or 0 if there is no such list. */
guint
inf_job_spec_fit_listed_ranks (const InfJobSpec *spec)
{
  guint ranks = 0, slots;

  for (char **entry = spec->hosts; *entry; entry++)
    {
      g_free (inf_host_slots_parse (*entry, &slots));
      ranks += inf_job_spec_fit_ranks (spec, slots);
    }
  return ranks;
}

/**
 * inf_job_spec_count_ranks:
 * @spec: a valid job description
 *
 * Returns: the number of processes that the job starts with, over all its programs; 0 if the job
 *   uses all free slots
 */
guint
inf_job_spec_count_ranks (const InfJobSpec *spec)
{
  guint ranks
      = spec->ranks > 0 ? spec->ranks : spec->nodes * inf_job_spec_fit_ranks (spec, spec->slots);

  for (guint i = 0; i < spec->commands->len; i++)
    ranks += ((InfJobCommand *)spec->commands->pdata[i])->ranks;
  return ranks;
}

gboolean
inf_job_spec_is_one_process (const InfJobSpec *spec)
{
  return inf_job_spec_count_ranks (spec) == 1 && !spec->all_slots;
}

/**
 * inf_job_pattern_matches:
 * @pattern: may contain `?` and `*`, which also matches '/'. A leading "./" and a trailing "/" are
 *   ignored
 * @path: a job path
 *
 * Returns: whether @pattern matches @path or one of its parent directories
 */
gboolean
inf_job_pattern_matches (const char *pattern, const char *path)
{
  g_autofree char *name = g_strdup (g_str_has_prefix (pattern, "./") ? pattern + 2 : pattern);

  if (g_str_has_suffix (name, "/"))
    name[strlen (name) - 1] = '\0';
  g_autofree char *below = g_strconcat (name, "/*", NULL);
  return !*name || g_str_equal (name, ".") || g_pattern_match_simple (name, path)
         || g_pattern_match_simple (below, path);
}

static gboolean
matches_any (char **patterns, const char *path)
{
  for (; *patterns; patterns++)
    if (inf_job_pattern_matches (*patterns, path))
      return TRUE;
  return FALSE;
}

/**
 * inf_job_spec_is_checkpoint_file:
 * @path: a job path
 *
 * Returns: whether the file at @path is passed from one attempt to the next
 */
gboolean
inf_job_spec_is_checkpoint_file (const InfJobSpec *spec, const char *path)
{
  return matches_any (spec->checkpoint_files, path);
}

/**
 * inf_job_spec_wants_output:
 * @path: a job path
 *
 * Returns: whether the file at @path should be downloaded
 */
gboolean
inf_job_spec_wants_output (const InfJobSpec *spec, const char *path)
{
  return !spec->outputs[0] || matches_any (spec->outputs, path)
         || inf_job_spec_is_checkpoint_file (spec, path);
}

static GVariant *
object_digest (const InfJobObject *object)
{
  gboolean is_known = inf_job_object_is_known (object);

  return inf_wire_variant_from_data (object->sha256, is_known ? sizeof object->sha256 : 0);
}

/**
 * inf_job_spec_to_variant:
 *
 * Returns: (transfer floating): a value of type %INF_JOB_SPEC_TYPE
 */
GVariant *
inf_job_spec_to_variant (const InfJobSpec *spec)
{
  GVariantBuilder inputs;
  g_auto (GVariantDict) more = G_VARIANT_DICT_INIT (NULL);

  if (spec->env[0])
    g_variant_dict_insert (&more, "env", "^as", spec->env);
  inf_job_spec_write_options (spec, &more);
  if (spec->software)
    g_variant_dict_insert_value (&more, "software", spec->software);
  if (spec->needs_stdin)
    g_variant_dict_insert (&more, "needs-stdin", "b", TRUE);
  g_variant_builder_init (&inputs, G_VARIANT_TYPE ("a(ssayt)"));
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];
      g_variant_builder_add (&inputs, "(ss@ayt)", input->name, input->path ? input->path : "",
                             object_digest (&input->object), input->object.size_bytes);
    }
  return g_variant_new (
      "(ys(@ayt)^asa(ssayt)^asssuutttubs@a{sv})", (guint8)spec->kind, spec->program,
      object_digest (&spec->object), spec->object.size_bytes, spec->args, &inputs, spec->outputs,
      spec->name ? spec->name : "", spec->to ? spec->to : "", spec->nodes, spec->slots,
      spec->memory_bytes, spec->time_limit_us, spec->max_price_ucredits, spec->retries,
      spec->wait_for_hosts, spec->internet ? spec->internet : "", g_variant_dict_end (&more));
}

static gboolean
object_from_variant (GVariant *digest, guint64 size_bytes, InfJobObject *object, GError **error)
{
  gsize length;
  const void *data = g_variant_get_fixed_array (digest, &length, 1);

  if (length != 0 && length != sizeof object->sha256)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "invalid object id length: %" G_GSIZE_FORMAT " bytes", length);
      return FALSE;
    }
  if (length != 0)
    memcpy (object->sha256, data, length);
  object->size_bytes = size_bytes;
  return TRUE;
}

static gboolean
inputs_from_variant (InfJobSpec *spec, GVariant *inputs, GError **error)
{
  GVariantIter iter;
  const char *name, *path;
  GVariant *digest;
  guint64 size_bytes;

  if (g_variant_n_children (inputs) > INF_JOB_SPEC_MAX_INPUTS)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_TOO_LARGE, "too many inputs");
      return FALSE;
    }
  g_variant_iter_init (&iter, inputs);
  while (g_variant_iter_next (&iter, "(&s&s@ayt)", &name, &path, &digest, &size_bytes))
    {
      g_autoptr (GVariant) owned = digest;
      InfJobInput *input = inf_job_spec_add_input (spec, name, *path ? path : NULL);
      if (!object_from_variant (owned, size_bytes, &input->object, error))
        return FALSE;
    }
  return TRUE;
}

/* Replaces @strv with the value of @key, if @dictionary has that key. */
void
inf_job_spec_read_strv (GVariant *dictionary, const char *key, char ***strv)
{
  char **found;

  if (!g_variant_lookup (dictionary, key, "^as", &found))
    return;
  g_strfreev (*strv);
  *strv = found;
}

/**
 * inf_job_spec_from_variant:
 * @value: a saved or received spec; it must be in GVariant normal form, but its contents are
 *   untrusted
 * @error: as for inf_job_spec_validate()
 *
 * Returns: (transfer full) (nullable): a valid spec
 */
InfJobSpec *
inf_job_spec_from_variant (GVariant *value, GError **error)
{
  guint8 kind;
  const char *program, *name, *to, *internet;
  g_autoptr (GVariant) digest = NULL;
  g_autoptr (GVariant) inputs = NULL;
  g_autoptr (GVariant) more = NULL;
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_BUILTIN, "");
  guint64 size_bytes;

  if (!g_variant_is_of_type (value, G_VARIANT_TYPE (INF_JOB_SPEC_TYPE))
      || g_variant_get_size (value) > INF_JOB_SPEC_MAX_SIZE_BYTES)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "invalid job description");
      return NULL;
    }
  g_strfreev (g_steal_pointer (&spec->args));
  g_strfreev (g_steal_pointer (&spec->outputs));
  g_variant_get (value, "(y&s(@ayt)^as@a(ssayt)^as&s&suutttub&s@a{sv})", &kind, &program, &digest,
                 &size_bytes, &spec->args, &inputs, &spec->outputs, &name, &to, &spec->nodes,
                 &spec->slots, &spec->memory_bytes, &spec->time_limit_us, &spec->max_price_ucredits,
                 &spec->retries, &spec->wait_for_hosts, &internet, &more);
  inf_job_spec_read_options (spec, more);
  spec->software = g_variant_lookup_value (more, "software", G_VARIANT_TYPE_VARDICT);
  g_variant_lookup (more, "needs-stdin", "b", &spec->needs_stdin);
  inf_job_spec_read_strv (more, "env", &spec->env);
  spec->kind = (InfProgramKind)kind;
  g_free (spec->program);
  spec->program = g_strdup (program);
  if (*name)
    spec->name = g_strdup (name);
  if (*to)
    spec->to = g_strdup (to);
  if (*internet)
    spec->internet = g_strdup (internet);
  if (!object_from_variant (digest, size_bytes, &spec->object, error)
      || !inputs_from_variant (spec, inputs, error) || !inf_job_spec_validate (spec, error))
    return NULL;
  return g_steal_pointer (&spec);
}
