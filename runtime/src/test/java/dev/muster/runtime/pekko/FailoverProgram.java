package dev.muster.runtime.pekko;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.muster.runtime.CapturedLog;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.Version;
import org.apache.pekko.actor.Actor;
import org.apache.pekko.actor.ActorCell;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorRefWithCell;
import org.apache.pekko.cluster.sharding.DDataShardCoordinator;
import org.apache.pekko.cluster.singleton.ClusterSingletonManager;
import org.apache.pekko.event.Logging;
import org.slf4j.LoggerFactory;

/**
 * Starts three nodes on the Pekko of the class path, crashes the oldest, and lets the youngest leave. Its argument is
 * the data directory.
 */
final class FailoverProgram {
    static final String PASSED = "Passed on Pekko ";

    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final String MANAGER = "/system/sharding/CounterCoordinator";
    private static final AtomicInteger NEXT_ID = new AtomicInteger();

    static final class Counter extends EventSourcedEntity<Counter, Long, Counter.Added> {
        record Add() implements Request<Counter, Long> {}

        record Get() implements Request<Counter, Seen> {}

        record Added() {}

        record Seen(String host, long count) {}

        Counter(String host) {
            super(0L);
            on(Add.class, add -> persist(new Added()).thenReply(count -> count));
            on(Get.class, get -> reply(new Seen(host, state())));
        }

        @Override
        protected Long apply(Long count, Added event) {
            return count + 1;
        }
    }

    private FailoverProgram() {}

    public static void main(String[] args) {
        try {
            run(Path.of(args[0]));
            System.out.println(PASSED + Version.current());
        } catch (RuntimeException | Error e) {
            LoggerFactory.getLogger(FailoverProgram.class).error("Failed on Pekko {}", Version.current(), e);
        } finally {
            Runtime.getRuntime().halt(0); // The crashed node cannot be closed.
        }
    }

    private static void run(Path data) {
        Node oldest = builder("oldest", data).start();
        String seed = oldest.self().node().address();
        Node survivor = builder("survivor", data).seeds(seed).start();
        Node leaver = builder("leaver", data).seeds(seed).start();
        String lost = countOnceAt("oldest", survivor);
        assertMustersCoordinatorWithoutMargin(oldest);

        ActorSystems.terminateNow(oldest.system());

        Counter.Seen recovered = await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> get(survivor, lost), seen -> !seen.host().equals("oldest"));
        assertThat(recovered.count()).isEqualTo(1);
        assertMustersCoordinatorWithoutMargin(survivor);

        String moved = countOnceAt("leaver", survivor);
        survivor.system().classicSystem().eventStream().setLogLevel(Logging.DebugLevel());
        try (CapturedLog log = new CapturedLog(DDataShardCoordinator.class.getName(), Level.DEBUG)) {
            leaver.close();

            assertThat(get(survivor, moved)).isEqualTo(new Counter.Seen("survivor", 1));
            // The shards of a region that stops without a hand-off are not deallocated one by one.
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(log.messages())
                            .anyMatch(message -> message.matches("Counter: .* deallocation completed successfully.*")));
        }
        survivor.close();
    }

    private static Node.Builder builder(String host, Path data) {
        EntitySettings settings = EntitySettings.defaults().withAskTimeout(Duration.ofSeconds(30));
        return Node.named("shop").data(data).entity(Counter.class, () -> new Counter(host), settings);
    }

    /** Returns the id of a new entity that lives on {@code host} and has stored one event. */
    private static String countOnceAt(String host, Node caller) {
        String id = await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(
                        () -> "counter-" + NEXT_ID.incrementAndGet(),
                        candidate -> get(caller, candidate).host().equals(host));
        assertThat(caller.entity(Counter.class, id).await(new Counter.Add())).isEqualTo(1);
        return id;
    }

    private static Counter.Seen get(Node caller, String id) {
        return caller.entity(Counter.class, id).await(new Counter.Get());
    }

    private static void assertMustersCoordinatorWithoutMargin(Node node) {
        DDataShardCoordinator coordinator = (DDataShardCoordinator) actorAt(node, MANAGER + "/singleton/coordinator");
        ClusterSingletonManager manager = (ClusterSingletonManager) actorAt(node, MANAGER);

        assertThat(coordinator.getClass().getName()).isEqualTo("dev.muster.sharding.pekko.CoordinatorActor");
        assertThat(coordinator.removalMargin().toMillis()).isZero();
        assertThat(manager.removalMargin().toMillis()).isZero();
    }

    private static Actor actorAt(Node node, String path) {
        ActorRef ref = node.system()
                .classicSystem()
                .actorSelection(path)
                .resolveOne(PATIENCE)
                .toCompletableFuture()
                .join();
        return ((ActorCell) ((ActorRefWithCell) ref).underlying()).actor();
    }
}
