package dev.muster.spring;

import dev.muster.runtime.StartFailure;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** Shows the sentence of a node that did not start instead of a stack trace. It comes first, as others would explain its causes, such as a port in use. */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class StartFailureAnalyzer extends AbstractFailureAnalyzer<StartFailure> {
    @Override
    protected FailureAnalysis analyze(Throwable root, StartFailure failure) {
        // Properties reach the node through its builder, which is no place that the reader has written anything in.
        String message = String.valueOf(failure.getMessage()).replace(", in hardcoded value", "");
        return new FailureAnalysis("Muster did not start: " + message, null, failure);
    }
}
