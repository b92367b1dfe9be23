package dev.muster.sharding.core.entity;

import dev.muster.sharding.Update.GapReason;
import dev.muster.sharding.core.behavior.BehaviorOutput;
import dev.muster.sharding.core.behavior.EntityBehavior;
import dev.muster.sharding.core.behavior.PipeCalls;
import dev.muster.sharding.core.storage.EntityGenerations;
import dev.muster.sharding.core.storage.EntityStorage;
import dev.muster.sharding.core.storage.StoredEvent;
import dev.muster.sharding.core.storage.TypeStorage;
import dev.muster.sharding.foundation.codec.EncodedValue;
import dev.muster.sharding.foundation.codec.Envelope;
import dev.muster.sharding.foundation.request.EncodedReply;
import dev.muster.sharding.foundation.request.ReplyStatus;
import dev.muster.sharding.foundation.request.RequestDelivery;
import dev.muster.sharding.foundation.request.WatchKey;
import dev.muster.sharding.foundation.watch.PollResult;
import dev.muster.sharding.foundation.watch.ResultPage;
import dev.muster.sharding.foundation.watch.UpdateLog;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Answers the polls of the nodes that watch one entity instance or follow its events. A poll is parked until there is
 * an update, for at most a few seconds. Each node has one poll open at a time and carries its own position, so nothing
 * here outlives the instance, and the rate of replies is limited by how soon a node polls again.
 *
 * <p>Events and messages are sent as soon as they are committed. Queries run user code, so they are evaluated again by
 * a {@link Refresh} that queues behind the entity's other messages, once for any number of changes.
 *
 * <p>Not thread safe: the instance owns it, and drops it when the polls have stopped.
 */
final class Watchers {

    /** A poll is parked for one to two intervals. */
    private static final Duration TICK_INTERVAL = Duration.ofSeconds(3);

    private static final long MAX_PARKED_MILLIS = TICK_INTERVAL.toMillis() * 2 + 1000;
    private static final int MAX_QUERIES = 1000;
    private static final int MAX_PARKED_POLLS = 10_000;

    /** While refreshes take longer than this, they are spaced out, so that queries get a tenth of the entity's time. */
    private static final long SLOW_REFRESH_NANOS = Duration.ofMillis(1).toNanos();

    private static final int REST_FACTOR = 9;

    private final EntityBehavior behavior;
    private final EntityStorage storage;
    private final Function<Object, BehaviorOutput> evaluateQuery;
    private final EntityMailbox mailbox;
    private final EntityTypeContext typeContext;
    private final Map<EncodedValue, WatchedQuery> queries = new HashMap<>();
    private final Map<Poller, Poll> queryPolls = new LinkedHashMap<>();
    private final Map<Poller, Poll> logPolls = new LinkedHashMap<>();

    /** The payloads that were polled since the last tick. */
    private final Set<EncodedValue> recentlyPolled = new HashSet<>();

    /** Null while nobody follows the entity's events or messages. */
    private @Nullable UpdateLog log;

    private List<Envelope> uncommittedEntries = List.of();
    private long ticks;
    private long changeCount;
    private boolean isRefreshPending;
    private long restUntilNanos;
    private long lastRefreshNanos;

    /** A message from the watchers to themselves, through the entity's mailbox. */
    sealed interface Command {
        Watchers target();
    }

    private record Refresh(Watchers target) implements Command {}

    private record Tick(Watchers target) implements Command {}

    private record Poller(long feedId, EncodedValue payload) {}

    private record Poll(RequestDelivery delivery, WatchKey key, EncodedValue payload, long arrivalTick) {
        void reply(EncodedReply answer) {
            delivery.replyTo().replyEncoded(answer);
        }
    }

    Watchers(
            EntityMailbox mailbox,
            EntityBehavior behavior,
            EntityStorage storage,
            Function<Object, BehaviorOutput> evaluateQuery) {
        this.mailbox = mailbox;
        this.behavior = behavior;
        this.storage = storage;
        this.evaluateQuery = evaluateQuery;
        this.typeContext = mailbox.entities().typeContext();
        this.restUntilNanos = mailbox.platform().nanoTime();
        mailbox.platform().scheduleAsHeartbeat(() -> mailbox.tellAfter(TICK_INTERVAL, new Tick(this)));
    }

