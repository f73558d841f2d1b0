#include "daemon/api/http/inf-web-certificate.h"

#include "common/inf-damaged-file.h"
#include "common/inf-error.h"
#include "common/inf-sha256.h"

#include <openssl/ec.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <string.h>

/* The node's self-signed HTTPS certificate. Users verify it by its fingerprint. It has its own
 * key, because browsers do not accept Ed25519 and HTTP must work while the identity is locked. */

#define FILE_NAME "web-certificate"
#define NO_EXPIRY "99991231235959Z" /* RFC 5280, section 4.1.2.5 */
#define MAX_ADDRESSES 16

/* Returns the subject alternative names: the host's names, @address, and the newest addresses of
 * @former, which may be %NULL. A laptop that returns to a network thus keeps its certificate. */
static char *
list_names (const char *address, GTlsCertificate *former)
{
  g_autoptr (GPtrArray) addresses = former ? g_tls_certificate_get_ip_addresses (former) : NULL;
  GString *names = g_string_new (NULL);

  g_string_printf (names, "DNS:%s, DNS:%s.local, DNS:localhost, IP:%s", g_get_host_name (),
                   g_get_host_name (), address);
  for (guint i = 0; addresses && i < MIN (addresses->len, MAX_ADDRESSES - 1); i++)
    {
      g_autofree char *text = g_inet_address_to_string (addresses->pdata[i]);
      g_string_append_printf (names, ", IP:%s", text);
    }
  return g_string_free (names, FALSE);
}

static gboolean
add_names (X509 *certificate, const char *names)
{
  X509_EXTENSION *extension = X509V3_EXT_conf_nid (NULL, NULL, NID_subject_alt_name, names);
  gboolean is_added = extension && X509_add_ext (certificate, extension, -1);

  X509_EXTENSION_free (extension);
  return is_added;
}

static X509 *
make_certificate (EVP_PKEY *key, const char *names)
{
  X509 *certificate = X509_new ();
  guint8 serial[16];
  X509_NAME *name;

  RAND_bytes (serial, sizeof serial);
  serial[0] &= 0x7f;
  X509_set_version (certificate, 2);
  BIGNUM *number = BN_bin2bn (serial, sizeof serial, NULL);
  BN_to_ASN1_INTEGER (number, X509_get_serialNumber (certificate));
  BN_free (number);
  X509_gmtime_adj (X509_getm_notBefore (certificate), -24L * 3600);
  ASN1_TIME_set_string (X509_getm_notAfter (certificate), NO_EXPIRY);
  name = X509_get_subject_name (certificate);
  X509_NAME_add_entry_by_txt (name, "CN", MBSTRING_UTF8, (const guint8 *)"Infinity", -1, -1, 0);
  X509_set_issuer_name (certificate, name);
  if (X509_set_pubkey (certificate, key) && add_names (certificate, names)
      && X509_sign (certificate, key, EVP_sha256 ()))
    return certificate;
  X509_free (certificate);
  return NULL;
}

/* Returns a new key followed by its certificate in PEM format, or %NULL on error. */
static char *
make_pem (const char *names)
{
  EVP_PKEY *key = EVP_EC_gen ("P-256");
  X509 *certificate = key ? make_certificate (key, names) : NULL;
  BIO *memory = BIO_new (BIO_s_mem ());
  char *text = NULL, *data;

  if (certificate && PEM_write_bio_PrivateKey (memory, key, NULL, NULL, 0, NULL, NULL)
      && PEM_write_bio_X509 (memory, certificate))
    {
      long length = BIO_get_mem_data (memory, &data);
      text = g_strndup (data, (gsize)length);
    }
  BIO_free (memory);
  X509_free (certificate);
  EVP_PKEY_free (key);
  return text;
}

static gboolean
has_address (GTlsCertificate *certificate, const char *address)
{
  g_autoptr (GPtrArray) addresses = g_tls_certificate_get_ip_addresses (certificate);
  g_autoptr (GInetAddress) wanted = g_inet_address_new_from_string (address);

  return addresses && wanted
         && g_ptr_array_find_with_equal_func (addresses, wanted, (GEqualFunc)g_inet_address_equal,
                                              NULL);
}

static GTlsCertificate *
create (const char *path, const char *address, GTlsCertificate *former, GError **error)
{
  g_autofree char *names = list_names (address, former);
  g_autofree char *pem = make_pem (names);

  if (!pem)
    inf_error_set (error, INF_ERROR_FAILED, "cannot create a certificate for %s", address);
  if (!pem
      || !g_file_set_contents_full (path, pem, -1, G_FILE_SET_CONTENTS_CONSISTENT, 0600, error))
    return NULL;
  if (former)
    g_message ("replaced the HTTPS certificate with one that is also valid for %s", address);
  return g_tls_certificate_new_from_pem (pem, -1, error);
}

/**
 * inf_web_certificate_load:
 * @address: the IP address that clients are told to connect to
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): the certificate. It is created if it is missing, damaged or
 *   not valid for @address.
 */
GTlsCertificate *
inf_web_certificate_load (const char *state_dir, const char *address, GError **error)
{
  g_autofree char *path = g_build_filename (state_dir, FILE_NAME, NULL);
  g_autoptr (GError) local_error = NULL;
  g_autoptr (GTlsCertificate) saved = g_file_test (path, G_FILE_TEST_EXISTS)
                                          ? g_tls_certificate_new_from_file (path, &local_error)
                                          : NULL;

  if (saved && has_address (saved, address))
    return g_steal_pointer (&saved);
  if (g_error_matches (local_error, G_TLS_ERROR, G_TLS_ERROR_BAD_CERTIFICATE)
      && inf_damaged_file_quarantine (path, local_error->message, NULL))
    g_clear_error (&local_error);
  GTlsCertificate *certificate = local_error ? NULL : create (path, address, saved, &local_error);
  if (!certificate)
    g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "%s: %s", path, local_error->message);
  return certificate;
}

/**
 * inf_web_certificate_dup_fingerprint:
 *
 * Returns: (transfer full): the SHA-256 fingerprint in the format of browsers, "3F:A0:…"
 */
char *
inf_web_certificate_dup_fingerprint (GTlsCertificate *certificate)
{
  g_autoptr (GByteArray) der = NULL;
  GString *text = g_string_new (NULL);
  guint8 digest[INF_SHA256_SIZE_BYTES];

  g_object_get (certificate, "certificate", &der, NULL);
  inf_sha256_of_data (der->data, der->len, digest);
  for (guint i = 0; i < sizeof digest; i++)
    g_string_append_printf (text, "%s%02X", i ? ":" : "", digest[i]);
  return g_string_free (text, FALSE);
}
