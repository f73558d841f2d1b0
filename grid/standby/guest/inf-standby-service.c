#include "grid/standby/guest/inf-standby-service.h"

#include "grid/lease/inf-kept-lease.h"
#include "grid/standby/guest/inf-guest-account.h"

#include <string.h>

#define MAX_GUESTS 100
/* The parts of the owner's disk limit that one guest may use, and all together. */
#define GUEST_SHARE 4
#define TOTAL_SHARE 2

struct _InfStandbyService
{
  GObject parent;

  InfGuestServices services;
  InfHostService *host; /* NULL once it is stopped */
  GPtrArray *guests;
  bool has_battery;
  bool is_enabled;
  gint64 started_boottime_us;
  GVariant *announced; /* the last list of guests */
  guint timer;         /* runs while there are guests */
};

G_DEFINE_FINAL_TYPE (InfStandbyService, inf_standby_service, G_TYPE_OBJECT)

static void
inf_standby_service_finalize (GObject *object)
{
  InfStandbyService *self = INF_STANDBY_SERVICE (object);

  g_clear_pointer (&self->announced, g_variant_unref);
  g_ptr_array_unref (self->guests);
  G_OBJECT_CLASS (inf_standby_service_parent_class)->finalize (object);
}

static void
inf_standby_service_class_init (InfStandbyServiceClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_standby_service_finalize;
  g_signal_new ("changed", INF_TYPE_STANDBY_SERVICE, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
}

static void
inf_standby_service_init (InfStandbyService *self)
{
  self->guests = g_ptr_array_new_with_free_func (g_object_unref);
  self->started_boottime_us = inf_clock_get_boottime_us ();
}

static InfGuest *
find_guest (InfStandbyService *self, const InfPeerId *id)
{
  for (guint i = 0; i < self->guests->len; i++)
    if (inf_peer_id_equal (inf_guest_get_id (self->guests->pdata[i]), id))
      return self->guests->pdata[i];
  return NULL;
}

static guint64
count_held_bytes (InfStandbyService *self)
{
  guint64 size_bytes = 0;

  for (guint i = 0; i < self->guests->len; i++)
    size_bytes += inf_standby_store_count_bytes (self->services.store,
                                                 inf_guest_get_id (self->guests->pdata[i]), NULL);
  return size_bytes;
}

/* What a guest holds stays within its quota when jobs or other guests need the space. */
static guint64
find_quota (InfStandbyService *self, const InfPeerId *id)
{
  InfHostDisk *disk = self->host->leases->disk;
  guint64 limit_bytes = inf_host_disk_get_limit (disk);
  guint64 total_bytes = limit_bytes / TOTAL_SHARE;
  guint64 free_bytes = MIN (total_bytes - MIN (count_held_bytes (self), total_bytes),
                            inf_host_disk_get_software_space (G_OBJECT (disk)));

  return MIN (limit_bytes / GUEST_SHARE,
              inf_standby_store_count_bytes (self->services.store, id, NULL) + free_bytes);
}

static InfGuestTerms
decide_terms (InfStandbyService *self, const InfPeerId *id)
{
  const InfJobContext *context = self->services.context;
  const InfHostPolicy *policy = inf_host_admission_get_policy (self->host->admission);
  const InfHostState state = { .peer_id = *inf_keypair_get_peer_id (context->keypair) };
  const InfTenant tenant = inf_tenant_make (id, id);
  bool is_hosting = policy->hosting && !context->blocked_reason;
  const InfMember *member = inf_membership_lookup (inf_gossip_get_membership (context->gossip), id);
  bool is_member = member && !member->is_removed && !inf_peer_id_equal (id, &state.peer_id);

  return (InfGuestTerms){
    .is_welcome = self->is_enabled && is_hosting && is_member
                  && inf_host_policy_admits (policy, &state, &tenant),
    .quota_bytes = find_quota (self, id),
    .price_ucredits = policy->price_ucredits,
  };
}

/* Returns: (transfer full) (element-type InfGuestView) */
GPtrArray *
inf_standby_service_list_guests (InfStandbyService *self)
{
  GPtrArray *views = inf_record_list_new ();

  for (guint i = 0; i < self->guests->len; i++)
    {
      const InfPeerId *id = inf_guest_get_id (self->guests->pdata[i]);
      const InfMember *member
          = inf_membership_lookup (inf_gossip_get_membership (self->services.context->gossip), id);
      g_autofree char *name = member ? g_strdup (member->name) : inf_peer_id_to_short (id);
      InfGuestView view;

      if (!inf_guest_describe (self->guests->pdata[i], &view))
        continue;
      view.submitter = name;
      inf_record_list_add (views, &inf_guest_view_type, &view);
    }
  return views;
}

static void
announce (InfStandbyService *self)
{
  g_autoptr (GPtrArray) views = inf_standby_service_list_guests (self);
  g_autoptr (GVariant) value
      = g_variant_ref_sink (inf_record_list_to_variant (&inf_guest_view_type, views));

  inf_host_disk_set_held_bytes (self->host->leases->disk, count_held_bytes (self));
  if (self->announced && g_variant_equal (self->announced, value))
    return;
  g_clear_pointer (&self->announced, g_variant_unref);
  self->announced = g_steal_pointer (&value);
  g_signal_emit_by_name (self, "changed");
}

static void
remove_if_gone (InfStandbyService *self, InfGuest *guest)
{
  if (!inf_guest_is_gone (guest))
    return;
  inf_guest_stop (guest);
  g_ptr_array_remove (self->guests, guest);
}

static gboolean
on_timer (gpointer user_data)
{
  InfStandbyService *self = user_data;

  for (guint i = self->guests->len; i-- > 0;)
    {
      InfGuest *guest = self->guests->pdata[i];
      const InfGuestTerms terms = decide_terms (self, inf_guest_get_id (guest));

      inf_guest_set_terms (guest, &terms);
      if (!self->is_enabled)
        inf_guest_drop_copy (guest, true);
      inf_guest_tick (guest);
      remove_if_gone (self, guest);
    }
  announce (self);
  if (self->guests->len > 0)
    return G_SOURCE_CONTINUE;
  self->timer = 0;
  return G_SOURCE_REMOVE;
}

static InfGuest *
add_guest (InfStandbyService *self, InfGuestRecord *record)
{
  InfGuest *guest = inf_guest_new (&self->services, record);

  g_ptr_array_add (self->guests, guest);
  if (self->timer == 0)
    self->timer = g_timeout_add (1000, on_timer, self);
  return guest;
}

static InfGuest *
admit (InfStandbyService *self, const InfPeerId *id)
{
  InfGuestRecord *record = inf_record_new (&inf_guest_record_type);

  record->id = *id;
  record->grid = self->services.context->grid_id;
  InfGuest *guest = add_guest (self, record);
  inf_record_unref (record);
  return guest;
}

static void
on_call (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfStandbyService *self = user_data;
  const InfRpcMethod *method = inf_rpc_get_method (call);
  const InfPeerId id = *inf_rpc_get_peer_id (call);

  if (!self->host)
    {
      inf_rpc_return_new_error (call, INF_ERROR_UNREACHABLE, "the standby is shutting down");
      return;
    }
  InfGuest *guest = find_guest (self, &id);
  const InfGuestTerms terms = decide_terms (self, &id);
  bool is_new_request = method == &inf_method_standby_offer || method == &inf_method_standby_lease;
  bool has_room = guest || self->guests->len < MAX_GUESTS;

  if (is_new_request && !(terms.is_welcome && has_room))
    inf_rpc_return_new_error (call, INF_ERROR_REFUSED, "the host does not hold your jobs");
  else if (method == &inf_method_standby_offer)
    inf_rpc_return (call,
                    &(InfStandbyOffer){ self->has_battery,
                                        inf_clock_get_boottime_us () - self->started_boottime_us,
                                        terms.quota_bytes });
  else if (guest || is_new_request)
    {
      guest = guest ?: admit (self, &id);
      inf_guest_set_terms (guest, &terms);
      inf_guest_serve (guest, call);
      remove_if_gone (self, guest);
    }
  else if (method == &inf_method_standby_close)
    inf_guest_account_return_bill (self->services.context, call);
  else
    inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "the host has none of your jobs");
}

