#pragma once

#include "inf-dbus.h"

#include <gio/gio.h>

/**
 * InfFakeNode:
 * @node: this and the following skeletons hold the properties that a test can set
 * @calls: (element-type utf8): the calls received, in order, such as "Cancel abc"
 * @peers: the `aa{sv}` reply of ListPeers; the other lists are similar
 * @spec: the last specification that was planned or submitted
 * @input: the program's standard input received so far
 * @plan: the reply of Plan
 * @offers: (nullable): offers in GVariant text, for which Submit fails until Approve is called
 * @log: the job's log
 * @failure: (nullable): if set, every method except Get fails with this error
 * @copies_slowly: whether copy methods report 50 % progress and wait to be cancelled
 * @on_submitted: (nullable): called after Submit has replied
 * @on_fetching: (nullable): called after Fetch has replied
 *
 * A fake of infinityd's D-Bus interfaces. It returns the replies that a test sets and records the
 * calls.
 */
typedef struct _InfFakeNode InfFakeNode;
struct _InfFakeNode
{
  char *state_dir;
  GDBusServer *server;
  GDBusConnection *connection;
  InfDBusNode1 *node;
  InfDBusIdentity1 *identity;
  InfDBusResources1 *resources;
  InfDBusHost1 *host;
  InfDBusJobs1 *jobs;
  InfDBusResults1 *results;
  InfDBusFiles1 *files;
  InfDBusCopies1 *copies;
  InfDBusCredits1 *credits;
  InfDBusChat1 *chat;

  GPtrArray *calls;
  GVariant *peers;
  GVariant *leases;
  GVariant *tasks;
  GVariant *job_list;
  GVariant *result_list;
  GVariant *file_list;
  GVariant *transfer; /* NULL until a transfer starts */
  GVariant *verified;
  guint n_entries;
  GVariant *spec;
  GString *input;
  int input_fd;
  guint input_source;
  GVariant *plan;
  const char *offers;
  GVariant *job;
  GUnixFDList *log_files;
  GByteArray *log;
  GError *failure;
  gboolean ignores_cancel;
  gboolean copies_slowly;
  GDBusMethodInvocation *copying; /* the pending copy call, or NULL */
  void (*on_submitted) (InfFakeNode *fake);
  void (*on_fetching) (InfFakeNode *fake);
  void (*on_quit) (InfFakeNode *fake);
};

InfFakeNode *inf_fake_node_new (const char *state_dir);
void inf_fake_node_free (InfFakeNode *fake);

void inf_fake_node_take (GVariant **slot, GVariant *value);
gboolean inf_fake_node_was_called (InfFakeNode *fake, const char *call);
void inf_fake_node_set_state (InfFakeNode *fake, const char *state, const char *more);
void inf_fake_node_transfer (InfFakeNode *fake, const char *state, const char *more);
void inf_fake_node_switch_stream (InfFakeNode *fake);
void inf_fake_node_log (InfFakeNode *fake, const void *data, gsize size_bytes);
void inf_fake_node_hang_up (InfFakeNode *fake);
void inf_fake_node_say_in_chat (InfFakeNode *fake, const char *text);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFakeNode, inf_fake_node_free)
