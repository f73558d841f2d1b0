#pragma once

#include "discovery/link/inf-link-host.h"
#include "discovery/link/inf-links.h"

/**
 * InfLinkAdmission:
 *
 * Limits the unauthenticated connections. Anyone can fill the shared slots, so each member also
 * has a few that only its last known addresses can use.
 */
typedef struct _InfLinkAdmission InfLinkAdmission;

InfLinkAdmission *inf_link_admission_new (void);
void inf_link_admission_free (InfLinkAdmission *admission);

void inf_link_admission_set_members_func (InfLinkAdmission *admission, InfLinksMembersFunc func,
                                          gpointer user_data);
void inf_link_admission_remember (InfLinkAdmission *admission, const InfPeerId *member,
                                  const struct in6_addr *host);
gboolean inf_link_admission_allows (InfLinkAdmission *admission, const struct in6_addr *host,
                                    const GArray *pending, gint64 now_us);
