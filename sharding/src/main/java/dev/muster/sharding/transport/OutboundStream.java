package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.Delivery;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * One of the streams to another node. Messages wait in a queue, within the bounds of those who fill it; one task at a time sends what is there, as
 * batches, as far as the credit goes. So a batch is as large as the sender is behind: under light load each message goes at once and alone.
 *
 * <p>Order is kept from the moment a message is taken. Thread safe; what is marked so belongs to the task.
 */
public final class OutboundStream implements Runnable {
    /** How many requests may wait, and how many answers. */
    public static final int MOST_WAITING = 10_000;
    /** No further request is taken when those that wait have so many bytes. Only large ones count, as the others have little. */
    static final long MOST_WAITING_BYTES = 64 << 20;
    /** How much may be under way to the receiver. Of four streams, the batches fit the queue of Artery, which drops what does not. */
    static final Position WINDOW = new Position(256, 1024, 1 << 20);
    /** How many messages one batch may have. */
    static final int MOST_IN_BATCH = 64;
    /** How many bytes one batch may have, unless its only message has more and the receiver takes no pieces. */
    static final int LARGEST_BATCH = 32 << 10;
    /** How much may be under way when another piece follows, unless others wait: so a small message that comes next finds the way almost free. */
    private static final int MOST_BEFORE_PIECE = 256 << 10;

    private static final Duration PROBE_PATIENCE = Duration.ofSeconds(1);
    private static final int MOST_BATCHES_PER_RUN = 16;

    private final Network network;
    private final End end;
    private final ActorRef inboundStream;
    private final Receiver receiver;
    private final Queue<Item> queue = new ConcurrentLinkedQueue<>();
    private final AtomicInteger waiting = new AtomicInteger();
    /** How many bytes the requests have that wait. */
    private final AtomicLong waitingBytes = new AtomicLong();
    /** How many of the messages in the queue are answers, or requests that are given back. */
    private final AtomicInteger answers = new AtomicInteger();

    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private volatile boolean isClosed;

    private volatile Blocked blocked = Blocked.NOTHING;
    /** Behind what was sent last. */
    private volatile Position sent = Position.START;
    /** What the receiver has taken, as it said last. */
    private volatile Position taken = Position.START;
    /** It is time to ask what the receiver has taken. */
    private volatile boolean isTick;

    /** The task's. */
    private final SendWindow window = new SendWindow(WINDOW, PROBE_PATIENCE.toNanos());
    /** The task's. */
    private final SendOrder order;
    /** The task's: the message that is next, if it has been taken from the queue already. */
    private @Nullable Next next;
    /** The task's: the large message that is on its way in pieces. */
    private @Nullable Next large;
    /** The task's: where the next piece of it begins. */
    private int largeFrom;
    /** The task's: the batch before has a piece. */
    private boolean hadPiece;
    /** The task's: those who asked the node have learned that it was removed. */
    private boolean isLost;

    /** What has no credit, and waits for it. */
    private enum Blocked {
        NOTHING,
        /** A piece of a large message; others may go. */
        LARGE,
        ALL
    }

    /** Where a stream leads: which of those to a node, and which use of it. */
    record End(NodeId node, int stream, long session) {}

    private record Next(Item item, Cbor frame) {}

    OutboundStream(Network network, End end) {
        this.network = network;
        this.end = end;
        this.inboundStream = network.inboundStreamOf(end.node(), end.stream());
        this.receiver = new Receiver(network, end.node());
        this.order = new SendOrder(receiver::wantsPieces);
    }

    Receiver receiver() {
        return receiver;
    }

    /**
     * Takes a request, unless too many wait already.
     *
     * @throws UnserializableMessage when it was told, so that nobody waits for an answer, and the node does not take one that is so large
     */
    boolean request(Item.Request request) {
        if (request.delivery().replyTo().isTold()) {
            receiver.requireFit(request);
        }
        if (waiting.get() - answers.get() >= MOST_WAITING || waitingBytes.get() >= MOST_WAITING_BYTES) {
            network.tallies().fullStreams.increment();
            return false;
        }
        add(request);
        return true;
    }

