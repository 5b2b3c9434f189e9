{{/* What the pods of the nodes and of the Jobs have in common. */}}
{{- define "fairlead.podSettings" -}}
automountServiceAccountToken: false
# A Service named fairlead would set FAIRLEAD_PORT and other variables that look like settings.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  seccompProfile: {type: RuntimeDefault}
  # Otherwise the kubelet gives the group access to all files of the volume, at each start.
  fsGroupChangePolicy: OnRootMismatch
  {{- range $key, $value := .Values.podSecurityContext }}
  {{- if not (kindIs "invalid" $value) }}
  {{ $key }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- end -}}

{{/*
The pod of a Job. Takes (list ROOT COMPONENT); the template fairlead.COMPONENTSpec has its container and its volumes. The pod has the nodes'
affinity, because a new volume is created where its first pod runs.
*/}}
{{- define "fairlead.jobPod" -}}
{{- include "fairlead.extendedPod" (append . (include "fairlead.plainJobPod" .)) -}}
{{- end -}}

{{- define "fairlead.plainJobPod" -}}
{{- $root := first . -}}
spec:
  {{- include "fairlead.podSettings" $root | nindent 2 }}
  restartPolicy: Never
  {{- with $root.Values.nodeAffinity }}
  affinity: {nodeAffinity: {{ toJson . }}}
  {{- end }}
  {{- include (printf "fairlead.%sSpec" (last .)) $root | nindent 2 }}
{{- end -}}

{{/* Not empty if the chart renders the Job of a restore or a recovery, and no cluster. */}}
{{- define "fairlead.isOnlyJob" -}}
{{ or .Values.restore.file .Values.recover.pod }}
{{- end -}}

{{/* Not empty if the chart renders its NetworkPolicy. */}}
{{- define "fairlead.hasNetworkPolicy" -}}
{{ if or (eq .Values.networkPolicy "always") (and (eq .Values.networkPolicy "auto") (eq .Values.tls.source "none")) }}yes{{ end }}
{{- end -}}

{{- define "fairlead.containerSettings" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end -}}

{{/* For a container that holds no data. */}}
{{- define "fairlead.smallResources" -}}
resources:
  requests: {cpu: 50m, memory: 32Mi}
  limits: {memory: 128Mi}
{{- end -}}

{{/* For a container that reads a whole backup. It may need much memory for one large value. */}}
{{- define "fairlead.backupResources" -}}
resources:
  requests: {cpu: 100m, memory: 64Mi}
  limits: {memory: {{ toJson .Values.resources.limits.memory }}}
{{- end -}}

{{/* Not empty if the Redis port speaks TLS. */}}
{{- define "fairlead.clientsUseTls" -}}
{{ if and (ne .Values.tls.source "none") (has .Values.tls.clients (list "required" "optional")) }}yes{{ end }}
{{- end -}}

{{/* With these variables, `fairlead` logs in without options: in a Job, and with `kubectl exec`. */}}
{{- define "fairlead.loginEnvironment" -}}
- {name: FAIRLEAD_PASSWORD_FILE, value: /etc/fairlead/login/password}
{{- if include "fairlead.clientsUseTls" . }}
- {name: FAIRLEAD_TLS_CA, value: /etc/fairlead/login/ca.crt}
{{- end }}
{{- end -}}

{{/* The password and the CA's certificate. The files belong to root, so the process reads them through fsGroup. */}}
{{- define "fairlead.loginVolume" -}}
- name: login
  projected:
    defaultMode: 288 # 0440
    sources:
      - secret:
          name: {{ include "fairlead.passwordSecret" . | quote }}
          items: [{key: {{ include "fairlead.passwordKey" . | quote }}, path: password}]
      {{- if ne .Values.tls.source "none" }}
      - secret:
          name: {{ include "fairlead.caSecret" . | quote }}
          items: [{key: {{ include "fairlead.caKey" . }}, path: ca.crt}]
      {{- end }}
{{- end -}}

{{/* The spec of a PersistentVolumeClaim. Takes values with size and storageClass. */}}
{{- define "fairlead.claim" -}}
accessModes: [ReadWriteOnce]
resources: {requests: {storage: {{ toJson .size }}}}
{{- with .storageClass }}
storageClassName: {{ quote . }}
{{- end }}
{{- end -}}
