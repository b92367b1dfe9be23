package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * If the store accepts events from a previous owner, exactly-once guarantees cannot hold, so features that need them
 * are rejected.
 */
@Tag("real-time")
@Tag("extended")
class UnfencedTypesTest {
    private static final String REASON = "stale-writes-found-at-recovery";

    private static ActorTestKit node;
    private static Sharding sharding;

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        node = TestNode.start(
                snapshots,
                Map.of(
                        "pekko.persistence.journal.plugin",
                        "muster.persistence.cassandra.journal",
                        "muster.persistence.cassandra.journal",
                        Map.of(
                                "class",
                                FencingJournal.class.getName(),
                                "plugin-dispatcher",
                                "pekko.actor.default-dispatcher"),
                        "muster.persistence.cassandra." + REASON,
                        List.of("Purse", "Gossip")));
        sharding = Sharding.start(
                node.system(),
                List.of(
                        new EntityType<>(Payer.class, Payer::new, TestNode.PATIENT),
                        new EntityType<>(Purse.class, Purse::new, TestNode.PATIENT),
                        new EntityType<>(Gossip.class, Gossip::new, TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(4));
    }

    @AfterAll
    static void stop() {
        node.shutdownTestKit();
    }

    @Test
    void requests_with_an_idempotency_key_are_rejected() {
        EntityRef<Purse> purse = sharding.entity(Purse.class, "a");

        assertThatIllegalStateException()
                .isThrownBy(() -> purse.once("order-1"))
                .withMessageContaining(REASON);
        assertThat(purse.await(new Purse.Deposit(3))).isEqualTo(3);
    }

    @Test
    void outbox_messages_to_an_unfenced_type_are_rejected_and_nothing_is_stored() {
        EntityRef<Payer> payer = sharding.entity(Payer.class, "a");

        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> payer.await(new Payer.Pay("b", 3)))
                .withMessageContaining(REASON);
        assertThat(payer.await(new Payer.Notes())).isEmpty();
        payer.await(new Payer.Remember("fenced types may have this", Duration.ofDays(1)));
    }

    @Test
    void an_unfenced_type_cannot_send_outbox_messages() {
        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> sharding.entity(Gossip.class, "a").await(new Gossip.Tell("c")))
                .withMessageContaining(REASON);
    }

    static final class Gossip extends EventSourcedEntity<Gossip, Integer, Gossip.Told> {
        record Told() {}

        record Tell(String payer) implements Request<Gossip, Void> {}

        Gossip() {
            super(0);
            on(
                    Tell.class,
                    tell -> persist(new Told())
                            .thenSend(entity(Payer.class, tell.payer()), new Payer.Note("news"))
                            .thenDone());
        }

        @Override
        protected Integer apply(Integer count, Told event) {
            return count + 1;
        }
    }
}
