package dev.muster.testkit;

import dev.muster.faults.NetworkMode;
import dev.muster.testkit.network.DeclaredFaults;
import dev.muster.testkit.network.NetworkChoice;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContextProvider;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Provides one JUnit invocation per network mode for a method annotated with {@link EveryNetwork}. The invocation
 * number identifies the mode.
 */
final class EveryNetworkInvocations implements TestTemplateInvocationContextProvider {
    EveryNetworkInvocations() {}

    /** Returns the modes in invocation order. */
    static List<NetworkMode> modes(ClusterTest test) {
        return test.network().length == 0 ? List.of(NetworkMode.values()) : List.of(test.network());
    }

    @Override
    public boolean supportsTestTemplate(ExtensionContext context) {
        return AnnotationSupport.isAnnotated(context.getRequiredTestMethod(), EveryNetwork.class);
    }

    @Override
    public Stream<TestTemplateInvocationContext> provideTestTemplateInvocationContexts(ExtensionContext context) {
        ClusterTest test = TestRunSpec.findClusterTest(context);
        if (DeclaredFaults.of(test.faults()).networkKinds().isEmpty()) {
            throw new IllegalStateException(
                    "@EveryNetwork on " + context.getRequiredTestMethod()
                            + " needs a network fault in @ClusterTest(faults = ...); without one, every run uses plain loopback");
        }
        return modes(test).stream().map(NetworkChoice::describe).map(ClusterPropertyInvocations::namedInvocation);
    }
}
