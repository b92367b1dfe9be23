package dev.muster.entities.watch;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.PipeCalls;
import dev.muster.entities.entity.EntityFeature;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.entity.FeatureInput;
import dev.muster.entities.entity.RequestAdmission;
import dev.muster.entities.entity.RequestRejector;
import dev.muster.entities.entity.Turn;
import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.ContextText;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.watch.LiveMemory;
import dev.muster.entities.foundation.watch.PollResult;
import dev.muster.entities.foundation.watch.ResultPage;
import dev.muster.entities.foundation.watch.UpdateLog;
import dev.muster.entities.lifecycle.Input;
import dev.muster.entities.storage.EntityGenerations;
import dev.muster.entities.storage.EntityStorage;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.entities.storage.TypeStorage;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.FeedRequest;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Update.GapReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Answers the polls of the nodes that watch one entity instance or follow its events. A poll is parked until there is
 * an update, for at most a few seconds. Each node has one poll open at a time and carries its own position, so nothing
 * here outlives the instance, and the rate of replies is limited by how soon a node polls again.
 *
 * <p>Events and messages are sent as soon as they are committed. Queries run user code, so they are evaluated again by
 * a <em>refresh</em> that queues behind the entity's other messages, once for any number of changes. A refresh is
 * one short slice: it takes the queries that have waited longest, as far as the {@link QueryAllowance} permits, and
 * queues another refresh for the rest. A query keeps its turn while its polls expire and are repeated.
 *
 * <p>Parked polls and their queries are charged to the memory budget. A poll without room is still answered if that is
 * possible at once, and is refused if it would have to wait. Its node then polls again after a backoff.
 *
 * <p>Not thread safe. The feature removes itself when the polls have stopped.
 */
public final class Watchers implements EntityFeature {
    public static final Type TYPE = new Type(RequestAdmission.Poll.class::isInstance, Watchers::new);

    private static final Logger LOG = OneLineLogger.of(EntityInstance.class);

    /** A poll is parked for one to two intervals. */
    private static final Duration TICK_INTERVAL = Duration.ofSeconds(3);

    private static final long MAX_PARKED_MILLIS = TICK_INTERVAL.toMillis() * 2 + 1000;
    private static final int MAX_QUERIES = 1000;
    private static final int MAX_PARKED_POLLS = 10_000;

    private static final long POLL_OVERHEAD_BYTES = 320;

    private final EntityBehavior behavior;
    private final EntityStorage storage;
    private final EntityInstance instance;
    private final EntityMailbox mailbox;
    private final EntityTypeContext typeContext;
    private final MemoryBudget budget;
    private final LiveMemory pollMemory;
    private final LiveMemory replyMemory;
    private final QueryAllowance allowance;

    /** In the order of their turns: the query that was evaluated last is at the end. */
    private final Map<WatchedQuery.Id, WatchedQuery> queries = new LinkedHashMap<>();

    /** The parked polls for events or messages, by the id of their feed. */
    private final Map<Long, Poll> logPolls = new LinkedHashMap<>();

    private final AtomicInteger journalReads = new AtomicInteger();

    /** Null while nobody follows the entity's events or messages. */
    private @Nullable UpdateLog log;

    private long ticks;
    private long changeCount;
    private boolean isRefreshPending;
    private long refreshDueNanos;
    private int queryPollCount;

    /** Whether queries wait for time, so that a new poll must not overtake them. */
    private boolean isBehind;

    /** Whether any poll has arrived since the last tick. */
    private boolean wasPolled;

    private boolean wasLogPolled;

    /** A message from the watchers to themselves, through the entity's mailbox. */
    private record Command(Watchers target, boolean isTick) implements FeatureInput {
        @Override
        public Input kind() {
            return Input.Poll.REFRESH;
        }

        @Override
        public void handle(EntityInstance instance) {
            if (instance.mailbox().findFeature(Watchers.class) == target) {
                target.perform(this);
            }
        }
    }

    /**
     * A poll that has reached the entity.
     *
     * @param mayWait whether it may stay parked while there is nothing new
     */
    record Poll(RequestDelivery delivery, WatchKey key, boolean mayWait, long arrivalTick) {
        long bytes() {
            return POLL_OVERHEAD_BYTES
                    + ContextText.estimateBytes(delivery.context())
                    + ((EncodedValue) delivery.request()).cbor().size();
        }

        void reply(EncodedReply answer) {
            delivery.replyTo().replyEncoded(answer);
        }
    }

