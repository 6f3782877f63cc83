# Three nodes for Kubernetes 1.28 or later: kubectl apply -f docker/kubernetes.yaml
# Set the image, the cluster id and the size of the volumes first.  Clients in the namespace connect to muir:9092.
apiVersion: v1
kind: Service
metadata:
  name: muir
  labels:
    app.kubernetes.io/name: muir
spec:
  selector:
    app.kubernetes.io/name: muir
  ports:
    - name: kafka
      port: 9092
---
# Gives each pod its name in DNS.  The nodes need these names before they are ready, to elect a controller.
apiVersion: v1
kind: Service
metadata:
  name: muir-nodes
  labels:
    app.kubernetes.io/name: muir
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: muir
  ports:
    - name: kafka
      port: 9092
    - name: controller
      port: 9093
    - name: metrics
      port: 9404
---
# Two of three nodes keep the quorum and min.insync.replicas.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: muir
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: muir
---
# There are no logins, so only the nodes reach the controllers, and only this namespace reaches the other ports.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: muir
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: muir
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: muir
      ports:
        - port: 9093
    - from:
        - podSelector: {}
      ports:
        - port: 9092
        - port: 9404
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: muir
spec:
  serviceName: muir-nodes
  replicas: 3  # Each is a voter in KAFKA_CONTROLLER_QUORUM_VOTERS.
  podManagementPolicy: Parallel  # No node is ready before two are running.
  minReadySeconds: 30  # A node is ready when it has caught up.  This is time for clients, before the next one stops.
  selector:
    matchLabels:
      app.kubernetes.io/name: muir
  template:
    metadata:
      labels:
        app.kubernetes.io/name: muir
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9404"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false  # A service named kafka would add variables that begin with KAFKA_.
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: muir
      containers:
        - name: muir
          image: registry.example.com/muir:0.1.0  # Built from docker/Dockerfile.
          args: ["broker", "--env-config=apache", "--format-if-needed"]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: KAFKA_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - name: DOMAIN
              value: muir-nodes.$(POD_NAMESPACE).svc
            - name: CLUSTER_ID  # `muir random-uuid` makes another one.  It counts at the first start only.
              value: Wd3Qm7kKRzGx0t5nB8yFfA
            - name: KAFKA_PROCESS_ROLES
              value: broker,controller
            - name: KAFKA_LISTENERS
              value: PLAINTEXT://:9092,CONTROLLER://:9093
            - name: KAFKA_ADVERTISED_LISTENERS
              value: PLAINTEXT://$(POD_NAME).$(DOMAIN):9092,CONTROLLER://$(POD_NAME).$(DOMAIN):9093
            - name: KAFKA_CONTROLLER_LISTENER_NAMES
              value: CONTROLLER
            - name: KAFKA_CONTROLLER_QUORUM_VOTERS
              value: 0@muir-0.$(DOMAIN):9093,1@muir-1.$(DOMAIN):9093,2@muir-2.$(DOMAIN):9093
            - name: KAFKA_LOG_DIRS  # A folder, because the root of a volume may have lost+found.
              value: /var/lib/kafka/data/logs
            - name: KAFKA_DEFAULT_REPLICATION_FACTOR
              value: "3"
            - name: KAFKA_MIN_INSYNC_REPLICAS
              value: "2"
            - name: KAFKA_MUIR_ADMIN_LISTENER
              value: 0.0.0.0:9404
            - name: KAFKA_MUIR_ADMIN_ALLOW_INSECURE_METRICS  # Serves only the metrics and the probes.
              value: "true"
          ports:
            - name: kafka
              containerPort: 9092
            - name: controller
              containerPort: 9093
            - name: metrics
              containerPort: 9404
          startupProbe:  # The first start after a crash reads the ends of all logs.
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            requests:
              cpu: "1"
              memory: 2Gi
            limits:
              memory: 2Gi  # With the page cache.
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/kafka/data
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
