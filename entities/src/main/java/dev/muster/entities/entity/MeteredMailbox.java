package dev.muster.entities.entity;

import dev.muster.entities.foundation.memory.EntityMemory;
import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.Admission;
import dev.muster.entities.foundation.request.ExpiringAsk;
import dev.muster.entities.foundation.request.ReceiverWait;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.SenderHash;
import dev.muster.entities.foundation.request.WaitingTellCharge;
import dev.muster.entityapi.codec.EncodedValue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Charges the requests that wait for an entity to the node's {@link MemoryBudget}, and decides whether another one fits.
 * A request is first on the {@link Mailbox}'s stack, then among those that the runner has taken, and then perhaps in
 * the {@link InputQueue}. Producers charge for the stack, and the runner corrects the total after each input.
 *
 * <p>Charging every request would make all senders contend for one counter, so an entity is charged in whole blocks.
 * Each entity rounds up at a different point, which its id determines. The errors of many entities with short queues
 * therefore cancel out, instead of adding up to memory that nobody is charged for.
 *
 * <p>{@link #admit} is thread safe, and reads the runner's fields without synchronization, because a stale value only
 * shifts the limit by a few requests. All other methods must be called by the thread that runs the mailbox.
 */
public abstract class MeteredMailbox extends MailboxRunner {
    private static final int BLOCK_BITS = 12;

    /** An entity with nothing waiting accepts a request of this size in any case, so that a quiet one stays usable. */
    private static final int SMALL_REQUEST_BYTES = 1 << 10;

    /** Below this size, a queue of local requests checks the budget only when it needs another block. */
    private static final int SHORT_QUEUE_BYTES = 16 << 10;

    /** An activation, its instance and a recovery in progress. */
    public static final int ACTIVATION_BYTES = 2 << 10;

    private final LocalEntities entities;
    private final short roundingOffset;

    /**
     * Written by many threads without synchronization, because {@link PassivationPolicy} tolerates slightly inaccurate
     * values. Declared here to share a cache line with the other fields that a producer touches.
     */
    private long lastUsedNanos;

    private int uses;
    private int takenRequests;
    private long takenBytes;
    private int writeBytes;
    private int chargedBlocks;
    private boolean isActivationCharged = true;

    /** Null while no message is waiting. */
    private @Nullable InputQueue queue;

    /** Null until the entity has handled a request while its type was overloaded. */
    private LateAsks.@Nullable ServiceTime serviceTime;

    MeteredMailbox(LocalEntities entities, Executor executor, String id) {
        super(executor);
        this.entities = entities;
        this.lastUsedNanos = entities.coarseNanos();
        this.roundingOffset = (short) ((id.hashCode() * 0x9E37_79B9) >>> (Integer.SIZE - BLOCK_BITS));
        entities.budget().charge(MemoryUse.ACTIVATIONS, ACTIVATION_BYTES);
    }

    public final LocalEntities entities() {
        return entities;
    }

    /** Restarts the idle timeout. Thread safe. */
    public final void markUsed() {
        lastUsedNanos = entities.coarseNanos();
    }

    /** Thread safe. */
    final void countUse() {
        markUsed();
        uses++;
        entities.onArrival();
    }

    @Override
    public long lastUsedNanos() {
        return lastUsedNanos;
    }

    @Override
    public final int uses() {
        return uses;
    }

    /** Returns whether there is room and time for a request. Thread safe. */
    public final Admission admit(RequestDelivery delivery) {
        // Kept short for the common case, so that it is inlined into the send path.
        boolean isQuiet =
                isIdle() && queue == null && takenRequests == 0 && delivery.payloadBytes() <= SMALL_REQUEST_BYTES / 2;
        return isQuiet && !entities.lateAsks().isOverloaded() ? Admission.ACCEPTED : admitBehindOthers(delivery);
    }

    private Admission admitBehindOthers(RequestDelivery delivery) {
        QueuedInput top = peek();
        int waitingRequests = takenRequests + (top == null ? 0 : top.stackedRequests());
        long heldBytes = takenBytes + writeBytes + (top == null ? 0 : top.stackedBytes());
        InputQueue waiting = queue;
        if (waiting != null) {
            // A stored message passes the held requests, and may be what they are waiting for.
            waitingRequests += waiting.arrivedRequests() + (delivery.isFromCaller() ? waiting.heldAsks() : 0);
            heldBytes += waiting.arrivedBytes() + (delivery.isFromCaller() ? waiting.heldAskBytes() : 0);
        }
        int bytes = delivery.estimatedBytes();
        if (waitingRequests == 0 && bytes <= SMALL_REQUEST_BYTES) {
            return admitInTime(delivery, 0);
        }
        if (waitingRequests >= entities.maxQueuedRequests()) {
            return Admission.ENTITY_FULL;
        }
        MemoryBudget budget = entities.budget();
        if (waiting != null && delivery.isFromCaller() && !delivery.isTell() && !waiting.hasRoomToHold(bytes)) {
            return Admission.ENTITY_FULL;
        }
        boolean mustCheck = heldBytes > SHORT_QUEUE_BYTES
                || delivery.request() instanceof EncodedValue
                || blocksOf(heldBytes + bytes) != blocksOf(heldBytes);
        // Requests can be admitted before the first of them blocks, so the held asks also need a limit as a whole.
        if (mustCheck && delivery.isFromCaller() && budget.usedBytes(MemoryUse.BLOCKED) > budget.limitBytes() / 4 * 3) {
            return Admission.QUEUES_FULL;
        }
        if (mustCheck && !budget.hasRoom(MemoryUse.QUEUED, bytes, heldBytes)) {
            return heldBytes > 0 && budget.room(MemoryUse.QUEUED) >= bytes
                    ? Admission.ENTITY_FULL
                    : Admission.QUEUES_FULL;
        }
        return admitInTime(delivery, waitingRequests);
    }

    private Admission admitInTime(RequestDelivery delivery, int waitingRequests) {
        LateAsks lateAsks = entities.lateAsks();
        return !lateAsks.isOverloaded() || lateAsks.tryAdmit(delivery.expiringAsk(), waitingRequests, serviceTime)
                ? Admission.ACCEPTED
                : Admission.TOO_LATE;
    }

    /** Returns false if a tell would join waiting ones, and has no room there. Thread safe; may be stale. */
    public final boolean hasRoomToWait(RequestDelivery tell) {
        InputQueue waiting = queue;
        WaitingTellCharge charge = waiting == null ? null : waiting.waitingTells();
        if (waiting == null || charge == null) {
            return true;
        }
        if (waiting.hasBlockedTells() && !isBelowLargestShare()) {
            return false; // The tells that have arrived will be held too.
        }
        QueuedInput top = peek();
        return waitingRequests() < entities.maxQueuedRequests()
                && charge.hasRoomFor(tell.estimatedBytes() + takenBytes + (top == null ? 0 : top.stackedBytes()));
    }

    /** Returns whether the entity holds less than it could on an otherwise idle node. Thread safe; may be stale. */
    public final boolean isBelowLargestShare() {
        return heldBytes() < entities.budget().limitBytes() / 8 * 3 && waitingRequests() < entities.maxQueuedRequests();
    }

    /**
     * Returns whether this blocked entity may send a tell although the receiver has no room. It may if the receiver's
     * queue is no larger than its own. In any cycle of full entities, that holds for at least one, so the cycle drains
     * unless its tells multiply.
     * Thread safe; may be stale.
     *
     * <p>An entity may do so to itself only for a tell that it has sent itself, which leaves room to finish the work that
     * it has begun. It stays below the share of all waiting tells, so that its type keeps accepting them.
     */
    @SuppressWarnings("ReferenceEquality") // A mailbox has no other identity.
    public final boolean mayPassOn(RequestDelivery tell, @Nullable MeteredMailbox receiver) {
        MemoryBudget budget = entities.budget();
        InputQueue waiting = queue;
        if (receiver == this) {
            return waiting != null
                    && waiting.firstSender() == SenderHash.of(tell)
                    && heldBytes() < budget.limitBytes() / 16 * 7
                    && budget.mayOverdraw(tell.estimatedBytes());
        }
        long receiverBytes = receiver == null ? 0 : receiver.heldBytes();
        return waiting != null
                && waiting.hasBlockedTells()
                && receiverBytes <= Math.min(heldBytes(), budget.limitBytes() / 2)
                && budget.mayOverdraw(tell.estimatedBytes());
    }

    /** Returns the wait for a receiver that blocks this entity's tells, or null. Thread safe; may be stale. */
    public final @Nullable ReceiverWait receiverWait() {
        InputQueue waiting = queue;
        return waiting == null ? null : waiting.receiverWait();
    }

    private long heldBytes() {
        QueuedInput top = peek();
        InputQueue waiting = queue;
        return takenBytes
                + (top == null ? 0 : top.stackedBytes())
                + (waiting == null ? 0 : waiting.arrivedBytes() + waiting.heldAskBytes() + waiting.heldTellBytes());
    }

    /** Thread safe; the result may be stale. */
    public final int waitingRequests() {
        QueuedInput top = peek();
        InputQueue waiting = queue;
        return takenRequests
                + (top == null ? 0 : top.stackedRequests())
                + (waiting == null ? 0 : waiting.arrivedRequests() + waiting.heldAsks() + waiting.heldTells());
    }

    /** Returns false, and fails the request, if it is an ask that is too late or has no room for its reply. */
    final boolean tryStart(RequestDelivery delivery) {
        LateAsks lateAsks = entities.lateAsks();
        ExpiringAsk ask = delivery.expiringAsk();
        if (ask != null && ask.refuseIfRepliesFillBudget(delivery)) {
            return false;
        }
        if (!lateAsks.isOverloaded()) {
            if (ask != null) {
                lateAsks.checkExpiry(ask);
            }
            return true;
        }
        if (serviceTime == null) {
            serviceTime = new LateAsks.ServiceTime();
        }
        if (ask != null && lateAsks.shouldDrop(ask, serviceTime)) {
            entities.rejector().dropLate(delivery);
            return false;
        }
        lateAsks.onRequestStarted(serviceTime);
        return true;
    }

    /** Is called when an input and its write have ended, whatever the outcome. */
    final void onInputEnded() {
        setWriteBytes(0);
        if (queue != null) {
            queue.setKeptTells(0);
        }
        if (serviceTime != null) {
            entities.lateAsks().onInputFinished(serviceTime);
        }
    }

    /** Charges for a write until {@link #onInputEnded}. */
    final void onWriteStarted(long bytes) {
        setWriteBytes((int) Math.min(Integer.MAX_VALUE, bytes));
    }

    private void setWriteBytes(int bytes) {
        EntityMemory.Account memory = bytes == writeBytes ? null : entities.memory();
        if (memory != null) {
            memory.writes().onWriteChanged(writeBytes, bytes);
        }
        writeBytes = bytes;
    }

    final int writeBytes() {
        return writeBytes;
    }

    /** Is called when the entity has served its first input, or has failed to. */
    final void releaseActivationCharge() {
        if (isActivationCharged) {
            isActivationCharged = false;
            entities.budget().release(MemoryUse.ACTIVATIONS, ACTIVATION_BYTES);
        }
    }

    /** Brings the charges up to date with what the runner still holds, and drops a queue that is empty. */
    final void updateCharge() {
        int blocks = blocksOf(takenBytes + writeBytes + (queue == null ? 0 : queue.updateCharges()));
        if (blocks != chargedBlocks) {
            chargeBlocks(blocks - chargedBlocks);
            chargedBlocks = blocks;
        }
        if (queue != null && queue.isUnused()) {
            queue = null;
        }
    }

    @Override
    final void onStackGrown(long fromBytes, long toBytes) {
        chargeBlocks(blocksOf(toBytes) - blocksOf(fromBytes));
    }

    @Override
    final void onStackTaken(int requests, long bytes) {
        takenRequests += requests;
        takenBytes += bytes;
        chargedBlocks += blocksOf(bytes);
    }

    /** Is called when the runner starts on a request that it has taken. The charge stays until the next update. */
    final void onRequestReceived(RequestDelivery delivery) {
        takenRequests--;
        takenBytes -= delivery.estimatedBytes();
    }

    private int blocksOf(long bytes) {
        return (int) ((bytes + roundingOffset) >> BLOCK_BITS);
    }

    private void chargeBlocks(long blocks) {
        if (blocks != 0) {
            entities.budget().charge(MemoryUse.QUEUED, blocks << BLOCK_BITS);
        }
    }

    final @Nullable InputQueue queueIfPresent() {
        return queue;
    }

    final InputQueue getOrCreateQueue() {
        if (queue == null) {
            queue = new InputQueue(entities.rejector(), entities);
        }
        return queue;
    }
}
