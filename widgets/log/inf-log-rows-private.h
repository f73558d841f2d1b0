#pragma once

#include "widgets/log/inf-log-rows.h"

/* A child widget and the row that is bound to it. */
typedef struct
{
  GtkInscription *child;
  guint64 number;
  gsize size_bytes;
  gboolean is_selected;
  gboolean is_stale;
} InfLogChild;

/**
 * InfLogRows:
 *
 * A virtualized view of log rows, for use in a #GtkScrolledWindow. It has children only for the
 * visible rows. Every row takes an equal share of the scrollbar, wrapped or not, so seeking takes
 * constant time. While scrolled to the end, it is "following" and stays at the end.
 */
struct _InfLogRows
{
  GtkWidget parent_instance;

  InfLogLines *lines;   /* unowned */
  InfLogSearch *search; /* unowned */
  GtkAdjustment *adjustments[2];
  GArray *rows;              /* InfLogChild */
  guint64 first_row;         /* the oldest stored row at the last update */
  InfLogMatch match;         /* the current match; its `row` is G_MAXUINT64 if none */
  PangoAttrList *attributes; /* text attributes of the row that bind() is setting up */
  int line_px;
  double column_px;
  guint tick_id;
  gboolean is_configuring;
  gboolean is_following;

  gboolean wraps;
  gboolean has_selection;
  guint64 anchor;
  guint64 cursor;      /* the row at the moving end of the selection */
  gboolean is_partial; /* select from anchor_byte to cursor_byte, not whole rows */
  gsize anchor_byte;
  gsize cursor_byte;
  double drag_x; /* pointer position where the drag started */
  double drag_y;
  GtkWidget *menu;
};

void inf_log_rows_install_selection (GtkWidgetClass *widget_class);
void inf_log_rows_init_selection (InfLogRows *self);
guint64 inf_log_rows_pick_row (InfLogRows *self, double y);
gsize inf_log_rows_pick_byte (InfLogRows *self, double x, double y);
void inf_log_rows_mark_selection (InfLogRows *self, guint64 row, PangoAttrList *attributes);
void inf_log_rows_scroll_to (InfLogRows *self, guint64 row, guint n_context);
