# Sourced by bin/milena for 'connect'. For a worker in the foreground the command leaves its command line in a file, and this
# process becomes that worker: so signals reach it, and no second JVM waits beside it.

run_connect() {
  [[ ${2:-} == start ]] || run_cli "$@"
  local file word worker=() status=0
  file=$(mktemp "${TMPDIR:-/tmp}/milena-worker.XXXXXX")
  (export MILENA_BECOME=$file; run_cli "$@") || status=$?
  while IFS= read -r -d '' word; do worker+=("$word"); done < "$file"
  rm -f -- "$file"
  ((status == 0 && ${#worker[@]} > 0)) || exit "$status"
  exec "${worker[@]}"
}
