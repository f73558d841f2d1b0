#include "cli/commands/inf-cmd-lab.h"

#include "cli/inf-argv.h"
#include "common/inf-error.h"
#include "lab/inf-lab-attach.h"
#include "lab/inf-lab.h"

#include <json-glib/json-glib.h>
#include <string.h>
#include <sys/wait.h>

/* `infinity lab` manages a virtual LAN of hosts on this machine. */

enum
{
  EXIT_OK = 0,
  EXIT_FAILED = 1,
  EXIT_USAGE = 2,
  EXIT_UNREACHABLE = 3,
  EXIT_NO_PROGRAM = 127,
};

/* The parsed command line of a subcommand. @words holds the positional arguments. */
typedef struct
{
  const char *verb;
  char *name;
  gboolean json;
  int n_hosts;
  char **share;
  char **outside;
  char **words;
} Options;

typedef struct
{
  const char *verb;
  const char *arguments;
  const char *summary;
  const char *details;
  guint min_words;
  guint max_words; /* G_MAXUINT for no limit */
  int (*run) (const Options *options);
} Subcommand;

static int
report_failure (const GError *error)
{
  g_printerr ("infinity lab: %s\n", error->message);
  if (error->domain != INF_ERROR)
    return EXIT_FAILED;
  switch (error->code)
    {
    case INF_ERROR_INVALID:
      return EXIT_USAGE;
    case INF_ERROR_UNREACHABLE:
      return EXIT_UNREACHABLE;
    default:
      return EXIT_FAILED;
    }
}

static InfLab *
open_lab (const Options *options, GError **error)
{
  return inf_lab_open (options->name, error);
}

static int
run_start (const Options *options)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLab) lab = NULL;
  InfLabConfig config = { .name = options->name,
                          .n_hosts = (guint)MAX (options->n_hosts, 0),
                          .keep = TRUE,
                          .share = (const char *const *)options->share,
                          .outside = (const char *const *)options->outside };

  lab = inf_lab_start (&config, &error);
  if (!lab)
    return report_failure (error);
  for (guint i = 1; i <= inf_lab_get_n_hosts (lab); i++)
    {
      const char *host = inf_lab_get_host_name (lab, i);
      g_autofree char *address = inf_lab_dup_host_address (lab, host);
      g_print ("%-10s %s\n", host, address);
    }
  g_printerr ("Started lab '%s'. For a shell on a host, run 'infinity lab exec %s -- bash'.\n",
              inf_lab_get_name (lab), inf_lab_get_host_name (lab, 1));
  return EXIT_OK;
}

static void
print_json (JsonBuilder *builder)
{
  g_autoptr (JsonGenerator) generator = json_generator_new ();
  g_autoptr (JsonNode) root = json_builder_get_root (builder);
  g_autofree char *text = NULL;

  json_generator_set_pretty (generator, TRUE);
  json_generator_set_root (generator, root);
  text = json_generator_to_data (generator, NULL);
  g_print ("%s\n", text);
}

static int
run_list (const Options *options)
{
  g_autoptr (GError) error = NULL;
  g_auto (GStrv) names = inf_lab_list (&error);
  g_autoptr (JsonBuilder) builder = json_builder_new ();

  if (!names)
    return report_failure (error);
  json_builder_begin_array (builder);
  for (guint i = 0; names[i]; i++)
    {
      g_autoptr (InfLab) lab = inf_lab_open (names[i], NULL);

      if (!lab) /* The lab stopped after it was listed. */
        continue;
      if (!options->json)
        g_print ("%-20s %u hosts\n", names[i], inf_lab_get_n_hosts (lab));
      json_builder_begin_object (builder);
      json_builder_set_member_name (builder, "name");
      json_builder_add_string_value (builder, names[i]);
      json_builder_set_member_name (builder, "hosts");
      json_builder_add_int_value (builder, inf_lab_get_n_hosts (lab));
      json_builder_end_object (builder);
    }
  json_builder_end_array (builder);
  if (options->json)
    print_json (builder);
  else if (!names[0])
    g_printerr ("No labs are running. Run 'infinity lab start' to start one.\n");
  return EXIT_OK;
}

static const char *
state_word (const InfLabHostStatus *host)
{
  return !host->up ? "down" : host->cut ? "cut" : "up";
}

