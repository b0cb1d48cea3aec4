# The number of nodes. Pod N is node N + 1. A new node receives its share of the replicas automatically.
replicas: 3

# Confirms one scale-down. Run `milena cluster decommission` for the nodes that will be removed, and then set this and `replicas` to the
# new number of nodes. Reset it to 0 when you add nodes again.
scaleDownTo: 0

# Confirms an upgrade while some pods are not ready, for example to repair them. Set it to the revision that the rejection names.
upgradeUnreadyAt: 0

# The prefix of all object names, with at most 44 characters. The default is the name of the release. It can be set only at installation.
fullnameOverride: ""

image:
  repository: milena
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Settings of every node (docs/reference/configuration.md). Changing them restarts the nodes one at a time.
# Write a password as ${env:NAME}, and define NAME in `env` with a secretKeyRef. This also applies to the settings of Connect and SQL.
config: {}

# The node's maximum heap, such as 2g. By default, it is a quarter of the memory limit, from 512m to 8g. Without a limit, the
# machine's memory counts. The collector is Serial up to 1g, and G1 above.
heap: ""

# There is no CPU limit, because a throttled node appears stalled. The page cache counts toward the memory limit but is reclaimable.
# Without a limit, a node sizes its thread pools for at most twice the requested CPUs, or 8 if that is more.
resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 4Gi}

storage:
  # To change this later, see "Enlarge the volumes" in docs/operations/kubernetes.md.
  size: 20Gi
  # The default is the default StorageClass.
  className: ""

security:
  # Requires TLS, SCRAM and ACLs. This cannot be changed for an existing release.
  enabled: true
  # The Secret with the files that `milena certs init --export DIR` writes. With certManager, it has only the key cluster-secret, with
  # the output of `openssl rand -hex 32`. The chart never generates secrets.
  existingSecret: ""
  # The step of a rotation to the CA in existingSecret: trust, switch, retire or finish (docs/operations/rotate-credentials.md).
  rotation: ""
  # The Secret of the CA that the rotation replaces. The step trust requires it, because the volumes contain no key.
  previousSecret: ""
  # Takes the certificate for all traffic from cert-manager, so that no node has a CA key. This can be set only at installation.
  certManager:
    enabled: false
    # The issuer, such as {name: company, kind: ClusterIssuer}. It must permit server and client authentication.
    issuerRef: {}
    # A ConfigMap whose key ca.crt has the CAs to trust, for example from trust-manager. The default is ca.crt of the issued Secret.
    trustBundle: ""

# Tiered storage and continuous backup (docs/operations/tiered-storage.md). The other milena.tier.* settings belong in `config`.
tier:
  # The bucket, as s3://BUCKET/PREFIX.
  url: ""
  # The URL of an S3-compatible store other than AWS.
  endpoint: ""
  # The bucket's region, unless the environment provides it.
  region: ""
  # If false, only tiered, compacted and internal topics are backed up. By default, every topic is.
  allTopics: null
  # A Secret whose keys become environment variables of the nodes: MILENA_TIER_SECRET, and without a role also AWS_ACCESS_KEY_ID and
  # AWS_SECRET_ACCESS_KEY.
  existingSecret: ""
  # Restores a new release with empty volumes.
  restore:
    # The value of `url`, followed by the directory of the original cluster if the bucket has several.
    from: ""
    # The latest time of the restore point, such as "2026-12-24T09:00Z". The default is the last restore point.
    at: ""
    # The losses that the restore may have, as a comma-separated list of the items that a node has named in its log.
    accept: ""
    # Removes the retention limits of the restored topics, so that expired records are kept.
    noRetention: false

# A ServiceAccount for the nodes, with the name of their StatefulSet, to which you can bind a role that has access to the bucket.
serviceAccount:
  create: false
  # For example, eks.amazonaws.com/role-arn.
  annotations: {}

rack:
  # The label of the pod whose value becomes broker.rack. Kubernetes 1.35 and later copy this label from the machine.
  label: topology.kubernetes.io/zone

