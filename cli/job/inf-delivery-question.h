#pragma once

#include "libinfinity/views/inf-job-view.h"

gboolean inf_delivery_question_is_possible (void);
gboolean inf_delivery_question_ask (const InfJobView *job, GError **error);
gboolean inf_delivery_question_accept (const char *name, const char *code, GError **error);
void inf_delivery_question_print (const InfJobView *job);
int inf_delivery_question_resolve (InfJobView **job);
