{{- /* Makes no object.  It refuses values that contradict each other, or the cluster that exists. */}}
{{- $name := include "muir.name" . }}
{{- $nodes := int .Values.nodes }}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,39}$" $name) }}
{{- fail "The name of the release, or fullnameOverride, must begin with a letter, and have at most 40 letters, digits and hyphens: pods and Services are named after it." }}
{{- end }}
{{- if eq $nodes 2 }}
{{- fail "nodes must be 1, or 3 and more: two nodes cannot both keep a second copy of each record and lose a node." }}
{{- end }}
{{- with .Values.external }}
{{- if and .type (not .allowInsecure) (ne (include "muir.protocol" $) "SASL_SSL") }}
{{- fail "external.type needs tls.secret and users.secret. In a network that you trust, set external.allowInsecure=true." }}
{{- end }}
{{- if and (eq .type "LoadBalancer") (or (not .host) (and (gt $nodes 1) (not (contains "{id}" .host)))) }}
{{- fail "external.host must give each LoadBalancer a name of its own, as in kafka-{id}.example.com." }}
{{- end }}
{{- end }}
{{- if and (eq .Values.external.type "NodePort") (gt (add .Values.external.firstNodePort $nodes) 32768) }}
{{- fail "external.firstNodePort is too high: each broker takes a port, and 32767 is the last one." }}
{{- end }}
{{- if and (not .Values.users.secret) (ne (toJson .Values.users.admins) "[\"admin\"]") }}
{{- fail "users.admins needs users.secret. Without it, every client has full access." }}
{{- end }}
{{- range $key, $value := .Values.settings }}
{{- if and (kindIs "float64" $value) (or (gt $value 9e15) (lt $value -9e15)) }}
{{- fail (printf "Helm rounds a number as large as that of %s. Put it in quotes." $key) }}
{{- end }}
{{- end }}
{{- if and .Values.console.enabled .Values.tls.secret (not .Values.users.secret) }}
{{- fail "console.enabled with tls.secret needs users.secret: the console connects as the user who logs in." }}
{{- end }}
{{- with .Values.serviceAccount }}
{{- if and (not .create) (or (not .name) .annotations) }}
{{- fail "With serviceAccount.create=false, give the name of an existing account in serviceAccount.name, and annotate it yourself." }}
{{- end }}
{{- end }}
{{- range list "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component" }}
{{- if or (hasKey ($.Values.podLabels | default dict) .) (hasKey ($.Values.commonLabels | default dict) .) }}
{{- fail (printf "The chart finds its pods by the label %s. Remove it from podLabels and commonLabels." .) }}
{{- end }}
{{- end }}
{{- if hasKey ((.Values.pod).securityContext | default dict) "enabled" }}
{{- fail "pod.securityContext has the fields of Kubernetes, and no `enabled`. null removes a default field." }}
{{- end }}
{{- range .Values.extraVolumes }}
{{- if has .name (list "data" "run" "scripts" "tls" "users") }}
{{- fail (printf "The chart has its own volume named %s. Choose another name in extraVolumes." .name) }}
{{- end }}
{{- end }}
{{- range .Values.extraVolumeMounts }}
{{- if hasPrefix "/var/lib/kafka/data/" (print (clean .mountPath) "/") }}
{{- fail (printf "A volume at %s would hide the records of the node. Mount it elsewhere." .mountPath) }}
{{- end }}
{{- end }}

{{- $keys := keys (.Values.settings | default dict) }}
{{- range .Values.env }}
{{- $keys = append $keys (.name | trimPrefix "KAFKA_" | lower | replace "_" ".") }}
{{- end }}
{{- $reserved := list "node.id" "broker.id" "cluster.id" "process.roles" "log.dir" "log.dirs" "metadata.log.dir" "listeners"
  "advertised.listeners" "listener.security.protocol.map" "inter.broker.listener.name" "controller.listener.names"
  "controller.quorum.voters" "controller.quorum.bootstrap.servers" "muir.admin.listener" "muir.properties.encoding" }}
{{- if and .Values.users.secret (has "super.users" $keys) }}
{{- fail "super.users would replace the user as which the nodes log in. List the super users in users.admins." }}
{{- end }}
{{- range $keys }}
{{- if has . $reserved }}
{{- fail (printf "The chart sets %s, and another value could lose the data or the quorum. Remove it from settings and env." .) }}
{{- end }}
{{- end }}

