#include "tests/cli/inf-fake-node-private.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "common/record/inf-message.h"
#include "libinfinity/views/inf-job-view.h"
#include "libinfinity/views/inf-plan-view.h"

#include <gio/gunixfdlist.h>
#include <glib-unix.h>
#include <sys/mman.h>
#include <unistd.h>

/* Implements Jobs1. */

/* The call is not recorded, because several commands make it in passing. */
static gboolean
on_get_standby (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, InfFakeNode *fake)
{
  GVariant *standby = inf_dbus_node1_get_standby (fake->node);

  inf_dbus_jobs1_complete_get_standby (jobs, invocation,
                                       standby ? standby : g_variant_new ("a{sv}", NULL));
  return TRUE;
}

static gboolean
on_plan (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, GVariant *spec, InfFakeNode *fake)
{
  inf_fake_node_record (fake, "Plan");
  inf_fake_node_take (&fake->spec, g_variant_ref (spec));
  if (!inf_fake_node_fails (fake, invocation))
    inf_fake_node_reply (invocation, fake->plan);
  return TRUE;
}

static gboolean
on_inspect (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, GVariant *spec,
            InfFakeNode *fake)
{
  inf_dbus_jobs1_complete_inspect (jobs, invocation, g_variant_new_parsed ("@a{sv} {}"));
  return TRUE;
}

static gboolean
on_preview (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, GVariant *spec,
            const char *copy_id, InfFakeNode *fake)
{
  inf_fake_node_record (fake, "Preview");
  if (fake->offers)
    {
      g_autofree char *text = g_strdup_printf ("{'offers': <[%s]>}", fake->offers);

      inf_dbus_jobs1_complete_preview (jobs, invocation, g_variant_new_parsed (text));
      return TRUE;
    }
  inf_dbus_jobs1_complete_preview (
      jobs, invocation,
      g_variant_new_parsed ("{'software': <{'description': <'lammps'>, 'size-bytes': <@t 2048>}>,"
                            " 'parts': <[{'kind': <'package'>, 'name': <'lammps'>}]>,"
                            " 'variables': <['PATH=/usr/bin']>,"
                            " 'inputs': <[{'path': <'/data/in.melt'>}]>}"));
  return TRUE;
}

static gboolean
on_approve (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, GVariant *spec, GVariant *list,
            InfFakeNode *fake)
{
  g_autoptr (GPtrArray) offers = inf_record_list_from_variant (&inf_offer_view_type, list, NULL);

  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];

      inf_fake_node_record (fake, "Approve %s%s", offer->is_left_out ? "without " : "",
                            offer->path);
    }
  fake->offers = NULL;
  inf_dbus_jobs1_complete_approve (jobs, invocation);
  return TRUE;
}

static gboolean
on_submit (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, GVariant *spec,
           const char *copy_id, InfFakeNode *fake)
{
  inf_fake_node_record (fake, "Submit");
  inf_fake_node_take (&fake->spec, g_variant_ref (spec));
  if (inf_fake_node_fails (fake, invocation))
    return TRUE;
  if (fake->offers)
    {
      g_dbus_method_invocation_return_error (invocation, INF_ERROR, INF_ERROR_NEEDS_APPROVAL,
                                             "the job would get more");
      return TRUE;
    }
  inf_dbus_jobs1_complete_submit (jobs, invocation, "jobid234567", (const char *[]){ NULL }, 0);
  if (fake->on_submitted)
    fake->on_submitted (fake);
  return TRUE;
}

static gboolean
on_input (int fd, GIOCondition condition, gpointer user_data)
{
  InfFakeNode *fake = user_data;
  char text[4096];
  gssize size = read (fd, text, sizeof text);

  if (size > 0)
    {
      g_string_append_len (fake->input, text, size);
      return G_SOURCE_CONTINUE;
    }
  g_string_append (fake->input, "[end]");
  return G_SOURCE_REMOVE;
}

