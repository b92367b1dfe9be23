package dev.muster.sharding.cluster.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.DataRisk;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import dev.muster.sharding.bridge.startup.StoredDataCheck;
import dev.muster.sharding.testkit.simulation.FaultInjector;
import dev.muster.sharding.testkit.simulation.SimulatedApplication;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs releases one after another while the first may return. Their type deletes its events, and has namesakes. */
@SuppressWarnings("SameNameButDifferent") // each release has its own records of the same name
class CanariesTest {
    private static final EntitySettings TRIMMING =
            EntitySettings.defaults().withSnapshotEvery(10).withKeptEvents(3);

    private final MemoryContractStore contracts = new MemoryContractStore();
    private final AtomicInteger applied = new AtomicInteger();
    private final EntityType<First> first = new EntityType<>(First.class, First::new, TRIMMING);
    private final SimulatedCluster cluster = new SimulatedCluster(
            new Release(first), 1, new FaultInjector(1, strike -> false), new SimulatedCluster.Options(1, true, true));

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void a_second_canary_keeps_the_snapshot_of_the_first_release() {
        use(First.class, First::new, new First.Use(), 35);
        use(Counting.class, Counting::new, new Counting.Use(), 15);
        use(Wider.class, Wider::new, new Wider.Use(), 15);

        assertThat(use(First.class, First::new, new First.Use(), 1)).isEqualTo(66);
    }

    @Test
    void a_release_that_changes_two_namesakes_starts_writes_and_saves_snapshots() {
        use(First.class, First::new, new First.Use(), 35);
        use(Changed.class, () -> new Changed(applied), new Changed.Use(), 100);
        applied.set(0);

        assertThat(use(Changed.class, () -> new Changed(applied), new Changed.Use(), 1))
                .isEqualTo(136);
        assertThat(applied).hasValueLessThanOrEqualTo(11);
        assertThatThrownBy(() -> use(First.class, First::new, new First.Use(), 1))
                .hasMessageContaining("a value in the component fee of Data");
    }

    @Test
    void the_release_test_accepts_a_change_to_a_namesake_of_the_state(@TempDir Path folder) {
        Path file = folder.resolve("protocol.txt");
        ProtocolTable.of(List.of(first)).requireRollout(file);
        ProtocolTable next =
                ProtocolTable.of(List.of(new EntityType<>(Changed.class, () -> new Changed(applied), TRIMMING)));

        next.requireRollout(file);
        next.requireRollback(file);
    }

    /** Switches to a release, repeats a request, and returns the last reply. */
    private <E extends EventSourcedEntity<E, ?, ?>> long use(
            Class<E> type, Supplier<E> factory, Request<E, Long> request, int times) {
        cluster.switchTo(new Release(new EntityType<>(type, factory, TRIMMING)));
        cluster.scheduler().advance(Duration.ZERO);
        List<TypeProtocol> protocols =
                List.of(cluster.testNode().typeContextOf(type).protocol());
        StoredDataCheck check = new StoredDataCheck(() -> new SimulatedStoreView(cluster), protocols);
        assertThat(check.findLoss(contracts.current.findRisks(protocols))).isEmpty();
        EntityRef<E> meter = cluster.testNode().entity(type, "m");
        long reply = 0;
        for (int time = 0; time < times; time++) {
            reply = meter.await(request);
        }
        return reply;
    }

    private final class Release implements SimulatedApplication {
        private final EntityType<?> type;

        Release(EntityType<?> type) {
            this.type = type;
        }

        @Override
        public Config config() {
            return ConfigFactory.defaultReference();
        }

        @Override
        public List<EntityType<?>> entityTypes(SimulatedNode node) {
            return List.of(type);
        }

        @Override
        public void onNodeStarted(SimulatedNode node) {
            EntityTypeContext context = node.typeContextOf(type.type());
            List<TypeProtocol> protocols = List.of(context.protocol());
            ReleaseManager manager = new ReleaseManager(
                    type.type().getSimpleName(), () -> protocols, name -> context.rollout(), contracts, Runnable::run);
            List<DataRisk> searched = contracts.current.findRisks(protocols);
            manager.joinContract(searched).toCompletableFuture().join();
            manager.setMemberHashes(Set.of());
        }
    }

    record Data(long units) {}

    record Used(Billing.Data billing, Used.Data shipping) {
        static final Used ONE = new Used(new Billing.Data("iban", "note"), new Used.Data("city"));

        record Data(String city) {}

        interface Billing {
            record Data(String iban, String note) {}
        }
    }

    @Wire("Meter")
    static final class First extends EventSourcedEntity<First, Data, Used> {
        record Use() implements Request<First, Long> {}

        First() {
            super(new Data(0));
            on(Use.class, use -> persist(Used.ONE).thenReply(Data::units));
        }

        @Override
        protected Data apply(Data state, Used event) {
            return new Data(state.units() + 1);
        }
    }

    @Wire("Meter")
    static final class Changed extends EventSourcedEntity<Changed, Data, Changed.Used> {
        private final AtomicInteger applied;

        record Use() implements Request<Changed, Long> {}

        record Used(Billing.Data billing, Used.Data shipping) {
            record Data(String city, long fee) {}
        }

        interface Billing {
            @Wire(dropped = "note")
            record Data(String iban) {}
        }

        Changed(AtomicInteger applied) {
            super(new Data(0));
            this.applied = applied;
            Used used = new Used(new Billing.Data("iban"), new Used.Data("city", 5));
            on(Use.class, use -> persist(used).thenReply(Data::units));
        }

        @Override
        protected Data apply(Data state, Used event) {
            applied.incrementAndGet();
            return new Data(state.units() + 1);
        }
    }

    @Wire("Meter")
    static final class Counting extends EventSourcedEntity<Counting, Counting.Sum, Used> {
        record Use() implements Request<Counting, Long> {}

        @Wire(version = 2)
        record Sum(long units, int count) {}

        Counting() {
            super(new Sum(0, 0));
            upcastState(Data.class, old -> new Sum(old.units(), 0));
            on(Use.class, use -> persist(Used.ONE).thenReply(Sum::units));
        }

        @Override
        protected Sum apply(Sum state, Used event) {
            return new Sum(state.units() + 1, state.count() + 1);
        }
    }

    @Wire("Meter")
    static final class Wider extends EventSourcedEntity<Wider, Wider.Sum, Used> {
        record Use() implements Request<Wider, Long> {}

        @Wire(version = 2)
        record Sum(long units, long count) {}

        Wider() {
            super(new Sum(0, 0));
            upcastState(Data.class, old -> new Sum(old.units(), 0));
            on(Use.class, use -> persist(Used.ONE).thenReply(Sum::units));
        }

        @Override
        protected Sum apply(Sum state, Used event) {
            return new Sum(state.units() + 1, state.count() + 1);
        }
    }
}
