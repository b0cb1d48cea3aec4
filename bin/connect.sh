# Sourced by bin/milena for 'connect'. For a foreground worker, the CLI writes the worker's command line to a file and this script
# execs it. The worker therefore receives signals directly, and no second JVM keeps running.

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
