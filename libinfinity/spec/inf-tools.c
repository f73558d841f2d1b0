#include "libinfinity/spec/inf-tools.h"

#include "common/inf-embedded.h"
#include "inf-spec-resources.h"

#include <string.h>

/* Reads the table of tools, assets/tools.ini, on first use. The table is part of the program, so a
 * mistake in it is fatal. All functions are thread-safe, and their results are never freed. */

#define COMPONENT_START "(?:^|/)"
/* The first alternative of a list, which lets the list be empty. */
#define NEVER "(?!)"
/* A host chooses the paths, so a record has no parent that is hidden or looks like an option. */
#define VISIBLE_FOLDERS "^(?:[^./-][^/]*+/)*"

/* The values of a key with @start are patterns, which must lie between @start and @end. */
static const struct
{
  const char *name;
  const char *start;
  const char *end;
  gboolean ignores_case;
} keys[INF_TOOL_N_KEYS] = {
  /* Files that make the working directory a job's project. A final "/" stands for a folder. */
  [INF_TOOL_PROJECT_MARKERS] = { "ProjectMarkers" },
  /* Folders that are private, and never copied back. */
  [INF_TOOL_VERSION_CONTROL] = { "VersionControl" },
  /* Names that are sent only as an input of their own. */
  [INF_TOOL_NEVER_SENT] = { "NeverSent" },
  /* Whole words, in lower case, that make a name private. Each starts with a letter or a dot. */
  [INF_TOOL_PRIVATE_WORDS] = { "PrivateWords", "(?<![a-z])(?=[a-z.])", "(?![a-z])" },
  /* Files that describe a project's environment. They are sent even if they are owner-only. */
  [INF_TOOL_MANIFESTS] = { "Manifests", COMPONENT_START, "$" },
  /* Files that are left out even if their hidden folder is an input. */
  [INF_TOOL_SECRETS] = { "Secrets", COMPONENT_START, "$" },
  /* Paths in the home directory that are never sent as software. */
  [INF_TOOL_CREDENTIALS] = { "Credentials" },
  /* Names in /etc that are never sent as software, although everyone can read them. */
  [INF_TOOL_SYSTEM_SECRETS] = { "SystemSecrets" },
  /* The ends of the paths of files with a token, or with a record of the user's sessions. */
  [INF_TOOL_LOGINS] = { "Logins" },
  /* A file of such a name has a token if it is beside one of the same tool's neighbors. */
  [INF_TOOL_LOGIN_NAMES] = { "LoginNames" },
  [INF_TOOL_LOGIN_NEIGHBORS] = { "LoginNeighbors" },
  /* Names that a job with GPUs gets from its host. They are never sent, and never missing. */
  [INF_TOOL_DRIVER_FILES] = { "DriverFiles", COMPONENT_START, "$" },
  /* Folders that are neither sent nor downloaded. */
  [INF_TOOL_CACHES] = { "Caches" },
  /* Folders that are not downloaded from a job's home directory. */
  [INF_TOOL_HOME_CACHES] = { "HomeCaches" },
  /* Hidden names that are sent, because programs would silently compute something else. */
  [INF_TOOL_NEEDED] = { "Needed" },
  /* Hidden names that are sent and copied back like visible ones. */
  [INF_TOOL_METADATA] = { "Metadata" },
  /* If a tool has this key, only these entries of its first Metadata folder are copied back. */
  [INF_TOOL_METADATA_PARTS] = { "MetadataParts" },
  /* The suffixes of files that are sent with each file of an array. */
  [INF_TOOL_INDEX_SUFFIXES] = { "IndexSuffixes" },

  /* Outputs that count as code: by name, or by name and content. */
  [INF_TOOL_CODE] = { "Code", COMPONENT_START, "$", .ignores_case = TRUE },
  [INF_TOOL_CODE_UNLESS_ZIP] = { "CodeUnlessZip", COMPONENT_START, "$" },
  /* How code starts, and how data starts despite a "#!". The first four bytes are compared. */
  [INF_TOOL_CODE_HEADERS] = { "CodeHeaders" },
  [INF_TOOL_DATA_HEADERS] = { "DataHeaders" },
  /* Programs whose first argument is code. A version number may follow the name. */
  [INF_TOOL_INTERPRETERS] = { "Interpreters", COMPONENT_START, "[\\d.]*$" },
  /* Names that are not copied back even on request. */
  [INF_TOOL_NEVER_COPIED] = { "NeverCopied" },
  /* Names that change how their folder is treated. */
  [INF_TOOL_FOLDER_MARKERS] = { "FolderMarkers" },
  /* In a project with one of its markers, the tool puts its folders into PATH. */
  [INF_TOOL_PATH_MARKERS] = { "PathMarkers" },
  [INF_TOOL_PATH_FOLDERS] = { "PathFolders" },
  /* Files that say which code has computed the other files below their folder. */
  [INF_TOOL_CACHE_STAMPS] = { "CacheStamps" },

  /* Commands that run a program in an image. A script that calls one may otherwise run only the
   * shell's and the basic commands, also through the wrappers, because it gets the image's. */
  [INF_TOOL_CONTAINER_COMMANDS] = { "ContainerCommands" },
  [INF_TOOL_SHELL_COMMANDS] = { "ShellCommands" },
  [INF_TOOL_BASIC_COMMANDS] = { "BasicCommands" },
  [INF_TOOL_WRAPPER_COMMANDS] = { "WrapperCommands" },

  /* See #InfWorkflowFile. */
  [INF_TOOL_RECORDS] = { "Records", VISIBLE_FOLDERS, "$" },
  [INF_TOOL_GENERATED] = { "Generated", COMPONENT_START, "$" },
  /* Folders outside the project, whose files are not named if a job has looked for them. */
  [INF_TOOL_SETTINGS_FOLDERS] = { "SettingsFolders", "/", "/" },
  /* Folders that have a file for each output that a step is still writing. */
  [INF_TOOL_INCOMPLETE_MARKERS] = { "IncompleteMarkers" },
  /* Files that would stop the next attempt of a workflow. */
  [INF_TOOL_LOCKS] = { "Locks", COMPONENT_START, "$" },
  /* The app suggests the command for a folder with one of the files. It suggests the old command
   * if the installed program is a script with one of the texts. */
  [INF_TOOL_WORKFLOW_FILES] = { "WorkflowFiles" },
  [INF_TOOL_WORKFLOW_COMMAND] = { "WorkflowCommand" },
  [INF_TOOL_OLD_WORKFLOW_COMMAND] = { "OldWorkflowCommand" },
  [INF_TOOL_OLD_PROGRAM_TEXTS] = { "OldProgramTexts" },

  /* A job that uses one of the tool's Python modules gets its commands. */
  [INF_TOOL_MODULES] = { "Modules" },
  [INF_TOOL_COMMANDS] = { "Commands" },
  /* Shell patterns for the user's software; see grid/detect/inf-usual-folders.c. Each match is
   * an installation. A job needs all of them, and gets the settings, if it runs one of the
   * commands. If the tool has markers, the project must also have one of those. */
  [INF_TOOL_USUAL_FOLDERS] = { "UsualFolders" },
  [INF_TOOL_USUAL_COMMANDS] = { "UsualCommands" },
  [INF_TOOL_USUAL_MARKERS] = { "UsualMarkers" },
  [INF_TOOL_USUAL_SETTINGS] = { "UsualSettings" },
  /* Likewise for the user's files that these commands read at their start. Each is a question. */
  [INF_TOOL_STARTUP_FILES] = { "StartupFiles" },
  [INF_TOOL_STARTUP_COMMANDS] = { "StartupCommands" },
  /* The options with which those commands don't read them. */
  [INF_TOOL_STARTUP_OPT_OUTS] = { "StartupOptOuts" },
  /* R packages that call MPI. A script that names one gets the launcher of their library. */
  [INF_TOOL_R_MPI_PACKAGES] = { "RMpiPackages" },
  /* R packages and functions that compile code, and the command lines that they need. */
  [INF_TOOL_R_BUILD_NAMES] = { "RBuildNames" },
  [INF_TOOL_R_BUILD_COMMANDS] = { "RBuildCommands" },
  /* Python modules that run the script or module in their arguments. */
  [INF_TOOL_RUNNERS] = { "Runners" },
  /* `COMMAND NAME` runs COMMAND-NAME, which imports the modules and runs notebooks. */
  [INF_TOOL_NOTEBOOK_COMMANDS] = { "NotebookCommands" },
  [INF_TOOL_NOTEBOOK_MODULES] = { "NotebookModules" },
  /* Variables that activate software, whatever their value. */
  [INF_TOOL_SOFTWARE_VARIABLES] = { "SoftwareVariables" },
  /* NAME=VALUE for a job without internet access, and the messages that show that it needs some. */
  [INF_TOOL_OFFLINE_SETTINGS] = { "OfflineSettings" },
  [INF_TOOL_OFFLINE_MESSAGES] = { "OfflineMessages" },
  /* NAME=VALUE for a job whose hosts share a folder. The submitter's own value is not sent. */
  [INF_TOOL_SHARED_FOLDER_SETTINGS] = { "SharedFolderSettings" },
  /* NAME=VALUE for a workflow. */
  [INF_TOOL_WORKFLOW_SETTINGS] = { "WorkflowSettings" },
  /* NAME=VALUE that moves a tool's compiled code into the cache that hosts keep between jobs. */
  [INF_TOOL_CACHE_SETTINGS] = { "CacheSettings" },
  /* Files in that cache with compiled Python functions. Only those of the software are kept. */
  [INF_TOOL_FUNCTION_CACHES] = { "FunctionCaches", COMPONENT_START, "$" },
  /* Commands that the tool looks for, and does without. Only an error message adds one to a job. */
  [INF_TOOL_PROBED_COMMANDS] = { "ProbedCommands" },
  /* Source code besides that of Code. It is delivered only to a job's own folders. */
  [INF_TOOL_SOURCES] = { "Sources", COMPONENT_START, "$", .ignores_case = TRUE },
  /* Files besides code that can read a variable. */
  [INF_TOOL_CONFIGURATIONS] = { "Configurations", COMPONENT_START, "$", .ignores_case = TRUE },
};

