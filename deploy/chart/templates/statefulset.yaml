{{- include "millrace.defaults" . -}}
apiVersion: apps/v1
kind: StatefulSet
{{ include "millrace.metadata" (list . "") }}
spec:
  serviceName: {{ include "millrace.name" . }}-brokers
  replicas: {{ .Values.replicas }}
  # A new cluster forms only when all seeds are running, so the pods must start in parallel.
  podManagementPolicy: Parallel
  updateStrategy:
    type: {{ .Values.updateStrategy.type }}
  minReadySeconds: {{ int .Values.minReadySeconds }}
  selector:
    matchLabels:
      {{- include "millrace.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "millrace.labels" (list . .Values.podLabels) | nindent 8 }}
      annotations:
        {{- $own := dict "kubectl.kubernetes.io/default-container" "broker" }}
        {{- /* In a ConfigMap, invalid definitions would also reach the pods that the rollout has not replaced. */}}
        {{- with include "millrace.definitions" . }}{{ $_ := set $own "millrace.io/definitions" . }}{{ end }}
        {{- include "millrace.strings" (mergeOverwrite $own .Values.podAnnotations) | nindent 8 }}
    spec:
      {{- include "millrace.podFields" . | nindent 6 }}
      {{- include "millrace.placement" . | nindent 6 }}
      {{- with include "millrace.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- if not $.Values.serviceAccountName }}
      # Unless the chart owns this deprecated field too, it keeps the name after the chart has deleted the account.
      serviceAccount: {{ quote . }}
      {{- end }}
      {{- end }}
      terminationGracePeriodSeconds: {{ add .Values.terminationGracePeriodSeconds .Values.guard.stopWaitSeconds }}
      {{- if or .Values.rackFromNode .Values.extraInitContainers }}
      initContainers:
        {{- if .Values.rackFromNode }}
        {{- include "millrace.rackContainer" . | nindent 8 }}
        {{- end }}
        {{- with .Values.extraInitContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- end }}
      containers:
        {{- include "millrace.brokerContainer" . | nindent 8 }}
        {{- with .Values.extraContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- range $name, $source := include "millrace.fileVolumes" . | fromYaml }}
        - name: {{ $name }}
          {{- toYaml $source | nindent 10 }}
        {{- end }}
        {{- if .Values.rackFromNode }}
        - name: rack-token
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  # Kubernetes rejects any change of this template.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          {{- include "millrace.selector" . | nindent 10 }}
      spec:
        accessModes: ["ReadWriteOnce"]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ include "millrace.text" .Values.storage.size }}
