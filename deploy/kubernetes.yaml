# A cluster of three nodes. What it takes from its surroundings:
# - cert-manager with its CSI driver and an Issuer `syncline-ca` in the namespace: each pod gets a certificate of its own, renewed
#   while it runs (the node takes new files within 10 s). With another authority, mount ca.crt, tls.crt and tls.key from elsewhere.
# - a Secret `syncline`, with the password of your Redis:
#     kubectl create secret generic syncline --from-literal=gossip="$(openssl rand -base64 32)" \
#       --from-literal=token-ops="$(openssl rand -hex 32)" --from-literal=redis-password="$(openssl rand -hex 32)"
# - a Secret `syncline-systems` with all that the files of the integration name with `env:`: addresses, credentials and the secrets of
#   webhooks. (What they name with `file:/run/secrets/syncline/KEY` can be replaced while the pods run.)
# - a Redis that promises what the tier says (docs/operating/store.md), here at redis.syncline.svc with TLS by the same authority.
# - the integration in a ConfigMap or in the image (see INTEGRATION in deploy/Dockerfile).
# Resting is off here, so every record stays in Redis. To turn it on, give all pods one SYNCLINE_AUDIT__KEY, a bucket or a shared volume as
# their archive, and SYNCLINE_ARCHIVE__REST=1d: see docs/operating/archive.md.
# Prometheus needs a token, which annotations cannot give. It finds the pods through the Service: see docs/operating/cluster.md#prometheus.
apiVersion: v1
kind: Service
metadata:
  name: syncline-nodes
  labels: { app.kubernetes.io/name: syncline }
spec:
  # Nodes find each other before they are ready, and while they hand their shards over.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: syncline }
  ports:
    - { name: gossip, port: 7946, protocol: UDP }
    - { name: transport, port: 7946, protocol: TCP }
---
apiVersion: v1
kind: Service
metadata:
  name: syncline
  labels: { app.kubernetes.io/name: syncline }
spec:
  # Any node takes any message; only those that are ready are asked.
  selector: { app.kubernetes.io/name: syncline }
  ports:
    - { name: https, port: 443, targetPort: https }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: syncline
spec:
  # One node after the other: each hands over before it goes.
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: syncline }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: syncline
  labels: { app.kubernetes.io/name: syncline }
spec:
  serviceName: syncline-nodes
  replicas: 3
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels: { app.kubernetes.io/name: syncline }
  template:
    metadata:
      labels: { app.kubernetes.io/name: syncline }
    spec:
      # preStop, cluster.linger and shutdown.drain_for, and some.
      terminationGracePeriodSeconds: 90
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: syncline }
      containers:
        - name: syncline
          image: syncline
          args: ["run"]
          ports:
            - { name: https, containerPort: 7171 }
            - { name: gossip, containerPort: 7946, protocol: UDP }
            - { name: transport, containerPort: 7946, protocol: TCP }
          env:
            - name: SYNCLINE_NODE__NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            - { name: SYNCLINE_CLUSTER__NAME, value: syncline }
            - { name: SYNCLINE_CLUSTER__LISTEN, value: "0.0.0.0:7946" }
            - { name: SYNCLINE_CLUSTER__ADVERTISE, value: "$(POD_IP):7946" }
            - name: SYNCLINE_CLUSTER__SEEDS
              value: '["syncline-0.syncline-nodes:7946", "syncline-1.syncline-nodes:7946", "syncline-2.syncline-nodes:7946"]'
            - { name: SYNCLINE_CLUSTER__KEYS, value: "file:/run/secrets/syncline/gossip" }
            - { name: SYNCLINE_CLUSTER__TLS__CA, value: /run/tls/ca.crt }
            - { name: SYNCLINE_CLUSTER__TLS__CERT, value: /run/tls/tls.crt }
            - { name: SYNCLINE_CLUSTER__TLS__KEY, value: /run/tls/tls.key }
            - { name: SYNCLINE_CLUSTER__LINGER, value: 10s }
            - { name: SYNCLINE_HTTP__LISTEN, value: "0.0.0.0:7171" }
            - { name: SYNCLINE_HTTP__TLS__CERT, value: /run/tls/tls.crt }
            - { name: SYNCLINE_HTTP__TLS__KEY, value: /run/tls/tls.key }
            - name: SYNCLINE_AUTH__TOKENS
              value: '[{ name = "ops", role = "admin", token = "file:/run/secrets/syncline/token-ops" }]'
            - { name: SYNCLINE_JOURNAL__STORE, value: redis }
            - name: SYNCLINE_JOURNAL__REDIS__URLS
              value: '["rediss://redis.syncline.svc:6379"]'
            - { name: SYNCLINE_JOURNAL__REDIS__PASSWORD, value: "file:/run/secrets/syncline/redis-password" }
            - { name: SYNCLINE_JOURNAL__REDIS__CA, value: /run/tls/ca.crt }
            # What the command line in the container uses.
            - { name: SYNCLINE_NODE, value: "https://localhost:7171" }
            - { name: SYNCLINE_TOKEN_REF, value: "file:/run/secrets/syncline/token-ops" }
            - { name: SYNCLINE_CA, value: /run/tls/ca.crt }
          envFrom:
            - secretRef: { name: syncline-systems, optional: true }
          startupProbe:
            httpGet: { path: /healthz, port: https, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 60
          readinessProbe:
            httpGet: { path: /readyz, port: https, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 1
          livenessProbe:
            httpGet: { path: /healthz, port: https, scheme: HTTPS }
            periodSeconds: 10
            failureThreshold: 6
          lifecycle:
            preStop:
              exec:
                # Gives its shards to the others while it still answers. What is not done by then is done after SIGTERM.
                command: ["sh", "-c", "syncline cluster drain \"$SYNCLINE_NODE__NAME\" --wait 30s --reason 'the pod ends'"]
          resources:
            requests: { cpu: "1", memory: 1Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: ["ALL"] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/syncline }
            - { name: tls, mountPath: /run/tls, readOnly: true }
            - { name: secrets, mountPath: /run/secrets/syncline, readOnly: true }
      volumes:
        - name: tls
          csi:
            driver: csi.cert-manager.io
            readOnly: true
            volumeAttributes:
              csi.cert-manager.io/issuer-name: syncline-ca
              # The first name is what other nodes ask for, the others are for clients of the API.
              csi.cert-manager.io/dns-names: ${POD_NAME}.syncline,syncline.${POD_NAMESPACE}.svc,localhost
              csi.cert-manager.io/key-usages: server auth,client auth
              csi.cert-manager.io/fs-group: "10001"
        - name: secrets
          secret: { secretName: syncline }
  volumeClaimTemplates:
    # The start counter, and the name of the store that the node has worked with. What is acknowledged is in Redis.
    - metadata: { name: data }
      spec:
        accessModes: ["ReadWriteOnce"]
        resources: { requests: { storage: 1Gi } }
