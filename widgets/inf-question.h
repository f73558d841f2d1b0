#pragma once

#include <adwaita.h>

G_BEGIN_DECLS

GtkWidget *inf_question_new (GtkWindow *parent, const char *heading, const char *body);

G_END_DECLS
