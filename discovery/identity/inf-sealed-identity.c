#include "discovery/identity/inf-sealed-identity.h"

#include "common/inf-error.h"
#include "common/record/inf-message.h"
#include "discovery/identity/inf-name.h"

#include <sodium.h>
#include <string.h>

/* A sealed identity is a key pair that is encrypted with a passphrase. It has a header and an
 * encrypted box:
 *
 *   header   name, public key, Argon2id passes and memory in bytes, salt, nonce
 *   box      secretbox (seed ‖ files, nonce, key)
 *   key      BLAKE2b (header, keyed with Argon2id (passphrase, salt))
 *
 * The key depends on the header, so decryption fails if an attacker modifies the header, for
 * example to lower the Argon2id cost. */

/* Upper bounds on the Argon2id cost, so that a crafted file cannot exhaust memory or CPU time. */
#define MAX_PASSES 16
#define MAX_MEMORY_BYTES (1 << 30)

static guint64 cost_passes = crypto_pwhash_argon2id_OPSLIMIT_MODERATE;
static gsize cost_memory_bytes = crypto_pwhash_argon2id_MEMLIMIT_MODERATE;

typedef struct
{
  const char *name;
  InfPublicKey public_key;
  guint64 passes;
  guint64 memory_bytes;
  guint8 salt[crypto_pwhash_argon2id_SALTBYTES];
  guint8 nonce[crypto_secretbox_NONCEBYTES];
} Header;

struct _InfSealedIdentity
{
  GBytes *header_bytes; /* the key depends on these exact bytes */
  GBytes *box;
  Header *header;
  GBytes *bytes;
};

static const InfField header_fields[] = {
  { "name", INF_STRING (Header, name), .is_valid = inf_name_is_valid, .flags = INF_FIELD_NULLABLE },
  { "key", INF_FIXED_BYTES (Header, public_key) },
  { "passes", INF_UINT64 (Header, passes), .min = crypto_pwhash_argon2id_OPSLIMIT_MIN,
    .max = MAX_PASSES },
  { "memory", INF_UINT64 (Header, memory_bytes), .min = crypto_pwhash_argon2id_MEMLIMIT_MIN,
    .max = MAX_MEMORY_BYTES },
  { "salt", INF_FIXED_BYTES (Header, salt) },
  { "nonce", INF_FIXED_BYTES (Header, nonce) },
};
static const InfRecordType header_type = { "identity header", INF_FIELDS (Header, header_fields) };

static void
sealed_clear (gpointer record)
{
  InfSealedIdentity *self = record;

  inf_record_unref (self->header);
  g_bytes_unref (self->bytes);
}

static const InfField sealed_fields[] = {
  { "header", INF_BYTES (InfSealedIdentity, header_bytes) },
  { "box", INF_BYTES (InfSealedIdentity, box),
    .min = crypto_secretbox_MACBYTES + INF_SEED_SIZE_BYTES },
};
static const InfRecordType sealed_type
    = { "encrypted identity", INF_FIELDS (InfSealedIdentity, sealed_fields),
        .max_size_bytes = INF_SEALED_IDENTITY_MAX_BYTES, .clear = sealed_clear };

/**
 * inf_sealed_identity_set_test_cost:
 *
 * Sets the Argon2id cost for identities that are encrypted from now on. Tests use this to run
 * faster.
 */
void
inf_sealed_identity_set_test_cost (guint64 n_passes, gsize memory_bytes)
{
  cost_passes = n_passes;
  cost_memory_bytes = memory_bytes;
}

/* Different keyboards can produce different Unicode encodings of the same text, so normalize to
 * NFC as in RFC 8265, section 4.2.2. */
static char *
normalize (const char *passphrase)
{
  char *normal = g_utf8_normalize (passphrase, -1, G_NORMALIZE_NFC);

  return normal ? normal : g_strdup (passphrase);
}

static glong
count_characters (const char *passphrase)
{
  char *normal = normalize (passphrase);
  glong length = g_utf8_strlen (normal, -1);

  inf_passphrase_free (normal);
  return length;
}

