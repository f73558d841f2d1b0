/* Precompiled header for the app libraries. Sources must still include what they use. */
#include <adwaita.h>
