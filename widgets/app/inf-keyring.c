#include "widgets/app/inf-keyring.h"

#include "config.h"

#include <glib/gi18n.h>

#if HAVE_LIBSECRET
#include <libsecret/secret.h>

/* Stores the passphrase in the user's keyring on request, so that a host can start sharing at
 * login. Entries are keyed by peer ID. */
static const SecretSchema schema = {
  "org.infinitygrid.Passphrase",
  SECRET_SCHEMA_NONE,
  { { "peer-id", SECRET_SCHEMA_ATTRIBUTE_STRING }, { NULL, 0 } },
};
#endif

/* Returns whether Infinity was built with libsecret. The Secret Service may still be
 * unavailable. */
gboolean
inf_keyring_is_supported (void)
{
  return HAVE_LIBSECRET;
}

#if !HAVE_LIBSECRET
static void
report_unsupported (GCancellable *cancellable, GAsyncReadyCallback callback, gpointer user_data)
{
  g_task_report_new_error (NULL, callback, user_data, report_unsupported, G_IO_ERROR,
                           G_IO_ERROR_NOT_SUPPORTED, "Infinity was built without keyring support");
}
#endif

void
inf_keyring_store_async (const char *peer_id, const char *passphrase, GCancellable *cancellable,
                         GAsyncReadyCallback callback, gpointer user_data)
{
#if HAVE_LIBSECRET
  secret_password_store (&schema, SECRET_COLLECTION_DEFAULT, _ ("Infinity passphrase"), passphrase,
                         cancellable, callback, user_data, "peer-id", peer_id, NULL);
#else
  report_unsupported (cancellable, callback, user_data);
#endif
}

gboolean
inf_keyring_store_finish (GAsyncResult *result, GError **error)
{
#if HAVE_LIBSECRET
  return secret_password_store_finish (result, error);
#else
  return g_task_propagate_boolean (G_TASK (result), error);
#endif
}

void
inf_keyring_lookup_async (const char *peer_id, GCancellable *cancellable,
                          GAsyncReadyCallback callback, gpointer user_data)
{
#if HAVE_LIBSECRET
  secret_password_lookup (&schema, cancellable, callback, user_data, "peer-id", peer_id, NULL);
#else
  report_unsupported (cancellable, callback, user_data);
#endif
}

/* Returns (transfer full) the passphrase, or %NULL without setting @error if none is stored. */
char *
inf_keyring_lookup_finish (GAsyncResult *result, GError **error)
{
#if HAVE_LIBSECRET
  return secret_password_lookup_finish (result, error);
#else
  return g_task_propagate_pointer (G_TASK (result), error);
#endif
}

void
inf_keyring_forget_async (const char *peer_id, GCancellable *cancellable,
                          GAsyncReadyCallback callback, gpointer user_data)
{
#if HAVE_LIBSECRET
  secret_password_clear (&schema, cancellable, callback, user_data, "peer-id", peer_id, NULL);
#else
  report_unsupported (cancellable, callback, user_data);
#endif
}

/* Returns whether a stored passphrase was removed. */
gboolean
inf_keyring_forget_finish (GAsyncResult *result, GError **error)
{
#if HAVE_LIBSECRET
  return secret_password_clear_finish (result, error);
#else
  return g_task_propagate_boolean (G_TASK (result), error);
#endif
}
