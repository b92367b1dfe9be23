package dev.muster.spring;

import dev.muster.runtime.StartFailure;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/**
 * Reports a {@code StartFailure} as a short message instead of a stack trace. It has the highest precedence because
 * other analyzers would match its causes, such as a port that is in use.
 */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class StartFailureAnalyzer extends AbstractFailureAnalyzer<StartFailure> {
    @Override
    protected FailureAnalysis analyze(Throwable root, StartFailure failure) {
        // Properties reach the node through its builder, so their origin is reported as a hardcoded value. That would
        // mislead the user.
        String message = String.valueOf(failure.getMessage()).replace(", in hardcoded value", "");
        return new FailureAnalysis("Muster did not start: " + message, null, failure);
    }
}
