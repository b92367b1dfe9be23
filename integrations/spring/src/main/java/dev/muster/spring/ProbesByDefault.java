package dev.muster.spring;

import java.util.Map;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;

/**
 * Enables the {@code liveness} and {@code readiness} health groups unless the application sets the property itself.
 * Spring Boot 3 enables them by default only on Kubernetes.
 */
final class ProbesByDefault implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    @Override
    public void initialize(ConfigurableApplicationContext context) {
        String key = "management.endpoint.health.probes.enabled";
        if (!context.getEnvironment().containsProperty(key)) {
            context.getEnvironment().getPropertySources().addLast(new MapPropertySource("muster", Map.of(key, true)));
        }
    }
}
