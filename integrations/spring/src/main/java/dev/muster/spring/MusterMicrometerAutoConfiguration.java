package dev.muster.spring;

import dev.muster.micrometer.MusterMetrics;
import dev.muster.micrometer.MusterTracing;
import dev.muster.runtime.Node;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;

/**
 * Publishes the node's metrics if the application has a {@code MeterRegistry}, and enables tracing if it has a
 * {@code Tracer}.
 */
@AutoConfiguration(after = MusterAutoConfiguration.class)
// Runs last so that the MeterRegistry and Tracer beans are already defined. Their auto-configurations cannot be listed,
// because their names differ between Spring Boot versions.
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@ConditionalOnClass(MusterMetrics.class)
@ConditionalOnBean(Node.class)
final class MusterMicrometerAutoConfiguration {
    @Bean
    @ConditionalOnBean(MeterRegistry.class)
    @ConditionalOnMissingBean
    MusterMetrics musterMetrics(Node node) {
        return new MusterMetrics(node);
    }

    @Bean
    @Lazy(false)
    @ConditionalOnBean(value = ObservationRegistry.class, type = "io.micrometer.tracing.Tracer")
    @ConditionalOnMissingBean
    MusterTracing musterTracing(Node node, ObservationRegistry registry) {
        return MusterTracing.start(node, registry);
    }
}
