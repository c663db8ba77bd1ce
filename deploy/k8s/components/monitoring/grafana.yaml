# Grafana and Prometheus have no login. They share a pod and listen on its loopback interface, so that only port
# forwarding reaches them, whether or not the cluster enforces NetworkPolicies.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: prometheus}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 10Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: prometheus}
spec:
  selector: {app.kubernetes.io/name: grafana}
  ports: [{name: http, port: 9090}]
---
apiVersion: v1
kind: Service
metadata: {name: grafana}
spec:
  selector: {app.kubernetes.io/name: grafana}
  ports: [{name: http, port: 3000}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: grafana
  labels: {app.kubernetes.io/name: grafana}
spec:
  replicas: 1
  # Two Prometheus processes cannot write to the same volume.
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: grafana}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: grafana}
    spec:
      serviceAccountName: prometheus
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 65534
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: grafana
          image: grafana/grafana:12.4.11
          env:
            - {name: GF_SERVER_HTTP_ADDR, value: 127.0.0.1}
            - {name: GF_AUTH_ANONYMOUS_ENABLED, value: 'true'}
            - {name: GF_AUTH_BASIC_ENABLED, value: 'false'}
            - {name: GF_AUTH_DISABLE_LOGIN_FORM, value: 'true'}
            - {name: GF_ANALYTICS_REPORTING_ENABLED, value: 'false'}
            - {name: GF_ANALYTICS_CHECK_FOR_UPDATES, value: 'false'}
            - {name: GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES, value: 'false'}
            - {name: GF_PLUGINS_PREINSTALL_DISABLED, value: 'true'}
            - {name: GF_PLUGINS_PUBLIC_KEY_RETRIEVAL_DISABLED, value: 'true'}
            - {name: GF_NEWS_NEWS_FEED_ENABLED, value: 'false'}
            - {name: GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH, value: /etc/grafana/thaw/thaw-fleet.json}
          readinessProbe:
            exec: {command: [wget, -q, -O, /dev/null, 'http://127.0.0.1:3000/api/health']}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests: {cpu: 50m, memory: 128Mi}
          securityContext:
            runAsUser: 472
            runAsGroup: 472
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/grafana/provisioning/datasources/thaw.yaml, subPath: datasources.yaml}
            - {name: config, mountPath: /etc/grafana/provisioning/dashboards/thaw.yaml, subPath: dashboards.yaml}
            - {name: dashboards, mountPath: /etc/grafana/thaw}
            - {name: data, mountPath: /var/lib/grafana}
        - name: prometheus
          image: prom/prometheus:v3.16.0
          args:
            - --web.listen-address=127.0.0.1:9090
            - --config.file=/etc/prometheus/prometheus.yml
            - --storage.tsdb.path=/prometheus
            - --storage.tsdb.retention.size=8GB
            - --storage.tsdb.retention.time=90d
          readinessProbe:
            exec: {command: [wget, -q, -O, /dev/null, 'http://127.0.0.1:9090/-/ready']}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests: {cpu: 50m, memory: 256Mi}
          securityContext:
            runAsUser: 65534
            runAsGroup: 65534
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: scraping, mountPath: /etc/prometheus/prometheus.yml, subPath: prometheus.yml}
            - {name: alerts, mountPath: /etc/prometheus/alerts}
            - {name: metrics, mountPath: /prometheus}
            - {name: token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      volumes:
        - {name: config, configMap: {name: grafana}}
        - {name: dashboards, configMap: {name: thaw-dashboards}}
        - {name: data, emptyDir: {sizeLimit: 1Gi}}
        - {name: scraping, configMap: {name: prometheus}}
        - {name: alerts, configMap: {name: thaw-alerts}}
        - {name: metrics, persistentVolumeClaim: {claimName: prometheus}}
        # Only Prometheus gets the token, with which it discovers pods.
        - name: token
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
