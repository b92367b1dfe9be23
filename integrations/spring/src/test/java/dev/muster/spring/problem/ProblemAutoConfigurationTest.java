package dev.muster.spring.problem;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.util.ClassUtils;

@Tag("real-time")
@Tag("extended")
class ProblemAutoConfigurationTest {
    private static final AutoConfigurations PROBLEMS = AutoConfigurations.of(ProblemAutoConfiguration.class);

    @Test
    void a_property_turns_the_responses_off() {
        WebApplicationContextRunner runner = new WebApplicationContextRunner().withConfiguration(PROBLEMS);

        runner.run(context -> assertThat(context).hasSingleBean(ServletProblemResolver.class));
        runner.withPropertyValues("spring.muster.problem-details.enabled=false")
                .run(context -> assertThat(context).doesNotHaveBean(ServletProblemResolver.class));
    }

    @Test
    void a_servlet_application_without_spring_mvc_gets_no_resolver() {
        new WebApplicationContextRunner()
                .withConfiguration(PROBLEMS)
                .withClassLoader(new FilteredClassLoader("org.springframework.web.servlet."))
                .run(context -> assertThat(context).doesNotHaveBean("musterProblemResolver"));
    }

    @Test
    void an_error_handler_of_a_reactive_application_takes_precedence() {
        String boot4 = "org.springframework.boot.webflux.error.ErrorWebExceptionHandler";
        String boot3 = "org.springframework.boot.web.reactive.error.ErrorWebExceptionHandler";
        Class<?> type = ClassUtils.resolveClassName(ClassUtils.isPresent(boot4, null) ? boot4 : boot3, null);

        withMockOf(type)
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(ReactiveProblemHandler.class));
    }

    private static <T> ReactiveWebApplicationContextRunner withMockOf(Class<T> type) {
        Object mock = Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> method.invoke(type, arguments));
        return new ReactiveWebApplicationContextRunner()
                .withConfiguration(PROBLEMS)
                .withBean(type, () -> type.cast(mock));
    }
}
