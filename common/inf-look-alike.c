#include "common/inf-look-alike.h"

#include <stdbool.h>
#include <wchar.h>

#define FIRST_FULL_WIDTH 0xff01
#define LAST_FULL_WIDTH 0xff5e

/* The letters are the Cyrillic and Greek ones that resemble those of SBATCH and INFINITY. */
static const struct
{
  char ascii;
  const wchar_t *others;
} table[] = {
  { ' ', L"\u00a0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a\u202f"
         L"\u205f\u3000" },
  { '-', L"\u2010\u2011\u2012\u2013\u2014\u2015\u2212\ufe58\ufe63" },
  { '"', L"\u201c\u201d\u201e" },
  { '\'', L"\u2018\u2019" },
  { INF_LOOK_ALIKE_INVISIBLE, L"\u00ad\u200b\u200c\u200d\u200e\u200f\u2060\ufeff" },
  { 'A', L"\u0391\u0410" },
  { 'B', L"\u0392\u0412" },
  { 'C', L"\u0421" },
  { 'H', L"\u0397\u041d" },
  { 'I', L"\u0399\u0406" },
  { 'N', L"\u039d" },
  { 'S', L"\u0405" },
  { 'T', L"\u03a4\u0422" },
  { 'Y', L"\u03a5" },
};

static char
find_ascii (unsigned code)
{
  if (code >= FIRST_FULL_WIDTH && code <= LAST_FULL_WIDTH)
    return (char)(code - FIRST_FULL_WIDTH + '!');
  for (size_t i = 0; code > 0 && i < sizeof table / sizeof *table; i++)
    if (wcschr (table[i].others, (wchar_t)code))
      return table[i].ascii;
  return INF_LOOK_ALIKE_OTHER;
}

/* Returns: the first character of the NUL-terminated, untrusted @text */
InfLookAlike
inf_look_alike_read (const char *text)
{
  const unsigned char *bytes = (const unsigned char *)text;

  if (*bytes < 0x80)
    return (InfLookAlike){ *bytes, 1, *text };

  size_t size_bytes = *bytes >= 0xf0 ? 4 : *bytes >= 0xe0 ? 3 : 2;
  unsigned code = *bytes & (0x7fu >> size_bytes);
  bool is_valid = *bytes >= 0xc2 && *bytes <= 0xf4;
  for (size_t i = 1; is_valid && i < size_bytes; i++)
    {
      is_valid = (bytes[i] & 0xc0) == 0x80;
      code = code << 6 | (bytes[i] & 0x3f);
    }
  if (!is_valid)
    return (InfLookAlike){ *bytes, 1, INF_LOOK_ALIKE_INVALID };
  return (InfLookAlike){ code, size_bytes, find_ascii (code) };
}
