#include "cli/job/inf-job-request.h"

#include "common/inf-quantity.h"
#include "cli/inf-terminal.h"
#include "cli/job/inf-cluster-options.h"
#include "cli/job/inf-host-list.h"
#include "cli/job/inf-software-request.h"
#include "common/inf-activation.h"
#include "common/inf-error.h"
#include "cli/inf-exit.h"
#include "common/inf-job-folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Converts a command line into a job specification for Jobs1.Submit. Arguments after PROGRAM
 * pass through unchanged, with one exception: a file given to a built-in task is sent to the
 * hosts, and the argument is replaced by the file's name there. */

#define MAX_TIME_LIMIT_DAYS 30

/* Options of `infinity run`. If one follows the name of a task that has no such option, the user
 * meant to put it before the task. */
static const char *const misplaced_options[] = { "--nodes",
                                                 "--slots",
                                                 "--to",
                                                 "--name",
                                                 "--time-limit",
                                                 "--memory",
                                                 "--max-price",
                                                 "--retries",
                                                 "--wait",
                                                 "--output",
                                                 "--internet",
                                                 "--allow-domains",
                                                 "--env",
                                                 "--force",
                                                 "--ranks",
                                                 "--host",
                                                 "--exclude",
                                                 "--checkpoint-files",
                                                 "--put",
                                                 "--separate-folders",
                                                 "-n",
                                                 "-np",
                                                 "-N",
                                                 "--ntasks",
                                                 "-host",
                                                 "--hostfile",
                                                 "--time",
                                                 "--mem",
                                                 "--mca",
                                                 "-x",
                                                 "--with",
                                                 "--image",
                                                 "--no-software",
                                                 "--dry-run",
                                                 "--cpus-per-rank" };

typedef struct
{
  GPtrArray *names;
  GPtrArray *paths;
  char *top; /* the local directory that is the job's working directory; NULL for a built-in task */
} Inputs;

static void
inputs_clear (Inputs *inputs)
{
  g_clear_pointer (&inputs->names, g_ptr_array_unref);
  g_clear_pointer (&inputs->paths, g_ptr_array_unref);
  g_clear_pointer (&inputs->top, g_free);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Inputs, inputs_clear)

/* Returns the current directory without symbolic links, unlike the shell's name for it. */
static char *
dup_real_current_dir (void)
{
  char *real = realpath (".", NULL);

  return real ? real : g_get_current_dir ();
}

/* Resolves @path as the kernel would: ".." is the parent of the real current directory. */
static char *
make_absolute (const char *path)
{
  g_autofree char *real_dir = dup_real_current_dir (), *shell_dir = g_get_current_dir ();
  g_autofree char *absolute = g_canonicalize_filename (path, real_dir);
  const char *below = inf_path_get_below (absolute, shell_dir);

  return below ? g_build_filename (real_dir, below, NULL) : g_steal_pointer (&absolute);
}

/* Arguments are valid UTF-8, as D-Bus requires, but the working directory may not be. */
static gboolean
check_encoding (const char *path, GError **error)
{
  if (g_utf8_validate (path, -1, NULL))
    return TRUE;
  g_autofree char *shown = g_filename_display_name (path);
  g_set_error (error, G_FILE_ERROR, G_FILE_ERROR_INVAL,
               "the path '%s' is not valid UTF-8; rename the folder", shown);
  return FALSE;
}

/* Checks the file here so that a wrong path is reported at once. infinityd reads it only later,
 * from another working directory. */
static gboolean
check_file (const char *path, int access_mode, GError **error)
{
  struct stat info;

  if (!check_encoding (path, error))
    return FALSE;
  if (stat (path, &info) == 0 && !S_ISREG (info.st_mode))
    {
      g_set_error (error, G_FILE_ERROR, G_FILE_ERROR_FAILED, "'%s' is not a regular file", path);
      return FALSE;
    }
  if (access (path, access_mode) != 0)
    {
      int saved = errno;
      g_set_error (error, G_FILE_ERROR, g_file_error_from_errno (saved), "cannot access '%s': %s",
                   path, g_strerror (saved));
      return FALSE;
    }
  return TRUE;
}

/* Rejects a folder that contains the home directory, because that would send keys and passwords
 * to other nodes. */
