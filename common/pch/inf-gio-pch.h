/* Precompiled for libraries that use GIO. Their sources still include what they need. */
#include <gio/gio.h>
