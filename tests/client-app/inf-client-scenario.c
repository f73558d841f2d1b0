#include "tests/client-app/inf-client-scenario.h"

/* Mock node states for the client app. */

/* Adds four hosting peers, one peer that is not hosting, and this node. */
static void
add_peers (InfDesktopNode *node)
{
  static const char *const trees[] = { "ash", "elm", "fir", "oak", "yew" };
  GVariantBuilder peers;

  g_variant_builder_init (&peers, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < G_N_ELEMENTS (trees); i++)
    {
      g_autofree char *text = g_strdup_printf (
          "{'id': <'peer%08u'>, 'name': <'%s'>, 'state': <'alive'>, 'address': "
          "<'192.168.1.%u:7848'>,"
          " 'cores': <@u 8>, 'memory-bytes': <@t 17179869184>, 'slots-total': <@u 8>,"
          " 'slots-free': <@u %u>, 'price': <@t %u>, 'hosting': <%s>, 'rtt-us': <@x 420>,"
          " 'last-seen-ms': <@x 200>, 'os': <'Debian 12'>, 'open-mpi': <'4.1.4'>, 'offers': <%s>}",
          i, trees[i], i + 2, 8 - i, 500 + i * 250, i == 4 ? "false" : "true",
          i % 2 == 0 ? "['lammps', 'gromacs']" : "@as []");
      g_variant_builder_add_value (&peers, g_variant_new_parsed (text));
    }
  g_variant_builder_add_value (
      &peers, g_variant_new_parsed (
                  "{'id': <'birchid23456723456723456723'>, 'name': <'birch'>, 'state': <'self'>,"
                  " 'hosting': <false>, 'slots-total': <@u 8>, 'slots-free': <@u 8>,"
                  " 'price': <@t 1000>, 'os': <'Debian 12'>, 'memory-bytes': <@t 17179869184>}"));
  inf_desktop_node_answer (node, "Node1.ListPeers", g_variant_new ("(aa{sv})", &peers));
}

/* Adds three tasks, one of which has a parameter of each type. */
static void
add_tasks (InfDesktopNode *node)
{
  inf_desktop_node_answer (
      node, "Jobs1.ListTasks",
      g_variant_new_parsed (
          "([{'name': <'taskadd'>, 'title': <'Add Integers'>,"
          " 'description': <'Compute the exact sum of integers of any size, from a text file or"
          " generated at random.'>, 'icon': <'infinity-add-symbolic'>,"
          " 'parameters': <[{'name': <'input'>, 'title': <'Input File'>,"
          " 'description': <'Decimal integers, separated by spaces or line breaks.'>,"
          " 'type': <'file'>, 'option': <'--input'>},"
          " {'name': <'generate'>, 'title': <'Random Integers'>,"
          " 'description': <'Number of random 64-bit integers to add if there is no input file.'>,"
          " 'type': <'integer'>, 'minimum': <@x 1>, 'maximum': <@x 9223372036854775807>,"
          " 'default': <'1000000'>, 'option': <'--generate'>, 'excludes': <'input'>}]>},"
          " {'name': <'taskmult'>, 'title': <'Multiply Integers'>,"
          " 'icon': <'infinity-multiply-symbolic'>, 'parameters': <[{'name': <'input'>,"
          " 'type': <'file'>, 'option': <'--input'>}, {'name': <'generate'>,"
          " 'title': <'Random Integers'>, 'type': <'integer'>, 'default': <'1000000'>,"
          " 'option': <'--generate'>, 'excludes': <'input'>}]>},"
          " {'name': <'pi'>, 'title': <'Estimate Pi'>, 'description': <'By throwing darts.'>,"
          " 'parameters': <[{'name': <'label'>, 'title': <'Label'>, 'type': <'text'>,"
          " 'required': <true>}, {'name': <'block'>, 'title': <'Block'>, 'type': <'size'>,"
          " 'minimum': <@x 1024>, 'maximum': <@x 1073741824>, 'default': <'1 MiB'>,"
          " 'option': <'--block'>}, {'name': <'source'>, 'title': <'Random Numbers'>,"
          " 'type': <'choice'>, 'choices': <[('fast', 'Fast'), ('good', 'Good')]>,"
          " 'default': <'fast'>, 'option': <'--source'>}, {'name': <'trace'>,"
          " 'title': <'Draw the Darts'>, 'type': <'boolean'>, 'option': <'--trace'>}]>}],)"));
}

/* An unregistered node that already lists its tasks. */
void
inf_client_scenario_register (InfDesktopNode *node)
{
  inf_desktop_node_set (node, "Identity1.State", "'unregistered'");
  inf_desktop_node_set (node, "Node1.State", "'unregistered'");
  inf_desktop_node_set (node, "Node1.GridName", "''");
  add_tasks (node);
}

/* Planning succeeds with four nodes. */
void
inf_client_scenario_plan (InfDesktopNode *node)
{
  inf_desktop_node_answer (
      node, "Jobs1.Plan",
      g_variant_new_parsed (
          "({'possible': <true>, 'reason': <''>, 'hosts': <[('ash', @u 1, @t 500),"
          " ('elm', 1, 750), ('fir', 1, 1000), ('oak', 1, 1250)]>,"
          " 'price': <@t 3500000>, 'worst-case': <@t 12600000000>},)"));
}

