{{- if eq .Values.engine "embedded" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "oxbow.name" . }}
  labels: {{- include "oxbow.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "oxbow.name" . }}-peers
  # No node is ready before the others run, so they must not wait for each other.
  podManagementPolicy: Parallel
  # A node is ready when it knows a leader. Let it catch up before an update stops the next one.
  minReadySeconds: 30
  selector:
    matchLabels: {{- include "oxbow.selector" . | nindent 6 }}
  template: {{- include "oxbow.pod" . | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ quote .Values.storage.size }} }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "oxbow.name" . }}-peers
  labels: {{- include "oxbow.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # The nodes must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {{- include "oxbow.selector" . | nindent 4 }}
  ports:
    - { name: peer, port: 8701, targetPort: peer }
{{- end }}
