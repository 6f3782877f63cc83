{{- $name := include "muir.name" . -}}
{{- $scripts := (.Files.Glob "scripts/*").AsConfig }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-scripts
  {{- include "muir.metadata" (dict "root" $) | nindent 2 }}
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
  {{- include "muir.metadata" (dict "root" $ "component" $component) | nindent 2 }}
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
  {{- include "muir.metadata" (dict "root" $ "component" $component) | nindent 2 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ $set.replicas }}
  podManagementPolicy: Parallel  # No node is ready before a majority of the controllers runs.
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (fromYaml $labels) ($.Values.podLabels | default dict) ($.Values.commonLabels | default dict) | toJson }}
      {{- $scraping := ternary (dict "prometheus.io/scrape" "true" "prometheus.io/port" "9404") dict $.Values.metrics.enabled }}
      annotations: {{ merge (dict "muir/scripts" (sha256sum $scripts)) ($.Values.podAnnotations | default dict) $scraping | toJson }}
    spec:
      serviceAccountName: {{ include "muir.serviceAccount" $ | quote }}
      automountServiceAccountToken: {{ and $isBroker (not (empty $.Values.racks.nodeLabel)) }}
      enableServiceLinks: false  # A Service named kafka would add variables that begin with KAFKA_.
      terminationGracePeriodSeconds: {{ add $stopWait 300 }}
      {{- include "muir.pod" (dict "root" $ "labels" $labels) | nindent 6 }}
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
              value: {{ $name }}.{{ $.Release.Namespace }}.svc:9092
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
            {{- with $.Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: run  # It has passwords and the key, so it is not on a disk.
          emptyDir: {medium: Memory}
        - name: scripts
          configMap: {name: {{ $name }}-scripts}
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
        {{- with $.Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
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
