# docs/KUBERNETES.md explains the chart. Values marked "fixed" cannot change after the installation; an upgrade that changes one is rejected.

image:
  repository: dohle # built by `make image`, and pushed to a registry of yours
  tag: "" # by default the chart's appVersion
  digest: "" # sha256:...; replaces the tag
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of Secrets

fullnameOverride: "" # fixed
commonLabels: {} # of every resource and pod
clusterDomain: cluster.local # fixed
clusterId: "" # fixed; by default derived from the namespace and the name of the release

# Fixed. combined: the first controller.replicas brokers are also the controllers. separate: the controllers have a StatefulSet of their own.
mode: combined

# Settings of all nodes, as in server.properties. With three or more brokers the chart's defaults are three replicas and min.insync.replicas=2.
# balancer.mode is auto, so new brokers are filled.
config: {}
#  log.retention.hours: 72
#  log.flush.interval.messages: "9223372036854775807"

broker:
  replicas: 3
  allowScaleDown: false # lets `helm upgrade` drain and remove the brokers with the highest ids
  rejectKubectlScaleDown: false # installs an admission policy, which needs Kubernetes 1.30 and rights for the whole cluster
  persistence: # fixed, but docs/KUBERNETES.md shows how to enlarge the volumes
    enabled: true # false loses a node's data with its pod
    size: 20Gi
    storageClass: ""
  # A node has one shard for each requested CPU. memory.limit follows the container's limit, which also covers the page cache.
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 2Gi}
  # controller, connect, registry, rest, console and backup take these too.
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: [] # replaces the default, which spreads the pods over hosts and zones
  priorityClassName: ""
  podLabels: {}
  podAnnotations: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  initContainers: []

controller:
  replicas: 3 # fixed
  # The rest applies to mode: separate.
  persistence:
    enabled: true
    size: 5Gi
    storageClass: ""
  resources:
    requests: {cpu: 250m, memory: 512Mi}
    limits: {memory: 512Mi}

# A pod that is deleted waits this long for /health/safe-to-stop before it gets SIGTERM, and has 480 more seconds for its controlled shutdown and to sync its disks. 0 turns the wait off.
safeToStopWaitSeconds: 60

# A new pod has a new IP address. Its node starts after this time, which must exceed the time for which DNS caches keep the old address:
# 30 seconds in CoreDNS. With less, it can lead partitions that clients cannot reach. 0 suits a development cluster.
dnsWaitSeconds: 35

# An update waits this long after a pod is ready.
minReadySeconds: 10

# `helm upgrade` is rejected while a node is not ready and the update would stop another one first.
allowUpgradeWhileUnready: false

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

rack:
  enabled: false
  # broker.rack is this label of the pod. Kubernetes 1.35 and later copy the zone to it from the pod's host.
  label: topology.kubernetes.io/zone

tls:
  # Encrypts the listeners by default. A Secret with tls.crt, tls.key and ca.crt, as cert-manager writes it.
  secretName: ""
  # An entry of that Secret with both key and certificates, such as tls-combined.pem, in place of tls.key and tls.crt.
  combinedPem: ""
  # When ca.crt changes, pods trust both authorities for this long before and after nodes change their certificate. It must exceed the time
  # that a kubelet takes to update a mounted Secret.
  caOverlapSeconds: 180

sasl:
  # Requires SCRAM-SHA-512 on the listeners by default. A Secret whose keys are user names and whose values are their passwords.
  # It must have the user `node`, and `connect`, `registry`, `rest` and `backup` if those are enabled.
  secretName: ""

# The listeners client (9092), replication (9091), controller (9093) and external (9094) exist by default. Each takes:
#   tls, sasl      true or false; by default, whether there is a Secret for it
#   tlsSecretName  its own certificate, with tls.crt, tls.key and, except for external, ca.crt
#   enabled        false removes it; external has external.enabled
# Another name adds a listener, which also takes a port, and a role: client (the default), replication or controller.
# Only external can change its protocol in place. Whether the active controller listener has SASL is fixed.
listeners: {}
#  external: {tlsSecretName: public-tls}
#  clienttls: {port: 9095, tlsSecretName: kafka-tls}

# The listeners that the release's own pods connect to.
activeListeners: {client: client, replication: replication, controller: controller}

authorization:
  enabled: false # ACLs; needs SASL
  superUsers: [admin] # `node` always is one

# Topics with remote.storage.enable=true move their old segments to S3: docs/TIERED-STORAGE.md.
tieredStorage:
  url: "" # s3://bucket/prefix; keep it as long as a topic is tiered
  region: ""
  endpoint: "" # of a server other than AWS, such as http://minio:9000; it gets path-style requests
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, for the brokers only. Without it they use the role of serviceAccount.
  secretName: ""

