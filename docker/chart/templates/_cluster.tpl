{{- define "muir.name" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{- /* The labels that select the pods.  Kubernetes cannot change them. */}}
{{- define "muir.labels" -}}
app.kubernetes.io/name: muir
app.kubernetes.io/instance: {{ include "muir.name" . | quote }}
{{- end }}

{{- /* The namespace, labels and annotations of an object.  `component`, `annotations` and `isOfCluster` are optional. */}}
{{- define "muir.metadata" -}}
{{- $labels := merge (include "muir.labels" .root | fromYaml) (.root.Values.commonLabels | default dict) }}
{{- with .component }}{{ $_ := set $labels "app.kubernetes.io/component" . }}{{ end -}}
{{ if not .isOfCluster }}namespace: {{ .root.Release.Namespace | quote }}
{{ end }}labels: {{ toJson $labels }}
annotations: {{ merge (dict "muir/chart" .root.Chart.Name) (.annotations | default dict) (.root.Values.commonAnnotations | default dict) | toJson }}
{{- end }}

{{- define "muir.serviceAccount" -}}
{{ (.Values.serviceAccount).name | default (include "muir.name" .) }}
{{- end }}

{{- define "muir.domain" -}}
{{ include "muir.name" . }}-nodes.{{ .Release.Namespace }}.svc
{{- end }}

{{- /* The same in every rendering, so that it needs no stored state.  An id is 16 bytes in base64, whose last letter has two bits. */}}
{{- define "muir.clusterId" -}}
{{ .Values.clusterId | default (printf "%.21sA" (printf "%s/%s" .Release.Namespace (include "muir.name" .) | sha256sum)) }}
{{- end }}

{{- define "muir.protocol" -}}
{{ if .Values.users.secret }}SASL_{{ end }}{{ if .Values.tls.secret }}SSL{{ else }}PLAINTEXT{{ end }}
{{- end }}

{{- /* The StatefulSets by their component, as YAML.  The first `controllerCount` pods of each are the voters. */}}
{{- define "muir.sets" -}}
broker:
  name: {{ include "muir.name" . | quote }}
  replicas: {{ .Values.nodes }}
  firstNodeId: 0
  controllerCount: {{ if .Values.controllers.count }}0{{ else }}{{ min 3 .Values.nodes }}{{ end }}
  volume: {{ toJson .Values.volume }}
  resources: {{ include "muir.resources" (dict "given" .Values.resources "defaults" (dict "cpu" "1" "memory" "2Gi")) }}
{{- with .Values.controllers }}
{{- if .count }}
controller:
  name: {{ include "muir.name" $ }}-controller
  replicas: {{ .count }}
  firstNodeId: 9000
  controllerCount: {{ .count }}
  volume: {{ toJson .volume }}
  resources: {{ include "muir.resources" (dict "given" .resources "defaults" (dict "cpu" "250m" "memory" "1Gi")) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "muir.quorum" -}}
{{ with .Values.controllers.count }}{{ . }} separate{{ else }}{{ min 3 .Values.nodes }} combined{{ end }}
{{- end }}

{{- define "muir.voters" -}}
{{- $voters := list }}
{{- range $set := include "muir.sets" . | fromYaml }}
{{- range $index := until (int $set.controllerCount) }}
{{- $voters = append $voters (printf "%d@%s-%d.%s:9093" (add $set.firstNodeId $index) $set.name $index (include "muir.domain" $)) }}
{{- end }}
{{- end }}
{{- join "," $voters }}
{{- end }}
