package dev.muster.testkit;

import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContextProvider;
import org.junit.platform.commons.support.AnnotationSupport;

/** Provides the JUnit invocations of a method annotated with {@link ClusterProperty}. */
final class ClusterPropertyInvocations implements TestTemplateInvocationContextProvider {
    private static final int MAX_RUNS = 10_000;

    ClusterPropertyInvocations() {}

    @Override
    public boolean supportsTestTemplate(ExtensionContext context) {
        return AnnotationSupport.isAnnotated(context.getRequiredTestMethod(), ClusterProperty.class);
    }

    @Override
    public Stream<TestTemplateInvocationContext> provideTestTemplateInvocationContexts(ExtensionContext context) {
        int runs = runCount(context);
        return IntStream.rangeClosed(1, runs).mapToObj(run -> namedInvocation("run " + run + " of " + runs));
    }

    private static int runCount(ExtensionContext context) {
        if (TestRunSpec.readOption(context, TestRunSpec.SEED_OPTION).isPresent()
                || TestRunSpec.readOption(context, TestRunSpec.PLAN_OPTION).isPresent()) {
            return 1;
        }
        int runs = context.getRequiredTestMethod()
                .getAnnotation(ClusterProperty.class)
                .runs();
        if (runs < 1 || runs > MAX_RUNS) {
            throw new IllegalArgumentException("runs of @ClusterProperty must be 1 to " + MAX_RUNS + ", was " + runs);
        }
        return runs;
    }

    static TestTemplateInvocationContext namedInvocation(String name) {
        return new TestTemplateInvocationContext() {
            @Override
            public String getDisplayName(int run) {
                return name;
            }
        };
    }
}