static gboolean
on_lease_checked (InfSettlementSender *sender, const InfLedgerEscrow *held, InfStandbyService *self)
{
  InfLeaseName name = { .host = held->host };

  memcpy (name.id, held->lease_id, sizeof name.id);
  for (guint i = 0; i < self->guests->len; i++)
    if (inf_guest_uses_lease (self->guests->pdata[i], &name))
      return TRUE;
  return FALSE;
}

/* Deletes the folders of guests that have no work, which a crash may have left. */
static void
remove_old_folders (InfStandbyService *self, const GPtrArray *records)
{
  g_autofree char *top = g_build_filename (self->services.context->state_dir, "standby", NULL);
  g_autoptr (GDir) dir = g_dir_open (top, 0, NULL);
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *path = g_build_filename (top, name, NULL);
      bool is_used = false;

      for (guint i = 0; i < records->len; i++)
        {
          g_autofree char *used = inf_guest_record_dup_folder_name (records->pdata[i]);

          is_used |= g_str_equal (name, used);
        }
      if (!is_used)
        inf_tree_remove (path, NULL);
    }
}

static void
load_guests (InfStandbyService *self)
{
  const InfGridId *grid = &self->services.context->grid_id;
  g_autoptr (GPtrArray) records = inf_standby_store_list (
      self->services.store, NULL, INF_STANDBY_ITEM_GUEST, &inf_guest_record_type);

  for (guint i = records->len; i-- > 0;)
    {
      InfGuestRecord *record = records->pdata[i];

      if (memcmp (&record->grid, grid, sizeof *grid) == 0)
        add_guest (self, record);
      else if (inf_standby_store_remove (self->services.store, &record->id, NULL))
        g_ptr_array_remove_index (records, i);
    }
  remove_old_folders (self, records);
}

