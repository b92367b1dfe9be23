spring:
  application.name: shop            # also the name of the cluster
  threads.virtual.enabled: true     # on Java 21 and later

management:
  server.port: 8081
  endpoints.web.exposure.include: health, prometheus
  tracing.sampling.probability: 1.0

muster:
  data: target/muster-data
