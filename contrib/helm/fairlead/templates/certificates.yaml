{{- if and .Values.tls.issuerRef (not (include "fairlead.isOnlyJob" .)) }}
{{- range $pod := splitList " " (include "fairlead.pods" .) }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $pod }}
  {{- include "fairlead.metadata" (list $ "node") | nindent 2 }}
spec:
  secretName: {{ $pod }}-tls
  issuerRef: {{ toJson $.Values.tls.issuerRef }}
  commonName: {{ $pod }}
  uris: ["fairlead://{{ include "fairlead.clusterId" $ }}/member/{{ $pod }}"]
  {{- $names := list }}
  {{- $addresses := list }}
  {{- range include "fairlead.hosts" (list $ $pod) | splitList "," }}
  {{- if include "fairlead.isAddress" . }}
  {{- $addresses = append $addresses . }}
  {{- else }}
  {{- $names = append $names . }}
  {{- end }}
  {{- end }}
  dnsNames: {{ toJson $names }}
  {{- with $addresses }}
  ipAddresses: {{ toJson . }}
  {{- end }}
  usages: [digital signature, key encipherment, server auth, client auth]
{{- end }}
{{- end }}