static void
close_input (gpointer user_data)
{
  InfFakeNode *fake = user_data;

  fake->input_source = 0;
  close (fake->input_fd);
}

static gboolean
on_submit_with_input (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, GUnixFDList *fds,
                      GVariant *spec, GVariant *place, gboolean is_needed, const char *copy_id,
                      InfFakeNode *fake)
{
  int fd = g_unix_fd_list_get (fds, g_variant_get_handle (place), NULL);

  g_assert_cmpint (fd, >=, 0);
  g_string_append (fake->input, is_needed ? "[needed]" : "");
  fake->input_fd = fd;
  fake->input_source
      = g_unix_fd_add_full (G_PRIORITY_DEFAULT, fd, G_IO_IN, on_input, fake, close_input);
  return on_submit (jobs, invocation, spec, copy_id, fake);
}

static gboolean
on_list_tasks (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, const char *language,
               InfFakeNode *fake)
{
  if (!inf_fake_node_fails (fake, invocation))
    inf_fake_node_reply (invocation, fake->tasks);
  return TRUE;
}

static gboolean
on_list_jobs (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, const char *filter,
              InfFakeNode *fake)
{
  inf_fake_node_record (fake, "List “%s”", filter);
  if (!inf_fake_node_fails (fake, invocation))
    inf_fake_node_reply (invocation, fake->job_list);
  return TRUE;
}

/* Returns: (transfer floating) (nullable): a page of the jobs, unless the call has failed */
static GVariant *
list_page (InfFakeNode *fake, GDBusMethodInvocation *invocation, const char *filter, guint offset,
           guint limit)
{
  gsize n_jobs = g_variant_n_children (fake->job_list);
  GVariantBuilder builder;

  inf_fake_node_record (fake, "ListRange “%s” %u", filter, offset);
  if (inf_fake_node_fails (fake, invocation))
    return NULL;
  /* Return fewer jobs than requested, to exercise paging. */
  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (gsize i = offset; i < n_jobs && i < offset + MIN (limit, 2); i++)
    {
      g_autoptr (GVariant) job = g_variant_get_child_value (fake->job_list, i);
      g_variant_builder_add_value (&builder, job);
    }
  return g_variant_builder_end (&builder);
}

static gboolean
on_list_job_range (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, const char *filter,
                   guint offset, guint limit, InfFakeNode *fake)
{
  GVariant *page = list_page (fake, invocation, filter, offset, limit);

  if (page)
    inf_dbus_jobs1_complete_list_range (jobs, invocation,
                                        (guint32)g_variant_n_children (fake->job_list), page);
  return TRUE;
}

/* An invalid job becomes an invalid message. */
static gboolean
on_list_job_summaries (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, const char *filter,
                       guint offset, guint limit, InfFakeNode *fake)
{
  g_autoptr (GVariant) page = list_page (fake, invocation, filter, offset, limit);
  GVariantBuilder builder;

  if (!page)
    return TRUE;
  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aay"));
  for (gsize i = 0; i < g_variant_n_children (page); i++)
    {
      g_autoptr (GVariant) row = g_variant_get_child_value (page, i);
      g_autoptr (InfJobView) job = inf_record_from_variant (&inf_job_view_type, row, NULL);
      g_autoptr (GBytes) summary
          = job ? inf_message_encode (&inf_job_summary_type, job) : g_bytes_new ("?", 1);

      g_variant_builder_add_value (&builder, inf_wire_variant_from_bytes (summary));
    }
  inf_dbus_jobs1_complete_list_summaries (jobs, invocation,
                                          (guint32)g_variant_n_children (fake->job_list),
                                          g_variant_builder_end (&builder));
  return TRUE;
}

/* The reply has the same type as that of ListRange. */
static gboolean
on_list_job_fields (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, const char *filter,
                    guint offset, guint limit, const char *const *keys, InfFakeNode *fake)
{
  return on_list_job_range (jobs, invocation, filter, offset, limit, fake);
}

