{{- if .Values.ingress.enabled }}
{{- $host := required "Set ingress.host." .Values.ingress.host }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "oxbow.name" . }}
  labels: {{- include "oxbow.labels" . | nindent 4 }}
  {{- /* Links over HTTP need sticky routing by `poll`. The other variables spread sockets, calls and files. */}}
  {{- $sticky := dict "nginx.ingress.kubernetes.io/upstream-hash-by" "$arg_poll$http_sec_websocket_key$http_authorization$uri" }}
  annotations: {{ toJson (mergeOverwrite $sticky .Values.ingress.annotations) }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with .Values.ingress.tlsSecretName }}
  tls:
    - { hosts: [{{ quote $host }}], secretName: {{ quote . }} }
  {{- end }}
  rules:
    - host: {{ quote $host }}
      http:
        paths:
          - path: /sync
            pathType: Prefix
            backend:
              service:
                name: {{ include "oxbow.name" . }}
                port: { name: http }
          {{- if hasKey .Values.flags "calls-issuer" }}
          {{- /* Some controllers refuse a dot in a path of another type. */}}
          - path: /.well-known/oauth-protected-resource/sync/mcp
            pathType: ImplementationSpecific
            backend:
              service:
                name: {{ include "oxbow.name" . }}
                port: { name: http }
          {{- end }}
{{- end }}
