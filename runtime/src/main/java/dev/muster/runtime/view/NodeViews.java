package dev.muster.runtime.view;

import dev.muster.membership.Membership;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.Subscription;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.retry.Backoff;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.postgresql.PostgresqlViewStore;
import dev.muster.persistence.reading.ConsumerLog;
import dev.muster.persistence.reading.CurrentHistory;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.persistence.view.ViewStore;
import dev.muster.persistence.view.ViewStore.Table;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.ViewStatus;
import dev.muster.runtime.store.NodeStore;
import dev.muster.runtime.store.StoreReaders;
import dev.muster.sharding.bridge.startup.OtherClusters;
import dev.muster.sharding.cluster.placement.StoreAccess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.dispatch.Dispatchers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The views of a real node. Each member advertises its tables as roles, and every table's worker runs on one of the
 * members that declare it, so both releases keep their own rows current during a rolling deployment. See {@link WorkerChoice}. Thread safe.
 */
public final class NodeViews implements AutoCloseable {

    private static final Logger LOG = OneLineLogger.of(NodeViews.class);
    private static final Duration ASSIGNMENT_INTERVAL = Duration.ofMillis(500);
    private static final Duration TABLE_CHECK_INTERVAL = Duration.ofSeconds(3);
    private static final Duration CLEAN_UP_INTERVAL = Duration.ofMinutes(5);
    private static final Backoff CLEAN_UP_BACKOFF = Backoff.between(Duration.ofSeconds(2), CLEAN_UP_INTERVAL);

    /** Pekko's list of members can be behind the event that reports a removal. */
    private static final Duration REMOVAL_DELAY = Duration.ofSeconds(1);

    private final ActorSystem system;
    private final DeclaredViews views;
    private final String owner;

    /** Null if the node has no place for rows, and therefore no views. */
    private final @Nullable ViewHost host;

    /** The first wait for each view. A later rebuild must not make all nodes unready. */
    private final Map<String, CompletableFuture<Table>> firstBuilds = new HashMap<>();

    /** The latest wait for each view whose table was not known to be ready. It keeps the view's monitor polling. */
    @GuardedBy("this")
    private final Map<String, CompletableFuture<Table>> rebuilds = new HashMap<>();

    /** When this node first saw each view that is being built in that state. */
    private final Map<String, Long> buildStartNanos = new HashMap<>();

    private final WorkerChoice choice = new WorkerChoice();

    @GuardedBy("this")
    private @Nullable Subscription removals;

    private volatile boolean isClosed;

    /**
     * Creates the views of a node whose sharding has started.
     *
     * @param database where the rows are kept if the store cannot hold them, or null
     * @throws StartFailure if the store cannot serve the views
     */
    public NodeViews(
            ActorSystem system,
            Map<ViewDefinition<?>, TableName> tables,
            boolean hasStore,
            @Nullable DataSource database) {
        this.system = system;
        DatabaseStore store = hasStore ? NodeStore.open(system) : null;
        ViewStore rows = store == null ? null : openRows(system, store, database, !tables.isEmpty());
        this.host = store == null || rows == null ? null : new NodeViewHost(system, store, rows);
        this.owner = database == null || !hasStore
                ? TableName.OWN_STORE
                : TableName.ownerOf(system.settings().config().getString(NodeStore.JOURNAL_IDENTITY_KEY));
        Map<ViewDefinition<?>, TableName> owned = new LinkedHashMap<>();
        tables.forEach((definition, table) -> owned.put(
                definition,
                table.withOwner(owner).inHistory(CurrentHistory.of(system).id())));
        this.views = new DeclaredViews(owned, table -> Objects.requireNonNull(host));
    }

    private static @Nullable ViewStore openRows(
            ActorSystem system, DatabaseStore store, @Nullable DataSource database, boolean isNeeded) {
        Optional<ViewStore> own = store.viewStore();
        if (own.isPresent() && database != null) {
            throw new StartFailure("viewDatabase(...) is only for clusters on Cassandra; remove it, because this store"
                    + " keeps the rows of views itself");
        }
        if (own.isEmpty() && database == null && isNeeded) {
            throw new StartFailure("views need a PostgreSQL database for their rows when the store is Cassandra;"
                    + " pass one to Node.Builder.viewDatabase");
        }
        return database == null ? own.orElse(null) : PostgresqlViewStore.on(database, system);
    }

    /** Starts the background work. Call this once, when the node has joined its cluster. */
    public synchronized void start(Membership membership, Set<String> hostedTypes) {
        if (host == null) {
            return;
        }
        ViewHost running = host;
        ViewJanitor janitor = new ViewJanitor(running.store(), running.changeLog(), owner);
        Runnable deleteOutdated = () -> deleteOutdated(running, janitor, hostedTypes, 1);
        removals = membership.subscribeInline(event -> {
            if (event instanceof MembershipEvent.Removed) {
                running.schedule(REMOVAL_DELAY, deleteOutdated);
            }
        });
        running.executor().execute(deleteOutdated);
        if (!isEmpty()) {
            assignWorkers();
            checkTables(running, deleteOutdated);
        }
        scheduleCleanUp(running, janitor);
    }

