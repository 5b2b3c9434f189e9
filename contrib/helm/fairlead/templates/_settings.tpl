{{/* The bytes in a quantity. The API server respells quantities: 10.1Gi becomes 10844792422400m, and 1.0005G becomes 1000500k. */}}
{{- define "fairlead.bytes" -}}
{{- if kindIs "string" . -}}
{{- $units := dict "m" 1e-3 "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 0x400 "Mi" 0x100000 "Gi" 0x40000000 "Ti" 0x10000000000 "Pi" 0x4000000000000 -}}
{{- mulf (regexFind "^[0-9.]+" .) (get $units (regexFind "[A-Za-z]*$" .)) | int64 -}}
{{- else -}}
{{- int64 . -}}
{{- end -}}
{{- end -}}

{{/*
The text of a value in `config`. Takes (list KEY VALUE). YAML reads on, off, yes, no, y and n as booleans, and the spelling is lost. Redis'
settings take yes and no, and some of Fairlead's take on or off. Any other setting would get a word that the user did not write.
*/}}
{{- define "fairlead.settingText" -}}
{{- $key := first . -}}
{{- $value := last . -}}
{{- if kindIs "bool" $value -}}
{{- $takesOn := list "busy-poll" "follower-commit" -}}
{{- $takesOff := concat $takesOn (list "web-admin" "tls-peers" "tls-auth-clients-user") -}}
{{- if hasPrefix "redis." $key -}}
{{- ternary "yes" "no" $value -}}
{{- else if has $key (ternary $takesOn $takesOff $value) -}}
{{- ternary "on" "off" $value -}}
{{- else -}}
{{- fail (printf "config.%s is the boolean %t, which this setting does not take. YAML reads on, off, yes, no, y and n as booleans: put the value in quotes. `fairlead config %s` lists the allowed values." $key $value $key) -}}
{{- end -}}
{{- else if kindIs "float64" $value -}}
{{- if or (ge $value 9007199254740992.0) (le $value -9007199254740992.0) -}}
{{- fail (printf "config.%s is a number with more digits than Helm keeps. Put it in quotes." $key) -}}
{{- end -}}
{{- int64 $value -}}
{{- else -}}
{{- $value -}}
{{- end -}}
{{- end -}}

{{/* The nodes' configuration file. */}}
{{- define "fairlead.configuration" -}}
{{- $settings := dict "maxmemory" (div (mul (include "fairlead.bytes" .Values.resources.limits.memory) .Values.maxmemoryPercent) 100) -}}
{{- $_ := set $settings "log-max" (div (include "fairlead.bytes" .Values.persistence.size) 4 | min 17179869184) -}}
{{- range $key, $value := .Values.config -}}
{{- if not (kindIs "invalid" $value) -}}
{{- $_ := set $settings $key (include "fairlead.settingText" (list $key $value)) -}}
{{- end -}}
{{- end -}}
{{- range $key, $value := $settings }}
{{ $key }} = {{ $value }}
{{- end -}}
{{- end -}}
