package dev.muster.benchmarks.observation;

import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.trace.ReadWriteSpan;
import io.opentelemetry.sdk.trace.ReadableSpan;
import io.opentelemetry.sdk.trace.SpanProcessor;
import java.util.concurrent.atomic.LongAdder;

/** Counts the spans that have ended. Without a processor, the OpenTelemetry SDK would create none. Thread safe. */
final class SpanCounter implements SpanProcessor {
    private final LongAdder ended = new LongAdder();

    long ended() {
        return ended.sum();
    }

    @Override
    public boolean isStartRequired() {
        return false;
    }

    @Override
    public void onStart(Context parent, ReadWriteSpan span) {}

    @Override
    public boolean isEndRequired() {
        return true;
    }

    @Override
    public void onEnd(ReadableSpan span) {
        ended.increment();
    }
}