static gboolean
check_folder (const char *path, GError **error)
{
  g_autofree char *inside
      = g_str_has_suffix (path, "/") ? g_strdup (path) : g_strconcat (path, "/", NULL);
  g_autofree char *home = g_strconcat (g_get_home_dir (), "/", NULL);

  if (!check_encoding (path, error))
    return FALSE;
  if (g_str_has_prefix (home, inside))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "cannot send '%s': it contains your whole home directory; choose a subfolder",
                   path);
      return FALSE;
    }
  if (access (path, R_OK | X_OK) == 0)
    return TRUE;
  int saved = errno;
  g_set_error (error, G_FILE_ERROR, g_file_error_from_errno (saved), "cannot access '%s': %s", path,
               g_strerror (saved));
  return FALSE;
}

/* Adds @path to the files that are sent to the hosts. There it is called @staged_name. If that is
 * NULL, it keeps its path, or only its base name for a built-in task. Returns the name, which
 * belongs to @inputs, or NULL on error. */
static const char *
stage (Inputs *inputs, const char *path, const char *staged_name, GError **error)
{
  g_autofree char *absolute = make_absolute (path);
  g_autofree char *name = staged_name   ? g_strdup (staged_name)
                          : inputs->top ? inf_job_folder_name_input (inputs->top, absolute)
                                        : g_path_get_basename (absolute);
  guint index;

  if (g_ptr_array_find_with_equal_func (inputs->names, name, g_str_equal, &index))
    {
      if (g_str_equal (inputs->paths->pdata[index], absolute))
        return inputs->names->pdata[index];
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "the inputs '%s' and '%s' would both be named '%s' on the hosts; rename one "
                   "with --input FILE=NAME",
                   (char *)inputs->paths->pdata[index], absolute, name);
      return NULL;
    }
  g_ptr_array_add (inputs->names, g_steal_pointer (&name));
  g_ptr_array_add (inputs->paths, g_steal_pointer (&absolute));
  return inputs->names->pdata[inputs->names->len - 1];
}

static const char *
add_file (Inputs *inputs, const char *path, GError **error)
{
  return check_file (path, R_OK, error) ? stage (inputs, path, NULL, error) : NULL;
}

static gboolean
check_input (const char *absolute, GError **error)
{
  return g_file_test (absolute, G_FILE_TEST_IS_DIR) ? check_folder (absolute, error)
                                                    : check_file (absolute, R_OK, error);
}

/**
 * inf_job_request_split_input:
 * @text: the FILE[=NAME] argument of --input; "." means the contents of the current directory
 * @ret_name: (out) (optional): the name on the hosts, or %NULL for the default
 *
 * Returns: (transfer full): the absolute path of FILE
 */
char *
inf_job_request_split_input (const char *text, const char **ret_name)
{
  const char *equals = g_file_test (text, G_FILE_TEST_EXISTS) ? NULL : strrchr (text, '=');
  g_autofree char *path = equals ? g_strndup (text, (gsize)(equals - text)) : g_strdup (text);

  if (ret_name)
    *ret_name = equals ? equals + 1 : g_str_equal (path, ".") ? "." : NULL;
  return make_absolute (path);
}

static gboolean
add_input (Inputs *inputs, const char *text, GError **error)
{
  const char *name;
  g_autofree char *absolute = inf_job_request_split_input (text, &name);

  return check_input (absolute, error) && stage (inputs, absolute, name, error);
}

static gboolean
refuse_misplaced (const char *program, const char *option, GError **error)
{
  for (guint i = 0; i < G_N_ELEMENTS (misplaced_options); i++)
    if (g_str_equal (option, misplaced_options[i]))
      {
        g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                     "arguments after '%s' are passed to the task; write %s before %s", program,
                     option, program);
        return FALSE;
      }
  return TRUE;
}

/* The kind of a built-in task's option, according to the task's entry in Jobs1.ListTasks. */
typedef enum
{
  OPTION_UNKNOWN,
  OPTION_ALONE, /* takes no value */
  OPTION_VALUE,
  OPTION_FILE,
} OptionKind;

static OptionKind
find_option (const InfTask *task, const char *option)
{
  for (guint i = 0; i < task->parameters->len; i++)
    {
      const InfTaskParameter *parameter = task->parameters->pdata[i];

      if (!g_str_equal (parameter->option, option))
        continue;
      if (parameter->type == INF_TASK_FILE)
        return OPTION_FILE;
      return parameter->type == INF_TASK_BOOLEAN ? OPTION_ALONE : OPTION_VALUE;
    }
  return OPTION_UNKNOWN;
}

