# Replaces Apptainer and Singularity in a job whose root is already the image. Any POSIX shell can
# read this. script/inf-container-script.c has checked the calls, as far as the script's text shows
# them. The submitter appends _infinity_image, the absolute path of the image's file, and
# _infinity_drivers, the folder of programs such as nvidia-smi.
# shellcheck shell=sh disable=SC2154,SC2016

_infinity_refuse () {
  echo "apptainer: $1" >&2
  exit 125
}

_infinity_check_binds () {
  _infinity_list=$1,
  while [ -n "$_infinity_list" ]; do
    _infinity_bind=${_infinity_list%%,*}
    _infinity_list=${_infinity_list#*,}
    _infinity_bind=${_infinity_bind%:r[ow]}
    _infinity_from=${_infinity_bind%%:*}
    _infinity_to=${_infinity_bind#*:}
    # The submitter has made a link for each bind that renames a path.
    # shellcheck disable=SC3013
    if [ -n "$_infinity_to" ] && [ "${_infinity_from%/}" != "${_infinity_to%/}" ] &&
      [ ! "$_infinity_from" -ef "$_infinity_to" ]; then
      _infinity_refuse "cannot bind '$_infinity_bind': the path is missing, or the job has computed it"
    fi
  done
}

# Images of the same name can be in several folders, which the job need not have.
_infinity_check_image () {
  _infinity_path=
  case $1 in
    /*) _infinity_rest=$1/ ;;
    *) _infinity_rest=$PWD/$1/ ;;
  esac
  while [ -n "$_infinity_rest" ]; do
    case ${_infinity_rest%%/*} in
      '' | .) ;;
      ..) _infinity_path=${_infinity_path%/*} ;;
      *) _infinity_path=$_infinity_path/${_infinity_rest%%/*} ;;
    esac
    _infinity_rest=${_infinity_rest#*/}
  done
  # shellcheck disable=SC3013
  [ ! "${_infinity_path%/*}/" -ef "${_infinity_image%/*}/" ] ||
    _infinity_path=${_infinity_image%/*}/${1##*/}
  [ "$_infinity_path" = "$_infinity_image" ] ||
    _infinity_refuse "the job's only image is '$_infinity_image', and not '$_infinity_path'"
}

# Turns "--env A=1,B=2" into the variables that mean the same. A single value may have commas.
_infinity_add_variables () {
  case $1 in
    *,*=*)
      export "APPTAINERENV_${1%%,*}"
      _infinity_add_variables "${1#*,}"
      ;;
    *) export "APPTAINERENV_$1" ;;
  esac
}

_infinity_list_variables () {
  export -p | while read -r _infinity_line; do
    _infinity_line=${_infinity_line%%=*}
    case ${_infinity_line##* } in
      '' | [0-9]* | *[!A-Za-z0-9_]*) ;;
      *) echo "${_infinity_line##* }" ;;
    esac
  done
}

# Prints the commands for the variables that start with $1. Apptainer expands their values as if they
# were in double quotes, as in --env 'PATH=/opt/bin:$PATH'.
_infinity_print_overrides () {
  for _infinity_name in $_infinity_names; do
    case $_infinity_name in "$1"?*) ;; *) continue ;; esac
    eval "_infinity_rest=\$$_infinity_name"
    _infinity_value=
    while [ "${_infinity_rest#*\"}" != "$_infinity_rest" ]; do
      _infinity_value=$_infinity_value${_infinity_rest%%\"*}\\\"
      _infinity_rest=${_infinity_rest#*\"}
    done
    _infinity_value=$_infinity_value$_infinity_rest
    case ${_infinity_name#"$1"} in
      HOME) ;;
      PREPEND_PATH) printf 'PATH="%s:$PATH"\n' "$_infinity_value" ;;
      APPEND_PATH) printf 'PATH="$PATH:%s"\n' "$_infinity_value" ;;
      *) printf 'export %s="%s"\n' "${_infinity_name#"$1"}" "$_infinity_value" ;;
    esac
  done
}

