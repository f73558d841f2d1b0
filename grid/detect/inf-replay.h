#pragma once

#include "libinfinity/spec/inf-script-problems.h"

/**
 * InfReplay:
 * @has_conda: whether the job's `conda`, `mamba` and `micromamba` are replays
 * @has_modules: likewise for `module` and `ml`
 * @skips_startup_file: whether a script reads a file such as ~/.bashrc, which has a stand-in
 * @skips_uv_sync: whether the job's `uv sync` does nothing
 * @skips_pixi_install: likewise for `pixi install`
 * @project_files: (element-type filename): the manifests and lock files that uv and pixi read
 * @job_env: (nullable): the variables that the job needs for tools such as uv and Julia
 * @stand_ins: (element-type filename filename): maps a file of conda or the module system to the
 *   target of the link that the job gets instead
 * @paths: (element-type filename): the software that the commands activate
 * @command_dirs: (element-type filename): the entries that they add to `PATH`, the latest first
 * @env: the variables that the commands set, with their last values
 * @problems: the reasons to refuse the job
 *
 * The effects that a job's `conda activate` and `module load` commands have on the submitter. The
 * job repeats them with shell functions, and so needs neither conda nor a module system.
 */
typedef struct
{
  gboolean has_conda;
  gboolean has_modules;
  gboolean skips_startup_file;
  gboolean skips_uv_sync;
  gboolean skips_pixi_install;
  GPtrArray *project_files;
  char **job_env;
  GHashTable *stand_ins;
  GPtrArray *paths;
  GPtrArray *command_dirs;
  char **env;
  InfScriptProblems *problems;

  /*< private >*/
  GPtrArray *records;
} InfReplay;

InfReplay *inf_replay_new (void);
void inf_replay_free (InfReplay *self);

char *inf_replay_dup_script (const char *name);
void inf_replay_add (InfReplay *self, const char *state, const char *command, const char *code);
void inf_replay_append_change (GString *code, const char *name, const char *before,
                               const char *after);
char *inf_replay_generate (const InfReplay *self);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfReplay, inf_replay_free)
