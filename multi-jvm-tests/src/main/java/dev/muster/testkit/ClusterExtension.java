package dev.muster.testkit;

import dev.muster.faults.FaultPlan;
import dev.muster.testkit.history.History;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * The JUnit extension behind {@link ClusterTest}. It starts a cluster for each test method that has a {@link Cluster}
 * parameter, writes a report if the test fails, shuts the cluster down, and invalidates runs during which the host
 * stalled.
 */
final class ClusterExtension
        implements ParameterResolver, BeforeEachCallback, AfterEachCallback, InvocationInterceptor {
    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(ClusterExtension.class);

    ClusterExtension() {}

    private static TestRun getOrCreateRun(ExtensionContext context) {
        return context.getStore(NAMESPACE)
                .getOrComputeIfAbsent(TestRun.class, key -> new TestRun(TestRunSpec.of(context)), TestRun.class);
    }

    /**
     * Starts the cluster before parameters are resolved, so that an unavailable network skips the test instead of
     * failing it.
     */
    @Override
    public void beforeEach(ExtensionContext context) throws Exception {
        if (Arrays.asList(context.getRequiredTestMethod().getParameterTypes()).contains(Cluster.class)) {
            TestRun run = getOrCreateRun(context);
            try {
                StallGuard.guard(
                        run::getOrStartCluster,
                        run::invalidatingStall,
                        run.spec().onStall());
            } catch (Exception | Error failure) {
                throw failure;
            } catch (Throwable other) {
                throw new AssertionError(other);
            }
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return context.getTestMethod().isPresent()
                && (type == Cluster.class
                        || type == History.class
                        || (type == FaultPlan.class && findProperty(context).isPresent()));
    }

    private static Optional<ClusterProperty> findProperty(ExtensionContext context) {
        return context.getTestMethod().map(method -> method.getAnnotation(ClusterProperty.class));
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        TestRun run = getOrCreateRun(context);
        if (type == History.class) {
            return run.history();
        }
        return type == FaultPlan.class ? run.plan() : run.getOrStartCluster();
    }

    @Override
    public void interceptBeforeEachMethod(
            Invocation<Void> invocation, ReflectiveInvocationContext<Method> method, ExtensionContext context)
            throws Throwable {
        runWithStallGuard(invocation, context);
    }

    @Override
    public void interceptTestMethod(
            Invocation<Void> invocation, ReflectiveInvocationContext<Method> method, ExtensionContext context)
            throws Throwable {
        runTestWithStallGuard(invocation, context);
    }

    @Override
    public void interceptTestTemplateMethod(
            Invocation<Void> invocation, ReflectiveInvocationContext<Method> method, ExtensionContext context)
            throws Throwable {
        findProperty(context)
                .ifPresent(property -> context.getStore(NAMESPACE)
                        .put(
                                ClusterPropertyShrinker.class,
                                ClusterPropertyShrinker.of(getOrCreateRun(context), property, method)));
        runTestWithStallGuard(invocation, context);
    }

    /** Records the failure of a dynamic test, which JUnit reports to no other callback. */
    @Override
    public void interceptDynamicTest(
            Invocation<Void> invocation, DynamicTestInvocationContext test, ExtensionContext context) throws Throwable {
        try {
            runTestWithStallGuard(invocation, context);
        } catch (Throwable failure) {
            getOrCreateRun(context).recordFailure(failure);
            throw failure;
        }
    }

    @Override
    public void interceptAfterEachMethod(
            Invocation<Void> invocation, ReflectiveInvocationContext<Method> method, ExtensionContext context)
            throws Throwable {
        runWithStallGuard(invocation, context);
    }

    private static void runWithStallGuard(Invocation<Void> invocation, ExtensionContext context) throws Throwable {
        TestRun run = getOrCreateRun(context);
        StallGuard.guard(
                () -> {
                    try {
                        return invocation.proceed();
                    } catch (Throwable failure) {
                        throw run.explain(failure);
                    }
                },
                run::invalidatingStall,
                run.spec().onStall());
    }

    private static void runTestWithStallGuard(Invocation<Void> invocation, ExtensionContext context) throws Throwable {
        runWithStallGuard(
                () -> {
                    invocation.proceed();
                    getOrCreateRun(context).requireInvariants();
                    return null;
                },
                context);
    }

    /**
     * Finishes the run and shrinks a failing plan. Shrinking happens here because JUnit's timeouts, which would
     * interrupt it, no longer apply.
     */
    @Override
    public void afterEach(ExtensionContext context) {
        ExtensionContext.Store store = context.getStore(NAMESPACE);
        TestRun run = store.remove(TestRun.class, TestRun.class);
        if (run == null) {
            return;
        }
        context.getExecutionException().ifPresent(run::recordFailure);
        run.finish();
        ClusterPropertyShrinker shrinker = store.remove(ClusterPropertyShrinker.class, ClusterPropertyShrinker.class);
        if (shrinker != null && run.hasFailed()) {
            shrinker.shrink();
        }
    }
}