/* Checks whether @task treats positional arguments as files: it has a file parameter and no
 * positional parameter of another type. */
static gboolean
takes_bare_file (const InfTask *task)
{
  for (guint i = 0; i < task->parameters->len; i++)
    {
      const InfTaskParameter *parameter = task->parameters->pdata[i];

      if (!*parameter->option && parameter->type != INF_TASK_FILE)
        return FALSE;
    }
  return task->input != NULL;
}

/* Adds the file @value to the job's inputs, and adds its name on the hosts to @args. The
 * argument is written as "@option=NAME" if @option is not NULL. */
static gboolean
take_file (const char *option, const char *value, GPtrArray *args, Inputs *inputs, GError **error)
{
  const char *name = g_str_equal (value, "-") ? value : add_file (inputs, value, error);

  if (name)
    g_ptr_array_add (args, option ? g_strconcat (option, "=", name, NULL) : g_strdup (name));
  return name != NULL;
}

/* Adds the arguments of a built-in task to @args, and the files among them to @inputs. The
 * task's description does not list short options, so an argument after a short option counts as
 * a file if such a file exists. */
static gboolean
take_task_arguments (const char *program, const InfTask *task, char **arguments, GPtrArray *args,
                     Inputs *inputs, GError **error)
{
  gboolean takes_bare = takes_bare_file (task);
  OptionKind before = OPTION_ALONE; /* the kind of the previous argument */

  for (; *arguments; arguments++)
    {
      const char *word = *arguments;
      const char *value = *word == '-' ? strchr (word, '=') : NULL;
      g_autofree char *option = value ? g_strndup (word, (gsize)(value - word)) : g_strdup (word);
      gboolean is_option
          = *word == '-' && word[1] && before != OPTION_VALUE && before != OPTION_FILE;
      OptionKind kind = is_option ? find_option (task, option) : OPTION_ALONE;
      gboolean is_file = is_option ? value && kind == OPTION_FILE
                                   : before == OPTION_FILE || (before == OPTION_ALONE && takes_bare)
                                         || (before == OPTION_UNKNOWN
                                             && g_file_test (word, G_FILE_TEST_IS_REGULAR));

      if (is_option && kind == OPTION_UNKNOWN && !refuse_misplaced (program, option, error))
        return FALSE;
      if (!is_file)
        g_ptr_array_add (args, g_strdup (word));
      else if (!take_file (is_option ? option : NULL, is_option ? value + 1 : word, args, inputs,
                           error))
        return FALSE;
      before = value ? OPTION_ALONE : kind;
    }
  return TRUE;
}

/**
 * inf_job_request_is_help:
 * @task: a task from Jobs1.ListTasks
 * @arguments: (array zero-terminated=1): the arguments after the task's name
 *
 * Returns: whether @arguments request the task's help
 */
gboolean
inf_job_request_is_help (const InfTask *task, char **arguments)
{
  return find_option (task, "--help") == OPTION_UNKNOWN
         && (g_strv_contains ((const char *const *)arguments, "--help")
             || g_strv_contains ((const char *const *)arguments, "-h"));
}

static gboolean
is_in_image (GVariantDict *spec, const char *program)
{
  return g_variant_dict_contains (spec, "image") && inf_activation_is_image_path (program);
}

/* Returns the absolute path of @program. The name of a built-in task, or of a program of the hosts
 * or the image, is returned as it is. */
static char *
find_program (GVariantDict *spec, const char *program, gboolean is_task, GError **error)
{
  g_autofree char *absolute = NULL;
  g_autoptr (GError) problem = NULL;

  if (is_in_image (spec, program))
    return g_strdup (program);
  if (strchr (program, '/'))
    absolute = make_absolute (program);
  else if (is_task || !inf_activation_is_used (spec))
    return g_strdup (program);
  else if (!(absolute = inf_software_request_find_program (spec, program, error)))
    return NULL;
  if (check_file (absolute, R_OK | X_OK, &problem))
    return g_steal_pointer (&absolute);
  if (problem->code == G_FILE_ERROR_ACCES && access (absolute, R_OK) == 0)
    {
      g_set_error (
          error, INF_EXIT_ERROR, INF_EXIT_NOT_EXECUTABLE,
          "'%s' is not executable; compile a source file with mpicc, or run 'chmod +x' on a script",
          absolute);
      return NULL;
    }
  g_set_error_literal (error, INF_EXIT_ERROR,
                       problem->code == G_FILE_ERROR_NOENT ? INF_EXIT_NO_PROGRAM
                                                           : INF_EXIT_NOT_EXECUTABLE,
                       problem->message);
  return NULL;
}

