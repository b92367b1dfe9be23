package dev.muster.spring.api;

import dev.muster.runtime.Node;
import dev.muster.spring.sse.ReactiveEventsWriter;
import dev.muster.spring.sse.ServletEventsHandler;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/** Serves the node's HTTP API in the application's web stack. Its beans do nothing if the node has no API. */
@AutoConfiguration(afterName = "dev.muster.spring.sse.ServerSentEventsAutoConfiguration")
@ConditionalOnWebApplication
final class ApiAutoConfiguration {
    ApiAutoConfiguration() {}

    @Bean
    ApiMount musterApiMount(Environment environment, ObjectProvider<Node> node) {
        return new ApiMount(environment.getProperty(ApiMount.PREFIX_PROPERTY, ""), node);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.web.servlet.DispatcherServlet")
    @ConditionalOnBean(name = "musterEventsHandler")
    static final class Servlet {
        @Bean
        ServletApiMapping musterApiMapping(ApiMount mount, ServletEventsHandler eventsHandler) {
            return new ServletApiMapping(mount, eventsHandler);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.web.reactive.HandlerMapping")
    @ConditionalOnBean(name = "musterEventsWriter")
    static final class Reactive {
        @Bean
        ReactivePeers musterApiPeers(ApiMount mount) {
            return new ReactivePeers(mount);
        }

        @Bean
        ReactiveApiMapping musterApiMapping(
                ApiMount mount, ReactiveEventsWriter eventsWriter, ApplicationContext context) {
            return new ReactiveApiMapping(mount, eventsWriter, context);
        }
    }
}
