#include "libinfinity/spec/inf-environment.h"

#include "common/inf-error.h"
#include "libinfinity/spec/inf-tools.h"

#include <string.h>

/* Decides which of the user's environment variables a job may get without their being named. Each
 * pattern is matched against NAME=VALUE. Users choose short names for their own settings, so the
 * patterns avoid ordinary words: TEMP=300 is a temperature. */

#define MAX_SHORT_CHARACTERS 16

/* Names such as API_KEY or DB_PWD. Short words count only as a whole part of the name. */
static const char secret_pattern[]
    = "(?i)^[^=]*(TOKEN|SECRET|PASS(W|PHRASE|FILE|CODE|\\d*[_=])|KEY|CRED|AUTH|COOKIE|LICEN[CS]E"
      "|PRIVATE|BEARER|PSWD|\\wPWD|\\wPW=)|^(\\w*_)?(PWD|PAT|PW|PIN|OTP|PSK|JWT)\\d*[_=]"
      /* A value can hold a login, as in a URL or a connection string. */
      "|://[^/]*@|=[^/:]+:[^/]*[^/:]@|=.*(token|secret|passw(or)?d|pwd|key)=";

/* The names among those whose value may be a number. MAX_TOKENS=512 is a setting. */
static const char password_pattern[]
    = "(?i)^[^=]*(SECRET|PASS(W|PHRASE|CODE|\\d*[_=])|PSWD|\\wPWD|\\wPW=)"
      "|^(\\w*_)?(PWD|PW|PIN|OTP|PSK)\\d*[_=]";

/* Variables that describe this machine or this shell, and would be wrong on a host. */
static const char local_pattern[]
    = "^("
      /* The shell and the terminal */
      "_\\w*|(OLD)?PWD|SHELL|SHELLOPTS|SHLVL|BASH(OPTS|_\\w+)?|ZSH\\w*|ZDOTDIR|IFS|CDPATH|FPATH"
      "|GLOBIGNORE|PS[0-4]|PROMPT_\\w+|HIST(FILE|SIZE|FILESIZE|CONTROL|IGNORE|TIMEFORMAT)|TMOUT"
      "|TERM(CAP|INFO\\w*|_\\w+)?|COLOR(TERM|FGBG)|LS_?COLORS|LINES|COLUMNS|LESS\\w*|(MAN)?PAGER"
      "|EDITOR|VISUAL|BROWSER|MAIL|MANPATH|INFOPATH|TMUX\\w*|STY|MAKE(FLAGS|LEVEL)|MFLAGS"
      /* The desktop and the login session */
      "|DISPLAY|XMODIFIERS|WINDOW(ID|PATH)|SESSION_MANAGER|PULSE_SERVER|MOTD_SHOWN|GDM\\w+"
      "|INVOCATION_ID|JOURNAL_STREAM|MANAGERPID\\w*|NOTIFY_SOCKET|\\w*SOCK|QT_(?!\\w*PLUGIN_PATH)"
      "\\w+"
      "|(XDG|DBUS|WAYLAND|DESKTOP|GNOME|KDE|GTK\\d?|GDK|GSK|GIO|GJS|CLUTTER|IM_CONFIG|XCURSOR|VTE"
      "|KONSOLE|KITTY|ALACRITTY|VSCODE|SSH|SUDO|GPG|GIT|SYSTEMD|MEMORY_PRESSURE|WSL)_\\w+"
      /* This machine, its accounts and its network */
      "|HOME|USERNAME|LOGNAME|HOST(NAME|TYPE)?|MACHTYPE|OSTYPE|\\w*TMPDIR|KRB5\\w+|(?i:\\w+_"
      "proxy)"
      "|\\w*(_CERT|_CERT_FILE|_CERT_DIR|CA_BUNDLE|CA_CERTS\\w*)|\\w+_VISIBLE_DEVICES"
      /* Schedulers and launchers. The job has its own cores, interconnect and file system. */
      "|(INFINITY|SLURMD?|SBATCH|SRUN|SALLOC|PBS|LSB|LSF|SGE|OMPI|ORTE|PRTE|PMIX?|HYDRA|HWLOC|UCX)_"
      "\\w+"
      "|FI_PROVIDER\\w*|I_MPI_(?!ROOT)\\w+|OMP_(NUM_THREADS|PLACES|PROC_BIND)|(GOMP_CPU|KMP)_"
      "AFFINITY"
      "|(LOKY_MAX|PYTHON)_CPU_COUNT"
      /* The state of the tools that activate software */
      "|(LMOD|MODULES|MODULE_VERSION|MAMBA|PYENV)(_\\w+)?|MODULE(PATH|SHOME)\\w*|LOADEDMODULES"
      "|CONDA_(?!PREFIX=|DEFAULT_ENV=)\\w+|\\w+_BACKUP"
      /* Desktops and debuggers set these for every process. */
      "|LD_(PRELOAD|AUDIT)"
      ")=|^(TE?MP|TEMPDIR|ENV)=/|^\\w+=\\(\\) ";

