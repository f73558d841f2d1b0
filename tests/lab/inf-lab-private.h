#pragma once

#include "tests/lab/inf-lab-message.h"
#include "tests/lab/inf-lab.h"

struct _InfLab
{
  char *name;
  char *dir;
  guint n_hosts;
  char **hosts;
  int owner_fd;        /* closing this socket stops the lab; -1 if not open */
  GPid supervisor_pid; /* the process that runs the lab; 0 unless it is our child */
};

InfLabReply *inf_lab_request (InfLab *lab, const InfLabRequest *request, GError **error);
