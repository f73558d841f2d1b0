#include "discovery/registry/inf-resource.h"

#include "discovery/files/inf-file-messages.h"

#include <string.h>

/* The fewest hexadecimal digits for a search term to count as a hash prefix. A shorter term is
 * more likely part of a name, and would match too many hashes. */
#define MIN_DIGITS 4
#define N_DIGITS (2 * INF_SHA256_SIZE_BYTES)

/* The longest host name plus a port. */
#define MAX_ADDRESS_BYTES 262

static const char *
append (char **end, const char *text)
{
  char *start = *end;

  *end = g_stpcpy (start, text) + 1;
  return start;
}

/**
 * inf_resource_new:
 * @draft: the untrusted fields to copy; names that are %NULL or unsafe as file names become ""
 *
 * Returns: (transfer full): a copy of @draft. It uses a single allocation, because an index can
 *   hold hundreds of thousands of files.
 */
InfResource *
inf_resource_new (const InfResource *draft)
{
  const char *name = draft->name && inf_file_path_is_safe (draft->name) ? draft->name : "";
  const char *guest = draft->guest && inf_file_name_is_safe (draft->guest) ? draft->guest : "";
  const char *address = draft->address ? draft->address : "";
  InfResource *resource = g_rc_box_alloc (sizeof (InfResource) + strlen (name) + strlen (guest)
                                          + strlen (address) + 3);
  char *end = (char *)(resource + 1);

  *resource = *draft;
  resource->name = append (&end, name);
  resource->guest = append (&end, guest);
  resource->address = append (&end, address);
  return resource;
}

InfResource *
inf_resource_ref (InfResource *resource)
{
  return g_rc_box_acquire (resource);
}

void
inf_resource_unref (InfResource *resource)
{
  g_rc_box_release (resource);
}

/**
 * inf_resource_address_is_valid:
 *
 * Returns: whether the untrusted @address looks like "host:port"
 */
gboolean
inf_resource_address_is_valid (const char *address)
{
  for (const char *c = address; *c; c++)
    if (!g_ascii_isgraph (*c))
      return FALSE;
  return strchr (address, ':') && strlen (address) <= MAX_ADDRESS_BYTES;
}

/**
 * inf_hash_range:
 * @digits: a search term
 * @ret_first: (out): the lowest hash with that prefix; unchanged on failure
 * @ret_last: (out): the highest hash with that prefix
 *
 * Returns: whether @digits is a valid hash or hash prefix
 */
gboolean
inf_hash_range (const char *digits, InfObjectId *ret_first, InfObjectId *ret_last)
{
  char first[N_DIGITS + 1] = { 0 }, last[N_DIGITS + 1] = { 0 };
  gsize n = strspn (digits, "0123456789abcdefABCDEF");

  if (digits[n] || n < MIN_DIGITS || n > N_DIGITS)
    return FALSE;
  memset (first, '0', N_DIGITS);
  memset (last, 'f', N_DIGITS);
  memcpy (first, digits, n);
  memcpy (last, digits, n);
  return inf_sha256_from_hex (first, ret_first->bytes)
         && inf_sha256_from_hex (last, ret_last->bytes);
}

/**
 * inf_resource_has_hash:
 *
 * Returns: whether @digits is the resource's hash or a prefix of it
 */
gboolean
inf_resource_has_hash (const InfResource *resource, const char *digits)
{
  InfObjectId first, last;

  return inf_hash_range (digits, &first, &last) && memcmp (&resource->id, &first, sizeof first) >= 0
         && memcmp (&resource->id, &last, sizeof last) <= 0;
}

/* Returns a copy of the UTF-8 @name for comparisons that ignore case and the encoding of accents.
 */
char *
inf_resource_fold_name (const char *name)
{
  if (g_str_is_ascii (name))
    return g_ascii_strdown (name, -1);
  g_autofree char *folded = g_utf8_casefold (name, -1);
  return g_utf8_normalize (folded, -1, G_NORMALIZE_NFC);
}

/* Returns whether the resource's name or folder contains @part, ignoring case. */
gboolean
inf_resource_has_name (const InfResource *resource, const char *part)
{
  g_autofree char *name = inf_resource_fold_name (resource->name);
  g_autofree char *folded = inf_resource_fold_name (part);

  /* In the index, every name follows a slash. */
  return strstr (name, folded) || (*folded == '/' && g_str_has_prefix (name, folded + 1));
}

/* Returns whether @term is compared with names. Full hashes and terms for a source are not. */
gboolean
inf_search_term_is_name (const char *term)
{
  InfObjectId id;

  return !inf_sha256_from_hex (term, id.bytes) && !g_str_equal (term, INF_TERM_ALL)
         && !g_str_has_prefix (term, INF_TERM_MEMBER) && !g_str_has_prefix (term, INF_TERM_GUEST);
}

/* Returns whether @term is %INF_TERM_ALL, or an %INF_TERM_MEMBER or %INF_TERM_GUEST term that
 * names the source of the file @resource. */
gboolean
inf_resource_is_of_node (const InfResource *resource, const char *term)
{
  InfPeerId member;

  if (g_str_equal (term, INF_TERM_ALL))
    return TRUE;
  if (g_str_has_prefix (term, INF_TERM_GUEST))
    return *resource->address && g_str_equal (resource->guest, term + strlen (INF_TERM_GUEST));
  return !*resource->address && g_str_has_prefix (term, INF_TERM_MEMBER)
         && inf_peer_id_from_text (term + strlen (INF_TERM_MEMBER), &member)
         && inf_peer_id_equal (&resource->peer, &member);
}

/**
 * inf_resource_matches:
 * @term: a non-empty search term
 *
 * Returns: whether @term is part of the file's name, is a prefix of its hash, or names its source
 */
gboolean
inf_resource_matches (const InfResource *resource, const char *term)
{
  return (inf_search_term_is_name (term) && inf_resource_has_name (resource, term))
         || inf_resource_has_hash (resource, term) || inf_resource_is_of_node (resource, term);
}