    /**
     * Answers or parks a poll. Requires a node lease.
     *
     * @param request the decoded query, or {@link WatchKey#NO_QUERY}
     */
    void onPoll(RequestDelivery delivery, WatchKey key, Object request) {
        Poll poll = new Poll(delivery, key, (EncodedValue) delivery.request(), ticks);
        Poller poller = new Poller(key.feedId(), poll.payload());
        boolean isQuery = !poll.payload().equals(WatchKey.NO_QUERY);
        Map<Poller, Poll> parked = isQuery ? queryPolls : logPolls;
        Poll replaced = parked.remove(poller);
        if (replaced != null) {
            replaced.reply(PollResult.unchanged(replaced.key()).toReply());
        }
        if (parked.size() >= MAX_PARKED_POLLS
                || (isQuery && queries.size() >= MAX_QUERIES && !queries.containsKey(poll.payload()))) {
            delivery.replyTo()
                    .fail(
                            ReplyStatus.OVERLOADED,
                            delivery.label() + " is watched with more than " + MAX_QUERIES + " different queries or "
                                    + MAX_PARKED_POLLS + " polls");
            return;
        }
        recentlyPolled.add(poll.payload());
        long remainingMillis = delivery.replyTo().remainingMillis();
        boolean mayWait = !key.isImmediate() && (remainingMillis < 0 || remainingMillis > MAX_PARKED_MILLIS);
        if (isQuery ? !tryAnswerQuery(poll, request, mayWait) : !tryAnswerFromLog(poll, mayWait)) {
            parked.put(poller, poll);
        }
    }

    private boolean tryAnswerQuery(Poll poll, Object request, boolean mayWait) {
        WatchedQuery query = queries.computeIfAbsent(poll.payload(), payload -> new WatchedQuery(request));
        if (mayWait && query.isStale(changeCount)) {
            requestRefresh();
            return false;
        }
        query.refresh(mailbox, evaluateQuery, changeCount);
        if (mayWait && query.isKnownTo(poll.key())) {
            return false;
        }
        answerQuery(poll, query);
        return true;
    }

    /** The lease may have expired while the handler ran, and another owner may have moved on since. */
    private void answerQuery(Poll poll, WatchedQuery query) {
        if (mailbox.entities().hasLease()) {
            poll.reply(query.answer(poll.key()));
        } else {
            poll.delivery().replyTo().requestRetry(poll.delivery(), mailbox.label() + " has no lease");
        }
    }

    private boolean tryAnswerFromLog(Poll poll, boolean mayWait) {
        UpdateLog current = getOrCreateLog();
        if (current == null) {
            poll.reply(EncodedReply.failure(ReplyStatus.REJECTED, mailbox.label() + " is not event sourced"));
            return true;
        }
        if (mayWait && current.isAtHead(poll.key())) {
            return false;
        }
        PollResult result = current.read(poll.key());
        if (result == null) {
            answerFromJournal(poll, current.head());
        } else {
            poll.reply(result.toReply());
        }
        return true;
    }

    private @Nullable UpdateLog getOrCreateLog() {
        UpdateLog topic = behavior.topicLog();
        if (log == null && topic != null) {
            topic.initEpoch(mailbox.platform().random().nextLong());
            log = topic;
        } else if (log == null && typeContext.protocol().isEventSourced()) {
            log = UpdateLog.forEvents(storage.lastSequenceNr());
        }
        return log;
    }

    /** Replies from another thread, so that the entity does not wait for the store. */
    private void answerFromJournal(Poll poll, long head) {
        String persistenceId = TypeStorage.persistenceIdOf(typeContext.typeName(), mailbox.entityId());
        CompletionStage<?> unused = typeContext
                .environment()
                .eventHistory()
                .fill(persistenceId, new ResultPage(poll.key().position(), head))
                .whenComplete((page, failure) -> poll.reply(
                        failure == null
                                ? page.toResult(0, findGap(page)).toReply()
                                : EncodedReply.failure(
                                        ReplyStatus.OVERLOADED,
                                        "failed to read the events of " + mailbox.label() + ": "
                                                + RequestRejector.describeFailure(PipeCalls.unwrapCause(failure)))));
    }