static gboolean
put_count (GVariantDict *spec, const char *key, const char *option, int number, GError **error)
{
  if (number < 0)
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE, "%s cannot be negative",
                   option);
      return FALSE;
    }
  g_variant_dict_insert (spec, key, "u", (guint32)number);
  return TRUE;
}

static gboolean
put_positive (GVariantDict *spec, const char *key, const char *text, GError **error)
{
  guint64 number;

  if (!g_ascii_string_to_unsigned (text, 10, 1, G_MAXINT32, &number, NULL))
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                   "--%s must be a whole number of at least 1, not '%s'", key, text);
      return FALSE;
    }
  g_variant_dict_insert (spec, key, "u", (guint32)number);
  return TRUE;
}

static gboolean
parse_ranks (const char *text, guint32 *ret_ranks, GError **error)
{
  guint64 ranks;

  if (!g_ascii_string_to_unsigned (text, 10, 1, G_MAXINT32, &ranks, NULL))
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                   "invalid number of ranks '%s': use a whole number of at least 1", text);
      return FALSE;
    }
  *ret_ranks = (guint32)ranks;
  return TRUE;
}

static gboolean
refuse_both (const char *option, const char *other, GError **error)
{
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED, "use either %s or %s", option, other);
  return FALSE;
}

/* A bare number means seconds, as in timeout(1). Slurm users expect minutes, so a warning is
 * printed. */
static gboolean
parse_time_limit (const char *text, guint64 *ret_seconds, GError **error)
{
  if (!g_ascii_string_to_unsigned (text, 10, 1, G_MAXUINT64, ret_seconds, NULL))
    return inf_quantity_parse_duration (text, ret_seconds, error);
  inf_terminal_message ("--time-limit %s means seconds; write %ss, or %sm for minutes.", text, text,
                        text);
  return TRUE;
}

static gboolean
put_time_limit (GVariantDict *spec, const InfJobOptions *options, GError **error)
{
  guint64 seconds;

  if (!options->time_limit && !options->slurm_time)
    return TRUE;
  if (options->time_limit && options->slurm_time)
    return refuse_both ("--time-limit", "--time", error);
  if (!(options->time_limit ? parse_time_limit (options->time_limit, &seconds, error)
                            : inf_cluster_parse_time (options->slurm_time, &seconds, error)))
    return FALSE;
  if (seconds == 0 || seconds > MAX_TIME_LIMIT_DAYS * 86400)
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                   "the time limit must be between 1 second and %d days", MAX_TIME_LIMIT_DAYS);
      return FALSE;
    }
  g_variant_dict_insert (spec, "time-limit-us", "t", seconds * G_USEC_PER_SEC);
  return TRUE;
}

static gboolean
put_memory (GVariantDict *spec, const InfJobOptions *options, GError **error)
{
  guint64 size_bytes;

  if (!options->memory && !options->slurm_memory)
    return TRUE;
  if (options->memory && options->slurm_memory)
    return refuse_both ("--memory", "--mem", error);
  if (!(options->memory ? inf_quantity_parse_size (options->memory, &size_bytes, error)
                        : inf_cluster_parse_memory (options->slurm_memory, &size_bytes, error)))
    return FALSE;
  g_variant_dict_insert (spec, "memory-bytes", "t", size_bytes);
  return TRUE;
}

