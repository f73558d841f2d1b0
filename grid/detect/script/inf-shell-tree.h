#pragma once

#include "grid/detect/script/inf-shell-variables.h"

typedef enum
{
  INF_NODE_COMMAND,
  INF_NODE_WORDS, /* that are no command, such as the redirections after "done" */
  INF_NODE_DOCUMENT,
  INF_NODE_QUOTED_DOCUMENT,
  INF_NODE_GROUP,
  INF_NODE_SUBSHELL,
  INF_NODE_CHOICE, /* `if` or `case`. Its branches are optional groups */
  INF_NODE_LOOP,
  INF_NODE_FUNCTION,
} InfShellNodeKind;

/**
 * InfShellNode:
 * @name: (nullable): of a function, or of the variable of a `for`
 * @words: (element-type filename): as written. A `for` has its list here, and an array's assignment
 *   ends with #INF_SHELL_SEPARATOR before each element
 * @children: (element-type InfShellNode)
 * @number: distinguishes the nodes of one script
 * @n_forms: how often the evaluator has expanded it
 * @is_optional: whether it runs only under a condition
 */
typedef struct
{
  InfShellNodeKind kind;
  char *name;
  GPtrArray *words;
  GPtrArray *children;
  guint number;
  guint n_forms;
  bool is_optional;
} InfShellNode;

InfShellNode *inf_shell_tree_parse (const char *script);
InfShellNode *inf_shell_node_ref (InfShellNode *node);
void inf_shell_node_unref (gpointer node);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfShellNode, inf_shell_node_unref)
