package dev.muster.entities.entity;

import dev.muster.entities.behavior.AcceptedWrite;
import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.delivery.ReplyRetention;
import dev.muster.entities.delivery.WakeupSchedule;
import dev.muster.entities.entity.MailboxFeature.Need;
import dev.muster.entities.foundation.memory.EntityMemory;
import dev.muster.entities.foundation.observation.EntityStep.Result;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.keyed.KeyedRequestId;
import dev.muster.entities.storage.EntityStorage;
import dev.muster.entities.storage.EntityStorage.EncodedWrite;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.protocol.TypeProtocol;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The turns of one entity that commit together, which is the only way to write or to erase. A turn that commits alone
 * applies its state and computes its reply afterward.
 *
 * <p>With group commit, a group forms from the requests that have queued during the previous write, so no request waits
 * for one. Each <em>member</em> is handled against the state that the one before it has left. Its write is encoded and
 * applied at once, but its reply and side effects are held until the whole group has committed. A request that only
 * reads becomes a member too, because its reply depends on the writes before it.
 *
 * <p>Anything unusual ends the group: a failure, an erasure, a deferred reply, or a write that is too large.
 * That request becomes the group's <em>tail</em>. Its handler has run, but the result is performed only after the
 * commit, in the same way as without a group. So each of those cases has one implementation, and fails alone.
 *
 * <p>A group is open only while the activation takes requests from its queue, and at most one write is in progress.
 * Timers, polls, reminders and passivation therefore never see uncommitted state. Not thread safe.
 */
final class Commit {
    private static final int MAX_MEMBERS = 256;
    private static final int MAX_BYTES = 1 << 20;
    private static final int MAX_JOURNAL_ENTRIES = 1000;

    /** Slow handlers must not delay the first member for long. */
    private static final long MAX_OPEN_NANOS = Duration.ofMillis(10).toNanos();

    private final EntityInstance instance;
    private final EntityMailbox mailbox;
    private final long openedNanos;
    private List<Member> members = new ArrayList<>(1);

    /** A durable entity needs only its last write. Once started, this is the one combined write, or none to erase. */
    private final List<EncodedWrite> writes = new ArrayList<>(1);

    /** A copy of a member would get the stored reply at once, so it has to wait for the next group. */
    private Set<Object> keySources = Set.of();

    private State state;
    private @Nullable Turn tail;
    private long bytes;
    private int journalEntries;
    private long wakeupMillis = WakeupSchedule.NEVER;

    /** The stored version that the write started from, if a recovery can prove that it is unchanged. */
    private long versionBefore = EntityStorage.UNKNOWN_VERSION;

    /** Null unless the write has failed, and waits as it is. */
    private @Nullable KeptWrite kept;

    private @Nullable Erasure erasure;

    private boolean hasSentWrite;

    private enum State {
        OPEN,
        FULL,

        STARTED
    }

    /** A turn, and its result if its state has been applied before the commit. */
    private record Member(Turn turn, @Nullable AcceptedWrite result, boolean isWrite) {}

    private Commit(EntityInstance instance, State state, long openedNanos) {
        this.instance = instance;
        this.mailbox = instance.mailbox();
        this.state = state;
        this.openedNanos = openedNanos;
    }

    /** Returns the commit of a turn that writes alone or erases the entity. */
    static Commit of(Turn turn) {
        Commit alone = new Commit(turn.instance(), State.FULL, 0);
        EncodedWrite write = turn.write();
        if (write != null) {
            alone.addWrite(turn, write);
        }
        alone.members.add(new Member(turn, null, true));
        return alone;
    }

    static Commit openGroup(EntityInstance instance) {
        return new Commit(instance, State.OPEN, instance.mailbox().platform().nanoTime());
    }

    /** Returns whether an input may be handled while earlier ones wait for their commit. */
    static boolean canJoin(@Nullable QueuedInput input) {
        RequestDelivery request = input == null ? null : input.request();
        return request != null && (request.isFromCaller() || request.key() instanceof OutboxMessageKey);
    }

