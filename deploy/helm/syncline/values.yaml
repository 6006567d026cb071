# One node needs `image`, `tls` and `tokens`. A cluster also needs `store: redis`, `redis` and `cluster.keys`.
# The chart creates no Secret. `{name: …, key: …}` names a key of an existing one; if you replace it, the nodes take it without a restart.

# Build it with deploy/Dockerfile and push it to your registry. `repository` and `tag` are required.
image:
  repository: ""
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# `embedded`: one node, with all data on its volume. `redis`: a cluster on your Redis. Changing this moves no data.
store: embedded
# More than one needs `store: redis`.
replicas: 1

redis:
  # E.g. ["rediss://redis.example:6379"]. Set `tier`, `user` and `cluster_mode` below, in settings.journal.redis.
  # Give the server the settings of the redis.conf that `syncline cluster init` writes, above all `maxmemory` (docs/operating/cluster.md#redis).
  urls: []
  # {name: …, key: …}: the password.
  password: {}
  # {name: …, key: …}: certificates to trust, in PEM. Default: those of the system.
  ca: {}

# Only for `store: redis`. The pods need IPv4 addresses.
cluster:
  # All keys in Redis begin with it, so it cannot be changed later.
  name: syncline
  # {name: …, key: …}: the keys for gossip, one per line, each from `openssl rand -base64 32`.
  keys: {}

# A node does not listen on a network without TLS. Set one of the two.
tls:
  # A Secret with tls.crt, tls.key and ca.crt. The certificate names the Service, and `localhost` for the command line in a pod.
  # In a cluster it also names every pod as `<pod>.<cluster.name>`, e.g. `syncline-0.syncline`, for client and server use.
  secretName: ""
  # {name: …, kind: Issuer or ClusterIssuer}: your own authority in cert-manager, whose CSI driver gives each pod such a certificate.
  issuer: {}

# Who may use the console and the API: at least one. The command line in a pod uses the first.
# - {name: ops, role: admin, secret: {name: syncline, key: token-ops}}      # make one with `openssl rand -hex 32`
# Besides `secret`, each takes the keys of a token in the settings: `groups`, `views`, `commands` and `rate`.
tokens: []

integration:
  # The text of each file, by its path: UTF-8, 1 MiB in all. They go into a ConfigMap, and a change restarts the pods one by one.
  # Without files, the nodes run /etc/syncline/integration of the image, and do not start if it is built without one (deploy/Dockerfile).
  # `syncline config apply` overrides both. For a directory, in Bash:
  #   helm upgrade … $(cd config && for f in $(find * -type f); do echo "--set-file=integration.files.${f//./\\.}=config/$f"; done)
  files: {}

# Any other setting of `syncline run --print-defaults`, by section, e.g. {journal: {redis: {tier: redis-replicated}}}.
# The pods of a cluster need one `audit.key`. Folders for `archive` and `privacy` must be `extraVolumes` that all pods share.
# Without an archive, every record stays in Redis. With a bucket, e.g. {archive: {connector: archive, rest: 1d}, audit: {key: "env:AUDIT_KEY"}}.
settings: {}

# What the integration and the settings name with `env:` and `file:`, e.g. envFrom: [{secretRef: {name: syncline-systems}}].
env: []
envFrom: []
extraVolumes: []
extraVolumeMounts: []

# Each pod's volume, which outlives the release. With Redis, 1Gi and the sources' `spool` are enough. Kubernetes refuses to change these.
persistence:
  size: 20Gi
  storageClass: ""

service:
  type: ClusterIP
  port: 443
  annotations: {}

ingress:
  enabled: false
  className: ""
  host: ""
  # Only webhooks. "/" adds the console and the API.
  paths: [/hooks]
  # The Secret with the public certificate. Default: that of the controller.
  tlsSecretName: ""
  # The controller must speak HTTPS to the pods; ingress-nginx needs `nginx.ingress.kubernetes.io/backend-protocol: HTTPS`.
  annotations: {}

metrics:
  # Adds the `prometheus.io/…` annotations to the pods. They cannot give the token that /metrics needs: put one into the scrape job.
  # A cluster needs none: Prometheus finds its pods through the Service (docs/operating/cluster.md#prometheus).
  annotations: false

resources:
  requests: {cpu: "1", memory: 1Gi}
  limits: {memory: 2Gi}

# A node hands its shards over, then finishes its calls; each may take settings.shutdown.drain_for (20s).
terminationGracePeriodSeconds: 60

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

# An existing account, e.g. one with a cloud identity. The nodes do not call the Kubernetes API.
serviceAccountName: ""
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
