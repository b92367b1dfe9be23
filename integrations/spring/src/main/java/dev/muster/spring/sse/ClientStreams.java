package dev.muster.spring.sse;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.http.EventSink;
import dev.muster.runtime.memory.HttpMemory;
import dev.muster.runtime.web.EventWriter;
import dev.muster.runtime.web.EventWriters;
import dev.muster.runtime.web.HttpProblem;
import dev.muster.runtime.web.ServerSentEvent;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.runtime.web.StreamClient;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.SmartLifecycle;
import org.springframework.http.HttpStatusCode;
import org.springframework.web.server.ResponseStatusException;

/**
 * The application's open event streams. They never end on their own, so this bean ends them in the first phase of a
 * shutdown, before the web server waits for its requests.
 */
final class ClientStreams implements SmartLifecycle, DisposableBean {

    /** The second header keeps nginx from buffering the events. */
    static final Map<String, String> HEADERS = Map.of("Cache-Control", "no-store", "X-Accel-Buffering", "no");

    private final NodeThreads threads = NodeThreads.standalone("muster-sse");
    private final EventWriters writers;

    ClientStreams(Duration keepAlive, Duration stallTimeout, Supplier<HttpMemory> memory) {
        this.writers = new EventWriters(count -> keepAlive, stallTimeout, memory, threads);
    }

    /** Runs the stream's access check, so it {@linkplain StreamClient#mayBlock may block}. */
    Flow.Publisher<ServerSentEvent> open(
            ServerSentEvents source, StreamClient client, @Nullable Callable<CompletionStage<Boolean>> sessionCheck) {
        try {
            return client.openInSession(source, sessionCheck, writers.pool());
        } catch (HttpProblem refusal) {
            throw new ResponseStatusException(HttpStatusCode.valueOf(refusal.status()), refusal.getMessage(), refusal);
        }
    }

    /** Returns the pool for work that may block. */
    Executor pool() {
        return writers.pool();
    }

    EventWriter create(EventSink sink) {
        return writers.create(sink);
    }

    @Override
    public void start() {
        writers.resume();
    }

    @Override
    public void stop() {
        writers.abort();
    }

    /** Initially true, because the web server starts before this bean does. */
    @Override
    public boolean isRunning() {
        return !writers.isStopped();
    }

    @Override
    public void destroy() {
        writers.close();
        threads.close();
    }
}
