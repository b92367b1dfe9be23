package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.behavior.AcceptedWrite;
import dev.muster.sharding.core.behavior.BehaviorOutput;
import dev.muster.sharding.core.behavior.DeliveryTracker;
import dev.muster.sharding.core.delivery.ReplyRetention;
import dev.muster.sharding.core.delivery.WakeupSchedule;
import dev.muster.sharding.core.keyed.KeyedRequestId;
import dev.muster.sharding.core.storage.EntityStorage;
import dev.muster.sharding.core.storage.EntityStorage.EncodedWrite;
import dev.muster.sharding.foundation.codec.Cbor;
import dev.muster.sharding.foundation.observation.EntityStep.Result;
import dev.muster.sharding.foundation.request.IdempotencyKey;
import dev.muster.sharding.foundation.request.OutboxMessageKey;
import dev.muster.sharding.foundation.request.RequestDelivery;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one entity whose writes commit together.
 *
 * <p>A group forms from the requests that have queued during the previous write, so no request waits for one. Each
 * <em>member</em> is handled against the state that the one before it has left. Its write is encoded and applied at once,
 * but its reply and side effects are held until the whole group has committed. A request that only reads becomes a
 * member too, because its reply depends on the writes before it.
 *
 * <p>Anything unusual ends the group: a failure, an erasure, a deferred reply, or a write that is blocked or too large.
 * That request becomes the group's <em>tail</em>. Its handler has run, but the result is performed only after the commit,
 * in the same way as without a group. So each of those cases has one implementation, and fails alone.
 *
 * <p>A group is open only while the activation takes requests from its stash, and at most one write is in progress.
 * Timers, polls, reminders and passivation therefore never see uncommitted state.
 *
 * <p>Not thread safe: the instance owns it.
 */
final class WriteGroup {
    static final int MAX_MEMBERS = 256;
    static final int MAX_BYTES = 1 << 20;
    static final int MAX_JOURNAL_ENTRIES = 1000;

    /** Slow handlers must not delay the first member for long. */
    private static final long MAX_OPEN_NANOS = Duration.ofMillis(10).toNanos();

    private final EntityTypeContext typeContext;
    private final long openedNanos;
    private final List<Member> members = new ArrayList<>();

    /** A durable entity needs only its last write. */
    private final List<EncodedWrite> writes = new ArrayList<>();

    /** A copy of a member would get the stored reply at once, so it has to wait for the next group. */
    private final Set<Object> keySources = new HashSet<>();

    private @Nullable Tail tail;
    private boolean isFull;
    private boolean isStarted;
    private long bytes;
    private int journalEntries;
    private long wakeupMillis = WakeupSchedule.NEVER;

    record Member(RequestDelivery delivery, ActiveObservation observation, AcceptedWrite result, boolean isWrite) {}

    /**
     * The request that has ended the group.
     *
     * @param mayHaveChangedState whether a mutable state may now differ from what the group stores
     */
    record Tail(
            RequestDelivery delivery, ActiveObservation observation, Runnable perform, boolean mayHaveChangedState) {}

    WriteGroup(EntityTypeContext typeContext, long nowNanos) {
        this.typeContext = typeContext;
        this.openedNanos = nowNanos;
    }

    /** Returns whether an input is an ask, a tell or a message from an outbox. */
    static boolean canBeMember(@Nullable Object input) {
        return input instanceof RequestDelivery delivery
                && (delivery.key() == null
                        || delivery.key() instanceof IdempotencyKey
                        || delivery.key() instanceof OutboxMessageKey);
    }

    /** Returns whether the next input may be handled before the group commits. */
    boolean accepts(@Nullable Object input, long nowNanos) {
        if (isFull || !canBeMember(input) || nowNanos - openedNanos > MAX_OPEN_NANOS) {
            return false;
        }
        KeyedRequestId id = input instanceof RequestDelivery delivery ? KeyedRequestId.of(delivery) : null;
        return id == null || (keySources.size() < maxKeys() && !keySources.contains(id.source()));
    }

    /** If the outcome of the commit is lost, the retries of all members must still find their stored replies. */
    private int maxKeys() {
        ReplyRetention retention = typeContext.retention();
        return (typeContext.protocol().isDurable() ? retention.forDurableEntity() : retention).maxReplies() / 2;
    }

