<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %logger{20} %msg%n%ex{3}</pattern></encoder>
  </appender>
  <logger name="dev.muster.sharding.ledger" level="INFO"/>
  <root level="WARN"><appender-ref ref="OUT"/></root>
</configuration>
