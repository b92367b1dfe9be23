package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.membership.NodeLease;
import dev.muster.sharding.cluster.release.ApplicationStart;
import dev.muster.sharding.cluster.release.ReleaseManager;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.InternalActorRef;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests entities on a node that has lost its lease. The tests cause the loss by suspending the actor that renews the
 * lease.
 */
@Tag("real-time")
@Tag("extended")
class LostLeaseTest {
    private ActorTestKit kit;
    private Sharding sharding;

    @BeforeEach
    void start(@TempDir Path snapshots) {
        kit = TestNode.start(
                snapshots,
                Map.of(
                        "pekko.cluster.downing-provider-class",
                        "dev.muster.membership.lease.MusterDowning",
                        "muster.downing.hosts-ask-for-lease",
                        "on"));
        sharding = Sharding.start(
                kit.system(),
                List.of(
                        new EntityType<>(Purse.class, Purse::new, TestNode.PATIENT),
                        new EntityType<>(Counter.class, Counter::new, TestNode.PATIENT),
                        new EntityType<>(
                                Resident.class,
                                Resident::new,
                                TestNode.PATIENT
                                        .withRemember(Remember.ENTITIES)
                                        .withRestartBackoff(Duration.ofHours(1), Duration.ofHours(1))),
                        new EntityType<>(Payer.class, Payer::new, TestNode.PATIENT),
                        new EntityType<>(Gadget.class, Gadget::new, TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(8));
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .until(() -> NodeLease.of(kit.system()).isValid());
    }

    @AfterEach
    void stop() {
        openGate();
        kit.shutdownTestKit();
    }

    @Test
    void without_a_lease_an_active_entity_rejects_requests_and_its_timers_wait() {
        EntityRef<Gadget> gadget = sharding.entity(Gadget.class, "g");
        gadget.await(new Gadget.Arm(Duration.ofMillis(10)));

        loseLease();

        assertThatExceptionOfType(NotOwner.class)
                .isThrownBy(() -> gadget.await(new Gadget.Ticks()))
                .withMessage("Gadget [g] is not served here: this node has no lease, because too few members can "
                        + "reach it; nothing was done");
        assertThat(sharding.counters().deliveries().fenced()).isPositive();
    }

    @Test
    void without_a_lease_an_event_sourced_entity_rejects_requests_and_does_not_start() {
        EntityRef<Counter> known = sharding.entity(Counter.class, "known");
        known.await(new Counter.Add(1));

        loseLease();

        assertThatExceptionOfType(NotOwner.class).isThrownBy(() -> known.await(new Counter.Add(1)));
        for (int time = 0; time < 3; time++) {
            assertThatExceptionOfType(NotOwner.class)
                    .as("also again and again, as it has not failed itself")
                    .isThrownBy(() -> sharding.entity(Counter.class, "new").await(new Counter.Add(1)))
                    .withMessage("Counter [new] is not served here: this node has no lease, because too few "
                            + "members can reach it; nothing was done");
        }
    }

    @Test
    void a_write_that_was_waiting_for_its_wakeup_is_not_applied() {
        EntityRef<Payer> payer = sharding.entity(Payer.class, "p");
        payer.await(new Payer.Notes());
        FencingJournal.GATE.set(new CompletableFuture<>());
        CompletionStage<Integer> paid = payer.ask(new Payer.Pay("purse", 5));

        InternalActorRef renewing = loseLease();
        openGate();

        assertThat(paid)
                .failsWithin(Duration.ofMinutes(1))
                .withThrowableThat()
                .havingCause()
                .withMessageEndingWith("the write was not started")
                .isInstanceOfSatisfying(
                        NotOwner.class, refusal -> assertThat(refusal.outcome()).isEqualTo(RequestOutcome.NOT_APPLIED));
        regainLease(renewing);
        assertThat(payer.await(new Payer.Notes())).isEmpty();
    }

    @Test
    void a_keyed_request_whose_write_was_not_started_is_retried() {
        EntityRef<Payer> payer = sharding.entity(Payer.class, "p");
        payer.await(new Payer.Notes());
        FencingJournal.GATE.set(new CompletableFuture<>());
        CompletionStage<Integer> paid = payer.once("key").ask(new Payer.Pay("purse", 5));

        InternalActorRef renewing = loseLease();
        openGate();
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .until(() -> sharding.counters().deliveries().fenced() > 0);
        regainLease(renewing);

        assertThat(paid).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(1);
    }

    @Test
    void tells_outlast_a_write_that_fails_without_a_lease() {
        EntityRef<Counter> counter = sharding.entity(Counter.class, "told");
        counter.await(new Counter.Add(1));
        CompletableFuture<Void> gate = new CompletableFuture<>();
        FencingJournal.GATE.set(gate);
        counter.tell(new Counter.Add(10)); // It is stored, and only its acknowledgment fails.
        counter.tell(new Counter.Add(100));
        CompletionStage<Long> last = counter.ask(new Counter.Get());
        Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> gate.getNumberOfDependents() > 0);

        InternalActorRef renewing = loseLease();
        gate.completeExceptionally(new IllegalStateException("the store is cut off"));
        assertThat(last).failsWithin(Duration.ofMinutes(1));
        openGate();
        regainLease(renewing);

        assertThat(counter.await(new Counter.Get())).isEqualTo(111);
    }

    @Test
    void a_remembered_entity_serves_as_soon_as_the_lease_is_back() {
        EntityRef<Resident> resident = sharding.entity(Resident.class, "r");
        InternalActorRef renewing = loseLease();
        for (int time = 0; time < 3; time++) {
            assertThatExceptionOfType(NotOwner.class).isThrownBy(() -> resident.await(new Resident.Greet()));
        }

        regainLease(renewing);

        assertThat(resident.await(new Resident.Greet())).isEqualTo("hello");
    }

    /** A node without a lease may have been removed, so it cannot be sure that no member runs another release. */
    @Test
    void the_release_contract_is_settled_only_with_a_lease() {
        ExtendedActorSystem system = (ExtendedActorSystem) kit.system().classicSystem();
        new ReleaseManager(system, "former")
                .joinContract()
                .toCompletableFuture()
                .join();
        ProtocolRegistry.of(system).register(TestProtocols.of(EntityType.of(NewType.class, NewType::new)));
        ReleaseManager next = new ReleaseManager(system, "next");
        next.joinContract().toCompletableFuture().join();
        Callable<Boolean> isSettled = () ->
                next.readContract().toCompletableFuture().join().absentTypes().isEmpty();
        InternalActorRef renewing = loseLease();

        ApplicationStart.of(system).complete();
        next.startWatchingMembers(system, false);

        Awaitility.await()
                .during(Duration.ofMillis(1500))
                .atMost(Duration.ofMinutes(1))
                .until(() -> !isSettled.call());
        renewing.resume(null);
        Awaitility.await().atMost(Duration.ofMinutes(1)).until(isSettled);
    }

    static final class Resident extends Entity<Resident> {
        record Greet() implements Request<Resident, String> {}

        Resident() {
            on(Greet.class, greet -> reply("hello"));
        }
    }

    static final class NewType extends DurableEntity<NewType, Long> {
        NewType() {
            super(0L);
        }
    }

    private static void openGate() {
        FencingJournal.GATE.getAndSet(CompletableFuture.completedFuture(null)).complete(null);
    }

    private void regainLease(InternalActorRef renewing) {
        renewing.resume(null);
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .until(() -> NodeLease.of(kit.system()).isValid());
    }

    /** Returns the suspended actor that renews the lease. */
    private InternalActorRef loseLease() {
        ActorRef renewing = Adapter.toClassic(kit.system())
                .actorSelection("/system/cluster/core/daemon/downingProvider")
                .resolveOne(Duration.ofMinutes(1))
                .toCompletableFuture()
                .join();
        ((InternalActorRef) renewing).suspend();
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .until(() -> !NodeLease.of(kit.system()).isValid());
        return (InternalActorRef) renewing;
    }
}
