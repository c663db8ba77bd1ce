apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: thaw}
spec:
  namespaceSelector: {any: true}
  selector: {matchLabels: {app.kubernetes.io/part-of: thaw}}
  # A model server exposes its metrics on its only port, `http`.
  podMetricsEndpoints: [{port: metrics, interval: 10s}, {port: http, interval: 10s}]