# Access from outside Kubernetes, through one Service for each node and one for bootstrapping. It requires security.
external:
  enabled: false
  # LoadBalancer or NodePort.
  type: LoadBalancer
  # The DNS name of each node, in which {ordinal} is replaced by the number of the pod. With NodePort, the default is the machine's IP address.
  host: ""
  # The DNS name of the bootstrap Service, which is added to every node's certificate.
  bootstrapHost: ""
  # The port of the load balancers.
  port: 9094
  # With NodePort, the port of the bootstrap Service. Pod N uses this port plus 1 plus N.
  nodePort: 31090
  # Annotations of the nodes' Services, in whose values {ordinal} is replaced, and of the bootstrap Service.
  annotations: {}
  bootstrapAnnotations: {}
  # The address ranges that may connect to the load balancers. A NodePort cannot be restricted in this way.
  loadBalancerSourceRanges: []

# These objects require the Prometheus Operator.
monitoring:
  podMonitor:
    enabled: false
    interval: 30s
    # With security, a Secret with the keys `username` and `password` of a user who has Describe on the cluster.
    existingSecret: ""
  # The alert rules. Use --set-file monitoring.rules=deploy/prometheus/alerts.yaml.
  rules: ""
  # Labels by which Prometheus selects the PodMonitor and the PrometheusRule.
  labels: {}

# Admits only the nodes to the inter-node ports.
networkPolicy:
  enabled: true
  # Further ingress rules for the nodes, for example for JMX or a sidecar.
  ingress: []

# How long a pod waits before it stops while the stop would make partitions or the metadata quorum unavailable. At most 43200.
safeToStopWaitSeconds: 1800

clusterDomain: cluster.local

# These values apply to all pods.
nodeSelector: {}
tolerations: []
priorityClassName: ""

# These values apply only to the pods of the nodes.
affinity: {}
# Leaves a pod pending rather than running two nodes on one machine. Set it to false for a trial with fewer machines than nodes.
requireSeparateMachines: true
# By default, the nodes are also spread over zones where possible.
topologySpreadConstraints: []
podLabels: {}
podAnnotations: {}
containerName: milena
env: []
volumes: []
volumeMounts: []
sidecars: []

# One Connect worker (docs/guides/connect.md).
connect:
  enabled: false
  # With security, a Secret with the file login.properties that `milena connect grant` writes.
  existingSecret: ""
  # The arguments of `milena connect install`, which runs before each start of the worker.
  plugins: []
  # The pipelines, by file name. The worker applies changes without a restart.
  pipelines: {}
  # The worker's settings.
  config: {}
  storage: {size: 2Gi, className: ""}
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    limits: {memory: 2Gi}
  env: []
  volumes: []
  volumeMounts: []

# The SQL server (docs/guides/sql.md). It downloads Flink at its first start.
sql:
  enabled: false
  # The servers beyond the first are standbys, which need shared checkpoints.
  replicas: 1
  # Keeps the checkpoints in the bucket of `tier`, below its directory sql.
  sharedCheckpoints: false
  # Runs the persistent queries on a session cluster of Flink's Kubernetes operator, which must be installed. This needs shared checkpoints.
  flink:
    enabled: false
    # An image of Flink 2.3 on Java 25, with the plugin flink-s3-fs-presto.
    image: ""
    # The account that the operator's chart has created in this namespace.
    serviceAccount: flink
    # The namespace of the operator, whose pods may reach Flink. The default is that of this release.
    operatorNamespace: ""
    taskManagers: 2
    jobManagerResources:
      requests: {cpu: 1, memory: 2Gi}
    taskManagerResources:
      requests: {cpu: 2, memory: 4Gi}
    # Flink's settings, with dots in their names.
    config: {}
  # With security, a Secret with the server's client.properties. The default is security.existingSecret, which has the administrator's.
  existingSecret: ""
  # The server's settings.
  config: {}
  storage: {size: 10Gi, className: ""}
  resources:
    requests: {cpu: 500m, memory: 2Gi}
    limits: {memory: 3Gi}
  env: []
  volumes: []
  volumeMounts: []
