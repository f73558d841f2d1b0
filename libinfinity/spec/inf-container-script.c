/* Jobs cannot create namespaces, so the image that a script gives to Apptainer becomes the root of
 * the whole job, and grid/detect/apptainer.sh replaces the command. That is right only if the
 * script runs nothing else that the image could change. This file checks that, and treats whatever
 * it cannot follow as a problem. */

#include "libinfinity/spec/inf-container-script.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-sanitize.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-launcher-options.h"
#include "libinfinity/spec/inf-script-text.h"
#include "libinfinity/spec/inf-shell-lexer.h"
#include "libinfinity/spec/inf-tools.h"

#include <stdlib.h>
#include <string.h>

#define MAX_SCRIPTS 256
/* A script counts once more for each of these, so that the time of a scan is limited. */
#define SCRIPT_UNIT_BYTES 8192
#define MAX_VALUE_BYTES 4096
#define MAX_SHOWN_BYTES 200
#define EXPORTED G_MAXUINT /* the shell level of a function that all shells have */

/* An expansion that is not known stays in its word, with its "$" or backquote. */
#define UNKNOWN "$`"
#define EXPANSION                                                                                  \
  "^~(?=/"                                                                                         \
  ")|\\$(?|(\\w+)|\\{(\\w+)(?::?[-=]((?:[^{}]|\\{\\w+\\})*))?\\})|\\$\\((?:pwd|(?:which|command "  \
  "-v) "                                                                                           \
  "(\\w+))\\)"
#define SUBSTITUTION "(?<!\\\\)(?|\\$\\((?!\\()((?:[^()]++|\\((?1)\\))*+)\\)|`([^`]*)`)"
#define ASSIGNMENT "^\\w+(\\[.*\\])?\\+?="
#define REDIRECTION "^[0-9&]?[<>]"
#define REDIRECTION_ALONE "^[0-9&]?[<>]+$"
#define RESERVED_WORD "^(if|then|elif|else|while|until|do|[!{])$"
#define BIND_VARIABLE "^(APPTAINER|SINGULARITY)_BIND(PATH)?$"
#define OPTION_VARIABLE                                                                            \
  "^(APPTAINER|SINGULARITY)_(APP|APPNAME|CLEANENV|CONTAINALL|ENV_FILE|FAKEROOT|HOME|MOUNT|"        \
  "OVERLAY|OVERLAYIMAGE|PWD|CWD|WRITABLE\\w*)$"
/* The job has no such files of the user. */
#define STARTUP_FILE "/\\.(bashrc|bash_profile|profile|zshrc)$|^/etc/(profile|bashrc$)"

/* A shell that runs a script. The files that it sources share its arguments. */
typedef struct
{
  const char *script;
  char **args; /* nullable, if they are unknown */
} Shell;

typedef struct
{
  const InfJobSpec *spec;
  InfContainerUse *use;
  char **env;
  GHashTable *variables; /* name -> value */
  GHashTable *functions; /* a set; see dup_function_key() */
  char *dir;             /* the working directory, which may be unknown */
  GSList *outer_dirs;    /* those of the shells that wait for this one */
  guint shell_level;     /* as in $SHLVL */
  GHashTable *changers;  /* the set of scripts in which $1 can have several values */
  InfSentFileFunc is_sent;
  gpointer user_data;
  char *unsent_script; /* nullable; the first one that is_sent() has kept from the scan */
  Shell shell;
  guint n_scripts;
  gboolean is_in_launcher;
} Scan;

static void scan_code (Scan *scan, const char *code);
static void scan_argv (Scan *scan, char **argv);
static char *expand (Scan *scan, const char *text);

/* Every job's scripts are scanned, so each @pattern, which is a literal, is compiled only once. */
static GRegex *
get_regex (const char *pattern)
{
  static GMutex mutex;
  static GHashTable *regexes;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&mutex);

  if (!regexes)
    regexes = g_hash_table_new (NULL, NULL);
  if (!g_hash_table_contains (regexes, pattern))
    g_hash_table_insert (regexes, (char *)pattern, g_regex_new (pattern, G_REGEX_RAW, 0, NULL));
  return g_hash_table_lookup (regexes, pattern);
}

