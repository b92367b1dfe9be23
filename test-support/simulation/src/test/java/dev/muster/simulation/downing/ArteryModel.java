package dev.muster.simulation.downing;

import static dev.muster.simulation.downing.DowningWorld.MILLISECOND;

import dev.muster.membership.connection.CheckBudget;
import dev.muster.membership.connection.ConnectionProgress;
import dev.muster.membership.connection.ReconnectBudget;
import dev.muster.membership.connection.RequestPace;
import dev.muster.simulation.VirtualNetwork;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Carries the messages of a {@link DowningWorld} as Artery does, derived from Pekko's {@code ArteryTcpTransport} and
 * {@code RestartFlow}. A node has two outbound streams to each peer, and each stream has at most one TCP connection.
 * Messages are stamped as in {@code ConnectionStamps}, and the production {@link ConnectionProgress} decides when a
 * connection is replaced.
 *
 * <p>A stream connects only when it has a message, and loses that message if the attempt fails. Later messages wait in
 * its queue, and get their stamps when they leave it. Streams belong to a pair of processes, so a message to an address
 * without a process is dropped. Handshakes, TLS and message sizes are not modeled.
 */
final class ArteryModel implements VirtualNetwork.Transport<SimulatedFrame> {
    private static final long CONNECT_TIMEOUT_NANOS = 5_000 * MILLISECOND;
    private static final int MAX_BACKOFF_FACTOR = 5;
    private static final int MAX_MESSAGE_STREAM_RESTARTS = 3;

    /** The rules that a test can disable, to show that the checks notice. */
    enum Rule {
        /** A connection without progress is replaced. */
        REPLACE,
        /** Progress on the other connection to the same peer is no evidence. */
        OWN_EVIDENCE,
        /** The reconnect backoff starts at 50 ms, and not at Pekko's 1 s. */
        QUICK_RECONNECT
    }

    private enum Kind {
        NUMBERED,
        REQUEST,
        ANSWER
    }

    /** A message. It has no frame if only its stamp matters. */
    private record Message(Kind kind, @Nullable SimulatedFrame frame) {}

    private record Stamp(int number, int controlReceived, int messagesReceived) {}

    private final DowningWorld world;
    private final Set<Rule> disabledRules;
    private final Consumer<OutboundStream> onReplaced;
    private final SplittableRandom random;
    private final Map<Integer, Association> associations = new LinkedHashMap<>();
    private final Map<SimulatedDowningNode, Monitor> monitors = new LinkedHashMap<>();
    private final long tickNanos;
    private final long minBackoffNanos;

    ArteryModel(DowningWorld world, Set<Rule> disabledRules, Consumer<OutboundStream> onReplaced) {
        this.world = world;
        this.disabledRules = disabledRules;
        this.onReplaced = onReplaced;
        this.random = world.network.newRandomStream("artery");
        this.tickNanos = ConnectionProgress.TICK.toNanos();
        this.minBackoffNanos = (disabledRules.contains(Rule.QUICK_RECONNECT) ? 1_000 : 50) * MILLISECOND;
    }

    @Override
    public void send(String from, String to, SimulatedFrame frame) {
        SimulatedDowningNode sender = findNode(from).orElseThrow();
        if (from.equals(to)) {
            runOn(sender, 0, () -> world.network.deliver(from, to, frame));
        } else {
            findNode(to)
                    .ifPresent(
                            peer -> association(sender, peer).stream(!(frame instanceof SimulatedFrame.PekkoEnvelope))
                                    .send(new Message(Kind.NUMBERED, frame)));
        }
    }

    /** Sends an application message to every other node. */
    void sendLoad(SimulatedDowningNode sender) {
        for (SimulatedDowningNode peer : world.runningNodes()) {
            if (peer != sender) {
                association(sender, peer).messages.send(new Message(Kind.NUMBERED, null));
            }
        }
    }

    /** Returns the streams between running nodes. */
    List<OutboundStream> streams() {
        return associations.values().stream()
                .filter(association -> !association.from.isTerminated() && !association.to.isTerminated())
                .flatMap(association -> Stream.of(association.control, association.messages))
                .toList();
    }

    private Optional<SimulatedDowningNode> findNode(String name) {
        return world.runningNodes().stream()
                .filter(node -> node.name.equals(name))
                .findFirst();
    }

    private Association association(SimulatedDowningNode from, SimulatedDowningNode to) {
        return associations.computeIfAbsent(
                from.nodeIndex * BitMasks.CAPACITY + to.nodeIndex, key -> new Association(from, to));
    }

