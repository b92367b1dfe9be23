package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.sharding.observation.Observers;
import dev.muster.sharding.observation.Step;
import dev.muster.sharding.observation.Tracer;

/** Has each request of a node carry a trace context. */
final class EverythingTraced implements Tracer, Tracer.Span {
    private EverythingTraced() {}

    static void on(Node node) {
        Observers.of(node.system()).add(new EverythingTraced());
    }

    @Override
    public boolean isInTrace() {
        return true;
    }

    @Override
    public Span begin(Step step) {
        return this;
    }

    @Override
    public Span resume(Step step, String context) {
        return this;
    }

    @Override
    public String context() {
        return "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01 state=1";
    }

    @Override
    public Span child(Step step) {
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
    public void end(Step.Result result, Throwable failure) {}
}
