package dev.muster.spring;

import java.util.Map;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;

/** Turns the health groups {@code liveness} and {@code readiness} on unless the application says otherwise. Boot 3 has them only in Kubernetes. */
final class ProbesByDefault implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    @Override
    public void initialize(ConfigurableApplicationContext context) {
        String key = "management.endpoint.health.probes.enabled";
        if (!context.getEnvironment().containsProperty(key)) {
            context.getEnvironment().getPropertySources().addLast(new MapPropertySource("muster", Map.of(key, true)));
        }
    }
}
