{{- $scripts := (.Files.Glob "scripts/*").AsConfig }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-scripts
  labels: {{- include "muir.labels" . | nindent 4 }}
data: {{- $scripts | nindent 2 }}
{{- range $component, $set := include "muir.sets" . | fromYaml }}
{{- $isBroker := eq $component "broker" }}
{{- $hasConsole := and $isBroker $.Values.console.enabled }}
{{- $adminScheme := ternary "HTTPS" "HTTP" (and $hasConsole (not (empty $.Values.tls.secret))) }}
{{- $stopWait := ternary (int $.Values.stopWaitSeconds) 0 (gt (int $set.replicas) 1) }}
{{- $labels := printf "%s\napp.kubernetes.io/component: %s" (include "muir.labels" $) $component }}
{{- if $.Values.disruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $set.name | quote }}
  labels: {{- $labels | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $set.name | quote }}
  labels: {{- $labels | nindent 4 }}
spec:
  serviceName: {{ $.Release.Name }}-nodes
  replicas: {{ $set.replicas }}
  podManagementPolicy: Parallel  # No node is ready before a majority of the controllers runs.
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations:
        muir/scripts: {{ sha256sum $scripts | quote }}
        {{- if $.Values.metrics.enabled }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "9404"
        {{- end }}
    spec:
      serviceAccountName: {{ $.Release.Name | quote }}
      automountServiceAccountToken: {{ and $isBroker (not (empty $.Values.racks.nodeLabel)) }}
      enableServiceLinks: false  # A Service named kafka would add variables that begin with KAFKA_.
      terminationGracePeriodSeconds: {{ add $stopWait 300 }}
      {{- with $.Values.pod }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      {{- if not (hasKey $.Values.pod "securityContext") }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      {{- end }}
      {{- if not (hasKey $.Values.pod "affinity") }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- $labels | nindent 20 }}
      {{- end }}
      {{- with $.Values.racks.nodeLabel }}
      topologySpreadConstraints:
        - topologyKey: {{ . | quote }}
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- $labels | nindent 14 }}
      {{- end }}
      containers:
        - name: muir
          image: {{ $.Values.image | default (printf "muir:%s" ($.Chart.AppVersion | default "latest")) | quote }}
          imagePullPolicy: IfNotPresent
          command: [bash, /etc/muir/scripts/start.sh]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            - name: POD_HOST
              value: $(POD_NAME).{{ include "muir.domain" $ }}
            - name: BOOTSTRAP_SERVER
              value: {{ $.Release.Name }}.{{ $.Release.Namespace }}.svc:9092
            - name: CLUSTER_ID
              value: {{ include "muir.clusterId" $ | quote }}
            - name: FIRST_NODE_ID
              value: {{ $set.firstNodeId | quote }}
            - name: IS_BROKER
              value: {{ $isBroker | quote }}
            - name: CONTROLLER_COUNT
              value: {{ $set.controllerCount | quote }}
            {{- if $.Values.users.secret }}
            - name: NODE_USER
              value: {{ first $.Values.users.admins | quote }}
            {{- end }}
            {{- if and $isBroker $.Values.external.type }}
            - name: EXTERNAL_HOST
              {{- with $.Values.external.host }}
              value: {{ . | quote }}
              {{- else }}
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
              {{- end }}
            {{- if eq $.Values.external.type "NodePort" }}
            - name: FIRST_NODE_PORT
              value: {{ $.Values.external.firstNodePort | quote }}
            {{- end }}
            {{- end }}
            - name: SETTINGS
              value: |
                {{- include "muir.settings" (dict "root" $ "isBroker" $isBroker "hasConsole" $hasConsole "adminScheme" $adminScheme) | nindent 16 }}
            - name: CLIENT_SETTINGS
              value: |
                {{- include "muir.clientSettings" $ | nindent 16 }}
            {{- with $.Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: admin, containerPort: 8080}
            - {name: controller, containerPort: 9093}
            {{- if $isBroker }}
            - {name: kafka, containerPort: 9092}
            {{- end }}
            {{- if $.Values.metrics.enabled }}
            - {name: metrics, containerPort: 9404}
            {{- end }}
          startupProbe:
            httpGet: {path: /livez, port: admin, scheme: {{ $adminScheme }}}
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /livez, port: admin, scheme: {{ $adminScheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:  # A broker is ready when its replicas have caught up.
            httpGet: {path: /readyz, port: admin, scheme: {{ $adminScheme }}}
            periodSeconds: 2
            timeoutSeconds: 5
          {{- if $stopWait }}
          lifecycle:
            preStop:
              exec:
                command: [bash, /etc/muir/scripts/stop.sh, {{ $stopWait | quote }}]
          {{- end }}
          resources: {{ toJson $set.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/kafka/data}
            - {name: run, mountPath: /run/muir}
            - {name: scripts, mountPath: /etc/muir/scripts}
            {{- if $.Values.tls.secret }}
            - {name: tls, mountPath: /etc/muir/tls}
            {{- end }}
            {{- if $.Values.users.secret }}
            - {name: users, mountPath: /etc/muir/users}
            {{- end }}
      volumes:
        - name: run  # It has passwords and the key, so it is not on a disk.
          emptyDir: {medium: Memory}
        - name: scripts
          configMap: {name: {{ $.Release.Name }}-scripts}
        {{- with $.Values.tls.secret }}
        - name: tls
          secret:
            secretName: {{ . | quote }}
            items: [{key: tls.key, path: tls.key}, {key: tls.crt, path: tls.crt}, {key: ca.crt, path: ca.crt}]
        {{- end }}
        {{- with $.Values.users.secret }}
        - name: users
          secret: {secretName: {{ . | quote }}}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        # checks.yaml reads these.  Kubernetes refuses to change them, which also protects users of `helm template`.
        annotations:
          muir/cluster-id: {{ include "muir.clusterId" $ | quote }}
          muir/quorum: {{ include "muir.quorum" $ }}
          muir/protocol: {{ include "muir.protocol" $ }}
          muir/volume: {{ toJson $set.volume | quote }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $set.volume.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ $set.volume.size }}
{{- end }}