static void
add_json_host (JsonBuilder *builder, const InfLabHostStatus *host, const char *infinity_home)
{
  json_builder_begin_object (builder);
  json_builder_set_member_name (builder, "name");
  json_builder_add_string_value (builder, host->name);
  json_builder_set_member_name (builder, "address");
  json_builder_add_string_value (builder, host->address);
  json_builder_set_member_name (builder, "up");
  json_builder_add_boolean_value (builder, host->up);
  json_builder_set_member_name (builder, "cut");
  json_builder_add_boolean_value (builder, host->cut);
  json_builder_set_member_name (builder, "loss_percent");
  json_builder_add_double_value (builder, host->loss_percent);
  json_builder_set_member_name (builder, "rate_mbit");
  json_builder_add_double_value (builder, host->rate_mbit);
  json_builder_set_member_name (builder, "delay_ms");
  json_builder_add_double_value (builder, host->delay_ms);
  json_builder_set_member_name (builder, "pid");
  json_builder_add_int_value (builder, host->pid);
  json_builder_set_member_name (builder, "infinity_home");
  json_builder_add_string_value (builder, infinity_home);
  json_builder_end_object (builder);
}

static int
run_status (const Options *options)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLab) lab = open_lab (options, &error);
  g_autoptr (GPtrArray) hosts = lab ? inf_lab_get_status (lab, &error) : NULL;
  g_autoptr (JsonBuilder) builder = json_builder_new ();

  if (!hosts)
    return report_failure (error);
  json_builder_begin_array (builder);
  if (!options->json)
    g_print ("%-10s %-13s %-6s %7s %9s %9s  %s\n", "HOST", "ADDRESS", "STATE", "LOSS %", "MBIT/S",
             "DELAY MS", "INFINITY_HOME");
  for (guint i = 0; i < hosts->len; i++)
    {
      const InfLabHostStatus *host = hosts->pdata[i];
      g_autofree char *home = inf_lab_dup_infinity_home (lab, host->name);
      g_autofree char *rate
          = host->rate_mbit > 0 ? g_strdup_printf ("%g", host->rate_mbit) : g_strdup ("-");

      add_json_host (builder, host, home);
      if (!options->json)
        g_print ("%-10s %-13s %-6s %7g %9s %9g  %s\n", host->name, host->address, state_word (host),
                 host->loss_percent, rate, host->delay_ms, home);
    }
  json_builder_end_array (builder);
  if (options->json)
    print_json (builder);
  return EXIT_OK;
}

static int
run_exec (const Options *options)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLab) lab = open_lab (options, &error);
  char **argv = options->words + 1;
  int status;

  if (argv[0] && strcmp (argv[0], "--") == 0)
    argv++;
  if (!argv[0])
    {
      g_printerr (
          "infinity lab exec: missing command; for example, 'infinity lab exec %s -- bash'\n",
          options->words[0]);
      return EXIT_USAGE;
    }
  if (!lab)
    return report_failure (error);
  if (inf_lab_attach (lab, options->words[0], (const char *const *)argv, &status, &error))
    return WIFEXITED (status) ? WEXITSTATUS (status) : 128 + WTERMSIG (status);
  report_failure (error);
  if (inf_error_is_unreachable (error))
    return EXIT_UNREACHABLE;
  return inf_error_is_not_found (error) ? EXIT_NO_PROGRAM : EXIT_FAILED;
}

/* Runs cut, heal, kill or boot, which take one host. */
static int
run_on_host (const Options *options)
{
  static const struct
  {
    const char *verb;
    gboolean (*run) (InfLab *, const char *, GError **);
  } verbs[] = { { "cut", inf_lab_cut },
                { "heal", inf_lab_heal },
                { "kill", inf_lab_kill },
                { "boot", inf_lab_boot } };
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLab) lab = open_lab (options, &error);

  if (!lab)
    return report_failure (error);
  for (guint i = 0; i < G_N_ELEMENTS (verbs); i++)
    if (strcmp (verbs[i].verb, options->verb) == 0)
      return verbs[i].run (lab, options->words[0], &error) ? EXIT_OK : report_failure (error);
  g_return_val_if_reached (EXIT_FAILED);
}

/* Runs block or unblock, which take a sender and a receiver. */
static int
run_on_pair (const Options *options)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLab) lab = open_lab (options, &error);
  gboolean done;

  if (!lab)
    return report_failure (error);
  done = strcmp (options->verb, "block") == 0
             ? inf_lab_block (lab, options->words[0], options->words[1], &error)
             : inf_lab_unblock (lab, options->words[0], options->words[1], &error);
  return done ? EXIT_OK : report_failure (error);
}