# Prints the commands that set the image's variables. As in Apptainer, its scripts don't see the
# job's variables, and may use the syntax of bash.
_infinity_print_image_variables () {
  _infinity_code='PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
    export PATH
    for _infinity_file in /.singularity.d/env/*.sh; do
      [ ! -f "$_infinity_file" ] || . "$_infinity_file" >&2
    done
    '$(_infinity_print_overrides SINGULARITYENV_; _infinity_print_overrides APPTAINERENV_)'
    [ -z "$BASH_VERSION" ] || set -o posix
    unset PWD OLDPWD SHLVL
    export -p'
  for _infinity_name in $_infinity_names; do
    [ "$_infinity_name" = HOME ] || unset "$_infinity_name" 2>/dev/null
  done
  [ ! -x /bin/bash ] || exec /bin/bash --norc -c "$_infinity_code"
  exec /bin/sh -c "$_infinity_code"
}

_infinity_set_variables () {
  _infinity_names=$(_infinity_list_variables)
  _infinity_code=$(_infinity_print_image_variables </dev/null) ||
    _infinity_refuse "cannot set the image's variables"
  for _infinity_name in $_infinity_names; do
    case $_infinity_name in
      BASH_ENV | APPTAINERENV_* | SINGULARITYENV_*) unset "$_infinity_name" ;;
      HOME | PWD | TERM | LANG | *_proxy | *_PROXY | LD_PRELOAD | INFINITY_*) ;;
      *) [ -z "$_infinity_is_clean" ] || unset "$_infinity_name" 2>/dev/null ;;
    esac
  done
  eval "$_infinity_code"
  export APPTAINER_NAME="${_infinity_image##*/}" SINGULARITY_NAME="${_infinity_image##*/}"
  export APPTAINER_CONTAINER="$_infinity_image" SINGULARITY_CONTAINER="$_infinity_image"
}

# Replaces the current process.
_infinity_apptainer () {
  set +aeux
  unset IFS
  _infinity_is_clean='' _infinity_hides_home='' _infinity_has_drivers=
  _infinity_dir=.
  while :; do
    case $1 in
      -q | -s | --quiet | --silent) shift ;;
      version | --version) echo "apptainer version 1.3.0 (Infinity)"; exit 0 ;;
      exec | run) break ;;
      *) _infinity_refuse "a job has only 'exec' and 'run'" ;;
    esac
  done
  _infinity_verb=$1
  shift
  _infinity_check_binds "$APPTAINER_BIND,$APPTAINER_BINDPATH,$SINGULARITY_BIND,$SINGULARITY_BINDPATH"
  while :; do
    case $1 in
      --*=*)
        _infinity_option=$1
        shift
        set -- "${_infinity_option%%=*}" "${_infinity_option#*=}" "$@"
        continue
        ;;
      -e | --cleanenv) _infinity_is_clean=1 ;;
      -C | --containall) _infinity_is_clean=1 _infinity_hides_home=1 ;;
      -c | --contain | --no-home) _infinity_hides_home=1 ;;
      --nv) _infinity_has_drivers=1 ;;
      -u | --userns) ;;
      -B | --bind) _infinity_check_binds "$2"; shift ;;
      --env) _infinity_add_variables "$2"; shift ;;
      --pwd | --cwd) _infinity_dir=$2; shift ;;
      -*) _infinity_refuse "a job cannot apply the option '$1'" ;;
      *) break ;;
    esac
    shift
  done
  _infinity_check_image "$1"
  shift
  cd "$_infinity_dir" || exit 125
  _infinity_set_variables
  [ -z "$_infinity_has_drivers" ] || [ ! -d "$_infinity_drivers" ] || PATH=$_infinity_drivers:$PATH
  [ -z "$_infinity_hides_home" ] || export PYTHONNOUSERSITE=1
  [ "$_infinity_verb" = exec ] || set -- /.singularity.d/runscript "$@"
  [ $# -gt 0 ] || _infinity_refuse "'exec' needs a command"
  exec "$@"
}

# A subshell would keep signals from the command when this runs as a program.
_infinity_container () {
  [ -z "${_infinity_is_program-}" ] || _infinity_apptainer "$@"
  (_infinity_apptainer "$@")
}

apptainer () { _infinity_container "$@"; }
singularity () { _infinity_container "$@"; }
module () { :; }
ml () { :; }