    boolean hasRoomFor(EncodedWrite write, @Nullable DeliveryTracker tracker) {
        return bytes + write.bytes() + deliveryBytesOf(tracker) <= MAX_BYTES
                && journalEntries + write.journalEntries().size() <= MAX_JOURNAL_ENTRIES;
    }

    /** Adds the write of the member that is added next. The tracker must still hold its changes as pending. */
    void addWrite(EncodedWrite write, @Nullable DeliveryTracker tracker, long nowMillis) {
        if (typeContext.protocol().isDurable()) {
            writes.clear();
        } else {
            bytes += write.bytes();
        }
        writes.add(write);
        journalEntries += write.journalEntries().size();
        if (tracker != null) {
            bytes += deliveryBytesOf(tracker);
            wakeupMillis = Math.min(wakeupMillis, tracker.pendingWriteWakeupMillis(nowMillis));
        }
    }

    private static long deliveryBytesOf(@Nullable DeliveryTracker tracker) {
        return tracker == null ? 0 : tracker.pendingChanges().estimatedBytes();
    }

    void add(Member member, Class<?> requestType) {
        AcceptedWrite result = member.result();
        if (result.reply() instanceof BehaviorOutput.Reply reply
                && !member.delivery().replyTo().isOneWay()
                && !typeContext.protocol().hasImmutableReply(requestType)) {
            result = result.withReply(copyOf(reply, requestType));
        }
        members.add(new Member(member.delivery(), member.observation(), result, member.isWrite()));
        KeyedRequestId id = KeyedRequestId.of(member.delivery());
        if (id != null) {
            keySources.add(id.source());
        }
        // The next handler must follow an action, which may use the entity's fields, and the restart after a failure.
        boolean mustBeLast = result.reply() instanceof BehaviorOutput.Fail
                || !result.actions().isEmpty();
        isFull |= mustBeLast || members.size() >= MAX_MEMBERS || bytes >= MAX_BYTES;
    }

    /** A mutable reply may be a part of the state, which later members change. */
    private BehaviorOutput copyOf(BehaviorOutput.Reply reply, Class<?> requestType) {
        try {
            Cbor encoded = typeContext.protocol().encodeReply(requestType, reply.value());
            bytes += encoded.size();
            return new BehaviorOutput.Reply(typeContext.protocol().decodeReply(requestType, encoded));
        } catch (RuntimeException | StackOverflowError unserializable) { // Sending it reports this to its caller.
            isFull = true;
            return reply;
        }
    }

    /** Lets no further request join. */
    void close() {
        isFull = true;
    }

    void endWith(Tail last) {
        tail = last;
        isFull = true;
    }

    /** Returns whether requests can still become members. */
    boolean isOpen() {
        return !isStarted;
    }

    /** Returns whether no request is waiting for the group. */
    boolean isEmpty() {
        return members.isEmpty() && tail == null;
    }

    List<Member> members() {
        return members;
    }

    /** Removes the members of a committed group, so that no later failure can return them to the stash. */
    List<Member> takeMembers() {
        List<Member> taken = List.copyOf(members);
        members.clear();
        return taken;
    }

    @Nullable
    Tail tail() {
        return tail;
    }

    /** Returns the earliest wake-up that the members' messages and reminders need. */
    long wakeupMillis() {
        return wakeupMillis;
    }

    /** Returns the memory of the requests, and of the replies and delivery state that wait for the commit. */
    long heldBytes() {
        long held = bytes + (tail == null ? 0 : tail.delivery().estimatedBytes());
        for (Member member : members) {
            held += member.delivery().estimatedBytes();
        }
        return held;
    }

    /** Returns the one write of the group, which must have a member. */
    EncodedWrite start(EntityStorage storage) {
        isStarted = true;
        isFull = true;
        return storage.combine(writes);
    }

    /**
     * Returns the requests that cannot have had any effect to the head of the stash, in their order.
     *
     * @param mayBeStored whether the write has reached the store, so that the members that wrote have to fail instead
     */
    void returnTo(Stash stash, boolean mayBeStored) {
        if (tail != null) {
            tail.observation().end(Result.REFUSED, null);
            stash.putBack(tail.delivery());
        }
        for (int index = members.size() - 1; index >= 0; index--) {
            Member member = members.get(index);
            if (!(mayBeStored && member.isWrite())) {
                member.observation().end(Result.REFUSED, null);
                stash.putBack(member.delivery());
            }
        }
    }
}
