package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.core.behavior.OutboxTarget;
import dev.muster.sharding.foundation.codec.Cbor;
import dev.muster.sharding.foundation.codec.EncodedValue;
import dev.muster.sharding.foundation.request.EntityName;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member whose release has no outbox support joins while outbox messages are in flight. */
@Tag("real-time")
class MemberWithoutOutboxTest {
    private ActorTestKit kit;

    /**
     * {@code Write} sends an outbox message. {@code Rest} defers its reply for longer than it takes to store that the
     * message was answered.
     */
    private static final class Writer extends EventSourcedEntity<Writer, Integer, Writer.Wrote> {
        record Wrote() {}

        record Write() implements Request<Writer, Void> {}

        record Rest() implements Request<Writer, Integer> {}

        record Rested() implements Request<Writer, Void> {}

        private final Waiting<Integer> resting = new Waiting<>();

        Writer() {
            super(0);
            on(
                    Write.class,
                    write -> persist(new Wrote()).thenSend(new Far(), write).thenDone());
            on(Rest.class, rest -> {
                timers().after("rest", Duration.ofSeconds(2), new Rested());
                return replyLater(resting);
            });
            on(Rested.class, rested -> {
                resting.replyAll(state());
                return done();
            });
        }

        @Override
        protected Integer apply(Integer letters, Wrote event) {
            return letters + 1;
        }
    }

    private record Far() implements EntityRef<Writer>, OutboxTarget {
        @Override
        public EntityName entityName() {
            return new EntityName("Writer", id());
        }

        @Override
        public EncodedValue encodeRequest(Object request) {
            return new EncodedValue("Write", Cbor.EMPTY);
        }

        @Override
        public String id() {
            return "far";
        }

        @Override
        public <R> CompletionStage<R> ask(Request<Writer, R> request) {
            throw new AssertionError("what is stored is sent otherwise");
        }

        @Override
        public <R> CompletionStage<R> ask(Request<Writer, R> request, Duration timeout) {
            return ask(request);
        }

        @Override
        public void tell(Request<Writer, ?> request) {
            ask(request);
        }
    }

    @BeforeEach
    void start(@TempDir Path snapshots) {
        kit = TestNode.start(snapshots, Map.of());
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    @Test
    void an_entity_without_pending_messages_works_when_a_member_lacks_outbox_support() {
        ReleaseHost<Writer> release =
                new ReleaseHost<>(kit, new EntityType<>(Writer.class, Writer::new, EntitySettings.defaults()));
        release.ask("w", new Writer.Write());

        release.includesMessages = false;

        assertThat(release.ask("w", new Writer.Rest())).isEqualTo(1);
    }
}
