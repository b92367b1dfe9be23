package dev.muster.spring.sse;

import static java.util.Objects.requireNonNull;

import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.memory.HttpMemory;
import java.time.Duration;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.server.session.WebSessionManager;

/** Lets the controllers of the application's web stack return {@code ServerSentEvents}. */
@AutoConfiguration
@ConditionalOnWebApplication
final class ServerSentEventsAutoConfiguration {
    private static final Duration DEFAULT_KEEP_ALIVE = Duration.ofSeconds(15);

    /**
     * Longer than the write timeouts of Tomcat and Jetty. Those close a connection outright, whereas the servlet API
     * can only end a response, which makes a container thread wait for the remaining output.
     */
    private static final Duration DEFAULT_STALL_TIMEOUT = Duration.ofMinutes(2);

    ServerSentEventsAutoConfiguration() {}

    @Bean
    ClientStreams musterClientStreams(Environment environment, ObjectProvider<Node> node) {
        return new ClientStreams(
                readDuration(environment, "spring.muster.sse.keep-alive", DEFAULT_KEEP_ALIVE),
                readDuration(environment, "spring.muster.sse.stall-timeout", DEFAULT_STALL_TIMEOUT),
                SingletonSupplier.of(() -> Optional.ofNullable(node.getIfUnique())
                        .map(Node::system)
                        .map(HttpMemory::of)
                        .orElseGet(HttpMemory::standalone)));
    }

    private static Duration readDuration(Environment environment, String key, Duration defaultValue) {
        String text = Binder.get(environment).bind(key, String.class).orElse("");
        if (String.valueOf(text).strip().matches("0*[1-9][0-9]*")) {
            throw new StartFailure(key + " must be a time with its unit, such as 15s, was " + text);
        }
        Duration value =
                requireNonNull(Binder.get(environment).bind(key, Duration.class).orElse(defaultValue));
        if (value.toMillis() < 1) {
            throw new StartFailure(key + " must be at least 1 ms, was " + value);
        }
        return value;
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnClass(name = "org.springframework.web.servlet.DispatcherServlet")
    static final class Servlet {
        @Bean
        ServletEventsHandler musterEventsHandler(ClientStreams streams) {
            return new ServletEventsHandler(streams);
        }

        @Bean
        SessionCopyFilter musterSessionCopyFilter() {
            return new SessionCopyFilter();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    @ConditionalOnClass(name = "org.springframework.web.reactive.config.WebFluxConfigurer")
    static final class Reactive {
        @Bean
        ReactiveEventsWriter musterEventsWriter(ClientStreams streams, ObjectProvider<WebSessionManager> sessions) {
            return new ReactiveEventsWriter(
                    streams,
                    new ReactiveSessions(SingletonSupplier.of(() -> Optional.ofNullable(sessions.getIfUnique()))));
        }
    }
}