/* Options that were not given add no key, so infinityd applies its defaults. */
static gboolean
put_limits (GVariantDict *spec, const InfJobOptions *options, GError **error)
{
  guint64 number;
  guint32 ranks;

  if (options->ranks)
    {
      if (!parse_ranks (options->ranks, &ranks, error))
        return FALSE;
      g_variant_dict_insert (spec, "ranks", "u", ranks);
    }
  if (options->nodes && !put_positive (spec, "nodes", options->nodes, error))
    return FALSE;
  if (options->cpus_per_rank
      && !put_positive (spec, "cpus-per-rank", options->cpus_per_rank, error))
    return FALSE;
  if (options->ranks || options->slots)
    g_variant_dict_remove (spec, "all-slots");
  if (g_strcmp0 (options->slots, "all") == 0)
    {
      g_variant_dict_remove (spec, "slots");
      g_variant_dict_insert (spec, "all-slots", "b", TRUE);
    }
  else if (options->slots && !put_positive (spec, "slots", options->slots, error))
    return FALSE;
  if (options->retries != -1 && !put_count (spec, "retries", "--retries", options->retries, error))
    return FALSE;
  if (!put_time_limit (spec, options, error) || !put_memory (spec, options, error))
    return FALSE;
  if (options->max_price)
    {
      if (!inf_quantity_parse_credits (options->max_price, &number, error))
        return FALSE;
      g_variant_dict_insert (spec, "max-price-ucredits", "t", number);
    }
  return TRUE;
}

static void
put_inputs (GVariantDict *spec, const Inputs *inputs)
{
  GVariantBuilder builder;

  if (inputs->names->len == 0)
    return;
  g_variant_builder_init (&builder, G_VARIANT_TYPE ("a(ss)"));
  for (guint i = 0; i < inputs->names->len; i++)
    g_variant_builder_add (&builder, "(ss)", inputs->names->pdata[i], inputs->paths->pdata[i]);
  g_variant_dict_insert_value (spec, "inputs", g_variant_builder_end (&builder));
}

/* Checks the destination now. Outputs are copied only after the job has been paid for, which is
 * too late to report an unwritable directory. */
static gboolean
check_destination (const char *directory, GError **error)
{
  g_autofree char *nearest = g_strdup (directory);
  int saved;

  while (!g_file_test (nearest, G_FILE_TEST_EXISTS) && !g_str_equal (nearest, "/"))
    {
      char *parent = g_path_get_dirname (nearest);
      g_free (nearest);
      nearest = parent;
    }
  if (access (nearest, W_OK | X_OK) == 0 && g_file_test (nearest, G_FILE_TEST_IS_DIR))
    return TRUE;
  saved = g_file_test (nearest, G_FILE_TEST_IS_DIR) ? EACCES : ENOTDIR;
  g_set_error (error, G_FILE_ERROR, g_file_error_from_errno (saved),
               "cannot write output files to '%s': %s: %s", directory, nearest, g_strerror (saved));
  return FALSE;
}

/* @entry is NAME=VALUE. Removes all entries for NAME from @env. */
static void
unset_variable (GPtrArray *env, const char *entry)
{
  for (guint i = env->len; i > 0; i--)
    if (strncmp (env->pdata[i - 1], entry, strcspn (entry, "=") + 1) == 0)
      g_ptr_array_remove_index (env, i - 1);
}

/* Adds variables to those in @spec. A name without a value takes its value from this process's
 * environment. */
static gboolean
put_env (GVariantDict *spec, char **wanted, char **mca, GError **error)
{
  g_autoptr (GPtrArray) env = g_ptr_array_new_with_free_func (g_free);

  for (; wanted && *wanted; wanted++)
    {
      const char *value = strchr (*wanted, '=') ? NULL : g_getenv (*wanted);

      if (!value && !strchr (*wanted, '='))
        {
          g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                       "the environment variable %s is not set; write '--env %s=VALUE', or use "
                       "--exclude to avoid a host",
                       *wanted, *wanted);
          return FALSE;
        }
      if (value && !g_utf8_validate (value, -1, NULL))
        {
          g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                       "the value of the environment variable %s is not valid UTF-8", *wanted);
          return FALSE;
        }
      g_ptr_array_add (env, value ? g_strconcat (*wanted, "=", value, NULL) : g_strdup (*wanted));
    }
  for (; mca && *mca; mca++)
    {
      char *variable = inf_cluster_parse_mca (*mca, error);

      if (!variable)
        return FALSE;
      g_ptr_array_add (env, variable);
    }
  g_autoptr (GPtrArray) all = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GVariantIter) earlier = NULL;
  char *entry;

  g_variant_dict_lookup (spec, "env", "as", &earlier);
  while (earlier && g_variant_iter_next (earlier, "s", &entry))
    g_ptr_array_add (all, entry);
  for (guint i = 0; i < env->len; i++)
    unset_variable (all, env->pdata[i]);
  g_ptr_array_extend_and_steal (all, g_steal_pointer (&env));
  g_ptr_array_add (all, NULL);
  if (all->len > 1)
    g_variant_dict_insert (spec, "env", "^as", all->pdata);
  return TRUE;
}

