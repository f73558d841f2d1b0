#pragma once

/* Declares both ends of `ld --wrap=function`. meson.build lists the wrapped functions. */
#define LYING_WRAP(function) typeof (function) __real_##function, __wrap_##function
