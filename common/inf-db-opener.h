#pragma once

#include <glib.h>

/* For the owners of a database who call inf_db_open() in a thread. Defined in inf-db.c. */
void inf_db_close_when_opened (GThread *opener);
