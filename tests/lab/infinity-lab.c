#include "cli/inf-cli.h"
#include "cli/inf-list.h"
#include "common/inf-error.h"
#include "common/record/inf-record-json.h"
#include "tests/lab/inf-lab-attach.h"
#include "tests/lab/inf-lab-dirs.h"
#include "tests/lab/inf-lab-message.h"
#include "tests/lab/inf-lab.h"

#include <sys/wait.h>

/* `infinity lab` manages a virtual LAN of hosts on this machine. See docs/internals/lab.md.
 * This program is `infinity` with the lab's commands added, and takes the same arguments. */

static const char *verb; /* the word after "lab", which also names the supervisor's request */
static char *opt_name;
static int opt_hosts = 5;
static gboolean opt_bare;
static char **opt_share;
static char **opt_outside;

/* Returns the exit status for @error, and stores that status in the error. An invalid host name
 * or number is a usage error. */
static int
fail (GError **error)
{
  InfExit status = g_error_matches (*error, INF_ERROR, INF_ERROR_INVALID) ? INF_EXIT_USAGE
                   : inf_error_is_unreachable (*error)                    ? INF_EXIT_UNREACHABLE
                                                                          : INF_EXIT_FAILURE;

  (*error)->domain = INF_EXIT_ERROR;
  (*error)->code = (int)status;
  return status;
}

static const char *
get_lab_name (void)
{
  const char *name = g_getenv ("INFINITY_LAB");

  if (opt_name)
    return opt_name;
  return name && *name ? name : "lab";
}

static int
run_start (char **arguments, GError **error)
{
  g_autoptr (InfLab) lab = NULL;
  InfLabConfig config = { .name = get_lab_name (),
                          .n_hosts = (guint)MAX (opt_hosts, 0),
                          .keep = TRUE,
                          .bare = opt_bare,
                          .share = (const char *const *)opt_share,
                          .outside = (const char *const *)opt_outside };

  lab = inf_lab_start (&config, error);
  if (!lab)
    return fail (error);
  for (guint i = 1; i <= inf_lab_get_n_hosts (lab); i++)
    {
      const char *host = inf_lab_get_host_name (lab, i);
      g_autofree char *address = inf_lab_dup_host_address (lab, host);
      g_print ("%-10s %s\n", host, address);
    }
  g_autofree char *option = g_str_equal (inf_lab_get_name (lab), "lab")
                                ? g_strdup ("")
                                : g_strdup_printf ("-n %s ", inf_lab_get_name (lab));
  g_printerr ("Started lab '%s'. For a shell on a host, run 'infinity lab exec %s%s -- bash'.\n",
              inf_lab_get_name (lab), option, inf_lab_get_host_name (lab, 1));
  return INF_EXIT_SUCCESS;
}

static int
print_json (const InfRecordType *type, const GPtrArray *records)
{
  g_autoptr (GVariant) list = g_variant_ref_sink (inf_record_list_to_variant (type, records));
  g_autofree char *json = inf_record_json_write (type, list);

  g_print ("%s", json);
  return INF_EXIT_SUCCESS;
}

typedef struct
{
  const char *name;
  guint n_hosts;
} Summary;

static const InfField summary_fields[] = {
  { "name", INF_STRING (Summary, name) },
  { "hosts", INF_UINT32 (Summary, n_hosts) },
};
static const InfRecordType summary_type = { "lab", INF_FIELDS (Summary, summary_fields) };

static int
run_list (char **arguments, GError **error)
{
  g_auto (GStrv) names = inf_lab_dirs_list (error);
  g_autoptr (GPtrArray) labs = inf_record_list_new ();

  if (!names)
    return fail (error);
  for (guint i = 0; names[i]; i++)
    {
      g_autoptr (InfLab) lab = inf_lab_open (names[i], NULL);

      if (!lab) /* The lab stopped after it was listed. */
        continue;
      if (!inf_list_options.is_json)
        g_print ("%-20s %u hosts\n", names[i], inf_lab_get_n_hosts (lab));
      g_ptr_array_add (
          labs, inf_record_copy (&summary_type, &(Summary){ names[i], inf_lab_get_n_hosts (lab) }));
    }
  if (inf_list_options.is_json)
    return print_json (&summary_type, labs);
  if (!names[0])
    g_printerr ("No labs are running. Run 'infinity lab start' to start one.\n");
  return INF_EXIT_SUCCESS;
}

static const char *
state_word (const InfLabHostStatus *host)
{
  return !host->up ? "down" : host->cut ? "cut" : "up";
}