static gboolean
matches (const char *pattern, const char *text)
{
  return g_regex_match (get_regex (pattern), text, 0, NULL);
}

static const char *
get_base_name (const char *path)
{
  const char *slash = strrchr (path, '/');

  return slash ? slash + 1 : path;
}

/* Records the first problem, whose message quotes the untrusted @word between two texts. */
static void
refuse (Scan *scan, const char *before, const char *word, const char *after)
{
  if (scan->use->problem)
    return;
  g_autofree char *start = g_strndup (word, MAX_SHOWN_BYTES);
  g_autofree char *shown = inf_sanitize_path (start);
  inf_error_set (&scan->use->problem, INF_ERROR_INVALID, "%s'%s'%s", before, shown, after);
}

static void
refuse_command (Scan *scan, const char *name)
{
  refuse (scan, "the script runs ", name,
          " outside its image, but the job has only the image's "
          "software" INF_HINT "put 'apptainer exec IMAGE' before it, or move it to another job");
}

/* The lexer doesn't say where a function ends or a loop repeats, so this covers the whole script.
 */
static void
forget_arguments (Scan *scan)
{
  scan->shell.args = NULL;
  if (scan->shell.script)
    g_hash_table_add (scan->changers, g_strdup (scan->shell.script));
}

static gboolean
is_known_argument (const Scan *scan, const char *name)
{
  return scan->shell.args && matches ("^[1-9]$", name);
}

static const char *
get_variable (const Scan *scan, const char *name)
{
  if (is_known_argument (scan, name))
    {
      guint index = g_ascii_digit_value (*name) - 1;

      return index < g_strv_length (scan->shell.args) ? scan->shell.args[index] : NULL;
    }
  if (g_str_equal (name, "PWD"))
    return scan->dir;
  if (g_str_equal (name, "SLURM_SUBMIT_DIR"))
    return inf_job_spec_get_working_dir (scan->spec);
  return g_hash_table_lookup (scan->variables, name) ?: g_environ_getenv (scan->spec->env, name)
         ?: g_environ_getenv (scan->env, name);
}

static gboolean
append_expansion (const GMatchInfo *match, GString *result, gpointer user_data)
{
  Scan *scan = user_data;
  g_autofree char *whole = g_match_info_fetch (match, 0);
  g_autofree char *name = g_match_info_fetch (match, 1);
  g_autofree char *fallback = g_match_info_fetch (match, 2);
  g_autofree char *command = g_match_info_fetch (match, 3);
  const char *value;

  if (*whole == '~' || g_strcmp0 (name, "HOME") == 0)
    value = scan->spec->home_dir ?: g_get_home_dir ();
  else if (whole[1] == '(')
    value = command && *command ? command : scan->dir;
  else
    value = get_variable (scan, name);
  /* An unknown argument may be set. */
  if (!value && fallback && *fallback
      && (!g_ascii_isdigit (*name) || is_known_argument (scan, name)))
    {
      inf_set_string (&fallback, expand (scan, fallback));
      value = fallback;
    }
  g_string_append (result, value && result->len < MAX_VALUE_BYTES ? value : whole);
  return FALSE;
}

static char *
expand (Scan *scan, const char *text)
{
  return g_regex_replace_eval (get_regex (EXPANSION), text, -1, 0, 0, append_expansion, scan, NULL)
             ?: g_strdup (text);
}

/* The job can bind nothing, but it has each of its files at the submitter's path. */
static void
check_binds (Scan *scan, const char *list)
{
  g_auto (GStrv) binds = g_strsplit (list, ",", -1);

  for (char **bind = binds; *bind; bind++)
    if (strchr (*bind, ':') && !matches ("^([^:]*?)/?:(\\1/?)?(:r[ow])?$", *bind))
      refuse (scan, "the bind ", *bind,
              " renames a path, which a job cannot do" INF_HINT
              "use the same path inside and outside the image");
}

