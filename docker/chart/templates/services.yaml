{{- $name := include "muir.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name | quote }}
  {{- include "muir.metadata" (dict "root" $) | nindent 2 }}
spec:
  selector: {{- include "muir.labels" . | nindent 4 }}
    app.kubernetes.io/component: broker
  ports:
    - {name: kafka, port: 9092}
    {{- if .Values.console.enabled }}
    - {name: console, port: 8080}
    {{- end }}
---
# Gives each pod its name in DNS.  The nodes need these names before they are ready, to elect a controller.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  {{- include "muir.metadata" (dict "root" $) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "muir.labels" . | nindent 4 }}
  ports:
    - {name: kafka, port: 9092}
    - {name: controller, port: 9093}
    {{- if .Values.metrics.enabled }}
    - {name: metrics, port: 9404}
    {{- end }}
{{- with .Values.external }}
{{- range $id := until (ternary 0 (int $.Values.nodes) (empty .type)) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $id }}
  {{- include "muir.metadata" (dict "root" $ "annotations" $.Values.external.annotations) | replace "{id}" (toString $id) | nindent 2 }}
spec:
  type: {{ $.Values.external.type }}
  publishNotReadyAddresses: true  # A broker may lead partitions before it is ready, and while it waits to stop.
  selector: {{- include "muir.labels" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $id }}
  ports:
    - name: external
      port: 9094
      {{- if eq $.Values.external.type "NodePort" }}
      nodePort: {{ add $.Values.external.firstNodePort $id }}
      {{- end }}
{{- end }}
{{- end }}
