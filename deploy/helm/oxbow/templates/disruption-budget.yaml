apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "oxbow.name" . }}
  labels: {{- include "oxbow.labels" . | nindent 4 }}
spec:
  # A partition has three copies however many nodes there are, so it can do without only one.
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "oxbow.selector" . | nindent 6 }}
