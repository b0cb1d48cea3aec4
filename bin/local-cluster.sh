# Sourced by bin/milena for 'start --nodes N'. Runs N nodes on this machine, in DIR/node-1 to DIR/node-N, on consecutive ports.
# Each node's cluster settings are stored in DIR/node-N/milena.conf, so 'start --data DIR/node-N' can restart it individually.
# Only the first start bootstraps a cluster. The file lists the other nodes, so a node with an emptied directory rejoins them.

start_cluster() {  # uses the variables of start()
  local n dir first missing=() written=() newcomers=() founds=false begun begun_ms pids=() log_starts=()
  begun_ms=$(now_ms)
  check_ownership "$data"
  for dir in "$data"/node-*/; do [[ ! -d $dir ]] || check_ownership "${dir%/}"; done
  [[ ! -d $data/metadata ]] || fail "$EX_USAGE" "$data is the data directory of a single node: specify another directory for the cluster with --data"
  data=$(data_directory "$data") || exit $?
  for dir in "$data"/node-*/; do
    n=${dir%/}
    n=${n##*/node-}
    if [[ $n =~ ^[0-9]+$ ]] && ((n > nodes)); then fail "$EX_USAGE" "$data contains node $n: start all nodes with --nodes $n, or one node with --data $data/node-$n"; fi
  done
  first=${kafka:-$(known_first)}
  compgen -G "$data/node-*/partitions/meta.properties" > /dev/null || founds=true
  if grep -Eqs '^milena.secure = "?true' "$data"/node-*/milena.conf; then secure=true; fi
  for ((n = 1; n <= nodes; n++)); do
    dir=$(data_directory "$data/node-$n") || exit $?
    if [[ ! -e $dir/milena.conf ]]; then
      write_node_conf "$n" "$dir"
      written+=("$n")
    elif ((nodes > 1)) && ! grep -q join "$dir/milena.conf"; then  # it was a single node until now
      join_setting "$n" >> "$dir/milena.conf"
    fi
    [[ -n $(running_pid "$dir") ]] || missing+=("$n")
  done
  ((${#missing[@]} > 0)) || fail "$EX_CONFLICT" "all $nodes nodes are already running on $data: list them with 'bin/milena cluster', or stop them with 'bin/milena stop --data $data'"

  begun=$SECONDS
  trap 'trap "" INT TERM HUP; exit 130' INT TERM HUP
  trap "give_up \$? ${data@Q}" EXIT  # expanded now, because at exit $data may refer to a single node
  for n in "${missing[@]}"; do
    if needs_token "$n"; then newcomers+=("$n"); else start_nth "$n"; fi
  done
  for n in "${missing[@]}"; do needs_token "$n" || await_nth "$n"; done
  for n in ${newcomers[@]+"${newcomers[@]}"}; do
    MILENA_TOKEN=$(make_token) || exit $?
    export MILENA_TOKEN
    start_nth "$n"
  done
  unset MILENA_TOKEN
  for n in ${newcomers[@]+"${newcomers[@]}"}; do await_nth "$n"; done
  if [[ $daemon == true ]]; then
    trap - INT TERM HUP EXIT
    disown -a
    (cluster_banner) || true  # in a subshell, so that SIGPIPE does not kill the script
    return
  fi
  trap 'trap "" INT TERM HUP; trap - EXIT; stop_nodes $(seq "$nodes"); exit 0' INT TERM HUP
  (cluster_banner) || true
  watch_nodes
  trap - EXIT
}

start_nth() {  # start_nth N
  local n=$1 own=()
  [[ -z $kafka ]] || own+=(--kafka "$(nth_address "$kafka" "$n")")
  if [[ $founds == true && $n == 1 ]]; then own+=(--join none); elif [[ -n $kafka ]]; then own+=(--join "$(others "$n")"); fi
  [[ -z $http ]] || own+=(--http "$(nth_address "$http" "$n")")
  spawn_node "$data/node-$n" ${own[@]+"${own[@]}"} ${pass[@]+"${pass[@]}"}
  pids[n]=$spawned_pid
  log_starts[n]=$spawned_log_start
}

await_nth() { await_node "$data/node-$1" "${pids[$1]}" "${log_starts[$1]}" "${ready_timeout:-300}" "$begun"; }  # await_nth N

needs_token() {  # needs_token N: whether node N is joining an existing secured cluster for the first time
  [[ $secure == true && ! -e $data/node-$1/partitions/meta.properties ]] && ! [[ $founds == true && $1 == 1 ]]
}

make_token() {  # gets a join token from any running node
  local dir address
  for dir in "$data"/node-*; do
    address=$(ready_value "$dir" kafka)
    if [[ -n $address ]]; then (run_cli token --bootstrap "$address" --command-config "$dir/client.properties"); return; fi
  done
  fail "$EX_UNREACHABLE" "cannot get a join token for the new nodes because no node of the cluster is running"
}

give_up() {  # give_up EXIT_CODE DIR: cleans up after a failed or interrupted start
  local data=$2 n left=()
  if [[ $founds == true || $1 == 130 ]]; then stop_nodes "${missing[@]}"; fi
  for n in "${missing[@]}"; do
    if [[ -n $(running_pid "$data/node-$n") ]]; then
      left+=("$n")
    elif [[ " ${written[*]-} " == *" $n "* ]]; then
      rm -f -- "$data/node-$n/milena.conf"  # the next attempt may use different addresses
    fi
  done
  ((${#left[@]} == 0)) || tell "these nodes started and are still running: ${left[*]}; stop all nodes with 'bin/milena stop --data $data'"
}

nth_address() {  # nth_address HOST:PORT N: adds N-1 to the port; off and auto are left unchanged
  if [[ $1 == *:* ]]; then echo "${1%:*}:$((${1##*:} == 0 ? 0 : ${1##*:} + $2 - 1))"; else echo "$1"; fi
}

known_first() {  # prints the Kafka address of node 1, derived from the settings of any node
  local i address
  for ((i = 1; i <= nodes; i++)); do
    address=$(sed -n 's|^listeners = "[^:]*://\(.*:[0-9]*\)"$|\1|p' "$data/node-$i/milena.conf" 2> /dev/null || true)
    if [[ -n $address ]]; then nth_address "$address" $((2 - i)); return; fi
  done
  echo 127.0.0.1:9092
}

others() {  # others N: prints the Kafka addresses of all nodes except N
  local i list=''
  for ((i = 1; i <= nodes; i++)); do ((i == $1)) || list+=${list:+,}$(nth_address "$first" "$i"); done
  echo "$list"
}

join_setting() { echo "milena.cluster.join = \"$(others "$1")\""; }  # join_setting N

write_node_conf() {  # write_node_conf N DIR
  local replicas=$((nodes < 3 ? nodes : 3)) protocol=PLAINTEXT
  [[ $secure == false ]] || protocol=SASL_SSL
  {
    echo "# Written by 'bin/milena start --nodes $nodes'. You can edit this file. It overrides config/milena.conf, and the command line overrides it."
    echo "node.id = $1"
    [[ $secure == false ]] || echo "milena.secure = true"
    echo "listeners = \"$protocol://$(nth_address "$first" "$1")\""
    echo "default.replication.factor = $replicas"
    echo "min.insync.replicas = $((replicas < 3 ? 1 : 2))"
    [[ -z $http ]] || echo "milena.http = \"$(nth_address "$http" "$1")\""
    [[ ${http:-auto} != auto ]] || echo "milena.http-port.first-port = $((8080 + $1 - 1))"
    ((nodes == 1)) || join_setting "$1"
  } > "$2/milena.conf"
}

cluster_banner() {
  local n dir http elapsed=''
  [[ -z $begun_ms ]] || elapsed=" after $(($(now_ms) - begun_ms)) ms"
  echo "Milena cluster of $nodes nodes is ready$elapsed"
  for ((n = 1; n <= nodes; n++)); do
    dir=$data/node-$n
    http=$(ready_value "$dir" http)
    echo "  node $(ready_value "$dir" node.id)  Kafka $(ready_value "$dir" kafka)${http:+  HTTP $http}  pid $(ready_value "$dir" pid)"
  done
  echo "  data $data/node-N, logs $data/node-N/logs/milena.log"
  [[ -z ${log_starts[1]:-} ]] || banner "$data/node-1/logs/milena.log" "${log_starts[1]}" | sed -n '/^Clients authenticate/,/^Try/{/^Try/!p;}'
  if [[ $daemon == true ]]; then echo "Try next:"; else echo "Try, in another terminal:"; fi
  sed -n '/^Try/,/^Stop it with/p' "$data/node-1/logs/milena.log" | grep '^  ' | tail -n 3 | sed -n '1{h;s/topics create hello --partitions 3/cluster/p;g;};p'
  echo "  kill -9 \$(cat $data/node-$nodes/milena.pid); bin/milena start --daemon --data $data/node-$nodes"
  if [[ $daemon == true ]]; then echo "Stop it with: bin/milena stop --data $data"; else echo "Stop it with: Ctrl-C"; fi
  [[ -z $(ready_value "$data/node-1" http) ]] || grep '^Console: ' "$data/node-1/logs/milena.log" | tail -n 1
}

watch_nodes() {  # waits until all nodes started here have exited; the user may stop, kill and restart nodes meanwhile
  local n status left=("${missing[@]}") still
  while ((${#left[@]} > 0)); do
    still=()
    for n in "${left[@]}"; do
      if kill -0 "${pids[n]}" 2> /dev/null; then
        still+=("$n")
        continue
      fi
      status=0
      { wait "${pids[n]}"; } 2> /dev/null || status=$?
      tell "node $n has exited$(((status == 0 || status == 143)) || echo " (exit code $status)"): restart it with 'bin/milena start --daemon --data $data/node-$n'"
    done
    left=(${still[@]+"${still[@]}"})
    sleep 0.5 &
    wait $! || true  # unlike a foreground sleep, a signal interrupts this immediately
  done
}

stop_nodes() {  # stop_nodes N...: stops the nodes concurrently and waits for all of them
  local n pid begun=$SECONDS left
  for n in "$@"; do
    pid=$(running_pid "$data/node-$n")
    [[ -z $pid ]] || kill -TERM "$pid" 2> /dev/null || true
  done
  while true; do
    left=''
    for n in "$@"; do left+=$(running_pid "$data/node-$n"); done
    [[ -n $left ]] || break
    ((SECONDS - begun < 1)) || progress "milena: stopping" $((SECONDS - begun))
    if ((SECONDS - begun >= 60)); then
      progress_end
      fail "$EX_UNREACHABLE" "some nodes are still stopping: kill them with 'bin/milena stop --data $data --force'"
    fi
    sleep 0.1
  done
  progress_end
  for n in "$@"; do rm -f -- "$data/node-$n/milena.pid" "$data/node-$n/milena.ready" "$data/node-$n/milena.starting"; done
}