    private Watchers(EntityInstance instance) {
        this.instance = instance;
        this.mailbox = instance.mailbox();
        this.behavior = instance.behavior();
        this.storage = instance.storage();
        this.typeContext = mailbox.entities().typeContext();
        this.budget = mailbox.entities().budget();
        this.pollMemory = new LiveMemory(budget);
        this.replyMemory = new LiveMemory(budget);
        this.allowance = new QueryAllowance(mailbox.platform().nanoTime());
        mailbox.platform().scheduleAsHeartbeat(() -> mailbox.tellAfter(TICK_INTERVAL, new Command(this, true)));
    }

    /** Answers or parks a poll. Requires a node lease. */
    @Override
    public void receive(Object work) {
        RequestAdmission.Poll admitted = (RequestAdmission.Poll) work;
        RequestDelivery delivery = admitted.delivery();
        WatchKey key = admitted.key();
        long remainingMillis = delivery.replyTo().remainingMillis();
        boolean mayWait = !key.isImmediate() && (remainingMillis < 0 || remainingMillis > MAX_PARKED_MILLIS);
        Poll poll = new Poll(delivery, key, mayWait, ticks);
        EncodedValue payload = (EncodedValue) delivery.request();
        wasPolled = true;
        if (payload.equals(WatchKey.NO_QUERY)) {
            onLogPoll(poll);
        } else {
            onQueryPoll(poll, new WatchedQuery.Id(payload, delivery.context()), admitted.query());
        }
    }

    private @Nullable BehaviorOutput checkFeed(RequestContext context) {
        return context.equals(WatchKey.UNBOUND_FEED)
                ? new BehaviorOutput.Reject(
                        "forbidden",
                        "a web request has opened this feed without its user; call withContext(...) on the feed",
                        false)
                : instance.checkRequest(new FeedRequest<>(), context);
    }

    private void onLogPoll(Poll poll) {
        wasLogPolled = true;
        dismissPredecessor(logPolls, poll);
        BehaviorOutput refusal = isChecked() && !poll.key().equals(WatchKey.KEEP_ACTIVE)
                ? checkFeed(poll.delivery().context())
                : null;
        if (refusal != null) {
            poll.reply(WatchedQuery.toFailure(refusal, mailbox));
            return;
        }
        if (tryAnswerFromLog(poll)) {
            return;
        }
        if (logPolls.size() >= MAX_PARKED_POLLS) {
            refuseAtLimit(poll);
        } else if (pollMemory.hasRoom(poll.bytes())) {
            pollMemory.add(poll.bytes());
            logPolls.put(poll.key().feedId(), poll);
        } else {
            refuseWithoutRoom(poll);
        }
    }

    private boolean isChecked() {
        return behavior.handlers().requestCheck() != null;
    }

    /** The new events may have ended the caller's permission, so its node has to ask for them with another poll. */
    private boolean tryAnswerParked(Poll poll) {
        if (!isChecked()) {
            return tryAnswerFromLog(poll);
        }
        boolean hasNews = !Objects.requireNonNull(log).isAtHead(poll.key());
        if (hasNews) {
            dismiss(poll);
        }
        return hasNews;
    }

    private void onQueryPoll(Poll poll, WatchedQuery.Id id, Object request) {
        BehaviorOutput refusal = instance.checkRequest(request, id.context());
        if (refusal != null) { // A permission can end without a change to the entity.
            poll.reply(WatchedQuery.toFailure(refusal, mailbox));
            return;
        }
        WatchedQuery known = queries.get(id);
        if (known != null && dismissPredecessor(known.polls, poll)) {
            queryPollCount--;
        }
        if (queryPollCount >= MAX_PARKED_POLLS || (known == null && !hasRoomForQuery(id))) {
            refuseAtLimit(poll);
            return;
        }
        WatchedQuery query = known == null ? new WatchedQuery(id, request) : known;
        query.wasPolled = true;
        boolean hasRoom = pollMemory.hasRoom(poll.bytes() + (known == null ? query.bytes() : 0));
        if (known == null && hasRoom) {
            queries.put(id, query);
            pollMemory.add(query.bytes());
        }
        boolean isDue = query.needsEvaluation(poll.key(), changeCount);
        if (isDue && !poll.mayWait() && mayEvaluateOutOfTurn()) {
            evaluate(query, () -> answerQuery(poll, query));
        } else if (!isDue && !(poll.mayWait() && query.isKnownTo(poll.key()))) {
            answerQuery(poll, query);
        } else if (hasRoom) {
            pollMemory.add(poll.bytes());
            query.polls.put(poll.key().feedId(), poll);
            queryPollCount++;
            if (isDue) {
                requestRefresh();
            }
        } else {
            refuseWithoutRoom(poll);
        }
    }