# A listener for clients outside Kubernetes, with one Service for each broker and one to bootstrap from.
external:
  enabled: false
  type: LoadBalancer # or NodePort
  # The advertised host; {id} stands for the broker's id. LoadBalancer needs it, as in kafka-{id}.example.com. With NodePort the default is the host's IP address.
  host: ""
  bootstrapNodePort: 30092
  firstNodePort: 30100 # broker N gets this plus N
  annotations: {} # of the Services; {id} stands for the broker's id, or for "bootstrap"
  loadBalancerSourceRanges: [] # LoadBalancer only
  externalTrafficPolicy: "" # Local preserves the addresses of clients; Kubernetes' default is Cluster
  allowWithoutSasl: false

networkPolicy:
  enabled: true # only the nodes reach the replication and controller listeners
  clients: [] # NetworkPolicy peers that may reach the client listener, Connect, the registry, the REST proxy and the console
  # If it is empty, all pods of the release's namespace may. [{namespaceSelector: {}}] allows all namespaces.
  monitoring: [] # further peers that may reach the metrics port, such as [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]

# A Job applies these, and the users of sasl.secretName, at each installation and upgrade. If a change is rejected, the upgrade fails.
provisioning:
  topics: [] # also take replicationFactor, and createOnly: true, which leaves an existing topic as it is
  #  - {name: orders, partitions: 12, config: {retention.ms: 86400000}}
  users: [] # all ACLs and quotas of a user of the Secret, as in a KafkaUser
  #  - name: shop
  #    acls: [{resource: {type: topic, name: orders}, operations: [Write]}]
  #    quotas: {producerByteRate: 1048576}
  allowDestructive: "" # allows shorter retention, more partitions or pruning topics: the id of the change, which the failed upgrade prints
  prune: [] # scopes, such as "topic:shop.*", in which everything that the release does not declare is removed
  commands: [] # run by bash; `admin TOOL ...` calls a tool with the address and credentials of the cluster
  #  - admin acls --add --allow-principal User:reports --consumer --topic orders --group reports
  resources:
    requests: {cpu: 50m, memory: 64Mi}

connect:
  enabled: false
  replicas: 1
  # The REST API gives access to Connect's Kafka credentials. With SASL, set networkPolicy.clients, or rest.password.file in config, or else this.
  allowWithoutLogin: false
  config: {}
  resources:
    requests: {cpu: 250m, memory: 512Mi}

registry:
  enabled: false
  replicas: 1
  config: {}
  resources:
    requests: {cpu: 100m, memory: 128Mi}

# The REST proxy. Its pods forward the requests for each other's consumer instances.
rest:
  enabled: false
  replicas: 1
  # The API gives access to the proxy's Kafka credentials. With SASL, set networkPolicy.clients, or login.propagation.enable or rest.password.file in config, or else this.
  allowWithoutLogin: false
  config: {}
  resources:
    requests: {cpu: 250m, memory: 256Mi}

console:
  enabled: false
  # With SASL, users log in with their Kafka credentials. Without it, set one of these two.
  passwordSecretName: "" # a Secret whose entry `passwords` has lines of `user: password`
  allowWithoutLogin: false
  config: {}
  resources:
    requests: {cpu: 100m, memory: 128Mi}

# A pod that backs the cluster up continuously: docs/BACKUP.md.
backup:
  enabled: false
  url: "" # s3://, gs:// or azure://, or a directory on a volume of extraVolumeMounts
  secretName: "" # a Secret of environment variables for the store, such as AWS_ACCESS_KEY_ID and AWS_REGION
  # Without a key or --allow-plaintext-secrets in extraArgs, the backup fails before it stores a connector's secret in a bucket.
  keySecretName: "" # a Secret whose entry `key` encrypts the backup; keep a copy outside this cluster
  every: 15m
  keep: 2d # in d, h or s; "" and 0 turn a rule off; without any rule, nothing is pruned
  keepDaily: 7
  keepWeekly: 4
  keepMonthly: 0
  extraArgs: [] # such as --exclude-topics=scratch.*
  resources:
    requests: {cpu: 100m, memory: 256Mi}

# For the Prometheus Operator.
metrics:
  podMonitor: false # needs networkPolicy.monitoring
  rules: "" # --set-file metrics.rules=packaging/monitoring/alerts.yml creates a PrometheusRule
  labels: {} # by which Prometheus selects them

serviceAccount:
  annotations: {}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

containerSecurityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
