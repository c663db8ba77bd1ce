# For a namespace whose NetworkPolicies deny all egress: Thaw's pods may ask for names and reach each other. Buckets, a hub and
# MLflow need rules of your own. In any other namespace this policy would take the way to those away.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: thaw-egress}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/managed-by: thaw-operator}}
  policyTypes: [Egress]
  egress:
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/managed-by: thaw-operator}}}]
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
