#include "grid/submit/plan/inf-plan.h"

#include "common/inf-host-slots.h"
#include "common/inf-name-list.h"
#include "grid/lease/inf-lease-request.h"
#include "grid/lease/inf-price.h"
#include "common/inf-job-spec.h"

#include <string.h>

/* The most unusable nodes that the error message names. The plan's `rejections` field lists all
 * of them. */
#define MAX_NAMED 4

static void
host_free (gpointer data)
{
  InfPlanHost *host = data;

  g_free (host->name);
  g_free (host);
}

static void
rejection_free (gpointer data)
{
  InfPlanRejection *rejection = data;

  g_free (rejection->name);
  g_free (rejection->reason);
  g_variant_unref (rejection->cause);
  g_free (rejection);
}

static guint64
price_of (const InfPlanCandidate *candidate)
{
  return candidate->is_self ? 0 : candidate->price_ucredits;
}

static guint
slots_per_rank (const InfPlanRequest *request)
{
  return MAX (request->cpus_per_rank, 1);
}

/* Returns how many ranks fit on @candidate. */
static guint
capacity_of (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  return MIN (candidate->slots_free, INF_JOB_SPEC_MAX_SLOTS) / slots_per_rank (request);
}

/* Returns the number of slots that @request needs on @candidate, or 0 if that depends on how the
 * ranks are spread. */
static guint
get_wanted_slots (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  guint slots = 0;

  if (request->all_slots)
    return capacity_of (request, candidate) * slots_per_rank (request);
  inf_host_slots_lookup (request->hosts, candidate->name, &slots);
  return slots > 0 ? slots : request->slots_per_node;
}

/* The reason why a node cannot be used. */
typedef struct
{
  char *reason; /* the message, or NULL if the node is usable */
  GVariant *cause;
} Mismatch;

static void
mismatch_clear (Mismatch *mismatch)
{
  g_clear_pointer (&mismatch->reason, g_free);
  g_clear_pointer (&mismatch->cause, g_variant_unref);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Mismatch, mismatch_clear)

/* Builds the reason why a node cannot be used. Takes ownership of the message @reason and
 * consumes a floating reference to its machine-readable form @cause. */
static Mismatch
mismatch_of (char *reason, GVariant *cause)
{
  return (Mismatch){ reason, g_variant_ref_sink (cause) };
}

static GVariant *
cause_of (const char *code)
{
  return g_variant_new_parsed ("{'code': <%s>}", code);
}

static Mismatch
find_platform_mismatch (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  const char *arch = candidate->arch ? candidate->arch : "";

  if (request->arch && !g_str_equal (arch, request->arch))
    return mismatch_of (
        g_strdup_printf ("architecture is %s, %s needed", *arch ? arch : "unknown", request->arch),
        g_variant_new_parsed ("{'code': <'wrong-architecture'>, 'arch': <%s>, 'needed': <%s>}",
                              arch, request->arch));
  if (request->open_mpi_series && (!candidate->open_mpi_version || !*candidate->open_mpi_version))
    return mismatch_of (g_strdup ("Open MPI is not installed"), cause_of ("no-open-mpi"));
  if (request->open_mpi_series
      && !inf_open_mpi_is_of_series (candidate->open_mpi_version, request->open_mpi_series))
    return mismatch_of (
        g_strdup_printf ("has Open MPI %s, %s needed", candidate->open_mpi_version,
                         request->open_mpi_series),
        g_variant_new_parsed ("{'code': <'wrong-open-mpi'>, 'version': <%s>, 'needed': <%s>}",
                              candidate->open_mpi_version, request->open_mpi_series));
  if (request->program
      && (!candidate->offers
          || !g_strv_contains ((const char *const *)candidate->offers, request->program)))
    return mismatch_of (
        g_strdup_printf ("does not offer '%s'", request->program),
        g_variant_new_parsed ("{'code': <'not-offered'>, 'program': <%s>}", request->program));
  if (request->internet && candidate->internet == INF_PEER_INTERNET_NONE)
    return mismatch_of (g_strdup ("does not allow internet access"), cause_of ("no-internet"));
  if (request->internet && candidate->internet == INF_PEER_INTERNET_SOME
      && inf_name_list_has_all (request->internet))
    return mismatch_of (g_strdup ("allows access to only some internet hosts"),
                        cause_of ("restricted-internet"));
  return (Mismatch){ NULL, NULL };
}

