/* An abstract interpreter for shell scripts. It tests no condition, but takes every branch, and
 * then gives each variable the values of all ways (Cousot and Cousot, 1977). A loop's body runs
 * twice, and a variable that still gains values then becomes unknown. A function runs where it is
 * called, or else at the end of its shell.
 *
 * Branches run one after the other, so a search path gains the folders of all of them. */

#include "grid/detect/script/inf-shell.h"

#include "grid/detect/script/inf-pattern.h"
#include "grid/detect/script/inf-shell-builtins.h"
#include "grid/detect/script/inf-shell-expansion.h"
#include "grid/detect/script/inf-shell-tree.h"
#include "libinfinity/spec/inf-array-range.h"
#include "libinfinity/spec/inf-environment.h"

#include <string.h>

#define MAX_DEPTH 128
/* Beyond this many forms of one statement, its variables with several values are unknown. */
#define MAX_FORMS 64
/* The work in the expander's unit: all that is allowed, with more for each byte of the first
 * script; that of one statement; and that of copying one variable. */
#define MAX_WORK_BYTES (24 << 20)
#define WORK_FACTOR 256
#define STATEMENT_BYTES 512
#define VARIABLE_BYTES 6
/* Parsing is slower than expanding. */
#define PARSING_FACTOR 8
#define POSITION_FACTOR G_GUINT64_CONSTANT (1099511628211)
#define UNKNOWN_ARGS "${" INF_SHELL_ARGS "}"
#define REDIRECTION "^[0-9&]?(<>|[<>]&|>[>|]?|<)"
/* Outside quotes, and not after a backslash. */
#define HAS_UNQUOTED(set)                                                                          \
  "^(?:[^\\\\'\"" set "]|\\\\.|'[^']*+'|\"(?:[^\\\\\"]|\\\\.)*+\")*+[" set "]"
#define HAS_LATER_VARIABLE "[^\"'=:](?<!\\\\)[$`]|/\"?[$`]"

typedef struct
{
  InfShellNode *body;
  char *name;
  char *file;
  bool is_exported;
  bool is_running;
  bool was_called;
} Function;

typedef struct
{
  char *code;
  char *file; /* that has set it, or NULL */
} Trap;

/* One shell process. */
typedef struct
{
  GPtrArray *definitions; /* all its Function items */
  GHashTable *functions;  /* name -> the latest of those */
  GPtrArray *traps;
} Process;

/* The output of a command substitution. */
typedef struct
{
  GString *text;
  guint n_branches; /* at its start */
  bool is_known;
  bool was_printed; /* by the filter, for the current command */
  bool keeps_variables;
} Output;

struct _InfShell
{
  const InfShellFilter *filter;
  gpointer user_data;
  InfShellExpander expander;
  Process *process;
  Output *output;         /* NULL outside of substitutions */
  GPtrArray *locals;      /* the names that the running function has made local, or NULL */
  GHashTable *seen;       /* the commands that the outermost loop or statement has reported */
  GHashTable *seen_often; /* those of the statements with too many forms */
  const char *file;
  guint64 position; /* a hash of the way to the current statement */
  guint depth;
  guint n_branches; /* that enclose the current statement */
  guint n_loops;
  bool may_have_left; /* the current function or script, with `return` or `exit` */
  bool has_skipped_code;
  bool has_first_script;
  bool may_hold_matches; /* variables, which then have the pattern in place of the files */
  bool is_incomplete;
};

static void run_node (InfShell *self, InfShellNode *node);

static void
function_free (gpointer data)
{
  Function *function = data;

  inf_shell_node_unref (function->body);
  g_free (function->name);
  g_free (function->file);
  g_free (function);
}

static void
trap_free (gpointer data)
{
  Trap *trap = data;

  g_free (trap->code);
  g_free (trap->file);
  g_free (trap);
}

static Function *
define (Process *process, InfShellNode *body, const char *file)
{
  Function *function = g_new0 (Function, 1);

  *function = (Function){ inf_shell_node_ref (body), g_strdup (body->name), g_strdup (file) };
  g_ptr_array_add (process->definitions, function);
  g_hash_table_replace (process->functions, function->name, function);
  return function;
}

