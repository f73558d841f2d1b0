#include "common/inf-error.h"
#include "grid/chat/inf-daemon-command.h"

#include <string.h>

/* What mpiexec of Debian 12 and of Debian 13 write, in Infinity's launcher. */
#define ORTED                                                                                      \
  " orted -mca orte_leave_session_attached \"1\" -mca ess \"env\" "                                \
  "-mca ess_base_jobid \"1228275712\" -mca ess_base_vpid 1 -mca ess_base_num_procs \"2\" "         \
  "-mca orte_node_regex \"job-[1:1],[2:10].77.0.2@0(2)\" "                                         \
  "-mca orte_hnp_uri \"1228275712.0;tcp://10.77.0.1:10064\" "                                      \
  "-mca plm \"rsh\" -mca pmix \"^s1,s2,cray,isolated\""
#define PRTED                                                                                      \
  "PRTE_PREFIX=/usr;export PRTE_PREFIX;LD_LIBRARY_PATH=/usr/lib:$LD_LIBRARY_PATH;"                 \
  "export LD_LIBRARY_PATH;/usr/bin/prted --leave-session-attached --prtemca ess \"env\" "          \
  "--prtemca ess_base_nspace \"prterun-job-1-22@0\" --prtemca ess_base_vpid 1 "                    \
  "--prtemca ess_base_num_procs \"3\" "                                                            \
  "--prtemca prte_hnp_uri \"prterun-job-1-22@0.0;tcp://10.77.0.1:10064:16\" "                      \
  "--prtemca PREFIXES \"errmgr,ess\" --prtemca plm_ssh_agent \"/run/infinity/infinity-agent\" "    \
  "--pmixmca ptl_tcp_dynamic_ipv4_ports \"10064\" --prtemca plm \"ssh\""

static void
assert_reads (const char *version, const char *line, const char *expected)
{
  g_autoptr (GError) error = NULL;
  g_auto (GStrv) argv = inf_daemon_command_read (inf_open_mpi_find (version), line, &error);

  g_assert_no_error (error);
  g_autofree char *joined = g_strjoinv (" ", argv);
  g_assert_cmpstr (joined, ==, expected);
}

static void
assert_refused (const char *version, const char *line, const char *words)
{
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_daemon_command_read (inf_open_mpi_find (version), line, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_REFUSED);
  g_assert_nonnull (strstr (error->message, words));
}

static void
test_open_mpi_4 (void)
{
  assert_reads ("4.1.4", ORTED,
                "orted -mca orte_leave_session_attached 1 -mca ess env -mca plm rsh "
                "-mca pmix ^s1,s2,cray,isolated -mca ess_base_jobid 1228275712 "
                "-mca ess_base_vpid 1 -mca ess_base_num_procs 2 "
                "-mca orte_node_regex job-[1:1],[2:10].77.0.2@0(2) "
                "-mca orte_hnp_uri 1228275712.0;tcp://10.77.0.1:10064");
}

static void
test_open_mpi_5 (void)
{
  assert_reads ("5.0.7", PRTED,
                "prted --leave-session-attached --prtemca ess env --prtemca plm ssh "
                "--prtemca ess_base_nspace prterun-job-1-22@0 --prtemca ess_base_vpid 1 "
                "--prtemca ess_base_num_procs 3 "
                "--prtemca prte_hnp_uri prterun-job-1-22@0.0;tcp://10.77.0.1:10064:16");
}

static char *
with (const char *line, const char *name, const char *value)
{
  g_autofree char *found = g_strdup_printf (" %s ", name);
  g_auto (GStrv) parts = g_strsplit (line, found, 2);
  const char *rest = strchr (parts[1], ' ');

  return g_strdup_printf ("%s%s\"%s\"%s", parts[0], found, value, rest);
}

static void
assert_value_refused (const char *name, const char *value)
{
  g_autofree char *line = with (ORTED, name, value);

  assert_refused ("4.1.4", line, name);
}

/* Nothing that is not wanted reaches the command, so only what is wanted can do harm. */
static void
test_refuses_other_values (void)
{
  assert_value_refused ("ess_base_vpid", "");
  assert_value_refused ("ess_base_vpid", "1x");
  assert_value_refused ("ess_base_vpid", "12345678901");
  assert_value_refused ("ess_base_jobid", "$HOME");
  assert_value_refused ("orte_node_regex", "/etc/passwd");
  assert_value_refused ("orte_node_regex", "--prefix");
  assert_value_refused ("orte_node_regex", "`id`");
  assert_value_refused ("orte_hnp_uri", "file:/etc/passwd");
  assert_value_refused ("orte_hnp_uri", "1.0;tcp://192.168.0.1:22");
  assert_value_refused ("orte_hnp_uri", "1.0;tcp6://[::1]:22");
  assert_value_refused ("orte_hnp_uri", "1.0;tcp://10.77.0.1:22;tcp://192.168.0.1:22");
  assert_value_refused ("orte_hnp_uri", "1.0;tcp://10.77.0.1");
}

static void
test_refuses_other_commands (void)
{
  assert_refused ("4.1.4", "", "missing ess_base_jobid");
  assert_refused ("4.1.4", "sh -c id", "missing ess_base_jobid");
  assert_refused ("4.1.4", "orted -mca ess_base_jobid", "missing ess_base_jobid");
  assert_refused ("4.1.4", PRTED, "missing ess_base_jobid");
  assert_refused ("5.0.7", ORTED, "missing ess_base_nspace");
}

static void
test_refuses_what_is_too_large (void)
{
  g_autofree char *long_name = g_strnfill (10000, 'x');
  g_autofree char *blanks = g_strnfill (INF_DAEMON_COMMAND_MAX_BYTES + 1, ' ');
  g_autoptr (GError) error = NULL;

  assert_value_refused ("orte_node_regex", long_name);
  g_assert_null (inf_daemon_command_read (inf_open_mpi_find ("5.0.7"), blanks, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/daemon-command/open-mpi-4", test_open_mpi_4);
  g_test_add_func ("/daemon-command/open-mpi-5", test_open_mpi_5);
  g_test_add_func ("/daemon-command/refuses-other-values", test_refuses_other_values);
  g_test_add_func ("/daemon-command/refuses-other-commands", test_refuses_other_commands);
  g_test_add_func ("/daemon-command/refuses-what-is-too-large", test_refuses_what_is_too_large);
  return g_test_run ();
}