static Mismatch
find_capacity_mismatch (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  guint slots = MAX (get_wanted_slots (request, candidate), slots_per_rank (request));

  if (request->max_price_ucredits > 0 && price_of (candidate) > request->max_price_ucredits)
    {
      g_autofree char *price = inf_credits_format_exact ((gint64)price_of (candidate));
      g_autofree char *limit = inf_credits_format_exact ((gint64)request->max_price_ucredits);
      return mismatch_of (
          g_strdup_printf ("costs %s credits/s, your limit is %s", price, limit),
          g_variant_new_parsed ("{'code': <'too-expensive'>, 'price': <%t>, 'max-price': <%t>}",
                                price_of (candidate), request->max_price_ucredits));
    }
  if (candidate->slots_free < slots)
    return mismatch_of (
        g_strdup_printf ("%u of %u slots free, %u needed", candidate->slots_free,
                         candidate->slots_total, slots),
        g_variant_new_parsed (
            "{'code': <'too-few-slots'>, 'free': <%u>, 'total': <%u>, 'requested': <%u>}",
            candidate->slots_free, candidate->slots_total, slots));
  if (candidate->memory_bytes > 0 && candidate->memory_bytes < request->memory_bytes)
    return mismatch_of (
        g_strdup_printf ("%" G_GUINT64_FORMAT " MiB of memory, %" G_GUINT64_FORMAT " needed",
                         candidate->memory_bytes >> 20, request->memory_bytes >> 20),
        g_variant_new_parsed ("{'code': <'too-little-memory'>, 'bytes': <%t>, 'requested': <%t>}",
                              candidate->memory_bytes, request->memory_bytes));
  gboolean needs_others
      = request->nodes > 0 ? request->nodes > 1 : capacity_of (request, candidate) < request->ranks;
  if (request->shares_folder && needs_others && !candidate->can_share_folder)
    return mismatch_of (g_strdup ("does not support a shared folder"),
                        cause_of ("no-shared-folder"));
  return (Mismatch){ NULL, NULL };
}

static Mismatch
find_mismatch (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  if (request->excluded && g_strv_contains (request->excluded, candidate->name))
    return mismatch_of (g_strdup ("excluded"), cause_of ("excluded"));
  if (candidate->has_declined)
    return mismatch_of (g_strdup ("the owner declined the job"), cause_of ("declined"));
  if (candidate->exclusion)
    return mismatch_of (g_strdup (candidate->exclusion), cause_of ("failed-before"));
  if (candidate->unreachable)
    return mismatch_of (
        g_strdup_printf ("cannot reach %s", candidate->unreachable),
        g_variant_new_parsed ("{'code': <'cannot-reach'>, 'other': <%s>}", candidate->unreachable));
  if (!candidate->is_alive)
    return mismatch_of (g_strdup ("offline"), cause_of ("offline"));
  if (candidate->lacks_address)
    return mismatch_of (g_strdup ("has no network address yet"), cause_of ("offline"));
  if (!candidate->is_hosting)
    return mismatch_of (
        g_strdup (candidate->is_self ? "this node is not accepting jobs" : "not accepting jobs"),
        cause_of ("not-hosting"));
  if (candidate->release_order < 0)
    return mismatch_of (g_strdup ("runs an older release of Infinity, update that node"),
                        cause_of ("older-release"));
  if (candidate->release_order > 0)
    return mismatch_of (g_strdup ("runs a newer release of Infinity, update this node"),
                        cause_of ("newer-release"));
  Mismatch mismatch = find_platform_mismatch (request, candidate);
  return mismatch.reason ? mismatch : find_capacity_mismatch (request, candidate);
}

