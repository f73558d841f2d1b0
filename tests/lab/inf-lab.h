#pragma once

#include "tests/lab/inf-lab-process.h"

#include <glib.h>

#define INF_LAB_MAX_HOSTS 1000

typedef struct _InfLab InfLab;

/**
 * InfLabConfig:
 * @name: (nullable): the name used by `infinity lab` commands, or %NULL to generate a unique one
 * @n_hosts: the number of simulated machines, 1 to %INF_LAB_MAX_HOSTS
 * @keep: whether the lab keeps running after this process exits. Otherwise the lab stops when the
 *   #InfLab is freed or this process exits or is killed.
 * @bare: whether every host except the first has a minimal Debian instead of this machine's
 * software
 * @share: (nullable): paths that stay visible in the hosts although they are below a private
 *   directory such as /tmp or /run. The build tree, the parent
 *   of `$G_TEST_SRCDIR` and the working directory are always visible.
 * @outside: (nullable): `NAME=ADDRESS` pairs that simulate the internet. An extra, last host
 *   becomes the default gateway and gets these IPv4 addresses. If ADDRESS is a lab or loopback
 *   address, NAME is only added to /etc/hosts.
 */
typedef struct
{
  const char *name;
  guint n_hosts;
  gboolean keep;
  gboolean bare;
  const char *const *share;
  const char *const *outside;
} InfLabConfig;

InfLab *inf_lab_start (const InfLabConfig *config, GError **error);
InfLab *inf_lab_open (const char *name, GError **error);
gboolean inf_lab_stop (InfLab *lab, GError **error);
void inf_lab_free (InfLab *lab);

const char *inf_lab_get_name (InfLab *lab);
guint inf_lab_get_n_hosts (InfLab *lab);
GPid inf_lab_get_supervisor_pid (InfLab *lab);
const char *inf_lab_get_host_name (InfLab *lab, guint index);
char *inf_lab_dup_host_address (InfLab *lab, const char *host);
char *inf_lab_dup_home (InfLab *lab, const char *host);
char *inf_lab_dup_infinity_home (InfLab *lab, const char *host);
char *inf_lab_dup_tmp (InfLab *lab, const char *host);

/**
 * InfLabHostStatus:
 * @address: the IPv4 address
 * @cut: whether the host is disconnected by "cut"
 * @loss_percent: packet loss, 0 to 100
 * @rate_mbit: bandwidth limit in each direction, or 0 for none
 * @delay_ms: added one-way latency
 * @pid: the host's init process as seen from outside the lab, or 0 if the host is down
 * @infinity_home: as from inf_lab_dup_infinity_home()
 */
typedef struct
{
  char *name;
  char *address;
  gboolean up;
  gboolean cut;
  double loss_percent;
  double rate_mbit;
  double delay_ms;
  GPid pid;
  char *infinity_home;
} InfLabHostStatus;

GPtrArray *inf_lab_get_status (InfLab *lab, GError **error);

gboolean inf_lab_request_host (InfLab *lab, const char *verb, const char *host, const char *other,
                               double value, GError **error);
gboolean inf_lab_set_router (InfLab *lab, const char *kind, const char *const *hosts,
                             GError **error);

InfLabProcess *inf_lab_exec (InfLab *lab, const char *host, const InfLabCommand *command,
                             GError **error);
gboolean inf_lab_run (InfLab *lab, const char *host, const char *const *argv, guint timeout_ms,
                      char **ret_out, char **ret_err, int *ret_status, GError **error);
int inf_lab_count_processes (InfLab *lab, const char *host, GError **error);
char *inf_lab_describe_processes (InfLab *lab, const char *host, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLab, inf_lab_free)
