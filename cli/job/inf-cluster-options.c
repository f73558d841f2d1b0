#include "cli/job/inf-cluster-options.h"

#include <string.h>

const InfForeignOption inf_cluster_options[] = {
  { "np ntasks", .equivalent = "ranks" },
  { "machinefile", .equivalent = "hostfile" },
  { "cpus-per-task cpus-per-proc", .equivalent = "cpus-per-rank" },
  { "J job-name", .equivalent = "name" },
  { "a", .equivalent = "array" },
  { "d dependency", .equivalent = "after" },
  { "gres gpus-per-node", .equivalent = "gpus" },
  { "gpus-per-task ntasks-per-gpu", .advice = "use --gpus with the number of cards for all ranks" },
  { "gmca", .equivalent = "mca" },
  { "oversubscribe overcommit O use-hwthread-cpus",
    .advice
    = "each rank needs its own slot; remove the option, and lower -n if there are too few slots" },
  { "v verbose display-map display-allocation",
    .advice = "the plan lists the hosts, and 'infinity job show' has the details" },
  { "V version", .advice = "use 'infinity --version'" },
  { "nooversubscribe allow-run-as-root mpi parsable",
    .advice = "it is not needed; remove the option" },
  { "npernode ppn perhost ntasks-per-node tasks-per-node ntasks-per-socket ntasks-per-core",
    .advice = "use -N HOSTS --slots RANKS_PER_HOST" },
  { "map-by rank-by pernode bynode byslot npersocket distribution rankfile rf",
    .advice = "place ranks with -N HOSTS --slots RANKS_PER_HOST, or --host NAME:SLOTS,…" },
  { "bind-to bind-to-core bind-to-socket cpu-bind cpu_bind cpu-set cpu-list report-bindings hint",
    .advice = "ranks are not bound to cores; remove the option" },
  { "w nodelist hosts", .advice = "use --host NAME,…" },
  { "F f nodefile default-hostfile", .advice = "use --hostfile FILE" },
  { "nolocal", .advice = "use --exclude with this node's name" },
  { "timeout", .advice = "use --time-limit, such as --time-limit 1800s" },
  { "mem-per-cpu", .advice = "use --mem with the memory per host" },
  { "genv envlist", .advice = "use -x NAME or -x NAME=VALUE for each variable" },
  { "wdir wd path preload-files preload-binary s bcast",
    .advice = "the program starts in the current directory; change to it, and send its files with "
              "--input ." },
  { "output-filename merge-stderr-to-stdout",
    .advice = "redirect the output of 'infinity run', or read it with 'infinity job log'" },
  { "l label tag-output timestamp-output",
    .advice = "output is not labeled; a rank can print $OMPI_COMM_WORLD_RANK" },
  { "u unbuffered", .advice = "output is forwarded line by line; remove the option" },
  { "stdin pty", .advice = "rank 0 reads the standard input of 'infinity run'; remove the option" },
  { "A account qos C constraint reservation",
    .advice = "there is one queue; choose hosts with --host, --exclude or --max-price" },
  { "exclusive", .advice = "use --slots all, or '#SBATCH --exclusive' in a job script" },
  { "multi-prog app", .advice = "write the programs as '-n 1 ./a : -n 7 ./b'" },
  { "wrap", .advice = "name the program after the options" },
  { "mail-type mail-user", .advice = "use --notify" },
  { "prefix prtemca pmixmca",
    .advice = "Infinity starts Open MPI on the hosts itself; remove the option" },
  { NULL },
};

/* Checks whether @selection includes @component. @selection is a list of Open MPI components, or
 * a list of excluded ones if it starts with "^". */
static gboolean
selects (const char *selection, const char *component)
{
  gboolean is_exclusion = *selection == '^';
  g_auto (GStrv) names = g_strsplit (is_exclusion ? selection + 1 : selection, ",", -1);
  gboolean is_listed = g_strv_contains ((const char *const *)names, component);

  if (*selection == '\0')
    return TRUE;
  return is_exclusion ? !is_listed : is_listed;
}

/* Returns the reason why the parameter cannot be set, or NULL if it can. */
static const char *
check_mca (const char *name, const char *value)
{
  if (g_regex_match_simple (
          "^(orte|prte|plm|oob|ras|rmaps|rml|routed|rtc|odls|iof|ess|errmgr|grpcomm|"
          "state|schizo|regx|filem|pmix|hwloc|mca_base_env_list)(_|$)",
          name, 0, 0))
    return "Infinity starts and places the ranks itself";
  if (g_regex_match_simple ("^btl_tcp_(if_|disable_family)", name, 0, 0))
    return "jobs have a private network with one interface";
  if (g_str_equal (name, "btl") && !(selects (value, "tcp") && selects (value, "self")))
    return "ranks communicate over TCP, so btl must include tcp and self";
  if (g_str_equal (name, "pml") && !selects (value, "ob1"))
    return "ranks communicate over TCP, so pml must include ob1";
  if ((g_str_equal (name, "mtl") && *value != '^')
      || (g_str_equal (name, "osc") && g_str_equal (value, "ucx")))
    return "ranks communicate over TCP, which this component does not use";
  if (g_str_has_suffix (name, "_single_copy_mechanism") && !g_str_equal (value, "none"))
    return "each host chooses the mechanism that works in its sandbox";
  return NULL;
}

/**
 * inf_cluster_parse_mca:
 * @setting: NAME=VALUE, from `--mca NAME VALUE`
 * @error: %G_OPTION_ERROR_BAD_VALUE, also for a parameter that would have no effect in a rank or
 *   would keep ranks from communicating
 *
 * Returns: (transfer full) (nullable): the environment variable that sets the parameter in a rank
 */
char *
inf_cluster_parse_mca (const char *setting, GError **error)
{
  const char *equals = strchr (setting, '=');

  if (!g_regex_match_simple ("^\\w+=", setting, G_REGEX_RAW, 0))
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                   "invalid MCA parameter '%s': write --mca NAME VALUE", setting);
      return NULL;
    }
  g_autofree char *name = g_strndup (setting, (gsize)(equals - setting));
  const char *reason = check_mca (name, equals + 1);
  if (reason)
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                   "--mca %s %s is not supported: %s; remove the option", name, equals + 1, reason);
      return NULL;
    }
  return g_strconcat ("OMPI_MCA_", setting, NULL);
}
