/* Arranges the lexer's commands by the reserved words between them. It accepts any text: a closing
 * word without an opening one is dropped, and the script's end closes all that is open. */

#include "grid/detect/script/inf-shell-tree.h"

#include "grid/detect/script/inf-pattern.h"
#include "libinfinity/spec/inf-shell-lexer.h"

#include <string.h>

#define MAX_DEPTH 32
/* Scripts use "&&" after other commands only to stop at an error. */
#define TEST_COMMAND "^(\\[\\[?|test|let|command|which|type|hash|[ef]?grep|false)$"

typedef struct
{
  GPtrArray *open;   /* the compound commands that have not ended; the first is the script */
  GString *elements; /* of an array in the command that is being read */
  guint n_nodes;
  bool is_next_optional;
  bool is_after_test;
} Builder;

static InfShellNode *
node_new (InfShellNodeKind kind)
{
  InfShellNode *node = g_rc_box_new0 (InfShellNode);

  node->kind = kind;
  node->words = g_ptr_array_new_with_free_func (g_free);
  node->children = g_ptr_array_new_with_free_func (inf_shell_node_unref);
  return node;
}

static void
node_clear (gpointer data)
{
  InfShellNode *node = data;

  g_free (node->name);
  g_ptr_array_unref (node->words);
  g_ptr_array_unref (node->children);
}

InfShellNode *
inf_shell_node_ref (InfShellNode *node)
{
  return g_rc_box_acquire (node);
}

void
inf_shell_node_unref (gpointer node)
{
  g_rc_box_release_full (node, node_clear);
}

static InfShellNode *
get_innermost (const Builder *self)
{
  return self->open->pdata[self->open->len - 1];
}

static InfShellNode *
add_node (Builder *self, InfShellNodeKind kind)
{
  InfShellNode *node = node_new (kind);

  self->n_nodes++;
  node->number = self->n_nodes;
  node->is_optional = self->is_next_optional;
  self->is_next_optional = false;
  self->is_after_test = node->is_optional;
  g_ptr_array_add (get_innermost (self)->children, node);
  return node;
}

static InfShellNode *
open_node (Builder *self, InfShellNodeKind kind)
{
  InfShellNode *node = add_node (self, kind);

  if (self->open->len < MAX_DEPTH)
    g_ptr_array_add (self->open, node);
  return node;
}

/* Ends all that is open inside the innermost node of @kind. Returns: whether there is one */
static bool
return_to (Builder *self, InfShellNodeKind kind)
{
  for (guint n_open = self->open->len; n_open > 1; n_open--)
    if (((InfShellNode *)self->open->pdata[n_open - 1])->kind == kind)
      {
        g_ptr_array_set_size (self->open, (int)n_open);
        return true;
      }
  return false;
}

static void
close_node (Builder *self, InfShellNodeKind kind)
{
  if (!return_to (self, kind))
    return;
  g_ptr_array_set_size (self->open, (int)self->open->len - 1);
  /* A function ends with its body. */
  if (get_innermost (self)->kind == INF_NODE_FUNCTION)
    close_node (self, INF_NODE_FUNCTION);
}

static void
open_branch (Builder *self)
{
  if (return_to (self, INF_NODE_CHOICE))
    open_node (self, INF_NODE_GROUP)->is_optional = true;
}

static void
add_words (InfShellNode *node, const InfShellWord *words, guint n_words)
{
  for (guint i = 0; i < n_words; i++)
    g_ptr_array_add (node->words, g_strdup (words[i].source));
}

/* @words: those after "for". The lexer has reported the arithmetic of "for ((…))" already */
static void
open_for (Builder *self, const InfShellWord *words, guint n_words)
{
  InfShellNode *loop = open_node (self, INF_NODE_LOOP);

  if (n_words == 0 || g_str_equal (words[0].source, "do"))
    return;
  loop->name = g_strdup (words[0].text);
  if (n_words > 1 && g_str_equal (words[1].source, "in"))
    add_words (loop, words + 2, n_words - 2);
  else
    g_ptr_array_add (loop->words, g_strdup ("\"$@\""));
}