static void
check_variable (Scan *scan, const char *name, const char *value)
{
  if (matches (BIND_VARIABLE, name))
    check_binds (scan, value);
  else if (matches (OPTION_VARIABLE, name))
    refuse (scan, "a job cannot apply Apptainer's variable ", name, "" INF_HINT "unset it");
}

static void
check_environment (Scan *scan, char **env)
{
  for (; env && *env; env++)
    {
      g_auto (GStrv) pair = g_strsplit (*env, "=", 2);

      if (pair[0] && pair[1])
        check_variable (scan, pair[0], pair[1]);
    }
}

/* The order of the commands is not known, so a variable with two values has an unknown one.
 * @word: NAME=VALUE, or a name that gets an unknown value */
static void
assign (Scan *scan, const char *word)
{
  char *name = g_strndup (word, strcspn (word, "[+="));
  const char *rest = word + strlen (name);
  const char *old = g_hash_table_lookup (scan->variables, name);
  /* The lexer reports an array as an empty value. */
  gboolean is_known = rest[0] == '=' && rest[1] != '\0';

  if (is_known)
    check_variable (scan, name, rest + 1);
  if (is_known && (!old || g_str_equal (old, rest + 1)))
    g_hash_table_insert (scan->variables, name, g_strdup (rest + 1));
  else
    g_hash_table_insert (scan->variables, name, g_strconcat ("$", name, NULL));
}

/* Another shell has only the exported functions, and runs a program in place of the others. */
static char *
dup_function_key (guint shell_level, const char *name)
{
  return g_strdup_printf ("%u %s", shell_level, name);
}

static gboolean
has_function (const Scan *scan, guint shell_level, const char *name)
{
  g_autofree char *key = dup_function_key (shell_level, name);

  return g_hash_table_contains (scan->functions, key);
}

static void
add_function (const char *name, gpointer user_data)
{
  Scan *scan = user_data;

  g_hash_table_add (scan->functions, dup_function_key (scan->shell_level, name));
  forget_arguments (scan);
}

/* A `cd` ends with its shell. */
static void
track_subshell (gboolean is_start, gpointer user_data)
{
  Scan *scan = user_data;

  if (is_start)
    {
      scan->outer_dirs = g_slist_prepend (scan->outer_dirs, g_strdup (scan->dir));
      return;
    }
  inf_set_string (&scan->dir, scan->outer_dirs->data);
  scan->outer_dirs = g_slist_delete_link (scan->outer_dirs, scan->outer_dirs);
}

/* Returns: (transfer full) (nullable): the absolute path that @word names, if that is known */
static char *
locate (const Scan *scan, const char *word)
{
  if (strpbrk (word, UNKNOWN "*?") || !g_utf8_validate (word, -1, NULL))
    return NULL;
  if (!scan->dir && *word != '/')
    return NULL;
  return g_canonicalize_filename (word, scan->dir);
}

static void
use_image (Scan *scan, const char *word)
{
  g_autofree char *path = locate (scan, word);
  const char *other = scan->spec->image ?: scan->use->image;

  if (matches ("^[-a-z]+:", word))
    refuse (scan, "a job cannot download the image ", word,
            "" INF_HINT "save it with 'apptainer pull', and name that file in the script");
  else if (!path && !scan->spec->image)
    refuse (scan, "cannot tell which image ", word,
            " is; a job can have only one" INF_HINT
            "write its path in the script, or name it with --image");
  else if (path && other && !g_str_equal (path, other))
    refuse (scan, "", word,
            " is a second image, but a job can have only one" INF_HINT
            "submit one job for each image");
  else if (path)
    inf_set_string (&scan->use->image, g_steal_pointer (&path));
}