/* Runs loss, rate or delay, which take a host and a number. */
static int
run_with_number (const Options *options)
{
  static const struct
  {
    const char *verb;
    gboolean (*run) (InfLab *, const char *, double, GError **);
  } verbs[] = { { "loss", inf_lab_loss }, { "rate", inf_lab_rate }, { "delay", inf_lab_delay } };
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLab) lab = open_lab (options, &error);
  char *end;
  double value = g_ascii_strtod (options->words[1], &end);

  if (end == options->words[1] || *end)
    {
      g_printerr ("infinity lab %s: '%s' is not a number\n", options->verb, options->words[1]);
      return EXIT_USAGE;
    }
  if (!lab)
    return report_failure (error);
  for (guint i = 0; i < G_N_ELEMENTS (verbs); i++)
    if (strcmp (verbs[i].verb, options->verb) == 0)
      return verbs[i].run (lab, options->words[0], value, &error) ? EXIT_OK
                                                                  : report_failure (error);
  g_return_val_if_reached (EXIT_FAILED);
}

static int
run_stop (const Options *options)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLab) lab = open_lab (options, &error);

  if (!lab || !inf_lab_stop (lab, &error))
    return report_failure (error);
  return EXIT_OK;
}

static const Subcommand subcommands[] = {
  { "start", "", "start a lab in the background",
    "Prints each host's name and address. Does not need root.", 0, 0, run_start },
  { "list", "", "list the running labs", NULL, 0, 0, run_list },
  { "status", "", "show a lab's hosts", NULL, 0, 0, run_status },
  { "exec", "HOST [--] COMMAND…", "run a command on a host",
    "The command inherits standard input, output and error. When run from a terminal, it gets its "
    "own\n"
    "pseudo-terminal. The exit status is the command's, 128 plus the signal number if it was "
    "killed,\n"
    "or 127 if the program or host does not exist.",
    1, G_MAXUINT, run_exec },
  { "cut", "HOST", "disconnect a host from the network",
    "Silently drops all packets to and from the host.", 1, 1, run_on_host },
  { "heal", "HOST", "reconnect a host to the network",
    "Also removes all blocks on packets sent to the host.", 1, 1, run_on_host },
  { "block", "FROM TO", "drop packets from one host to another",
    "Packets in the opposite direction are still delivered.", 2, 2, run_on_pair },
  { "unblock", "FROM TO", "remove a block", NULL, 2, 2, run_on_pair },
  { "loss", "HOST PERCENT", "set a host's packet loss",
    "Drops each packet to or from the host with this probability. 0 turns loss off.", 2, 2,
    run_with_number },
  { "rate", "HOST MBIT", "limit a host's bandwidth",
    "The limit is in Mbit/s (10^6 bits per second) in each direction. 0 removes the limit.", 2, 2,
    run_with_number },
  { "delay", "HOST MS", "add latency to a host's link",
    "Delays each packet to or from the host by MS milliseconds. 0 removes the delay.", 2, 2,
    run_with_number },
  { "kill", "HOST", "simulate a power failure on a host",
    "Kills all of the host's processes and disconnects it. Its home directory is preserved.", 1, 1,
    run_on_host },
  { "boot", "HOST", "start a host that is down",
    "The host keeps its home directory and gets an empty /tmp.", 1, 1, run_on_host },
  { "stop", "", "stop a lab and delete its files",
    "The exit status is 1 if a node crashed while the lab ran.", 0, 0, run_stop },
};

static void
print_help (void)
{
  g_print ("Usage:\n"
           "  infinity lab SUBCOMMAND [OPTION…]\n"
           "\n"
           "Run a virtual network of hosts on this machine, without root. The hosts are named oak, "
           "elm,\n"
           "ash, fir, yew and so on, or h1, h2, …; their addresses are 10.99.0.1, 10.99.0.2, …\n"
           "\n"
           "Subcommands:\n");
  for (guint i = 0; i < G_N_ELEMENTS (subcommands); i++)
    {
      g_autofree char *usage
          = g_strconcat (subcommands[i].verb, " ", subcommands[i].arguments, NULL);
      /* printf() pads by bytes, not by characters. */
      int pad = 28 + (int)strlen (usage) - (int)g_utf8_strlen (usage, -1);
      g_print ("  %-*s%s\n", pad, usage, subcommands[i].summary);
    }
  g_print ("\n"
           "Run 'infinity lab SUBCOMMAND --help' for more information on a subcommand.\n");
}

