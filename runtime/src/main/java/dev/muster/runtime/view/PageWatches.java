package dev.muster.runtime.view;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.view.ViewStore.Answer;
import dev.muster.persistence.view.ViewStore.Hit;
import dev.muster.persistence.view.ViewStore.Table;
import dev.muster.runtime.ViewPage;
import dev.muster.runtime.ViewUnavailable;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/**
 * The watched pages of one view on one node. Whenever the table has changed, each distinct page is read again once, for
 * all its subscribers. A subscriber's first page comes from a read that began after it subscribed. Thread safe.
 */
final class PageWatches<R> {
    private static final int MAX_PAGES = 10_000;
    private static final int MAX_SUBSCRIBERS = 100_000;
    private static final long MAX_PAGE_BYTES = 32 << 20;
    private static final int MAX_CONCURRENT_READS = 4;
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private final LocalView<R> view;
    private final ViewHost host;

    @GuardedBy("this")
    private final Map<String, Watch> watches = new LinkedHashMap<>();

    /** Includes those whose entities are still being included, which belong to no watch yet. */
    @GuardedBy("this")
    private final Set<LatestSubscription<ViewPage<R>>> subscriptions = new LinkedHashSet<>();

    private final Set<Watch> outdated = new LinkedHashSet<>();

    @GuardedBy("this")
    private @Nullable CompletableFuture<Table> nextChange;

    /** Every watch that is not outdated or being read has been read since the table was seen like this. */
    @GuardedBy("this")
    private @Nullable Table seen;

    private int runningReads;

    @GuardedBy("this")
    private long pageBytes;

    @GuardedBy("this")
    private boolean isClosed;

    private final class Watch {
        final PageRequest request;
        final Set<LatestSubscription<ViewPage<R>>> subscribers = new LinkedHashSet<>();
        boolean isReading;
        long bytes;

        /** The last page and the hash of its encoded form, which only the running read uses. */
        @Nullable
        ViewPage<R> page;

        byte[] hash = new byte[0];

        Watch(PageRequest request) {
            this.request = request;
        }
    }

    PageWatches(LocalView<R> view) {
        this.view = view;
        this.host = view.host();
    }

    void subscribe(PageRequest request, List<String> includedIds, Flow.Subscriber<? super ViewPage<R>> subscriber) {
        Objects.requireNonNull(subscriber, "the subscriber must not be null");
        String key = request.describe();
        LatestSubscription<ViewPage<R>> subscription =
                new LatestSubscription<>(subscriber, host.callbackThreads(), ended -> remove(key, ended));
        boolean isAdmitted = admit(subscription);
        subscription.start(subscriber);
        if (isAdmitted) {
            includeAndJoin(request, includedIds, subscription);
        }
    }

    synchronized void close() {
        isClosed = true;
        List.copyOf(subscriptions).forEach(subscription -> subscription.fail(nodeStopped()));
    }

    synchronized int subscriberCount() {
        return subscriptions.size();
    }

    /** Returns whether every subscriber has been offered the page that a table contains. */
    synchronized boolean isCurrentAt(Table table) {
        return subscriptions.isEmpty()
                || (runningReads == 0
                        && outdated.isEmpty()
                        && !hasChanged(seen, table)
                        && subscriptions.size()
                                == watches.values().stream()
                                        .mapToInt(watch -> watch.subscribers.size())
                                        .sum());
    }

    private synchronized boolean admit(LatestSubscription<ViewPage<R>> subscription) {
        if (isClosed || subscriptions.size() >= MAX_SUBSCRIBERS) {
            subscription.fail(isClosed ? nodeStopped() : overloaded(MAX_SUBSCRIBERS + " subscribers"));
            return false;
        }
        return subscriptions.add(subscription);
    }

    private void includeAndJoin(
            PageRequest request, List<String> includedIds, LatestSubscription<ViewPage<R>> subscription) {
        if (subscription.hasEnded()) {
            return;
        }
        CompletableFuture<?> unused = view.include(includedIds).whenComplete((included, failure) -> {
            if (failure == null) {
                join(request, subscription);
            } else if (Failures.unwrap(failure) instanceof ViewUnavailable) {
                host.schedule(RETRY_DELAY, () -> includeAndJoin(request, includedIds, subscription));
            } else {
                subscription.fail(Failures.unwrap(failure));
            }
        });
    }

    private synchronized void join(PageRequest request, LatestSubscription<ViewPage<R>> subscription) {
        if (!subscriptions.contains(subscription)) {
            return;
        }
        String key = request.describe();
        if (watches.size() >= MAX_PAGES && !watches.containsKey(key)) {
            subscription.fail(overloaded(MAX_PAGES + " different watched pages"));
            return;
        }
        Watch watch = watches.computeIfAbsent(key, any -> new Watch(request));
        watch.subscribers.add(subscription);
        outdated.add(watch);
        advance();
    }

