# The values of the releases whose pods run. All pods fit on a machine with two cores.
image: {repository: localhost/milena, pullPolicy: Never}
requireSeparateMachines: false
security: {existingSecret: milena}
external: {enabled: true}
podLabels: {topology.kubernetes.io/zone: zone-a}
config:
  offsets.topic.num.partitions: 3
  transaction.state.log.num.partitions: 3
heap: 256m
resources: &resources
  requests: {cpu: 100m, memory: 256Mi}
env:
  - {name: MILENA_OPTS, value: "-XX:TieredStopAtLevel=1"}

connect:
  existingSecret: connect
  resources: *resources
  # The pods cannot reach a Maven repository.
  plugins: [/etc/milena/jars/files.jar]
  volumes:
    - {name: jars, configMap: {name: jars}}
  volumeMounts:
    - {name: jars, mountPath: /etc/milena/jars}

sql:
  resources: *resources
  config: {processing.guarantee: exactly_once_v2}
  env:
    - {name: MILENA_SQL_OPTS, value: "-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=128m"}
