{{- /* A Job that makes one pod's volume a new cluster. It belongs to no release, so no upgrade or rollback repeats it. */}}
{{- if .Values.recover.pod }}
{{- include "fairlead.checkRecovery" . }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "fairlead.name" . }}-recover
  {{- include "fairlead.metadata" (list . "recover") | nindent 2 }}
spec:
  backoffLimit: 0
  template:
    {{- include "fairlead.jobPod" (list . "recover") | nindent 4 }}
{{- end }}

{{- define "fairlead.recoverSpec" -}}
containers:
  - name: recover
    {{- include "fairlead.containerSettings" . | nindent 4 }}
    {{- include "fairlead.backupResources" . | nindent 4 }}
    args: [recover, --dir=/data/node, {{ ternary "--dry-run" "--yes" .Values.recover.dryRun }}]
    env:
      - {name: TMPDIR, value: /data}
    volumeMounts:
      - {name: data, mountPath: /data}
volumes:
  - name: data
    persistentVolumeClaim: {claimName: data-{{ .Values.recover.pod }}}
{{- end }}