    /** Returns whether the next input may be handled before the group commits. */
    boolean accepts(QueuedInput input) {
        if (state != State.OPEN
                || !canJoin(input)
                || instance.behavior().sideEffects().hasManyUnsentTells()
                || mailbox.platform().nanoTime() - openedNanos > MAX_OPEN_NANOS) {
            return false;
        }
        RequestDelivery request = Objects.requireNonNull(input.request());
        KeyedRequestId id = KeyedRequestId.of(request);
        return id == null
                || (keySources.size() < maxKeys()
                        && !keySources.contains(id.source())
                        && !instance.mustWaitForArchive(request));
    }

    /** If the outcome of the commit is lost, the retries of all members must still find their stored replies. */
    private int maxKeys() {
        ReplyRetention retention = mailbox.entities().typeContext().retention();
        return (protocol().isDurable() ? retention.forDurableEntity() : retention).maxReplies() / 2;
    }

    /** Makes a turn a member or the tail of the group. Returns false if it has nothing to wait for. */
    boolean tryJoin(RequestTurn turn) {
        assert state == State.OPEN : state;
        BehaviorOutput effect = Objects.requireNonNull(turn.effect());
        boolean isWrite = effect.isWrite() && !turn.isEmptyWrite();
        boolean isOrdinary =
                (isWrite || effect instanceof BehaviorOutput.Reply || effect instanceof BehaviorOutput.Reject)
                        && !mailbox.needs(Need.OWN_COMMIT)
                        && instance.storage().isPlain();
        if (members.isEmpty() && !(isWrite && isOrdinary)) {
            return false;
        }
        if (isOrdinary && turn.encode() == null && hasRoomFor(turn.write())) {
            addMember(turn);
        } else {
            tail = turn; // The behavior and the tracker keep what they have pending for it.
            state = State.FULL;
        }
        return true;
    }

    private boolean hasRoomFor(@Nullable EncodedWrite write) {
        return write == null
                || (bytes + write.bytes() + deliveryBytes() <= MAX_BYTES
                        && journalEntries + write.journalEntries().size() <= MAX_JOURNAL_ENTRIES);
    }

    private long deliveryBytes() {
        DeliveryTracker tracker = instance.trackerIfPresent();
        return tracker == null ? 0 : tracker.pendingChanges().estimatedBytes();
    }

    private void addMember(RequestTurn turn) {
        EncodedWrite write = turn.write();
        AcceptedWrite result;
        if (write == null) {
            result = new AcceptedWrite(
                    turn.outputs(), List.of(), instance.behavior().state());
        } else {
            bytes += deliveryBytes() - (protocol().isDurable() ? write.bytes() : 0); // Only the last state counts.
            addWrite(turn, write);

            applyDeliveryChanges();
            result = turn.runInScope(instance.behavior()::acceptWrite);
        }
        if (result.reply() instanceof BehaviorOutput.Reply reply
                && !turn.replyTo().isOneWay()
                && !protocol().hasImmutableReply(turn.requestType())) {
            result = result.withReply(copyOf(reply, turn.requestType()));
        }
        turn.setOutputs(List.of());
        members.add(new Member(turn, result, write != null));
        KeyedRequestId id = turn.keyedId();
        if (id != null) {
            keySources = keySources.isEmpty() ? new HashSet<>() : keySources;
            keySources.add(id.source());
            instance.getOrCreateTracker().clearCurrentInput();
        }
        // The next handler must follow an action, which may use the entity's fields, a write to replicated data, which
        // it may read, and the restart after a failure.
        // A tell without a write runs again if the commit fails, so no later write, which may be stored, can join it.
        boolean mustBeLast = result.reply() instanceof BehaviorOutput.Fail
                || result.reply() instanceof BehaviorOutput.DeferReply // The next handler may give that reply.
                || !result.actions().isEmpty()
                || RequestTurn.writesReplicatedData(result.outputs())
                || (write == null && turn.delivery().isTell());
        if (mustBeLast || mailbox.needs(Need.END_OF_GROUP) || members.size() >= MAX_MEMBERS || bytes >= MAX_BYTES) {
            state = State.FULL;
        }
    }

