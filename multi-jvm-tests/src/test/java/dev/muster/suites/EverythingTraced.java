package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.sharding.observation.EntityStep;
import dev.muster.sharding.observation.Observers;
import dev.muster.sharding.observation.Tracer;

/** Has each request of a node carry a trace context. */
final class EverythingTraced implements Tracer, Tracer.Span {
    private EverythingTraced() {}

    static void on(Node node) {
        Observers.of(node.system()).addTracer(new EverythingTraced());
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
