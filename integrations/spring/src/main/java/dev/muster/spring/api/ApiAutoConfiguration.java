package dev.muster.spring.api;

import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.api.ApiDispatcher;
import dev.muster.spring.RequestContextResolver;
import dev.muster.spring.sse.ReactiveEventsWriter;
import dev.muster.spring.sse.ServletEventsHandler;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.AutowireCapableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/** Serves the node's HTTP API, if it has one, in the application's web stack, and gives web requests their contexts and keys. */
@AutoConfiguration(afterName = "dev.muster.spring.sse.ServerSentEventsAutoConfiguration")
@ConditionalOnWebApplication
final class ApiAutoConfiguration {
    ApiAutoConfiguration() {}

    @Bean
    ApiMount musterApiMount(Environment environment, ObjectProvider<Node> node) {
        return new ApiMount(environment.getProperty(ApiMount.PREFIX_PROPERTY, ""), node);
    }

    /** Stops the start before a caller gets a value that the application's own controllers would mask. */
    @Bean
    SmartInitializingSingleton musterSerializerCheck(ObjectProvider<Node> node, ApplicationContext context) {
        return () -> node.ifUnique(started -> started.apiHandler().ifPresent(api -> {
            for (String name :
                    List.of("tools.jackson.databind.ObjectMapper", "com.fasterxml.jackson.databind.ObjectMapper")) {
                try {
                    if (ClassUtils.isPresent(name, context.getClassLoader())) {
                        context.getBeanProvider(ClassUtils.resolveClassName(name, context.getClassLoader()))
                                .ifUnique(ApiDispatcher.of(api)::requireNoSerializersIn);
                    }
                } catch (IllegalArgumentException masked) {
                    throw new StartFailure(String.valueOf(masked.getMessage()));
                }
            }
        }));
    }

    @Bean
    PrincipalContexts musterPrincipalContexts(ObjectProvider<RequestContextResolver> resolver) {
        return new PrincipalContexts(resolver);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.web.servlet.DispatcherServlet")
    @ConditionalOnBean(name = "musterEventsHandler")
    static final class Servlet {
        @Bean
        ServletApiMapping musterApiMapping(ApiMount mount, ServletEventsHandler eventsHandler) {
            return new ServletApiMapping(mount, eventsHandler);
        }

        @Bean
        ServletCallResolver musterCallResolver() {
            return new ServletCallResolver();
        }

        @Bean
        ServletContextResolver musterContextArguments(AutowireCapableBeanFactory beans) {
            return new ServletContextResolver(new BoundArguments(beans));
        }

        @Bean
        @ConditionalOnBean(RequestContextResolver.class)
        CurrentContextFilter musterContextFilter(PrincipalContexts contexts, ServletApiMapping api) {
            return new CurrentContextFilter(contexts, api);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.web.reactive.HandlerMapping")
    @ConditionalOnBean(name = "musterEventsWriter")
    static final class Reactive {
        @Bean
        ReactiveCallResolver musterCallResolver() {
            return new ReactiveCallResolver();
        }

        @Bean
        ReactiveContextResolver musterContextArguments(AutowireCapableBeanFactory beans, PrincipalContexts contexts) {
            return new ReactiveContextResolver(new BoundArguments(beans), contexts);
        }

        @Bean
        ReactivePeers musterApiPeers(ApiMount mount) {
            return new ReactivePeers(mount);
        }

        @Bean
        ReactiveApiMapping musterApiMapping(
                ApiMount mount,
                ReactiveEventsWriter eventsWriter,
                PrincipalContexts contexts,
                ApplicationContext context) {
            return new ReactiveApiMapping(mount, eventsWriter, contexts, context);
        }
    }
}
