/* Precompiled for the apps' libraries. Their sources still include what they need. */
#include <adwaita.h>
