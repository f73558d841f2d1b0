#pragma once

/* Include this first in a file that replaces functions of the C library. These macros would rename
 * open() to open64(), or define it inline. */
#undef _FILE_OFFSET_BITS
#undef _TIME_BITS
#undef _FORTIFY_SOURCE

/* Starts the definition of a function that takes the place of the C library's @name. */
#define INF_INTERCEPT(type, name, parameters)                                                      \
  __attribute__ ((visibility ("default"))) type name parameters;                                   \
  type name parameters

/* The function @name that a program would call without this library: that of the C library, or of
 * another interceptor, such as a sanitizer. Every version of glibc must have it. */
#define INF_NEXT(name)                                                                             \
  ({                                                                                               \
    static __typeof__ (&name) _Atomic next_function;                                               \
    if (!next_function)                                                                            \
      next_function = inf_intercept_find_next (#name);                                             \
    (__typeof__ (&name))next_function;                                                             \
  })

void *inf_intercept_find_next (const char *name);