    private static @Nullable GapReason findGap(ResultPage page) {
        if (page.gapEnd() == page.after()) {
            return null;
        }
        return EntityGenerations.hasGenerationEnded(page.after(), page.gapEnd()) ? GapReason.ERASED : GapReason.DELETED;
    }

    void onWriteStarted(List<Envelope> journalEntries) {
        uncommittedEntries = journalEntries;
    }

    void onWriteCommitted() {
        if (log != null) {
            long nowMillis = mailbox.platform().currentTimeMillis();
            for (Envelope entry : uncommittedEntries) {
                log.append(entry instanceof StoredEvent stored ? stored.event() : null, nowMillis);
            }
        }
        uncommittedEntries = List.of();
    }

    /**
     * Is called after the entity has handled an input or committed a write, either of which may have changed a reply.
     */
    void onChanged() {
        for (Iterator<Poll> polls = logPolls.values().iterator(); polls.hasNext(); ) {
            if (tryAnswerFromLog(polls.next(), true)) {
                polls.remove();
            }
        }
        changeCount++;
        if (!queryPolls.isEmpty()) {
            requestRefresh();
        }
    }

    private void requestRefresh() {
        if (isRefreshPending) {
            return;
        }
        isRefreshPending = true;
        long restNanos = restUntilNanos - mailbox.platform().nanoTime();
        if (restNanos > 0) {
            mailbox.tellAfter(Duration.ofNanos(restNanos), new Refresh(this));
        } else {
            mailbox.tell(new Refresh(this));
        }
    }

    /** Performs a command. Returns false if nobody is watching anymore. */
    boolean perform(Command command) {
        if (!mailbox.entities().hasLease()) {
            returnParkedPolls("has no lease");
        }
        if (command instanceof Refresh) {
            refresh();
            return true;
        }
        return tick();
    }

    private void refresh() {
        isRefreshPending = false;
        long startNanos = mailbox.platform().nanoTime();
        for (Iterator<Poll> polls = queryPolls.values().iterator(); polls.hasNext(); ) {
            Poll poll = polls.next();
            WatchedQuery query = Objects.requireNonNull(queries.get(poll.payload()));
            query.refresh(mailbox, evaluateQuery, changeCount);
            if (!query.isKnownTo(poll.key())) {
                polls.remove();
                answerQuery(poll, query);
            }
        }
        long endNanos = mailbox.platform().nanoTime();
        // One slow refresh may have been a pause of the JVM, which a rest would multiply.
        long elapsedNanos = Math.min(lastRefreshNanos, endNanos - startNanos);
        lastRefreshNanos = endNanos - startNanos;
        restUntilNanos = endNanos
                + (elapsedNanos > SLOW_REFRESH_NANOS
                        ? Math.min(REST_FACTOR * elapsedNanos, TICK_INTERVAL.toNanos())
                        : 0);
    }

    /** Answers the polls that have waited long enough, which shows their nodes that this owner is still alive. */
    private boolean tick() {
        for (Map<Poller, Poll> parked : List.of(queryPolls, logPolls)) {
            for (Iterator<Poll> polls = parked.values().iterator(); polls.hasNext(); ) {
                Poll poll = polls.next();
                recentlyPolled.add(poll.payload());
                if (poll.arrivalTick() < ticks) {
                    polls.remove();
                    poll.reply(PollResult.unchanged(poll.key()).toReply());
                }
            }
        }
        ticks++;
        queries.keySet().retainAll(recentlyPolled);
        if (log != null) {
            log.trim(mailbox.platform().currentTimeMillis());
            log = recentlyPolled.contains(WatchKey.NO_QUERY) ? log : null;
        }
        boolean isWatched = !recentlyPolled.isEmpty();
        recentlyPolled.clear();
        if (isWatched) {
            mailbox.platform().scheduleAsHeartbeat(() -> mailbox.tellAfter(TICK_INTERVAL, new Tick(this)));
        }
        return isWatched;
    }

    /** Makes the polling nodes try again, because the instance is stopping. */
    void close() {
        returnParkedPolls("was stopped");
    }

    private void returnParkedPolls(String reason) {
        for (Map<Poller, Poll> parked : List.of(queryPolls, logPolls)) {
            parked.values()
                    .forEach(poll ->
                            poll.delivery().replyTo().requestRetry(poll.delivery(), mailbox.label() + " " + reason));
            parked.clear();
        }
    }
}