static int
compare_numbers (guint64 a, guint64 b)
{
  return (a > b) - (a < b);
}

/* Returns the load per slot, so that machines of different sizes are comparable. */
static guint64
load_share (const InfPlanCandidate *candidate)
{
  return (guint64)candidate->load_milli * 1000 / MAX (candidate->slots_total, 1);
}

/* Orders by lowest price, then no need for approval, most free slots, lowest load and lowest
 * latency. The id breaks ties, so that the same grid always gives the same plan. */
static int
compare_candidates (gconstpointer a, gconstpointer b)
{
  const InfPlanCandidate *left = *(const InfPlanCandidate *const *)a;
  const InfPlanCandidate *right = *(const InfPlanCandidate *const *)b;
  guint64 left_rtt = left->is_self ? 0 : (guint64)left->rtt_us;
  guint64 right_rtt = right->is_self ? 0 : (guint64)right->rtt_us;
  int order = compare_numbers (price_of (left), price_of (right));

  if (order == 0)
    order = left->asks_owner - right->asks_owner;
  if (order == 0)
    order = compare_numbers (right->slots_free, left->slots_free);
  if (order == 0)
    order = compare_numbers (load_share (left), load_share (right));
  if (order == 0)
    order = compare_numbers (left_rtt, right_rtt);
  return order != 0 ? order : inf_peer_id_compare (&left->id, &right->id);
}

static int
compare_rejections (gconstpointer a, gconstpointer b)
{
  const InfPlanRejection *left = *(const InfPlanRejection *const *)a;
  const InfPlanRejection *right = *(const InfPlanRejection *const *)b;
  int order = g_strcmp0 (left->name, right->name);

  return order != 0 ? order : inf_peer_id_compare (&left->id, &right->id);
}

static void
reject (GPtrArray *rejections, const InfPlanCandidate *candidate, Mismatch mismatch)
{
  InfPlanRejection *rejection = g_new0 (InfPlanRejection, 1);

  rejection->id = candidate->id;
  rejection->name = g_strdup (candidate->name);
  rejection->reason = mismatch.reason;
  rejection->cause = mismatch.cause;
  g_ptr_array_add (rejections, rejection);
}

/* Returns: (transfer container): the candidates that the request allows, in order of preference */
static GPtrArray *
order_candidates (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                  guint n_candidates, GPtrArray *rejections)
{
  GPtrArray *line = g_ptr_array_new ();

  if (!request->hosts || !request->hosts[0])
    {
      for (guint i = 0; i < n_candidates; i++)
        g_ptr_array_add (line, (gpointer)&candidates[i]);
      g_ptr_array_sort (line, compare_candidates);
      return line;
    }
  for (const char *const *entry = request->hosts; *entry; entry++)
    {
      guint n_before = line->len, slots;
      g_autofree char *name = inf_host_slots_parse (*entry, &slots);

      for (guint i = 0; i < n_candidates; i++)
        if (g_str_equal (candidates[i].name, name))
          g_ptr_array_add (line, (gpointer)&candidates[i]);
      if (line->len == n_before)
        reject (rejections, &(InfPlanCandidate){ .name = name },
                mismatch_of (g_strdup ("no node has this name"), cause_of ("unknown-host")));
    }
  return line;
}

/* Returns: (transfer container): the usable candidates; the others are added to @rejections */
static GPtrArray *
filter_usable (const InfPlanRequest *request, const InfPlanCandidate *candidates,
               guint n_candidates, GPtrArray *rejections)
{
  g_autoptr (GPtrArray) line = order_candidates (request, candidates, n_candidates, rejections);
  GPtrArray *usable = g_ptr_array_new ();

  for (guint i = 0; i < line->len; i++)
    {
      Mismatch mismatch = find_mismatch (request, line->pdata[i]);
      if (mismatch.reason)
        reject (rejections, line->pdata[i], mismatch);
      else
        g_ptr_array_add (usable, line->pdata[i]);
    }
  g_ptr_array_sort (rejections, compare_rejections);
  return usable;
}

