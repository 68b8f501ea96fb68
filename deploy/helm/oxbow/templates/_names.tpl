{{- define "oxbow.name" -}}
{{ contains "oxbow" .Release.Name | ternary .Release.Name (printf "%s-oxbow" .Release.Name) }}
{{- end }}

{{- define "oxbow.account" -}}
{{ .Values.serviceAccount.name | default (.Values.serviceAccount.create | ternary (include "oxbow.name" .) "") }}
{{- end }}

{{- define "oxbow.selector" -}}
app.kubernetes.io/name: oxbow
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "oxbow.labels" -}}
{{ include "oxbow.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "oxbow.variable" -}}
OXBOW_{{ . | upper | replace "-" "_" }}
{{- end }}

{{/* Helm reads numbers as floats, and would print a million as 1e+06. */}}
{{- define "oxbow.text" -}}
{{- if kindIs "slice" . }}{{ join " " . }}
{{- else if kindIs "float64" . }}{{ int64 . }}
{{- else }}{{ . }}
{{- end }}
{{- end }}
