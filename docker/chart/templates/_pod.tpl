{{- /* Prints a quantity of Kubernetes, such as 500m or 2Gi, as a number. */}}
{{- define "muir.quantity" -}}
{{- $units := dict "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) }}
{{- mulf (trimSuffix $unit (toString .)) (get $units $unit | default 1) }}
{{- end }}

{{- /* The `given` resources as JSON.  If a request exceeds its limit, the one that has its default takes the value of the other. */}}
{{- define "muir.resources" -}}
{{- $resources := deepCopy (.given | default dict) }}
{{- range $kind, $default := .defaults }}
{{- $request := get ($resources.requests | default dict) $kind }}
{{- $limit := get ($resources.limits | default dict) $kind }}
{{- if and $request $limit (gt (include "muir.quantity" $request | float64) (include "muir.quantity" $limit | float64)) }}
{{- if eq (toString $request) $default }}
{{- $_ := set $resources.requests $kind $limit }}
{{- else if and (eq $kind "memory") (eq (toString $limit) $default) }}
{{- $_ := set $resources.limits $kind $request }}
{{- else }}
{{- fail (printf "resources requests %v of %s, which exceeds the limit of %v." $request $kind $limit) }}
{{- end }}
{{- end }}
{{- end }}
{{- toJson $resources }}
{{- end }}

{{- /* The value `pod`, with the rules that keep the pods with these `labels` apart. */}}
{{- define "muir.pod" -}}
{{- $pod := deepCopy (.root.Values.pod | default dict) }}
{{- $selector := dict "matchLabels" (fromYaml .labels) }}
{{- $key := "preferredDuringSchedulingIgnoredDuringExecution" }}
{{- $own := dict "weight" 100 "podAffinityTerm" (dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector) }}
{{- $terms := append (get (($pod.affinity).podAntiAffinity | default dict) $key | default list) $own }}
{{- $_ := mergeOverwrite $pod (dict "affinity" (dict "podAntiAffinity" (dict $key $terms))) }}
{{- with .root.Values.racks.nodeLabel }}
{{- $racks := dict "topologyKey" . "maxSkew" 1 "whenUnsatisfiable" "DoNotSchedule" "labelSelector" $selector }}
{{- $_ := set $pod "topologySpreadConstraints" (append ($pod.topologySpreadConstraints | default list) $racks) }}
{{- end }}
{{- if not $pod.securityContext }}
{{- /* `helm upgrade --reuse-values` from version 0.2.0 does not have the defaults of values.yaml. */}}
{{- $_ := set $pod "securityContext" (dict "runAsNonRoot" true "runAsUser" 1000 "fsGroup" 1000 "fsGroupChangePolicy" "OnRootMismatch"
  "seccompProfile" (dict "type" "RuntimeDefault")) }}
{{- else if eq (toString $pod.securityContext.runAsUser) "0" }}
{{- $_ := set $pod.securityContext "runAsNonRoot" false }}
{{- end }}
{{- toYaml $pod }}
{{- end }}
