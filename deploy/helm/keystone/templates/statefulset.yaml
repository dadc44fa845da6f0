apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "keystone.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ if .Values.restore }}1{{ else }}{{ .Values.replicas }}{{ end }}
  # The first nodes wait for each other: one after the other they would wait for ever.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "keystone.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "keystone.labels" . | nindent 8 }}
      {{- with (.Values.apply).file }}
      annotations:
        checksum/apply: {{ toString . | sha256sum }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        {{- range $field := list "runAsUser" "runAsGroup" "fsGroup" }}
        {{- with include "keystone.id" (index ($.Values.podSecurityContext | default dict) $field) }}
        {{ $field }}: {{ . }}
        {{- end }}
        {{- end }}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
        {{- if or (.Values.listeners).ldap (.Values.listeners).ldaps }}
        sysctls:
          - {name: net.ipv4.ip_unprivileged_port_start, value: "389"}
        {{- end }}
      # Two nodes on one machine would be lost together.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "keystone.labels" . | nindent 20 }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if .Values.restore }}
      initContainers:
        - name: restore
          args: [restore, "-"]
          stdin: true
          stdinOnce: true
          {{- include "keystone.container" . | nindent 10 }}
      {{- end }}
      containers:
        - name: keystone
          {{- include "keystone.container" . | nindent 10 }}
          ports:
            - {name: http, containerPort: 8000}
            - {name: cluster, containerPort: 7400}
            - {name: gossip, containerPort: 7400, protocol: UDP}
            {{- range include "keystone.listeners" . | fromYamlArray }}
            - {name: {{ .name }}, containerPort: {{ .port }}, protocol: {{ .protocol }}}
            {{- end }}
          startupProbe:
            httpGet: {path: /health/live, port: http{{ include "keystone.scheme" . }}}
            periodSeconds: 2
            # A day, because checking or repairing a large database must not be cut short. A start that fails ends by itself.
            failureThreshold: 43200
          livenessProbe:
            httpGet: {path: /health/live, port: http{{ include "keystone.scheme" . }}}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /health/ready, port: http{{ include "keystone.scheme" . }}}
            periodSeconds: 2
            failureThreshold: 2
            timeoutSeconds: 2
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: secret
          secret:
            secretName: {{ .Values.existingSecret }}
            defaultMode: 0440
        {{- with .Values.tls.existingSecret }}
        - name: tls
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- if (.Values.apply).file }}
        - name: apply
          projected:
            defaultMode: 0440
            sources:
              - configMap: {name: {{ .Release.Name }}-apply}
              {{- with .Values.apply.existingSecret }}
              - secret: {name: {{ . }}}
              {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
