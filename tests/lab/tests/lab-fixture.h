#pragma once

#include "tests/lab/inf-lab.h"

#define LAB_FIXTURE_TIMEOUT_MS 20000
#define LAB_FIXTURE_PORT "9000"

/**
 * LabReceiver:
 *
 * A lab-net process that receives datagrams in a host and logs them to a file for the test.
 */
typedef struct
{
  InfLabProcess *process;
  char *path;
  char *address;
} LabReceiver;

int lab_fixture_main (int argc, char **argv, void (*add_tests) (void));

InfLab *lab_fixture_start (guint n_hosts);
InfLab *lab_fixture_start_with_internet (guint n_hosts, const char *const *outside);
int lab_fixture_sh (InfLab *lab, const char *host, const char *script, char **ret_out);
void lab_fixture_poll (gboolean (*condition) (gpointer data), gpointer data,
                       const char *description);
char *lab_fixture_program (const char *name);

InfLabProcess *lab_fixture_net (InfLab *lab, const char *host, const char *const *args, int in_fd,
                                int out_fd);
LabReceiver *lab_fixture_receiver (InfLab *lab, const char *host, const char *group);
void lab_fixture_send (InfLab *lab, const char *from, const char *address, const char *text,
                       guint n);
guint lab_fixture_count (LabReceiver *receiver, const char *text);
void lab_fixture_await (LabReceiver *receiver, const char *text);
void lab_fixture_receiver_free (LabReceiver *receiver);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (LabReceiver, lab_fixture_receiver_free)