    /** The tracker must still hold the changes of the write as pending. */
    private void addWrite(Turn turn, EncodedWrite write) {
        turn.observation().recordWriteSize(write.bytes());
        instance.storage().onWriteAccepted();
        if (!(turn.effect() instanceof BehaviorOutput.StoreDeliveryState)) {
            instance.behavior().onStateReplaced();
        }
        if (protocol().isDurable()) {
            writes.clear();
        }
        writes.add(write);
        bytes += write.bytes();
        EntityMemory.Account memory = mailbox.entities().memory();
        if (memory != null) {
            memory.writes().onWriteCaused(InputCause.of(turn), bytes);
        }
        journalEntries += write.journalEntries().size();
        DeliveryTracker tracker = instance.trackerIfPresent();
        if (tracker != null) {
            wakeupMillis = Math.min(
                    wakeupMillis,
                    tracker.pendingWriteWakeupMillis(mailbox.platform().currentTimeMillis()));
        }
    }

    private void applyDeliveryChanges() {
        DeliveryTracker tracker = instance.trackerIfPresent();
        if (tracker != null) {
            tracker.onWriteCommitted();
        }
    }

    /** A mutable reply may be a part of the state, which later members change. */
    private BehaviorOutput copyOf(BehaviorOutput.Reply reply, Class<?> requestType) {
        try {
            Cbor encoded = protocol().encodeReply(requestType, reply.value());
            bytes += encoded.size();
            return new BehaviorOutput.Reply(
                    protocol().decodeReply(requestType, encoded).valueEvenIfPartial());
        } catch (RuntimeException | StackOverflowError unserializable) { // Sending it reports this to its caller.
            state = State.FULL;
            return reply;
        }
    }

    /** Starts the write, once the wake-up schedule covers the work that it adds, or starts the erasure. */
    void start() {
        assert state != State.STARTED && hasMembers() && (!isErasure() || members.size() == 1) : state;
        state = State.STARTED;
        versionBefore = instance.storage().fencedVersion();
        if (isErasure()) {
            erasure = new Erasure(members.get(0).turn());
            mailbox.lifecycle().onWriteStarted();
            erasure.start();
            return;
        }
        EncodedWrite write =
                writes.size() == 1 ? writes.get(0) : instance.storage().combine(writes);
        writes.clear();
        writes.add(write);
        long heldBytes = bytes + (tail == null ? 0 : tail.inputBytes());
        for (Member member : members) {
            heldBytes += member.turn().inputBytes();
        }
        mailbox.entities().counters().foregroundWork.increment();
        mailbox.onWriteStarted(Math.max(write.bytes(), heldBytes));
        startWrite();
        mailbox.lifecycle().onWriteStarted();
    }

    private void startWrite() {
        if (wakeupMillis == WakeupSchedule.NEVER) {
            sendWrite();
        } else {
            instance.wakeup().startWrite(wakeupMillis, this::sendWrite);
        }
    }

    private void sendWrite() {
        hasSentWrite = true;
        writes.get(0).startAction().run();
    }

    /** Returns whether the write is being given up although it has only waited for its wake-up or for the lease. */
    private boolean isUnsent() {
        return kept != null
                && !(erasure == null ? hasSentWrite : erasure.hasSentWrite())
                && !mailbox.shard().isStopped();
    }

    /** Returns whether a write that has failed is tried again by this instance; see {@link KeptWrite}. */
    boolean tryKeep(Throwable cause, boolean mayBeStored) {
        if (state != State.STARTED || (mayBeStored && versionBefore == EntityStorage.UNKNOWN_VERSION)) {
            return false;
        }
        if (kept == null && needsInstance()) {
            kept = new KeptWrite(
                    mailbox, instance.storage(), versionBefore, erasure == null ? this::startWrite : erasure::retry);
        }
        return kept != null && kept.tryRetryLater(cause);
    }

    boolean isAwaitingRetry() {
        return kept != null && kept.isAwaitingRetry();
    }

    /** A workflow or a consumer resumes its work from its stored state, so only a tell would be lost to it. */
    private boolean needsInstance() {
        return instance.behavior().resumesOwnWork()
                ? tellCount() > 0
                : mailbox.needs(Need.SAME_INSTANCE) || keepsResults();
    }

    /** See {@link Turn#keepsResult}. */
    boolean keepsResults() {
        return turns().anyMatch(Turn::keepsResult);
    }

