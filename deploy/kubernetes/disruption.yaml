# Evict one Milena node at a time. The other two keep every partition and the metadata quorum available.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: milena
  labels: {app.kubernetes.io/name: milena}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: milena}