/* Returns the highest number of slots per node, below the requested number, for which there
 * would be enough hosts. Returns 0 if there is none. */
static guint
find_slots_that_satisfy (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                         guint n_candidates)
{
  InfPlanRequest relaxed = *request;

  while (relaxed.slots_per_node-- > slots_per_rank (request))
    {
      g_autoptr (GPtrArray) rejections = g_ptr_array_new_with_free_func (rejection_free);
      g_autoptr (GPtrArray) usable = filter_usable (&relaxed, candidates, n_candidates, rejections);
      if (usable->len >= request->nodes)
        return relaxed.slots_per_node;
    }
  return 0;
}

/* Returns the lowest price limit that would give enough hosts, or 0 if none. */
static guint64
find_price_that_satisfies (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                           guint n_candidates)
{
  InfPlanRequest relaxed = *request;
  g_autoptr (GPtrArray) rejections = g_ptr_array_new_with_free_func (rejection_free);

  relaxed.max_price_ucredits = 0;
  g_autoptr (GPtrArray) usable = filter_usable (&relaxed, candidates, n_candidates, rejections);
  g_ptr_array_sort (usable, compare_candidates);
  return usable->len < request->nodes ? 0 : price_of (usable->pdata[request->nodes - 1]);
}

static int
compare_memory (gconstpointer a, gconstpointer b)
{
  const InfPlanCandidate *left = *(const InfPlanCandidate *const *)a;
  const InfPlanCandidate *right = *(const InfPlanCandidate *const *)b;

  return compare_numbers (right->memory_bytes, left->memory_bytes);
}

/* Returns the largest memory size that would give enough hosts, or 0 if none. */
static guint64
find_memory_that_satisfies (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                            guint n_candidates)
{
  InfPlanRequest relaxed = *request;
  g_autoptr (GPtrArray) rejections = g_ptr_array_new_with_free_func (rejection_free);
  const InfPlanCandidate *last;

  relaxed.memory_bytes = 0;
  g_autoptr (GPtrArray) usable = filter_usable (&relaxed, candidates, n_candidates, rejections);
  if (usable->len < request->nodes)
    return 0;
  g_ptr_array_sort (usable, compare_memory);
  last = usable->pdata[request->nodes - 1];
  return last->memory_bytes;
}

static void
advise (GVariantDict *cause, const char *option, guint64 value)
{
  g_variant_dict_insert (cause, "try", "s", option);
  g_variant_dict_insert (cause, "value", "t", value);
}

/* Suggests a separate job folder on each host if that would make enough hosts usable. The advice
 * is added to the message @text and to its machine-readable form @cause. Returns whether it was
 * added. */
static gboolean
advise_separate_folders (GString *text, GVariantDict *cause, const InfPlanRequest *request,
                         const InfPlanCandidate *candidates, guint n_candidates)
{
  InfPlanRequest relaxed = *request;

  if (!request->shares_folder)
    return FALSE;
  relaxed.shares_folder = FALSE;
  g_autoptr (InfPlan) plan = inf_plan_new (&relaxed, candidates, n_candidates);
  if (plan->hosts->len == 0)
    return FALSE;
  advise (cause, "separate-folders", 1);
  g_string_append (text, "; a shared folder requires /dev/fuse. If the ranks share no files and "
                         "use no MPI-IO, try --separate-folders");
  return TRUE;
}

static gboolean
is_program_missing (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                    guint n_candidates)
{
  InfPlanRequest relaxed = *request;

  relaxed.program = NULL;
  for (guint i = 0; request->program && i < n_candidates; i++)
    if (inf_plan_can_use (&relaxed, &candidates[i]))
      return TRUE;
  return FALSE;
}

static gboolean
lacks_cpus_for_a_rank (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                       guint n_candidates)
{
  guint most_slots = 0;

  for (guint i = 0; i < n_candidates; i++)
    most_slots = MAX (most_slots, candidates[i].slots_total);
  return most_slots > 0 && most_slots < slots_per_rank (request);
}