static gboolean
parse (const Subcommand *subcommand, char **argv, Options *options, char ***ret_words,
       GError **error)
{
  g_autofree char *parameters = g_strdup_printf (
      "%s%s- %s", subcommand->arguments, *subcommand->arguments ? " " : "", subcommand->summary);
  g_autoptr (GOptionContext) context = g_option_context_new (parameters);
  const GOptionEntry name_entry[]
      = { { "name", 'n', 0, G_OPTION_ARG_STRING, &options->name,
            "Name of the lab (default: $INFINITY_LAB, or 'lab')", "NAME" },
          { NULL } };
  const GOptionEntry start_entries[]
      = { { "hosts", 0, 0, G_OPTION_ARG_INT, &options->n_hosts, "Number of hosts (default: 5)",
            "N" },
          { "share", 0, 0, G_OPTION_ARG_FILENAME_ARRAY, &options->share,
            "Share a directory under /tmp or /run with the hosts (may be repeated)", "DIR" },
          { "outside", 0, 0, G_OPTION_ARG_STRING_ARRAY, &options->outside,
            "Add a simulated internet server behind a router (may be repeated)", "NAME=ADDRESS" },
          { NULL } };
  const GOptionEntry json_entry[]
      = { { "json", 0, 0, G_OPTION_ARG_NONE, &options->json, "Print the output as JSON", NULL },
          { NULL } };
  g_autoptr (GArray) entries = g_array_new (TRUE, TRUE, sizeof (GOptionEntry));

  if (subcommand->run != run_list)
    g_array_append_vals (entries, name_entry, 1);
  if (subcommand->run == run_start)
    g_array_append_vals (entries, start_entries, G_N_ELEMENTS (start_entries) - 1);
  if (subcommand->run == run_list || subcommand->run == run_status)
    g_array_append_vals (entries, json_entry, 1);
  g_option_context_add_main_entries (context, (GOptionEntry *)entries->data, NULL);
  if (subcommand->details)
    g_option_context_set_description (context, subcommand->details);
  /* Options after the first positional argument belong to the command that `exec` runs. */
  g_option_context_set_strict_posix (context, TRUE);
  *ret_words = inf_argv_normalize (argv, (GOptionEntry *)entries->data, NULL, TRUE, error);
  return *ret_words && g_option_context_parse_strv (context, ret_words, error);
}

static int
run_subcommand (const Subcommand *subcommand, char **argv)
{
  g_autofree char *program = g_strdup_printf ("infinity lab %s", subcommand->verb);
  g_auto (GStrv) parsed = NULL;
  const char *default_name = g_getenv ("INFINITY_LAB");
  Options options = { .verb = subcommand->verb, .n_hosts = 5 };
  g_autoptr (GError) error = NULL;
  int status = EXIT_USAGE;

  g_set_prgname (program);
  if (!parse (subcommand, argv, &options, &parsed, &error))
    {
      g_printerr ("%s: %s\n", program, error->message);
    }
  else if (g_strv_length (parsed + 1) < subcommand->min_words
           || g_strv_length (parsed + 1) > subcommand->max_words)
    {
      g_printerr ("usage: %s [OPTION…] %s\n", program, subcommand->arguments);
    }
  else
    {
      options.words = parsed + 1;
      if (!options.name)
        options.name = g_strdup (default_name && *default_name ? default_name : "lab");
      status = subcommand->run (&options);
    }
  g_free (options.name);
  g_strfreev (options.share);
  g_strfreev (options.outside);
  return status;
}

/**
 * inf_cmd_lab:
 * @argv: (array length=argc): "lab", a subcommand and its arguments
 *
 * Runs `infinity lab`. See docs/internals/lab.md.
 *
 * Returns: the exit status; for `exec`, that of the executed command
 */
int
inf_cmd_lab (int argc, char **argv)
{
  const char *verb = argc > 1 ? argv[1] : "--help";

  if (strcmp (verb, "--help") == 0 || strcmp (verb, "-h") == 0 || strcmp (verb, "help") == 0)
    {
      print_help ();
      return EXIT_OK;
    }
  for (guint i = 0; i < G_N_ELEMENTS (subcommands); i++)
    if (strcmp (verb, subcommands[i].verb) == 0)
      return run_subcommand (&subcommands[i], argv + 1);
  g_printerr ("infinity lab: unknown subcommand '%s'; run 'infinity lab --help' for a list\n",
              verb);
  return EXIT_USAGE;
}