    int tellCount() {
        return (int) turns().filter(turn -> turn instanceof RequestTurn request
                        && request.delivery().isTell())
                .count();
    }

    private Stream<Turn> turns() {
        return Stream.concat(Stream.ofNullable(tail), members.stream().map(Member::turn));
    }

    void close() {
        state = state == State.OPEN ? State.FULL : state;
    }

    Erasure erasure() {
        return Objects.requireNonNull(erasure);
    }

    /** Passes each member to {@code release}, with the outputs that have waited for the commit. */
    void complete(Consumer<Turn> release) {
        assert state == State.STARTED : state;
        List<Member> committed = members;
        members = List.of(); // No later failure may return them to the queue.
        if (!isErasure()) {
            if (committed.get(0).result() == null) {
                applyDeliveryChanges();
            }
            mailbox.forEachFeature(feature -> feature.onCommitted(writes.get(0).journalEntries()));
        }
        EntityBehavior behavior = instance.behavior();
        for (Member member : committed) {
            Turn turn = member.turn();
            AcceptedWrite result = member.result();
            turn.onStored(isErasure());
            turn.setOutputs(
                    turn.runInScope(() -> behavior.completeWrite(result == null ? behavior.acceptWrite() : result)));
            release.accept(turn);
        }
    }

    /**
     * Returns the turns of a group that cannot have had any effect to the head of the queue, in their order. An ask
     * ahead of a failed write is refused instead, because that write may be stored, and a hand-off would let the ask run
     * after it. A tell whose write was never sent returns too, so that it moves with its shard and is not lost.
     *
     * @param mayBeStored whether the write has reached the store
     * @return the other turns, which have to fail
     */
    List<Turn> abandon(boolean mayBeStored) {
        if (mayBeStored && state == State.STARTED && isErasure()) {
            mailbox.shard().unstoredReplies().onErasureFailed(mailbox.entityId());
        }
        List<Turn> failed = new ArrayList<>();
        List<Turn> refused = new ArrayList<>();
        if (tail != null && !tryPutBack(tail)) {
            refused.add(tail);
        }
        boolean mayBeOvertaken = false;
        for (int index = members.size() - 1; index >= 0; index--) {
            Member member = members.get(index);
            boolean returnsAsTell = isUnsent()
                    && member.turn() instanceof RequestTurn request
                    && request.delivery().isTell();
            boolean hasFailed = !returnsAsTell && (member.result() == null || (mayBeStored && member.isWrite()));
            if (hasFailed) {
                failed.add(0, member.turn());
            } else if ((mayBeOvertaken && !member.isWrite()) || !tryPutBack(member.turn())) {
                refused.add(0, member.turn());
            }
            mayBeOvertaken |= mayBeStored && member.isWrite();
        }
        for (Turn turn : refused) {
            turn.endObservation(Result.REFUSED, null);
            turn.onStopped();
        }
        return failed;
    }

    private boolean tryPutBack(Turn turn) {
        if (!(turn instanceof RequestTurn request) || request.mustNotRunAgain()) {
            return false;
        }
        turn.endObservation(Result.REFUSED, null);
        mailbox.putBackAfterHandler(request.delivery());
        return true;
    }

    long writerCount() {
        return members.stream().filter(Member::isWrite).count();
    }

    boolean isStarted() {
        return state == State.STARTED;
    }

    boolean isErasure() {
        return writes.isEmpty();
    }

    boolean hasMembers() {
        return !members.isEmpty();
    }

    /** Returns whether no turn is waiting for this commit. */
    boolean isEmpty() {
        return members.isEmpty() && tail == null;
    }

    boolean skipsBackoff() {
        return members.stream().allMatch(member -> member.turn().skipsBackoff());
    }

    /** Returns false if the tail may have changed a mutable state, which then differs from what was stored. */
    boolean isStateCommitted() {
        return tail == null || !(tail.isEncoded() || tail.effect() instanceof BehaviorOutput.Fail);
    }

    @Nullable
    Turn tail() {
        return tail;
    }

    private TypeProtocol protocol() {
        return mailbox.entities().typeContext().protocol();
    }
}
