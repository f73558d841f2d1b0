#pragma once

#include "common/inf-task.h"

/**
 * InfJobOptions:
 * @ranks: (nullable): `--ranks`, as written
 * @nodes: (nullable): `--nodes`, as written
 * @slots: (nullable): `--slots`, as written
 * @retries: `--retries`, -1 when not given
 * @inputs: (nullable) (array zero-terminated=1): `--input`, as written
 * @outputs: (nullable) (array zero-terminated=1): `--output`, patterns
 * @checkpoint_files: (nullable) (array zero-terminated=1): `--checkpoint-files`, patterns
 * @puts: (nullable) (array zero-terminated=1): `--put`, `KEY=OUTPUT`
 * @hosts: (nullable) (array zero-terminated=1): `--host`, comma-separated lists
 * @hostfile: (nullable): `--hostfile`
 * @excluded: (nullable) (array zero-terminated=1): `--exclude`, like @hosts
 * @to: (nullable): `--to`, as written
 * @is_replacing: `--force`
 * @name: (nullable): `--name`
 * @time_limit: (nullable): `--time-limit`, as written
 * @slurm_time: (nullable): `--time`, as written
 * @slurm_memory: (nullable): `--mem`, as written
 * @mca: (nullable) (array zero-terminated=1): `--mca`, NAME=VALUE
 * @memory: (nullable): `--memory`, as written
 * @max_price: (nullable): `--max-price`, as written
 * @env: (nullable) (array zero-terminated=1): `--env`, as written
 * @cpus_per_rank: (nullable): `--cpus-per-rank`, as written
 * @with: (nullable) (array zero-terminated=1): `--with`, as written
 * @image: (nullable): `--image`, as written
 * @no_software: `--no-software`
 * @separate_folders: `--separate-folders`
 * @internet: `--internet`
 * @allowed_domains: (nullable): `--allow-domains`, as written
 * @is_waiting: whether the job waits until enough hosts are available
 * @is_literal: whether `--` came before the program, so that a ":" is an argument like any other
 *
 * The parsed options of `run` and `submit`.
 */
typedef struct
{
  char *ranks;
  char *nodes;
  char *slots;
  int retries;
  char **inputs;
  char **outputs;
  char **checkpoint_files;
  char **puts;
  char **hosts;
  char *hostfile;
  char **excluded;
  char *to;
  gboolean is_replacing;
  char *name;
  char *time_limit;
  char *slurm_time;
  char *slurm_memory;
  char **mca;
  char *memory;
  char *max_price;
  char **env;
  char *cpus_per_rank;
  char **with;
  char *image;
  gboolean no_software;
  gboolean separate_folders;
  gboolean internet;
  char *allowed_domains;
  gboolean is_waiting;
  gboolean is_literal;
} InfJobOptions;

gboolean inf_job_request_is_help (const InfTask *task, char **arguments);
GVariant *inf_job_request_build (const InfJobOptions *options, const InfTask *task,
                                 char **arguments, GError **error);
GVariant *inf_job_request_override (const InfJobOptions *options, GVariant *file_spec,
                                    gboolean is_task, GError **error);
char *inf_job_request_split_input (const char *text, const char **ret_name);