/* Accepts the same options as apptainer.sh. */
static void
scan_container (Scan *scan, char **argv)
{
  char **arg = argv + 1;

  while (*arg && matches ("^(-[qs]|--quiet|--silent)$", *arg))
    arg++;
  if (!*arg || matches ("^(--)?version$", *arg))
    return;
  scan->use->is_used = TRUE;
  if (strchr (argv[0], '/'))
    refuse (scan, "the job has no ", argv[0], "" INF_HINT "call it without its folder");
  if (!matches ("^(exec|run)$", *arg))
    refuse (scan, "a job has only Apptainer's 'exec' and 'run', and not ", *arg,
            "" INF_HINT "remove it from the script, and prepare the image before you submit");
  for (arg++; *arg && **arg == '-'; arg++)
    {
      const char *option = *arg;
      const char *value = strchr (option, '=');

      if (matches ("^(-[ecCu]|--(nv|cleanenv|contain|containall|no-home|userns))$", option))
        continue;
      if (!matches ("^(-B$|--(bind|env|pwd|cwd)(=|$))", option))
        refuse (scan, "a job cannot apply Apptainer's option ", option, "" INF_HINT "remove it");
      if (value)
        value++;
      else if (arg[1])
        {
          arg++;
          value = *arg;
        }
      if (value && matches ("^(-B|--bind)", option))
        check_binds (scan, value);
    }
  if (*arg)
    use_image (scan, *arg);
}

static void
scan_launcher (Scan *scan, char **argv)
{
  gboolean is_in_options = TRUE;

  if (g_str_equal (argv[0], "srun"))
    scan->use->calls_srun = TRUE;
  else
    scan->use->calls_mpirun = TRUE;
  scan->is_in_launcher = TRUE;
  for (guint i = 1; argv[i]; i++)
    {
      /* A ":" starts the options of another program. */
      if (g_str_equal (argv[i], ":"))
        is_in_options = TRUE;
      else if (is_in_options
               && !inf_launcher_options_include (i > 1 ? argv[i - 2] : "", argv[i - 1], argv[i]))
        {
          is_in_options = FALSE;
          scan_argv (scan, argv + i);
        }
    }
  scan->is_in_launcher = FALSE;
}

/* An unknown word, such as "$@" or a pattern, can be any number of arguments. */
static gboolean
are_known (char **args)
{
  for (; *args; args++)
    if (strpbrk (*args, UNKNOWN "*?"))
      return FALSE;
  return TRUE;
}

static void
scan_script (Scan *scan, const char *path, const char *text, char **args)
{
  Shell parent = scan->shell;
  gboolean has_known_args = are_known (args) && !g_hash_table_contains (scan->changers, path);

  scan->shell = (Shell){ path, has_known_args ? args : NULL };
  scan_code (scan, text);
  scan->shell = parent;
}

/* Scans a shell script of the project. Any other file is software of the submitter.
 * @args: (nullable): its arguments, or NULL if it is sourced */
static void
scan_file (Scan *scan, const char *name, char **args)
{
  g_autofree char *path = locate (scan, name);
  g_autofree char *real = path ? realpath (path, NULL) : NULL;
  g_autofree char *project = inf_path_resolve (inf_job_spec_get_project_dir (scan->spec));
  gboolean may_read
      = real && (inf_path_is_within (real, project) || g_str_equal (path, scan->spec->program));

  /* A yes may still add the file, and with it the call that the client has found. */
  if (may_read && scan->is_sent && !scan->is_sent (real, scan->user_data))
    {
      scan->use->is_used |= scan->spec->is_image_from_script;
      if (!scan->unsent_script)
        scan->unsent_script = g_strdup (name);
      return;
    }
  g_autofree char *text
      = may_read && scan->n_scripts <= MAX_SCRIPTS ? inf_script_text_read (real) : NULL;

  if (!text || !inf_script_text_is_shell (text))
    {
      if (may_read)
        scan->n_scripts++;
      refuse_command (scan, name);
    }
  else if (args)
    scan_script (scan, real, text, args);
  else
    scan_code (scan, text);
}