{{- /* The volumes outlive the release, so their annotations also protect a new installation. */}}
{{- $claims := list }}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
{{- if regexMatch (printf "^data-%s(-controller)?-[0-9]+$" $name) .metadata.name }}
{{- $claims = append $claims . }}
{{- end }}
{{- end }}
{{- $isNew := true }}
{{- range $claims }}
{{- $isNew = and $isNew (not (dig "metadata" "annotations" "muir/cluster-id" "" .)) }}
{{- end }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $labels := .metadata.labels | default dict }}
{{- $stored := .metadata.annotations | default dict }}
{{- if and (eq (get $labels "app.kubernetes.io/name") "muir") (eq (get $stored "meta.helm.sh/release-name") $.Release.Name)
  (eq (get $stored "muir/chart" | default "muir") $.Chart.Name) }}
{{- $isNew = false }}
{{- if ne (get $labels "app.kubernetes.io/instance") $name }}
{{- fail (printf "The cluster is named %s. Under another name it would start with empty volumes. Keep fullnameOverride." (get $labels "app.kubernetes.io/instance")) }}
{{- end }}
{{- end }}
{{- end }}
{{- range $claims }}
{{- if and $isNew (eq (dig "metadata" "labels" "app.kubernetes.io/name" "" .) "kafka") }}
{{- fail (printf "The claim %s belongs to a chart of Kafka, whose records this chart cannot take over. See docs/start/kubernetes.md#coming-from-bitnamis-chart." .metadata.name) }}
{{- end }}
{{- end }}
{{- range $claims }}
{{- $stored := .metadata.annotations | default dict }}
{{- with get $stored "muir/quorum" }}
{{- if ne . (include "muir.quorum" $) }}
{{- fail (printf "The volumes belong to a cluster with %s controllers, and these values make %s ones. Other controllers would lose the quorum and the metadata. Keep nodes and controllers.count, or install another release." . (include "muir.quorum" $)) }}
{{- end }}
{{- end }}
{{- with get $stored "muir/cluster-id" }}
{{- if ne . (include "muir.clusterId" $) }}
{{- fail (printf "The volumes belong to the cluster %s, whose id cannot change. Set clusterId to it." .) }}
{{- end }}
{{- end }}
{{- end }}
{{- range $claims }}
{{- $id := trimPrefix (printf "data-%s-" $name) .metadata.name }}
{{- if and (ge (atoi $id) $nodes) (ne (dig "status" "phase" "" .) "Pending") }}
{{- fail (printf "nodes=%d would remove broker %s with its replicas. First run `muir cluster remove-broker %s`, scale the StatefulSet down, and delete the claim %s." $nodes $id $id .metadata.name) }}
{{- end }}
{{- end }}

{{- range $set := include "muir.sets" . | fromYaml }}
{{- with lookup "apps/v1" "StatefulSet" $.Release.Namespace $set.name }}
{{- $stored := dig "metadata" "annotations" dict (first (.spec.volumeClaimTemplates | default (list dict))) }}
{{- with get $stored "muir/protocol" }}
{{- if ne . (include "muir.protocol" $) }}
{{- fail (printf "The nodes use %s, and could not reach one that restarts with %s. To change tls.secret or users.secret in this way, uninstall the release and install it again. The volumes are kept." . (include "muir.protocol" $)) }}
{{- end }}
{{- end }}
{{- with get $stored "muir/volume" }}
{{- if ne . (toJson $set.volume) }}
{{- fail (printf "Kubernetes cannot change the volumes of the StatefulSet %s from %s. To enlarge them, edit their claims, run `kubectl delete statefulset %s --cascade=orphan`, and upgrade again." $set.name . $set.name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