static int
run_status (char **arguments, GError **error)
{
  g_autoptr (InfLab) lab = inf_lab_open (get_lab_name (), error);
  g_autoptr (GPtrArray) hosts = lab ? inf_lab_get_status (lab, error) : NULL;

  if (!hosts)
    return fail (error);
  if (inf_list_options.is_json)
    return print_json (&inf_lab_host_status_type, hosts);
  g_print ("%-10s %-13s %-6s %7s %9s %9s  %s\n", "HOST", "ADDRESS", "STATE", "LOSS %", "MBIT/S",
           "DELAY MS", "INFINITY_HOME");
  for (guint i = 0; i < hosts->len; i++)
    {
      const InfLabHostStatus *host = hosts->pdata[i];
      g_autofree char *rate
          = host->rate_mbit > 0 ? g_strdup_printf ("%g", host->rate_mbit) : g_strdup ("-");

      g_print ("%-10s %-13s %-6s %7g %9s %9g  %s\n", host->name, host->address, state_word (host),
               host->loss_percent, rate, host->delay_ms, host->infinity_home);
    }
  return INF_EXIT_SUCCESS;
}

static int
run_exec (char **arguments, GError **error)
{
  g_autoptr (InfLab) lab = NULL;
  const char *host;
  int status;

  arguments += g_str_equal (arguments[0], "--");
  host = *arguments++;
  arguments += g_strcmp0 (arguments[0], "--") == 0;
  if (!arguments[0])
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                   "missing command; for example, 'infinity lab exec %s -- bash'", host);
      return INF_EXIT_USAGE;
    }
  lab = inf_lab_open (get_lab_name (), error);
  if (!lab)
    return fail (error);
  if (inf_lab_attach (lab, host, (const char *const *)arguments, &status, error))
    return WIFEXITED (status) ? WEXITSTATUS (status) : 128 + WTERMSIG (status);
  if (inf_error_is_unreachable (*error))
    return INF_EXIT_UNREACHABLE;
  (*error)->code = inf_error_is_not_found (*error) ? INF_EXIT_NO_PROGRAM : INF_EXIT_FAILURE;
  (*error)->domain = INF_EXIT_ERROR;
  return (*error)->code;
}

static int
run_with_hosts (char **arguments, GError **error)
{
  g_autoptr (InfLab) lab = inf_lab_open (get_lab_name (), error);

  return lab && inf_lab_request_host (lab, verb, arguments[0], arguments[1], 0, error)
             ? INF_EXIT_SUCCESS
             : fail (error);
}

static int
run_with_number (char **arguments, GError **error)
{
  g_autoptr (InfLab) lab = NULL;
  char *end;
  double value = g_ascii_strtod (arguments[1], &end);

  if (end == arguments[1] || *end)
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE, "'%s' is not a number",
                   arguments[1]);
      return INF_EXIT_USAGE;
    }
  lab = inf_lab_open (get_lab_name (), error);
  return lab && inf_lab_request_host (lab, verb, arguments[0], NULL, value, error)
             ? INF_EXIT_SUCCESS
             : fail (error);
}

static int
run_router (char **arguments, GError **error)
{
  g_autoptr (InfLab) lab = inf_lab_open (get_lab_name (), error);

  if (!lab || !inf_lab_set_router (lab, arguments[0], (const char *const *)arguments + 1, error))
    return fail (error);
  return INF_EXIT_SUCCESS;
}

static int
run_stop (char **arguments, GError **error)
{
  g_autoptr (InfLab) lab = inf_lab_open (get_lab_name (), error);

  return lab && inf_lab_stop (lab, error) ? INF_EXIT_SUCCESS : fail (error);
}

#define NAME_ENTRY                                                                                 \
  {                                                                                                \
    "name", 'n', 0, G_OPTION_ARG_STRING, &opt_name,                                                \
        "Name of the lab (default: $INFINITY_LAB, or 'lab')", "NAME"                               \
  }