    /** Takes an answer; drops it when too many wait already. */
    public void answer(long ask, Answer answer) {
        if (answers.get() >= MOST_WAITING) {
            network.tallies().unsentAnswers.increment();
            return;
        }
        answers.incrementAndGet();
        add(new Item.Reply(ask, answer));
    }

    /** Takes a request that the node had told, to give it back; drops it when too many answers wait already. */
    void giveBack(Delivery told, String text) {
        if (answers.get() >= MOST_WAITING) {
            network.tallies().undelivered.increment();
            return;
        }
        answers.incrementAndGet();
        add(new Item.Returned(told, text));
    }

    /** Takes an item however many wait. For what is bounded elsewhere: requests that were held until their owner was known, and flushes. */
    void add(Item item) {
        waiting.incrementAndGet();
        count(item, 1);
        queue.add(item);
        if (blocked != Blocked.ALL || isClosed) {
            schedule();
        }
    }

    /** The receiver has taken everything up to a position. One thread at a time. */
    void credited(long session, Position position) {
        if (session != end.session() || !position.isWithin(sent)) {
            network.tallies().strayBatches.increment();
        } else if (taken.isWithin(position)) {
            taken = position;
            blocked = Blocked.NOTHING;
            schedule();
        }
    }

    /** Time has passed. */
    void tick(long nowNanos) {
        if (blocked != Blocked.NOTHING) {
            isTick = true;
            schedule();
        }
    }

    /** The node has been removed: what waits is dropped, and who asked learns it. */
    void close() {
        isClosed = true;
        schedule();
    }

    /** How many messages wait. */
    public int waiting() {
        return waiting.get();
    }

    @Override
    public void run() {
        try {
            drain();
        } finally {
            isScheduled.set(false);
            if (canGoOn()) {
                schedule();
            }
        }
    }

    private boolean canGoOn() {
        if (isClosed || blocked == Blocked.NOTHING) {
            return waiting.get() > 0;
        }
        return blocked == Blocked.LARGE && !queue.isEmpty();
    }

    private void schedule() {
        if (!isScheduled.get() && isScheduled.compareAndSet(false, true)) {
            network.executor().execute(this);
        }
    }

    private void drain() {
        boolean canGoOn = true;
        blocked = Blocked.NOTHING;
        for (int run = 0; canGoOn && run < MOST_BATCHES_PER_RUN; run++) {
            if (isClosed) {
                dropAll();
                return;
            }
            Position known = taken;
            window.returned(known);
            canGoOn = sendBatch() || hasFoundLarge() || ((next != null || large != null) && !isBlocked(known));
        }
    }

    /** Sends one batch; false when there is nothing to send, or no credit. */
    private boolean sendBatch() {
        FrameWriter items = new FrameWriter(ItemFrames.VERSION);
        boolean hasLeftNoRoom = hadPiece && next != null; // then the message has this batch for itself and others
        int pieces = !hasLeftNoRoom && addPiece(items) ? 1 : 0;
        int messages = pieces;
        while (messages < MOST_IN_BATCH) {
            Next candidate = next();
            int size = candidate == null ? 0 : items.size() + ItemFrames.sizeIn(candidate.frame());
            boolean isFull = messages > 0 && size > LARGEST_BATCH;
            if (candidate == null || isFull || !window.admits(messages + 1, size)) {
                break;
            }
            items.bytes(candidate.frame().bytes());
            markSent(candidate.item());
            next = null;
            messages++;
        }
        if (messages == 0) {
            return false;
        }
        hadPiece = pieces > 0;
        Cbor frame = new Cbor(items.toBytes());
        Position before = window.send(messages, frame.size());
        sent = window.sent();
        send(before, messages, frame);
        waiting.addAndGet(pieces - messages);
        return true;
    }

