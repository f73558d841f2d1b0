#include "widgets/app/inf-unlock.h"

#include "widgets/app/inf-keyring.h"

static void
on_looked_up (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfDBusIdentity1) identity = user_data;
  g_autofree char *passphrase = inf_keyring_lookup_finish (result, NULL);

  /* If the passphrase is missing or outdated, the sign-in page prompts for it. */
  if (passphrase)
    inf_dbus_identity1_call_unlock (identity, passphrase, g_variant_new ("a{sv}", NULL), NULL, NULL,
                                    NULL);
}

/**
 * inf_unlock_remembered:
 *
 * Signs in with the passphrase from the keyring, if there is one. Does nothing after a failed
 * unlock attempt. @service must be connected.
 */
void
inf_unlock_remembered (InfService *service)
{
  InfDBusIdentity1 *identity = inf_service_get_identity (service);

  if (identity && inf_keyring_is_supported ()
      && g_strcmp0 (inf_dbus_identity1_get_state (identity), "locked") == 0
      && inf_dbus_identity1_get_failures (identity) == 0)
    inf_keyring_lookup_async (inf_dbus_identity1_get_peer_id (identity), NULL, on_looked_up,
                              g_object_ref (identity));
}