typedef struct
{
  InfTool *tools; /* ends with an entry without a name */
  InfTool all;    /* the values of all tools */
} Table;

InfToolKey
inf_tool_key_from_name (const char *name)
{
  for (InfToolKey key = 0; key < INF_TOOL_N_KEYS; key++)
    if (g_str_equal (keys[key].name, name))
      return key;
  g_error ("the table of tools has no key '%s'", name);
}

static void
read_tool (GKeyFile *file, const char *group, InfTool *tool)
{
  static const char *const none[] = { NULL };
  g_auto (GStrv) names = g_key_file_get_keys (file, group, NULL, NULL);

  tool->name = g_strdup (group);
  for (InfToolKey key = 0; key < INF_TOOL_N_KEYS; key++)
    tool->values[key] = none;
  for (char **name = names; *name; name++)
    {
      /* g_key_file_get_string_list() would interpret the backslashes of regular expressions. */
      g_autofree char *text = g_key_file_get_value (file, group, *name, NULL);

      tool->values[inf_tool_key_from_name (*name)] = (const char **)g_strsplit (text, ";", -1);
    }
}

static const char *const *
join_values (const InfTool *tools, InfToolKey key)
{
  g_autoptr (GStrvBuilder) values = g_strv_builder_new ();

  for (const InfTool *tool = tools; tool->name; tool++)
    g_strv_builder_addv (values, (const char **)tool->values[key]);
  return (const char **)g_strv_builder_end (values);
}

