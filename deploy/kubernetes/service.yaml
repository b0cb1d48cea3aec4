# Provides the pods' DNS names. They must resolve before a pod is ready, because nodes use them to find each other during startup.
apiVersion: v1
kind: Service
metadata:
  name: milena
  labels: {app.kubernetes.io/name: milena}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: milena}
  ports:
    - {name: kafka, port: 9092, targetPort: kafka}
    - {name: cluster, port: 19092, targetPort: cluster}
    - {name: http, port: 8080, targetPort: http}
---
# The bootstrap address for clients in this Kubernetes cluster: milena-bootstrap:9092 routes to any ready node.
apiVersion: v1
kind: Service
metadata:
  name: milena-bootstrap
  labels: {app.kubernetes.io/name: milena}
spec:
  selector: {app.kubernetes.io/name: milena}
  ports:
    - {name: kafka, port: 9092, targetPort: kafka}