/* Appends a suggestion: a single option change that would give enough hosts if there is one,
 * otherwise general advice. */
static void
append_suggestion (GString *text, GVariantDict *cause, const InfPlanRequest *request,
                   const InfPlanCandidate *candidates, guint n_candidates, guint n_usable)
{
  guint slots = find_slots_that_satisfy (request, candidates, n_candidates);
  guint64 price_ucredits = find_price_that_satisfies (request, candidates, n_candidates);
  guint64 memory_bytes = find_memory_that_satisfies (request, candidates, n_candidates);

  if (slots > 0)
    {
      advise (cause, "slots", slots);
      g_string_append_printf (text, "; try --slots %u", slots);
    }
  else if (price_ucredits > 0)
    {
      g_autofree char *price = inf_ucredits_to_text ((gint64)price_ucredits);
      advise (cause, "max-price", price_ucredits);
      g_string_append_printf (text, "; try --max-price %s", price);
    }
  else if (memory_bytes >> 20 > 0)
    {
      advise (cause, "memory", memory_bytes >> 20 << 20);
      g_string_append_printf (text, "; try --memory %" G_GUINT64_FORMAT "M", memory_bytes >> 20);
    }
  else if (n_usable > 0 && inf_host_slots_count (request->hosts) == 0)
    {
      advise (cause, "nodes", n_usable);
      g_string_append_printf (text, "; try --nodes %u", n_usable);
    }
  else if (is_program_missing (request, candidates, n_candidates))
    g_string_append_printf (text,
                            "; give the program's path to send it with the job, or ask host owners "
                            "to run 'infinity host set --offers %s'",
                            request->program);
  else if (lacks_cpus_for_a_rank (request, candidates, n_candidates))
    g_string_append (text, "; try a smaller --cpus-per-rank");
  else if (request->hosts && request->hosts[0])
    g_string_append (text, "; run 'infinity peers' to list the hosts");
  else if (request->internet)
    g_string_append (
        text, "; host owners can allow internet access with 'infinity host set --internet=yes'");
  else
    g_string_append (text, "; run 'infinity host start' on more nodes");
}

static void
append_rejections (GString *text, GVariantDict *cause, GPtrArray *rejections)
{
  GVariantBuilder unusable;

  g_variant_builder_init (&unusable, G_VARIANT_TYPE ("a(sa{sv})"));
  for (guint i = 0; i < MIN (rejections->len, MAX_NAMED); i++)
    {
      const InfPlanRejection *rejection = g_ptr_array_index (rejections, i);
      g_string_append_printf (text, "%s%s: %s", i == 0 ? " (" : "; ", rejection->name,
                              rejection->reason);
      g_variant_builder_add (&unusable, "(s@a{sv})", rejection->name, rejection->cause);
    }
  g_variant_dict_insert (cause, "unusable", "a(sa{sv})", &unusable);
  g_variant_dict_insert (cause, "unusable-more", "u",
                         rejections->len - MIN (rejections->len, MAX_NAMED));
  if (rejections->len > MAX_NAMED)
    g_string_append_printf (text, "; and %u more", rejections->len - MAX_NAMED);
  if (rejections->len > 0)
    g_string_append_c (text, ')');
}

static void
explain_missing_hosts (InfPlan *plan, const InfPlanRequest *request,
                       const InfPlanCandidate *candidates, guint n_candidates, guint n_usable)
{
  g_auto (GVariantDict) cause = G_VARIANT_DICT_INIT (NULL);
  GString *text = g_string_new (NULL);
  InfPlanRequest least = *request;

  least.nodes = MAX (request->nodes, 1);
  g_variant_dict_insert (&cause, "code", "s", "too-few-hosts");
  g_variant_dict_insert (&cause, "found", "u", n_usable);
  g_variant_dict_insert (&cause, "requested", "u", least.nodes);
  g_string_append_printf (text, "not enough hosts: %u of %u available", n_usable, least.nodes);
  append_rejections (text, &cause, plan->rejections);
  if (!advise_separate_folders (text, &cause, request, candidates, n_candidates))
    append_suggestion (text, &cause, &least, candidates, n_candidates, n_usable);
  plan->code = INF_ERROR_NO_HOSTS;
  plan->reason = g_string_free (text, FALSE);
  plan->cause = g_variant_ref_sink (g_variant_dict_end (&cause));
}