static void
note_startup_file (Scan *scan, const char *name)
{
  char *path = locate (scan, name);

  if (path)
    g_hash_table_add (scan->use->startup_files, path);
}

static void
scan_shell (Scan *scan, char **argv)
{
  gboolean is_sourced = matches ("^(source|\\.)$", argv[0]);
  gboolean is_inline = FALSE;
  char **arg = argv + 1;

  for (; *arg && **arg == '-'; arg++)
    {
      is_inline |= matches ("^-[a-z]*c", *arg);
      if (matches ("^-[a-z]*o$", *arg) && arg[1])
        arg++;
    }
  if (*arg && arg[1] && (is_inline || is_sourced))
    forget_arguments (scan);
  if (!*arg)
    refuse_command (scan, argv[0]);
  else if (is_inline)
    scan_code (scan, *arg);
  else if (matches (STARTUP_FILE, *arg))
    note_startup_file (scan, *arg);
  else
    scan_file (scan, *arg, is_sourced ? NULL : arg + 1);
}

static void
scan_new_shell (Scan *scan, char **argv, gboolean is_shell_named)
{
  gboolean was_in_launcher = scan->is_in_launcher;

  scan->is_in_launcher = FALSE;
  scan->shell_level++;
  track_subshell (TRUE, scan);
  if (is_shell_named)
    scan_shell (scan, argv);
  else
    scan_file (scan, *argv, argv + 1);
  track_subshell (FALSE, scan);
  scan->shell_level--;
  scan->is_in_launcher = was_in_launcher;
}

/* Notices a call of Apptainer through a command that the scan does not know. */
static void
scan_arguments (Scan *scan, char **argv)
{
  for (char **arg = argv + 1; *arg; arg++)
    if (inf_tools_match (INF_TOOL_CONTAINER_COMMANDS, arg[-1]) && matches ("^(exec|run)$", *arg))
      scan->use->is_used = TRUE;
}

/* @words: those after "for". The lexer omits the arithmetic of "for ((…))". Without "in", the first
 *   command of the body needs no semicolon before it */
static void
scan_loop (Scan *scan, char **words)
{
  if (*words && !matches (RESERVED_WORD, *words))
    {
      assign (scan, *words);
      words++;
    }
  if (*words && !g_str_equal (*words, "in"))
    scan_argv (scan, words);
}

static gboolean
changes_arguments (char **argv)
{
  if (!g_str_equal (argv[0], "set"))
    return g_str_equal (argv[0], "shift");
  for (char **arg = argv + 1; *arg; arg++)
    if (!matches ("^[-+]\\w+$", *arg) && !matches ("^[-+]\\w*o$", arg[-1]))
      return TRUE;
  return FALSE;
}

/* Returns: whether @argv is one of the shell's commands that affect the scan */
static gboolean
scan_builtin (Scan *scan, char **argv)
{
  if (matches ("^(cd|pushd|popd)$", argv[0]))
    inf_set_string (&scan->dir, argv[1] && *argv[1] != '-' ? locate (scan, argv[1]) : NULL);
  else if (matches ("^(export|local|declare|readonly)$", argv[0]))
    {
      for (char **arg = argv + 1; *arg; arg++)
        if (matches (ASSIGNMENT, *arg))
          assign (scan, *arg);
        else if (matches ("^-x?f", argv[1]) && has_function (scan, scan->shell_level, *arg))
          g_hash_table_add (scan->functions, dup_function_key (EXPORTED, *arg));
    }
  else if (g_str_equal (argv[0], "read"))
    {
      for (char **arg = argv + 1; *arg; arg++)
        assign (scan, *arg);
    }
  else if (changes_arguments (argv))
    forget_arguments (scan);
  else if (g_str_equal (argv[0], "for"))
    scan_loop (scan, argv + 1);
  else if (g_str_equal (argv[0], "trap") && argv[1] && *argv[1] != '-')
    scan_code (scan, argv[1]);
  else if (g_str_equal (argv[0], "eval"))
    {
      g_autofree char *code = g_strjoinv (" ", argv + 1);

      scan_code (scan, code);
    }
  else
    return FALSE;
  return TRUE;
}

