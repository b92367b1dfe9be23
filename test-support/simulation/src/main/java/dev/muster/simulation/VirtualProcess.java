package dev.muster.simulation;

import dev.muster.faults.DrainOrder;
import dev.muster.faults.PauseMode;
import dev.muster.faults.Slowness;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * One process of a simulated node, from its start to its crash. It queues messages and timers while the node is paused
 * or slow.
 *
 * <pre>
 *   link --&gt; [held while blocked] --&gt; [queued while stopped or slow] --&gt; receiver
 *                                          timers -^                      |
 *   link &lt;- [held while blocked] &lt;----------------------------------------+
 * </pre>
 */
final class VirtualProcess<M> {
    /**
     * The capacity of each message queue of a paused node, which models a socket buffer. Further messages are dropped.
     */
    static final int PAUSED_QUEUE_CAPACITY = 20_000;

    final VirtualNetwork<M> network;
    final VirtualHost<M> host;
    final VirtualNetwork.Receiver<M> receiver;
    private final Queue<MessageDelivery<M>> heldArrivals = new ArrayDeque<>(0);
    private final Queue<HeldSend<M>> heldSends = new ArrayDeque<>(0);
    private final Queue<ProcessTimer<M>> heldTimers = new ArrayDeque<>(0);
    private final Queue<MessageDelivery<M>> queuedMessages = new ArrayDeque<>(0);
    private final Queue<ProcessTimer<M>> queuedTimers = new ArrayDeque<>(0);
    private boolean isDead;
    private boolean isStopped;
    private boolean isBlocked;
    private boolean blocksOnSend;
    private @Nullable TimeSliceScheduler<M> sliceScheduler;

    private record HeldSend<M>(VirtualHost<M> to, M message) {}

    VirtualProcess(VirtualNetwork<M> network, VirtualHost<M> host, VirtualNetwork.Receiver<M> receiver) {
        this.network = network;
        this.host = host;
        this.receiver = receiver;
    }

    boolean isDead() {
        return isDead;
    }

    boolean isFrozen() {
        return isStopped;
    }

    boolean isPaused() {
        return isStopped || isBlocked;
    }

    boolean isAliveAndUsingScheduler(TimeSliceScheduler<M> candidate) {
        return sliceScheduler == candidate && !isDead;
    }

    void terminate() {
        isDead = true;
    }

    void send(VirtualHost<M> to, M message) {
        if (!isBlocked) {
            network.linkSimulator().transmitWithFaults(host, to, message);
        } else if (heldSends.size() < PAUSED_QUEUE_CAPACITY || blocksOnSend) {
            heldSends.add(new HeldSend<>(to, message));
        } else {
            network.recordDrop(MessageDropReason.QUEUE_FULL);
        }
    }

    void scheduleTimerWithJitter(long delayNanos, ProcessTimer<M> timer) {
        network.eventQueue().add(network.nowNanos() + delayNanos + network.randomTimerJitterNanos(host), timer);
    }

    /**
     * Accepts a message from the network. While the process's network traffic is blocked, the message is buffered, or
     * dropped if the buffer is full.
     */
    void onArrival(MessageDelivery<M> delivery) {
        if (!isBlocked) {
            handleOrEnqueue(delivery);
        } else if (heldArrivals.size() < PAUSED_QUEUE_CAPACITY) {
            heldArrivals.add(delivery);
        } else {
            network.recordDrop(MessageDropReason.INBOX_FULL);
        }
    }

    void handleOrEnqueue(MessageDelivery<M> delivery) {
        if (!isStopped && sliceScheduler == null) {
            network.executeAndTraceTask(delivery);
        } else if (queuedMessages.size()
                < (sliceScheduler == null ? PAUSED_QUEUE_CAPACITY : sliceScheduler.inboxCapacity())) {
            queuedMessages.add(delivery);
            processNextTaskIfSlow();
        } else {
            network.recordDrop(MessageDropReason.INBOX_FULL);
        }
    }

    void handleOrEnqueue(ProcessTimer<M> timer) {
        if (blocksOnSend && !heldSends.isEmpty()) {
            heldTimers.add(timer);
        } else if (!isStopped && sliceScheduler == null) {
            network.executeAndTraceTask(timer);
        } else {
            queuedTimers.add(timer);
            processNextTaskIfSlow();
        }
    }

    void pause(PauseMode mode) {
        switch (mode) {
            case STOP -> isStopped = true;
            case BLOCK -> isBlocked = true;
        }
    }

    void blockOnNextSend() {
        isBlocked = true;
        blocksOnSend = true;
    }

    void resume(PauseMode mode) {
        switch (mode) {
            case STOP -> {
                if (isStopped) {
                    isStopped = false;
                    rescheduleQueuedTasks();
                }
            }
            case BLOCK -> {
                if (isBlocked) {
                    isBlocked = false;
                    flushBufferedMessagesAndTimers();
                }
            }
        }
    }

    void enableTimeSlicing(Slowness slowness) {
        sliceScheduler = new TimeSliceScheduler<>(this, slowness);
    }

    void disableTimeSlicing() {
        if (sliceScheduler != null) {
            sliceScheduler = null;
            rescheduleQueuedTasks();
        }
    }

    boolean hasQueuedTasks() {
        dropCanceledTimers();
        return !queuedMessages.isEmpty() || !queuedTimers.isEmpty();
    }

    /** Removes and returns the next queued message or timer, or returns null if both queues are empty. */
    @Nullable
    ProcessTask<M> pollNextTask(DrainOrder order) {
        dropCanceledTimers();
        MessageDelivery<M> message = queuedMessages.peek();
        ProcessTimer<M> timer = queuedTimers.peek();
        if (message == null || timer == null) {
            return message == null ? queuedTimers.poll() : queuedMessages.poll();
        }
        boolean isMessageNext = switch (order) {
            case MESSAGES_FIRST -> true;
            case BY_TIME -> message.isBefore(timer);
            case TIMERS_FIRST -> false;
        };
        return isMessageNext ? queuedMessages.poll() : queuedTimers.poll();
    }

    private void dropCanceledTimers() {
        for (ProcessTimer<M> timer = queuedTimers.peek();
                timer != null && !timer.isPending();
                timer = queuedTimers.peek()) {
            queuedTimers.remove();
        }
    }

    private void processNextTaskIfSlow() {
        if (sliceScheduler != null && !isStopped) {
            sliceScheduler.processNextTask();
        }
    }

    /**
     * Schedules all queued messages and then all queued timers to be handled now. A frozen process keeps them queued,
     * and a slow one handles them only during its time slices.
     */
    private void rescheduleQueuedTasks() {
        if (isStopped || sliceScheduler != null) {
            processNextTaskIfSlow();
            return;
        }
        while (!queuedMessages.isEmpty()) {
            network.eventQueue().add(network.nowNanos(), queuedMessages.remove());
        }
        while (!queuedTimers.isEmpty()) {
            network.eventQueue().add(network.nowNanos(), queuedTimers.remove());
        }
    }

    private void flushBufferedMessagesAndTimers() {
        while (!heldSends.isEmpty()) {
            HeldSend<M> send = heldSends.remove();
            network.linkSimulator().transmitWithFaults(host, send.to(), send.message());
        }
        blocksOnSend = false;
        while (!heldTimers.isEmpty()) {
            network.eventQueue().add(network.nowNanos(), heldTimers.remove());
        }
        while (!heldArrivals.isEmpty()) {
            network.eventQueue().add(network.nowNanos(), heldArrivals.remove());
        }
    }
}