    /**
     * Returns the query of all rows of a view.
     *
     * @throws IllegalArgumentException if the node does not declare it
     */
    public <R> ViewQuery<R> query(ViewDefinition<R> definition) {
        return views.query(definition);
    }

    /** Returns the status of the view with a name, and throws like {@link #query}. */
    public CompletionStage<ViewStatus> status(String name) {
        return views.require(name).status();
    }

    /**
     * Discards the rows of the view with a name, which is unavailable until it has been built again. A worker on
     * another node takes a few seconds to notice.
     */
    public CompletionStage<?> rebuild(String name) {
        LocalView<?> view = views.require(name);
        return view.discardRows()
                .thenRunAsync(() -> beginRebuild(view), view.host().executor());
    }

    private synchronized void beginRebuild(LocalView<?> view) {
        if (!isClosed) {
            views.restartWorker(view);
        }
    }

    public boolean isEmpty() {
        return views.all().isEmpty();
    }

    /** Returns which view keeps the node from being ready, if any. Does not block. */
    public synchronized Optional<String> whyNotReady() {
        return views.all().stream()
                .filter(view -> !view.definition().isBuiltInBackground() && !hasBeenBuilt(view))
                .findFirst()
                .map(view -> "the view [" + view.tableName().view() + "] is being built"
                        + view.monitor()
                                .lastFailure()
                                .map(Failures::describe)
                                .or(() -> views.workerOf(view).flatMap(ViewWorker::failure))
                                .or(() -> views.workerOf(view)
                                        .flatMap(ViewWorker::filler)
                                        .filter(TableFiller::isWaitingForStore)
                                        .map(filler ->
                                                "the store cannot read some entities; see muster ctl views failures"))
                                .map(reason -> ", which keeps failing: " + reason)
                                .orElse(""));
    }

    /** Describes each view from this node's perspective. Does not block. */
    public synchronized List<ViewReport> reports() {
        return views.all().stream().map(this::report).toList();
    }

    /** Stops the background work. Queries and watches go on, because entities use them until they are handed off. */
    synchronized void stopWorkers() {
        isClosed = true;
        if (removals != null) {
            removals.close();
        }
        views.all().forEach(view -> views.setAssigned(view, false));
    }

    @Override
    public void close() {
        stopWorkers();
        views.close();
    }

    private boolean hasBeenBuilt(LocalView<?> view) {
        CompletableFuture<Table> build = firstBuilds.get(view.tableName().view());
        return build != null && build.isDone();
    }

    private boolean isBuilding(LocalView<?> view) {
        return view.obstacle().isPresent()
                || !views.workerOf(view)
                        .flatMap(ViewWorker::filler)
                        .map(filler -> filler.table().progress().isReady())
                        .orElseGet(() -> view.monitor().readyTable() != null);
    }

    private ViewReport report(LocalView<?> view) {
        Optional<ViewWorker> worker = views.workerOf(view);
        Optional<Table> table = worker.flatMap(ViewWorker::filler).map(TableFiller::table);
        Duration lag = worker.map(ViewWorker::lag).orElse(Duration.ZERO);
        Duration stall =
                worker.isPresent() && EventLog.of(system) instanceof ConsumerLog log ? log.stalledFor() : Duration.ZERO;
        long nowNanos = System.nanoTime();
        return new ViewReport(
                view.tableName(),
                worker.isPresent(),
                isBuilding(view),
                Duration.ofNanos(
                        nowNanos - buildStartNanos.getOrDefault(view.tableName().view(), nowNanos)),
                lag.compareTo(stall) >= 0 ? lag : stall,
                table.map(Table::problemCount).orElse(0L),
                view.obstacle().or(() -> worker.flatMap(ViewWorker::failure)),
                view.counters().rowsWritten(),
                view.counters().failures(),
                view.watches().subscriberCount());
    }

    private synchronized void assignWorkers() {
        if (isClosed) {
            return;
        }
        ViewHost running = Objects.requireNonNull(host);
        running.schedule(ASSIGNMENT_INTERVAL, this::assignWorkers);
        Cluster cluster = Cluster.get(system);
        CurrentClusterState state = cluster.state();
        for (LocalView<?> view : views.all()) {
            String name = view.tableName().view();
            List<Address> ranking = WorkerChoice.rank(view.tableName(), findCandidates(view.tableName(), state));
            boolean isSuperseded =
                    views.workerOf(view).filter(ViewWorker::hasBeenSuperseded).isPresent();
            boolean isChosen = choice.shouldRun(view.tableName(), ranking.indexOf(cluster.selfAddress()), isSuperseded);
            views.setMemberCodes(view, findCodes(view, state));
            views.setAssigned(view, isChosen);
            if (ranking.size() > 1) {
                views.workerOf(view)
                        .flatMap(ViewWorker::filler)
                        .ifPresent(filler -> filler.commitIfIdleFor(WorkerChoice.HEARTBEAT_INTERVAL));
            }
            CompletableFuture<Table> build =
                    firstBuilds.computeIfAbsent(name, any -> view.monitor().whenReady(table -> true));
            if (rebuilds.getOrDefault(name, build).isDone()) {
                rebuilds.put(name, view.monitor().whenReady(table -> true));
            }
            if (isBuilding(view)) {
                buildStartNanos.putIfAbsent(name, System.nanoTime());
            } else {
                buildStartNanos.remove(name);
            }
        }
    }

