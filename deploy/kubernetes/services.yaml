# By which nodes find each other. It lists those that are not ready, too: none is ready before it has found the others.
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
# By which clients reach a node that is ready.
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