    /** Each user who watches the same query has another context, so such queries are limited only as polls are. */
    private boolean hasRoomForQuery(WatchedQuery.Id id) {
        if (queries.size() < MAX_QUERIES) {
            return true;
        }
        return queries.size() < MAX_PARKED_POLLS
                && (!id.context().isEmpty()
                        || queries.keySet().stream()
                                        .filter(other -> other.context().isEmpty())
                                        .count()
                                < MAX_QUERIES);
    }

    private boolean mayEvaluateOutOfTurn() {
        return !isBehind && allowance.restNanos(mailbox.platform().nanoTime()) == 0;
    }

    /** Answers the parked poll that a new one replaces. Returns false if there is none. */
    private boolean dismissPredecessor(Map<Long, Poll> parked, Poll poll) {
        Poll replaced = parked.remove(poll.key().feedId());
        if (replaced != null) {
            pollMemory.add(-replaced.bytes());
            dismiss(replaced);
        }
        return replaced != null;
    }

    /** Ends a parked poll without news. An immediate one is retried, because any reply would count as current. */
    private void dismiss(Poll poll) {
        if (poll.key().isImmediate()) {
            requestRetry(poll, "has not had time for this watched query yet");
        } else {
            poll.reply(PollResult.unchanged(poll.key()).toReply());
        }
    }

    private void requestRetry(Poll poll, String reason) {
        poll.delivery().replyTo().requestRetry(poll.delivery(), mailbox.label() + " " + reason);
    }

    private void refuseAtLimit(Poll poll) {
        refuse(
                poll,
                "is watched with more than " + MAX_QUERIES + " different queries or " + MAX_PARKED_POLLS + " polls");
    }

    private void refuseWithoutRoom(Poll poll) {
        budget.recordRefusal(MemoryUse.LIVE_UPDATES);
        refuse(poll, "has no room for another poll in its node's memory budget (muster.memory-budget)");
    }

    private void refuse(Poll poll, String reason) {
        poll.delivery().replyTo().fail(ReplyStatus.OVERLOADED, mailbox.label() + " " + reason);
    }

    /**
     * Runs a query, answers its polls, and moves it to the end of the queue.
     *
     * @param answerUnparked runs while the reply is certain to be available
     */
    private void evaluate(WatchedQuery query, Runnable answerUnparked) {
        long startNanos = mailbox.platform().nanoTime();
        dropReply(query);
        query.evaluate(mailbox, request -> runQuery(request, query.id.context()), changeCount);
        replyMemory.add(query.replyBytes());
        queryPollCount -= unparkIf(query.polls, poll -> {
            boolean isAnswered = !poll.mayWait() || !query.isKnownTo(poll.key());
            if (isAnswered) {
                answerQuery(poll, query);
            }
            return isAnswered;
        });
        answerUnparked.run();
        boolean isKept = queries.remove(query.id) != null;
        if (isKept) {
            queries.put(query.id, query);
        }
        if (!isKept || replyMemory.heldBytes() > replyMemory.cacheLimit()) {
            dropReply(query);
        }
        long endNanos = mailbox.platform().nanoTime();
        allowance.spend(startNanos, endNanos, query.costNanos);
        query.costNanos = endNanos - startNanos;
    }

    /** Runs the handler of a query. A failure does not restart the entity, because a query changes nothing. */
    private BehaviorOutput runQuery(Object request, RequestContext context) {
        if (typeContext.protocol().hasVoidReply(request.getClass())) {
            return behavior.rejectQuery(request, "has no reply to it");
        }
        BehaviorOutput refusal = instance.checkRequest(request, context);
        BehaviorOutput output =
                refusal == null ? mailbox.runInContext(context, () -> behavior.evaluateQuery(request)) : refusal;
        if (!(output instanceof BehaviorOutput.Reply)) {
            new Turn(instance, null).discardEffects();
        }
        if (output instanceof BehaviorOutput.Fail fail) {
            mailbox.entities().counters().failures.increment();
            LOG.warn(
                    "{} failed to answer the watched query [{}]",
                    mailbox.label(),
                    WireNames.displayName(request.getClass()),
                    fail.cause());
        }
        return output;
    }

