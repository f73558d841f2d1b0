#pragma once

#include "client-app/inf-client-window.h"
#include "tests/client-app/inf-client-scenario.h"
#include "tests/widgets/inf-gui-test.h"

/**
 * InfClientFixture:
 * @dir: the node's state directory
 * @node: the mock infinityd, set up by scenarios
 * @window: set by inf_client_fixture_open()
 * @root: @window as a GtkWidget
 *
 * The client app's window, running in the test process against a mock node.
 */
typedef struct
{
  char *dir;
  InfDesktopNode *node;
  InfService *service;
  InfClientModel *model;
  GSettings *settings;
  InfClientWindow *window;
  GtkWidget *root;
} InfClientFixture;

void inf_client_fixture_init (int *argc, char ***argv);

void inf_client_fixture_set_up (InfClientFixture *fixture, gconstpointer data);
void inf_client_fixture_tear_down (InfClientFixture *fixture, gconstpointer data);

void inf_client_fixture_open (InfClientFixture *fixture, const char *page);
void inf_client_fixture_shoot (InfClientFixture *fixture, const char *name);
void inf_client_fixture_check_narrow (InfClientFixture *fixture);
gboolean inf_client_fixture_was_called (InfClientFixture *fixture, const char *call);
gboolean inf_client_fixture_drop (GtkWidget *widget, GFile *file);
char *inf_client_fixture_get_copy_id (InfClientFixture *fixture, const char *call);
GtkWidget *inf_client_fixture_find_dialog (void);
void inf_client_fixture_approve_paths (GtkWidget *dialog, const char *verb);

#define INF_CLIENT_TEST(path, function)                                                            \
  g_test_add (path, InfClientFixture, NULL, inf_client_fixture_set_up, function,                   \
              inf_client_fixture_tear_down)
