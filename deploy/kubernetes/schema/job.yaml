# Creates or upgrades Muster's tables in PostgreSQL. Use the image, the URL and the user of deployment.yaml, and run it
# before the first start and before a release that upgrades the schema.
#
# It is not an init container of the nodes, because a wrong URL would then create an empty second store.
apiVersion: batch/v1
kind: Job
metadata:
  name: shop-schema
spec:
  backoffLimit: 2
  template:
    metadata:
      annotations:
        # Istio's classic sidecar never exits, so the job would never complete. This has no effect without Istio.
        sidecar.istio.io/nativeSidecar: "true"
    spec:
      restartPolicy: Never
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: schema
          image: registry.example.com/shop:1
          command:
            - /bin/sh
            - -ec
            - |
              java -cp /shop.jar dev.muster.persistence.ctl.StoreCtl schema --apply --store postgresql
              java -cp /shop.jar dev.muster.persistence.ctl.StoreCtl schema --apply --store postgresql --views
          env:
            - name: MUSTER_PERSISTENCE_POSTGRESQL_URL
              value: jdbc:postgresql://postgresql:5432/shop?sslmode=verify-full&sslrootcert=/etc/muster/postgresql/ca.crt
            - name: MUSTER_PERSISTENCE_POSTGRESQL_USER
              value: shop
            - name: MUSTER_PERSISTENCE_POSTGRESQL_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: shop-postgresql
                  key: password
          resources:
            requests:
              cpu: 100m
              memory: 512Mi
            limits:
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: postgresql
              mountPath: /etc/muster/postgresql
              readOnly: true
      volumes:
        - name: postgresql
          secret:
            secretName: shop-postgresql
            items:
              - key: ca.crt
                path: ca.crt
