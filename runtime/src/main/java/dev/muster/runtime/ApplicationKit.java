package dev.muster.runtime;

import dev.muster.crdt.ReplicatedData;
import dev.muster.entities.foundation.subscription.EntityTopic;
import dev.muster.entities.foundation.subscription.TopicEntity;
import dev.muster.runtime.coordination.Cells;
import dev.muster.runtime.coordination.Locks;
import dev.muster.runtime.kit.DeclaredApplication;
import dev.muster.runtime.kit.GuardedFeed;
import dev.muster.runtime.kit.GuardedRef;
import dev.muster.runtime.kit.GuardedTopic;
import dev.muster.runtime.kit.GuardedViewQuery;
import dev.muster.runtime.kit.SeedExplorer;
import dev.muster.runtime.kit.SeedRun;
import dev.muster.runtime.kit.SimulatedReplication;
import dev.muster.runtime.kit.TraceFormat;
import dev.muster.runtime.source.Source;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Feed;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.Topic;
import dev.muster.sharding.Update;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import dev.muster.sharding.testkit.simulation.StoredEntity;
import dev.muster.sharding.testkit.simulation.Trace;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs a whole application in a unit test: on one thread, in virtual time, and with faults that a seed selects.
 *
 * <pre>{@code
 * ApplicationKit.explore(1000, Bank::node, app -> {
 *     app.entity(Account.class, "a").await(new Deposit(1000));
 *     app.injectFaults();
 *     app.entity(Transfer.class, "1").once("start").ask(Transfer.start(new Plan("a", "b", 300)));
 *     app.advance(Duration.ofDays(1)); // Faults strike here.
 *     app.settle();
 *     assertThat(balance(app, "a") + balance(app, "b")).isEqualTo(1000);
 * });
 * }</pre>
 *
 * <p>The kit takes the builder that the application starts its nodes with, and runs its entities, workflows, reminders,
 * outbox messages, consumers, sources, schedules, replicated data, locks and cells on three simulated nodes. They are run by the same code as on a real node. Only the
 * clock, the threads, the network and the store are replaced, and no port or file is opened. Leader elections and web pages are not simulated.
 *
 * <p>Nothing happens in the background. The application runs only while the test calls {@link #advance} or
 * {@link #settle}, or waits for a reply with {@code await}, {@code join} or {@code get}. Virtual time starts at
 * 2026-01-01T00:00:00Z, and each message and store operation takes up to a few milliseconds of it.
 *
 * <p>The seed decides every latency and every fault, so a run can be repeated exactly, provided that the application
 * uses neither the wall clock, nor random numbers, nor other threads. The kit reports code that does.
 *
 * <p>A kit must be used by the thread that created it.
 */
public final class ApplicationKit implements AutoCloseable {
    private final SeedRun run;

    /** A test that is run once for each seed. */
    @FunctionalInterface
    public interface Scenario {
        /** Runs the test. Any exception or assertion error fails the seed. */
        void run(ApplicationKit app) throws Exception;
    }

    /**
     * A test that is run once for each seed, with fresh test doubles.
     *
     * @param <F> the class that holds the test doubles
     */
    @FunctionalInterface
    public interface FixtureScenario<F> {
        /** Runs the test. Any exception or assertion error fails the seed. */
        void run(F fixture, ApplicationKit app) throws Exception;
    }

    private ApplicationKit(SeedRun run) {
        this.run = run;
        run.cluster().service(ApplicationKit.class, () -> this); // For the queries that Spring injects.
    }

    /**
     * Starts an application on an empty store. It runs without faults until {@link #injectFaults} is called.
     *
     * @param node the application's builder, which is not started and not changed
     * @param seed decides the latencies, and therefore the order of concurrent events, and the faults
     * @throws IllegalArgumentException if a real node would reject one of the entity types
     */
    public static ApplicationKit of(Node.Builder node, long seed) {
        return new ApplicationKit(SeedRun.standalone(node.declarations(), seed));
    }

    /**
     * Runs a scenario with the seeds from 1 to {@code seeds}, each on a new application with an empty store.
     *
     * <p>The scenario runs more than once for some seeds: a few are repeated to check that they are deterministic, and
     * a failing one is run up to 300 times to find the faults that it needs.
     *
     * <p>Only a seed that fails is logged: the run in its report is repeated once with its log. Other runs discard what
     * the calling thread logs through Logback, or with another backend what Muster logs on that thread.
     *
     * @param node returns the application's builder; it is called for each run
     * @return how often each kind of fault was injected, which shows whether the scenario exercises anything
     * @throws AssertionError for the first seed that fails, with the seed, a shortened trace and a Mermaid sequence
     *     diagram. To debug it, pass the seed to {@link #of}. Also thrown if the scenario calls {@link #injectFaults},
     *     but 20 or more seeds inject no fault into the running application
     */
    public static Map<InjectedFault, Long> explore(int seeds, Supplier<Node.Builder> node, Scenario scenario) {
        return explore(seeds, node, Function.identity(), (builder, app) -> scenario.run(app));
    }

    /**
     * Like {@link #explore(int, Supplier, Scenario)}, for a scenario that checks the application's test doubles.
     *
     * <pre>{@code
     * ApplicationKit.explore(1000, FakePayments::new, payments -> Shop.node(payments), (payments, app) -> {
     *     ...
     *     assertThat(payments.charges()).hasSize(1);
     * });
     * }</pre>
     *
     * @param fixture creates the test doubles; it is called for each run
     * @param node returns the builder of an application that uses them
     */
    public static <F> Map<InjectedFault, Long> explore(
            int seeds, Supplier<F> fixture, Function<? super F, Node.Builder> node, FixtureScenario<F> scenario) {
        if (seeds < 1) {
            throw new IllegalArgumentException("seeds must be at least 1, was " + seeds);
        }
        return explore(1, seeds, fixture, node, scenario);
    }

    static <F> Map<InjectedFault, Long> explore(
            long firstSeed,
            int seeds,
            Supplier<F> fixture,
            Function<? super F, Node.Builder> node,
            FixtureScenario<F> scenario) {
        return new SeedExplorer(() -> {
                    F doubles = fixture.get();
                    return new SeedExplorer.Trial(
                            node.apply(doubles).declarations(), run -> scenario.run(doubles, new ApplicationKit(run)));
                })
                .explore(firstSeed, seeds);
    }

    /**
     * Returns a reference to an entity. The test acts as a caller whose own process never fails.
     *
     * <p>Waiting for a reply, or for a stage derived from it, runs the application until the reply arrives. Use
     * {@link #await} for any other stage, such as one from {@code CompletableFuture.allOf}.
     *
     * @throws IllegalArgumentException if the application has no such entity type, or the id is not valid
     */
    public <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
        EntityRef<E> target = run.requireOpenCluster().testNode().entity(type, id);
        return new GuardedRef<>(run, labelOf(type, id), target);
    }

    private String labelOf(Class<?> type, String id) {
        return run.cluster().testNode().typeNameOf(type) + " [" + id + "]";
    }

    /**
     * Returns the live events of one entity, as {@link Node#eventsOf(Class, String)} does. See {@link #collect} for how
     * subscribers are called.
     *
     * @throws IllegalArgumentException if the application has no such entity type, or the id is not valid
     */
    public <E extends EventSourcedEntity<E, S, V>, S, V> Feed<V> eventsOf(Class<E> type, String id) {
        Feed<V> target = run.requireOpenCluster().testNode().eventsOf(type, id);
        return new GuardedFeed<>(run, labelOf(type, id), target);
    }

    /**
     * Returns a topic, as {@link Node#topic} does. See {@link #collect} for how subscribers are called.
     *
     * @throws IllegalArgumentException if the name is invalid, or values of the type cannot be serialized
     * @throws IllegalStateException if the application does not enable {@link Node.Builder#topics()}
     */
    public <T> Topic<T> topic(String name, Class<T> type) {
        SimulatedCluster cluster = run.requireOpenCluster();
        return new GuardedTopic<>(
                run, EntityTopic.of(name, type, id -> cluster.testNode().entity(TopicEntity.class, id)));
    }

    /**
     * Returns the query of all rows of a view, as {@link Node#view} does. The rows are kept in memory and follow the
     * writes after a moment, so call {@link #settle} first, or use {@link ViewQuery#including}.
     *
     * @throws IllegalArgumentException if the application does not declare the view
     */
    public <R> ViewQuery<R> view(View<R> view) {
        SimulatedNode testNode = run.requireOpenCluster().testNode();
        return new GuardedViewQuery<>(
                run, "view [" + view.name() + "]", DeclaredApplication.queryOf(testNode, view.definition()));
    }

    /**
     * Returns the handle of a source, as {@link Node#source} does. Use {@link #await} to wait for its stages.
     *
     * @throws IllegalArgumentException if the application does not declare the source
     */
    public Source source(String name) {
        return DeclaredApplication.sourceOf(run.requireOpenCluster().testNode(), name);
    }

    /**
     * Returns the locks and semaphores, as {@link Node#locks} does. Code that the application runs, such as a function
     * passed to {@code pipeBlocking}, gets those of its own node, and loses them when that node fails. The test gets
     * those of a node that never fails. Waiting for a lock runs the application.
     *
     * @throws IllegalStateException if the application does not enable {@link Node.Builder#coordination()}
     */
    public Locks locks() {
        return DeclaredApplication.coordinationOf(run.requireOpenCluster().callingNode())
                .locks();
    }

    /**
     * Returns the cells, as {@link Node#cells} does. Like {@link #locks}, they belong to the caller's node.
     *
     * @throws IllegalStateException if the application does not enable {@link Node.Builder#coordination()}
     */
    public Cells cells() {
        return DeclaredApplication.coordinationOf(run.requireOpenCluster().callingNode())
                .cells();
    }

    /**
     * Returns the replicated data and presence. Like {@link #locks}, they belong to the caller's node. The test has a
     * replica of its own, which is a fourth member; call {@link #settle} before you read it.
     *
     * <p>When all nodes stop, only durable keys remain. The test's sessions then end, and it needs new handles.
     */
    public ReplicatedData replicated() {
        return SimulatedReplication.dataOf(run.cluster().callingNode());
    }

    /**
     * Subscribes to a watch, an event feed or a topic of this kit, and collects its elements. This does not run the
     * application; {@link #settle} returns once the subscription has caught up.
     *
     * <p>You can also subscribe a {@link Flow.Subscriber} of your own. It is called on the test's thread while the
     * application runs, and if it throws anything, the test fails. All subscriptions survive faults, restarts and
     * releases.
     */
    public <T> Collected<T> collect(Flow.Publisher<T> publisher) {
        run.requireOpenCluster();
        return Collected.<T, T>subscribe(publisher, element -> element);
    }

    /**
     * Like {@link #collect}, but keeps only the events or messages of a feed, without their positions. An
     * {@link Update.Gap} fails the test, so use {@code collect} where one can occur, as for a topic under faults.
     */
    public <T> Collected<T> collectValues(Flow.Publisher<Update<T>> feed) {
        run.requireOpenCluster();
        return Collected.<Update<T>, T>subscribe(feed, ApplicationKit::valueOf);
    }

    private static <T> @Nullable T valueOf(Update<T> update) {
        if (update instanceof Update.Gap<T>) {
            throw new AssertionError(
                    "collectValues(...) received " + update + "; use collect(...) if gaps are expected");
        }
        return update instanceof Update.Item<T> item ? item.value() : null;
    }

    /**
     * Runs the application until a stage completes, and returns its value.
     *
     * @throws CompletionException if the stage fails
     * @throws AssertionError if it does not complete within a day of virtual time
     */
    public <T> T await(CompletionStage<T> stage) {
        CompletableFuture<T> future = stage.toCompletableFuture();
        run.requireOpenCluster().scheduler().beforeBlocking(future, Long.MAX_VALUE);
        return future.join();
    }

    /**
     * Runs the application for a stretch of virtual time. Time in which nothing is due passes at once.
     *
     * <p>A test double can call this to make the handler or the blocking call that uses it take that long. The rest of
     * the application runs in the meantime, and the test's own call returns no earlier than the double does.
     *
     * @param duration from zero to 100 years
     * @throws AssertionError if an invariant is violated, or another thread has interfered
     */
    public void advance(Duration duration) {
        run.requireOpenCluster().scheduler().advance(duration);
    }

    /**
     * Stops injecting faults, and runs the application until everything that is under way has finished: every ask is
     * answered, every outbox is empty, every pipe has completed, every due reminder has fired, every workflow has
     * ended, and every consumer, source and subscriber has caught up. It waits for the pauses, timeouts and retries of
     * workflows, however long they are, but not for timers and reminders that are not yet due.
     *
     * @throws AssertionError if some work makes no progress for an hour of virtual time. The message says what waits
     *     for what
     */
    public void settle() {
        run.settle();
    }

    /**
     * Starts injecting faults. The seed selects which kinds occur in this run, how often, and where.
     *
     * @param kinds the kinds to select from; all kinds if none is given
     */
    public void injectFaults(InjectedFault... kinds) {
        run.requireOpenCluster().faults().enableSomeOf(List.of(kinds.length == 0 ? InjectedFault.values() : kinds));
    }

    /** Stops injecting faults. A node that has crashed, is paused or has lost its lease still takes its time to recover. */
    public void stopFaults() {
        run.requireOpenCluster().faults().disableAll();
    }

    /** Crashes all nodes and restarts them on the same store. */
    public void restart() {
        SimulatedCluster cluster = run.requireOpenCluster();
        cluster.trace().addNote(Trace.TEST, () -> "restarts all nodes");
        cluster.restartAll();
        advance(Duration.ZERO);
    }

    /**
     * Stops all nodes and restarts them with another release of the application, on the same store. The two releases do
     * not serve at the same time.
     */
    public void switchTo(Node.Builder release) {
        SimulatedCluster cluster = run.requireOpenCluster();
        cluster.trace().addNote(Trace.TEST, () -> "restarts all nodes with another release");
        cluster.switchTo(new DeclaredApplication(release.declarations()));
        advance(Duration.ZERO);
    }

    /**
     * Declares the release to which the fault {@link InjectedFault#NEXT_RELEASE} switches, at most once and at a moment
     * that the seed selects. Both releases must use the entity classes that the test refers to.
     */
    public void nextRelease(Node.Builder release) {
        run.requireOpenCluster().setNextRelease(new DeclaredApplication(release.declarations()));
    }

    /**
     * Adds a check that runs after every step of the application, such as the delivery of a message or a commit.
     *
     * <pre>{@code
     * app.invariant("no overdraft", () -> assertThat((Long) app.state(Account.class, "a")).isNotNegative());
     * }</pre>
     *
     * @param name identifies the invariant in a failure
     * @param check throws if the invariant is violated. It may call {@link #state}, {@link #events} and {@link #now}
     *     and read test doubles, but must not send requests
     */
    public void invariant(String name, Runnable check) {
        run.addInvariant(name, check);
    }

    /**
     * Returns the state that an entity has committed, or its initial state if it has stored nothing. This reads the
     * store directly, so it takes no virtual time and is not subject to faults. For a workflow, ask for
     * {@code Workflow.status()} instead.
     *
     * @throws IllegalStateException if the entity type stores nothing
     */
    public Object state(Class<? extends Entity<?>> type, String id) {
        return stored(type, id).state();
    }

    /**
     * Returns the events that an entity has committed since it was last erased, including those that have been deleted
     * after a snapshot. Like {@link #state}, this reads the store directly.
     */
    public List<Object> events(Class<? extends Entity<?>> type, String id) {
        return stored(type, id).events();
    }

    /**
     * Returns the ids that {@link Node#ids} would list, sorted. Like {@link #state}, this reads the store directly.
     *
     * @throws IllegalArgumentException if the entity type is not registered or stores nothing
     */
    public List<String> ids(Class<? extends Entity<?>> type) {
        SimulatedCluster cluster = run.cluster();
        return StoredEntity.listIds(cluster.store(), cluster.testNode().typeContextOf(type));
    }

    private StoredEntity stored(Class<?> type, String id) {
        SimulatedCluster cluster = run.cluster();
        return new StoredEntity(cluster.store(), cluster.testNode().typeContextOf(type), id);
    }

    /** Returns the virtual time, which {@code now()} in an entity returns too. */
    public Instant now() {
        return run.cluster().scheduler().now();
    }

    /** Returns the seed of this run. */
    public long seed() {
        return run.seed();
    }

    /** Returns random numbers that depend only on the seed, for varying the workload. */
    public RandomGenerator random() {
        return run.random();
    }

    /** Returns the messages, commits and faults so far, one per line. The kit keeps the latest 100,000 steps. */
    public String trace() {
        return TraceFormat.toText(run.cluster().trace());
    }

    /** Returns the same steps as {@link #trace}, as a Mermaid sequence diagram. */
    public String sequenceDiagram() {
        return TraceFormat.toMermaid(run.cluster().trace());
    }

    SeedRun run() {
        return run;
    }

    /**
     * Stops the application without running any more of its code. The trace and the stored data remain readable.
     *
     * @throws AssertionError if another thread has interfered since the application last ran
     */
    @Override
    public void close() {
        run.close();
    }
}
