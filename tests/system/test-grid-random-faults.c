#include "tests/system/fixture/grid-checks.h"

/* Runs 80 jobs from oak while injecting 100 faults, two at a time. The seed fixes the sequence
 * of faults, but their timing relative to the jobs differs between runs. */

#define SEED 7848
#define N_JOBS 80
#define N_FAULTS 100
#define N_RETRIES 10
#define N_NODES 5
/* The first nodes keep their state on a tmpfs, which can be filled but would not survive a power
 * cut. */
#define N_SMALL_DISKS 2
#define LONGEST_FAULT_MS 4000

typedef enum
{
  KILL,
  POWER_CUT,
  CUT,
  LOSS,
  STOP,
  FULL_DISK,
  CANCEL,
  RECLAIM,
  SUSPEND,
  N_KINDS
} Kind;

typedef struct
{
  Kind kind;
  const char *host;
} Fault;

static Grid *grid;
static char *jobs[N_JOBS];
static gboolean is_cancelled[N_JOBS];
static guint n_jobs;

static Fault
draw_fault (GRand *rand)
{
  Kind kind = g_rand_int_range (rand, 0, N_KINDS);
  gboolean needs_host = kind == RECLAIM || kind == SUSPEND;
  int first = kind == POWER_CUT ? N_SMALL_DISKS + 1 : needs_host ? 2 : 1;
  int last = kind == CANCEL ? 1 : kind == FULL_DISK ? N_SMALL_DISKS : N_NODES;

  return (Fault){ kind, grid_host (grid, g_rand_int_range (rand, first, last + 1)) };
}

static void
inject (Fault fault)
{
  g_test_message ("fault %d on %s", fault.kind, fault.host);
  switch (fault.kind)
    {
    case KILL:
      grid_signal_node (grid, fault.host, SIGKILL);
      grid_await_node_gone (grid, fault.host);
      break;
    case POWER_CUT:
      g_assert_true (inf_lab_request_host (grid->lab, "kill", fault.host, NULL, 0, NULL));
      break;
    case CUT:
      g_assert_true (inf_lab_request_host (grid->lab, "cut", fault.host, NULL, 0, NULL));
      break;
    case LOSS:
      g_assert_true (inf_lab_request_host (grid->lab, "loss", fault.host, NULL, 20, NULL));
      break;
    case STOP:
      grid_must (grid, fault.host, "daemon", "stop", NULL);
      break;
    case FULL_DISK:
      grid_set_disk_full (grid, fault.host, TRUE);
      break;
    case CANCEL:
      is_cancelled[n_jobs - 1] = TRUE;
      grid_result_free (grid_call (grid, "oak", "job", "cancel", jobs[n_jobs - 1], NULL));
      break;
    case RECLAIM:
      grid_must (grid, fault.host, "host", "pause", "--stop", NULL);
      break;
    default:
      grid_must (grid, fault.host, "host", "pause", NULL);
      break;
    }
}

static void
repair (Fault fault)
{
  if (fault.kind == POWER_CUT)
    g_assert_true (inf_lab_request_host (grid->lab, "boot", fault.host, NULL, 0, NULL));
  else if (fault.kind == CUT)
    g_assert_true (inf_lab_request_host (grid->lab, "heal", fault.host, NULL, 0, NULL));
  else if (fault.kind == LOSS)
    g_assert_true (inf_lab_request_host (grid->lab, "loss", fault.host, NULL, 0, NULL));
  else if (fault.kind == FULL_DISK)
    grid_set_disk_full (grid, fault.host, FALSE);
  else if (fault.kind == RECLAIM || fault.kind == SUSPEND)
    grid_must (grid, fault.host, "host", "resume", NULL);
  grid_must (grid, fault.host, "daemon", "start", NULL);
}

/* After its disk was full, a node refuses jobs until its next write succeeds. */
static gboolean
submit_next (gpointer unused)
{
  g_autofree char *to = g_strdup_printf ("/tmp/out-%u", n_jobs);
  g_autofree char *script = g_strdup_printf ("sleep %u; [ $OMPI_COMM_WORLD_RANK != 0 ] || "
                                             "until seq %u 9999 >numbers; do sleep 1; done",
                                             n_jobs % 4, n_jobs);
  g_autoptr (GridResult) result
      = grid_call (grid, "oak", "submit", "-q", "--nodes", n_jobs % 3 ? "1" : "2", "--retries",
                   G_STRINGIFY (N_RETRIES), "--to", to, "/bin/sh", "-c", script, NULL);

  if (result->status != 0)
    return FALSE;
  jobs[n_jobs++] = g_strchomp (g_steal_pointer (&result->out));
  return TRUE;
}

