{{- $name := include "muir.name" . -}}
{{- $account := .Values.serviceAccount | default (dict "create" true) }}
{{- if $account.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "muir.serviceAccount" . | quote }}
  {{- include "muir.metadata" (dict "root" $ "annotations" $account.annotations) | nindent 2 }}
{{- end }}
{{- if .Values.racks.nodeLabel }}
{{- $role := printf "muir:%s:%s" .Release.Namespace $name }}
---
# A broker reads its rack from the labels of its node.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
  {{- include "muir.metadata" (dict "root" $ "isOfCluster" true) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  {{- include "muir.metadata" (dict "root" $ "isOfCluster" true) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $role }}
subjects:
  - kind: ServiceAccount
    name: {{ include "muir.serviceAccount" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
