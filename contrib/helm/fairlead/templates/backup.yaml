{{- if and .Values.backup.enabled (not (include "fairlead.isOnlyJob" .)) }}
{{- if not .Values.backup.existingClaim }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "fairlead.backupClaim" . }}
  {{- include "fairlead.metadata" (list . "backup") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  {{- include "fairlead.claim" .Values.backup | nindent 2 }}
{{- end }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "fairlead.name" . }}-backup
  {{- include "fairlead.metadata" (list . "backup") | nindent 2 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A Job that hangs would prevent all later ones.
      activeDeadlineSeconds: 21600
      # Exit code 5: a doubtful backup was saved, and no old one was removed. Another attempt would only fill the volume.
      podFailurePolicy:
        rules:
          - {action: FailJob, onExitCodes: {containerName: backup, operator: In, values: [5]}}
      template:
        {{- include "fairlead.jobPod" (list . "backup") | nindent 8 }}
{{- end }}

{{- define "fairlead.backupSpec" -}}
containers:
  - name: backup
    {{- include "fairlead.containerSettings" . | nindent 4 }}
    {{- include "fairlead.backupResources" . | nindent 4 }}
    args:
      - backup
      - save
      - --into=/backups
      - --keep={{ int .Values.backup.keep }}
      - --compress
      - --max-age={{ .Values.backup.maxAge }}
      {{- with .Values.backup.removeCluster }}
      - --remove-cluster={{ . }}
      {{- end }}
      - --node={{ include "fairlead.nodes" . }}
    env:
      - {name: TMPDIR, value: /backups}
      {{- include "fairlead.loginEnvironment" . | nindent 6 }}
    volumeMounts:
      - {name: backups, mountPath: /backups}
      - {name: login, mountPath: /etc/fairlead/login, readOnly: true}
volumes:
  - name: backups
    persistentVolumeClaim: {claimName: {{ include "fairlead.backupClaim" . | quote }}}
  {{- include "fairlead.loginVolume" . | nindent 2 }}
{{- end }}