static void
command_free (gpointer data)
{
  InfShellCommand *command = data;

  g_strfreev (command->words);
  g_strfreev (command->files);
  g_strfreev (command->computed);
  g_strfreev (command->patterns);
  g_free ((char *)command->dir);
  g_free (command);
}

static bool
is_exhausted (const InfShell *self)
{
  return self->expander.n_bytes > self->expander.max_bytes;
}

/* Returns: whether the evaluation has left out commands at its limits */
bool
inf_shell_is_incomplete (const InfShell *self)
{
  return self->is_incomplete || is_exhausted (self);
}

/* A loop or another script gets only half of the remaining work, so that the commands after it are
 * still read. Returns: the value for end_part() */
static gsize
begin_part (InfShell *self)
{
  InfShellExpander *expander = &self->expander;
  gsize max_bytes = expander->max_bytes;

  if (!is_exhausted (self))
    expander->max_bytes -= (max_bytes - expander->n_bytes) / 2;
  return max_bytes;
}

static void
end_part (InfShell *self, gsize max_bytes)
{
  self->is_incomplete |= is_exhausted (self);
  self->has_skipped_code |= is_exhausted (self);
  self->expander.max_bytes = max_bytes;
}

/* Returns: (transfer none): the variables, which a filter may change */
InfShellVariables *
inf_shell_get_variables (InfShell *self)
{
  return self->expander.variables;
}

static InfShellVariables *
save_variables (InfShell *self)
{
  self->expander.n_bytes += VARIABLE_BYTES * g_hash_table_size (self->expander.variables);
  return inf_shell_variables_copy (self->expander.variables);
}

/* @variables: (transfer full) */
static void
replace_variables (InfShell *self, InfShellVariables *variables)
{
  g_hash_table_unref (self->expander.variables);
  self->expander.variables = variables;
}

/* @args: (nullable): %NULL if they are unknown */
static void
set_args (InfShell *self, char **args)
{
  g_autofree char *joined = args ? g_strjoinv (INF_SHELL_SEPARATOR, args) : NULL;

  inf_shell_variables_set (self->expander.variables, INF_SHELL_ARGS, joined ?: UNKNOWN_ARGS);
}

/* Returns: (transfer full): the likely value of "$@" */
char **
inf_shell_dup_args (InfShell *self)
{
  return g_strsplit (inf_shell_variables_get_likely (self->expander.variables, INF_SHELL_ARGS),
                     INF_SHELL_SEPARATOR, -1);
}

static void
run_children (InfShell *self, const InfShellNode *node)
{
  for (guint i = 0; i < node->children->len; i++)
    run_node (self, node->children->pdata[i]);
}

static void
run_code (InfShell *self, const char *code)
{
  self->expander.n_bytes += PARSING_FACTOR * strlen (code);
  if (is_exhausted (self))
    return;
  g_autoptr (InfShellNode) tree = inf_shell_tree_parse (code);
  run_node (self, tree);
}

/* Either @node or @code runs, and changes nothing. */
static void
run_subshell (InfShell *self, const InfShellNode *node, const char *code)
{
  InfShellVariables *saved = save_variables (self);
  bool may_have_left = self->may_have_left;

  if (node)
    run_children (self, node);
  else
    run_code (self, code);
  self->may_have_left = may_have_left;
  if (self->output && self->output->keeps_variables)
    g_hash_table_unref (saved);
  else
    replace_variables (self, saved);
}

static char *
substitute (const char *code, gpointer user_data)
{
  InfShell *self = user_data;
  g_autoptr (GString) text = g_string_new (NULL);
  Output output = { text, self->n_branches, .is_known = true };
  Output *outer = self->output;

  /* `eval` may get this in place of the real code. */
  if (g_str_equal (code, "..."))
    return NULL;
  self->output = &output;
  run_subshell (self, NULL, code);
  self->output = outer;
  return output.is_known ? g_strchomp (g_strdup (text->str)) : NULL;
}

/* Tells the shell that the script will evaluate the output of the command that is being reported,
 * so that the filter's changes to the variables outlast a substitution. */
void
inf_shell_keep_variables (InfShell *self)
{
  if (self->output)
    self->output->keeps_variables = true;
}

/* Tells the shell what the command that is being reported prints. */
void
inf_shell_print (InfShell *self, const char *text)
{
  if (!self->output)
    return;
  g_string_append_printf (self->output->text, "%s\n", text);
  self->output->is_known &= self->n_branches == self->output->n_branches;
  self->output->was_printed = true;
}

