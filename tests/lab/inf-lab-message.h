#pragma once

#include "common/record/inf-socket-message.h"

/* The messages between the lab's clients, its supervisor, and the init process of each host. */

/* A client's request to the supervisor. */
typedef struct
{
  const char *verb; /* such as "cut" or "loss" */
  guint host;       /* a host number, or 0 */
  guint other;      /* the second host of "block", "unblock" and "router" */
  double value;     /* such as the loss in percent */
  const char *kind; /* the kind of router, for "router" */
} InfLabRequest;

/* The supervisor's first message to an init process. */
typedef struct
{
  guint index;
  char *name;
  char *dir;
  char *etc_hosts; /* the file for /etc/hosts */
  char *bare_dir;  /* the files of a bare host, or NULL */
  const char *const *share;
  guint router; /* the gateway's host number, or 0 */
  const char *const *outside;
} InfLabHostConfig;

/* Asks an init process to run an #InfLabCommand. It carries the three standard streams. */
typedef struct
{
  char **argv;
  char **env;
  char **overrides;
  const char *cwd;
  gboolean terminal;
} InfLabExec;

/* Signals the running command, or its process group. */
typedef struct
{
  int number;
  gboolean is_for_group;
} InfLabSignal;

/* The reply to any request, and the startup report of the supervisor and of an init process. */
typedef struct
{
  const char *problem; /* NULL on success */
  int value;           /* the error code, a started command's ID, or later its wait status */
  GPtrArray *hosts;    /* of InfLabHostStatus, for "status" */
} InfLabReply;

extern const InfRecordType inf_lab_request_type, inf_lab_host_config_type, inf_lab_exec_type,
    inf_lab_signal_type, inf_lab_host_status_type, inf_lab_reply_type;

gboolean inf_lab_message_send (int fd, const InfRecordType *type, gconstpointer record,
                               const int *streams, GError **error);
gboolean inf_lab_message_send_result (int fd, const GError *failure);
InfSocketMessage *inf_lab_message_receive_any (int fd, const InfRecordType *const *types,
                                               int timeout_ms, GError **error);
gpointer inf_lab_message_receive (int fd, const InfRecordType *type, int timeout_ms,
                                  GError **error);
int inf_lab_message_connect (const char *path, GError **error);
int inf_lab_message_listen (const char *path, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLabRequest, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLabHostConfig, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLabSignal, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLabReply, inf_record_unref)
