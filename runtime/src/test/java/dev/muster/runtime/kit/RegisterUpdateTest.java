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
import org.junit.jupiter.api.Test;

/** Tests {@link RegisterHandle#update} in handlers, where it is held until the commit. */
class RegisterUpdateTest {
    static final class Adder extends DurableEntity<Adder, Integer> {
        record AddTwice(boolean fails) implements Request<Adder, Long> {}

        record Read() implements Request<Adder, Long> {}

        private final EntityContext<Adder> context = EntityContext.of(this);

        Adder() {
            super(0);
            on(AddTwice.class, add -> {
                sum().update(0L, sum -> sum + 1);
                sum().update(0L, sum -> sum + 1);
                long seen = sum().value().orElseThrow();
                if (add.fails()) {
                    throw new IllegalStateException("broken");
                }
                return save(state() + 1).thenReply(saved -> seen);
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

        assertThat(kit.ask(new Adder.AddTwice(false)).reply()).isEqualTo(2);
        assertThat(kit.ask(new Adder.Read()).reply()).isEqualTo(2);
    }

    @Test
    void the_updates_of_a_handler_that_throws_have_no_effect() {
        try (ApplicationKit app = start()) {
            assertThatThrownBy(() -> app.entity(Adder.class, "a").await(new Adder.AddTwice(true)))
                    .isInstanceOf(EntityFailed.class);

            assertThat(app.entity(Adder.class, "a").await(new Adder.Read())).isZero();
        }
    }
}
