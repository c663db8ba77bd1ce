# Dashboards and alerts as ConfigMaps. Grafana's sidecar finds the dashboards by their label.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
configMapGenerator:
  - name: thaw-dashboards
    options: {labels: {grafana_dashboard: '1'}}
    # The sidecar writes the files of all ConfigMaps into one folder.
    files: [thaw-job.json=job.json, thaw-fleet.json=fleet.json, thaw-internals.json=internals.json, thaw-sweep.json=sweep.json]
  - name: thaw-alerts
    files: [alerts.yaml]
