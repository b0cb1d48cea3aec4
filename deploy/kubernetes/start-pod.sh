#!/usr/bin/env bash
# Starts the node in a StatefulSet pod. The node ID and host name are derived from the pod's ordinal. The node joins the first
# CONTACTS pods. If all of them are new, they bootstrap a cluster together.
set -euo pipefail

: "${POD_NAME:?}" "${POD_NAMESPACE:?}" "${SERVICE:?the headless service}" "${CONTACTS:?the number of pods to contact, starting at ordinal 0}"
ordinal=${POD_NAME##*-}

address() { echo "${POD_NAME%-*}-$1.$SERVICE.$POD_NAMESPACE.svc:9092"; }  # address ORDINAL

join=$(address 0)
for ((i = 1; i < CONTACTS; i++)); do join+=,$(address "$i"); done
if ((CONTACTS == 1 && ordinal == 0)); then join=none; fi

exec "${MILENA_BIN:-milena}" start --data "${MILENA_DATA:-/var/lib/milena}" --kafka 0.0.0.0:9092 --http 0.0.0.0:8080 \
  --config /etc/milena/milena.conf -o "node.id=$((ordinal + 1))" -o "advertised.listeners=PLAINTEXT://$(address "$ordinal")" \
  ${RACK:+-o "broker.rack=$RACK"} --join "$join" "$@"
