# The inter-node port trusts its peers, so only Milena pods may connect to it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: milena
  labels: {app.kubernetes.io/name: milena}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: milena}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: kafka}
        - {port: http}
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: milena}
      ports:
        - {port: cluster}
