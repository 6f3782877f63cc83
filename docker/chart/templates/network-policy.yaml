{{- $name := include "muir.name" . -}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name | quote }}
  {{- include "muir.metadata" (dict "root" $) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "muir.labels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "muir.labels" . | nindent 14 }}
      ports:
        - port: 9093
    - from:
        - podSelector: {}
        {{- with .Values.networkPolicy.from }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        - port: 9092
        {{- if .Values.console.enabled }}
        - port: 8080
        {{- end }}
        {{- if .Values.metrics.enabled }}
        - port: 9404
        {{- end }}
    {{- if .Values.external.type }}
    - ports:
        - port: 9094
    {{- end }}
{{- end }}
