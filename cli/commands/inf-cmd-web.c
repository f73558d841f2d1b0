#include "cli/inf-command.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-terminal.h"
#include "common/inf-error.h"
#include "common/inf-paths.h"
#include "libinfinity/client/inf-client.h"

static char *opt_node;
static gboolean opt_plain;

static gboolean
require_address (const char *address, GError **error)
{
  if (*address)
    return TRUE;
  return inf_error_set (
      error, INF_ERROR_UNREACHABLE,
      "this node is not listening for HTTP; see daemon.log in the state directory for the reason");
}

/* The certificate is self-signed, so the user needs its fingerprint to verify it. */
static void
print_fingerprint (const char *fingerprint)
{
  if (*fingerprint)
    inf_terminal_message ("The certificate is self-signed, so browsers will show a warning. Its "
                          "SHA-256 fingerprint is\n"
                          "%s",
                          fingerprint);
}

static gboolean
has_display (void)
{
  return g_getenv ("DISPLAY") || g_getenv ("WAYLAND_DISPLAY");
}

/* Other users can read a browser's command line and could use the login address first. The
 * browser therefore opens a private file that redirects to @address. */
static gboolean
open_in_browser (const char *address)
{
  g_autoptr (GAppInfo) browser = g_app_info_get_default_for_uri_scheme ("http");
  g_autofree char *state_dir = inf_paths_state_dir ();
  g_autoptr (GFile) file = g_file_new_build_filename (state_dir, "web-login.html", NULL);
  g_autofree char *html = g_markup_printf_escaped (
      "<!DOCTYPE html><html lang=\"en\"><title>Infinity</title>"
      "<meta http-equiv=\"refresh\" content=\"0;url=%s\"><a href=\"%s\">Continue</a></html>\n",
      address, address);
  GList files = { .data = file };

  return browser
         && g_file_set_contents_full (g_file_peek_path (file), html, -1,
                                      G_FILE_SET_CONTENTS_CONSISTENT, 0600, NULL)
         && g_app_info_launch (browser, &files, NULL, NULL);
}

/* Returns: (transfer full) (nullable): the command that makes @address work on the machine from
 *   which the user has logged in, if it needs one */
static char *
format_tunnel (const char *address)
{
  /* The client's address and port, then the server's. */
  g_auto (GStrv) connection = g_strsplit (g_getenv ("SSH_CONNECTION") ?: "", " ", -1);
  g_autoptr (GUri) uri = g_uri_parse (address, G_URI_FLAGS_NONE, NULL);

  if (g_strv_length (connection) != 4 || !uri)
    return NULL;
  if (!g_str_has_suffix (g_uri_get_host (uri), ".localhost"))
    return NULL;
  int port = g_uri_get_port (uri);
  GString *command = g_string_new (NULL);
  g_string_printf (command, "ssh -N -L %d:127.0.0.1:%d", port, port);
  if (!g_str_equal (connection[3], "22"))
    g_string_append_printf (command, " -p %s", connection[3]);
  g_string_append_printf (command, " %s@%s", g_get_user_name (), connection[2]);
  return g_string_free (command, FALSE);
}

static int
run_web (char **arguments, GError **error)
{
  g_autofree char *address = NULL, *line = NULL;
  InfDBusWeb1 *web = inf_client_get_web (inf_daemon_connection_open (error), error);

  if (!web || !inf_dbus_web1_call_create_login_sync (web, &address, NULL, error)
      || !require_address (address, error))
    return INF_EXIT_FAILURE;
  print_fingerprint (inf_dbus_web1_get_fingerprint (web));
  g_autofree char *tunnel = format_tunnel (address);
  if (tunnel)
    inf_terminal_message ("To use your own computer's browser, first run this there, and leave it "
                          "running:\n"
                          "  %s",
                          tunnel);
  if (has_display () && open_in_browser (address))
    inf_terminal_message (
        "If the page does not open, enter this address in a browser within one minute:");
  else
    inf_terminal_message ("Open this single-use address in a browser within one minute:");
  line = g_strconcat (address, "\n", NULL);
  inf_terminal_print (line);
  return INF_EXIT_SUCCESS;
}