/* Planning fails with @reason. */
void
inf_client_scenario_refuse (InfDesktopNode *node, const char *reason)
{
  GVariantDict dict;

  g_variant_dict_init (&dict, NULL);
  g_variant_dict_insert (&dict, "possible", "b", FALSE);
  g_variant_dict_insert (&dict, "reason", "s", reason);
  inf_desktop_node_answer (node, "Jobs1.Plan",
                           g_variant_new ("(@a{sv})", g_variant_dict_end (&dict)));
}

/* Planning finds only four of the five requested nodes. */
void
inf_client_scenario_lack (InfDesktopNode *node)
{
  inf_desktop_node_answer (
      node, "Jobs1.Plan",
      g_variant_new_parsed (
          "({'possible': <false>,"
          " 'reason': <'not enough hosts: 4 of 5 available (yew: not accepting jobs); try --nodes "
          "4'>,"
          " 'cause': <{'code': <'too-few-hosts'>, 'found': <@u 4>, 'requested': <@u 5>,"
          " 'unusable': <[('yew', {'code': <'not-hosting'>})]>, 'unusable-more': <@u 0>,"
          " 'try': <'nodes'>, 'value': <@t 4>}>},)"));
}

/* A signed-in, connected node with a passphrase, credits and peers. */
void
inf_client_scenario_ready (InfDesktopNode *node)
{
  inf_desktop_node_set (node, "Identity1.State", "'unlocked'");
  inf_desktop_node_set (node, "Identity1.Sealed", "true");
  inf_desktop_node_set (node, "Identity1.Name", "'birch'");
  inf_desktop_node_set (node, "Identity1.PeerId", "'birchid23456723456723456723'");
  inf_desktop_node_set (node, "Node1.Name", "'birch'");
  inf_desktop_node_set (node, "Node1.PeerId", "'birchid23456723456723456723'");
  inf_desktop_node_set (node, "Node1.GridId", "'gridid'");
  inf_desktop_node_set (node, "Node1.GridName", "'Physics Lab'");
  inf_desktop_node_set (node, "Node1.PeersAlive", "@u 5");
  inf_desktop_node_set (node, "Node1.State", "'connected'");
  inf_desktop_node_set (node, "Node1.StateDetail", "{'reason': <''>, 'peers-found': <@u 5>}");
  inf_desktop_node_set (node, "Credits1.Balance", "@x 984350000000");
  inf_desktop_node_set (node, "Credits1.Available", "@x 984350000000");
  add_peers (node);
  add_tasks (node);
  inf_client_scenario_plan (node);
}

/* Two chat rooms, one with three people. */
void
inf_client_scenario_open_rooms (InfDesktopNode *node)
{
  inf_desktop_node_answer (
      node, "Chat1.List",
      g_variant_new_parsed ("([{'room': <'lobby'>, 'server': <'oak'>, 'member': <'oak'>},"
                            " {'room': <'lobby'>, 'server': <'oak'>, 'member': <'ash'>},"
                            " {'room': <'lobby'>, 'server': <'oak'>, 'member': <'elm'>},"
                            " {'room': <'<b>soup'>, 'server': <'elm'>, 'member': <''>}],)"));
  inf_desktop_node_answer (node, "Chat1.Enter", g_variant_new ("(u)", INF_CLIENT_SCENARIO_VISIT));
}

/* Emits a Chat1 event, given in GVariant text format. */
void
inf_client_scenario_chat (InfDesktopNode *node, const char *event)
{
  inf_desktop_node_emit (
      node, "Chat1.Event",
      g_variant_new ("(u@a{sv})", INF_CLIENT_SCENARIO_VISIT, g_variant_new_parsed (event)));
}

/* The app has joined a room that its node serves. ash has sent a message, and elm is also present.
 */
void
inf_client_scenario_talk (InfDesktopNode *node)
{
  inf_client_scenario_chat (
      node, "{'event': <'message'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'own': <false>,"
            " 'text': <'Good morning! The cluster is <b>free</b> until noon, see"
            " https://example.org/plan?a=1&b=2.'>, 'number': <@t 1>, 'history': <true>}");
  inf_client_scenario_chat (
      node, "{'event': <'entered'>, 'room': <'lobby'>, 'server': <'oak'>, 'transport': <'link'>,"
            " 'serving': <true>}");
  inf_client_scenario_chat (
      node, "{'event': <'present'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'own': <false>}");
  inf_client_scenario_chat (
      node, "{'event': <'present'>, 'id': <'elmidelmid'>, 'name': <'elm'>, 'own': <false>}");
}

/* Adds a result for the running job, a file, a transaction and chat rooms. */
void
inf_client_scenario_own_some (InfDesktopNode *node)
{
  inf_desktop_node_answer (
      node, "Results1.Get",
      g_variant_new_parsed (
          "({'name': <'product of primes'>, 'directory': <'/nonexistent'>,"
          " 'complete': <true>, 'outputs': <[('product.txt', @t 12, 'aa', 'oak')]>},)"));
  inf_desktop_node_answer (
      node, "Files1.List",
      g_variant_new_parsed ("([{'sha256': <'aabbccddeeff0011'>, 'size': <@t 12>,"
                            " 'name': <'numbers.txt'>, 'added-unix': <@x 1700000000000000>,"
                            " 'shared': <true>, 'in-use': <false>}],)"));
  inf_desktop_node_answer (
      node, "Credits1.History",
      g_variant_new_parsed ("([{'id': <'grant'>, 'number': <@t 1>, 'kind': <'grant'>,"
                            " 'amount': <@x 1000000000000>, 'balance': <@x 1000000000000>,"
                            " 'time-unix': <@x 1700000000000000>}],)"));
  inf_client_scenario_open_rooms (node);
}
