package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.NodeAccess;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.RequestRejected;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("extended")
@Tag("real-time")
class RefusedMessagesResetTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private volatile RequestContext context = RequestContext.empty();
    private final Queue<String> sent = new ConcurrentLinkedQueue<>();

    static final class Account extends EventSourcedEntity<Account, Integer, Account.Added> {
        record Added() {}

        record Add() implements Request<Account, Void> {}

        record Erase() implements Request<Account, Void> {}

        Account() {
            super(0);
            on(Add.class, add -> persist(new Added()).thenDone());
            on(Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected Integer apply(Integer state, Added event) {
            return state + 1;
        }
    }

    static final class Directory extends DurableEntity<Directory, String> {
        record Append(String text) implements Request<Directory, Void> {}

        record Get() implements Request<Directory, String> {}

        Directory() {
            super("");
            checkRequests((request, context) -> {
                if (request instanceof Append && context.isEmpty()) {
                    throw new RequestRejected("no tenant");
                }
            });
            on(Append.class, append -> save(state() + append.text()).thenDone());
            on(Get.class, get -> reply(state()));
        }
    }

    @Test
    void a_reset_replaces_refused_events_and_erasures(@TempDir Path data) {
        try (Node node = start(data)) {
            eraseAndAwaitRefusal(node);
            join(node.entity(Account.class, "a").ask(new Account.Add(), TIMEOUT));
            join(node.entity(Account.class, "a").ask(new Account.Add(), TIMEOUT));
            // An event that is handled with the tenant is not refused, and would be delivered before the replay too.
            await().atMost(TIMEOUT).until(() -> String.join("", sent).endsWith("erasure;event;event;"));
            context = RequestContext.of("tenant", "acme");

            join(node.consumer("copy").reset());
            join(node.consumer("copy").resume());

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(
                                    node.entity(Directory.class, "acme").await(new Directory.Get()))
                            .isEqualTo("erasure;event;event;"));
        }
    }

    @Test
    void a_refused_erasure_stays_unless_it_will_be_replayed(@TempDir Path data) {
        try (Node node = start(data)) {
            eraseAndAwaitRefusal(node);
            var services = NodeAccess.components(node).services();
            var withoutHandler = new DeliveryBarrier(services, "copy|Account", Duration.ZERO, false, () -> {});
            var withoutRewind = new DeliveryBarrier(services, "copy|Account", TIMEOUT, true, () -> {
                throw new IllegalStateException("cannot rewind");
            });

            assertThatThrownBy(withoutHandler::awaitAllDelivered).hasMessageContaining("an erasure handler");
            assertThatThrownBy(withoutRewind::awaitAllDelivered).hasMessage("cannot rewind");

            assertThat(join(node.consumer("copy").stalledShares())).hasSize(1);
        }
    }

    private Node start(Path data) {
        return Node.named("refusals")
                .data(data)
                .shards(4)
                .entity(Account.class, Account::new)
                .entity(Directory.class, Directory::new)
                .consumer(
                        "copy",
                        Account.class,
                        (event, to) -> append(to, "event;"),
                        (erasure, to) -> append(to, "erasure;"))
                .start();
    }

    private void append(Sender to, String text) {
        to.withContext(context).send(Directory.class, "acme", new Directory.Append(text));
        sent.add(text);
    }

    private static void eraseAndAwaitRefusal(Node node) {
        join(node.entity(Account.class, "a").ask(new Account.Add(), TIMEOUT));
        join(node.entity(Account.class, "a").ask(new Account.Erase(), TIMEOUT));
        await().atMost(TIMEOUT)
                .until(() -> !join(node.consumer("copy").stalledShares()).isEmpty());
    }

    private static <T> T join(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }
}
