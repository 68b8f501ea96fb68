{{/* The template of the pods, for both engines. */}}
{{- define "oxbow.pod" -}}
{{- include "oxbow.checks" . -}}
{{- $isEmbedded := eq .Values.engine "embedded" -}}
{{- $files := deepCopy .Values.secretFiles -}}
{{- with .Values.postgres.ca }}{{ $_ := set $files "database-ca" . }}{{ end -}}
metadata:
  {{- /* The chart's own labels win, because its selectors need them. */}}
  labels: {{- merge (include "oxbow.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 4 }}
  annotations: {{ toJson .Values.podAnnotations }}
spec:
  {{- with include "oxbow.account" . }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  automountServiceAccountToken: false
  # The variables for a service named oxbow would begin with OXBOW_, like those of the flags.
  enableServiceLinks: false
  terminationGracePeriodSeconds: 30
  securityContext: {{ toJson .Values.podSecurityContext }}
  nodeSelector: {{ toJson .Values.nodeSelector }}
  tolerations: {{ toJson .Values.tolerations }}
  {{- with .Values.image.pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ quote . }}
    {{- end }}
  {{- end }}
  {{- if .Values.affinity }}
  affinity: {{ toJson .Values.affinity }}
  {{- else }}
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: {{- include "oxbow.selector" . | nindent 16 }}
  {{- end }}
  containers:
    - name: oxbow
      {{- $repository := required "Set image.repository to where you have pushed the image." .Values.image.repository }}
      {{- $tag := include "oxbow.text" (.Values.image.tag | default .Chart.AppVersion) }}
      image: {{ printf "%s:%s" $repository $tag | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      securityContext: {{ toJson .Values.securityContext }}
      resources: {{ toJson .Values.resources }}
      ports:
        - { name: http, containerPort: 8787 }
        - { name: peer, containerPort: 8701 }
      env:
        {{- include (printf "oxbow.env.%s" .Values.engine) . | nindent 8 }}
        {{- range $flag, $value := .Values.flags }}
        - name: {{ include "oxbow.variable" $flag }}
          {{- /* Kubernetes expands $(NAME), and turns $$ into $. */}}
          value: {{ include "oxbow.text" $value | replace "$" "$$" | quote }}
        {{- end }}
        {{- range $flag, $_ := .Values.secretFiles }}
        - name: {{ include "oxbow.variable" $flag }}
          value: /etc/oxbow/{{ $flag }}
        {{- end }}
        {{- range .Values.env }}
        - {{ toJson . }}
        {{- end }}
      startupProbe:
        httpGet: { path: /livez, port: http }
        periodSeconds: 2
        failureThreshold: 300
      livenessProbe:
        httpGet: { path: /livez, port: http }
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        httpGet: { path: /readyz, port: http }
        periodSeconds: 2
        timeoutSeconds: 2
      volumeMounts:
        - { name: secrets, mountPath: /etc/oxbow, readOnly: true }
        {{- if .Values.appConfigMap }}
        - { name: app, mountPath: /app, readOnly: true }
        {{- end }}
        {{- if $isEmbedded }}
        - { name: data, mountPath: /data }
        {{- else }}
        - { name: tmp, mountPath: /tmp }
        {{- end }}
  volumes:
    {{- if not $isEmbedded }}
    # For the note about an update that has ended the process. It outlives the container.
    - { name: tmp, emptyDir: { sizeLimit: 16Mi } }
    {{- end }}
    - name: secrets
      {{- if $files }}
      projected:
        # 0440, in a form that YAML 1.1 and 1.2 read alike.
        defaultMode: 288
        sources:
          {{- range $path, $secret := $files }}
          - secret:
              name: {{ quote $secret.name }}
              items: [{ key: {{ quote $secret.key }}, path: {{ quote $path }} }]
          - secret:
              name: {{ quote $secret.name }}
              optional: true
              items: [{ key: {{ printf "%s.alt" $secret.key | quote }}, path: {{ printf "%s.alt" $path | quote }} }]
          {{- end }}
      {{- else }}
      emptyDir: {}
      {{- end }}
    {{- with .Values.appConfigMap }}
    - name: app
      configMap: { name: {{ quote . }} }
    {{- end }}
{{- end }}

{{- define "oxbow.env.embedded" -}}
{{- $name := include "oxbow.name" . -}}
{{- $nodes := list -}}
{{- range until (int .Values.replicas) -}}
  {{- $nodes = append $nodes (printf "%s-%d=%s-%d.%s-peers.%s.svc:8701" $name . $name . $name $.Release.Namespace) -}}
{{- end -}}
# A subfolder, because the root of a volume belongs to root.
- { name: OXBOW_DATA, value: /data/oxbow }
- name: OXBOW_NODE
  valueFrom: { fieldRef: { fieldPath: metadata.name } }
- { name: OXBOW_CLUSTER, value: {{ join "," $nodes | quote }} }
# With partitions every node serves every client, so one Service can stand before all of them.
- { name: OXBOW_PARTITIONS, value: "true" }
{{- end }}

{{- define "oxbow.env.postgres" -}}
- name: OXBOW_ENGINE
  {{- with .Values.postgres.urlFrom }}
  valueFrom: { secretKeyRef: {{ toJson . }} }
  {{- else }}
  value: {{ .Values.postgres.url | replace "$" "$$" | quote }}
  {{- end }}
- { name: OXBOW_PEER, value: ":8701" }
{{- end }}
