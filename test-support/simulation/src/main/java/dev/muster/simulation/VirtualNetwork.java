package dev.muster.simulation;

import dev.muster.faults.Effect;
import dev.muster.faults.PauseMode;
import dev.muster.faults.Slowness;
import dev.muster.faults.link.Chance;
import dev.muster.faults.link.Direction;
import dev.muster.faults.link.LinkFaults;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.function.LongConsumer;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A network of named nodes that runs in virtual time. All events run in the thread that calls {@link #runUntil}, in
 * order of virtual time. Events that are due at the same instant run in the order in which they were scheduled.
 *
 * <p>All randomness comes from the seed, so a seed replays a run, which {@link #traceHash} can verify. Each host has
 * its own random streams for its messages and its timers, and each other purpose has its own stream too
 * ({@link #newRandomStream}). An additional random draw in one place therefore does not change the values drawn
 * elsewhere.
 *
 * <p>Link faults apply either to all links ({@code setFaults(LinkFaults)}) or to one direction between two hosts
 * ({@code setFaults(String, String, LinkFaults)}). A {@link NetworkCut} is checked at the time a message is due to
 * arrive. A node can be paused, slow, both, or crashed.
 *
 * <p>Not thread safe.
 *
 * @param <M> the message type; use bytes to exercise the real codec. A message must not be modified after it is sent.
 */
public final class VirtualNetwork<M> {
    /** Handles the messages that arrive at a node. */
    @FunctionalInterface
    public interface Receiver<M> {
        /** Called at the virtual time at which the node handles the message. */
        void receive(String from, M message);
    }

    /** Carries the messages in place of the links, as a model of connections does. */
    @FunctionalInterface
    public interface Transport<M> {
        /** Takes a message from a running node. It arrives only through {@link VirtualNetwork#deliver}. */
        void send(String from, String to, M message);
    }

    private final @Nullable ToIntFunction<M> messageSizer;
    private final long purposeSeed;
    private final VirtualEventQueue eventQueue = new VirtualEventQueue();
    private final LinkSimulator<M> linkSimulator = new LinkSimulator<>(this);
    private final HostRegistry<M> hosts;
    private final Map<MessageDropReason, Long> drops = new EnumMap<>(MessageDropReason.class);
    private @Nullable Runnable afterEach;
    private @Nullable Transport<M> transport;
    private long maxTimerJitterNanos;
    private long nowNanos;
    private long traceHash = 0xCBF29CE484222325L;
    private long handledCount;
    private long deliveredCount;
    private long bytesDelivered;

    /** Creates an empty network at time 0 that ignores message sizes, and therefore cannot limit bandwidth. */
    public VirtualNetwork(long seed) {
        this(new SplittableRandom(seed), null);
    }

    /** Creates an empty network at time 0. {@code messageSizer} returns the size of a message in bytes. */
    public VirtualNetwork(long seed, ToIntFunction<M> messageSizer) {
        this(new SplittableRandom(seed), messageSizer);
    }

    private VirtualNetwork(SplittableRandom root, @Nullable ToIntFunction<M> messageSizer) {
        this.messageSizer = messageSizer;
        this.purposeSeed = root.split().nextLong();
        this.hosts = new HostRegistry<>(root.split().nextLong(), root.split().nextLong());
    }

    // ---- nodes

    /**
     * Starts or restarts a node. A restart discards the timers and messages of the previous process, and ends any pause
     * or slowness.
     */
    public void start(String name, Receiver<M> receiver) {
        VirtualHost<M> host = hosts.getOrCreate(name);
        terminateProcess(host);
        host.process = new VirtualProcess<>(this, host, receiver);
    }

    /**
     * Terminates a node without notifying its peers. Its timers are canceled, and messages in flight to it are lost.
     */
    public void crash(String name) {
        terminateProcess(hosts.getOrCreate(name));
    }

    /**
     * Pauses a node until {@link #resume} is called. {@code STOP} freezes the whole process, and {@code BLOCK} only
     * buffers its incoming and outgoing messages. A node can be paused in both ways at once.
     */
    public void pause(String name, PauseMode mode) {
        hosts.requireProcess(name).pause(mode);
    }

    /**
     * Simulates a single-threaded node whose network calls block. Incoming messages are buffered, and the node's first
     * send freezes it entirely, including its timers, until {@link #resume} is called. The send then completes, the
     * overdue timers fire, and the buffered messages are handled. This is how the fault injected in the Lifeguard paper
     * (section V) affects a program that sends synchronously.
     */
    public void blockOnNextSend(String name) {
        hosts.requireProcess(name).blockOnNextSend();
    }

    /**
     * Resumes a paused node, whether its process was frozen or its network traffic was blocked. Buffered messages and
     * overdue timers are processed at the current virtual time, in order.
     */
    public void resume(String name) {
        resume(name, PauseMode.BLOCK);
        resume(name, PauseMode.STOP);
    }

    /**
     * Undoes one kind of pause: {@code STOP} unfreezes the node's process, and {@code BLOCK} unblocks its network
     * traffic. Does nothing if the node has crashed or is not paused in that way.
     */
    void resume(String name, PauseMode mode) {
        VirtualProcess<M> process = hosts.findProcess(name);
        if (process != null) {
            process.resume(mode);
        }
    }

    /** Simulates CPU starvation: from now on, the node runs only in short time slices with random gaps between them. */
    public void slowDown(String name, Slowness slowness) {
        hosts.requireProcess(name).enableTimeSlicing(slowness);
    }

    /**
     * Lets a slow node run normally again. Its queued messages and then its overdue timers are handled at the current
     * instant.
     */
    public void restoreSpeed(String name) {
        VirtualProcess<M> process = hosts.findProcess(name);
        if (process != null) {
            process.disableTimeSlicing();
        }
    }

    /** Returns whether the node has a process, even a paused one. */
    public boolean isRunning(String name) {
        return hosts.findProcess(name) != null;
    }

    /** Returns whether the node's process is frozen or its network traffic is blocked by a pause. */
    public boolean isPaused(String name) {
        VirtualProcess<M> process = hosts.findProcess(name);
        return process != null && process.isPaused();
    }

    /** Returns the sorted names of the running nodes. */
    public List<String> runningNodes() {
        return hosts.runningHostNames();
    }

    // ---- links

    /** Sets the default faults for messages sent from now on. They apply to every link that has no override. */
    public void setFaults(LinkFaults linkFaults) {
        linkSimulator.setFaults(requireMessageSizerIfBandwidthLimited(linkFaults));
    }

    /** Returns the default faults, which apply to every link that has no override. */
    public LinkFaults defaultLinkFaults() {
        return linkSimulator.faults();
    }

    /** Overrides the default faults for messages sent from {@code from} to {@code to} from now on. */
    public void setFaults(String from, String to, LinkFaults linkFaults) {
        linkSimulator.setFaults(
                hosts.getOrCreate(from), hosts.getOrCreate(to), requireMessageSizerIfBandwidthLimited(linkFaults));
    }

    /** Removes the fault override for this direction, so that the default faults apply again. */
    public void clearFaults(String from, String to) {
        linkSimulator.setFaults(hosts.getOrCreate(from), hosts.getOrCreate(to), null);
    }

    /**
     * Drops all messages from {@code from} to {@code to}, including those in flight. The opposite direction is not
     * affected.
     */
    public NetworkCut cut(String from, String to) {
        return cut(List.of(from), List.of(to));
    }

    /**
     * Drops all messages from any host in {@code from} to any host in {@code to}. The opposite direction is not
     * affected.
     */
    public NetworkCut cut(Collection<String> from, Collection<String> to) {
        NetworkCut cut = new NetworkCut();
        cut.cutLinks(hosts.getOrCreate(from), hosts.getOrCreate(to));
        return cut;
    }

    /** Cuts every link between the two sides in both directions. Hosts on neither side can still reach both. */
    public NetworkCut partition(Collection<String> left, Collection<String> right) {
        NetworkCut cut = cut(left, right);
        cut.cutLinks(hosts.getOrCreate(right), hosts.getOrCreate(left));
        return cut;
    }

    /**
     * Cuts the links that a fault from a fault plan describes. If the fault does not name specific links, they are
     * chosen randomly, based on the seed, the fault and the current time.
     */
    public NetworkCut cut(Effect.Cutting effect) {
        return cut(effect.directions(newRandomStream(effect + " at " + nowNanos)));
    }

    /** Cuts the given one-way links, so that they drop all messages until the returned cut is healed. */
    NetworkCut cut(SortedSet<Direction> directions) {
        NetworkCut cut = new NetworkCut();
        for (Direction direction : directions) {
            cut.cutLinks(hosts.getOrCreate(List.of(direction.from())), hosts.getOrCreate(List.of(direction.to())));
        }
        return cut;
    }

    /** Heals one cut. A direction that another cut also covers stays cut. */
    public void heal(NetworkCut cut) {
        cut.heal();
    }

    /** Heals all cuts. */
    public void heal() {
        hosts.removeAllCuts();
    }

    /** Returns whether any cut drops the messages from {@code from} to {@code to}. */
    public boolean isCut(String from, String to) {
        return hosts.getOrCreate(from).isCutTo(hosts.getOrCreate(to));
    }

    /**
     * Sends a message, which the link may lose, duplicate or reorder. The message is dropped if the sender is not
     * running.
     */
    public void send(String from, String to, M message) {
        VirtualProcess<M> sender = hosts.getOrCreate(from).process;
        if (sender == null) {
            recordDrop(MessageDropReason.NO_NODE);
        } else if (transport != null) {
            transport.send(from, to, message);
        } else {
            sender.send(hosts.getOrCreate(to), message);
        }
    }

    /** Passes all further messages to {@code newTransport}, which must apply cuts and link faults itself. */
    public void setTransport(Transport<M> newTransport) {
        this.transport = newTransport;
    }

    /** Lets a running node handle a message at once. Call it from a timer of that node, so that pauses apply. */
    public void deliver(String from, String to, M message) {
        recordDelivery(message);
        hosts.requireProcess(to).receiver.receive(from, message);
    }

    // ---- time

    /**
     * Delays every timer that is scheduled from now on by a random time of up to {@code maxJitterNanos}. The default is
     * 0.
     */
    public void setTimerJitter(long maxJitterNanos) {
        requireNotNegative("maxJitterNanos", maxJitterNanos);
        this.maxTimerJitterNanos = maxJitterNanos;
    }

    /** Returns the maximum random delay of a timer. */
    public long maxTimerJitterNanos() {
        return maxTimerJitterNanos;
    }

    /** Runs {@code action} on a node after a delay, unless the node crashes or restarts before then. */
    public VirtualTimer scheduleTimer(String name, long delayNanos, Runnable action) {
        requireNotNegative("delayNanos", delayNanos);
        VirtualProcess<M> process = hosts.requireProcess(name);
        ProcessTimer<M> timer = new ProcessTimer<>(process, action, 0);
        process.scheduleTimerWithJitter(delayNanos, timer);
        return timer;
    }

    /**
     * Runs {@code action} on a node periodically until the node crashes or restarts. The first delay is a random
     * fraction of the period. The action receives the current virtual time.
     */
    public VirtualTimer schedulePeriodicTimer(String name, long periodNanos, LongConsumer action) {
        requireNotNegative("periodNanos - 1", periodNanos - 1);
        VirtualProcess<M> process = hosts.requireProcess(name);
        ProcessTimer<M> timer = new ProcessTimer<>(process, () -> action.accept(nowNanos), periodNanos);
        process.scheduleTimerWithJitter(1 + Chance.below(process.host.nextTimingRandom(), periodNanos), timer);
        return timer;
    }

    /**
     * Runs {@code action} at the given time, or at the current instant if that time has passed. The action belongs to
     * no node, so pauses and crashes do not affect it. Use it for workloads and faults.
     */
    public void scheduleAt(long atNanos, Runnable action) {
        eventQueue.add(Math.max(atNanos, nowNanos), new ScheduledEvent() {
            @Override
            void fire() {
                addToTraceHash(0, sequence);
                action.run();
                runAfterEachCheck();
            }
        });
    }

    /** Sets an invariant check that runs after every message, timer and scheduled action. */
    public void setCheckAfterEachEvent(Runnable check) {
        this.afterEach = check;
    }

    /** Runs all events that are due up to {@code untilNanos}, and advances the clock to that time. */
    public void runUntil(long untilNanos) {
        while (!eventQueue.isEmpty() && eventQueue.earliestDueTimeNanos() <= untilNanos) {
            ScheduledEvent next = eventQueue.removeEarliest();
            nowNanos = next.atNanos;
            next.fire();
        }
        nowNanos = Math.max(nowNanos, untilNanos);
    }

    /** Runs all events that are due within the given duration, and advances the clock by it. */
    public void runFor(long durationNanos) {
        runUntil(nowNanos + durationNanos);
    }

    /** Returns the virtual time since the network was created. */
    public long nowNanos() {
        return nowNanos;
    }

    // ---- randomness and statistics

    /**
     * Returns a new random stream for one purpose, such as {@code "workload"} or {@code "n3 life 2"}. The same seed and
     * purpose always produce the same stream.
     */
    public SplittableRandom newRandomStream(String purpose) {
        return new SplittableRandom(Chance.mixed(purposeSeed ^ Chance.hashOf(purpose)));
    }

    /** Returns the number of messages and timers that the nodes have handled. */
    public long handledMessageAndTimerCount() {
        return handledCount;
    }

    /** Returns the number of messages that their recipients have handled. */
    public long deliveredCount() {
        return deliveredCount;
    }

    /** Returns the total size of the delivered messages, or 0 if the network ignores message sizes. */
    public long bytesDelivered() {
        return bytesDelivered;
    }

    /** Returns the number of messages that were dropped for the given reason. */
    public long dropCount(MessageDropReason reason) {
        return drops.getOrDefault(reason, 0L);
    }

    /**
     * Returns a hash of all events so far, including the content of byte array messages. It is equal for two runs with
     * the same seed.
     */
    public long traceHash() {
        return traceHash;
    }

    // ---- package-private methods for the simulated processes, links and message deliveries

    VirtualEventQueue eventQueue() {
        return eventQueue;
    }

    LinkSimulator<M> linkSimulator() {
        return linkSimulator;
    }

    long randomTimerJitterNanos(VirtualHost<M> host) {
        return maxTimerJitterNanos == 0 ? 0 : Chance.below(host.nextTimingRandom(), maxTimerJitterNanos + 1);
    }

    long sizeOf(M message) {
        return messageSizer == null ? 0 : messageSizer.applyAsInt(message);
    }

    void executeAndTraceTask(ProcessTask<M> task) {
        addToTraceHash(task.process.host.nameHash, task.sequence);
        traceHash = Chance.hashed(traceHash, task.contentHash());
        handledCount++;
        task.execute();
        runAfterEachCheck();
    }

    void recordDelivery(M message) {
        deliveredCount++;
        bytesDelivered += sizeOf(message);
    }

    void recordDrop(MessageDropReason reason) {
        drops.merge(reason, 1L, Long::sum);
    }

    private void runAfterEachCheck() {
        if (afterEach != null) {
            afterEach.run();
        }
    }

    private void addToTraceHash(long hostHash, long sequence) {
        traceHash = Chance.hashed(Chance.hashed(Chance.hashed(traceHash, nowNanos), sequence), hostHash);
    }

    private LinkFaults requireMessageSizerIfBandwidthLimited(LinkFaults faults) {
        if (messageSizer == null && faults.bandwidth().isLimited()) {
            throw new IllegalStateException(
                    "A bandwidth limit requires a network that was created with a message sizer");
        }
        return faults;
    }

    private void terminateProcess(VirtualHost<M> host) {
        if (host.process != null) {
            host.process.terminate();
            host.process = null;
        }
    }

    private static void requireNotNegative(String name, long value) {
        if (value < 0) {
            throw new IllegalArgumentException(name + " must be at least 0, was " + value);
        }
    }
}