/* Checks the outcome of a job. */
static void
check_job (guint number, guint *n_retried)
{
  g_autoptr (JsonNode) job = grid_job (grid, "oak", jobs[number]);
  g_autofree char *to = g_strdup_printf ("/tmp/out-%u", number);
  g_autofree char *compare = g_strdup_printf ("seq %u 9999 | cmp - %s/numbers", number, to);

  *n_retried += grid_number (job, "attempt") > 1;
  if (is_cancelled[number] && g_str_equal (grid_text (job, "state"), "cancelled"))
    return;
  /* Occasionally a fault hits every attempt. */
  if (grid_number (job, "attempt") > N_RETRIES && g_str_equal (grid_text (job, "state"), "failed"))
    return;
  if (*grid_text (job, "save-error"))
    grid_must (grid, "oak", "job", "retry", jobs[number], NULL);
  /* A full disk can prevent the automatic copy of the outputs, so copy them here. */
  if (g_str_equal (grid_text (job, "state"), "done")
      && strstr (grid_text (job, "notice"), "disk is full"))
    grid_must (grid, "oak", "results", grid_text (job, "name"), "--to", to, NULL);
  else if (grid_wait (grid, "oak", jobs[number]) != 0)
    {
      g_autoptr (GridResult) log = grid_call (grid, "oak", "job", "log", jobs[number], NULL);
      g_autofree char *shown = json_to_string (job, FALSE);

      g_test_message ("not done: %s\n%s", shown, log->out);
      g_test_fail ();
      return;
    }
  grid_must (grid, "oak", "results", "--verify", grid_text (job, "name"), NULL);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", compare, NULL), ==, 0);
}

static void
test_random_faults (void)
{
  g_autoptr (GRand) rand = g_rand_new_with_seed (SEED);
  g_autoptr (Grid) owned = grid = grid_start (N_NODES);
  gint64 spent = 0;
  guint n_retried = 0;

  grid_set_hosting (grid, "oak", FALSE);
  for (guint i = 1; i <= N_NODES; i++)
    {
      if (i <= N_SMALL_DISKS)
        grid_shrink_disk (grid, grid_host (grid, i));
      grid_must (grid, grid_host (grid, i), "host", "set", "--slots", "2", NULL);
    }
  for (guint n_faults = 2; n_faults <= N_FAULTS; n_faults += 2)
    {
      Fault one = draw_fault (rand), other = draw_fault (rand);

      while (other.host == one.host)
        other = draw_fault (rand);
      while (n_jobs < n_faults * N_JOBS / N_FAULTS)
        grid_poll (submit_next, NULL, GRID_TIMEOUT_MS, "a job is accepted");
      inject (one);
      inject (other);
      /* This sleep is the duration of the faults, not a wait for a condition. */
      g_usleep (1000 * g_rand_int_range (rand, 0, LONGEST_FAULT_MS));
      repair (one);
      repair (other);
    }
  grid_await_jobs_finished (grid, "oak", 5 * GRID_TIMEOUT_MS);
  for (guint i = 0; i < N_JOBS; i++)
    check_job (i, &n_retried);
  g_test_message ("%u jobs needed more than one attempt", n_retried);
  g_assert_cmpuint (n_retried, >, 0);
  for (guint i = 1; i <= N_NODES; i++)
    {
      g_autoptr (JsonNode) account = grid_json (grid, grid_host (grid, i), "credits", NULL);
      g_autofree char *text = json_to_string (account, FALSE);

      g_test_message ("account of %s: %s", grid_host (grid, i), text);
    }
  grid_await_clean (grid);
  /* The costs are final only now, because a bill can arrive after its job has ended. */
  for (guint i = 0; i < N_JOBS; i++)
    {
      g_autoptr (JsonNode) job = grid_job (grid, "oak", jobs[i]);

      spent += grid_number (job, "spent");
    }
  /* A job without a bill reports its last voucher, of which the unused part is refunded. */
  g_assert_cmpint (grid_credits (grid, "oak", "paid"), <=, spent);
}

static void
add_tests (void)
{
  g_test_add_func ("/killed/random-faults", test_random_faults);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
