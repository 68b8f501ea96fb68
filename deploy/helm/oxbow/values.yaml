# deploy/helm/README.md has examples.

# embedded: a StatefulSet with a volume for each node. postgres: a Deployment without volumes.
engine: embedded
# On the embedded engine, read deploy/helm/README.md before you change this for a running cluster.
replicas: 3

image:
  # Required: where you have pushed the image of deploy/Dockerfile, or one that adds your app.
  repository: ""
  # Default: the version of the chart's app.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# A ConfigMap with the key app.js. Default: the image contains /app/app.js.
appConfigMap: ""

# Flags of `oxbow serve`, without the dashes: { history: 30d, origin: [https://calendar.example] }
flags: {}

# Flags that name a file, each with a key of a Secret that you have made. Give one way to check
# tokens, here or in `flags`. The embedded engine also needs cluster-secret-file.
#   jwt-secret-file: { name: oxbow, key: jwt-secret }
# If the Secret also has the key jwt-secret.alt, that value is accepted, too (docs/operate/secrets.md).
secretFiles: {}

postgres:
  # Without the password, which is engine-password-file in `secretFiles`.
  url: ""
  # Instead: a key of a Secret that has the whole URL, as { name: …, key: … }.
  urlFrom: {}
  # A key of a Secret, mounted as /etc/oxbow/database-ca for `sslrootcert` in the URL.
  ca: {}

# To keep files in S3 (docs/operate/files-server.md):
#   flags: { files: "s3://bucket/prefix", s3-region: eu-central-1, s3-access-key-id: … }
#   secretFiles:
#     s3-secret-file: { name: oxbow, key: s3-secret }
#     files-key-file: { name: oxbow, key: files-key }

# For each node of the embedded engine. Take a block device, and no shared file system such as NFS.
storage:
  size: 10Gi
  className: ""

service:
  type: ClusterIP
  port: 8787
  annotations: {}

# Give the pods an account to reach S3 by a role of your cloud, without an access key.
serviceAccount:
  create: false
  # Default: the name of the release if the chart creates the account, otherwise none.
  name: ""
  annotations: {}

# Forwards only /sync and the paths below it, which serve files and, with --calls, the HTTP API and MCP.
# With --calls-issuer, it also forwards the well-known path at which MCP clients look for the sign-in.
# The other paths are for operators.
# For files and calls, the controller must pass requests of 1 MiB: see docs/operate/server.md, "Behind a proxy".
# It needs sticky routing, which the chart sets only for ingress-nginx: see docs/operate/networks.md.
ingress:
  enabled: false
  className: ""
  host: ""
  tlsSecretName: ""
  annotations: {}

# Needs the Prometheus operator.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}

resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 2Gi }

# More variables, such as NODE_OPTIONS, as in the `env` of a container.
env: []
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
# Default: the pods prefer different machines.
affinity: {}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
