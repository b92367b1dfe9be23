package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.log.MutedThreads;
import dev.muster.sharding.bridge.RateLimitSetup;
import dev.muster.sharding.testkit.simulation.FaultInjector;
import dev.muster.sharding.testkit.simulation.SimulatedApplication;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import dev.muster.sharding.testkit.simulation.StoredEntity;
import dev.muster.sharding.testkit.simulation.UnfinishedWork;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Runs entities and workflows on three simulated nodes in virtual time. Its methods behave like those of
 * {@code ApplicationKit}, which this module cannot use, but it neither detects misuse nor shrinks a failing seed.
 */
final class ClusterKit implements AutoCloseable {
    private static final Config DEFAULTS = ConfigFactory.defaultReference().withOnlyPath("muster");

    private final SimulatedCluster cluster;
    /** The failures that the tests provoke would otherwise log thousands of warnings. */
    private final Runnable unmuteLog = MutedThreads.muteCurrent();

    /** The entity types and settings of one release. */
    record Application(List<EntityType<?>> types, Config config, Set<String> queries) implements SimulatedApplication {
        <E extends Entity<E>> Application entity(Class<E> type, Supplier<E> factory) {
            return entity(type, factory, EntitySettings.defaults());
        }

        <E extends Entity<E>> Application entity(Class<E> type, Supplier<E> factory, EntitySettings settings) {
            List<EntityType<?>> all = new ArrayList<>(types);
            all.add(new EntityType<>(type, factory, settings));
            return new Application(all, config, queries);
        }

        Application settings(Map<String, ?> values) {
            return new Application(types, ConfigFactory.parseMap(values).withFallback(config), queries);
        }

        /** Declares that the requests with these wire names are reads, in every entity type. */
        Application exposeQueries(String... names) {
            return new Application(types, config, Set.of(names));
        }

        private Application withLimiter() {
            return new Application(RateLimitSetup.withLimiter(types), config, queries);
        }

        @Override
        public List<EntityType<?>> entityTypes(SimulatedNode node) {
            return types;
        }

        @Override
        public Set<String> queriesOf(String typeName) {
            return queries;
        }
    }

    record Collected<T>(List<T> received, CompletableFuture<Void> subscription) {
        List<T> elements() {
            assertThat(subscription).isNotDone();
            return received;
        }
    }

    private ClusterKit(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    static Application application() {
        return new Application(List.of(), DEFAULTS, Set.of());
    }

    static ClusterKit of(Application application, long seed) {
        FaultInjector faults = new FaultInjector(seed, strike -> true);
        SimulatedCluster.Options options = new SimulatedCluster.Options(3, false, false);
        return new ClusterKit(new SimulatedCluster(application.withLimiter(), seed, faults, options));
    }

    static void explore(int seeds, Supplier<Application> application, Consumer<ClusterKit> scenario) {
        explore(seeds, application, Function.identity(), (unused, kit) -> scenario.accept(kit));
    }

    /** Runs the seeds from 1 to {@code seeds}. The first must repeat, and some seed must meet the requested faults. */
    static <F> void explore(
            int seeds, Supplier<F> fixture, Function<F, Application> application, BiConsumer<F, ClusterKit> scenario) {
        List<Long> fingerprints = new ArrayList<>();
        boolean requestsFaults = false;
        boolean hasMetFault = false;
        for (int run = 0; run <= seeds; run++) {
            int seed = run % seeds + 1;
            F doubles = fixture.get();
            try (ClusterKit kit = of(application.apply(doubles), seed)) {
                scenario.accept(doubles, kit);
                fingerprints.add(kit.cluster.trace().fingerprint());
                requestsFaults |= kit.cluster.faults().wasEnabled();
                hasMetFault |= !kit.cluster.faults().injected().isEmpty();
            } catch (AssertionError | RuntimeException failure) {
                throw new AssertionError("Seed " + seed + " failed: " + failure, failure);
            }
        }
        assertThat(fingerprints.get(seeds)).as("the second run of seed 1").isEqualTo(fingerprints.get(0));
        assertThat(hasMetFault).as("a fault was injected").isEqualTo(requestsFaults);
    }

    SimulatedCluster cluster() {
        return cluster;
    }

    <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
        return cluster.testNode().entity(type, id);
    }

    <E extends EventSourcedEntity<E, S, V>, S, V> Feed<V> eventsOf(Class<E> type, String id) {
        return cluster.testNode().eventsOf(type, id);
    }

    <T> Collected<T> collect(LivePublisher<T> publisher) {
        List<T> received = new ArrayList<>();
        return new Collected<>(received, publisher.forEach(received::add));
    }

    <T> T await(CompletionStage<T> stage) {
        CompletableFuture<T> future = stage.toCompletableFuture();
        cluster.scheduler().beforeBlocking(future, Long.MAX_VALUE);
        return future.join();
    }

    void advance(Duration duration) {
        cluster.scheduler().advance(duration);
    }

    void settle() {
        stopFaults();
        assertThat(UnfinishedWork.settle(cluster)).as("unfinished work").isEmpty();
    }

    void injectFaults(InjectedFault... kinds) {
        cluster.faults().enableSomeOf(List.of(kinds.length == 0 ? InjectedFault.values() : kinds));
    }

    void stopFaults() {
        cluster.faults().disableAll();
    }

    void restart() {
        cluster.restartAll();
        advance(Duration.ZERO);
    }

    void switchTo(Application release) {
        cluster.switchTo(release.withLimiter());
        advance(Duration.ZERO);
    }

    Object state(Class<?> type, String id) {
        return new StoredEntity(cluster.store(), cluster.testNode().typeContextOf(type), id).state();
    }

    List<Object> events(Class<?> type, String id) {
        return new StoredEntity(cluster.store(), cluster.testNode().typeContextOf(type), id).events();
    }

    List<String> ids(Class<?> type) {
        return StoredEntity.listIds(cluster.store(), cluster.testNode().typeContextOf(type));
    }

    Instant now() {
        return cluster.scheduler().now();
    }

    /** Returns one line for each message, commit and fault so far, with its participant and its description. */
    String trace() {
        return cluster.trace().entries().stream()
                .map(entry -> entry.from() + " " + entry.text().get())
                .collect(Collectors.joining("\n"));
    }

    @Override
    public void close() {
        try {
            cluster.scheduler().runAfterStepAction(); // Fails if another thread has interfered.
        } finally {
            cluster.close();
            unmuteLog.run();
        }
    }
}
