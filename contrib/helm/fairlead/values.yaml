# The manual is docs/server/kubernetes.md.
#
# Containers that you add get a securityContext for the Pod Security Standard `restricted`, unless they have one. Sidecars become init
# containers with restartPolicy: Always, after your other init containers, so they keep no Job from ending. Helm refuses names and mount
# paths that the pod already has, and variables for settings that the chart makes. It cannot check those in extraEnvFrom.
# nodeSelector, nodeAffinity and tolerations apply to the Jobs too. A name of more than 44 characters is shortened.
# With a memory limit of many GiB, maxmemoryPercent can be 80. The log takes at most 16 GiB of a volume.

image:
  repository: ""  # Required. Build the image from the Containerfile, and push it to your registry.
  tag: ""         # Empty: the chart's appVersion. A digest may follow: 0.12.0@sha256:...
  pullPolicy: IfNotPresent
  pullSecrets: []  # Names of Secrets.

# The number of voters: 1, 3, 5 or 7. Change it with `helm upgrade`, not with `kubectl scale`.
replicas: 3
# Set this to never once the cluster runs. Then the pods wait if all volumes are lost, and do not create an empty cluster.
createCluster: auto

resources:
  requests: {cpu: 500m}
  limits: {memory: 2Gi}
# The share of the memory limit that the data may take. The rest is for buffers, scripts, snapshots and one command that creates 512 MiB.
maxmemoryPercent: 60

# Each pod's volume. The log may take a quarter of it, and the rest is for up to four snapshots. Both values are fixed at the installation.
persistence:
  size: 10Gi
  storageClass: ""  # Empty: the default class.

# Settings of docs/reference/configuration.md, such as `maxmemory-policy: allkeys-lru`. A change restarts the pods, one by one.
config:
  io: uv  # The seccomp profile RuntimeDefault forbids io_uring.

password:
  existingSecret: ""  # Empty: the chart creates a random password.
  key: password       # The key in existingSecret.

tls:
  # ca:           each pod gets a certificate at its start, from the CA in existingSecret (tls.crt, tls.key), or else from one that the chart creates.
  # files:        existingSecret holds the files of `fairlead tls init`: ca.crt, and POD.crt and POD.key for each pod.
  # cert-manager: each pod has a Secret POD-tls (tls.crt, tls.key, ca.crt). With issuerRef, the chart creates their Certificates.
  # none:         no encryption. Whoever can reach the peer port can then read and change all data.
  source: ca
  existingSecret: ""
  issuerRef: {}      # For example {name: company-ca, kind: ClusterIssuer}.
  clients: required  # TLS on the Redis port: required, optional or "off".
  extraHosts: []     # Further host names and IP addresses in the certificates.
  clusterId: ""      # The cluster id in the certificates. Empty: derived from the namespace and the release's name.

# The Service for clients.
service:
  type: ClusterIP  # Or NodePort or LoadBalancer. Add the outside name to tls.extraHosts.
  annotations: {}
# A NetworkPolicy that lets only the nodes reach the peer port: always, never, or auto (if tls.source is none).
networkPolicy: auto

# required: no two pods share a machine. preferred: they may, as in a test cluster with one machine.
antiAffinity: required
# ScheduleAnyway: spread the pods over zones if possible. DoNotSchedule: a pod waits for room in the right zone.
zoneSpread: ScheduleAnyway
nodeSelector: {}
nodeAffinity: {}  # As affinity.nodeAffinity of a pod.
tolerations: []
priorityClassName: ""
serviceAccountName: ""  # An existing account, for the nodes and the Jobs. Its token is not mounted.
podLabels: {}       # For the nodes and the Jobs.
podAnnotations: {}  # Likewise.
# On OpenShift, set these three to null.
podSecurityContext: {runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}

# Additions to the nodes' pods, each written as in a pod. The variables and the mounts are for the container `fairlead`.
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
extraInitContainers: []
sidecars: []  # They start before the node, and stop after it.

# The same for the pods of all Jobs, which get none of the nodes' additions. The labels and annotations override those above.
jobs:
  podLabels: {}
  podAnnotations: {}
  extraEnv: []
  extraEnvFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  extraInitContainers: []
  sidecars: []

clusterDomain: cluster.local
ipv6: false  # Listen on [::], not on 0.0.0.0.
fullnameOverride: ""

# When a Job removes surplus members before their pods go. auto: before Helm scales down or rolls back. always: also before each sync of Argo CD.
removeMembers: auto
# Allow an upgrade that restarts the pods although so many are not ready that the quorum is lost meanwhile.
restartWithoutQuorum: false

serviceMonitor:
  enabled: false  # Needs the Prometheus Operator.
  interval: 30s
  labels: {}

backup:
  enabled: false
  schedule: "0 3 * * *"  # In UTC.
  keep: 7
  maxAge: 26h        # An alert fires if the last good backup is older. Change it with the schedule.
  removeCluster: ""  # The id of a former cluster, in quotes. The Job removes its backups.
  existingClaim: ""  # Empty: the chart creates a claim of this size and class.
  size: 10Gi
  storageClass: ""

# With a file, the chart renders only the Job that restores it. Follow the steps in the manual.
restore:
  file: ""   # Its name in the claim, or "-" for the Job's standard input.
  claim: ""  # Empty: the claim of the backups.

# With a pod, the chart renders only the Job that makes its volume a new cluster. Follow the steps in the manual.
recover:
  pod: ""
  dryRun: false  # The Job prints what the volume has, and changes nothing.
