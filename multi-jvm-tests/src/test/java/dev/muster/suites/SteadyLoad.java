package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.suites.SteadyWorker.Mark;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Runs a {@link SteadyWorker} on each member, and checks their services while they keep working. */
final class SteadyLoad {
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(1);

    /** The test's view of a {@link SteadyWorker} in a node's JVM. */
    public interface Worker {
        /** Returns a mark for the present moment, or throws if the worker has failed. */
        Mark mark();

        Mark stop();

        /** Returns an example for each service that has not caught up with the marks on this node. */
        Map<String, String> findLagging(List<Mark> running, List<Mark> stopped);

        List<SteadyTopics.Violation> takeTopicViolations();

        Set<SteadyTopics.Announcement> failedAnnouncements();
    }

    private final Cluster cluster;
    private final Map<ClusterNode, Worker> workers = new LinkedHashMap<>();
    private final List<Mark> stopped = new ArrayList<>();
    private final Map<String, Long> permittedGapsByTape = new HashMap<>();
    private final Set<SteadyTopics.Announcement> failedAnnouncements = new HashSet<>();
    private int workerCount;

    SteadyLoad(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Returns the nodes that have a worker. */
    List<ClusterNode> members() {
        return List.copyOf(workers.keySet());
    }

    void startOn(ClusterNode node) {
        String name = node.name() + "." + ++workerCount;
        workers.put(node, node.remote(Worker.class, member -> new SteadyWorker(member, name)));
    }

    /** Stops the node's worker without a flush. All that it has sent and written must still arrive. */
    void stopOn(ClusterNode node) {
        stopped.add(workers.get(node).stop());
        requireTopicsIntact(node, false);
        workers.remove(node);
    }

    /** Forgets the worker of a node that is about to die, and whose latest tells and writes may die with it. */
    void abandon(ClusterNode node) {
        workers.remove(node);
    }

    /**
     * Waits until every service on every member has completed work that began after this call. Returns the time at
     * which each service was last seen lagging.
     */
    Map<String, Duration> awaitRecovery(Duration timeout) {
        long beginNanos = System.nanoTime();
        requireNoEndedMember();
        List<Mark> running = workers.values().stream().map(Worker::mark).toList();
        Map<String, Duration> times = new TreeMap<>();
        cluster.await("every service has recovered", timeout, () -> {
            if (!findEndedMembers().isEmpty()) {
                return true;
            }
            Map<String, String> lagging = findLagging(running);
            lagging.keySet().forEach(service -> times.put(service, Duration.ofNanos(System.nanoTime() - beginNanos)));
            assertThat(lagging).as("lagging services").isEmpty();
            return true;
        });
        requireNoEndedMember();
        return times;
    }

    List<ClusterNode> findEndedMembers() {
        return members().stream()
                .filter(member -> member.isTerminated() || !member.isAlive())
                .toList();
    }

    private void requireNoEndedMember() {
        assertThat(findEndedMembers()).as("nodes that ended by themselves").isEmpty();
    }

    private Map<String, String> findLagging(List<Mark> running) {
        Map<String, String> lagging = new TreeMap<>();
        workers.forEach((node, worker) -> worker.findLagging(running, stopped)
                .forEach((service, example) -> lagging.put(service, "on " + node.name() + ", " + example)));
        Map<String, Tape.Heard> tapes = readTapes(READ_TIMEOUT);
        List<Mark> marks = new ArrayList<>(running);
        marks.addAll(stopped);
        for (String tape : SteadyWorker.TAPES) {
            Tape.Heard heard = tapes.get(tape);
            marks.stream()
                    .filter(mark -> heard == null || heard.last().getOrDefault(mark.worker(), 0L) < mark.round())
                    .forEach(mark -> lagging.put("tells", mark + " is not reached by " + tape + ": " + heard));
        }
        return lagging;
    }

    /** Returns the tapes that reply in time. */
    private Map<String, Tape.Heard> readTapes(Duration timeout) {
        return members().get(0).call(node -> {
            Map<String, CompletableFuture<Tape.Heard>> replies = new TreeMap<>();
            for (String tape : SteadyWorker.TAPES) {
                replies.put(
                        tape,
                        node.entity(Tape.class, tape)
                                .ask(new Tape.Read(), timeout)
                                .toCompletableFuture()
                                .exceptionally(failure -> null));
            }
            return replies.entrySet().stream()
                    .filter(reply -> reply.getValue().join() != null)
                    .collect(Collectors.toMap(
                            Map.Entry::getKey, reply -> reply.getValue().join()));
        });
    }

    /** Returns the tapes that the node hosts. */
    Set<String> findTapesOn(ClusterNode host) {
        String address = host.address();
        return host.call(node -> SteadyWorker.TAPES.stream()
                .filter(tape -> node.where(Tape.class, tape)
                        .toCompletableFuture()
                        .join()
                        .map(NodeId::address)
                        .equals(Optional.of(address)))
                .collect(Collectors.toSet()));
    }

    /** Asserts that no tell and no topic message has been lost, repeated or reordered. Call it after a recovery. */
    void requireNothingLost() {
        requireDelivered(Set.of(), false);
    }

    /**
     * Like {@link #requireNothingLost}, after the death of a node. The tapes that it hosted may have missed tells, and
     * the messages of its handlers may be lost.
     */
    void requireNothingLostAmongSurvivors(Set<String> tapesOfDeadNode) {
        requireDelivered(tapesOfDeadNode, true);
    }

    private void requireDelivered(Set<String> tapesOfDeadNode, boolean hasNodeDied) {
        Map<String, Tape.Heard> tapes = readTapes(LedgerRequests.PATIENTLY);
        assertThat(tapes).containsOnlyKeys(SteadyWorker.TAPES);
        tapesOfDeadNode.forEach(
                tape -> permittedGapsByTape.put(tape, tapes.get(tape).gaps()));
        tapes.forEach((tape, heard) -> {
            assertThat(heard.repeats())
                    .as("repeated or reordered tells at %s", tape)
                    .isZero();
            assertThat(heard.gaps() - permittedGapsByTape.getOrDefault(tape, 0L))
                    .as("gaps in the tells between living nodes at %s", tape)
                    .isZero();
        });
        members().forEach(node -> requireTopicsIntact(node, hasNodeDied));
    }

    private void requireTopicsIntact(ClusterNode node, boolean hasNodeDied) {
        List<SteadyTopics.Violation> violations = workers.get(node).takeTopicViolations();
        workers.values().forEach(worker -> failedAnnouncements.addAll(worker.failedAnnouncements()));
        assertThat(violations)
                .filteredOn(violation -> violation.missing() == null
                        || !(hasNodeDied || failedAnnouncements.contains(violation.missing())))
                .as("topics on %s", node)
                .isEmpty();
    }
}