static const char locale_pattern[] = "^(LANG|LANGUAGE|LC_\\w+|LOCPATH)=";
/* A decimal number, also with Fortran's exponent "d". */
#define NUMBER "[-+]?+(?:\\d++\\.?+\\d*+|\\.\\d++)(?:[eEdD][-+]?+\\d++)?+"
/* A number or a list of them, such as 0.1,0.2 or [1, 2] or 0:0.5:10. */
static const char numbers_pattern[] = "^\\w+=[[( ]*+" NUMBER "(?:[,;: ]++" NUMBER ")*+[]), ]*+\\z";

/* A path that is not anchored must have an extension, or folders in lowercase. Base64 has
 * neither. */
static const char path_pattern[] = "^((~|\\.\\.?)?(/(?!.* -).*)?|[\\w./+-]+\\.[A-Za-z]\\w{0,4}"
                                   "|[a-z0-9_-]+/[a-z0-9_./-]*)\\z";

/* One item of --export, at the end of the previous one. The groups are its name, and for an
 * assignment the "=" and the value without its quotes. */
static const char export_item_pattern[]
    = "\\G([A-Za-z_]\\w*)(?|(=)'([^']*)'|(=)\"([^\"]*)\"|(=)([^,]*))?(?:,|\\z)";

static GOnce once = G_ONCE_INIT;
static GRegex *secret, *password, *local, *locale, *numbers, *path;

static gpointer
compile_patterns (gpointer data)
{
  secret = g_regex_new (secret_pattern, G_REGEX_RAW, 0, NULL);
  password = g_regex_new (password_pattern, G_REGEX_RAW, 0, NULL);
  local = g_regex_new (local_pattern, G_REGEX_RAW, 0, NULL);
  locale = g_regex_new (locale_pattern, G_REGEX_RAW, 0, NULL);
  numbers = g_regex_new (numbers_pattern, G_REGEX_RAW, 0, NULL);
  path = g_regex_new (path_pattern, G_REGEX_RAW, 0, NULL);
  return NULL;
}

/**
 * inf_environment_is_variable:
 *
 * Returns: whether the untrusted @text has the form NAME=VALUE, with a valid shell variable name
 */
gboolean
inf_environment_is_variable (const char *text)
{
  gsize length = strspn (text, G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "_");

  return length > 0 && text[length] == '=' && !g_ascii_isdigit (*text);
}

static gboolean
is_set_by_hosts (const char *entry)
{
  gsize length = strcspn (entry, "=") + 1;

  for (const char *const *own = inf_tools_get (INF_TOOL_SHARED_FOLDER_SETTINGS); *own; own++)
    if (strncmp (*own, entry, length) == 0)
      return TRUE;
  return FALSE;
}

static gboolean
is_path_list (const char *value)
{
  g_auto (GStrv) paths = g_strsplit (value, ":", -1);

  for (char **each = paths; *each; each++)
    if (!g_regex_match (path, *each, 0, NULL))
      return FALSE;
  return TRUE;
}

