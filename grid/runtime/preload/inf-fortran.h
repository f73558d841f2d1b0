#pragma once

#include <stdbool.h>

bool inf_fortran_is_opening_to_append (void);
