{{- /* server.properties, without what scripts/start.sh adds.  Kubernetes replaces $(NAME) in it, and reads $$ as $. */}}
{{- define "muir.settings" -}}
{{- $values := .root.Values }}
{{- $protocol := include "muir.protocol" .root }}
{{- $replicas := min 3 $values.nodes }}
{{- $inSync := min 2 $values.nodes -}}
muir.properties.encoding=UTF-8
log.dirs=/var/lib/kafka/data/logs
muir.undelete.retention.ms=86400000
controller.quorum.voters={{ include "muir.voters" .root }}
controller.listener.names=CONTROLLER
inter.broker.listener.name=CLIENT
listener.security.protocol.map=CLIENT:{{ $protocol }},CONTROLLER:{{ $protocol }},EXTERNAL:{{ $protocol }}
{{- $settings := dict
  "default.replication.factor" $replicas "min.insync.replicas" $inSync "offsets.topic.replication.factor" $replicas
  "transaction.state.log.replication.factor" $replicas "transaction.state.log.min.isr" $inSync
  "share.coordinator.state.topic.replication.factor" $replicas "share.coordinator.state.topic.min.isr" $inSync }}
{{- if $values.tls.secret }}
ssl.keystore.type=PEM
ssl.keystore.location=/run/muir/key-store.pem
ssl.truststore.type=PEM
ssl.truststore.location=/etc/muir/tls/ca.crt
{{- end }}
{{- if $values.users.secret }}
sasl.mechanism.inter.broker.protocol=PLAIN
sasl.mechanism.controller.protocol=PLAIN
super.users=User:{{ join ";User:" $values.users.admins }}
{{- $_ := set $settings "sasl.enabled.mechanisms" "PLAIN" }}
{{- $_ := set $settings "authorizer.class.name" "org.apache.kafka.metadata.authorizer.StandardAuthorizer" }}
{{- end }}
{{- if and .isBroker $values.racks.nodeLabel }}
config.providers.node.class=muir.KubernetesNodeConfigProvider
broker.rack=${node:$(NODE_NAME):{{ $values.racks.nodeLabel }}}
{{- $_ := set $settings "replica.selector.class" "org.apache.kafka.common.replica.RackAwareReplicaSelector" }}
{{- end }}
muir.admin.listener={{ lower .adminScheme }}://0.0.0.0:8080
{{- if .hasConsole }}
{{- if not $values.tls.secret }}
muir.admin.allow.insecure.console=true
{{- end }}
{{- if $values.users.secret }}
muir.admin.console.login.config=/run/muir/console.properties
{{- end }}
{{- else }}
muir.admin.allow.insecure.metrics=true
{{- end }}
{{- if $values.metrics.enabled }}
muir.metrics.listener=http://:9404
{{- end }}
{{- range $key, $value := $values.settings }}
{{- $_ := set $settings $key $value }}
{{- end }}
{{- if and .isBroker $values.racks.nodeLabel }}
{{- $_ := set $settings "config.providers" (list "node" (get $settings "config.providers") | compact | join ",") }}
{{- end }}
{{- range $key, $value := $settings }}
{{- /* toJson prints a large number without an exponent. */}}
{{ $key }}={{ if kindIs "string" $value }}{{ $value | replace "\\" "\\\\" | replace "\n" "\\n" | replace "$" "$$" }}{{ else }}{{ toJson $value }}{{ end }}
{{- end }}
{{- end }}

{{- /* The settings of a client in the pod, without a password. */}}
{{- define "muir.clientSettings" -}}
muir.properties.encoding=UTF-8
bootstrap.servers=$(BOOTSTRAP_SERVER)
security.protocol={{ include "muir.protocol" . }}
{{- if .Values.users.secret }}
sasl.mechanism=PLAIN
{{- end }}
{{- if .Values.tls.secret }}
ssl.truststore.type=PEM
ssl.truststore.location=/etc/muir/tls/ca.crt
{{- end }}
{{- end }}