static gboolean
on_get_job (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, const char *job,
            InfFakeNode *fake)
{
  inf_fake_node_record (fake, "Get %s", job);
  if (fake->job)
    inf_fake_node_reply (invocation, fake->job);
  else
    g_dbus_method_invocation_return_error (invocation, INF_ERROR, INF_ERROR_NOT_FOUND,
                                           "no job “%s”", job);
  return TRUE;
}

static gboolean
on_get_summary (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, const char *job,
                InfFakeNode *fake)
{
  if (!fake->job)
    return on_get_job (jobs, invocation, job, fake);
  inf_dbus_jobs1_complete_get_summary (jobs, invocation, fake->job, FALSE, 0, 0);
  return TRUE;
}

static gboolean
on_cancel (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, const char *job,
           InfFakeNode *fake)
{
  inf_fake_node_record (fake, "Cancel %s", job);
  if (inf_fake_node_fails (fake, invocation) || fake->ignores_cancel)
    {
      /* Never reply. The call fails when the connection closes. */
      if (fake->ignores_cancel)
        g_object_unref (invocation);
      return TRUE;
    }
  inf_dbus_jobs1_complete_cancel (jobs, invocation);
  inf_fake_node_set_state (fake, "cancelled", "'reason': <'cancelled by its owner'>");
  return TRUE;
}

static gboolean
on_open_log (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, GUnixFDList *received,
             const char *job, InfFakeNode *fake)
{
  if (inf_fake_node_fails (fake, invocation))
    return TRUE;
  inf_dbus_jobs1_complete_open_log (
      jobs, invocation, fake->log_files,
      g_variant_new_parsed (fake->log_files ? "@ah [0, 1]" : "@ah []"));
  return TRUE;
}

/* Has three failed tasks, and returns one at a time. */
static gboolean
on_list_array_tasks (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, const char *job,
                     const char *state, guint offset, guint limit, InfFakeNode *fake)
{
  if (g_str_equal (job, "removed") && offset == 2)
    {
      g_dbus_method_invocation_return_error (invocation, INF_ERROR, INF_ERROR_NOT_FOUND,
                                             "no such job");
      return TRUE;
    }
  inf_dbus_jobs1_complete_list_array_tasks (
      jobs, invocation, 3,
      g_variant_new_parsed (
          "[{'index': <%u>, 'value': <'a.fa'>, 'state': <%s>, 'exit-status': <2>}]", 7 + offset,
          state));
  return TRUE;
}

static gboolean
on_read_task_log (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, const char *job,
                  guint index, guint64 offset, InfFakeNode *fake)
{
  g_autofree char *text = g_strdup_printf ("task %u\n", index);

  inf_dbus_jobs1_complete_read_task_log (
      jobs, invocation,
      g_variant_new_fixed_array (G_VARIANT_TYPE_BYTE, text + offset, text[offset] != '\0', 1));
  return TRUE;
}

static gboolean
on_cancel_tasks (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation, const char *job,
                 const char *indices, InfFakeNode *fake)
{
  inf_fake_node_record (fake, "CancelTasks %s", indices);
  inf_dbus_jobs1_complete_cancel_tasks (jobs, invocation);
  return TRUE;
}

