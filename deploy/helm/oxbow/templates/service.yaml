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
  {{- if ne .Values.service.type "ClusterIP" }}
  {{- /* For links over HTTP. Behind an ingress, all clients would have one address, and so one pod. */}}
  sessionAffinity: ClientIP
  {{- end }}
  selector: {{- include "oxbow.selector" . | nindent 4 }}
  ports:
    - { name: http, port: {{ .Values.service.port }}, targetPort: http }