    /** Adds a piece of a large message: one to a batch, so that neither it nor the others have to wait for long. */
    private boolean addPiece(FrameWriter items) {
        Next whole = large();
        if (whole == null) {
            return false;
        }
        boolean isAlone = next == null && queue.isEmpty();
        if (!window.admits(1, LARGEST_BATCH) || (isAlone && window.underWay().bytes() > MOST_BEFORE_PIECE)) {
            return false;
        }
        Piece piece = Piece.of(whole.frame(), largeFrom);
        items.bytes(ItemFrames.write(piece).bytes());
        largeFrom = piece.end();
        if (piece.isLast()) {
            markSent(whole.item());
            waiting.decrementAndGet();
            largeHasLeft();
        }
        return true;
    }

    /** The large message whose pieces are next; null when none waits. */
    private @Nullable Next large() {
        while (large == null) {
            Item item = order.large();
            if (item == null) {
                return null;
            }
            large = encoded(item);
            if (large == null) {
                largeHasLeft();
            }
        }
        return large;
    }

    /** Whether a large message has come to light of which no piece could be sent yet. */
    private boolean hasFoundLarge() {
        return large == null && order.large() != null;
    }

    private void largeHasLeft() {
        large = null;
        largeFrom = 0;
        order.largeHasLeft();
    }

    /** Whether no credit came after {@code known}; asks for it when that has been so for long. */
    private boolean isBlocked(Position known) {
        window.blocked(System.nanoTime());
        blocked = next == null ? Blocked.LARGE : Blocked.ALL;
        if (!taken.equals(known)) {
            blocked = Blocked.NOTHING;
        } else if (isTick) {
            isTick = false;
            if (window.probe(System.nanoTime())) {
                network.tallies().creditProbes.increment();
                send(window.sent(), 0, ItemFrames.NO_ITEMS);
            }
        }
        return blocked != Blocked.NOTHING;
    }

    private void send(Position before, int messages, Cbor items) {
        inboundStream.tell(
                new Batch(network.self(), end.node().uid(), end.stream(), end.session(), before, messages, items),
                network.creditActor());
    }

    /** The message that is next; null when none waits. */
    private @Nullable Next next() {
        while (next == null) {
            Item item = order.next(this::poll);
            if (item == null) {
                return null;
            }
            next = encoded(item);
        }
        return next;
    }

    /** A message as it travels; null when it cannot, which whoever asked has learned then. */
    private @Nullable Next encoded(Item item) {
        try {
            if (item instanceof Item.Request request && !receiver.takes(request)) {
                leaves(item);
                receiver.sendBack(request.delivery());
                return null;
            }
            return new Next(item, ItemFrames.write(item, network.protocols()));
        } catch (UnserializableMessage unserializable) {
            leaves(item);
            receiver.refuse(item, String.valueOf(unserializable.getMessage()));
            return null;
        }
    }

    private @Nullable Item poll() {
        Item item = queue.poll();
        if (item instanceof Item.Reply || item instanceof Item.Returned) {
            answers.decrementAndGet();
        }
        return item;
    }

    /** A message does not wait any more, though it was not sent. */
    private void leaves(Item item) {
        waiting.decrementAndGet();
        count(item, -1);
    }

    private void count(Item item, int sign) {
        if (item instanceof Item.Request && item.size() > 0) {
            waitingBytes.addAndGet((long) sign * item.size());
        }
    }

    private void markSent(Item item) {
        count(item, -1);
        if (item instanceof Item.Request request) {
            request.delivery().replyTo().isSentTo(end.node());
        }
    }

    private void dropAll() {
        if (next != null) {
            drop(next.item());
            next = null;
        }
        for (Item item = order.any(this::poll); item != null; item = order.any(this::poll)) {
            drop(item);
        }
        large = null;
        if (!isLost) {
            isLost = true;
            network.incoming().lost(end.node());
        }
    }

    private void drop(Item item) {
        leaves(item);
        receiver.wasRemovedBefore(item);
    }
}