/**
 * inf_passphrase_check:
 * @error: #INF_ERROR_INVALID
 *
 * Returns: whether @passphrase is valid UTF-8 of %INF_PASSPHRASE_MIN_CHARS characters to
 *   %INF_PASSPHRASE_MAX_BYTES bytes
 */
gboolean
inf_passphrase_check (const char *passphrase, GError **error)
{
  gsize size_bytes = strlen (passphrase);

  if (size_bytes > INF_PASSPHRASE_MAX_BYTES)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "the passphrase is too long; use at most %u bytes", INF_PASSPHRASE_MAX_BYTES);
  else if (!g_utf8_validate (passphrase, (gssize)size_bytes, NULL))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "the passphrase is not valid UTF-8");
  else if (count_characters (passphrase) < INF_PASSPHRASE_MIN_CHARS)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "the passphrase is too short; use at least %u characters, such as several words",
                 INF_PASSPHRASE_MIN_CHARS);
  else
    return TRUE;
  return FALSE;
}

/**
 * inf_passphrase_free:
 * @passphrase: (nullable): a heap-allocated string
 *
 * Wipes and frees @passphrase.
 */
void
inf_passphrase_free (char *passphrase)
{
  if (!passphrase)
    return;
  sodium_memzero (passphrase, strlen (passphrase));
  g_free (passphrase);
}

/* Derives the key that encrypts the identity from @passphrase and the header. Free the result
 * with sodium_free(). */
static guint8 *
derive_key (const InfSealedIdentity *self, const char *passphrase, GError **error)
{
  const Header *header = self->header;
  guint8 stretched[crypto_generichash_KEYBYTES];

  if (sodium_init () < 0)
    g_error ("cannot initialize libsodium: no source of randomness is available");
  char *normal = normalize (passphrase);
  int failed = crypto_pwhash (stretched, sizeof stretched, normal, strlen (normal), header->salt,
                              header->passes, header->memory_bytes, crypto_pwhash_ALG_ARGON2ID13);

  inf_passphrase_free (normal);
  if (failed)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_FAILED,
                   "not enough memory to process the passphrase; it requires %" G_GUINT64_FORMAT
                   " MiB",
                   header->memory_bytes >> 20);
      return NULL;
    }
  guint8 *key = sodium_malloc (crypto_secretbox_KEYBYTES);
  crypto_generichash (key, crypto_secretbox_KEYBYTES, g_bytes_get_data (self->header_bytes, NULL),
                      g_bytes_get_size (self->header_bytes), stretched, sizeof stretched);
  sodium_memzero (stretched, sizeof stretched);
  return key;
}

/**
 * inf_sealed_identity_from_bytes:
 * @bytes: untrusted data in the format of inf_sealed_identity_get_bytes()
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the sealed identity
 */
InfSealedIdentity *
inf_sealed_identity_from_bytes (GBytes *bytes, GError **error)
{
  g_autoptr (InfSealedIdentity) self = inf_message_decode (&sealed_type, bytes, error);

  if (!self)
    return NULL;
  self->header = inf_message_decode (&header_type, self->header_bytes, error);
  if (!self->header)
    return NULL;
  self->bytes = g_bytes_ref (bytes);
  return g_steal_pointer (&self);
}

static GBytes *
make_box (const InfSealedIdentity *self, const InfKeypair *keypair, GVariant *files,
          const guint8 *key)
{
  gsize files_size = g_variant_get_size (files);
  gsize plain_size = INF_SEED_SIZE_BYTES + files_size;
  gsize box_size = crypto_secretbox_MACBYTES + plain_size;
  guint8 *plain = sodium_malloc (plain_size);
  guint8 *box = g_malloc (box_size);

  memcpy (plain, inf_keypair_get_seed (keypair), INF_SEED_SIZE_BYTES);
  g_variant_store (files, plain + INF_SEED_SIZE_BYTES);
  crypto_secretbox_easy (box, plain, plain_size, self->header->nonce, key);
  sodium_free (plain);
  return g_bytes_new_take (box, box_size);
}

