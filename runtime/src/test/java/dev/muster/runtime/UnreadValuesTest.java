package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests nodes whose release lacks a component that another release has stored. */
@Tag("real-time")
@Tag("extended")
@SuppressWarnings("SameNameButDifferent") // Each release has its own records of the same names.
class UnreadValuesTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final List<String> IDS =
            IntStream.range(0, 20).mapToObj(number -> "card-" + number).toList();

    @TempDir
    private Path data;

    @Wire("Card")
    static final class OldCard extends DurableEntity<OldCard, OldCard.State> {
        record State(long cents) {}

        record Pay(long cents) implements Request<OldCard, Long> {}

        OldCard() {
            super(new State(0));
            on(Pay.class, pay -> save(new State(state().cents() + pay.cents())).thenReply(State::cents));
        }
    }

    @Wire("Card")
    static final class Hotfix extends DurableEntity<Hotfix, Hotfix.State> {
        record State(long cents) {}

        record Get() implements Request<Hotfix, Long> {}

        Hotfix() {
            super(new State(0));
            on(Get.class, get -> reply(state().cents()));
        }
    }

    /** Charges a fee for each payment, and remembers a greeting for a payment of nothing. */
    @Wire("Card")
    static final class NewCard extends DurableEntity<NewCard, NewCard.State> {
        @Wire(expendable = "greeting")
        record State(long cents, long fees, String greeting) {}

        record Pay(long cents) implements Request<NewCard, Long> {}

        NewCard() {
            super(new State(0, 0, null));
            on(
                    Pay.class,
                    pay -> save(new State(
                                    state().cents() + pay.cents(), state().fees() + Long.signum(pay.cents()), "hello"))
                            .thenReply(state -> state.cents() + state.fees()));
        }
    }

    @Test
    void shards_move_to_the_release_that_can_read_them_and_keep_their_tells() {
        builder().entity(OldCard.class, OldCard::new).start().close();
        try (Node next = builder().entity(NewCard.class, NewCard::new).start()) {
            IDS.forEach(id -> pay(next, id, 10));
        }
        try (Node old = builder().entity(OldCard.class, OldCard::new).start()) {
            for (String id : IDS) {
                EntityRef<OldCard> card = old.entity(OldCard.class, id);
                card.tell(new OldCard.Pay(100));
                assertThatThrownBy(() -> card.await(new OldCard.Pay(1)))
                        .isInstanceOf(EntityFailed.class)
                        .hasMessageContaining("a value in the component fees of State");
            }

            try (Node next = builder()
                    .seeds(old.self().node().address())
                    .entity(NewCard.class, NewCard::new)
                    .start()) {
                for (String id : IDS) {
                    assertThat(old.entity(OldCard.class, id).ask(new OldCard.Pay(1), PATIENCE))
                            .succeedsWithin(PATIENCE)
                            .isEqualTo(114L);
                    assertThat(pay(next, id, 0)).isEqualTo(114);
                }
            }
        }
    }

    @Test
    void an_old_release_ignores_an_expendable_component_of_a_canary() {
        try (Node old = builder().entity(OldCard.class, OldCard::new).start()) {
            try (Node canary = builder()
                    .seeds(old.self().node().address())
                    .entity(NewCard.class, NewCard::new)
                    .start()) {
                await().atMost(PATIENCE).until(() -> {
                    IDS.forEach(id -> pay(canary, id, 0));
                    return ShardingStats.of(canary.system()).activeEntities.sum() > 0;
                });
            }

            assertThat(IDS).allMatch(id -> old.entity(OldCard.class, id).await(new OldCard.Pay(5)) == 5);
        }
    }

    @Test
    void a_fix_of_the_old_release_does_not_replace_the_new_one() {
        builder().entity(OldCard.class, OldCard::new).start().close();
        try (Node next = builder().entity(NewCard.class, NewCard::new).start()) {
            pay(next, "card", 10);
            awaitEndOfRollout(next);
        }

        assertThatThrownBy(() ->
                        builder().entity(Hotfix.class, Hotfix::new).start().close())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("@Wire(dropped = \"fees\") on State")
                .hasMessageNotContaining("greeting");
    }

    private static long pay(Node node, String id, long cents) {
        return node.entity(NewCard.class, id)
                .ask(new NewCard.Pay(cents), PATIENCE)
                .toCompletableFuture()
                .join();
    }

    private static void awaitEndOfRollout(Node node) {
        await().atMost(PATIENCE)
                .until(() -> !ProtocolRegistry.of(node.system()).rollout("Card").isInProgress());
    }

    private Node.Builder builder() {
        return Node.named("bank")
                .profile(Profile.LAN)
                .host("127.0.0.1")
                .port(0)
                .data(data)
                .shards(16);
    }
}
