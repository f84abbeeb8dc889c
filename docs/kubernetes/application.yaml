# Admits traffic to one service of the mesh. Copy it for each, with its name, its port and its callers.
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  # A pod without a replica refuses connections: the ingress has to try the next one.
  selector: {app: vertx-mesh}
  ports:
    - {name: http, port: 80, targetPort: 8888}
---
# Policies add up: this one opens what network-policy.yaml has closed.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: shop
spec:
  podSelector:
    matchLabels: {app: vertx-mesh}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: ingress}
      ports:
        - {port: 8888}
  # What the service calls. A webhook needs a rule too.
  egress:
    - to:
        - podSelector:
            matchLabels: {app: postgres}
      ports:
        - {port: 5432}
