{{- define "keystone.labels" -}}
app.kubernetes.io/name: keystone
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "keystone.initial" -}}
{{- $peers := printf "%s-peers" .Release.Name -}}
{{- range $i := until (int .Values.replicas) -}}
{{- if $i }},{{ end }}{{ $.Release.Name }}-{{ $i }}={{ $.Release.Name }}-{{ $i }}.{{ $peers }}:7400
{{- end -}}
{{- end }}

{{- /* How probes reach the API, as a member of their httpGet. */ -}}
{{- define "keystone.scheme" -}}
{{- if include "keystone.tls" . }}, scheme: HTTPS{{ end -}}
{{- end }}

{{- /* Not empty if the API speaks TLS. */ -}}
{{- define "keystone.tls" -}}
{{- if or .Values.tls.existingSecret (.Values.env).KEYSTONE_TLS_CERT }}true{{ end -}}
{{- end }}

{{- /* A value as Keystone reads it. Helm would print 5000000 as 5e+06, and a list as [a b]. */ -}}
{{- define "keystone.text" -}}
{{- if kindIs "slice" . -}}
{{- range $i, $item := . }}{{ if $i }},{{ end }}{{ include "keystone.text" $item }}{{ end -}}
{{- else if kindIs "string" . }}{{ . }}
{{- else }}{{ toJson . }}
{{- end -}}
{{- end }}

{{- /* A user or group ID. The default is repeated here, because --reuse-values ignores a newer chart's values.yaml. */ -}}
{{- define "keystone.id" -}}
{{- if kindIs "invalid" . }}65532{{ else }}{{ include "keystone.text" . }}{{ end -}}
{{- end }}

{{- /* The listeners for LDAP and RADIUS that are on, as a YAML list. */ -}}
{{- define "keystone.listeners" -}}
{{- range $name, $port := dict "ldap" 389 "ldaps" 636 "radius" 1812 "radsec" 2083 }}
{{- if get ($.Values.listeners | default dict) $name }}
- {name: {{ $name }}, port: {{ $port }}, protocol: {{ eq $name "radius" | ternary "UDP" "TCP" }}}
{{- if eq $name "radius" }}
- {name: radius-acct, port: 1813, protocol: UDP}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The variables of a node. Those in env replace the chart's own, because Kubernetes refuses a name that comes twice. */ -}}
{{- define "keystone.env" -}}
{{- $env := dict
  "KEYSTONE_CLUSTER" (printf ":7400,$(KEYSTONE_NAME).%s-peers:7400" .Release.Name)
  "KEYSTONE_DAILY_BACKUP_DIR" "/data/node-backups"
  "KEYSTONE_INITIAL" (include "keystone.initial" .)
  "KEYSTONE_SECRET_FILE" "/run/secrets/keystone/secret" -}}
{{- if .Values.tls.existingSecret -}}
{{- $env = merge $env (dict "KEYSTONE_TLS_CERT" "/run/secrets/tls/tls.crt" "KEYSTONE_TLS_KEY" "/run/secrets/tls/tls.key") -}}
{{- else if not (include "keystone.tls" .) -}}
{{- $env = set $env "KEYSTONE_HTTP_INSECURE" true -}}
{{- end -}}
{{- if (.Values.apply).file -}}
{{- $env = merge $env (dict "KEYSTONE_APPLY" "/apply/cluster.yaml" "KEYSTONE_APPLY_PRUNE" (toString (.Values.apply.prune | default false))) -}}
{{- end -}}
{{- range include "keystone.listeners" . | fromYamlArray -}}
{{- if ne .name "radius-acct" -}}
{{- $env = set $env (printf "KEYSTONE_%s" (upper .name)) (printf ":%v" .port) -}}
{{- end -}}
{{- $service := printf "%s-listeners" $.Release.Name -}}
{{- $env = set $env "KEYSTONE_LISTENER_HOSTS" (concat ($.Values.listeners.hosts | default list) (list (printf "%s.%s.svc" $service $.Release.Namespace) $service)) -}}
{{- end -}}
{{- range $name, $value := .Values.env -}}
{{- if not (kindIs "invalid" $value) }}{{ $env = set $env $name $value }}{{ end -}}
{{- end -}}
- name: KEYSTONE_NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
{{- range $name, $value := $env }}
- name: {{ $name }}
  {{- if kindIs "map" $value }}
  valueFrom: {{ required (printf "env.%s must be a text, a number, a list or {valueFrom: ...}" $name) $value.valueFrom | toJson }}
  {{- else if and (eq (toJson $value) "false") (regexMatch "REGISTRATION$|RATE_LIMIT_" $name) }}
  {{- /* Helm reads off without quotes as false. */}}
  value: "off"
  {{- else }}
  value: {{ include "keystone.text" $value | quote }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* What the node and a restore have in common. */ -}}
{{- define "keystone.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion | include "keystone.text" }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
env: {{- include "keystone.env" . | nindent 2 }}
{{- with .Values.envFrom }}
envFrom: {{- toYaml . | nindent 2 }}
{{- end }}
resources: {{- toYaml .Values.resources | nindent 2 }}
volumeMounts:
  - {name: data, mountPath: /data}
  - {name: tmp, mountPath: /tmp}
  - {name: secret, mountPath: /run/secrets/keystone, readOnly: true}
  {{- if .Values.tls.existingSecret }}
  - {name: tls, mountPath: /run/secrets/tls, readOnly: true}
  {{- end }}
  {{- if (.Values.apply).file }}
  - {name: apply, mountPath: /apply, readOnly: true}
  {{- end }}
  {{- with .Values.extraVolumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}