/* Adds @field, which the word @source has become, if a shell would replace it with files. Of an
 * assignment, it does so only with the elements of an array. */
static void
add_patterns (InfShell *self, const char *source, const char *field, GPtrArray *patterns)
{
  if (!strpbrk (field, "*?[") || !inf_pattern_matches ("[*?]|\\[.+\\]", field))
    return;
  bool is_from_variable = !strpbrk (source, "*?[");
  if (is_from_variable && self->may_hold_matches)
    return;
  if (!inf_pattern_matches (is_from_variable ? HAS_UNQUOTED ("$") : HAS_UNQUOTED ("*?["), source))
    return;
  bool is_assignment = inf_environment_is_variable (field);
  if (is_assignment && !strstr (source, INF_SHELL_SEPARATOR))
    return;
  g_auto (GStrv) values
      = g_strsplit (is_assignment ? strchr (field, '=') + 1 : field, INF_SHELL_SEPARATOR, -1);
  for (char **value = values; *value; value++)
    if (strpbrk (*value, "*?[") && inf_shell_word_is_known (*value))
      {
        g_ptr_array_add (patterns, g_strdup (*value));
        self->may_hold_matches |= !is_from_variable;
      }
}

static void
add_fields (InfShell *self, const char *source, GPtrArray *fields, GPtrArray *computed,
            GPtrArray *patterns)
{
  guint first = fields->len;

  inf_shell_expand_word (&self->expander, source, fields);
  for (guint i = first; i < fields->len; i++)
    {
      if (self->filter->refine && !inf_shell_word_is_known (fields->pdata[i]))
        {
          GString *word = g_string_new (fields->pdata[i]);

          self->filter->refine (word, self->user_data);
          inf_set_string ((char **)&fields->pdata[i], g_string_free (word, FALSE));
        }
      if (!inf_shell_word_is_known (source) && inf_pattern_matches (HAS_LATER_VARIABLE, source))
        g_ptr_array_add (computed, g_strdup (fields->pdata[i]));
      add_patterns (self, source, fields->pdata[i], patterns);
    }
}

static char **
end_list (GPtrArray *list)
{
  g_ptr_array_add (list, NULL);
  return (char **)g_ptr_array_free (list, FALSE);
}

static void
expand_words (InfShell *self, const InfShellNode *node, InfShellCommand *command)
{
  GPtrArray *words = g_ptr_array_new ();
  GPtrArray *files = g_ptr_array_new ();
  GPtrArray *computed = g_ptr_array_new ();
  GPtrArray *patterns = g_ptr_array_new ();

  for (guint i = 0; i < node->words->len; i++)
    {
      const char *source = node->words->pdata[i];
      g_autoptr (GMatchInfo) match = NULL;
      guint n_files = files->len;
      int length;

      if (node->kind == INF_NODE_QUOTED_DOCUMENT)
        g_ptr_array_add (words, g_strdup (source));
      else if (node->kind == INF_NODE_DOCUMENT)
        g_ptr_array_add (words, inf_shell_expand_document (&self->expander, source));
      else if (!strpbrk (source, "<>")
               || !g_regex_match (inf_pattern_get (REDIRECTION), source, 0, &match))
        add_fields (self, source, words, computed, patterns);
      else
        {
          g_match_info_fetch_pos (match, 0, NULL, &length);
          bool is_separate = !source[length] && i + 1 < node->words->len;
          i += is_separate ? 1 : 0;
          add_fields (self, is_separate ? node->words->pdata[i] : source + length, files, computed,
                      patterns);
          if (*source == '<' && files->len > n_files)
            command->input = files->pdata[n_files];
        }
    }
  command->words = end_list (words);
  command->files = end_list (files);
  command->computed = end_list (computed);
  command->patterns = end_list (patterns);
}

