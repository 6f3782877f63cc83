{{- define "muir.labels" -}}
app.kubernetes.io/name: muir
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "muir.domain" -}}
{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc
{{- end }}

{{- /* The same in every rendering, so that it needs no stored state.  An id is 16 bytes in base64, whose last letter has two bits. */}}
{{- define "muir.clusterId" -}}
{{ .Values.clusterId | default (printf "%.21sA" (printf "%s/%s" .Release.Namespace .Release.Name | sha256sum)) }}
{{- end }}

{{- define "muir.protocol" -}}
{{ if .Values.users.secret }}SASL_{{ end }}{{ if .Values.tls.secret }}SSL{{ else }}PLAINTEXT{{ end }}
{{- end }}

{{- /* The StatefulSets by their component, as YAML.  The first `controllerCount` pods of each are the voters. */}}
{{- define "muir.sets" -}}
broker:
  name: {{ .Release.Name | quote }}
  replicas: {{ .Values.nodes }}
  firstNodeId: 0
  controllerCount: {{ if .Values.controllers.count }}0{{ else }}{{ min 3 .Values.nodes }}{{ end }}
  volume: {{ toJson .Values.volume }}
  resources: {{ toJson .Values.resources }}
{{- with .Values.controllers }}
{{- if .count }}
controller:
  name: {{ $.Release.Name }}-controller
  replicas: {{ .count }}
  firstNodeId: 9000
  controllerCount: {{ .count }}
  volume: {{ toJson .volume }}
  resources: {{ toJson .resources }}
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
