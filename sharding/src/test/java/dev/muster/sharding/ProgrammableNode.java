package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.delivery.Outbox;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** A node that hosts {@link Programmable} entities. */
record ProgrammableNode(ActorTestKit kit, Sharding sharding) implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofMinutes(1);

    static ProgrammableNode start(Path snapshots, EntitySettings settings) {
        return on(TestNode.start(snapshots, Map.of()), settings);
    }

    static ProgrammableNode on(ActorTestKit kit, EntitySettings settings) {
        List<EntityType<?>> types = List.of(new EntityType<>(Programmable.class, Programmable::new, settings));
        return new ProgrammableNode(
                kit,
                Sharding.start(kit.system(), types, ShardingSettings.defaults().withShards(4)));
    }

    static ConditionFactory patiently() {
        return Awaitility.await().atMost(PATIENCE).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(20));
    }

    EntityRef<Programmable> entity(String id) {
        return sharding.entity(Programmable.class, id);
    }

    void run(String id, Function<Programmable, Effect<Void>> script) {
        entity(id).await(Programmable.run(script));
    }

    List<String> notes(String id) {
        return entity(id).await(new Programmable.Notes());
    }

    void awaitNotes(String id, String... notes) {
        patiently().untilAsserted(() -> assertThat(notes(id)).containsExactly(notes));
    }

    int unanswered(String id) {
        return sharding.unanswered(Programmable.class).stream()
                .filter(sender -> sender.id().equals(id))
                .mapToInt(UnansweredMessages::count)
                .sum();
    }

    @Override
    public void close() {
        kit.shutdownTestKit();
    }

    /** Overfills an outbox, so that the entity's next {@code Run} waits until "bank" has answered the given message. */
    void fillOutbox(String id, Programmable.Run last) {
        Programmable.Run unanswerable = Programmable.run(receiver -> receiver.replyLater(new Waiting<>()));
        assertThat(entity(id)
                        .ask(
                                Programmable.run(self -> self.send(
                                                "silent", Collections.nCopies(Outbox.MAX_MESSAGES, unanswerable))
                                        .thenDone()),
                                PATIENCE))
                .succeedsWithin(PATIENCE);
        assertThat(entity(id)
                        .ask(
                                Programmable.run(
                                        self -> self.send("bank", List.of(last)).thenDone()),
                                PATIENCE))
                .succeedsWithin(PATIENCE);
    }
}
