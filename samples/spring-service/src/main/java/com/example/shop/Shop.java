package com.example.shop;

import dev.muster.spring.NodeCustomizer;
import io.opentelemetry.exporter.logging.LoggingSpanExporter;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.time.Duration;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** A sample shopping cart service. Each process runs one node, and any process can serve requests for any cart. */
@SpringBootApplication
public class Shop {
    public static void main(String[] arguments) {
        SpringApplication.run(Shop.class, arguments);
    }

    @Bean
    NodeCustomizer cartSettings() {
        return NodeCustomizer.entitySettings(Cart.class, settings -> settings.withAskTimeout(Duration.ofSeconds(20)));
    }

    @Bean
    NodeCustomizer api() {
        return node -> node.api(api -> api.expose(Cart.class, Cart.Add.class));
    }

    /** Exports spans to the log, so that traces are visible without a collector. */
    @Bean
    SpanExporter loggingSpanExporter() {
        return LoggingSpanExporter.create();
    }
}
