#pragma once

#include "libinfinity/spec/inf-job-spec.h"
#include "results/inf-results.h"

/* The outputs of a finished job that lie outside its folders, and that the user can have put at
 * their paths. It holds the result's lock until it is freed. All functions block. */
typedef struct _InfOutputOffer InfOutputOffer;

/* Returns whether the existing folder @real is installed software, or a part of it. */
typedef gboolean (*InfInstallationTest) (const char *real, const char *home, char **env);

InfOutputOffer *inf_output_offer_new (InfResults *results, const InfResultManifest *manifest,
                                      const InfJobSpec *spec, char **installations,
                                      InfInstallationTest is_installation, InfCopy *copy,
                                      GError **error);
void inf_output_offer_free (InfOutputOffer *self);

const InfOutputOfferView *inf_output_offer_get_view (InfOutputOffer *self);
InfExportSummary *inf_output_offer_deliver (InfOutputOffer *self, const char *code, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfOutputOffer, inf_output_offer_free)