static const GOptionEntry start_options[] = {
  NAME_ENTRY,
  { "hosts", 0, 0, G_OPTION_ARG_INT, &opt_hosts, "Number of hosts (default: 5)", "N" },
  { "bare", 0, 0, G_OPTION_ARG_NONE, &opt_bare,
    "Give every host except the first a minimal Debian, without Open MPI", NULL },
  { "share", 0, 0, G_OPTION_ARG_FILENAME_ARRAY, &opt_share,
    "Share a directory under /tmp or /run with the hosts; may be repeated (default: none)", "DIR" },
  { "outside", 0, 0, G_OPTION_ARG_STRING_ARRAY, &opt_outside,
    "Add a simulated internet server behind a router; may be repeated (default: none)",
    "NAME=ADDRESS" },
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry status_options[] = { NAME_ENTRY, INF_JSON_ENTRY, G_OPTION_ENTRY_NULL };
static const GOptionEntry name_options[] = { NAME_ENTRY, G_OPTION_ENTRY_NULL };

static const InfCommand commands[] = {
  { .name = "lab start",
    .summary = "Start a lab in the background",
    .details
    = "Prints each host's name and address. The hosts are named oak, elm, ash, fir, yew and so on, "
      "or h1, h2, and so on. Their addresses start at 10.99.0.1. A lab does not need root.",
    .examples = "infinity lab start --hosts 3",
    .options = start_options,
    .run = run_start },
  { .name = "lab list",
    .summary = "List the running labs",
    .examples = "infinity lab list",
    .options = inf_json_entries,
    .run = run_list },
  { .name = "lab status",
    .summary = "Show a lab's hosts",
    .examples = "infinity lab status",
    .options = status_options,
    .run = run_status },
  { .name = "lab exec",
    .arguments = "HOST [--] COMMAND…",
    .summary = "Run a command on a host",
    .details = "The command inherits standard input, output and error, and can open windows on "
               "the display on which the lab was started. When run from a terminal, "
               "it gets its own pseudo-terminal. The exit status is the command's, 128 plus the "
               "signal number if it was killed, or 127 if the program or host does not exist.",
    .examples = "infinity lab exec oak -- infinity grid create trees\n"
                "infinity lab exec elm -- bash\n"
                "infinity lab exec elm -- infinity-host",
    .options = name_options,
    .min_arguments = 1,
    .max_arguments = INF_ANY_NUMBER,
    .is_strict = TRUE,
    .run = run_exec },
  { .name = "lab cut",
    .arguments = "HOST",
    .summary = "Disconnect a host from the network",
    .details = "Silently drops all packets to and from the host.",
    .examples = "infinity lab cut elm",
    .options = name_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_with_hosts },
  { .name = "lab heal",
    .arguments = "HOST",
    .summary = "Reconnect a host to the network",
    .details = "Also removes all blocks on packets sent to the host.",
    .examples = "infinity lab heal elm",
    .options = name_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_with_hosts },
  { .name = "lab block",
    .arguments = "FROM TO",
    .summary = "Drop packets from one host to another",
    .details = "Packets in the opposite direction are still delivered.",
    .examples = "infinity lab block oak elm",
    .options = name_options,
    .min_arguments = 2,
    .max_arguments = 2,
    .run = run_with_hosts },
  { .name = "lab unblock",
    .arguments = "FROM TO",
    .summary = "Remove a block",
    .examples = "infinity lab unblock oak elm",
    .options = name_options,
    .min_arguments = 2,
    .max_arguments = 2,
    .run = run_with_hosts },
  { .name = "lab loss",
    .arguments = "HOST PERCENT",
    .summary = "Set a host's packet loss",
    .details = "Drops each packet to or from the host with this probability. 0 turns loss off.",
    .examples = "infinity lab loss elm 5",
    .options = name_options,
    .min_arguments = 2,
    .max_arguments = 2,
    .run = run_with_number },
  { .name = "lab rate",
    .arguments = "HOST MBIT",
    .summary = "Limit a host's bandwidth",
    .details
    = "The limit is in Mbit/s (10^6 bits per second) in each direction. 0 removes the limit.",
    .examples = "infinity lab rate elm 100",
    .options = name_options,
    .min_arguments = 2,
    .max_arguments = 2,
    .run = run_with_number },
  { .name = "lab delay",
    .arguments = "HOST MS",
    .summary = "Add latency to a host's link",
    .details = "Delays each packet to or from the host by MS milliseconds. 0 removes the delay.",
    .examples = "infinity lab delay elm 20",
    .options = name_options,
    .min_arguments = 2,
    .max_arguments = 2,
    .run = run_with_number },
  { .name = "lab router",
    .arguments = "KIND HOST…",
    .summary = "Put hosts behind a router",
    .details = "The hosts share a new network, and reach only hosts that also have a router. KIND "
               "is nat (preserves ports), random-nat, forward (NAT, with port 7848 forwarded to "
               "the first host), ipv6 (NAT, and open IPv6), firewall (no UDP or inbound TCP) or "
               "public. The router's address is 203.0.113.N, where N is the number of the first "
               "host. To change the router, repeat the command with another KIND.",
    .examples = "infinity lab router public oak\n"
                "infinity lab router nat elm ash",
    .options = name_options,
    .min_arguments = 2,
    .max_arguments = INF_ANY_NUMBER,
    .run = run_router },
  { .name = "lab kill",
    .arguments = "HOST",
    .summary = "Simulate a power failure on a host",
    .details
    = "Kills all of the host's processes and disconnects it. Its home directory is preserved.",
    .examples = "infinity lab kill elm",
    .options = name_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_with_hosts },
  { .name = "lab boot",
    .arguments = "HOST",
    .summary = "Start a host that is down",
    .details = "The host keeps its home directory and gets an empty /tmp.",
    .examples = "infinity lab boot elm",
    .options = name_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_with_hosts },
  { .name = "lab stop",
    .summary = "Stop a lab and delete its files",
    .details = "The exit status is 1 if a node crashed while the lab ran.",
    .examples = "infinity lab stop",
    .options = name_options,
    .run = run_stop },
  { NULL },
};

int
main (int argc, char **argv)
{
  verb = argc > 2 ? argv[2] : "";
  inf_command_register (commands);
  return inf_cli_main (argc, argv);
}
