# Nodes of the first cluster. Later ones enter by raising it; before it is lowered, take those that go
# out with `keystone cluster remove`.
replicas: 3

image:
  repository: keystone
  tag: ""            # the chart's appVersion
  pullPolicy: IfNotPresent
imagePullSecrets: [] # such as [{name: my-registry}]

# Name of a Secret whose key `secret` holds the output of `keystone secret new`. It is not made here: whoever may read
# the release would read it too.
existingSecret: keystone

tls:
  # Name of a Secret of the type kubernetes.io/tls, such as cert-manager keeps: the nodes speak TLS, and take a new
  # certificate when there is one. Empty: they speak HTTP in the clear, for an ingress or a mesh that speaks TLS.
  existingSecret: ""

# Settings of docs/configuration.md by their variables, such as JWT_ISSUER: https://auth.example.com.
# Those marked Cluster there count when the cluster begins; a running one is changed by keystone settings set.
# A value is a text, a number, a list, or a reference:
#   KEYSTONE_SMTP_PASSWORD: {valueFrom: {secretKeyRef: {name: mail, key: password}}}
# For a continuous backup, put the database's URL into a Secret: see docs/run/backup.md.
#   KEYSTONE_CONTINUOUS_BACKUP: {valueFrom: {secretKeyRef: {name: continuous-backup, key: url}}}
env:
  # Only administrators create accounts.
  KEYSTONE_REGISTRATION: "off"
  # A pod that ends goes on answering until every proxy has taken it out; this and 5 s more fit into the grace period.
  KEYSTONE_DRAIN: 5s
# Whole Secrets or ConfigMaps as settings, such as [{secretRef: {name: keystone-settings}}]. env wins over them.
envFrom: []

# A file that every node applies at its start: see docs/run/configuration-files.md. A change restarts the pods one by one.
apply:
  file: ""           # its text, such as from --set-file apply.file=cluster.yaml
  prune: false       # deletes what its lists leave out
  existingSecret: "" # name of a Secret whose keys lie beside it, for client_secret: {file: KEY}

# For backups, certificate authorities or languages, as in a pod's volumes and a container's volumeMounts.
extraVolumes: []
extraVolumeMounts: []

storage:
  size: 10Gi
  className: ""      # the cluster's default

# The pods' user and groups. "" leaves one out, so that OpenShift can choose it. null means the default.
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532

resources:
  requests: {cpu: 250m, memory: 256Mi}
  # Each password that is checked takes 64 MiB for a tenth of a second.
  limits: {memory: 1Gi}

# LDAP and RADIUS on their standard ports, behind the Service RELEASE-listeners: see docs/reference/ldap-and-radius.md.
listeners:
  ldap: false        # 389, with StartTLS
  ldaps: false       # 636
  radius: false      # 1812/udp, and 1813/udp for accounting
  radsec: false      # 2083
  hosts: []          # names or addresses that clients outside the cluster use, for the certificate
  service:
    type: ClusterIP  # LoadBalancer for devices outside the cluster
    separateUDP: false         # true on AWS: RADIUS over UDP gets the Service RELEASE-listeners-udp
    sessionAffinity: ClientIP  # None on AWS
    annotations: {}
  from: []           # who may reach them, as in a NetworkPolicy; empty: everybody

# Who may reach the API, Prometheus included. Empty: every pod of every namespace.
networkPolicy:
  enabled: true
  apiFrom: []

serviceMonitor:
  enabled: false     # needs the Prometheus operator; sends env.KEYSTONE_METRICS_TOKEN, which must be a secretKeyRef
  interval: 10s
  labels: {}         # kube-prometheus-stack finds it only with the label release: NAME_OF_ITS_RELEASE

# Starts one pod, whose volume must be empty. It waits for a backup:
#   kubectl attach -i RELEASE-0 -c restore < keystone.ksb
# When the pod is ready, set this to false again, and the other nodes join.
restore: false

nodeSelector: {}
tolerations: []
