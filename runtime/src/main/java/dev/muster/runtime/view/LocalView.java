package dev.muster.runtime.view;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.view.ViewStore.Answer;
import dev.muster.persistence.view.ViewStore.Hit;
import dev.muster.persistence.view.ViewStore.Range;
import dev.muster.persistence.view.ViewStore.Row;
import dev.muster.persistence.view.ViewStore.Table;
import dev.muster.runtime.ViewPage;
import dev.muster.runtime.ViewStatus;
import dev.muster.runtime.ViewUnavailable;
import dev.muster.runtime.view.RowLoader.Loaded;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.bridge.CommittedStates;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One view on one node. It answers queries from the table, whichever node fills it. Thread safe. */
final class LocalView<R> {
    private static final Duration MAX_WAIT_FOR_BUILD = Duration.ofSeconds(10);
    private static final Duration MAX_WAIT_FOR_INCLUDED = Duration.ofSeconds(10);
    private static final int MAX_LISTED_FAILURES = 100;

    private final ViewDefinition<R> definition;
    private final TableName tableName;
    private final ViewHost host;
    private final @Nullable CommittedStates states;
    private final @Nullable RowLoader<R> loader;
    private final TableMonitor monitor;
    private final ViewCounters counters = new ViewCounters();
    private final PageWatches<R> watches;

    /** Why no query can be answered, or null. */
    private volatile @Nullable String obstacle;

    private volatile Set<String> memberCodes = Set.of();

    /** Creates a view. Without a budget it loads no entities, and only answers from rows that a test has written. */
    LocalView(ViewDefinition<R> definition, TableName tableName, ViewHost host, @Nullable LoadBudget budget) {
        this.definition = definition;
        this.tableName = tableName;
        this.host = host;
        this.states = budget == null ? null : host.statesOf(tableName);
        this.loader = budget == null ? null : new RowLoader<>(definition, host, states(), budget);
        this.monitor = new TableMonitor(host, tableName);
        this.watches = new PageWatches<>(this);
    }

    Set<String> memberCodes() {
        return memberCodes;
    }

    void setMemberCodes(Set<String> codes) {
        memberCodes = codes;
    }

    CompletionStage<ViewPage<R>> page(PageRequest request, List<String> includedIds) {
        return toCaller(
                answer(includedIds, table -> request.scan(host.store(), table)),
                answer -> request.toPage(definition, answer));
    }

    CompletionStage<Long> count(QueryPlan plan, List<String> includedIds) {
        List<Range> ranges = plan.rangesAfter("");
        return toCaller(answer(includedIds, table -> host.store().count(table, plan.index(), ranges)), Answer::value);
    }

    LivePublisher<ViewPage<R>> watch(PageRequest request, List<String> includedIds) {
        return new PageWatch<>(watches, request, includedIds);
    }

    private record PageWatch<R>(PageWatches<R> watches, PageRequest request, List<String> includedIds)
            implements LivePublisher<ViewPage<R>> {
        @Override
        public void subscribe(Flow.Subscriber<? super ViewPage<R>> subscriber) {
            watches.subscribe(request, includedIds, subscriber);
        }
    }

    CompletionStage<ViewStatus> status() {
        return toCaller(
                fromStore(() -> host.store()
                        .open(tableName.text())
                        .thenCompose(table -> host.store()
                                .listProblems(table.id(), new byte[0], MAX_LISTED_FAILURES)
                                .thenApply(problems -> new ViewStatus(
                                        table.progress().isReady() && obstacle == null,
                                        Math.max(table.problemCount(), problems.size()),
                                        problems.stream()
                                                .map(RowCodec::decodeFailure)
                                                .toList())))),
                Function.identity());
    }

    /** Retires the table, so that the view's worker builds a new one. */
    CompletableFuture<?> discardRows() {
        return fromStore(() -> host.store()
                .open(tableName.text())
                .thenCompose(table -> host.store().retire(table.id()).thenRun(() -> monitor.onRetired(table))));
    }

    CompletableFuture<Answer<List<Hit>>> scan(PageRequest request) {
        return queryIncluding(List.of(), table -> request.scan(host.store(), table));
    }

    /** Writes the current rows of some entities. */
    CompletableFuture<?> include(List<String> entityIds) {
        return entityIds.isEmpty()
                ? completedFuture(true)
                : queryIncluding(entityIds, table -> completedFuture(Optional.of(true)));
    }

    /** A later write may have replaced an included row with a failure before the query ran, which must then fail. */
    private <T> CompletableFuture<Answer<T>> answer(
            List<String> includedIds, Function<Long, CompletableFuture<Optional<Answer<T>>>> query) {
        return queryIncluding(includedIds, query)
                .thenCompose(answer -> answer.problemCount() == 0
                        ? completedFuture(answer)
                        : include(includedIds).thenApply(checked -> answer));
    }

    /** Runs a query on the ready table, and once more if that has been replaced. */
    private <T> CompletableFuture<T> queryIncluding(
            List<String> entityIds, Function<Long, CompletableFuture<Optional<T>>> query) {
        return tryQuery(entityIds, query)
                .thenCompose(first -> first.isPresent() ? completedFuture(first) : tryQuery(entityIds, query))
                .thenApply(answer -> answer.orElseThrow(this::notBuilt));
    }