/**
 * inf_standby_service_new:
 * @services: borrowed until inf_standby_service_stop(), like @host
 *
 * Create it before inf_settlement_sender_settle_orphans(), which must spare the guests' leases.
 */
InfStandbyService *
inf_standby_service_new (const InfGuestServices *services, InfHostService *host, bool has_battery)
{
  static const InfRpcMethod *const methods[] = {
    &inf_method_standby_offer, &inf_method_standby_lease, &inf_method_standby_pay,
    &inf_method_standby_put,   &inf_method_standby_sync,  &inf_method_standby_runs,
    &inf_method_standby_close, &inf_method_kept_follow,   &inf_method_kept_stop,
    &inf_method_kept_lookups,  &inf_method_kept_outputs,  &inf_method_standby_extend,
  };
  InfStandbyService *self = g_object_new (INF_TYPE_STANDBY_SERVICE, NULL);

  self->services = *services;
  self->host = host;
  self->has_battery = has_battery;
  load_guests (self);
  inf_host_disk_set_held_bytes (host->leases->disk, count_held_bytes (self));
  g_signal_connect_object (services->settlements, "is-in-use", G_CALLBACK (on_lease_checked), self,
                           0);
  for (guint i = 0; i < G_N_ELEMENTS (methods); i++)
    inf_rpc_add_handler (services->context->links, methods[i], on_call, g_object_ref (self),
                         g_object_unref);
  return self;
}

/* Turning it off deletes the copies, but not the results that wait for their submitters. */
void
inf_standby_service_set_enabled (InfStandbyService *self, bool is_enabled)
{
  self->is_enabled = is_enabled;
}

/* Stops acting and replying. The guests' programs keep running. */
void
inf_standby_service_stop (InfStandbyService *self)
{
  if (!self->host)
    return;
  self->host = NULL;
  g_clear_handle_id (&self->timer, g_source_remove);
  for (guint i = 0; i < self->guests->len; i++)
    inf_guest_stop (self->guests->pdata[i]);
}
