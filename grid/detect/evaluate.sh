# shellcheck shell=bash disable=SC1090,SC2317,SC2329
# usage: evaluate.sh conda PROGRAM ARGUMENT… | module|ml INIT-FILE ARGUMENT…
#
# Runs one activation command on the submitter, in a sandbox. Prints NUL-terminated items, whose
# first character gives their kind:
#   B  a variable without the command's software; it tells what an active module has set
#   A  a variable after the command
#   S  a script that conda would source; only the job runs it
#   O  the command's output
#   X  its exit status
exec 3>&1 >&2

print_variables () {
  local _name
  for _name in $(compgen -e); do printf '%s%s=%s\0' "$1" "$_name" "${!_name}"; done >&3
}

print_conda_code () {
  local program=$1
  shift
  # Mamba 1 has no shell command, but is installed beside conda.
  if [[ $program = *mamba ]]; then
    "$program" shell "$1" --shell bash "${@:2}" && return
    program=${program%/*}/conda
  fi
  "$program" shell.posix "$@"
}

# Prints the code that sets the variables of the active environment. Conda doesn't set them again, but
# the job may lack them.
print_own_variables () (
  unset CONDA_PREFIX CONDA_SHLVL
  eval '. () { :; }'
  eval "$(print_conda_code "$@")"
  for _name in $(compgen -e); do
    case $_name in
      _ | PATH | SHLVL | CONDA_SHLVL | __CONDA*) ;;
      *) printf 'export %s=%q\n' "$_name" "${!_name}" ;;
    esac
  done
)

evaluate_conda () {
  local _code _line _old_prefix=$CONDA_PREFIX
  [ "$CONDA_PREFIX" ] || unset CONDA_SHLVL
  if [[ $2 != hook && $2 != *activate ]]; then
    # `conda info` fails if it cannot write its cache, or /dev/shm for its test of CUDA.
    _code=$(XDG_CACHE_HOME=$TMPDIR CONDA_OVERRIDE_CUDA='' "$@") || return
    printf 'O%s\n\0' "$_code" >&3
    return
  fi
  _code=$(print_conda_code "$@") || return
  (
    while read -r _line; do
      [[ $_line =~ ^export\ ([[:alnum:]_]+)= && $_line != 'export PATH='* ]] &&
        unset "${BASH_REMATCH[1]}"
    done <<<"$_code"
    print_variables B
  )
  eval '. () { printf "S%s\0" "$1" >&3; }; source () { . "$1"; }'
  eval "$_code"
  if [[ $2 = activate && $CONDA_PREFIX = "$_old_prefix" ]]; then
    eval "$(print_own_variables "$@")"
  fi
  return 0
}

evaluate_module () {
  local _command=("$1" "${@:3}") _names=() _name
  source "$2"
  # Debian's login file for Lmod, which is not visible here, sets the default.
  if [[ $LMOD_CMD && ! $MODULEPATH && -f /etc/lmod/modulespath ]]; then
    MODULEPATH=$(/bin/grep -o '^/[^# ]*' /etc/lmod/modulespath | /usr/bin/paste -sd:)
    export MODULEPATH
  fi
  if [[ $3 =~ ^(load|add)$ ]]; then
    _names=("${@:4}")
  elif [[ $1 = ml && ! $3 =~ ^(-|(un)?use$|unload$|rm$|swap$|switch$|is-) ]]; then
    _names=("${@:3}")
  fi
  if [[ $LOADEDMODULES && ${#_names[@]} -gt 0 ]]; then
    (module unload "${_names[@]}"; print_variables B)
    # Unlike Lmod, Environment Modules does not set the variables of a loaded module again.
    if [[ ! $LMOD_CMD ]] && module is-loaded "${_names[@]}"; then module reload; fi
  fi
  "${_command[@]}" && return
  # A line that was written for a cluster may name modules that only the cluster has.
  if [ ${#_names[@]} -gt 1 ]; then
    for _name in "${_names[@]}"; do module load "$_name"; done
  fi
  return 1
}

if [ "$1" = conda ]; then evaluate_conda "${@:2}"; else evaluate_module "$@"; fi
printf 'X%s\0' $? >&3
print_variables A
