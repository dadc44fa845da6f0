---
# Source: keystone/templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: keystone
  labels:
    app.kubernetes.io/name: keystone
    app.kubernetes.io/instance: keystone
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: keystone
      app.kubernetes.io/instance: keystone
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: http}
    # The cluster port is for the nodes alone.
    - ports:
        - {port: cluster}
        - {port: gossip, protocol: UDP}
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: keystone
              app.kubernetes.io/instance: keystone

---
# Source: keystone/templates/poddisruptionbudget.yaml
# One node at a time: with a second one away nothing can be changed.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: keystone
  labels:
    app.kubernetes.io/name: keystone
    app.kubernetes.io/instance: keystone
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: keystone
      app.kubernetes.io/instance: keystone

---
# Source: keystone/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: keystone
  labels:
    app.kubernetes.io/name: keystone
    app.kubernetes.io/instance: keystone
spec:
  selector:
    app.kubernetes.io/name: keystone
    app.kubernetes.io/instance: keystone
  ports:
    - {name: http, port: 8000, targetPort: http}
---
# Source: keystone/templates/services.yaml
# Names for the nodes among themselves, before they are ready too: they become ready by reaching each other.
apiVersion: v1
kind: Service
metadata:
  name: keystone-peers
  labels:
    app.kubernetes.io/name: keystone
    app.kubernetes.io/instance: keystone
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: keystone
    app.kubernetes.io/instance: keystone
  ports:
    - {name: cluster, port: 7400, targetPort: cluster}
    - {name: gossip, port: 7400, targetPort: gossip, protocol: UDP}

---
# Source: keystone/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: keystone
  labels:
    app.kubernetes.io/name: keystone
    app.kubernetes.io/instance: keystone
spec:
  serviceName: keystone-peers
  replicas: 3
  # The first nodes wait for each other: one after the other they would wait for ever.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: keystone
      app.kubernetes.io/instance: keystone
  template:
    metadata:
      labels:
        app.kubernetes.io/name: keystone
        app.kubernetes.io/instance: keystone
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # Two nodes on one machine would be lost together.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: keystone
                    app.kubernetes.io/instance: keystone
      containers:
        - name: keystone
          image: "keystone:0.13.0"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          env:
            - name: KEYSTONE_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: KEYSTONE_CLUSTER
              value: ":7400,$(KEYSTONE_NAME).keystone-peers:7400"
            - name: KEYSTONE_DAILY_BACKUP_DIR
              value: "/data/node-backups"
            - name: KEYSTONE_DRAIN
              value: "5s"
            - name: KEYSTONE_HTTP_INSECURE
              value: "true"
            - name: KEYSTONE_INITIAL
              value: "keystone-0=keystone-0.keystone-peers:7400,keystone-1=keystone-1.keystone-peers:7400,keystone-2=keystone-2.keystone-peers:7400"
            - name: KEYSTONE_REGISTRATION
              value: "off"
            - name: KEYSTONE_SECRET_FILE
              value: "/run/secrets/keystone/secret"
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 250m
              memory: 256Mi
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: secret, mountPath: /run/secrets/keystone, readOnly: true}
          ports:
            - {name: http, containerPort: 8000}
            - {name: cluster, containerPort: 7400}
            - {name: gossip, containerPort: 7400, protocol: UDP}
          startupProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 2
            # A day, because checking or repairing a large database must not be cut short. A start that fails ends by itself.
            failureThreshold: 43200
          livenessProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /health/ready, port: http}
            periodSeconds: 2
            failureThreshold: 2
            timeoutSeconds: 2
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: secret
          secret:
            secretName: keystone
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