/* Returns: the command's name, after reserved words, assignments, and wrappers with their options,
 *   or %NULL for a function. Only the shell can call one, and its `time` is no program */
static char **
skip_prefixes (Scan *scan, char **argv)
{
  gboolean is_wrapped = FALSE;
  gboolean is_in_shell = !scan->is_in_launcher;

  for (; *argv; argv++)
    if (matches (ASSIGNMENT, *argv))
      assign (scan, *argv);
    else if (is_in_shell
             && (has_function (scan, scan->shell_level, *argv)
                 || has_function (scan, EXPORTED, *argv)))
      return NULL;
    else if (inf_tools_match (INF_TOOL_WRAPPER_COMMANDS, get_base_name (*argv))
             && !(g_str_equal (*argv, "command") && g_strcmp0 (argv[1], "-v") == 0))
      {
        if (!matches ("^(command|exec|time)$", *argv))
          g_hash_table_add (scan->use->programs, g_strdup (get_base_name (*argv)));
        is_wrapped = TRUE;
        is_in_shell &= g_str_equal (*argv, "time");
      }
    else if (!matches (RESERVED_WORD, *argv) && !(is_wrapped && matches ("^[-0-9]", *argv)))
      break;
  return argv;
}

static void
scan_argv (Scan *scan, char **words)
{
  char **argv = skip_prefixes (scan, words);

  if (!argv || !*argv || scan_builtin (scan, argv))
    return;
  const char *name = get_base_name (*argv);
  gboolean is_installed = matches ("^((/usr)?/bin/)?[^/]*$", *argv);
  gboolean is_basic = inf_tools_match (INF_TOOL_BASIC_COMMANDS, name);
  gboolean is_allowed = is_basic || inf_tools_match (INF_TOOL_SHELL_COMMANDS, name);
  if (!is_allowed)
    scan_arguments (scan, argv);
  if (inf_tools_match (INF_TOOL_CONTAINER_COMMANDS, name))
    scan_container (scan, argv);
  else if (matches ("^(srun|mpirun|mpiexec)$", *argv) && !scan->is_in_launcher)
    scan_launcher (scan, argv);
  else if (matches ("^(source|\\.)$", *argv))
    scan_shell (scan, argv);
  else if (!is_installed || matches ("^(sh|bash|dash)$", name))
    scan_new_shell (scan, argv, is_installed);
  else if (is_basic)
    g_hash_table_add (scan->use->programs, g_strdup (name));
  else if (!is_allowed)
    refuse_command (scan, *argv);
}

/* Appends the fields that a shell would make of @word. */
static void
add_fields (Scan *scan, const InfShellWord *word, GStrvBuilder *argv)
{
  g_autofree char *text = expand (scan, word->text);

  if (!matches ("^\\$\\{?\\w+\\}?$", word->source))
    {
      g_strv_builder_add (argv, text);
      return;
    }
  g_auto (GStrv) fields = g_strsplit_set (text, " \t\n", -1);
  for (char **field = fields; *field; field++)
    if (**field)
      g_strv_builder_add (argv, *field);
}

static void
scan_command (const InfShellWord *words, guint n_words, gpointer user_data)
{
  Scan *scan = user_data;
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  for (guint i = 0; i < n_words; i++)
    if (matches (REDIRECTION_ALONE, words[i].source))
      i++;
    else if (!matches (REDIRECTION, words[i].source))
      add_fields (scan, &words[i], builder);
  g_auto (GStrv) argv = g_strv_builder_end (builder);
  /* In "function NAME { COMMAND", the lexer reports the first command with the name. */
  if (g_strv_length (argv) >= 2 && g_str_equal (argv[0], "function"))
    {
      add_function (argv[1], scan);
      scan_argv (scan, argv + 2);
    }
  else
    scan_argv (scan, argv);
}