static void
explain_missing_slots (InfPlan *plan, const InfPlanRequest *request,
                       const InfPlanCandidate *candidates, guint n_candidates, guint capacity)
{
  guint n_slots = capacity * slots_per_rank (request),
        n_needed = request->ranks * slots_per_rank (request);
  g_auto (GVariantDict) cause = G_VARIANT_DICT_INIT (NULL);
  GString *text = g_string_new (NULL);

  g_variant_dict_insert (&cause, "code", "s", "too-many-ranks");
  g_variant_dict_insert (&cause, "found", "u", n_slots);
  g_variant_dict_insert (&cause, "requested", "u", n_needed);
  g_string_append_printf (text, "not enough free slots: %u of %u available", n_slots, n_needed);
  append_rejections (text, &cause, plan->rejections);
  if (!advise_separate_folders (text, &cause, request, candidates, n_candidates))
    g_string_append_printf (text, "; try -n %u", capacity);
  plan->code = INF_ERROR_NO_HOSTS;
  plan->reason = g_string_free (text, FALSE);
  plan->cause = g_variant_ref_sink (g_variant_dict_end (&cause));
}

static void
add_host (InfPlan *plan, const InfPlanCandidate *candidate, guint slots)
{
  InfPlanHost *host = g_new0 (InfPlanHost, 1);

  host->id = candidate->id;
  host->name = g_strdup (candidate->name);
  host->slots = slots;
  host->price_ucredits = price_of (candidate);
  g_ptr_array_add (plan->hosts, host);
}

static int
compare_capacity (gconstpointer a, gconstpointer b)
{
  return compare_numbers ((*(const InfPlanCandidate *const *)b)->slots_free,
                          (*(const InfPlanCandidate *const *)a)->slots_free);
}

static guint
capacity_of_first (const InfPlanRequest *request, GPtrArray *candidates, guint n)
{
  guint capacity = 0;

  for (guint i = 0; i < MIN (n, candidates->len); i++)
    capacity += capacity_of (request, candidates->pdata[i]);
  return capacity;
}

/* Spreads the ranks over as few hosts as possible. The largest hosts determine how many are
 * needed. Hosts are then taken in order of preference, skipping any that would leave too few
 * slots for the remaining ranks. */
static void
spread_ranks (InfPlan *plan, const InfPlanRequest *request, const InfPlanCandidate *candidates,
              guint n_candidates, GPtrArray *usable)
{
  g_autoptr (GPtrArray) largest = g_ptr_array_copy (usable, NULL, NULL);
  g_autoptr (GPtrArray) chosen = g_ptr_array_new ();
  guint nodes = request->nodes, capacity;

  g_ptr_array_sort (largest, compare_capacity);
  capacity = capacity_of_first (request, largest, nodes > 0 ? nodes : INF_JOB_SPEC_MAX_NODES);
  if (capacity < request->ranks)
    {
      explain_missing_slots (plan, request, candidates, n_candidates, capacity);
      return;
    }
  while (capacity_of_first (request, largest, nodes) < request->ranks)
    nodes++;

  capacity = 0;
  for (guint i = 0; chosen->len < nodes; i++)
    {
      InfPlanCandidate *candidate = usable->pdata[i];

      g_ptr_array_remove (largest, candidate);
      if (capacity + capacity_of (request, candidate)
              + capacity_of_first (request, largest, nodes - chosen->len - 1)
          < request->ranks)
        continue;
      capacity += capacity_of (request, candidate);
      g_ptr_array_add (chosen, candidate);
      add_host (plan, candidate, 0);
    }

  for (guint i = 0, n_placed = 0; n_placed < request->ranks; i = (i + 1) % nodes)
    {
      InfPlanHost *host = plan->hosts->pdata[i];

      if (host->slots == capacity_of (request, chosen->pdata[i]) * slots_per_rank (request))
        continue;
      host->slots += slots_per_rank (request);
      n_placed++;
    }
}

