#pragma once

#include "client-app/inf-client-model.h"
#include "libinfinity/views/inf-result-view.h"
#include "widgets/preview/inf-untrusted-file.h"

#define INF_TYPE_OUTPUT_ITEM (inf_output_item_get_type ())
G_DECLARE_FINAL_TYPE (InfOutputItem, inf_output_item, INF, OUTPUT_ITEM, GObject)

/* An output file, either in a result or of a running job. Threads read it, so it is constant. */
struct _InfOutputItem
{
  GObject parent_instance;

  InfJobFileView *view;
  gboolean is_image;  /* according to its name; its contents choose the decoder */
  InfDBusJobs1 *jobs; /* NULL for a file in a result */
  char *location;     /* the ID of the running job, or the result's directory */
};

InfOutputItem *inf_output_item_new (const InfJobFileView *view, InfDBusJobs1 *jobs,
                                    const char *location);
int inf_output_item_compare (const InfOutputItem *one, const InfOutputItem *other);
char *inf_output_item_describe (InfOutputItem *self);
InfUntrustedFile *inf_output_item_open (gpointer item, GCancellable *cancellable, GError **error);
void inf_output_item_save (InfOutputItem *self, InfClientModel *model, GFile *target);
