package dev.muster.spring.problem;

import dev.muster.runtime.Node;
import dev.muster.runtime.api.RejectionStatuses;
import java.util.Map;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Registers the handler for the application's web stack, unless {@code spring.muster.problem-details.enabled} is false.
 */
@AutoConfiguration(
        beforeName = {
            "org.springframework.boot.webflux.autoconfigure.error.ErrorWebFluxAutoConfiguration",
            "org.springframework.boot.autoconfigure.web.reactive.error.ErrorWebFluxAutoConfiguration"
        })
@ConditionalOnBooleanProperty(name = "spring.muster.problem-details.enabled", matchIfMissing = true)
final class ProblemAutoConfiguration {
    private ProblemAutoConfiguration() {}

    /** Called on a failure and not earlier, because the node may depend on beans that need the web stack. */
    private static Map<String, Integer> rejectionStatusesOf(ObjectProvider<Node> provider) {
        Node node = provider.getIfUnique();
        return node == null ? Map.of() : RejectionStatuses.of(node.system());
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnClass(name = "org.springframework.web.servlet.DispatcherServlet")
    static final class Servlet {
        @Bean
        ServletProblemResolver musterProblemResolver(ObjectProvider<Node> node) {
            return new ServletProblemResolver(() -> rejectionStatusesOf(node));
        }
    }

    /**
     * Backs off if the application has replaced Boot's error handler, whose class has a different package in Boot 4 and
     * Boot 3.
     */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    @ConditionalOnMissingBean(
            type = {
                "org.springframework.boot.webflux.error.ErrorWebExceptionHandler",
                "org.springframework.boot.web.reactive.error.ErrorWebExceptionHandler"
            })
    static final class Reactive {
        @Bean
        ReactiveProblemHandler musterProblemHandler(ObjectProvider<Node> node) {
            return new ReactiveProblemHandler(() -> rejectionStatusesOf(node));
        }
    }
}