void
inf_fake_node_connect_jobs (InfFakeNode *fake)
{
  const InfFakeMethod methods[] = {
    { fake->jobs, "handle-plan", G_CALLBACK (on_plan) },
    { fake->jobs, "handle-get-standby", G_CALLBACK (on_get_standby) },
    { fake->jobs, "handle-inspect", G_CALLBACK (on_inspect) },
    { fake->jobs, "handle-preview", G_CALLBACK (on_preview) },
    { fake->jobs, "handle-approve", G_CALLBACK (on_approve) },
    { fake->jobs, "handle-submit", G_CALLBACK (on_submit) },
    { fake->jobs, "handle-submit-with-input", G_CALLBACK (on_submit_with_input) },
    { fake->jobs, "handle-list-tasks", G_CALLBACK (on_list_tasks) },
    { fake->jobs, "handle-list", G_CALLBACK (on_list_jobs) },
    { fake->jobs, "handle-list-range", G_CALLBACK (on_list_job_range) },
    { fake->jobs, "handle-list-fields", G_CALLBACK (on_list_job_fields) },
    { fake->jobs, "handle-list-summaries", G_CALLBACK (on_list_job_summaries) },
    { fake->jobs, "handle-get", G_CALLBACK (on_get_job) },
    { fake->jobs, "handle-get-summary", G_CALLBACK (on_get_summary) },
    { fake->jobs, "handle-cancel", G_CALLBACK (on_cancel) },
    { fake->jobs, "handle-list-array-tasks", G_CALLBACK (on_list_array_tasks) },
    { fake->jobs, "handle-read-task-log", G_CALLBACK (on_read_task_log) },
    { fake->jobs, "handle-cancel-tasks", G_CALLBACK (on_cancel_tasks) },
    { fake->jobs, "handle-open-log", G_CALLBACK (on_open_log) },
  };

  inf_fake_node_connect (fake, methods, G_N_ELEMENTS (methods));
}

/* Sets the job's state and the extra entries in @more (GVariant text), and emits JobChanged. */
void
inf_fake_node_set_state (InfFakeNode *fake, const char *state, const char *more)
{
  g_autofree char *text = g_strdup_printf (
      "{'id': <'jobid234567'>, 'name': <'sum-1'>, 'program': <'taskadd'>, 'state': <'%s'>,"
      " 'nodes': <@u 2>, 'hosts': <['oak', 'elm']>, 'spent': <@t 1500000>,"
      " 'host-spent': <[('oak', @t 1000000), ('elm', 500000)]>, 'attempt': <@u 1>,"
      " 'submitted-unix': <@x 1700000000000000>, 'started-unix': <@x 1700000001000000>,"
      " 'finished-unix': <@x 1700000003000000>, 'elapsed-us': <@x 2000000>,"
      " 'steps': <[('running', @x 1700000001000000, @x 1700000002500000)]>,"
      " 'usage': <[{'name': <'oak'>, 'slots': <@u 2>, 'price': <@t 2000>, 'spent': <@t 1000000>},"
      " {'name': <'elm'>, 'slots': <@u 1>, 'price': <@t 2000>, 'spent': <@t 500000>}]>,"
      " 'worst-case': <@t 14400000>, 'log-bytes': <@t %u>%s%s}",
      state, fake->log->len, *more ? ", " : "", more);

  inf_fake_node_take (&fake->job, g_variant_new_parsed (text));
  inf_dbus_jobs1_emit_job_changed (fake->jobs, "jobid234567", fake->job);
}

/* Appends to the job's log and emits LogAppended. */
void
inf_fake_node_log (InfFakeNode *fake, const void *data, gsize size_bytes)
{
  if (!fake->log_files)
    fake->log_files = g_unix_fd_list_new_from_array (
        (int[]){ memfd_create ("log", MFD_CLOEXEC), memfd_create ("turns", MFD_CLOEXEC) }, 2);
  int fd = g_unix_fd_list_peek_fds (fake->log_files, NULL)[0];
  g_assert_cmpint (pwrite (fd, data, size_bytes, fake->log->len), ==, size_bytes);
  g_byte_array_append (fake->log, data, size_bytes);
  inf_dbus_jobs1_emit_log_appended (fake->jobs, "jobid234567", fake->log->len);
}

/* Switches the log between standard output and standard error. */
void
inf_fake_node_switch_stream (InfFakeNode *fake)
{
  guint64 offset = GUINT64_TO_LE (fake->log->len);
  int fd = g_unix_fd_list_peek_fds (fake->log_files, NULL)[1];

  g_assert_cmpint (write (fd, &offset, sizeof offset), ==, sizeof offset);
}