/* Splits each comma-separated string in @lists and returns all the items. */
static char **
split_lists (char **lists)
{
  g_autofree char *joined = g_strjoinv (",", lists);

  return g_strsplit (joined, ",", -1);
}

/* Returns the total ranks of all programs in @spec, or 0 for one rank per slot. */
static guint
count_ranks (GVariantDict *spec)
{
  g_autoptr (GVariantIter) commands = NULL;
  guint32 ranks = 0, further;

  g_variant_dict_lookup (spec, "ranks", "u", &ranks);
  g_variant_dict_lookup (spec, "commands", "a(usas)", &commands);
  while (commands && g_variant_iter_next (commands, "(usas)", &further, NULL, NULL))
    ranks += further;
  return ranks;
}

static gboolean
put_hosts (GVariantDict *spec, const InfJobOptions *options, GError **error)
{
  g_auto (GStrv) entries = NULL, hosts = NULL, excluded = NULL;

  if (options->excluded)
    {
      excluded = split_lists (options->excluded);
      g_variant_dict_insert (spec, "exclude", "^as", excluded);
    }
  if (!options->hosts && !options->hostfile)
    return TRUE;
  if (options->hosts && options->hostfile)
    return refuse_both ("--host", "--hostfile", error);
  guint32 n_nodes = 0;
  g_variant_dict_lookup (spec, "nodes", "u", &n_nodes);
  entries = options->hosts ? split_lists (options->hosts)
                           : inf_host_list_read_file (options->hostfile, error);
  if (entries && !entries[0])
    g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE, "--host lists no hosts");
  else if (entries)
    hosts = inf_host_list_resolve (entries, n_nodes, count_ranks (spec), error);
  if (hosts)
    g_variant_dict_insert (spec, "hosts", "^as", hosts);
  return hosts != NULL;
}

static gboolean
put_other_options (GVariantDict *spec, const InfJobOptions *options, GError **error)
{
  if (options->outputs)
    g_variant_dict_insert (spec, "outputs", "^as", options->outputs);
  if (options->puts)
    g_variant_dict_insert (spec, "put", "^as", options->puts);
  if (options->checkpoint_files)
    g_variant_dict_insert (spec, "checkpoint-files", "^as", options->checkpoint_files);
  if (!put_hosts (spec, options, error))
    return FALSE;
  if (options->internet && options->allowed_domains)
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                           "use either --internet or --allow-domains");
      return FALSE;
    }
  if (options->internet || options->allowed_domains)
    g_variant_dict_insert (spec, "internet", "s",
                           options->internet ? "*" : options->allowed_domains);
  if (options->name)
    g_variant_dict_insert (spec, "name", "s", options->name);
  if (options->to)
    {
      g_autofree char *directory = make_absolute (options->to);
      if (!check_encoding (directory, error))
        return FALSE;
      g_variant_dict_insert (spec, "to", "s", directory);
    }
  const char *to = NULL;
  if (g_variant_dict_lookup (spec, "to", "&s", &to) && !check_destination (to, error))
    return FALSE;
  if (to && options->is_replacing)
    g_variant_dict_insert (spec, "replace", "b", TRUE);
  if (options->is_waiting || !g_variant_dict_contains (spec, "wait-for-hosts"))
    g_variant_dict_insert (spec, "wait-for-hosts", "b", options->is_waiting);
  if (options->separate_folders)
    g_variant_dict_insert (spec, "separate-folders", "b", TRUE);
  return TRUE;
}

/* Consumes one program's arguments from @words, up to the ":" that starts the next program.
 * After a "--", a ":" is an ordinary argument. Returns a floating `as`, or NULL on error. */
static GVariant *
take_arguments (const char *program, const InfTask *task, gboolean is_literal, char ***words,
                Inputs *inputs, GError **error)
{
  g_autoptr (GPtrArray) written = g_ptr_array_new ();
  g_autoptr (GPtrArray) args = g_ptr_array_new_with_free_func (g_free);

  for (; **words && (is_literal || !g_str_equal (**words, ":")); (*words)++)
    {
      is_literal = is_literal || g_str_equal (**words, "--");
      g_ptr_array_add (written, **words);
    }
  g_ptr_array_add (written, NULL);
  if (!task)
    return g_variant_new_strv ((const char *const *)written->pdata, -1);
  if (!take_task_arguments (program, task, (char **)written->pdata, args, inputs, error))
    return NULL;
  return g_variant_new_strv ((const char *const *)args->pdata, args->len);
}

