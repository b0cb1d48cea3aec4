apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
clusterDNS: [10.77.0.1]
clusterDomain: cluster.local
resolvConf: ""
cgroupDriver: cgroupfs
volumePluginDir: /run/volume-plugins

# The kubelet is reachable only in the cluster's network namespace.
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}

# The kubelet must accept the machine as it is, and must not change it.
protectKernelDefaults: true
featureGates: {KubeletInUserNamespace: true}
failSwapOn: false
oomScoreAdj: 0
evictionHard: {nodefs.available: 1%, imagefs.available: 1%}
imageGCHighThresholdPercent: 100
