#include "widgets/app/inf-gate.h"

#include "common/inf-damaged-file.h"
#include "widgets/app/inf-service-page.h"
#include "widgets/app/inf-sign-in.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-message-dialog.h"

#include <glib/gi18n.h>

/**
 * InfGate:
 *
 * A container that shows the app's main pages (the "content" property) only when the node is ready.
 * Otherwise it shows the service page if infinityd is not running, or the sign-in page if the node
 * has no unlocked identity or is joining a grid.
 */
struct _InfGate
{
  AdwBin parent_instance;

  InfService *service;
  GtkStack *stack;
  InfServicePage *service_page;
  InfSignIn *sign_in;
  gboolean is_settled; /* the first attempt to reach infinityd has finished */
  gboolean has_warned;
};

enum
{
  PROP_0,
  PROP_CONTENT,
  PROP_PAGE,
  N_PROPS
};

static GParamSpec *props[N_PROPS];

G_DEFINE_FINAL_TYPE (InfGate, inf_gate, ADW_TYPE_BIN)

static const char *
choose_page (InfGate *self)
{
  if (inf_service_get_state (self->service) != INF_SERVICE_UP)
    return "service";
  return inf_sign_in_is_needed (self->sign_in) ? "sign-in" : "main";
}

static void
update_gate (InfGate *self)
{
  const char *page = choose_page (self);

  /* The first page appears without a transition. */
  if (g_strcmp0 (page, inf_gate_get_page (self)) != 0)
    gtk_stack_set_visible_child_full (self->stack, page,
                                      self->is_settled ? GTK_STACK_TRANSITION_TYPE_CROSSFADE
                                                       : GTK_STACK_TRANSITION_TYPE_NONE);
  self->is_settled |= inf_service_get_state (self->service) != INF_SERVICE_CONNECTING;
}

static void
warn_of_damaged_files (InfGate *self)
{
  const char *state_dir = inf_dbus_node1_get_state_directory (inf_service_get_node (self->service));
  g_auto (GStrv) warnings = state_dir ? inf_damaged_file_list_warnings (state_dir) : NULL;

  if (!warnings || !warnings[0] || self->has_warned)
    return;
  self->has_warned = TRUE;
  for (guint i = 0; warnings[i]; i++)
    warnings[i][0] = g_ascii_toupper (warnings[i][0]);
  g_autofree char *body = g_strjoinv ("\n\n", warnings);
  inf_message_dialog_show (GTK_WINDOW (gtk_widget_get_root (GTK_WIDGET (self))),
                           _ ("Damaged Files"), body);
}

static void
on_service_state (InfGate *self)
{
  if (inf_service_get_state (self->service) == INF_SERVICE_UP)
    warn_of_damaged_files (self);
}

static void
on_page (InfGate *self)
{
  GtkWidget *page = gtk_stack_get_visible_child (self->stack);

  if (!self->service)
    return;
  /* Otherwise the focus would go to the header bar, where Enter opens the menu. */
  if (page == GTK_WIDGET (self->sign_in))
    gtk_widget_grab_focus (page);
  else if (page && gtk_widget_get_root (page) && !gtk_widget_get_focus_child (page))
    gtk_widget_child_focus (page, GTK_DIR_TAB_FORWARD);
  g_object_notify_by_pspec (G_OBJECT (self), props[PROP_PAGE]);
}

static void
inf_gate_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec)
{
  g_value_set_string (value, inf_gate_get_page (INF_GATE (object)));
}

static void
inf_gate_set_property (GObject *object, guint id, const GValue *value, GParamSpec *pspec)
{
  gtk_stack_add_named (INF_GATE (object)->stack, g_value_get_object (value), "main");
}

static void
inf_gate_dispose (GObject *object)
{
  InfGate *self = INF_GATE (object);

  if (self->service)
    g_signal_handlers_disconnect_by_data (self->service, self);
  g_clear_object (&self->service);
  G_OBJECT_CLASS (inf_gate_parent_class)->dispose (object);
}

static void
inf_gate_class_init (InfGateClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  object_class->dispose = inf_gate_dispose;
  object_class->get_property = inf_gate_get_property;
  object_class->set_property = inf_gate_set_property;
  g_type_ensure (INF_TYPE_SERVICE_PAGE);
  g_type_ensure (INF_TYPE_SIGN_IN);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-gate.ui");
  gtk_widget_class_bind_template_child (widget_class, InfGate, stack);
  gtk_widget_class_bind_template_child (widget_class, InfGate, service_page);
  gtk_widget_class_bind_template_child (widget_class, InfGate, sign_in);

  /* The app's main pages. */
  props[PROP_CONTENT] = g_param_spec_object ("content", NULL, NULL, GTK_TYPE_WIDGET,
                                             G_PARAM_WRITABLE | G_PARAM_STATIC_STRINGS);
  /* The screen that is shown: "service" (infinityd is not running), "sign-in" or "main". */
  props[PROP_PAGE]
      = g_param_spec_string ("page", NULL, NULL, NULL, G_PARAM_READABLE | G_PARAM_STATIC_STRINGS);
  g_object_class_install_properties (object_class, N_PROPS, props);
}

static void
inf_gate_init (InfGate *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  g_signal_connect_swapped (self->stack, "notify::visible-child", G_CALLBACK (on_page), self);
}

/* Returns which screen is shown: "service" (infinityd is not running), "sign-in" or "main". */
const char *
inf_gate_get_page (InfGate *self)
{
  return gtk_stack_get_visible_child_name (self->stack);
}

/**
 * inf_gate_set_service:
 *
 * Sets the connection to infinityd, whose state decides which page is shown. Must be called only
 * once.
 */
void
inf_gate_set_service (InfGate *self, InfService *service)
{
  g_return_if_fail (!self->service);

  self->service = g_object_ref (service);
  inf_service_page_set_service (self->service_page, service);
  inf_sign_in_set_service (self->sign_in, service);
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
  g_signal_connect_swapped (service, "notify::state", G_CALLBACK (on_service_state), self);
  on_service_state (self);
  g_signal_connect_object (self->sign_in, "changed", G_CALLBACK (update_gate), self,
                           G_CONNECT_SWAPPED);
  update_gate (self);
}

/**
 * inf_gate_open_invite:
 *
 * Opens the page for joining a grid. Returns %FALSE if the node must leave its grid first.
 */
gboolean
inf_gate_open_invite (InfGate *self, const char *text)
{
  return inf_sign_in_set_invite (self->sign_in, text);
}