/* Like find_program(), for a program after the job's @first. */
static char *
find_further_program (GVariantDict *spec, const char *first, const char *written, GError **error)
{
  if (g_str_equal (written, first))
    return g_strdup (first);
  if ((strchr (written, '/') && !is_in_image (spec, written)) || inf_activation_is_used (spec))
    return find_program (spec, written, FALSE, error);
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
               "with --no-software or --image, a job can name only one installed program; write "
               "'%s' before each program",
               g_variant_dict_contains (spec, "image") ? "env" : "/usr/bin/env");
  return NULL;
}

/* Parses the additional programs in @words, each of the form ": -n N PROGRAM ARGUMENT…". */
static gboolean
put_commands (GVariantDict *spec, const char *first, const InfTask *task, char **words,
              Inputs *inputs, GError **error)
{
  static const char *const rank_options[] = { "-n", "-np", "--np", "--ranks", NULL };
  g_auto (GVariantBuilder) commands = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(usas)"));

  while (*words)
    {
      g_autofree char *program = NULL;
      guint32 ranks;

      if (!g_variant_dict_contains (spec, "ranks") || g_strv_length (words) < 4
          || !g_strv_contains (rank_options, words[1]))
        {
          g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                               "':' starts another program, as in '-n 1 ./a : -n 7 ./b'; to pass "
                               "':' as an argument, write '--' before the program");
          return FALSE;
        }
      if (!parse_ranks (words[2], &ranks, error)
          || !(program = find_further_program (spec, first, words[3], error)))
        return FALSE;
      words += 4;
      GVariant *args = take_arguments (program, g_str_equal (program, first) ? task : NULL, FALSE,
                                       &words, inputs, error);
      if (!args)
        return FALSE;
      g_variant_builder_add (&commands, "(us@as)", ranks, program, args);
    }
  g_variant_dict_insert (spec, "commands", "a(usas)", &commands);
  return TRUE;
}

/* Starts the job in the local directory @dir. The shell's $PWD may lead there through symbolic
 * links; passing it on makes infinityd recreate them. */
static void
put_working_dir (GVariantDict *spec, const char *dir)
{
  g_autofree char *real_dir = dup_real_current_dir (), *shell_dir = g_get_current_dir ();
  g_auto (GStrv) env = NULL;

  inf_job_folder_put_dirs (spec, dir);
  if (!g_str_equal (dir, real_dir) || g_str_equal (dir, shell_dir)
      || !inf_job_folder_can_cover (dir) || !inf_job_folder_can_hold (shell_dir))
    return;
  g_variant_dict_lookup (spec, "env", "^as", &env);
  env = g_environ_setenv (env, "PWD", shell_dir, FALSE);
  g_variant_dict_insert (spec, "env", "^as", env);
}

/**
 * inf_job_request_build:
 * @task: (nullable): the task from Jobs1.ListTasks, if the program is a built-in task
 * @arguments: (array zero-terminated=1): the program and its arguments
 * @error: %INF_ERROR_INVALID, a #GOptionError for invalid usage, a #GFileError for an unreadable
 *   input, or an %INF_EXIT_ERROR if the program cannot be run
 *
 * Returns: (transfer full) (nullable): the `a{sv}` specification for Jobs1.Plan and Jobs1.Submit,
 *   with absolute paths
 */
GVariant *
inf_job_request_build (const InfJobOptions *options, const InfTask *task, char **arguments,
                       GError **error)
{
  g_auto (GVariantDict) spec = G_VARIANT_DICT_INIT (NULL);
  char **rest = arguments + 1;
  g_auto (Inputs) inputs
      = { g_ptr_array_new_with_free_func (g_free), g_ptr_array_new_with_free_func (g_free),
          task ? NULL : dup_real_current_dir () };

  if (!inf_software_request_put (&spec, options, task != NULL, error))
    return NULL;
  g_autofree char *program = find_program (&spec, arguments[0], task != NULL, error);
  if (!program)
    return NULL;
  /* A relative path is a local file, even if its absolute form looks like the image's. */
  if (g_variant_dict_contains (&spec, "image") && !g_str_equal (program, arguments[0]))
    g_variant_dict_insert (&spec, "kind", "s", "own");
  for (guint i = 0; options->inputs && options->inputs[i]; i++)
    if (!add_input (&inputs, options->inputs[i], error))
      return NULL;
  GVariant *args = take_arguments (program, task, options->is_literal, &rest, &inputs, error);
  if (!args)
    return NULL;
  g_variant_dict_insert (&spec, "program", "s", program);
  g_variant_dict_insert_value (&spec, "args", args);
  if (!put_limits (&spec, options, error) || !put_env (&spec, options->env, options->mca, error)
      || (*rest && !put_commands (&spec, program, task, rest, &inputs, error)))
    return NULL;
  put_inputs (&spec, &inputs);
  if (inputs.top)
    put_working_dir (&spec, inputs.top);
  if (!put_other_options (&spec, options, error))
    return NULL;
  return g_variant_ref_sink (g_variant_dict_end (&spec));
}