/* Returns: (transfer full): the command for the current combination of values */
static InfShellCommand *
expand_command (InfShell *self, const InfShellNode *node)
{
  InfShellCommand *command = g_new0 (InfShellCommand, 1);
  InfShellExpander *expander = &self->expander;

  expander->n_bytes += STATEMENT_BYTES;
  expand_words (self, node, command);
  bool is_in_doubt = self->has_skipped_code || self->n_branches > 0;
  command->is_exact = !expander->has_choice && !(expander->has_read_variable && is_in_doubt);
  command->dir = g_strdup (inf_shell_expander_get (expander, INF_SHELL_DIR));
  command->is_alternative = expander->has_alternative;
  command->is_conditional = self->n_branches > 0 || self->may_have_left || command->is_alternative;
  command->file = self->file;
  command->argv = command->words;
  while (*command->argv && inf_environment_is_variable (*command->argv))
    command->argv++;
  command->has_literal_name
      = *command->argv
        && g_ptr_array_find_with_equal_func (node->words, *command->argv, g_str_equal, NULL);
  if (node->kind != INF_NODE_COMMAND)
    command->kind = INF_SHELL_WORDS;
  else if (*command->argv && inf_shell_has_function (self, *command->argv))
    command->kind = INF_SHELL_FUNCTION;
  else if (inf_shell_builtin_is_known (command->argv))
    command->kind = INF_SHELL_BUILTIN;
  return command;
}

/* Returns: whether the statement has not had these words since the set was emptied */
static bool
add_seen (InfShell *self, const InfShellCommand *command, const char *dir)
{
  g_autofree char *words = g_strjoinv (INF_SHELL_SEPARATOR, command->words);
  g_autofree char *files = g_strjoinv (INF_SHELL_SEPARATOR, command->files);

  return g_hash_table_add (self->seen, g_strdup_printf ("%" G_GUINT64_FORMAT "\n%s\n%s\n%s",
                                                        self->position, dir, words, files));
}

static void
report (InfShell *self, InfShellCommand *command)
{
  Output *output = self->output;

  if (output)
    output->was_printed = false;
  command->is_repeated = !add_seen (self, command, "");
  /* The filter may know the output, or source a script that changes variables. */
  bool has_effect = output || inf_pattern_matches ("^(source|\\.)$", command->argv[0] ?: "");
  if (add_seen (self, command, command->dir) || has_effect)
    {
      self->expander.n_bytes += VARIABLE_BYTES * g_hash_table_size (self->expander.variables);
      self->filter->command (self, command, self->user_data);
    }
  if (!output || output->was_printed || command->kind != INF_SHELL_PROGRAM)
    return;

  const char *user = inf_shell_variables_get_likely (self->expander.fallbacks, "USER");
  g_autofree char *text = inf_shell_predict_output (command->argv, command->dir, user);
  if (text)
    inf_shell_print (self, text);
  else
    output->is_known = false;
}

/* @command: (nullable): %NULL for a call whose arguments are not known */
static void
call (InfShell *self, Function *function, const InfShellCommand *command)
{
  g_autoptr (InfShellVariables) saved = save_variables (self);
  g_autoptr (GPtrArray) locals = g_ptr_array_new_with_free_func (g_free);
  const InfShell caller = *self;

  if (function->is_running)
    return;
  function->is_running = true;
  function->was_called = true;
  self->locals = locals;
  self->file = function->file;
  g_ptr_array_add (locals, g_strdup (INF_SHELL_ARGS));
  set_args (self, command ? command->argv + 1 : NULL);
  for (char **word = command ? command->words : NULL; command && word < command->argv; word++)
    g_ptr_array_add (locals, inf_shell_builtin_assign (self->expander.variables, *word));

  run_children (self, function->body);

  for (guint i = 0; i < locals->len; i++)
    inf_shell_variables_restore (self->expander.variables, saved, locals->pdata[i]);
  self->locals = caller.locals;
  self->file = caller.file;
  self->may_have_left = caller.may_have_left;
  function->is_running = false;
}

static void
export_functions (InfShell *self, char **names)
{
  for (; *names; names++)
    {
      Function *function = g_hash_table_lookup (self->process->functions, *names);

      if (function)
        function->is_exported = true;
    }
}

