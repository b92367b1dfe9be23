package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A canary has a request and an event that the old release lacks. */
@Tag("real-time")
@Tag("extended")
@SuppressWarnings("SameNameButDifferent") // Each release has its own records of the same names.
class NewEventsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final List<String> IDS =
            IntStream.range(0, 8).mapToObj(number -> "cart-" + number).toList();

    @TempDir
    private Path data;

    @Wire("Cart")
    static final class OldCart extends EventSourcedEntity<OldCart, Long, OldCart.Added> {
        record Added() {}

        record Add() implements Request<OldCart, Long> {}

        OldCart() {
            super(0L);
            on(Add.class, add -> persist(new Added()).thenReply(items -> items));
        }

        @Override
        protected Long apply(Long items, Added event) {
            return items + 1;
        }
    }

    @Wire("Cart")
    static final class NewCart extends EventSourcedEntity<NewCart, Long, NewCart.Event> {
        sealed interface Event {}

        record Added() implements Event {}

        record Bundled() implements Event {}

        record Add() implements Request<NewCart, Long> {}

        record AddBundle() implements Request<NewCart, Void> {}

        NewCart() {
            super(0L);
            on(Add.class, add -> persist(new Added()).thenReply(items -> items));
            on(AddBundle.class, add -> persist(new Bundled()).thenDone());
        }

        @Override
        protected Long apply(Long items, Event event) {
            return items + (event instanceof Bundled ? 10 : 1);
        }
    }

    @Test
    void a_new_tell_moves_its_entity_to_the_canary_and_holds_up_no_later_write() {
        try (Node old = startOld()) {
            IDS.forEach(id -> old.entity(OldCart.class, id).await(new OldCart.Add()));

            try (Node canary = builder()
                    .seeds(old.self().node().address())
                    .entity(NewCart.class, NewCart::new)
                    .start()) {
                IDS.forEach(id -> canary.entity(NewCart.class, id).tell(new NewCart.AddBundle()));

                for (String id : IDS) {
                    assertThat(canary.entity(NewCart.class, id).ask(new NewCart.Add(), PATIENCE))
                            .succeedsWithin(PATIENCE)
                            .isEqualTo(12L);
                }
            }

            assertStopped(old.entity(OldCart.class, IDS.get(0)));
            assertThat(old.entity(OldCart.class, "other").await(new OldCart.Add()))
                    .isOne();
        }
        try (Node restarted = startOld()) {
            assertStopped(restarted.entity(OldCart.class, IDS.get(0)));
            assertThat(restarted.entity(OldCart.class, "other").await(new OldCart.Add()))
                    .isEqualTo(2);
        }
    }

    private static void assertStopped(EntityRef<OldCart> cart) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThatThrownBy(() -> cart.await(new OldCart.Add()))
                        .isInstanceOf(EntityFailed.class)
                        .hasMessageContaining("a newer release has stored the event Bundled"));
    }

    private Node startOld() {
        return builder().entity(OldCart.class, OldCart::new).start();
    }

    private Node.Builder builder() {
        return Node.named("shop")
                .profile(Profile.LAN)
                .host("127.0.0.1")
                .port(0)
                .data(data)
                .shards(8);
    }
}
