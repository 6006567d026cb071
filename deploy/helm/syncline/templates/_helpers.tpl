{{/* The name of the release's objects. Kubernetes cannot label the pods of a StatefulSet whose name has more than 52 characters. */}}
{{- define "syncline.name" -}}
{{- ternary .Release.Name (print .Release.Name "-syncline") (contains "syncline" .Release.Name) | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{- define "syncline.selector" -}}
app.kubernetes.io/name: syncline
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "syncline.labels" -}}
{{ include "syncline.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/* The key of a file in the ConfigMap, from its path. Keys cannot have slashes. */}}
{{- define "syncline.fileKey" -}}
{{ sha256sum . | trunc 8 }}-{{ regexReplaceAll "[^A-Za-z0-9._-]" (base .) "_" }}
{{- end -}}

{{/* The settings that the chart decides, as YAML by dotted key. */}}
{{- define "syncline.settings" -}}
{{- $name := include "syncline.name" . -}}
{{- $tokens := list -}}
{{- range $index, $token := .Values.tokens -}}
  {{- $tokens = append $tokens (set (omit . "secret") "token" (printf "file:/run/secrets/syncline/token-%d" $index)) -}}
{{- end -}}
node.name: $(POD_NAME)
{{- /* The volume's root belongs to root, so the node could not make it private. */}}
node.data_dir: /var/lib/syncline/data
{{- if .Values.integration.files }}
node.config_dir: /run/integration
{{- end }}
http.listen: 0.0.0.0:7171
http.tls.cert: /run/tls/tls.crt
http.tls.key: /run/tls/tls.key
auth.tokens: {{ toRawJson $tokens | replace "$" "$$" | quote }}
journal.store: {{ .Values.store }}
{{- if eq .Values.store "redis" }}
{{- $seeds := list }}
{{- range until (int (min 3 .Values.replicas)) }}
  {{- $seeds = append $seeds (printf "%s-%d.%s-nodes:7946" $name . $name) }}
{{- end }}
journal.redis.urls: {{ toRawJson .Values.redis.urls | quote }}
{{- if .Values.redis.password }}
journal.redis.password: file:/run/secrets/syncline/redis-password
{{- end }}
{{- if .Values.redis.ca }}
journal.redis.ca: /run/secrets/syncline/redis-ca
{{- end }}
cluster.name: {{ quote .Values.cluster.name }}
cluster.listen: 0.0.0.0:7946
cluster.advertise: $(POD_IP):7946
cluster.seeds: {{ toRawJson $seeds | quote }}
cluster.keys: file:/run/secrets/syncline/gossip
cluster.tls.ca: /run/tls/ca.crt
cluster.tls.cert: /run/tls/tls.crt
cluster.tls.key: /run/tls/tls.key
{{- end }}
{{- end -}}

{{/* Turns the nested `values` into YAML by dotted key, after `prefix`. Kubernetes reads `$$` in a variable as `$`. */}}
{{- define "syncline.flatten" -}}
{{- range $key, $value := .values }}
{{- if kindIs "map" $value }}
{{- include "syncline.flatten" (dict "prefix" (print $.prefix $key ".") "values" $value) }}
{{- else if not (kindIs "invalid" $value) }}
{{ $.prefix }}{{ $key }}: {{ ternary $value (toRawJson $value) (kindIs "string" $value) | replace "$" "$$" | quote }}
{{- end }}
{{- end }}
{{- end -}}

{{/* All settings, as environment variables. */}}
{{- define "syncline.environment" -}}
{{- $fixed := include "syncline.settings" . | fromYaml -}}
{{- $chosen := include "syncline.flatten" (dict "prefix" "" "values" .Values.settings) | fromYaml -}}
{{- /* A node that stops must answer until the Service and the Ingress have noticed. */ -}}
{{- range $key, $value := merge $fixed $chosen (dict "cluster.linger" "10s") }}
- {name: SYNCLINE_{{ replace "." "__" $key | upper }}, value: {{ quote $value }}}
{{- end }}
{{- end -}}