static void
run_builtin (InfShell *self, const InfShellCommand *command)
{
  char **argv = command->argv;
  const char *name = *argv ?: "";

  if (g_str_equal (name, "eval"))
    {
      g_autofree char *code = g_strjoinv (" ", argv + 1);

      self->has_skipped_code |= *code == '$';
      run_code (self, code);
    }
  else if (g_str_equal (name, "trap") && argv[1] && *argv[1] != '-')
    g_ptr_array_add (
        self->process->traps,
        g_memdup2 (&(Trap){ g_strdup (argv[1]), g_strdup (self->file) }, sizeof (Trap)));
  /* Scripts test their input and exit, but then the job has no use for the rest either. */
  else if (g_str_equal (name, "return") || g_str_equal (name, "exit"))
    self->may_have_left |= *name == 'r' || self->n_branches == 0;
  else if (*argv && argv[1] && inf_pattern_matches ("^-x?fx?$", argv[1]))
    export_functions (self, argv + 2);
  else
    inf_shell_builtin_run (&self->expander, command, self->locals);
}

static void
run_command (InfShell *self, InfShellCommand *command)
{
  guint n_branches = self->n_branches;

  self->n_branches += command->is_alternative ? 1 : 0;
  report (self, command);
  if (command->kind == INF_SHELL_FUNCTION)
    call (self, g_hash_table_lookup (self->process->functions, *command->argv), command);
  else if (command->kind == INF_SHELL_BUILTIN)
    run_builtin (self, command);
  self->n_branches = n_branches;
}

/* Returns: (transfer full) (element-type InfShellCommand): each form of the statement @node */
static GPtrArray *
expand_statement (InfShell *self, InfShellNode *node)
{
  GPtrArray *commands = g_ptr_array_new_with_free_func (command_free);

  if (self->output)
    {
      g_ptr_array_add (commands, expand_command (self, node));
      return commands;
    }
  if (self->n_loops == 0)
    g_hash_table_remove_all (self->seen);
  inf_shell_expander_begin (&self->expander, node->n_forms < MAX_FORMS);
  do
    g_ptr_array_add (commands, expand_command (self, node));
  while (!is_exhausted (self) && inf_shell_expander_next (&self->expander));
  node->n_forms += commands->len;
  return commands;
}

/* A statement in a function that is called often would be reported again and again. Assignments and
 * substitutions must still have their effect. */
static bool
is_known_form (InfShell *self, const InfShellNode *node, const InfShellCommand *command)
{
  if (self->output || command->kind == INF_SHELL_BUILTIN)
    return false;
  g_autofree char *words = g_strjoinv (INF_SHELL_SEPARATOR, command->words);
  g_autofree char *files = g_strjoinv (INF_SHELL_SEPARATOR, command->files);
  return !g_hash_table_add (self->seen_often,
                            g_strdup_printf ("%s\n%u\n%s\n%s\n%s", self->file ?: "", node->number,
                                             command->dir, words, files));
}

static void
run_statement (InfShell *self, InfShellNode *node)
{
  g_autoptr (GPtrArray) commands = expand_statement (self, node);
  const InfShellCommand *first = commands->pdata[0];
  /* An assignment or a `cd` has one of its forms. Other commands build on each other. */
  g_autoptr (InfShellVariables) before
      = commands->len > 1 && first->kind == INF_SHELL_BUILTIN ? save_variables (self) : NULL;

  self->n_loops++;
  for (guint i = 0; i < commands->len && !is_exhausted (self); i++)
    {
      if (node->n_forms > MAX_FORMS && is_known_form (self, node, commands->pdata[i]))
        continue;
      InfShellVariables *earlier = before && i > 0 ? save_variables (self) : NULL;
      if (earlier)
        replace_variables (self, inf_shell_variables_copy (before));
      run_command (self, commands->pdata[i]);
      if (!earlier)
        continue;
      inf_shell_variables_merge (earlier, self->expander.variables);
      replace_variables (self, earlier);
    }
  self->n_loops--;
  if (before && !((InfShellCommand *)commands->pdata[commands->len - 1])->is_alternative)
    inf_shell_variables_mark_all_used (self->expander.variables, before);
}

/* Returns: (transfer full): the values of the variable of a `for` */
static GPtrArray *
list_loop_values (InfShell *self, InfShellNode *node)
{
  g_autoptr (GPtrArray) lists = expand_statement (self, node);
  GPtrArray *values = g_ptr_array_new_with_free_func (g_free);

  for (guint i = 0; i < lists->len; i++)
    {
      InfShellCommand *list = lists->pdata[i];

      report (self, list);
      for (char **word = list->words; *word; word++)
        g_ptr_array_add (values, g_strdup (*word));
    }
  return values;
}

