#include "cli/inf-command.h"
#include "cli/inf-completion.h"
#include "cli/inf-help.h"
#include "cli/inf-terminal.h"

static int
run_help (char **arguments, GError **error)
{
  g_autofree char *name = g_strjoinv (" ", arguments);
  const InfCommand *command = inf_command_lookup (name);
  g_autofree char *text = NULL;

  if (!arguments[0])
    text = inf_help_format_overview ();
  else if (g_str_equal (name, "tasks"))
    text = inf_help_format_builtins ();
  else if (command)
    text = inf_help_format_command (command);
  else if (inf_command_is_group (name))
    text = inf_help_format_group (name);
  else if (inf_help_is_builtin (name))
    {
      inf_help_exec_builtin (name, error);
      return INF_EXIT_FAILURE;
    }
  else
    {
      inf_help_set_unknown_command_error (arguments, error);
      return INF_EXIT_USAGE;
    }
  inf_terminal_print (text);
  return INF_EXIT_SUCCESS;
}

static const char bash_script[]
    = "# eval \"$(infinity completion bash)\"\n"
      "_infinity() {\n"
      "  local IFS=$'\\n'\n"
      "  COMPREPLY=($(infinity complete \"${COMP_WORDS[@]:1:COMP_CWORD}\" 2>/dev/null))\n"
      "}\n"
      "complete -o default -F _infinity infinity\n";

static const char zsh_script[]
    = "#compdef infinity\n"
      "# eval \"$(infinity completion zsh)\"\n"
      "_infinity() {\n"
      "  local -a candidates\n"
      "  candidates=(${(f)\"$(infinity complete \"${(@)words[2,CURRENT]}\" 2>/dev/null)\"})\n"
      "  if (( ${#candidates} )); then\n"
      "    compadd -a candidates\n"
      "  else\n"
      "    _files\n"
      "  fi\n"
      "}\n"
      "if [ \"$funcstack[1]\" = _infinity ]; then _infinity \"$@\"; else compdef _infinity "
      "infinity; "
      "fi\n";

static const char fish_script[] = "# infinity completion fish | source\n"
                                  "function __infinity_complete\n"
                                  "  set -l words (commandline -opc) (commandline -ct)\n"
                                  "  infinity complete $words[2..-1] 2>/dev/null\n"
                                  "end\n"
                                  "complete -c infinity -a '(__infinity_complete)'\n";

static int
run_completion (char **arguments, GError **error)
{
  if (g_str_equal (arguments[0], "bash"))
    inf_terminal_print (bash_script);
  else if (g_str_equal (arguments[0], "zsh"))
    inf_terminal_print (zsh_script);
  else if (g_str_equal (arguments[0], "fish"))
    inf_terminal_print (fish_script);
  else
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                   "unsupported shell '%s'; use bash, zsh or fish", arguments[0]);
      return INF_EXIT_USAGE;
    }
  return INF_EXIT_SUCCESS;
}

static int
complete_main (int argc, char **argv)
{
  g_auto (GStrv) candidates = inf_completion_find (argv + 1);

  for (guint i = 0; candidates[i]; i++)
    {
      inf_terminal_print (candidates[i]);
      inf_terminal_print ("\n");
    }
  return INF_EXIT_SUCCESS;
}

const InfCommand inf_commands_help[] = {
  { .name = "help",
    .arguments = "[COMMAND [SUBCOMMAND] | tasks | TASK]",
    .summary = "Show the help for a command or a built-in task",
    .examples = "infinity help run\n"
                "infinity help grid join\n"
                "infinity help tasks\n"
                "infinity help taskadd",
    .max_arguments = 2,
    .words = INF_WORDS_COMMANDS,
    .run = run_help },
  { .name = "completion",
    .arguments = "SHELL",
    .summary = "Print the completion script for bash, zsh or fish",
    .examples = "infinity completion bash > ~/.infinity-completion.bash\n"
                "infinity completion fish | source",
    .min_arguments = 1,
    .max_arguments = 1,
    .words = INF_WORDS_SHELLS,
    .run = run_completion },
  { .name = "complete",
    .arguments = "WORD…",
    .summary = "Print completions for the last word (used by the completion scripts)",
    .examples = "infinity complete grid jo",
    .max_arguments = INF_ANY_NUMBER,
    .is_hidden = TRUE,
    .main = complete_main },
  { NULL },
};
