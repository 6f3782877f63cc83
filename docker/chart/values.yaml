# The manual's page docs/start/kubernetes.md explains these values.

# The name of the cluster's pods and Services.  Empty: that of the release.  It cannot be changed later.
fullnameOverride: ""

# Empty: `muir:` and the version of the chart's application.
image: ""

# The number of brokers: 1, or 3 and more.  Without separate controllers the first three are also controllers.
nodes: 3

# Empty: an id that is made from the names of the namespace and the cluster.  It cannot be changed later.
clusterId: ""

volume:
  size: 20Gi
  storageClass: ""  # Empty: the default class.

resources:
  requests:
    cpu: "1"
    memory: 2Gi
  limits:
    memory: 2Gi  # With the page cache.

# Controllers in pods of their own: 0, 1, 3 or 5.  The count cannot be changed later.
controllers:
  count: 0
  volume:
    size: 5Gi
    storageClass: ""
  resources:
    requests:
      cpu: 250m
      memory: 1Gi
    limits:
      memory: 1Gi

tls:
  secret: ""  # Has tls.key, tls.crt and ca.crt.  All listeners then use TLS.

users:
  secret: ""  # Each key is the name of a user, and its value the password.  All listeners then use SASL/PLAIN and ACLs.
  admins: [admin]  # The super users.  The nodes log in to each other as the first one.

# Access from outside of Kubernetes, by a Service for each broker.  `{id}` stands for the id of the broker.
external:
  type: ""  # NodePort or LoadBalancer.
  host: ""  # The advertised name, such as kafka-{id}.example.com.  Empty, with NodePort: the IP address of the pod's node.
  firstNodePort: 30092  # That of broker 0.  A LoadBalancer has the port 9094.
  annotations: {}
  allowInsecure: false  # Allows this access without tls.secret and users.secret.

racks:
  nodeLabel: ""  # The label of Kubernetes' nodes that is the rack, such as topology.kubernetes.io/zone.

console:
  enabled: false  # On port 8080.

metrics:
  enabled: true  # On port 9404, without authentication.

disruptionBudget:
  enabled: true

networkPolicy:
  enabled: true
  from: []  # The peers outside of the namespace that reach the brokers, the console and the metrics.

# How long a pod that has to stop waits until all replicas and controllers are in sync.
stopWaitSeconds: 300

# Further keys of server.properties, for all nodes.
settings: {}

# Further variables of the container, such as KAFKA_... with a value from a Secret.
env: []

# Fields of the pods: affinity, imagePullSecrets, nodeSelector, priorityClassName, securityContext, tolerations and
# topologySpreadConstraints.  The chart adds its rules that keep the pods apart.
pod:
  securityContext:  # null removes a key.
    runAsNonRoot: true
    runAsUser: 1000
    fsGroup: 1000
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile:
      type: RuntimeDefault

podLabels: {}
podAnnotations: {}
commonLabels: {}  # Of all objects and the pods, but not of the volumes.
commonAnnotations: {}

serviceAccount:
  create: true
  name: ""  # Empty: the name of the cluster.
  annotations: {}

# Further volumes, such as a Secret with keys.
extraVolumes: []
extraVolumeMounts: []