static void
run_loop (InfShell *self, InfShellNode *node)
{
  g_autoptr (GPtrArray) values = node->name ? list_loop_values (self, node) : NULL;

  if (self->output)
    self->output->is_known = false;
  else if (self->n_loops == 0)
    g_hash_table_remove_all (self->seen);
  gsize max_bytes = self->n_loops == 0 ? begin_part (self) : self->expander.max_bytes;
  self->n_loops++;
  for (guint round = 0; round < 2; round++)
    {
      if (values)
        inf_shell_variables_set_each (self->expander.variables, node->name, values);
      g_autoptr (InfShellVariables) before = save_variables (self);
      run_children (self, node);
      inf_shell_variables_merge (self->expander.variables, before);
      if (round > 0)
        inf_shell_variables_widen (self->expander.variables, before);
    }
  self->n_loops--;
  end_part (self, max_bytes);
}

static void
run_kind (InfShell *self, InfShellNode *node)
{
  if (node->kind == INF_NODE_GROUP || node->kind == INF_NODE_CHOICE)
    run_children (self, node);
  else if (node->kind == INF_NODE_SUBSHELL)
    run_subshell (self, node, NULL);
  else if (node->kind == INF_NODE_LOOP)
    run_loop (self, node);
  else if (node->kind == INF_NODE_FUNCTION)
    define (self->process, node, self->file);
  else
    run_statement (self, node);
}

static void
run_node (InfShell *self, InfShellNode *node)
{
  guint64 outer_position = self->position;

  self->is_incomplete |= self->depth >= MAX_DEPTH;
  if (is_exhausted (self) || self->depth >= MAX_DEPTH)
    return;
  g_autoptr (InfShellVariables) before = node->is_optional ? save_variables (self) : NULL;
  self->depth++;
  self->position = outer_position * POSITION_FACTOR + node->number + 1;
  self->n_branches += before ? 1 : 0;
  run_kind (self, node);
  self->n_branches -= before ? 1 : 0;
  self->position = outer_position;
  self->depth--;
  if (before)
    inf_shell_variables_merge (self->expander.variables, before);
}

/* Other code may call a function in ways that no script shows. */
static void
run_traps_and_other_functions (InfShell *self)
{
  const Process *process = self->process;

  self->n_branches++;
  for (guint i = 0; i < process->traps->len; i++)
    {
      const Trap *trap = process->traps->pdata[i];
      const char *file = self->file;

      self->file = trap->file;
      run_subshell (self, NULL, trap->code);
      self->file = file;
    }
  for (guint i = 0; i < process->definitions->len && !is_exhausted (self); i++)
    {
      Function *function = process->definitions->pdata[i];

      if (function->was_called)
        continue;
      InfShellVariables *saved = save_variables (self);
      call (self, function, NULL);
      replace_variables (self, saved);
    }
  self->n_branches--;
}

static void
inherit_functions (InfShell *self, Process *child)
{
  GHashTableIter iter;
  gpointer value;

  g_hash_table_iter_init (&iter, self->process->functions);
  while (g_hash_table_iter_next (&iter, NULL, &value))
    {
      const Function *function = value;

      self->expander.n_bytes += VARIABLE_BYTES;
      if (!function->is_exported)
        continue;
      Function *copy = define (child, function->body, function->file);
      copy->is_exported = true;
      copy->was_called = true;
    }
}

/**
 * inf_shell_run:
 * @path: (nullable): the script's file, or %NULL for `sh -c`
 * @code: untrusted
 * @args: (nullable): its arguments, or %NULL if they are not known
 * @assignments: (nullable): further variables
 *
 * Evaluates @code in a new shell. It gets all variables, also those that were not exported.
 */
void
inf_shell_run (InfShell *self, const char *path, const char *code, char **args, char **assignments)
{
  g_autoptr (GPtrArray) definitions = g_ptr_array_new_with_free_func (function_free);
  g_autoptr (GHashTable) functions = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (GPtrArray) traps = g_ptr_array_new_with_free_func (trap_free);
  Process process = { definitions, functions, traps };
  InfShellVariables *saved = save_variables (self);
  const InfShell parent = *self;

  if (parent.process)
    inherit_functions (self, &process);
  self->process = &process;
  self->locals = NULL;
  for (; assignments && *assignments; assignments++)
    g_free (inf_shell_builtin_assign (self->expander.variables, *assignments));
  inf_shell_variables_set (self->expander.variables, INF_SHELL_SCRIPT, path ?: "sh");
  set_args (self, args);

  inf_shell_source (self, path ?: self->file, code, NULL);
  self->file = path ?: self->file;
  run_traps_and_other_functions (self);

  replace_variables (self, saved);
  self->file = parent.file;
  self->process = parent.process;
  self->locals = parent.locals;
}