    private void dropReply(WatchedQuery query) {
        replyMemory.add(-query.replyBytes());
        query.dropReply();
    }

    /** Removes the polls that {@code tryAnswer} has answered, and returns their number. */
    private int unparkIf(Map<Long, Poll> parked, Predicate<Poll> tryAnswer) {
        int count = 0;
        for (Iterator<Poll> polls = parked.values().iterator(); polls.hasNext(); ) {
            Poll poll = polls.next();
            if (tryAnswer.test(poll)) {
                polls.remove();
                pollMemory.add(-poll.bytes());
                count++;
            }
        }
        return count;
    }

    private void unparkAllIf(Predicate<Poll> tryAnswer) {
        for (WatchedQuery query : queries.values()) {
            queryPollCount -= unparkIf(query.polls, tryAnswer);
        }
        unparkIf(logPolls, tryAnswer);
    }

    /** The lease may have expired while the handler ran, and another owner may have moved on since. */
    private void answerQuery(Poll poll, WatchedQuery query) {
        if (mailbox.entities().hasLease()) {
            poll.reply(query.answer(poll.key()));
        } else {
            requestRetry(poll, "has no lease");
        }
    }

    private boolean tryAnswerFromLog(Poll poll) {
        UpdateLog current = getOrCreateLog();
        if (current == null) {
            poll.reply(EncodedReply.failure(ReplyStatus.REJECTED, mailbox.label() + " is not event sourced"));
            return true;
        }
        if (poll.mayWait() && current.isAtHead(poll.key())) {
            return false;
        }
        PollResult result = current.read(poll.key());
        long erasedAtNr = storage.erasedAtNr();
        if (result == null && poll.key().position() < erasedAtNr) { // Retention may have extended the gap since.
            result = new PollResult(0, erasedAtNr, erasedAtNr, current.head(), GapReason.ERASED, List.of());
        }
        if (result == null) {
            answerFromJournal(poll, current.head());
        } else {
            poll.reply(result.toReply());
        }
        return true;
    }

    private @Nullable UpdateLog getOrCreateLog() {
        if (log != null) {
            return log;
        }
        UpdateLog topic = behavior.topicLog();
        if (topic != null) {
            topic.initEpoch(mailbox.platform().random().nextLong());
            log = topic;
        } else if (typeContext.protocol().isEventSourced()) {
            log = UpdateLog.forEvents(typeContext.environment().eventHistory().epoch(), storage.lastSequenceNr());
        } else {
            return null;
        }
        log.chargeTo(budget);
        log.setFollowed(true);
        return log;
    }

    /** A topic keeps its log, which stays charged until the instance stops. */
    private void dropLog() {
        if (log != null) {
            log.setFollowed(false);
            if (behavior.topicLog() == null) {
                log.release();
            } else {
                log.trim(mailbox.platform().currentTimeMillis());
            }
            log = null;
        }
    }

    /** Replies from another thread, so that the entity does not wait for the store. One read always has room. */
    private void answerFromJournal(Poll poll, long head) {
        long readingBytes = (long) journalReads.get() * PollResult.MAX_BYTES;
        if (readingBytes > 0 && !LiveMemory.hasRoom(budget, PollResult.MAX_BYTES, readingBytes)) {
            refuseWithoutRoom(poll);
            return;
        }
        String persistenceId = TypeStorage.persistenceIdOf(typeContext.typeName(), mailbox.entityId());
        CompletionStage<ResultPage> read = typeContext
                .environment()
                .eventHistory()
                .fill(persistenceId, new ResultPage(poll.key().position(), head));
        journalReads.incrementAndGet();
        budget.charge(MemoryUse.LIVE_UPDATES, PollResult.MAX_BYTES);
        CompletionStage<?> unused = read.whenComplete((page, failure) -> endJournalRead())
                .whenComplete((page, failure) -> poll.reply(
                        failure == null
                                ? page.toResult(poll.key().epoch(), findGap(page))
                                        .toReply()
                                : EncodedReply.failure(
                                        ReplyStatus.OVERLOADED,
                                        "failed to read the events of " + mailbox.label() + ": "
                                                + RequestRejector.describeFailure(PipeCalls.unwrapCause(failure)))));
    }

    private void endJournalRead() {
        journalReads.decrementAndGet();
        budget.release(MemoryUse.LIVE_UPDATES, PollResult.MAX_BYTES);
    }

