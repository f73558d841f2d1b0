#pragma once

/* Include this in a test program that passes G_TEST_OPTION_ISOLATE_DIRS. With that option GLib
 * leaks the previous directory names on purpose. LeakSanitizer can tell those leaks from ours only
 * by a full stack trace, which is too slow to record in every test. */

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#include <sanitizer/lsan_interface.h>

const char *
__asan_default_options (void)
{
  return "fast_unwind_on_malloc=0";
}

const char *
__lsan_default_suppressions (void)
{
  return "leak:g_set_user_dirs\n";
}
#endif
