# Runs three nodes of the cluster "shop". Replace the name, the image and the PostgreSQL URL and user.
# Run schema/job.yaml first. See docs/operations/deployment.md for the remaining steps.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 3
  # Covers the startup probe plus MUSTER_JOIN_TIMEOUT. With the default, kubectl rollout status would give up earlier.
  progressDeadlineSeconds: 900
  # An update starts a new pod and waits until it is ready before it stops an old one. It does not wait for the old one
  # to exit, so all old pods may still be leaving when the last new one starts.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  # An extra pause between pods. The hand-off does not depend on it.
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: shop
  template:
    metadata:
      labels:
        app.kubernetes.io/name: shop
      annotations:
        # Otherwise, the Cluster Autoscaler would never remove a machine with one of these pods.
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp,locks,data
    spec:
      # Covers the preStop pause plus the 90 s allowed for a graceful shutdown.
      terminationGracePeriodSeconds: 100
      # Otherwise, a service named muster would inject variables such as MUSTER_PORT=tcp://... into this pod.
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      # Replaces the pods of a lost machine after 30 s instead of 300 s.
      tolerations:
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
      # Spread the pods, because losing a machine or a zone with two of the three nodes also stops the third.
      # A drain can put two pods on one machine; see patches/three-machines.yaml.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          # Ignores the pods that an update is about to stop.
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: shop
        # Only a preference, so that pods also start on machines without a zone label, and while a zone is lost.
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          nodeTaintsPolicy: Honor
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: shop
      containers:
        - name: node
          image: registry.example.com/shop:1
          ports:
            # Leases use the same number over UDP, so a NetworkPolicy should allow both protocols between these pods. UDP
            # has no entry of its own, because patches merge ports by their number, and pods reach it without one.
            - name: muster
              containerPort: 7355
            - name: web
              containerPort: 8080
          env:
            - name: JDK_JAVA_OPTIONS
              value: >-
                -XX:MaxRAMPercentage=60
                -XX:+UseG1GC
                -XX:+ExitOnOutOfMemoryError
            # The volume outlives the container, so a restarted node can prove that its predecessor has exited.
            - name: MUSTER_DOWNING_LOCK_DIRECTORY
              value: /run/muster
            # A node that loses both its peers and its store leaves its last replicated writes here, and the restarted
            # container delivers them.
            - name: MUSTER_DATA
              value: /var/lib/muster

            - name: MUSTER_STORE
              value: postgresql
            - name: MUSTER_PERSISTENCE_POSTGRESQL_URL
              value: jdbc:postgresql://postgresql:5432/shop?sslmode=verify-full&sslrootcert=/etc/muster/postgresql/ca.crt
            # Otherwise, a wrong URL would start an empty second cluster. schema/job.yaml creates the tables.
            - name: MUSTER_PERSISTENCE_POSTGRESQL_CREATE_SCHEMA
              value: "off"
            - name: MUSTER_PERSISTENCE_POSTGRESQL_USER
              value: shop
            - name: MUSTER_PERSISTENCE_POSTGRESQL_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: shop-postgresql
                  key: password

            - name: MUSTER_DISCOVERY_METHOD
              value: store
            # A node can find its address by itself, but the pod's is exact, and network policies need a fixed port.
            - name: MUSTER_HOST
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: MUSTER_PORT
              value: "7355"
            # Must exceed the kubelet's longest restart backoff of 5 min. Otherwise, pods that restart at different
            # times after an outage could each give up before the next one starts.
            - name: MUSTER_JOIN_TIMEOUT
              value: 10m

            - name: MUSTER_TLS_KEY_STORE
              value: /etc/muster/tls/node.p12
            - name: MUSTER_TLS_TRUST_STORE
              value: /etc/muster/tls/trust.p12
            - name: MUSTER_TLS_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: shop-tls
                  key: password

            # Probes connect to the pod's IP address, kubectl port-forward to loopback, and clients to the service name.
            - name: MUSTER_WEB_HOST
              value: 0.0.0.0
            - name: MUSTER_WEB_INSECURE
              value: "true"
            - name: MUSTER_WEB_PORT
              value: "8080"
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: MUSTER_WEB_NAMES
              value: shop,shop.$(POD_NAMESPACE),shop.$(POD_NAMESPACE).svc,shop.$(POD_NAMESPACE).svc.cluster.local
            - name: MUSTER_WEB_TOKEN_FILE
              value: /etc/muster/web/token
          # With MUSTER_WEB_TLS_KEY_STORE, add scheme: HTTPS to the httpGet of each probe.
          startupProbe:
            httpGet:
              path: /live
              port: web
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 90
          # Do not use /ready here. Restarting a node does not help when its store or its peers are unreachable.
          livenessProbe:
            httpGet:
              path: /live
              port: web
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Without the exclusion, a store outage would remove every pod from the service, although entities in memory
          # can still answer reads.
          readinessProbe:
            httpGet:
              path: /ready?exclude=journal-writable
              port: web
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          # Delay SIGTERM, because a service keeps routing requests to a terminating pod for a moment.
          lifecycle:
            preStop:
              sleep:
                seconds: 5
          # There is no CPU limit, because a node that is throttled for a few seconds loses its lease.
          resources:
            requests:
              cpu: "1"
              memory: 1Gi
            limits:
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          # Do not use subPath. Kubernetes would not update the files when the secret changes.
          volumeMounts:
            - name: tls
              mountPath: /etc/muster/tls
              readOnly: true
            - name: web
              mountPath: /etc/muster/web
              readOnly: true
            - name: postgresql
              mountPath: /etc/muster/postgresql
              readOnly: true
            - name: tmp
              mountPath: /tmp
            - name: locks
              mountPath: /run/muster
            - name: data
              mountPath: /var/lib/muster
      volumes:
        - name: tls
          secret:
            secretName: shop-tls
            defaultMode: 288 # 0440
        - name: web
          secret:
            secretName: shop-web
            defaultMode: 288
        - name: postgresql
          secret:
            secretName: shop-postgresql
            items:
              - key: ca.crt
                path: ca.crt
        - name: tmp
          emptyDir:
            sizeLimit: 256Mi
        - name: locks
          emptyDir:
            sizeLimit: 4Mi
        # Kubernetes evicts a pod whose volume exceeds its limit, so allow as much as the container has memory.
        - name: data
          emptyDir:
            sizeLimit: 1Gi