    private static @Nullable GapReason findGap(ResultPage page) {
        if (page.gapEnd() == page.after()) {
            return null;
        }
        return EntityGenerations.hasGenerationEnded(page.after(), page.gapEnd()) ? GapReason.ERASED : GapReason.DELETED;
    }

    @Override
    public void onCommitted(List<Envelope> journalEntries) {
        if (log != null) {
            long nowMillis = mailbox.platform().currentTimeMillis();
            for (Envelope entry : journalEntries) {
                log.append(
                        entry instanceof StoredEvent stored ? stored.event() : null,
                        StoredEvent.contextOf(entry),
                        nowMillis);
            }
        }
    }

    @Override
    public void onChanged() {
        if (log != null) {
            unparkIf(logPolls, this::tryAnswerParked);
            log.trim(mailbox.platform().currentTimeMillis());
        }
        changeCount++;
        if (queryPollCount > 0) {
            requestRefresh();
        }
    }

    private void requestRefresh() {
        if (isRefreshPending) {
            return;
        }
        isRefreshPending = true;
        long nowNanos = mailbox.platform().nanoTime();
        long restNanos = allowance.restNanos(nowNanos);
        refreshDueNanos = nowNanos + restNanos;
        if (restNanos > 0) {
            isBehind = true;
            mailbox.tellAfter(Duration.ofNanos(restNanos), new Command(this, false));
        } else {
            mailbox.tell(new Command(this, false));
        }
    }

    private void perform(Command command) {
        if (!mailbox.entities().hasLease()) {
            returnParkedPolls("has no lease");
        }
        if (!command.isTick()) {
            refresh();
        } else if (!tick()) {
            mailbox.removeFeature(this);
        }
    }

    private void refresh() {
        isRefreshPending = false;
        isBehind = false;
        long startNanos = mailbox.platform().nanoTime();
        long sliceNanos = QueryAllowance.sliceNanos(startNanos - refreshDueNanos);
        List<WatchedQuery> due = new ArrayList<>();
        for (WatchedQuery query : queries.values()) {
            if (query.isDue(changeCount)) {
                due.add(query);
            }
        }
        long nowNanos = startNanos;
        for (WatchedQuery query : due) {
            if (nowNanos - startNanos >= sliceNanos || allowance.restNanos(nowNanos) > 0) {
                isBehind = true;
                requestRefresh();
                return;
            }
            evaluate(query, () -> {});
            nowNanos = mailbox.platform().nanoTime();
        }
    }

    /** Answers the polls that have waited long enough, which shows their nodes that this owner is still alive. */
    private boolean tick() {
        boolean isWatched = wasPolled || queryPollCount > 0 || !logPolls.isEmpty();
        dropUnusedQueries();
        if (log != null) {
            log.trim(mailbox.platform().currentTimeMillis());
        }
        if (!wasLogPolled && logPolls.isEmpty()) {
            dropLog();
        }
        unparkAllIf(poll -> {
            boolean isExpired = poll.arrivalTick() < ticks;
            if (isExpired) {
                dismiss(poll);
            }
            return isExpired;
        });
        ticks++;
        wasPolled = false;
        wasLogPolled = false;
        if (isWatched) {
            mailbox.platform().scheduleAsHeartbeat(() -> mailbox.tellAfter(TICK_INTERVAL, new Command(this, true)));
        }
        return isWatched;
    }

    private void dropUnusedQueries() {
        for (Iterator<WatchedQuery> all = queries.values().iterator(); all.hasNext(); ) {
            WatchedQuery query = all.next();
            boolean isUnused = !query.wasPolled && query.polls.isEmpty();
            query.wasPolled = false;
            if (isUnused || replyMemory.heldBytes() > replyMemory.cacheLimit()) {
                dropReply(query);
            }
            if (isUnused) {
                all.remove();
                pollMemory.add(-query.bytes());
            }
        }
    }

    /** Makes the polling nodes try again, because the instance is stopping. */
    @Override
    public boolean close() {
        returnParkedPolls("was stopped");
        queries.clear();
        pollMemory.resize(0);
        replyMemory.resize(0);
        dropLog();
        return false;
    }

    /** The next poll would activate an evicted entity again at once, and evict another one. */
    @Override
    public boolean needs(Need need) {
        return need == Need.RECENT_USE || need == Need.RESIDENCE;
    }

    private void returnParkedPolls(String reason) {
        unparkAllIf(poll -> {
            requestRetry(poll, reason);
            return true;
        });
    }
}
