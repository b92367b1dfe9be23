package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.entities.delivery.WakeupScheduleActor.Register;
import dev.muster.entities.shard.ShardHost;
import dev.muster.sharding.cluster.routing.ShardStorageActors;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests registrations that are sent to a wake-up schedule whose actor is stopping. The actor reports a failed write
 * just before it stops, so a registration that is sent from that callback always finds it stopping.
 */
@Tag("real-time")
@Tag("extended")
class WakeupRegistrationsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final EntityType<Payer> TYPE = EntityType.of(Payer.class, Payer::new);

    private final CompletableFuture<Optional<Throwable>> lateFailure = new CompletableFuture<>();
    private final CompletableFuture<ShardStorageActors> storage = new CompletableFuture<>();
    private ActorTestKit node;

    @BeforeEach
    void start(@TempDir Path snapshots) {
        node = TestNode.start(snapshots, Map.of());
        ShardHost host = new ReleaseHost<>(node, TYPE).shardHost();
        ((ExtendedActorSystem) node.system().classicSystem())
                .systemActorOf(Props.create(Owner.class, () -> new Owner(host)), "owner");
    }

    @AfterEach
    void stop() {
        FencingJournal.REFUSING.set(false);
        node.shutdownTestKit();
    }

    @Test
    void a_registration_is_stored_although_the_previous_write_has_failed() {
        FencingJournal.REFUSING.set(true);

        register("early", () -> {
            FencingJournal.REFUSING.set(false);
            registerLate();
        });

        assertThat(lateFailure).succeedsWithin(PATIENCE).isEqualTo(Optional.empty());
    }

    @Test
    void a_registration_fails_if_the_store_keeps_failing() {
        FencingJournal.REFUSING.set(true);

        register("early", this::registerLate);

        assertThat(lateFailure).succeedsWithin(PATIENCE).isNotEqualTo(Optional.empty());
    }

    @Test
    void a_command_does_not_overtake_those_that_wait_for_the_schedule_to_start() {
        List<Integer> confirmed = new CopyOnWriteArrayList<>();
        List<Integer> numbers = IntStream.range(0, 2000).boxed().toList();

        for (int number : numbers) {
            send(new Register("e" + number, tomorrowMillis(), failure -> confirmed.add(failure == null ? number : -1)));
        }

        await().atMost(PATIENCE).until(() -> confirmed.size() == numbers.size());
        assertThat(confirmed).isEqualTo(numbers);
    }

    private void send(Register registration) {
        storage.join().sendWakeupCommand(registration);
    }

    private void register(String entityId, Runnable whenAnswered) {
        send(new Register(entityId, tomorrowMillis(), failure -> whenAnswered.run()));
    }

    private void registerLate() {
        send(new Register("late", tomorrowMillis(), failure -> lateFailure.complete(Optional.ofNullable(failure))));
    }

    private static long tomorrowMillis() {
        return Instant.now().plus(Duration.ofDays(1)).toEpochMilli();
    }

    private final class Owner extends AbstractActorWithTimers {
        private final ShardStorageActors storageActors;

        Owner(ShardHost host) {
            storageActors = new ShardStorageActors(getContext(), getTimers(), TestProtocols.of(TYPE), 0, host);
            storage.complete(storageActors);
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder().matchAny(storageActors::tryHandle).build();
        }
    }
}
