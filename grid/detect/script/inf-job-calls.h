#pragma once

#include "grid/detect/script/inf-shell.h"

typedef enum
{
  INF_CALL_OTHER,
  INF_CALL_WRAPPER, /* or a launcher, or a shell with code; the commands that it runs come next */
  INF_CALL_SCRIPT,  /* it runs or sources a script of the job; those of a shell script come next */
  INF_CALL_UNSENT_SCRIPT, /* likewise, for a file that the job would not get */
  INF_CALL_STARTUP_FILE,  /* it sources one, such as ~/.bashrc */
} InfCallKind;

/**
 * InfJobCall:
 * @command: the whole command
 * @argv: the part that this call is about: all, or what a wrapper runs. It may be empty
 * @assignments: (nullable): the variables that only this call gets
 * @script: (nullable): the absolute path of the script, as the job knows it
 * @text: (nullable): for %INF_CALL_SCRIPT, its content
 * @is_read_by_shell: whether the script is an argument of a shell or of `source`
 * @depth: the number of scripts that enclose it
 */
typedef struct
{
  InfCallKind kind;
  const InfShellCommand *command;
  InfShell *shell;
  char **argv;
  char **assignments;
  const char *script;
  const char *text;
  bool is_read_by_shell;
  guint depth;
} InfJobCall;

/**
 * InfJobCallFuncs:
 * @may_read: whether the job gets the file with this real path. Nothing else is read, because the
 *   words of a script reach the hosts in many ways
 */
typedef struct
{
  bool (*may_read) (const char *real, gpointer user_data);
  void (*call) (const InfJobCall *call, gpointer user_data);
} InfJobCallFuncs;

bool inf_job_calls_walk (const InfJobSpec *spec, const char *script, const InfJobCallFuncs *funcs,
                         gpointer user_data);

const char *inf_job_call_get_name (const InfJobCall *call);
char *inf_job_call_locate (const InfJobCall *call, const char *word);
char **inf_job_call_dup_env (const InfJobCall *call);
