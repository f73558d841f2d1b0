#pragma once

#include "lab/inf-lab.h"

struct _InfLab
{
  char *name;
  char *dir;
  guint n_hosts;
  char **hosts;
  int owner_fd;        /* -1 unless the lab stops with this process */
  GPid supervisor_pid; /* 0 unless it is a child of this process */
};

GVariant *inf_lab_request (InfLab *lab, const char *verb, guint host, guint other, double value,
                           GError **error);
gboolean inf_lab_request_host (InfLab *lab, const char *verb, const char *host, const char *other,
                               double value, GError **error);
