#include "discovery/link/inf-links-private.h"

G_DEFINE_FINAL_TYPE (InfLinks, inf_links, G_TYPE_OBJECT)

static void
free_method (gpointer data)
{
  InfLinksMethod *method = data;

  if (method->destroy)
    method->destroy (method->user_data);
  g_free (method);
}

static void
free_service (gpointer data)
{
  InfLinksService *service = data;

  if (service->destroy)
    service->destroy (service->user_data);
  g_free (service);
}

static void
inf_links_dispose (GObject *object)
{
  InfLinks *self = INF_LINKS (object);

  inf_links_stop (self);
  G_OBJECT_CLASS (inf_links_parent_class)->dispose (object);
}

static void
inf_links_finalize (GObject *object)
{
  InfLinks *self = INF_LINKS (object);

  g_hash_table_unref (self->methods);
  g_hash_table_unref (self->services);
  g_hash_table_unref (self->peers);
  g_hash_table_unref (self->usages);
  g_hash_table_unref (self->dialable);
  g_ptr_array_unref (self->sessions);
  g_ptr_array_unref (self->dials);
  g_ptr_array_unref (self->tickets);
  g_ptr_array_unref (self->callers);
  inf_link_circuits_free (self->circuits);
  g_clear_pointer (&self->certificate, g_bytes_unref);
  g_clear_pointer (&self->keypair, inf_keypair_unref);
  inf_link_admission_free (self->admission);
  inf_link_source_unref (self->source);
  g_main_context_unref (self->context);
  G_OBJECT_CLASS (inf_links_parent_class)->finalize (object);
}

static void
inf_links_class_init (InfLinksClass *class)
{
  GObjectClass *object_class = G_OBJECT_CLASS (class);

  object_class->dispose = inf_links_dispose;
  object_class->finalize = inf_links_finalize;

  g_signal_new ("link-up", G_TYPE_FROM_CLASS (class), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_POINTER);
  g_signal_new ("route-changed", G_TYPE_FROM_CLASS (class), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_POINTER);
  g_signal_new ("link-down", G_TYPE_FROM_CLASS (class), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_POINTER);
}

static void
inf_links_init (InfLinks *self)
{
  static const InfLinkSessionFuncs request_funcs = {
    .call = inf_links_handle_call,
    .call_abandoned = inf_links_abandon_call,
    .channel = inf_links_handle_channel,
  };

  self->context = g_main_context_ref_thread_default ();
  self->source = inf_link_source_new (self->context);
  self->admission = inf_link_admission_new ();
  self->methods = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, free_method);
  self->services = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, free_service);
  inf_links_peers_init (self, &request_funcs);
  inf_links_idle_init (self);
  inf_links_relay_init (self);
  inf_links_socket_init (self);
}

/**
 * inf_links_new:
 * @keypair: (transfer none): this node's key pair
 *
 * Returns: (transfer full): a link manager that does not accept any peer yet
 */
InfLinks *
inf_links_new (InfKeypair *keypair)
{
  InfLinks *links = g_object_new (INF_TYPE_LINKS, NULL);

  links->keypair = inf_keypair_ref (keypair);
  return links;
}

/**
 * inf_links_stop:
 *
 * Closes all links and the listening socket, and waits for the session threads. Pending and future
 * operations fail with #INF_ERROR_UNREACHABLE. No registered callback is called afterward, so the
 * callbacks' data can be freed.
 */
void
inf_links_stop (InfLinks *links)
{
  links->is_stopped = TRUE;
  g_clear_pointer (&links->idle_timer, g_source_destroy);
  inf_links_stop_listening (links);
  g_ptr_array_set_size (links->callers, 0);
  g_ptr_array_set_size (links->tickets, 0);
  inf_links_peers_stop (links);
  inf_links_set_relay_policy (links, NULL);
  inf_links_set_authorize (links, NULL, NULL);
  inf_links_set_enroll (links, NULL, NULL);
  inf_links_set_locate_func (links, NULL, NULL);
  inf_links_set_relays_func (links, NULL, NULL);
  g_hash_table_remove_all (links->methods);
  g_hash_table_remove_all (links->services);
}

/**
 * inf_links_set_certificate:
 * @certificate: (nullable): the certificate that this node presents on new links
 */
void
inf_links_set_certificate (InfLinks *links, GBytes *certificate)
{
  if (certificate)
    g_bytes_ref (certificate);
  g_clear_pointer (&links->certificate, g_bytes_unref);
  links->certificate = certificate;
}

/**
 * inf_links_set_authorize:
 * @func: (nullable): decides which peers may connect; %NULL rejects all
 * @destroy: (nullable): frees @user_data
 */
void
inf_links_set_authorize (InfLinks *links, InfLinksAuthorizeFunc func, gpointer user_data)
{
  links->authorize = func;
  links->authorize_data = user_data;
}

/**
 * inf_links_set_enroll:
 * @func: (nullable): checks the invite secret of a node that connects to join the grid; %NULL
 *   rejects all such nodes
 * @destroy: (nullable): frees @user_data
 */
void
inf_links_set_enroll (InfLinks *links, InfLinksEnrollFunc func, gpointer user_data)
{
  links->enroll = func;
  links->enroll_data = user_data;
}

void
inf_links_set_rekey_bytes (InfLinks *links, guint64 size_bytes)
{
  links->rekey_bytes = size_bytes;
}
