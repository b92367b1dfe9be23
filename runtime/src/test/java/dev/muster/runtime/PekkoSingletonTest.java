package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import dev.muster.runtime.shutdown.ResourceStack;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs an application's own cluster singleton, which does not check the node lease, beside Muster's entities. */
@Tag("slow")
@Tag("real-time")
class PekkoSingletonTest {
    private static final String GIVE_UP_AFTER = "muster.downing.local.give-up-after";
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    private final ResourceStack resources = new ResourceStack();
    private final List<String> events = new CopyOnWriteArrayList<>();

    @AfterEach
    void stop() {
        System.clearProperty(GIVE_UP_AFTER);
        ConfigFactory.invalidateCaches();
        resources.close();
    }

    @Test
    void a_singleton_restarts_only_after_its_cut_off_node_has_stopped_and_entities_do_not_wait(@TempDir Path data)
            throws IOException {
        System.setProperty(GIVE_UP_AFTER, "300s");
        ConfigFactory.invalidateCaches();
        int bound = NodeStartTest.freePort();
        Relay proxy = resources.add(Relay.between(0, bound));
        Node oldest = start(Node.named("shop")
                .data(data)
                .host("127.0.0.1")
                .port(proxy.port())
                .bind("127.0.0.1", bound));
        oldest.entity(Tally.class, "a").await(new Tally.Add(1));
        Node survivor =
                start(Node.named("shop").data(data).seeds(oldest.self().node().address()));
        start(Node.named("shop").data(data).seeds(oldest.self().node().address()));
        await().atMost(PATIENCE).until(() -> !events.isEmpty());

        proxy.close();

        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> survivor.entity(Tally.class, "a").await(new Tally.Get()) == 1);
        assertThat(events).containsOnlyOnce("started");
        await().atMost(PATIENCE).until(() -> events.size() == 3);
        assertThat(events).containsExactly("started", "stopped", "started");
    }

    private Node start(Node.Builder builder) {
        Node node = resources.add(builder.entity(Tally.class, Tally::new).start());
        Behavior<String> singleton = Behaviors.setup(context -> {
            events.add("started");
            return Behaviors.receive(String.class)
                    .onSignal(PostStop.class, signal -> {
                        events.add("stopped");
                        return Behaviors.same();
                    })
                    .build();
        });
        ClusterSingleton.get(node.system()).init(SingletonActor.of(singleton, "scheduler"));
        return node;
    }
}
