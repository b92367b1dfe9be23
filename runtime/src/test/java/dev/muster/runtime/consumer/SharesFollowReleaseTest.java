package dev.muster.runtime.consumer;

import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class SharesFollowReleaseTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    private Path data;

    static final class Till extends DurableEntity<Till, Integer> {
        record Add(int count) implements Request<Till, Integer> {}

        Till() {
            super(0);
            on(Add.class, add -> save(state() + add.count()).thenReply(total -> total));
        }
    }

    @Wire("Cart")
    static final class OldCart extends EventSourcedEntity<OldCart, Integer, OldCart.Paid> {
        record Paid(int cents) {}

        record Pay() implements Request<OldCart, Boolean> {}

        OldCart() {
            super(0);
            on(OldCart.Pay.class, pay -> persist(new OldCart.Paid(1)).thenReply(total -> false));
        }

        @Override
        protected Integer apply(Integer total, OldCart.Paid paid) {
            return total + paid.cents();
        }
    }

    @Wire("Cart")
    static final class NewCart extends EventSourcedEntity<NewCart, Integer, NewCart.Paid> {
        record Paid(int cents, String note) {}

        record Pay() implements Request<NewCart, Boolean> {}

        NewCart() {
            super(0);
            on(NewCart.Pay.class, pay -> persist(new NewCart.Paid(1, "thanks")).thenReply(total -> true));
        }

        @Override
        protected Integer apply(Integer total, NewCart.Paid paid) {
            return total + paid.cents();
        }
    }

    @Test
    void events_with_a_new_component_are_consumed_while_the_old_node_still_runs() {
        try (Node old = builder()
                .entity(OldCart.class, OldCart::new)
                .consumer("till", OldCart.class, (event, to) -> to.send(Till.class, "till", new Till.Add(1)))
                .start()) {
            old.entity(OldCart.class, "first").await(new OldCart.Pay());
            awaitTotal(old, 1);
            try (Node next = builder()
                    .seeds(old.self().node().address())
                    .entity(NewCart.class, NewCart::new)
                    .consumer("till", NewCart.class, (event, to) -> to.send(Till.class, "till", new Till.Add(1)))
                    .start()) {
                AtomicInteger payments = new AtomicInteger(1);

                for (int withNote = 0; withNote < 30; withNote++) {
                    await().atMost(PATIENCE)
                            .pollInterval(Duration.ofMillis(10))
                            .until(() -> next.entity(NewCart.class, "c" + payments.incrementAndGet())
                                    .await(new NewCart.Pay()));
                }

                awaitTotal(next, payments.get());
            }
        }
    }

    private static void awaitTotal(Node node, int total) {
        await().atMost(PATIENCE).until(() -> node.entity(Till.class, "till").await(new Till.Add(0)) == total);
    }

    private Node.Builder builder() {
        return Node.named("shop")
                .profile(Profile.LAN)
                .host("127.0.0.1")
                .port(0)
                .data(data)
                .shards(16)
                .entity(Till.class, Till::new);
    }
}
