package dev.muster.runtime.context;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.crdt.Level;
import dev.muster.crdt.SessionToken;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.MDC;

/** Code on a shared thread gets neither the request context nor the MDC entries of other code. */
@Tag("extended")
class CallbackContextTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private static Node.Builder application() {
        return Node.named("callbacks")
                .entity(Ledger.class, Ledger::new)
                .consumer("idle", Ledger.class, (event, to) -> {});
    }

    private static CompletionStage<String> attachAsAnn(CompletionStage<?> stage) {
        return RequestContext.of("user", "ann")
                .runAsCurrent(() -> stage.handleAsync(
                        (value, failure) -> Ledger.user(),
                        task -> RequestContext.of("user", "bob").runAsCurrent(() -> {
                            task.run();
                            return task;
                        })));
    }

    @Test
    @Tag("real-time")
    void the_stages_of_a_node_bind_their_callbacks(@TempDir Path data) {
        try (Node node = application().data(data).shards(4).start()) {
            EntityRef<Ledger> ledger = node.entity(Ledger.class, "a");

            List<CompletionStage<?>> stages = List.of(
                    ledger.ask(new Ledger.WhoAmI()),
                    ledger.ask(new Ledger.WhoAmI()).thenApply(String::length),
                    ledger.once("key").ask(new Ledger.Note("x")),
                    node.where(Ledger.class, "a"),
                    node.consumer("idle").status(),
                    node.consumer("idle").skip("a", 1),
                    node.consumer("idle").pause(),
                    node.flush(Level.MAJORITY, PATIENCE),
                    node.catchUp(SessionToken.NONE, PATIENCE),
                    node.counters().get("c").read(Level.MAJORITY, PATIENCE));

            assertThat(stages)
                    .map(stage -> attachAsAnn(stage).toCompletableFuture().join())
                    .containsOnly("ann");
        }
    }

    @Test
    void the_stages_of_the_kit_bind_their_callbacks() {
        try (ApplicationKit kit = ApplicationKit.of(application(), 1)) {
            List<CompletionStage<?>> stages = List.of(
                    kit.entity(Ledger.class, "a").ask(new Ledger.WhoAmI()),
                    kit.entity(Ledger.class, "a").once("key").ask(new Ledger.Note("x")));

            assertThat(stages).map(stage -> kit.await(attachAsAnn(stage))).containsOnly("ann");
        }
    }

    static final class Cart extends Entity<Cart> {
        record Checkout() implements Request<Cart, Void> {}

        Cart(CompletableFuture<String> rate, List<CompletionStage<String>> bookings) {
            on(Checkout.class, checkout -> {
                EntityRef<Ledger> ledger = entity(Ledger.class, "a");
                bookings.add(rate.thenCompose(any -> ledger.ask(new Ledger.WhoAmI())));
                return done();
            });
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"bob", ""})
    void a_callback_on_a_plain_future_does_not_send_as_whoever_completes_it(String completer) {
        CompletableFuture<String> rate = new CompletableFuture<>();
        List<CompletionStage<String>> bookings = new ArrayList<>();
        try (ApplicationKit kit =
                ApplicationKit.of(application().entity(Cart.class, () -> new Cart(rate, bookings)), 1)) {
            kit.await(kit.entity(Cart.class, "a")
                    .withContext(RequestContext.of("user", "ann"))
                    .ask(new Cart.Checkout()));
            if (!completer.isEmpty()) {
                bookings.add(
                        rate.thenCompose(any -> kit.entity(Ledger.class, "a").ask(new Ledger.WhoAmI())));
            }

            (completer.isEmpty() ? RequestContext.empty() : RequestContext.of("user", completer))
                    .runAsCurrent(() -> rate.complete("1.08"));

            assertThat(bookings)
                    .isNotEmpty()
                    .allSatisfy(booking -> assertThatThrownBy(() -> kit.await(booking))
                            .hasMessageContaining("withContext(RequestContext.current())"));
        }
    }

    static final class Careless extends Entity<Careless> {
        record Run(boolean pipes) implements Request<Careless, Void> {}

        Careless(Runnable code) {
            on(Run.class, run -> {
                code.run();
                if (run.pipes()) {
                    pipeBlocking(() -> {
                        code.run();
                        return new Run(false);
                    });
                }
                return done();
            });
        }
    }

    @Test
    void mdc_entries_end_with_their_handler_pipe_or_consumer() {
        List<String> found = new ArrayList<>();
        Runnable code = () -> {
            found.add(MDC.get("order"));
            MDC.put("order", "left behind");
        };
        Node.Builder application = application()
                .entity(Careless.class, () -> new Careless(code))
                .consumer("careless", Ledger.class, (event, to) -> code.run());
        MDC.put("order", "the test's");
        try (ApplicationKit kit = ApplicationKit.of(application, 1)) {
            for (int round = 0; round < 2; round++) {
                kit.entity(Careless.class, "a").tell(new Careless.Run(true));
                kit.entity(Ledger.class, "a").tell(new Ledger.Note("x"));
            }
            kit.advance(PATIENCE);

            assertThat(found).hasSizeGreaterThanOrEqualTo(8).containsOnly("the test's");
        } finally {
            MDC.clear();
        }
    }
}
