# Patches deployment.yaml for a Spring Boot service with Actuator. The service "shop" then routes to the application.
# Muster's pages move to the management port, which no service exposes.
spec:
  template:
    spec:
      # Spring Boot gives requests in progress 30 s to finish before the node begins to leave.
      terminationGracePeriodSeconds: 130
      containers:
        - name: node
          ports:
            - name: management
              containerPort: 8081
          env:
            - name: SERVER_PORT
              value: "8080"
            - name: MANAGEMENT_SERVER_PORT
              value: "8081"
            # Serves /readyz on the application's port.
            - name: MANAGEMENT_ENDPOINT_HEALTH_PROBES_ADD_ADDITIONAL_PATHS
              value: "true"
            # Keeps the pods in the service during a store outage.
            - name: SPRING_MUSTER_READINESS_EXCLUDE
              value: journal-writable
            - name: MUSTER_WEB_HOST
              $patch: delete
            - name: MUSTER_WEB_PORT
              $patch: delete
            # Lets muster ctl find the pages under kubectl exec.
            - name: MUSTERCTL_URL
              value: http://127.0.0.1:8081
          # Spring Boot listens only after the node has joined, so the probe allows MUSTER_JOIN_TIMEOUT plus 3 min.
          startupProbe:
            httpGet:
              path: /actuator/health/liveness
              port: management
            failureThreshold: 390
          livenessProbe:
            httpGet:
              path: /actuator/health/liveness
              port: management
          # The management port can answer while the application's server is stuck.
          readinessProbe:
            httpGet:
              path: /readyz
              port: web