static Table *
read_table (void)
{
  GResource *resource = inf_embedded_get (inf_spec_get_resource);
  g_autoptr (GBytes) bytes
      = g_resource_lookup_data (resource, "/org/infinitygrid/spec/tools.ini", 0, NULL);
  g_autoptr (GKeyFile) file = g_key_file_new ();
  g_autoptr (GError) error = NULL;
  Table *table = g_new0 (Table, 1);
  gsize n_tools;

  if (!g_key_file_load_from_bytes (file, bytes, G_KEY_FILE_NONE, &error))
    g_error ("cannot read the table of tools: %s", error->message);
  g_auto (GStrv) groups = g_key_file_get_groups (file, &n_tools);
  table->tools = g_new0 (InfTool, n_tools + 1);
  for (gsize i = 0; i < n_tools; i++)
    read_tool (file, groups[i], &table->tools[i]);
  for (InfToolKey key = 0; key < INF_TOOL_N_KEYS; key++)
    table->all.values[key] = join_values (table->tools, key);
  return table;
}

static const Table *
get_table (void)
{
  static Table *table;

  if (g_once_init_enter (&table))
    g_once_init_leave (&table, read_table ());
  return table;
}

/* Returns: the tools, followed by an entry without a name */
const InfTool *
inf_tools_list (void)
{
  return get_table ()->tools;
}

