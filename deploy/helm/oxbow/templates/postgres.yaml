{{- if eq .Values.engine "postgres" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "oxbow.name" . }}
  labels: {{- include "oxbow.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  selector:
    matchLabels: {{- include "oxbow.selector" . | nindent 6 }}
  template: {{- include "oxbow.pod" . | nindent 4 }}
{{- end }}