    private synchronized void remove(String key, LatestSubscription<ViewPage<R>> subscription) {
        subscriptions.remove(subscription);
        Watch watch = watches.get(key);
        if (watch != null && watch.subscribers.remove(subscription) && watch.subscribers.isEmpty()) {
            watches.remove(key);
            outdated.remove(watch);
            pageBytes -= watch.bytes;
        }
        if (watches.isEmpty() && nextChange != null) {
            nextChange.cancel(false);
            nextChange = null;
        }
    }

    @GuardedBy("this")
    private void advance() {
        if (watches.isEmpty() || isClosed) {
            return;
        }
        if (nextChange == null) {
            Table earlier = seen;
            CompletableFuture<Table> change = view.monitor().whenReady(table -> hasChanged(earlier, table));
            nextChange = change;
            CompletableFuture<?> unused = change.thenAcceptAsync(table -> onChanged(change, table), host.executor());
        }
        if (seen != null) {
            outdated.stream()
                    .filter(watch -> !watch.isReading)
                    .limit(MAX_CONCURRENT_READS - runningReads)
                    .toList()
                    .forEach(this::read);
        }
    }

    private static boolean hasChanged(@Nullable Table earlier, Table table) {
        return earlier == null || earlier.id() != table.id() || earlier.changeCount() != table.changeCount();
    }

    @SuppressWarnings("ReferenceEquality")
    private synchronized void onChanged(CompletableFuture<Table> change, Table table) {
        if (change == nextChange) {
            nextChange = null;
            seen = table;
            outdated.addAll(watches.values());
            advance();
        }
    }

    private void read(Watch watch) {
        outdated.remove(watch);
        watch.isReading = true;
        runningReads++;
        List<LatestSubscription<ViewPage<R>>> receivers = new ArrayList<>(watch.subscribers);
        CompletableFuture<?> unused = view.scan(watch.request)
                .thenAcceptAsync(answer -> publish(watch, answer, receivers), host.callbackThreads())
                .whenCompleteAsync(
                        (published, failure) -> {
                            if (failure != null && Failures.unwrap(failure) instanceof ViewUnavailable) {
                                host.schedule(RETRY_DELAY, () -> onReadEnded(watch, true));
                                return;
                            }
                            if (failure != null) {
                                receivers.forEach(receiver -> receiver.fail(Failures.unwrap(failure)));
                            }
                            onReadEnded(watch, false);
                        },
                        host.executor());
    }

    private void publish(Watch watch, Answer<List<Hit>> answer, List<LatestSubscription<ViewPage<R>>> receivers) {
        ByteArrayOutputStream encoded = new ByteArrayOutputStream();
        answer.value().stream().limit(watch.request.size()).forEach(hit -> encoded.writeBytes(hit.body()));
        encoded.writeBytes(KeyEncoding.encode(answer.value().size() > watch.request.size()));
        encoded.writeBytes(KeyEncoding.encode(answer.problemCount()));
        byte[] hash = KeyEncoding.sha256(encoded.toByteArray());
        ViewPage<R> page = watch.page;
        if (page == null || !Arrays.equals(hash, watch.hash)) {
            reserve(watch, encoded.size());
            page = watch.request.toPage(view.definition(), answer);
            watch.page = page;
            watch.hash = hash;
        }
        for (LatestSubscription<ViewPage<R>> receiver : receivers) {
            receiver.offer(page);
        }
    }

    private synchronized void reserve(Watch watch, long bytes) {
        if (!watch.subscribers.isEmpty()) {
            if (bytes > watch.bytes && pageBytes - watch.bytes + bytes > MAX_PAGE_BYTES) {
                throw overloaded((MAX_PAGE_BYTES >> 20) + " MiB of watched pages");
            }
            pageBytes += bytes - watch.bytes;
            watch.bytes = bytes;
        }
    }

    private synchronized void onReadEnded(Watch watch, boolean mustRepeat) {
        watch.isReading = false;
        runningReads--;
        if (mustRepeat && !watch.subscribers.isEmpty()) {
            outdated.add(watch);
        }
        advance();
    }

    private Overloaded overloaded(String limit) {
        return new Overloaded(
                "The view [" + view.definition().name() + "] has reached its limit of " + limit + " on this node");
    }

    private static NotOwner nodeStopped() {
        return new NotOwner("This node has stopped; subscribe on another one");
    }
}
