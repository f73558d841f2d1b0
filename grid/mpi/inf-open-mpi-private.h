#pragma once

#include "grid/mpi/inf-open-mpi.h"

/* Of what @module says: the process group of an agent was set by the agent itself. */
#define INF_SETPGID_WARNING(module)                                                                \
  "\\[[^]\\s]+:\\d+\\] " module ": Warning: setpgid\\((\\d+),\\1\\) failed in parent with "        \
  "errno=Permission denied\\(13\\)\\n$"

/**
 * InfDaemonField:
 * @name: a parameter that mpiexec gives to its daemon on a host, and each host checks and passes on
 * @is_allowed: whether a value can be one
 */
typedef struct
{
  const char *name;
  gboolean (*is_allowed) (const char *value);
} InfDaemonField;

gboolean inf_daemon_field_is_number (const char *value);
gboolean inf_daemon_field_is_names (const char *value);
gboolean inf_daemon_field_is_uri (const char *value);

/**
 * InfOpenMpi:
 * @major: the first number of its versions
 * @daemon: (array zero-terminated=1): its program on each host, with the words that are always the
 *   same
 * @option: what comes before each of @fields
 * @fields: (array zero-terminated=1): all of them are needed
 * @warning: a regular expression for a line, with its end, that mpiexec may print and that means
 *   nothing; see inf-mpiexec-output.c
 * @has_one_program: whether its mpiexec can be given one program only
 * @configure: tells it about the job network and the sandbox, which has a log or not
 *
 * A file of its own has one of these: inf-open-mpi-MAJOR.c. Another is a file and a line in
 * inf-open-mpi.c.
 */
struct _InfOpenMpi
{
  const char *major;
  const char *const *daemon;
  const char *option;
  const InfDaemonField *fields;
  const char *warning;
  gboolean has_one_program;
  void (*configure) (InfSandboxConfig *config, gboolean has_log);
};

extern const InfOpenMpi inf_open_mpi_4;
extern const InfOpenMpi inf_open_mpi_5;
