#pragma once

#include "inf-dbus.h"
#include "libinfinity/views/host/inf-remote.h"

/**
 * InfWarning:
 * @title: a short heading, without a period
 * @text: complete sentences that do not depend on @title; plain text
 * @fix: a command or an instruction that solves the problem, or ""
 * @is_serious: whether jobs are likely to fail
 * @is_for_hosting: whether a node that only submits jobs works despite it
 *
 * A problem with this node, as shown by `infinity status` and the apps. The strings are translated
 * if the program has set a text domain.
 */
typedef struct
{
  char *title;
  char *text;
  char *fix;
  gboolean is_serious;
  gboolean is_for_hosting;
} InfWarning;

void inf_warning_free (InfWarning *warning);

GPtrArray *inf_warning_list (InfDBusNode1 *node);
GPtrArray *inf_warning_list_remote (const InfRemoteReply *reply);
InfWarning *inf_warning_new_for_port (InfDBusNode1 *node, const char *member);
InfWarning *inf_warning_check_port_finish (InfDBusNode1 *node, GAsyncResult *result);
InfWarning *inf_warning_check_disk_finish (InfDBusNode1 *node, GAsyncResult *result);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfWarning, inf_warning_free)