    /** Ignores a failure, which the queries and the workers report. */
    private void checkTables(ViewHost running, Runnable onTableGone) {
        if (!isClosed) {
            CompletableFuture<?> unused = CompletableFuture.completedFuture(true)
                    .thenCompose(due -> views.listTablesAndReplaceLost(running.store()))
                    .thenAcceptAsync(tables -> onTablesListed(tables, onTableGone), running.executor())
                    .whenComplete((done, failure) ->
                            running.schedule(TABLE_CHECK_INTERVAL, () -> checkTables(running, onTableGone)));
        }
    }

    private synchronized void onTablesListed(List<Table> tables, Runnable onTableGone) {
        List<TableName> declared =
                views.all().stream().map(LocalView::tableName).toList();
        if (choice.onListed(declared, tables, System.nanoTime())) {
            onTableGone.run();
        }
    }

    private static Set<String> findCodes(LocalView<?> view, CurrentClusterState state) {
        List<Member> declaring = membersOf(state).stream()
                .filter(member -> member.hasRole(view.tableName().role()))
                .toList();
        Optional<String> settings = declaring.stream()
                .min(Member.ageOrdering())
                .filter(oldest -> !view.definition().dependsOnCodeAlone())
                .map(oldest -> CodeRoles.settingsOf(oldest.uniqueAddress().longUid()));
        return Stream.concat(declaring.stream().map(member -> CodeRoles.codeIn(member.getRoles())), settings.stream())
                .collect(Collectors.toSet());
    }

    private List<Address> findCandidates(TableName table, CurrentClusterState state) {
        List<Address> candidates = membersOf(state).stream()
                .filter(member -> member.hasRole(table.role())
                        && member.status().equals(MemberStatus.up())
                        && !state.unreachable().contains(member))
                .map(Member::address)
                .toList();
        List<Address> withStore = StoreAccess.of(system).retainHostsWithStore(table.entityType(), candidates);
        return withStore.isEmpty() ? candidates : withStore;
    }

    private static List<Member> membersOf(CurrentClusterState state) {
        List<Member> members = new ArrayList<>();
        state.getMembers().forEach(members::add);
        return members;
    }

    /** Every node with a store cleans up, because the release that has removed the last view must do so too. */
    private void scheduleCleanUp(ViewHost running, ViewJanitor janitor) {
        running.schedule(
                CLEAN_UP_INTERVAL,
                () -> cleanUp(() -> runRound(janitor), hasFailed -> scheduleCleanUp(running, janitor)));
    }

    /** The views of a type belong to the cluster that hosts it, which may be another one in the same store. */
    private CompletableFuture<?> runRound(ViewJanitor janitor) {
        String clusterName = system.settings().config().getString("muster.cluster-name");
        return CompletableFuture.supplyAsync(
                        () -> OtherClusters.readTypesOfOthers(system, () -> StoreReaders.openView(system), clusterName),
                        system.dispatchers().lookup(Dispatchers.DefaultBlockingDispatcherId()))
                .thenCompose(ofOthers ->
                        janitor.runRound(table -> ofOthers.contains(table.entityType()) || isDeclared(table)));
    }

    /** Leaves the tables to the regular rounds once those have had their turn. */
    private void deleteOutdated(ViewHost running, ViewJanitor janitor, Set<String> hostedTypes, int attempt) {
        cleanUp(() -> janitor.deleteOutdated(this::isDeclared, hostedTypes), hasFailed -> {
            Duration delay = CLEAN_UP_BACKOFF.delay(attempt);
            if (hasFailed && delay.compareTo(CLEAN_UP_INTERVAL) < 0) {
                running.schedule(delay, () -> deleteOutdated(running, janitor, hostedTypes, attempt + 1));
            }
        });
    }

    private void cleanUp(Supplier<CompletableFuture<?>> work, Consumer<Boolean> afterward) {
        if (isClosed) {
            return;
        }
        CompletableFuture<?> unused = CompletableFuture.completedFuture(true)
                .thenCompose(due -> work.get())
                .whenComplete((done, failure) -> {
                    if (failure != null && !isClosed) {
                        LOG.warn(
                                "Failed to delete unused rows of views, and will retry: [{}]",
                                Failures.describe(failure));
                    }
                    afterward.accept(failure != null);
                });
    }

    /** A node that is not up may have an incomplete list of members, so it takes every table for declared. */
    private boolean isDeclared(TableName table) {
        Cluster cluster = Cluster.get(system);
        return !cluster.selfMember().status().equals(MemberStatus.up())
                || (table.equals(table.inHistory(CurrentHistory.of(system).id()))
                        && membersOf(cluster.state()).stream().anyMatch(member -> member.hasRole(table.role())));
    }
}