    private <T> CompletableFuture<Optional<T>> tryQuery(
            List<String> entityIds, Function<Long, CompletableFuture<Optional<T>>> query) {
        return awaitReadyTable()
                .thenCompose(table -> writeCurrentRows(table, entityIds)
                        .thenCompose(isLive -> isLive
                                ? fromStore(() -> query.apply(table.id()))
                                : completedFuture(Optional.<T>empty()))
                        .thenApply(answer -> {
                            if (answer.isEmpty()) {
                                monitor.onRetired(table);
                            }
                            return answer;
                        }));
    }

    private CompletableFuture<Table> awaitReadyTable() {
        String reason = obstacle;
        if (reason != null) {
            return failedFuture(unavailable(reason, null));
        }
        Table known = monitor.readyTable();
        return known != null
                ? completedFuture(known)
                : host.platform()
                        .orTimeout(monitor.whenReady(table -> true), MAX_WAIT_FOR_BUILD)
                        .exceptionallyCompose(timeout -> failedFuture(obstacle()
                                .map(why -> unavailable(why, null))
                                .or(() -> monitor.lastFailure().map(this::storeFailed))
                                .orElseGet(this::notBuilt)));
    }

    /** Loads one entity at a time, so that a query takes only one of the view's threads. */
    private CompletableFuture<Boolean> writeCurrentRows(Table table, List<String> entityIds) {
        if (entityIds.isEmpty() || loader == null) {
            return completedFuture(true);
        }
        List<Row> rows = new ArrayList<>();
        long deadlineNanos = host.platform().nanoTime() + MAX_WAIT_FOR_INCLUDED.toNanos();
        CompletableFuture<Void> loads = completedFuture(null);
        for (String id : entityIds) {
            loads = loads.thenCompose(earlier -> host.platform()
                    .orTimeout(
                            loader().load(id, false, null),
                            Duration.ofNanos(
                                    Math.max(1, deadlineNanos - host.platform().nanoTime())))
                    .exceptionally(timeout -> Loaded.unread(new RowLoader.Failure(
                            "Timed out after " + MAX_WAIT_FOR_INCLUDED.toSeconds() + " s computing the included rows",
                            null,
                            true)))
                    .thenAccept(loaded -> requireRow(id, loaded).ifPresent(rows::add)));
        }
        return loads.thenCompose(loaded -> rows.isEmpty() ? completedFuture(true) : write(table, rows));
    }

    /** A removed node must not replace the rows that a later release has recomputed. */
    private CompletableFuture<Boolean> write(Table table, List<Row> rows) {
        return host.hasLease()
                ? fromStore(() -> host.store().write(table.id(), rows))
                : failedFuture(unavailable("this node has no lease, which including(...) needs", null));
    }

    private Optional<Row> requireRow(String id, Loaded loaded) {
        RowLoader.Failure failure = loaded.failure();
        if (failure == null) {
            return Optional.ofNullable(loaded.row());
        }
        String reason = "it has no current row for " + tableName.entityType() + " [" + id + "]. " + failure.reason();
        throw failure.isTemporary()
                ? unavailable(reason, null)
                : EntityException.of(
                        FailureReason.ENTITY_FAILED,
                        RequestOutcome.NOT_APPLIED,
                        "The view [" + definition.name() + "] cannot answer, because " + reason);
    }

    private <T> CompletableFuture<T> fromStore(Supplier<CompletableFuture<T>> operation) {
        return completedFuture(true)
                .thenCompose(now -> operation.get())
                .exceptionallyCompose(failure -> failedFuture(storeFailed(Failures.unwrap(failure))));
    }

    /** Leaves the store's threads, because decoding runs the row's constructor, and callbacks may block. */
    private <A, T> CompletionStage<T> toCaller(CompletableFuture<A> answer, Function<A, T> decoder) {
        CompletableFuture<T> result = host.platform().newFuture();
        CompletableFuture<?> unused = answer.whenCompleteAsync(
                (value, failure) -> {
                    try {
                        if (failure == null) {
                            result.complete(decoder.apply(value));
                        } else {
                            result.completeExceptionally(Failures.unwrap(failure));
                        }
                    } catch (Throwable thrown) {
                        result.completeExceptionally(thrown);
                    }
                },
                host.callbackThreads());
        return result;
    }

    private ViewUnavailable notBuilt() {
        return unavailable("it is still being built", null);
    }

    private ViewUnavailable storeFailed(Throwable cause) {
        return unavailable("its database has failed: " + Failures.describe(cause), cause);
    }

    private ViewUnavailable unavailable(String reason, @Nullable Throwable cause) {
        return new ViewUnavailable("The view [" + definition.name() + "] is unavailable, because " + reason, cause);
    }

    void setObstacle(@Nullable String reason) {
        obstacle = reason;
    }

    Optional<String> obstacle() {
        return Optional.ofNullable(obstacle);
    }

    ViewDefinition<R> definition() {
        return definition;
    }

    TableName tableName() {
        return tableName;
    }

    ViewHost host() {
        return host;
    }

    CommittedStates states() {
        return Objects.requireNonNull(states);
    }

    IdSource idSource() {
        return states().isEventSourced() ? IdSource.JOURNALS : IdSource.STATES;
    }

    RowLoader<R> loader() {
        return Objects.requireNonNull(loader);
    }

    TableMonitor monitor() {
        return monitor;
    }

    ViewCounters counters() {
        return counters;
    }

    PageWatches<R> watches() {
        return watches;
    }
}