static void
skip_comment (const char *line, gpointer user_data)
{
}

static void
scan_substitutions (const char *text, gpointer user_data)
{
  g_autoptr (GMatchInfo) match = NULL;

  for (g_regex_match (get_regex (SUBSTITUTION), text, 0, &match); g_match_info_matches (match);
       g_match_info_next (match, NULL))
    {
      g_autofree char *code = g_match_info_fetch (match, 1);

      scan_code (user_data, code);
    }
}

static void
scan_code (Scan *scan, const char *code)
{
  static const InfShellFuncs funcs = { scan_command, skip_comment, add_function,
                                       .skipped = scan_substitutions, .subshell = track_subshell };

  scan->n_scripts += 1 + (guint)(strlen (code) / SCRIPT_UNIT_BYTES);
  if (scan->n_scripts > MAX_SCRIPTS)
    refuse (scan, "", get_base_name (scan->spec->program), " runs too many other scripts");
  else
    inf_shell_lex (code, &funcs, scan);
}

static void
scan_job (Scan *scan)
{
  const InfJobSpec *spec = scan->spec;
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  g_strv_builder_add (builder, spec->program);
  g_strv_builder_addv (builder, (const char **)spec->args);
  g_auto (GStrv) argv = g_strv_builder_end (builder);
  scan->n_scripts = 0;
  scan->dir = inf_job_spec_dup_script_dir (spec) ?: g_strdup (inf_job_spec_get_working_dir (spec));
  scan_argv (scan, argv);
  g_clear_pointer (&scan->dir, g_free);
}

/* A loop or a function can use what a later line defines, which this second pass knows. */
static void
check_job (Scan *scan)
{
  InfContainerUse *use = scan->use;

  g_clear_error (&use->problem);
  g_hash_table_remove_all (use->programs);
  scan_job (scan);
  check_environment (scan, scan->env);
  check_environment (scan, scan->spec->env);
  if (!use->image && !scan->spec->image)
    refuse (scan, "", get_base_name (scan->spec->program), " gives Apptainer no image");
  /* The client has accepted the job with that script. */
  if (use->problem && scan->unsent_script)
    {
      g_clear_error (&use->problem);
      refuse (scan, "the script needs ", scan->unsent_script,
              ", which the job would not get" INF_HINT "send it with --input");
    }
}

/**
 * inf_container_script_scan:
 * @env: (nullable): the variables that the job gets besides those of its `env`
 * @is_sent: (nullable): limits the scripts that are read. It is required if @use goes to hosts,
 *   because its paths can have the words of any of them
 * @use: (out caller-allocates): zeroed. Its other fields matter only if it is used
 *
 * Reads the job's program, and the shell scripts of the project that it runs. Blocks.
 */
void
inf_container_script_scan (const InfJobSpec *spec, char **env, InfSentFileFunc is_sent,
                           gpointer user_data, InfContainerUse *use)
{
  g_autoptr (GHashTable) variables
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  g_autoptr (GHashTable) functions = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GHashTable) changers = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  Scan scan = { spec,
                use,
                env,
                variables,
                functions,
                .changers = changers,
                .is_sent = is_sent,
                .user_data = user_data };

  use->programs = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  use->startup_files = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  scan_job (&scan);
  if (use->is_used)
    check_job (&scan);
  g_free (scan.unsent_script);
}

void
inf_container_use_clear (InfContainerUse *use)
{
  g_clear_pointer (&use->image, g_free);
  g_clear_pointer (&use->programs, g_hash_table_unref);
  g_clear_pointer (&use->startup_files, g_hash_table_unref);
  g_clear_error (&use->problem);
}
