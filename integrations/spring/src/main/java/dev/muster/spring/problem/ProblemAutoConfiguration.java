package dev.muster.spring.problem;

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

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnClass(name = "org.springframework.web.servlet.DispatcherServlet")
    static final class Servlet {
        @Bean
        ServletProblemResolver musterProblemResolver() {
            return new ServletProblemResolver();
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
        ReactiveProblemHandler musterProblemHandler() {
            return new ReactiveProblemHandler();
        }
    }
}
