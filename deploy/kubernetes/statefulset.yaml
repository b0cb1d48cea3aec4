apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: milena
  labels: {app.kubernetes.io/name: milena}
spec:
  serviceName: milena
  replicas: 3
  # Start all pods at once. After an outage, no node becomes ready until a majority is running, so ordered startup would deadlock.
  # A rolling update still replaces one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: milena}
  template:
    metadata:
      labels: {app.kubernetes.io/name: milena}
    spec:
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: milena}
      containers:
        - name: milena
          image: milena:latest
          command: [/opt/milena/deploy/kubernetes/start-pod.sh]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            # The pod's zone. Kubernetes provides it from 1.35 on, and it is empty on older versions (see deploy/README.md).
            - name: RACK
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            - {name: MILENA_DATA, value: /var/lib/milena}
            - {name: SERVICE, value: milena}
            - {name: CONTACTS, value: "3"}
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: cluster, containerPort: 19092}
            - {name: http, containerPort: 8080}
          # Startup can be slow, because the node waits for a majority and recovers its logs. Do not kill it meanwhile.
          startupProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 5
            failureThreshold: 360
          livenessProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            requests: {cpu: "1", memory: 1Gi}
            # There is no CPU limit, because a throttled node appears stalled. The page cache counts toward the memory limit but is reclaimable.
            limits: {memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/milena}
            - {name: settings, mountPath: /etc/milena}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: settings
          configMap: {name: milena}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
