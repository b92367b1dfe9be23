package dev.muster.spring.sse;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.memory.HttpMemory;
import dev.muster.runtime.web.ServerSentEvent;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class ClientStreamTest {
    private static final Duration NEVER = Duration.ofDays(1);

    private final Peer peer = new Peer();
    private ClientStreams streams;

    @AfterEach
    void stopTimer() {
        streams.destroy();
    }

    @Test
    void the_next_event_is_requested_only_when_the_connection_is_ready() {
        ClientStream stream = open(NEVER, NEVER);
        peer.isReady = false;
        stream.onNext(new ServerSentEvent(null, null, "1", null));
        assertThat(peer.calls).containsExactly("request 1");

        peer.isReady = true;
        stream.drain();

        assertThat(peer.calls).containsExactly("request 1", "data: 1", "request 1");
    }

    @Test
    void the_last_event_is_written_before_the_response_ends() {
        ClientStream stream = open(NEVER, NEVER);
        peer.isReady = false;
        stream.onNext(new ServerSentEvent(null, null, "1", null));
        stream.onComplete();

        peer.isReady = true;
        stream.drain();

        assertThat(peer.calls).containsExactly("request 1", "data: 1", "COMPLETED", "cancel");
    }

    @Test
    void a_client_that_accepts_nothing_is_dropped_after_the_stall_timeout() {
        peer.isReady = false;

        open(Duration.ofMillis(5), Duration.ofMillis(20));

        await().untilAsserted(() -> assertThat(peer.calls).containsExactly("STALLED", "cancel"));
    }

    @Test
    void a_shutdown_does_not_wait_for_a_stalled_client() {
        peer.isReady = false;
        open(NEVER, NEVER);

        streams.stop();

        assertThat(peer.calls).containsExactly("ABORTED", "cancel");
    }

    @Test
    void a_stream_that_opens_during_a_shutdown_ends_at_once() {
        streams = new ClientStreams(NEVER, NEVER, HttpMemory::standalone);
        streams.stop();

        streams.register(streams.create(peer));

        assertThat(peer.calls).containsExactly("ABORTED");
    }

    private ClientStream open(Duration keepAlive, Duration stallTimeout) {
        streams = new ClientStreams(keepAlive, stallTimeout, HttpMemory::standalone);
        ClientStream stream = streams.create(peer);
        streams.register(stream);
        stream.onSubscribe(peer);
        return stream;
    }

    /** Records the calls to both sides of a stream. */
    private static final class Peer implements Connection, Flow.Subscription {
        final List<String> calls = new CopyOnWriteArrayList<>();
        volatile boolean isReady = true;

        @Override
        public boolean isReady() {
            return isReady;
        }

        @Override
        public void write(byte[] bytes) {
            calls.add(new String(bytes, UTF_8).strip());
        }

        @Override
        public void end(Ending ending) {
            calls.add(ending.name());
        }

        @Override
        public void request(long count) {
            calls.add("request " + count);
        }

        @Override
        public void cancel() {
            calls.add("cancel");
        }
    }
}
