{{/*
The name of the StatefulSet, and the beginning of all other names. It is a valid name for a Service, and has at most 44 characters, because
the name of a CronJob may have 52. A name that had to be changed ends with a hash, so that two releases never get the same one.
*/}}
{{- define "fairlead.name" -}}
{{- $wanted := .Values.fullnameOverride | default (contains "fairlead" .Release.Name | ternary .Release.Name (printf "%s-fairlead" .Release.Name)) -}}
{{- if regexMatch "^[a-z][-a-z0-9]{0,43}$" $wanted -}}
{{- $wanted -}}
{{- else -}}
{{- $valid := regexReplaceAll "^([0-9])" (replace "." "-" $wanted) "f${1}" -}}
{{- printf "%s-%s" (trunc 37 $valid | trimSuffix "-") (sha256sum $wanted | trunc 6) -}}
{{- end -}}
{{- end -}}

{{/* The domain in which each pod has a name. */}}
{{- define "fairlead.domain" -}}
{{ include "fairlead.name" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* The names of the pods, which are the names of the members, separated by spaces. */}}
{{- define "fairlead.pods" -}}
{{- range $k := until (int .Values.replicas) }}{{ if $k }} {{ end }}{{ include "fairlead.name" $ }}-{{ $k }}{{ end -}}
{{- end -}}

{{/* The Redis ports of all pods, for --node. */}}
{{- define "fairlead.nodes" -}}
{{- range $k, $pod := splitList " " (include "fairlead.pods" .) }}{{ if $k }},{{ end }}{{ $pod }}.{{ include "fairlead.domain" $ }}:7600{{ end -}}
{{- end -}}

{{/* The host names and addresses in a pod's certificate, separated by commas. Takes (list ROOT POD). */}}
{{- define "fairlead.hosts" -}}
{{- $root := first . -}}
{{- $name := include "fairlead.name" $root -}}
{{- $service := printf "%s.%s" $name $root.Release.Namespace -}}
{{- $hosts := list (printf "%s.%s" (last .) (include "fairlead.domain" $root)) $name $service (printf "%s.svc" $service) -}}
{{- concat $hosts (list (printf "%s.svc.%s" $service $root.Values.clusterDomain)) $root.Values.tls.extraHosts | join "," -}}
{{- end -}}

{{/* Not empty if the text is an IPv4 or IPv6 address. */}}
{{- define "fairlead.isAddress" -}}
{{- $byte := "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])" -}}
{{- $four := printf "(%s[.]){3}%s$" $byte $byte -}}
{{- $groups := "([0-9a-fA-F]{1,4}(:[0-9a-fA-F]{1,4})*)" -}}
{{- /* The last two groups of an IPv6 address may be written as an IPv4 address, and :: stands for one or more groups. */ -}}
{{- $six := regexReplaceAll (print ":" $four) . ":0:0" -}}
{{- $count := splitList ":" $six | compact | len -}}
{{- $isFull := and (eq $count 8) (regexMatch (printf "^%s$" $groups) $six) -}}
{{- $isShort := and (lt $count 8) (regexMatch (printf "^%s?::%s?$" $groups $groups) $six) -}}
{{ if or (regexMatch (print "^" $four) .) $isFull $isShort }}yes{{ end }}
{{- end -}}

{{/* It is derived, not random, so that every rendering has the same one, also without access to the Kubernetes API. */}}
{{- define "fairlead.clusterId" -}}
{{ .Values.tls.clusterId | default (printf "%s/%s" .Release.Namespace (include "fairlead.name" .) | sha256sum | trunc 32) }}
{{- end -}}

{{- define "fairlead.passwordSecret" -}}
{{ .Values.password.existingSecret | default (printf "%s-password" (include "fairlead.name" .)) }}
{{- end -}}

{{- define "fairlead.passwordKey" -}}
{{ empty .Values.password.existingSecret | ternary "password" .Values.password.key }}
{{- end -}}

{{/* The Secret, and its key, with the CA that clients trust. */}}
{{- define "fairlead.caSecret" -}}
{{- if eq .Values.tls.source "cert-manager" -}}
{{ include "fairlead.name" . }}-0-tls
{{- else -}}
{{ .Values.tls.existingSecret | default (printf "%s-ca" (include "fairlead.name" .)) }}
{{- end -}}
{{- end -}}

{{- define "fairlead.caKey" -}}
{{ eq .Values.tls.source "ca" | ternary "tls.crt" "ca.crt" }}
{{- end -}}

{{- define "fairlead.backupClaim" -}}
{{ .Values.backup.existingClaim | default (printf "%s-backups" (include "fairlead.name" .)) }}
{{- end -}}

{{/* Labels that never change. Takes (list ROOT COMPONENT). Only the component `node` is selected, so the pods of Jobs get no clients. */}}
{{- define "fairlead.selector" -}}
app.kubernetes.io/name: fairlead
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end -}}

{{/* The namespace and the labels of an object. Takes (list ROOT COMPONENT). */}}
{{- define "fairlead.metadata" -}}
{{- $root := first . -}}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  {{- include "fairlead.selector" . | nindent 2 }}
  app.kubernetes.io/managed-by: {{ $root.Release.Service }}
  helm.sh/chart: {{ printf "%s-%s" $root.Chart.Name $root.Chart.Version | replace "+" "_" }}
{{- end -}}