    /** Runs an action in the process of a node, so that it waits while the node is paused. */
    private void runOn(SimulatedDowningNode node, long delayNanos, Runnable action) {
        if (!node.isTerminated()) {
            world.network.scheduleTimer(node.name, delayNanos, action);
        }
    }

    /** The part of {@code ConnectionMonitor} that all peers of a node share. */
    private final class Monitor {
        final SimulatedDowningNode node;
        final List<Association> peers = new ArrayList<>();
        final CheckBudget checks = new CheckBudget();
        final ReconnectBudget<SimulatedDowningNode, Runnable> reconnects =
                new ReconnectBudget<>(world.plan.settings().lease());

        Monitor(SimulatedDowningNode node) {
            this.node = node;
            runOn(node, random.nextLong(tickNanos), this::tick);
        }

        private void tick() {
            peers.removeIf(peer -> peer.to.isTerminated());
            peers.sort(Comparator.comparingLong(peer -> peer.pace.lastRequestTick()));
            List<Association> checked =
                    peers.stream().filter(Association::isChecked).toList();
            checks.startTick(checked.stream().filter(Association::isLate).count(), checked.size(), false);
            peers.forEach(Association::tick);
            reconnects.tick(peers.size()).forEach(Runnable::run);
            runOn(node, tickNanos, this::tick);
        }
    }

    /** The state that one node keeps about one peer, and the part of {@code ConnectionMonitor} that uses it. */
    private final class Association {
        final SimulatedDowningNode from;
        final SimulatedDowningNode to;
        final OutboundStream control;
        final OutboundStream messages;
        final Monitor monitor;
        boolean hasEverHeard;
        boolean hasAnswered;
        boolean wasHeard;
        final RequestPace pace = new RequestPace();

        Association(SimulatedDowningNode from, SimulatedDowningNode to) {
            this.from = from;
            this.to = to;
            this.control = new OutboundStream(from, to, true);
            this.messages = new OutboundStream(from, to, false);
            this.monitor = monitors.computeIfAbsent(from, Monitor::new);
            monitor.peers.add(this);
        }

        OutboundStream stream(boolean isControl) {
            return isControl ? control : messages;
        }

        void receive(boolean isControl, Message message, Stamp stamp) {
            OutboundStream stream = stream(isControl);
            stream.received = Math.max(stream.received, stamp.number());
            boolean hasProgress =
                    stamp.controlReceived() > control.acknowledged || stamp.messagesReceived() > messages.acknowledged;
            control.acknowledged = Math.max(control.acknowledged, stamp.controlReceived());
            messages.acknowledged = Math.max(messages.acknowledged, stamp.messagesReceived());
            if (hasProgress && disabledRules.contains(Rule.OWN_EVIDENCE)) {
                control.sentAtAnyProgress = control.sent;
                messages.sentAtAnyProgress = messages.sent;
            }
            hasEverHeard = true;
            if (!wasHeard) {
                wasHeard = true;
                monitor.reconnects.onHeard(to).forEach(Runnable::run);
            }
            hasAnswered |= message.kind() == Kind.ANSWER;
            if (message.kind() == Kind.REQUEST) {
                stream.send(new Message(Kind.ANSWER, null));
            } else if (message.frame() != null) {
                world.network.deliver(to.name, from.name, message.frame());
            }
        }

        boolean isChecked() {
            return hasEverHeard && !monitor.reconnects.isHolding(to);
        }

        boolean isLate() {
            return control.progress.isLate() || messages.progress.isLate();
        }

        private void tick() {
            if (isChecked() && !disabledRules.contains(Rule.REPLACE)) {
                RequestPace.Requests requests = pace.tick(check(control), check(messages), hasAnswered, monitor.checks);
                if (requests.isOnControl()) {
                    control.send(new Message(Kind.REQUEST, null));
                }
                if (requests.isOnMessages()) {
                    messages.send(new Message(Kind.REQUEST, null));
                }
            }
            hasAnswered = false;
            wasHeard = false;
        }

        private ConnectionProgress.Action check(OutboundStream stream) {
            int acknowledged = Math.max(stream.acknowledged, stream.sentAtAnyProgress);
            ConnectionProgress.Action action =
                    stream.progress.tick(stream.sent, acknowledged, 0, hasAnswered, monitor.checks);
            if (action == ConnectionProgress.Action.REPLACE) {
                onReplaced.accept(stream);
                stream.replace();
            }
            return action;
        }
    }