static void
add_command (Builder *self, const InfShellWord *words, guint n_words)
{
  InfShellNode *node = add_node (self, INF_NODE_COMMAND);

  add_words (node, words, n_words);
  self->is_after_test |= inf_pattern_matches (TEST_COMMAND, words[0].text);
  for (guint i = 0; i < n_words && self->elements->len > 0; i++)
    if (g_str_has_suffix (words[i].source, "="))
      {
        g_free (node->words->pdata[i]);
        node->words->pdata[i] = g_strconcat (words[i].source, self->elements->str, NULL);
        break;
      }
  if (get_innermost (self)->kind == INF_NODE_FUNCTION)
    close_node (self, INF_NODE_FUNCTION);
}

static void
on_command (const InfShellWord *words, guint n_words, gpointer user_data)
{
  Builder *self = user_data;
  const char *first = words[0].source;

  if (g_str_equal (first, "if") || g_str_equal (first, "case"))
    open_node (self, INF_NODE_CHOICE);
  else if (inf_pattern_matches ("^(then|elif|else)$", first))
    open_branch (self);
  else if (g_str_equal (first, "for") || g_str_equal (first, "select"))
    open_for (self, words + 1, n_words - 1);
  else if (g_str_equal (first, "while") || g_str_equal (first, "until"))
    open_node (self, INF_NODE_LOOP);
  else if (g_str_equal (first, "{"))
    open_node (self, INF_NODE_GROUP);
  else if (g_str_equal (first, "fi") || g_str_equal (first, "esac"))
    close_node (self, INF_NODE_CHOICE);
  else if (g_str_equal (first, "done"))
    close_node (self, INF_NODE_LOOP);
  else if (g_str_equal (first, "}"))
    close_node (self, INF_NODE_GROUP);
  else if (!g_str_equal (first, "do") && !g_str_equal (first, "!"))
    add_command (self, words, n_words);

  if (n_words > 1 && inf_pattern_matches ("^(case|fi|esac|done|\\})$", first))
    add_words (add_node (self, INF_NODE_WORDS), words + 1, n_words - 1);
  g_string_truncate (self->elements, 0);
}

static void
add_arithmetic (Builder *self, const char *text)
{
  InfShellNode *node = add_node (self, INF_NODE_COMMAND);

  g_ptr_array_add (node->words, g_strdup ("let"));
  g_ptr_array_add (node->words, g_strdup (text));
  self->is_after_test = true;
}

/* A document follows the line of its command, which may end with "&&". */
static void
add_document (Builder *self, InfShellNodeKind kind, const char *text)
{
  InfShellNode *node = node_new (kind);

  g_ptr_array_add (node->words, g_strdup (text));
  g_ptr_array_add (get_innermost (self)->children, node);
}

static void
on_mark (InfShellMark mark, const char *text, gpointer user_data)
{
  Builder *self = user_data;

  switch (mark)
    {
    case INF_SHELL_MARK_FUNCTION:
      open_node (self, INF_NODE_FUNCTION)->name = g_strdup (text);
      break;
    case INF_SHELL_MARK_SUBSHELL:
      open_node (self, INF_NODE_SUBSHELL);
      break;
    case INF_SHELL_MARK_SUBSHELL_END:
      close_node (self, INF_NODE_SUBSHELL);
      break;
    case INF_SHELL_MARK_AND:
      self->is_next_optional = self->is_after_test;
      break;
    case INF_SHELL_MARK_OR:
      self->is_next_optional = true;
      break;
    case INF_SHELL_MARK_PATTERN:
      open_branch (self);
      break;
    case INF_SHELL_MARK_ELEMENT:
      g_string_append_printf (self->elements, INF_SHELL_SEPARATOR "%s", text);
      break;
    case INF_SHELL_MARK_ARITHMETIC:
      add_arithmetic (self, text);
      break;
    case INF_SHELL_MARK_DOCUMENT:
      add_document (self, INF_NODE_DOCUMENT, text);
      break;
    case INF_SHELL_MARK_QUOTED_DOCUMENT:
    default:
      add_document (self, INF_NODE_QUOTED_DOCUMENT, text);
      break;
    }
}

static void
skip_comment (const char *line, gpointer user_data)
{
}

/* @script: untrusted
 * Returns: (transfer full): a group with its commands */
InfShellNode *
inf_shell_tree_parse (const char *script)
{
  static const InfShellFuncs funcs = { on_command, skip_comment, on_mark };
  g_autoptr (GPtrArray) open = g_ptr_array_new ();
  g_autoptr (GString) elements = g_string_new (NULL);
  InfShellNode *root = node_new (INF_NODE_GROUP);
  Builder builder = { open, elements };

  g_ptr_array_add (open, root);
  inf_shell_lex (script, &funcs, &builder);
  return root;
}
