apiVersion: v1
kind: Service
metadata:
  name: {{ include "oxbow.name" . }}
  labels:
    {{- include "oxbow.labels" . | nindent 4 }}
    app.kubernetes.io/component: clients
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "oxbow.selector" . | nindent 4 }}
  ports:
    - { name: http, port: {{ .Values.service.port }}, targetPort: http }
