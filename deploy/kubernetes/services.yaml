# The headless service for nodes that discover the cluster by DNS, such as call-only members. It must list pods that are
# not ready, because a node becomes ready only after it has found the others.
apiVersion: v1
kind: Service
metadata:
  name: shop-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: shop
  ports:
    - name: muster
      port: 7355
      targetPort: muster
---
# The service for clients. It routes to ready nodes only.
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  selector:
    app.kubernetes.io/name: shop
  ports:
    - name: web
      port: 8080
      targetPort: web