/**
 * inf_sealed_identity_new:
 * @name: a valid name, or ""; stored unencrypted
 * @files: (nullable): file names and contents to include, of type %INF_SEALED_IDENTITY_FILES_TYPE;
 *   a floating reference is consumed
 * @passphrase: must pass inf_passphrase_check()
 * @error: #INF_ERROR_INVALID, or #INF_ERROR_FAILED if there is not enough memory
 *
 * Encrypts @keypair and @files. This deliberately takes about one second and 256 MiB of memory.
 *
 * Returns: (transfer full) (nullable): the sealed identity
 */
InfSealedIdentity *
inf_sealed_identity_new (const InfKeypair *keypair, const char *name, GVariant *files,
                         const char *passphrase, GError **error)
{
  g_autoptr (GVariant) own_files
      = files ? g_variant_ref_sink (files)
              : g_variant_ref_sink (g_variant_new_array (G_VARIANT_TYPE ("(say)"), NULL, 0));
  Header header = { name, *inf_keypair_get_public_key (keypair), cost_passes, cost_memory_bytes };

  randombytes_buf (header.salt, sizeof header.salt);
  randombytes_buf (header.nonce, sizeof header.nonce);
  if (!inf_passphrase_check (passphrase, error)
      || !inf_record_validate (&header_type, &header, error))
    return NULL;
  g_autoptr (GBytes) header_bytes = inf_message_encode (&header_type, &header);
  InfSealedIdentity draft = { .header_bytes = header_bytes, .header = &header };
  guint8 *key = derive_key (&draft, passphrase, error);
  if (!key)
    return NULL;
  g_autoptr (GBytes) box = make_box (&draft, keypair, own_files, key);
  sodium_free (key);
  draft.box = box;
  g_autoptr (GBytes) bytes = inf_message_encode (&sealed_type, &draft);
  return inf_sealed_identity_from_bytes (bytes, error);
}

GBytes *
inf_sealed_identity_get_bytes (const InfSealedIdentity *sealed)
{
  return sealed->bytes;
}

const char *
inf_sealed_identity_get_name (const InfSealedIdentity *sealed)
{
  return sealed->header->name ? sealed->header->name : "";
}

const InfPublicKey *
inf_sealed_identity_get_public_key (const InfSealedIdentity *sealed)
{
  return &sealed->header->public_key;
}

static GVariant *
parse_files (const guint8 *data, gsize size_bytes)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size_bytes);
  g_autoptr (GVariant) files = g_variant_ref_sink (
      g_variant_new_from_bytes (G_VARIANT_TYPE (INF_SEALED_IDENTITY_FILES_TYPE), bytes, FALSE));

  return g_variant_is_normal_form (files) ? g_steal_pointer (&files) : NULL;
}

/**
 * inf_sealed_identity_open:
 * @ret_files: (out) (optional): the included files
 * @error: #INF_ERROR_DENIED if the passphrase is wrong or the data was modified, or
 *   #INF_ERROR_FAILED if there is not enough memory
 *
 * Decrypts @sealed. This is as slow as inf_sealed_identity_new().
 *
 * Returns: (transfer full) (nullable): the key pair
 */
InfKeypair *
inf_sealed_identity_open (const InfSealedIdentity *sealed, const char *passphrase,
                          GVariant **ret_files, GError **error)
{
  gsize box_size;
  const guint8 *box = g_bytes_get_data (sealed->box, &box_size);
  gsize plain_size = box_size - crypto_secretbox_MACBYTES;
  guint8 *key = derive_key (sealed, passphrase, error);
  g_autoptr (InfKeypair) keypair = NULL;
  g_autoptr (GVariant) files = NULL;

  if (!key)
    return NULL;
  guint8 *plain = sodium_malloc (plain_size);
  if (crypto_secretbox_open_easy (plain, box, box_size, sealed->header->nonce, key) == 0)
    {
      keypair = inf_keypair_from_seed (plain);
      files = parse_files (plain + INF_SEED_SIZE_BYTES, plain_size - INF_SEED_SIZE_BYTES);
    }
  sodium_free (plain);
  sodium_free (key);
  if (!keypair || !files
      || memcmp (inf_keypair_get_public_key (keypair), &sealed->header->public_key,
                 sizeof sealed->header->public_key)
             != 0)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED, "wrong passphrase");
      return NULL;
    }
  if (ret_files)
    *ret_files = g_steal_pointer (&files);
  return g_steal_pointer (&keypair);
}