    /** The control stream or the message stream from one node to another. */
    final class OutboundStream {
        final SimulatedDowningNode from;
        final SimulatedDowningNode to;
        final boolean isControl;
        private final ConnectionProgress progress;
        private final Queue<Message> queue = new ArrayDeque<>();
        private @Nullable TcpConnectionModel connection;
        private int sent;
        private int acknowledged;
        /** The highest number that has arrived on the peer's stream of the same kind. */
        private int received;
        /** Stays 0 unless {@link Rule#OWN_EVIDENCE} is disabled. */
        private int sentAtAnyProgress;

        private int restarts;
        private long restartNanos;

        /** The time at which the latest message that has reached the peer left the queue. */
        long lastDeliveredSendNanos;

        private OutboundStream(SimulatedDowningNode from, SimulatedDowningNode to, boolean isControl) {
            this.from = from;
            this.to = to;
            this.isControl = isControl;
            this.progress =
                    new ConnectionProgress(isControl, world.plan.settings().lease());
        }

        /** Resets the connection, unless it is dead and the reset therefore cannot arrive. */
        void reset() {
            if (connection != null && !connection.isDead()) {
                connection.dropDataInFlight();
                fail(connection);
            }
        }

        /** Kills the connection if it is established, and returns it. */
        Optional<TcpConnectionModel> kill() {
            Optional<TcpConnectionModel> victim =
                    Optional.ofNullable(connection).filter(TcpConnectionModel::isEstablished);
            victim.ifPresent(TcpConnectionModel::kill);
            return victim;
        }

        private void send(Message message) {
            queue.add(message);
            drainQueue();
        }

        private void drainQueue() {
            if (connection == null && !queue.isEmpty() && world.network.nowNanos() >= restartNanos) {
                connect(stamp(queue.remove()));
            }
            while (connection != null && connection.isEstablished() && !queue.isEmpty()) {
                connection.write(stamp(queue.remove()));
            }
        }

        private void connect(Runnable firstMessage) {
            TcpConnectionModel attempt = new TcpConnectionModel(world, from, to, random);
            connection = attempt;
            if (isControl) { // Production cannot observe the attempts of the message stream.
                progress.onConnecting(sent);
                association(from, to).pace.onConnecting();
            }
            Association own = association(from, to);
            Runnable start = () -> start(attempt, firstMessage);
            (own.hasEverHeard ? own.monitor.reconnects.onAttempt(to, start) : List.of(start)).forEach(Runnable::run);
        }

        private void start(TcpConnectionModel attempt, Runnable firstMessage) {
            if (attempt.isClosed()) {
                return;
            }
            attempt.connect(
                    () -> {
                        attempt.write(firstMessage);
                        runOn(from, 0, this::drainQueue);
                    },
                    () -> fail(attempt));
            runOn(from, CONNECT_TIMEOUT_NANOS, () -> {
                if (!attempt.isEstablished()) {
                    fail(attempt);
                }
            });
        }

        /** Stamps a message, and returns the action that hands it to the peer. */
        private Runnable stamp(Message message) {
            Association own = association(from, to);
            Stamp stamp = new Stamp(
                    message.kind() == Kind.NUMBERED ? ++sent : sent, own.control.received, own.messages.received);
            long sendNanos = world.network.nowNanos();
            return () -> runOn(to, 0, () -> {
                lastDeliveredSendNanos = sendNanos;
                association(to, from).receive(isControl, message, stamp);
            });
        }

        /** The backoff doubles only if the failure follows a restart within the shortest backoff. */
        private void fail(TcpConnectionModel failed) {
            if (failed.isClosed()) {
                return;
            }
            restarts = world.network.nowNanos() - restartNanos > minBackoffNanos ? 0 : restarts;
            if (!isControl && restarts == MAX_MESSAGE_STREAM_RESTARTS) {
                discardStream();
            } else {
                long backoffNanos = minBackoffNanos * Math.min(1L << Math.min(restarts++, 3), MAX_BACKOFF_FACTOR);
                closeAndRestartAfter(backoffNanos + random.nextLong(backoffNanos / 10));
            }
        }

        /** As in {@code Artery.Link}, the control stream only loses its connection. */
        private void replace() {
            if (!isControl) {
                discardStream();
            } else if (connection != null) {
                fail(connection);
            }
        }

        private void discardStream() {
            queue.clear();
            restarts = 0;
            closeAndRestartAfter(0);
        }

        private void closeAndRestartAfter(long delayNanos) {
            if (connection != null) {
                connection.close();
                connection = null;
            }
            restartNanos = world.network.nowNanos() + delayNanos;
            runOn(from, delayNanos, this::drainQueue);
        }

        @Override
        public String toString() {
            return "the " + (isControl ? "control" : "message") + " connection from " + from.name + " to " + to.name;
        }
    }
}