static int
print_address (GError **error)
{
  InfDBusWeb1 *web = inf_client_get_web (inf_daemon_connection_open (error), error);

  if (!web || !require_address (inf_dbus_web1_get_address (web), error))
    return INF_EXIT_FAILURE;
  inf_terminal_print (inf_dbus_web1_get_address (web));
  inf_terminal_print ("\n");
  return INF_EXIT_SUCCESS;
}

static int
run_token (char **arguments, GError **error)
{
  g_autofree char *token = NULL;

  /* Reject an empty --node, such as from an unset shell variable. infinityd would return the
   * owner's token, which has full access. */
  if (opt_node && !*opt_node)
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE, "--node needs a name");
      return INF_EXIT_USAGE;
    }
  InfDBusWeb1 *web = inf_client_get_web (inf_daemon_connection_open (error), error);
  if (!web
      || !inf_dbus_web1_call_create_token_sync (web, opt_node ? opt_node : "", &token, NULL, error))
    return INF_EXIT_FAILURE;
  inf_terminal_print (token);
  inf_terminal_print ("\n");
  return INF_EXIT_SUCCESS;
}

static int
run_address (char **arguments, GError **error)
{
  static const struct
  {
    const char *word, *address;
  } words[] = { { "all", "::" }, { "local", "" } };
  g_autofree char *now = NULL, *fingerprint = NULL;
  const char *address = arguments[0];
  InfDBusWeb1 *web;

  if (!address && opt_plain)
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                           "--plain needs an ADDRESS");
      return INF_EXIT_USAGE;
    }
  if (!address)
    return print_address (error);
  for (guint i = 0; i < G_N_ELEMENTS (words); i++)
    if (g_str_equal (address, words[i].word))
      address = words[i].address;
  web = inf_client_get_web (inf_daemon_connection_open (error), error);
  if (!web
      || !inf_dbus_web1_call_listen_sync (web, address, opt_plain, &now, &fingerprint, NULL, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("Listening at %s.", now);
  print_fingerprint (fingerprint);
  return INF_EXIT_SUCCESS;
}

static const GOptionEntry token_options[] = {
  { "node", 0, 0, G_OPTION_ARG_STRING, &opt_node,
    "Create a limited token that can only search, download and register files as NAME (default: "
    "full access)",
    "NAME" },
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry address_options[] = {
  { "plain", 0, 0, G_OPTION_ARG_NONE, &opt_plain,
    "Disable TLS; anyone on the network path can read and change the traffic", NULL },
  G_OPTION_ENTRY_NULL,
};

const InfCommand inf_commands_web[] = {
  { .name = "web",
    .summary = "Open this node's web page in a browser",
    .details = "Also prints the login address, in case no browser can be started. Over SSH, "
               "it prints the command that forwards the page to your own computer.",
    .examples = "infinity web",
    .run = run_web },
  { .name = "web token",
    .summary = "Print an access token for the HTTP API",
    .details = "The token gives full access to this node's HTTP API, so keep it secret. Use --node "
               "to create a limited token for a client that does not run Infinity.",
    .examples = "infinity web token\n"
                "infinity web token --node sensor",
    .options = token_options,
    .run = run_token },
  { .name = "web address",
    .arguments = "[ADDRESS]",
    .summary = "Print the HTTP server's URL, or make it listen on ADDRESS",
    .details = "ADDRESS is an IP address of this machine, 'all' for every address, or 'local' to "
               "accept connections from this machine only (the default).",
    .examples = "infinity web address\n"
                "infinity web address all\n"
                "infinity web address local",
    .options = address_options,
    .max_arguments = 1,
    .run = run_address },
  { NULL },
};