static guint64
cost_of_all (GPtrArray *hosts, guint64 served_ms)
{
  guint64 total_ucredits = 0;

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfPlanHost *host = g_ptr_array_index (hosts, i);
      total_ucredits
          = inf_ucredits_add (total_ucredits, inf_price_cost (host->price_ucredits, served_ms));
    }
  return total_ucredits;
}

/* Returns the longest time for which the balance covers all hosts. Each host's cost is rounded
 * up separately, so plain division can overshoot; bisection finds the exact bound. */
static guint64
find_funded_ms (const InfPlan *plan, guint64 limit_ms, guint64 balance_ucredits)
{
  guint64 low = 0, high = limit_ms;

  while (low < high)
    {
      guint64 middle = low + (high - low + 1) / 2;
      if (cost_of_all (plan->hosts, middle) <= balance_ucredits)
        low = middle;
      else
        high = middle - 1;
    }
  return low;
}

static void
explain_missing_credits (InfPlan *plan, const InfPlanRequest *request, guint64 least_ms)
{
  guint64 needed_ucredits = cost_of_all (plan->hosts, least_ms);
  g_autofree char *needed = inf_credits_format_exact ((gint64)needed_ucredits);
  g_autofree char *available = inf_credits_format_exact ((gint64)request->balance_ucredits);
  g_autofree char *per_second = inf_credits_format_exact ((gint64)cost_of_all (plan->hosts, 1000));

  plan->code = INF_ERROR_NO_CREDITS;
  plan->reason = g_strdup_printf (
      "not enough credits: %s available, %s needed to start (%s per second); try fewer --nodes or "
      "a lower --max-price, or earn credits with 'infinity host start'",
      available, needed, per_second);
  plan->cause = g_variant_ref_sink (g_variant_new_parsed (
      "{'code': <'too-few-credits'>, 'free': <%t>, 'needed': <%t>, 'price': <%t>}",
      request->balance_ucredits, needed_ucredits, plan->price_per_second_ucredits));
}

static void
fund (InfPlan *plan, const InfPlanRequest *request)
{
  guint64 limit_ms = inf_price_served_ms (request->time_limit_us);
  guint64 least_ms = MIN (limit_ms, (guint64)INF_PLAN_MIN_FUNDED_US / 1000);
  guint64 funded_ms = find_funded_ms (plan, limit_ms, request->balance_ucredits);

  plan->price_per_second_ucredits = cost_of_all (plan->hosts, 1000);
  plan->worst_case_ucredits = cost_of_all (plan->hosts, limit_ms);
  plan->is_underfunded = funded_ms < limit_ms;
  plan->funded_us = MIN ((gint64)funded_ms * 1000, MAX (request->time_limit_us, 0));
  for (guint i = 0; i < plan->hosts->len; i++)
    {
      InfPlanHost *host = g_ptr_array_index (plan->hosts, i);
      host->escrow_ucredits = inf_price_cost (host->price_ucredits, funded_ms);
    }
  if (funded_ms < least_ms)
    explain_missing_credits (plan, request, least_ms);
}

/**
 * inf_plan_new:
 * @candidates: (array length=n_candidates): every known node, including the submitter
 *
 * Chooses hosts. This reserves nothing, and each host may still refuse. If only credits are
 * lacking, the plan still lists the hosts and their prices.
 *
 * Returns: (transfer full): the plan, which may be impossible
 */