/* Returns: whether the value of @entry is too short or too plain to be a secret */
static gboolean
is_setting (const char *entry)
{
  const char *value = strchr (entry, '=') + 1;

  if (g_utf8_strlen (value, -1) <= MAX_SHORT_CHARACTERS)
    return TRUE;
  if (g_str_has_prefix (entry, "TZ=") || g_str_has_prefix (entry, "USER="))
    return TRUE;
  return g_regex_match (numbers, entry, 0, NULL) || is_path_list (value);
}

/* Returns: whether NAME=VALUE looks like a secret, even if it also describes this machine */
gboolean
inf_environment_is_secret (const char *entry)
{
  g_once (&once, compile_patterns, NULL);
  if (g_regex_match (numbers, entry, 0, NULL))
    return g_regex_match (password, entry, 0, NULL);
  return g_regex_match (secret, entry, 0, NULL);
}

/**
 * inf_environment_classify:
 * @entry: NAME=VALUE, as from g_get_environ()
 *
 * Looks only at the text, and does no I/O.
 */
InfVariableKind
inf_environment_classify (const char *entry)
{
  g_once (&once, compile_patterns, NULL);
  if (!inf_environment_is_variable (entry) || g_regex_match (local, entry, 0, NULL)
      || is_set_by_hosts (entry))
    return INF_VARIABLE_LOCAL;
  if (inf_environment_is_secret (entry))
    return INF_VARIABLE_SECRET;
  if (!g_utf8_validate (entry, -1, NULL))
    return INF_VARIABLE_TEXT;
  if (g_regex_match (locale, entry, 0, NULL))
    return INF_VARIABLE_LOCALE;

  return is_setting (entry) ? INF_VARIABLE_SETTING : INF_VARIABLE_TEXT;
}

/**
 * inf_environment_parse_export:
 * @list: the value of sbatch's --export, such as "ALL,SEED,NOTE='a,b'"
 * @ret_assignments: (out): its NAME=VALUE entries
 * @error: %INF_ERROR_INVALID
 *
 * Returns: (transfer full) (nullable): the names without a value, or "ALL"; else "NONE"
 */
char **
inf_environment_parse_export (const char *list, char ***ret_assignments, GError **error)
{
  g_autoptr (GRegex) item = g_regex_new (export_item_pattern, G_REGEX_RAW, 0, NULL);
  g_autoptr (GStrvBuilder) names = g_strv_builder_new ();
  g_autoptr (GStrvBuilder) assignments = g_strv_builder_new ();
  g_autoptr (GMatchInfo) match = NULL;
  guint n_names = 0;
  int end = 0;

  if (!g_utf8_validate (list, -1, NULL))
    {
      inf_error_set (error, INF_ERROR_INVALID, "the list is not valid UTF-8");
      return NULL;
    }
  for (g_regex_match (item, list, 0, &match); g_match_info_matches (match);
       g_match_info_next (match, NULL))
    {
      g_auto (GStrv) parts = g_match_info_fetch_all (match);
      g_autofree char *entry = g_strjoinv ("", parts + 1);

      g_match_info_fetch_pos (match, 0, NULL, &end);
      if (strchr (entry, '='))
        g_strv_builder_add (assignments, entry);
      else if (!g_regex_match_simple ("(?i)^(NONE|NIL)$", entry, G_REGEX_RAW, 0))
        {
          g_strv_builder_add (names, g_ascii_strcasecmp (entry, "ALL") == 0 ? "ALL" : entry);
          n_names++;
        }
    }
  if (!*list || list[end])
    {
      inf_error_set (error, INF_ERROR_INVALID, "expected ALL, NONE, NAME or NAME=VALUE, not '%s'",
                     list + end);
      return NULL;
    }
  if (n_names == 0)
    g_strv_builder_add (names, "NONE");
  *ret_assignments = g_strv_builder_end (assignments);
  return g_strv_builder_end (names);
}