/* Evaluates the script @code in the current shell.
 * @args: (nullable): without any, it shares those of its caller */
void
inf_shell_source (InfShell *self, const char *path, const char *code, char **args)
{
  g_autoptr (InfShellVariables) saved = save_variables (self);
  const InfShell caller = *self;

  self->file = path;
  inf_shell_variables_set (self->expander.variables, "BASH_SOURCE", path);
  if (args && *args)
    set_args (self, args);
  if (path && !self->has_first_script)
    {
      self->has_first_script = true;
      self->expander.max_bytes += WORK_FACTOR * strlen (code);
    }
  gsize max_bytes = caller.has_first_script ? begin_part (self) : self->expander.max_bytes;
  run_code (self, code);
  end_part (self, max_bytes);
  if (args && *args)
    inf_shell_variables_restore (self->expander.variables, saved, INF_SHELL_ARGS);
  inf_shell_variables_restore (self->expander.variables, saved, "BASH_SOURCE");
  self->file = caller.file;
  self->may_have_left = caller.may_have_left;
}

/* Tells the shell that it runs code which the filter cannot read. */
void
inf_shell_skip_code (InfShell *self)
{
  self->has_skipped_code = true;
}

bool
inf_shell_has_skipped_code (const InfShell *self)
{
  return self->has_skipped_code;
}

bool
inf_shell_has_function (const InfShell *self, const char *name)
{
  return g_hash_table_contains (self->process->functions, name);
}

static void
add_task_numbers (InfShellVariables *variables, const InfJobSpec *spec)
{
  g_auto (InfArrayRange) range = { 0 };
  g_autoptr (GPtrArray) numbers = g_ptr_array_new_with_free_func (g_free);

  if (!spec->array || !inf_array_range_parse (&range, spec->array, NULL)
      || range.indices->len > INF_SHELL_MAX_VALUES)
    return;
  for (guint i = 0; i < range.indices->len; i++)
    g_ptr_array_add (numbers, g_strdup_printf ("%u", g_array_index (range.indices, guint32, i)));
  inf_shell_variables_set_each (variables, "SLURM_ARRAY_TASK_ID", numbers);
}

/**
 * inf_shell_new:
 * @spec: gives the variables that Infinity sets
 * @env: (nullable): the other variables. A later entry overrides an earlier one
 * @dir: the absolute working directory
 */
InfShell *
inf_shell_new (const InfJobSpec *spec, char **env, const char *dir, const InfShellFilter *filter,
               gpointer user_data)
{
  InfShell *self = g_new0 (InfShell, 1);
  InfShellVariables *fallbacks = inf_shell_variables_new ();
  const char *user = g_environ_getenv (env, "USER") ?: "job";

  self->filter = filter;
  self->user_data = user_data;
  self->seen = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->expander = (InfShellExpander){ inf_shell_variables_new (), fallbacks, substitute, self };
  self->expander.max_bytes = MAX_WORK_BYTES;
  self->seen_often = g_hash_table_new_similar (self->seen);
  inf_shell_variables_set_env (self->expander.variables, env);
  inf_shell_variables_set (self->expander.variables, INF_SHELL_DIR, dir);
  inf_shell_variables_set (fallbacks, "HOME", spec->home_dir ?: g_get_home_dir ());
  inf_shell_variables_set (fallbacks, "USER", user);
  inf_shell_variables_set (fallbacks, "LOGNAME", user);
  inf_shell_variables_set (fallbacks, "SLURM_SUBMIT_DIR", inf_job_spec_get_working_dir (spec));
  add_task_numbers (fallbacks, spec);
  return self;
}

void
inf_shell_free (InfShell *self)
{
  inf_shell_expander_clear (&self->expander);
  g_hash_table_unref (self->expander.variables);
  g_hash_table_unref (self->expander.fallbacks);
  g_hash_table_unref (self->seen);
  g_hash_table_unref (self->seen_often);
  g_free (self);
}
