#pragma once

#include <glib.h>

/* A fake disk under all databases of the test process. It can be stalled, full or broken. */
typedef struct
{
  GMutex lock;
  GCond has_changed;
  gboolean is_stopped; /* syncs block */
  gboolean is_full;    /* files can't grow */
  gboolean is_broken;  /* syncs fail */
  guint n_syncs;
} FakeDisk;

extern FakeDisk fake_disk;

void fake_disk_install (void);
void fake_disk_set (gboolean *flag, gboolean value);
