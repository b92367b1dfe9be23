package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Needs a real node, because the kit starts the timeout of an attempt only when it is sent. */
@Tag("slow")
@Tag("real-time")
class KeyedAskFromHandlerTest {
    public static final class Till extends DurableEntity<Till, Long> {
        public record Charge(long cents) implements Request<Till, Long> {}

        Till() {
            super(0L);
            on(Charge.class, charge -> save(state() + charge.cents()).thenReply(total -> total));
        }
    }

    public static final class Order extends Entity<Order> {
        public record PayAndFail() implements Request<Order, Void> {}

        Order(Consumer<CompletionStage<Long>> onAsked) {
            on(PayAndFail.class, pay -> {
                // Long enough for a second attempt.
                onAsked.accept(entity(Till.class, "t").once("pay").ask(new Till.Charge(500), Duration.ofSeconds(6)));
                throw new IllegalStateException("planted");
            });
        }
    }

    @Test
    void no_attempt_leaves_a_handler_that_has_failed(@TempDir Path data) {
        CompletableFuture<CompletionStage<Long>> asked = new CompletableFuture<>();
        try (Node node = Node.named("held")
                .port(0)
                .data(data)
                .entity(Till.class, Till::new)
                .entity(Order.class, () -> new Order(asked::complete))
                .start()) {
            node.entity(Order.class, "o").tell(new Order.PayAndFail());

            assertThatThrownBy(asked.join().toCompletableFuture()::join).hasCauseInstanceOf(AskTimeout.class);
            assertThat(node.entity(Till.class, "t").await(new Till.Charge(0))).isZero();
        }
    }
}
