package dev.muster.runtime.context;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.runtime.Node;
import dev.muster.runtime.live.Recorder;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** One real node sends requests with contexts to an entity on another. */
@Tag("real-time")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("extended")
class ContextsBetweenNodesTest {
    private static final Duration LONG = Duration.ofMinutes(1);

    private final Queue<Visit> visits = new ConcurrentLinkedQueue<>();
    private Node sender;
    private Node owner;
    private String remoteId;

    record Visit(String text, String node, RequestContext context) {}

    static final class Echo extends DurableEntity<Echo, Integer> {
        /** Replies with the user. */
        record Say(String text, boolean isSlow) implements Request<Echo, String> {}

        record Where() implements Request<Echo, String> {}

        record Who() implements Request<Echo, String> {}

        Echo(String node, Queue<Visit> visits) {
            super(0);
            on(Say.class, say -> {
                if (say.isSlow() && node.equals("owner")) {
                    LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
                }
                visits.add(new Visit(say.text(), node, RequestContext.current()));
                return reply(Ledger.user());
            });
            on(Where.class, where -> reply(node));
            on(Who.class, who -> reply(Ledger.user()));
        }
    }

    @BeforeAll
    void start(@TempDir Path data) {
        sender = node("sender", data).start();
        owner = node("owner", data).seeds(sender.self().node().address()).start();
        remoteId = await().atMost(LONG)
                .until(
                        () -> IntStream.range(0, 16)
                                .mapToObj(Integer::toString)
                                .filter(id -> sender.entity(Echo.class, id)
                                        .await(new Echo.Where())
                                        .equals("owner"))
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    @AfterAll
    void stop() {
        owner.close();
        sender.close();
    }

    @Test
    void asks_tells_and_keyed_asks_keep_their_contexts() {
        as("tell").tell(new Echo.Say("tell", false));
        as("ask").await(new Echo.Say("ask", false));
        as("once").once("key").await(new Echo.Say("once", false));
        sender.entity(Echo.class, remoteId).await(new Echo.Say("plain", false));

        assertThat(visits)
                .containsSubsequence(
                        new Visit("tell", "owner", contextOf("tell")),
                        new Visit("ask", "owner", contextOf("ask")),
                        new Visit("once", "owner", contextOf("once")),
                        new Visit("plain", "owner", RequestContext.empty()));
    }

    @Test
    void each_watch_of_one_query_keeps_its_own_context() {
        Recorder<String> ann = Recorder.of(as("ann").watch(new Echo.Who()));
        Recorder<String> bob = Recorder.of(as("bob").watch(new Echo.Who()));

        await().atMost(LONG).until(() -> !ann.elements.isEmpty() && !bob.elements.isEmpty());
        ann.subscription.cancel();
        bob.subscription.cancel();

        assertThat(ann.elements).containsExactly("ann");
        assertThat(bob.elements).containsExactly("bob");
    }

    @Test
    void a_request_that_is_sent_in_chunks_keeps_the_largest_context() {
        RequestContext largest = RequestContext.of("user", "é".repeat((RequestContext.MAX_BYTES - 6) / 2));

        String user = sender.entity(Echo.class, remoteId)
                .withContext(largest)
                .await(new Echo.Say("x".repeat(1 << 20), false));

        assertThat(largest.get("user")).contains(user);
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void requests_that_a_leaving_node_hands_back_keep_their_contexts() {
        LongAdder handedBack = ShardingStats.of(owner.system()).handedBackRequests;
        visits.clear();
        List<String> users = new ArrayList<>();
        Map<String, CompletableFuture<String>> replies = new HashMap<>();
        for (int index = 0; index < 300; index++) {
            String user = "user-" + index;
            Echo.Say say = new Echo.Say(user, true);
            users.add(user);
            switch (index % 3) {
                case 0 -> as(user).tell(say);
                case 1 -> replies.put(user, as(user).ask(say).toCompletableFuture());
                default -> replies.put(user, as(user).once(user).ask(say).toCompletableFuture());
            }
        }
        await().atMost(LONG).until(() -> !visits.isEmpty());

        owner.close();

        replies.forEach((user, reply) -> assertThat(reply.join()).isEqualTo(user));
        await().atMost(LONG)
                .untilAsserted(() -> assertThat(visits).extracting(Visit::text).containsAll(users));
        assertThat(visits).allMatch(visit -> visit.context().equals(contextOf(visit.text())));
        assertThat(handedBack.sum()).as("requests that were handed back").isGreaterThanOrEqualTo(3);
    }

    private Node.Builder node(String name, Path data) {
        return Node.named("contexts")
                .data(data)
                .shards(2)
                .host("127.0.0.1")
                .port(0)
                .entity(
                        Echo.class,
                        () -> new Echo(name, visits),
                        EntitySettings.defaults().withAskTimeout(LONG));
    }

    private EntityRef<Echo> as(String user) {
        return sender.entity(Echo.class, remoteId).withContext(contextOf(user));
    }

    private static RequestContext contextOf(String user) {
        return RequestContext.of("user", user).with("tenant", "acme");
    }
}
