# shellcheck shell=sh disable=SC1090,SC2030,SC2031,SC2154
# The fixed part of a job's activation script; inf-replay.c generates the rest. It must work in
# every POSIX shell, also after `set -eu`.

# Arguments: a search path's name, and the entries to remove, to prepend and to append.
_infinity_edit () {
  eval "_infinity_rest=\${$1-}:"
  _infinity_value=$3
  while [ -n "$_infinity_rest" ]; do
    _infinity_item=${_infinity_rest%%:*}
    _infinity_rest=${_infinity_rest#*:}
    case :$2:$3:$4:: in *:"$_infinity_item":*) continue ;; esac
    case $_infinity_item in
      # Infinity's launchers stay first.
      "$_infinity_commands" | "$_infinity_stubs")
        _infinity_value=$_infinity_item${_infinity_value:+:$_infinity_value} ;;
      *) _infinity_value=${_infinity_value:+$_infinity_value:}$_infinity_item ;;
    esac
  done
  export "$1=$_infinity_value${4:+${_infinity_value:+:}$4}"
}

# Sources one of the active environment's activate.d or deactivate.d scripts. The latter expect
# variables that only the submitter's shell has.
_infinity_source () {
  case $1 in "${CONDA_PREFIX-}"/*) ;; *) return 0 ;; esac
  # The hook activates the base environment, which is sent only if the script uses it. A path
  # below /proc is not reported as one that the job has missed.
  [ -e "/proc/self/root$1" ] || return 0
  case $- in
    *u*) set +u; . "$1" || :; set -u ;;
    *) . "$1" || : ;;
  esac
}

_infinity_warn () {
  echo "infinity: '$1' may have a different effect than on the submitting node, because other" \
    "software is active than expected" >&2
}

_infinity_skip () {
  echo "module: ignored the missing modules, because '$1' fails on the submitting node" >&2
}

# Continuing would run the rest of the script with the wrong software.
_infinity_fail () {
  echo "infinity: cannot run '$1', because its software was not sent; check the name, and" \
    "write it literally in a bash script" >&2
  [ -z "${_infinity_is_program-}" ] || kill "$PPID"
  exit 1
}

_infinity_conda_run () (
  _infinity_name='' _infinity_is_program='' _infinity_dir=.
  while :; do
    case ${1-} in
      -n | --name | -p | --prefix) _infinity_name=$2; shift ;;
      --name=* | --prefix=*) _infinity_name=${1#*=} ;;
      --cwd) _infinity_dir=$2; shift ;;
      -*) ;;
      *) break ;;
    esac
    shift
  done
  [ -z "$_infinity_name" ] || _infinity_conda activate "$_infinity_name"
  cd "$_infinity_dir" && exec "$@"
)

# Prints its arguments with spaces between them, whatever the script's IFS is.
_infinity_join () (
  IFS=' '
  printf %s "$*"
)

_infinity_conda () {
  case $(_infinity_join "$@") in
    shell*hook*) echo ". '$_infinity_functions'; _infinity_conda hook" ;;
    run\ *) shift; _infinity_conda_run "$@" ;;
    init* | shell\ init* | config\ --set* | config\ set*) ;;
    *)
      case "${_infinity_is_program-} ${1-}" in 1\ *activate) _infinity_fail "conda $*" ;; esac
      _infinity_replay "${CONDA_PREFIX-}|${CONDA_SHLVL:-0}" "$(_infinity_join conda "$@")" ;;
  esac
}

_infinity_module () {
  case " $(_infinity_join "$@") " in
    *" list "* | " ml " | " module ") echo "Currently loaded modules: ${LOADEDMODULES:-none}" >&2 ;;
    *) _infinity_replay "${LOADEDMODULES-}|${MODULEPATH-}" "$(_infinity_join "$@")" ;;
  esac
}

# Arguments: the subcommand to skip, and a command of uv or pixi.
_infinity_unless () {
  _infinity_verb=$1
  shift
  for _infinity_item; do
    case $_infinity_item in
      run | pip | tool | global | exec) break ;;
      "$_infinity_verb")
        echo "infinity: skipped '$1 $_infinity_verb'; the job uses the environment as it is" >&2
        return 0 ;;
    esac
  done
  [ -z "${_infinity_is_program-}" ] || exec "$@"
  command "$@"
}

# Handles a command that detection has not seen.
_infinity_unknown () {
  case $1 in
    conda\ hook) ;;
    conda\ activate* | conda\ deactivate* | module* | ml*) _infinity_fail "$1" ;;
    *) echo "infinity: '$1' is not available in a job" >&2; return 1 ;;
  esac
}
