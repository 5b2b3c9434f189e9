{{/*
A pod with the user's additions. Takes (list ROOT COMPONENT POD), where POD is the chart's part as YAML. The nodes get the additions at the top
of the values, and the Jobs those under `jobs`: a node's variables would change what a Job's command does, and its volumes may not be shared.
*/}}
{{- define "fairlead.extendedPod" -}}
{{- $values := (first .).Values -}}
{{- $isNode := eq (index . 1) "node" -}}
{{- $extras := ternary $values ($values.jobs | default dict) $isNode -}}
{{- $prefix := ternary "" "jobs." $isNode -}}
{{- $pod := fromYaml (last .) -}}
{{- $main := first $pod.spec.containers -}}

{{- $metadata := $pod.metadata | default dict -}}
{{- $own := dict "labels" (include "fairlead.selector" (initial .) | fromYaml) -}}
{{- range $source := list $values $extras -}}
{{- range $field, $name := dict "labels" "podLabels" "annotations" "podAnnotations" -}}
{{- with get $source $name -}}
{{- $_ := set $metadata $field (mergeOverwrite (get $metadata $field | default dict) (deepCopy .)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $_ := set $pod "metadata" (mergeOverwrite $metadata $own) -}}

{{- /* A sidecar is an init container that is restarted. Kubernetes stops it after the main container, so it keeps no Job from ending. */ -}}
{{- $restricted := dict "allowPrivilegeEscalation" false "capabilities" (dict "drop" (list "ALL")) -}}
{{- $containers := list -}}
{{- range $name := list "extraInitContainers" "sidecars" -}}
{{- range get $extras $name | default list -}}
{{- $container := deepCopy . -}}
{{- $_ := set $container "securityContext" (.securityContext | default $restricted) -}}
{{- if eq $name "sidecars" -}}
{{- $_ := set $container "restartPolicy" "Always" -}}
{{- end -}}
{{- $containers = append $containers $container -}}
{{- end -}}
{{- end -}}

{{- range list (list $main "env" $extras.extraEnv) (list $main "envFrom" $extras.extraEnvFrom) (list $main "volumeMounts" $extras.extraVolumeMounts) (list $pod.spec "volumes" $extras.extraVolumes) (list $pod.spec "initContainers" $containers) -}}
{{- if last . -}}
{{- $_ := set (first .) (index . 1) (concat (get (first .) (index . 1) | default list) (last .)) -}}
{{- end -}}
{{- end -}}
{{- include "fairlead.checkExtendedPod" (list $prefix $pod.spec (ternary (list (dict "name" "data")) list $isNode)) -}}
{{- toYaml $pod -}}
{{- end -}}

{{/*
Takes (list PREFIX SPEC CLAIMED), where CLAIMED are the volumes that the StatefulSet adds. Kubernetes finds some of these mistakes only when it
creates a pod, after a rolling update has deleted the old one.
*/}}
{{- define "fairlead.checkExtendedPod" -}}
{{- $prefix := first . -}}
{{- $spec := index . 1 -}}
{{- $main := first $spec.containers -}}
{{- $volumes := concat $spec.volumes (last .) -}}
{{- $containers := concat $spec.containers ($spec.initContainers | default list) -}}
{{- range list (list "extraEnv" "name" $main.env) (list "extraVolumeMounts" "mountPath" $main.volumeMounts) (list "extraVolumes" "name" $volumes) (list (printf "extraInitContainers and %ssidecars" $prefix) "name" $containers) -}}
{{- $where := first . -}}
{{- $field := index . 1 -}}
{{- $seen := list -}}
{{- range last . -}}
{{- if has (get . $field) $seen -}}
{{- fail (printf "%s%s: the pod already has the %s %s. Choose another." $prefix $where $field (get . $field)) -}}
{{- end -}}
{{- $seen = append $seen (get . $field) -}}
{{- end -}}
{{- end -}}
{{- $names := list -}}
{{- range $volumes -}}
{{- $names = append $names .name -}}
{{- end -}}
{{- range $container := $containers -}}
{{- range .volumeMounts -}}
{{- if not (has .name $names) -}}
{{- fail (printf "The container %s mounts the volume %s, which its pod lacks. Add it to %sextraVolumes." $container.name .name $prefix) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