/* Returns: (array zero-terminated=1): the values that all tools have for @key */
const char *const *
inf_tools_get (InfToolKey key)
{
  return get_table ()->all.values[key];
}

/* Adds @pattern as one more alternative of @regex. */
static void
append_pattern (GString *regex, const char *pattern)
{
  g_string_append_c (regex, '|');
  while (*pattern)
    {
      gsize length;

      if (g_str_has_prefix (pattern, "**"))
        {
          length = 2;
          g_string_append (regex, ".*");
        }
      else if (*pattern == '*')
        {
          length = 1;
          g_string_append (regex, "[^/]*");
        }
      else if (*pattern == '<')
        {
          length = strcspn (pattern, ">") + 1;
          g_assert (pattern[length - 1] == '>');
          g_string_append_printf (regex, "(?:%.*s)", (int)length - 2, pattern + 1);
        }
      else
        {
          length = strcspn (pattern, "*<");
          g_string_append_printf (regex, "\\Q%.*s\\E", (int)length, pattern);
        }
      pattern += length;
    }
}

static gboolean
starts_at_component (InfToolKey key)
{
  return g_strcmp0 (keys[key].start, COMPONENT_START) == 0;
}

/* Returns a regex for a path that starts with a slash. It tests suffixes only at a dot, and plain
 * names only at the last slash, which is much faster than a search for each of them. */
static char *
join_component_patterns (const char *const *patterns, const char *end)
{
  g_autoptr (GString) suffixes = g_string_new (NEVER);
  g_autoptr (GString) names = g_string_new (NEVER);
  g_autoptr (GString) others = g_string_new (NEVER);

  for (; *patterns; patterns++)
    if (g_str_has_prefix (*patterns, "*."))
      append_pattern (suffixes, *patterns + strlen ("*."));
    else if (strpbrk (*patterns, "/<") || strstr (*patterns, "**"))
      append_pattern (others, *patterns);
    else
      append_pattern (names, *patterns);
  return g_strdup_printf ("(?:\\.(?:%s)|/(?:(?=[^/]*+$)(?:%s)|%s))%s", suffixes->str, names->str,
                          others->str, end);
}

static char *
join_patterns (InfToolKey key)
{
  if (starts_at_component (key))
    return join_component_patterns (inf_tools_get (key), keys[key].end);

  g_autoptr (GString) all = g_string_new (NEVER);
  for (const char *const *pattern = inf_tools_get (key); *pattern; pattern++)
    append_pattern (all, *pattern);
  return g_strdup_printf ("%s(?:%s)%s", keys[key].start, all->str, keys[key].end);
}

static GRegex *
compile_patterns (InfToolKey key)
{
  /* File systems that ignore case do so for all of Unicode. G_REGEX_OPTIMIZE is left out, because
   * JIT code can run out of stack, and that error would count as no match. */
  GRegexCompileFlags flags = keys[key].ignores_case ? G_REGEX_CASELESS : G_REGEX_RAW;
  g_autofree char *text = join_patterns (key);
  g_autoptr (GError) error = NULL;
  GRegex *regex = g_regex_new (text, flags | G_REGEX_DOTALL, 0, &error);
  if (!regex)
    g_error ("invalid %s in the table of tools: %s", keys[key].name, error->message);
  return regex;
}

static gboolean
name_matches (const char *value, const char *name)
{
  if (*value != *name)
    return FALSE;
  if (g_str_has_suffix (value, "*"))
    return strncmp (value, name, strlen (value) - 1) == 0;
  return g_str_equal (value, name);
}

/**
 * inf_tools_match:
 * @text: untrusted; a path if @key has patterns, and otherwise a name
 *
 * Values that are no patterns must equal @text, apart from a final "*".
 *
 * Returns: whether any tool has a value for @key that matches @text
 */
gboolean
inf_tools_match (InfToolKey key, const char *text)
{
  static GRegex *regexes[INF_TOOL_N_KEYS];

  if (keys[key].start)
    {
      if (g_once_init_enter (&regexes[key]))
        g_once_init_leave (&regexes[key], compile_patterns (key));
      g_autofree char *subject = g_strconcat (starts_at_component (key) ? "/" : "", text, NULL);
      return g_regex_match (regexes[key], subject, 0, NULL);
    }
  for (const char *const *value = inf_tools_get (key); *value; value++)
    if (name_matches (*value, text))
      return TRUE;
  return FALSE;
}
