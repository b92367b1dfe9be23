package dev.muster.simulation;

import dev.muster.faults.Chance;
import dev.muster.faults.Direction;
import dev.muster.faults.Effect;
import dev.muster.faults.LinkFaults;
import dev.muster.faults.PauseMode;
import dev.muster.faults.Slowness;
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
 * Virtual time and a network of named nodes. Everything happens in the thread that calls {@link #runUntil}, in the
 * order of virtual time; two things due at the same instant happen in the order in which they were asked for. All
 * chance comes from the seed, so a seed replays a run, and {@link #traceHash} tells whether it did. Each host draws
 * what happens to its messages and its timers from streams of its own, and each purpose has its own stream
 * ({@link #random}), so that a draw more in one place does not shift the others.
 *
 * <p>LinkFaults apply to all links ({@link #setFaults(LinkFaults)}) or to one direction between two hosts ({@link #setFaults(String,
 * String, LinkFaults)}). A {@link NetworkCut} is looked at when a message would arrive. A node may be paused, slow, both, or
 * crashed.
 *
 * <p>Not thread safe.
 *
 * @param <M> a message, not changed after it is sent; bytes where the real codec is to be exercised
 */
public final class VirtualNetwork<M> {
    /** Takes what arrives at a node. */
    @FunctionalInterface
    public interface Receiver<M> {
        /** {@code message} from {@code from} arrives now. */
        void receive(String from, M message);
    }

    private final @Nullable ToIntFunction<M> messageSizer;
    private final long purposeSeed;
    private final VirtualEventQueue eventQueue = new VirtualEventQueue();
    private final LinkSimulator<M> linkSimulator = new LinkSimulator<>(this);
    private final HostRegistry<M> hosts;
    private final Map<MessageDropReason, Long> drops = new EnumMap<>(MessageDropReason.class);
    private @Nullable Runnable afterEach;
    private long maxTimerJitterNanos;
    private long nowNanos;
    private long traceHash = 0xCBF29CE484222325L;
    private long handledCount;
    private long deliveredCount;
    private long bytesDelivered;

    /** An empty network at time 0, for messages whose size does not matter. */
    public VirtualNetwork(long seed) {
        this(new SplittableRandom(seed), null);
    }

    /** An empty network at time 0; {@code messageSizer} gives the bytes of a message. */
    public VirtualNetwork(long seed, ToIntFunction<M> messageSizer) {
        this(new SplittableRandom(seed), messageSizer);
    }

    private VirtualNetwork(SplittableRandom root, @Nullable ToIntFunction<M> messageSizer) {
        this.messageSizer = messageSizer;
        this.purposeSeed = root.split().nextLong();
        this.hosts = new HostRegistry<>(root.split().nextLong(), root.split().nextLong());
    }

    // ---- nodes

    /** Adds {@code name}, or restarts it: timers and messages for its earlier run are gone, and so are pause and slowness. */
    public void start(String name, Receiver<M> receiver) {
        VirtualHost<M> host = hosts.getOrCreate(name);
        terminateProcess(host);
        host.process = new VirtualProcess<>(this, host, receiver);
    }

    /** Ends {@code name} without a word: its timers stop, what is on the way to it is lost. */
    public void crash(String name) {
        terminateProcess(hosts.getOrCreate(name));
    }

    /** Holds {@code name} up until {@link #resume}, in both modes at once when asked twice. */
    public void pause(String name, PauseMode mode) {
        hosts.requireProcess(name).pause(mode);
    }

    /**
     * Holds up a node that has one thread, where it sends and where it receives: what arrives is held, and its first send
     * stops it, timers and all, until {@link #resume}. Then that send leaves, the late timers fire, and what arrived is
     * handled. It is what the anomaly of the Lifeguard paper (section V) does to a program whose loops wait for their sends.
     */
    public void blockOnNextSend(String name) {
        hosts.requireProcess(name).blockOnNextSend();
    }

    /** Ends every pause of {@code name}; what was held and what is late happens at this instant, in order. */
    public void resume(String name) {
        resume(name, PauseMode.BLOCK);
        resume(name, PauseMode.STOP);
    }

    /** Ends one mode of pause of {@code name}, if it runs and is so paused. */
    void resume(String name, PauseMode mode) {
        VirtualProcess<M> process = hosts.findProcess(name);
        if (process != null) {
            process.resume(mode);
        }
    }

    /** Lets {@code name} run only in slices from now on. */
    public void slowDown(String name, Slowness slowness) {
        hosts.requireProcess(name).enableTimeSlicing(slowness);
    }

    /** Lets {@code name} run normally again; what waits happens at this instant, messages first. */
    public void restoreSpeed(String name) {
        VirtualProcess<M> process = hosts.findProcess(name);
        if (process != null) {
            process.disableTimeSlicing();
        }
    }

    /** Whether a node runs at {@code name}, paused or not. */
    public boolean isRunning(String name) {
        return hosts.findProcess(name) != null;
    }

    /** Whether the node at {@code name} is paused in any mode. */
    public boolean isPaused(String name) {
        VirtualProcess<M> process = hosts.findProcess(name);
        return process != null && process.isPaused();
    }

    /** The nodes that run now, sorted. */
    public List<String> runningNodes() {
        return hosts.runningHostNames();
    }

    // ---- links

    /** What happens to messages sent from now on, on every link without faults of its own. */
    public void setFaults(LinkFaults linkFaults) {
        linkSimulator.setFaults(requireSizerIfLimited(linkFaults));
    }

    /** What happens now on every link without faults of its own. */
    public LinkFaults faults() {
        return linkSimulator.faults();
    }

    /** What happens to messages sent from now on from {@code from} to {@code to}, instead of what happens to all. */
    public void setFaults(String from, String to, LinkFaults linkFaults) {
        linkSimulator.setFaults(hosts.getOrCreate(from), hosts.getOrCreate(to), requireSizerIfLimited(linkFaults));
    }

    /** Takes back {@link #setFaults(String, String, LinkFaults)}. */
    public void clearFaults(String from, String to) {
        linkSimulator.setFaults(hosts.getOrCreate(from), hosts.getOrCreate(to), null);
    }

    /** Drops everything from {@code from} to {@code to}, this direction only, also what is already on the way. */
    public NetworkCut cut(String from, String to) {
        return cut(List.of(from), List.of(to));
    }

    /** Drops everything from each of {@code from} to each of {@code to}, this direction only. */
    public NetworkCut cut(Collection<String> from, Collection<String> to) {
        NetworkCut cut = new NetworkCut();
        cut.add(hosts.getOrCreate(from), hosts.getOrCreate(to));
        return cut;
    }

    /** Cuts every link between the two sides, both ways; hosts on neither side reach both. */
    public NetworkCut partition(Collection<String> left, Collection<String> right) {
        NetworkCut cut = cut(left, right);
        cut.add(hosts.getOrCreate(right), hosts.getOrCreate(left));
        return cut;
    }

    /** Makes the cut of a plan; what is left open is drawn from the seed, these directions and now. */
    public NetworkCut cut(Effect.Cutting effect) {
        return cut(effect.directions(random(effect + " at " + nowNanos)));
    }

    /** Drops everything in these directions. */
    NetworkCut cut(SortedSet<Direction> directions) {
        NetworkCut cut = new NetworkCut();
        for (Direction direction : directions) {
            cut.add(hosts.getOrCreate(List.of(direction.from())), hosts.getOrCreate(List.of(direction.to())));
        }
        return cut;
    }

    /** Mends one cut; a direction that another cut covers stays cut. */
    public void heal(NetworkCut cut) {
        cut.heal();
    }

    /** Mends every cut. */
    public void heal() {
        hosts.removeAllCuts();
    }

    /** Whether nothing gets from {@code from} to {@code to}, by whichever cut. */
    public boolean isCut(String from, String to) {
        return hosts.getOrCreate(from).isCutTo(hosts.getOrCreate(to));
    }

    /** Sends; the message may be lost, doubled and overtaken. What a node that is gone sends is dropped. */
    public void send(String from, String to, M message) {
        VirtualProcess<M> sender = hosts.getOrCreate(from).process;
        if (sender == null) {
            recordDrop(MessageDropReason.NO_NODE);
        } else {
            sender.send(hosts.getOrCreate(to), message);
        }
    }

    // ---- time

    /** Every timer set from now on fires late by up to this much; 0 by default. */
    public void setTimerJitter(long maxJitterNanos) {
        requireNotNegative("maxJitterNanos", maxJitterNanos);
        this.maxTimerJitterNanos = maxJitterNanos;
    }

    /** The bound that {@link #timerJitterNanos(long)} set. */
    public long timerJitterNanos() {
        return maxTimerJitterNanos;
    }

    /** Runs {@code action} at {@code name} after {@code delayNanos}, unless that run of the node has ended by then. */
    public VirtualTimer scheduleTimer(String name, long delayNanos, Runnable action) {
        requireNotNegative("delayNanos", delayNanos);
        VirtualProcess<M> process = hosts.requireProcess(name);
        ProcessTimer<M> timer = new ProcessTimer<>(process, action, 0);
        process.schedule(delayNanos, timer);
        return timer;
    }

    /** Runs {@code action} every {@code periodNanos}, first after a random part of it, until that run of {@code name} ends. */
    public VirtualTimer schedulePeriodicTimer(String name, long periodNanos, LongConsumer action) {
        requireNotNegative("periodNanos - 1", periodNanos - 1);
        VirtualProcess<M> process = hosts.requireProcess(name);
        ProcessTimer<M> timer = new ProcessTimer<>(process, () -> action.accept(nowNanos), periodNanos);
        process.schedule(1 + Chance.below(process.host.nextTimingRandom(), periodNanos), timer);
        return timer;
    }

    /** Runs {@code action} at {@code atNanos}, or now if that is past, whatever the nodes do: for workload and faults. */
    public void scheduleAt(long atNanos, Runnable action) {
        eventQueue.add(Math.max(atNanos, nowNanos), new ScheduledEvent() {
            @Override
            void fire() {
                addToTrace(0, sequence);
                action.run();
                runAfterEachCheck();
            }
        });
    }

    /** Runs {@code check} after every message, timer and action: for invariants. */
    public void afterEach(Runnable check) {
        this.afterEach = check;
    }

    /** Lets everything happen that is due up to {@code untilNanos}, and moves the clock there. */
    public void runUntil(long untilNanos) {
        while (!eventQueue.isEmpty() && eventQueue.nextNanos() <= untilNanos) {
            ScheduledEvent next = eventQueue.remove();
            nowNanos = next.atNanos;
            next.fire();
        }
        nowNanos = Math.max(nowNanos, untilNanos);
    }

    /** {@link #runUntil} from now. */
    public void runFor(long durationNanos) {
        runUntil(nowNanos + durationNanos);
    }

    /** Virtual time since the start. */
    public long nowNanos() {
        return nowNanos;
    }

    // ---- chance and figures

    /** A fresh stream for one purpose, such as {@code "workload"} or {@code "n3 life 2"}; the same for one seed and name. */
    public SplittableRandom random(String purpose) {
        return new SplittableRandom(Chance.mixed(purposeSeed ^ Chance.hashOf(purpose)));
    }

    /** How many messages were handled and timers fired. */
    public long handledCount() {
        return handledCount;
    }

    /** How many messages were handled by their addressee. */
    public long deliveredCount() {
        return deliveredCount;
    }

    /** The bytes of those; 0 without a sizer. */
    public long bytesDelivered() {
        return bytesDelivered;
    }

    /** How many messages did not arrive for this reason. */
    public long dropCount(MessageDropReason reason) {
        return drops.getOrDefault(reason, 0L);
    }

    /** A hash over all that happened, with the content of messages that are bytes; equal for two runs of one seed. */
    public long traceHash() {
        return traceHash;
    }

    // ---- for the parts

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

    void handle(ProcessTask<M> task) {
        addToTrace(task.process.host.nameHash, task.sequence);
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

    private void addToTrace(long hostHash, long sequence) {
        traceHash = Chance.hashed(Chance.hashed(Chance.hashed(traceHash, nowNanos), sequence), hostHash);
    }

    private LinkFaults requireSizerIfLimited(LinkFaults faults) {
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
