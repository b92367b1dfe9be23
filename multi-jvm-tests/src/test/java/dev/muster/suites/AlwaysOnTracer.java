package dev.muster.suites;

import dev.muster.entities.foundation.observation.EntityStep;
import dev.muster.entities.foundation.observation.Observers;
import dev.muster.entities.foundation.observation.Tracer;
import dev.muster.runtime.Node;

/** A tracer that attaches a trace context to every request of a node. */
final class AlwaysOnTracer implements Tracer, Tracer.Span {
    private AlwaysOnTracer() {}

    static void on(Node node) {
        Observers.of(node.system()).addTracer(new AlwaysOnTracer());
    }

    @Override
    public boolean isInTrace() {
        return true;
    }

    @Override
    public Span startSpan(EntityStep step) {
        return this;
    }

    @Override
    public Span startSpanFromContext(EntityStep step, String context) {
        return this;
    }

    @Override
    public String traceContext() {
        return "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01 state=1";
    }

    @Override
    public Span startChild(EntityStep step) {
        return this;
    }

    @Override
    public Runnable enter() {
        return () -> {};
    }

    @Override
    public Runnable enterParent() {
        return () -> {};
    }

    @Override
    public void end(EntityStep.Result result, Throwable failure) {}
}