/* Checks the programs of a job file, and replaces their names by their paths. */
static gboolean
resolve_programs (GVariantDict *spec, gboolean is_task, GError **error)
{
  g_auto (GVariantBuilder) resolved = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(usas)"));
  g_autoptr (GVariantIter) commands = NULL;
  const char *written = "";
  GVariant *args;
  guint32 ranks;

  g_variant_dict_lookup (spec, "program", "&s", &written);
  g_autofree char *first = find_program (spec, written, is_task, error);
  if (!first)
    return FALSE;
  g_variant_dict_insert (spec, "program", "s", first);
  if (!g_variant_dict_lookup (spec, "commands", "a(usas)", &commands))
    return TRUE;
  while (g_variant_iter_next (commands, "(u&s@as)", &ranks, &written, &args))
    {
      g_autoptr (GVariant) owned = args;
      g_autofree char *program = find_further_program (spec, first, written, error);

      if (!program)
        return FALSE;
      g_variant_builder_add (&resolved, "(us@as)", ranks, program, owned);
    }
  g_variant_dict_insert (spec, "commands", "a(usas)", &resolved);
  return TRUE;
}

/**
 * inf_job_request_override:
 * @file_spec: the specification from a job file
 * @is_task: whether its program is a built-in task
 * @error: as for inf_job_request_build()
 *
 * Applies @options to @file_spec and checks its paths. An option replaces the file's value, except
 * that --input and --env replace only the input or variable of the same name, and --with adds to
 * the list.
 *
 * Returns: (transfer full) (nullable): the specification for Jobs1.Plan and Jobs1.Submit
 */
GVariant *
inf_job_request_override (const InfJobOptions *options, GVariant *file_spec, gboolean is_task,
                          GError **error)
{
  g_auto (GVariantDict) spec = G_VARIANT_DICT_INIT (file_spec);
  g_auto (Inputs) inputs
      = { g_ptr_array_new_with_free_func (g_free), g_ptr_array_new_with_free_func (g_free), NULL };
  g_autoptr (GVariantIter) listed = NULL;
  const char *name, *path;
  guint index;

  if (!is_task)
    g_variant_dict_lookup (&spec, "working-dir", "s", &inputs.top);
  g_variant_dict_remove (&spec, "working-dir");
  if (!inf_software_request_put (&spec, options, is_task, error)
      || !resolve_programs (&spec, is_task, error))
    return NULL;
  for (guint i = 0; options->inputs && options->inputs[i]; i++)
    if (!add_input (&inputs, options->inputs[i], error))
      return NULL;
  guint n_given = inputs.names->len;
  g_variant_lookup (file_spec, "inputs", "a(ss)", &listed);
  while (listed && g_variant_iter_next (listed, "(&s&s)", &name, &path))
    {
      if (g_ptr_array_find_with_equal_func (inputs.names, name, g_str_equal, &index)
          && index < n_given)
        continue;
      if (!check_input (path, error) || !stage (&inputs, path, name, error))
        return NULL;
    }
  put_inputs (&spec, &inputs);
  if (!g_variant_dict_contains (&spec, "args"))
    g_variant_dict_insert_value (&spec, "args", g_variant_new_strv (NULL, 0));
  if (!put_limits (&spec, options, error) || !put_env (&spec, options->env, options->mca, error)
      || !put_other_options (&spec, options, error))
    return NULL;
  if (inputs.top)
    put_working_dir (&spec, inputs.top);
  return g_variant_ref_sink (g_variant_dict_end (&spec));
}
