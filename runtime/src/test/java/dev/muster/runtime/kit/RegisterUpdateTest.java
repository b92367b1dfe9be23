package dev.muster.runtime.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.crdt.Element;
import dev.muster.crdt.RegisterHandle;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.EntityContext;
import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.Request;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests {@link RegisterHandle#update} in handlers, where it takes effect at once. */
class RegisterUpdateTest {
    static final class Adder extends DurableEntity<Adder, Integer> {
        record AddTwice() implements Request<Adder, Long> {}

        record AddAndSave(boolean isInThenRun) implements Request<Adder, Void> {}

        record Read() implements Request<Adder, Long> {}

        private final EntityContext<Adder> context = EntityContext.of(this);

        Adder() {
            super(0);
            on(AddTwice.class, add -> {
                sum().update(0L, sum -> sum + 1);
                sum().update(0L, sum -> sum + 1);
                return reply(sum().value().orElseThrow());
            });
            on(AddAndSave.class, add -> {
                if (add.isInThenRun()) {
                    return save(5).thenRun(saved -> sum().update(0L, sum -> sum + saved))
                            .thenDone();
                }
                sum().update(0L, sum -> sum + state());
                return save(5).thenDone();
            });
            on(Read.class, read -> reply(sum().value().orElse(0L)));
        }

        private RegisterHandle<Long> sum() {
            return context.replicated().registers().get("sum", Element.longs());
        }
    }

    private static ApplicationKit start() {
        return ApplicationKit.of(Node.named("adders").entity(Adder.class, Adder::new), 1);
    }

    @Test
    void a_handler_reads_its_own_updates_and_each_counts_once() {
        EntityKit<Adder> kit = EntityKit.of(Adder::new, "a");

        assertThat(kit.ask(new Adder.AddTwice()).reply()).isEqualTo(2);
        assertThat(kit.ask(new Adder.Read()).reply()).isEqualTo(2);
    }

    @Test
    void a_handler_that_stores_must_update_in_then_run() {
        try (ApplicationKit app = start()) {
            var adder = app.entity(Adder.class, "a");
            assertThatThrownBy(() -> adder.await(new Adder.AddAndSave(false)))
                    .isInstanceOf(EntityFailed.class)
                    .hasMessageContaining("thenRun");

            app.advance(Duration.ofMinutes(1));
            adder.await(new Adder.AddAndSave(true));

            assertThat(adder.await(new Adder.Read())).isEqualTo(5);
        }
    }
}