InfPlan *
inf_plan_new (const InfPlanRequest *request, const InfPlanCandidate *candidates, guint n_candidates)
{
  InfPlan *plan = g_rc_box_new0 (InfPlan);

  plan->hosts = g_ptr_array_new_with_free_func (host_free);
  plan->rejections = g_ptr_array_new_with_free_func (rejection_free);
  if (request->launch_blocked_reason)
    {
      plan->code = INF_ERROR_UNSUPPORTED;
      plan->reason
          = g_strdup_printf ("this node cannot launch jobs: %s", request->launch_blocked_reason);
      plan->cause = g_variant_ref_sink (g_variant_new_parsed (
          "{'code': <'cannot-launch'>, 'detail': <%s>}", request->launch_blocked_reason));
      return plan;
    }
  g_autoptr (GPtrArray) usable
      = filter_usable (request, candidates, n_candidates, plan->rejections);
  if (usable->len < MAX (request->nodes, 1))
    explain_missing_hosts (plan, request, candidates, n_candidates, usable->len);
  else if (get_wanted_slots (request, usable->pdata[0]) == 0)
    spread_ranks (plan, request, candidates, n_candidates, usable);
  else
    for (guint i = 0; i < request->nodes; i++)
      add_host (plan, usable->pdata[i], get_wanted_slots (request, usable->pdata[i]));
  if (inf_plan_is_possible (plan))
    fund (plan, request);
  return plan;
}

/**
 * inf_plan_new_impossible:
 * @cause: the machine-readable code for the reason; see #InfJob.cause
 * @reason: the message for the user
 *
 * Returns: (transfer full): an impossible plan whose reason concerns no particular host
 */
InfPlan *
inf_plan_new_impossible (const char *cause, const char *reason)
{
  InfPlan *plan = g_rc_box_new0 (InfPlan);

  plan->hosts = g_ptr_array_new ();
  plan->rejections = g_ptr_array_new ();
  plan->code = INF_ERROR_NO_HOSTS;
  plan->reason = g_strdup (reason);
  plan->cause = g_variant_ref_sink (cause_of (cause));
  return plan;
}

InfPlan *
inf_plan_ref (InfPlan *plan)
{
  return g_rc_box_acquire (plan);
}

static void
plan_clear (gpointer data)
{
  InfPlan *plan = data;

  g_ptr_array_unref (plan->hosts);
  g_ptr_array_unref (plan->rejections);
  g_free (plan->reason);
  g_clear_pointer (&plan->cause, g_variant_unref);
}

void
inf_plan_unref (InfPlan *plan)
{
  if (plan)
    g_rc_box_release_full (plan, plan_clear);
}

gboolean
inf_plan_is_possible (const InfPlan *plan)
{
  return plan->reason == NULL;
}

/**
 * inf_plan_can_use:
 *
 * Returns: whether @candidate meets the requirements of @request
 */
gboolean
inf_plan_can_use (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  g_auto (Mismatch) mismatch = find_mismatch (request, candidate);

  return !mismatch.reason
         && (!request->hosts || !request->hosts[0]
             || inf_host_slots_lookup (request->hosts, candidate->name, NULL));
}

static gboolean
are_same_names (const char *const *one, const char *const *other)
{
  return one && other ? g_strv_equal (one, other) : one == other;
}

/**
 * inf_plan_request_equal:
 *
 * Compares two requests that the same submitter made at the same time.
 *
 * Returns: whether they would get the same plan in any grid
 */
gboolean
inf_plan_request_equal (const InfPlanRequest *one, const InfPlanRequest *other)
{
  return one->nodes == other->nodes && one->slots_per_node == other->slots_per_node
         && one->all_slots == other->all_slots && one->ranks == other->ranks
         && one->cpus_per_rank == other->cpus_per_rank && one->memory_bytes == other->memory_bytes
         && one->time_limit_us == other->time_limit_us
         && one->max_price_ucredits == other->max_price_ucredits
         && are_same_names (one->hosts, other->hosts)
         && are_same_names (one->excluded, other->excluded)
         && g_strcmp0 (one->program, other->program) == 0 && g_strcmp0 (one->arch, other->arch) == 0
         && g_strcmp0 (one->open_mpi_series, other->open_mpi_series) == 0
         && g_strcmp0 (one->internet, other->internet) == 0
         && one->shares_folder == other->shares_folder;
}
