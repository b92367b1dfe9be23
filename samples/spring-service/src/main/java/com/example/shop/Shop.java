package com.example.shop;

import dev.muster.spring.NodeCustomizer;
import io.opentelemetry.exporter.logging.LoggingSpanExporter;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.time.Duration;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** A service with carts. Each process of it is a node, and any of them answers for any cart. */
@SpringBootApplication
public class Shop {
    public static void main(String[] arguments) {
        SpringApplication.run(Shop.class, arguments);
    }

    @Bean
    NodeCustomizer cartSettings() {
        return NodeCustomizer.entitySettings(Cart.class, settings -> settings.withAskTimeout(Duration.ofSeconds(20)));
    }

    /** Traces go to the log, so that they can be seen without a collector. */
    @Bean
    SpanExporter loggingSpanExporter() {
        return LoggingSpanExporter.create();
    }
}
