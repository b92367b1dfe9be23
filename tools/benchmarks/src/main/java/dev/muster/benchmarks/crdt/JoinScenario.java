package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Scenario B12, for Muster only: a third node joins two members that keep writing to a set from which every other
 * element was removed. Measures the time until the new node has the set, and the bytes that the join takes.
 *
 * <p>The join's bytes are all replication messages to and from the new node. They include the steady writes that it
 * receives. The members send the same writes to each other, so their mutual traffic is reported as an estimate of that
 * share. Counting continues until the traffic has subsided, because a member may still be sending data that the new
 * node already has.
 *
 * @param sizes the numbers of elements that are added before half of them are removed; each gets a new cluster
 * @param stepsPerSecond the rate of each member's {@link SteadyWriter}
 * @param limitSeconds the time limit of each wait
 */
record JoinScenario(List<Integer> sizes, int stepsPerSecond, int limitSeconds) implements CrdtScenario {
    private static final int FIRST_MEMBER = 0;
    private static final int SECOND_MEMBER = 1;
    private static final int JOINER = 2;

    /** Spans several garbage collections, so that the new node meets a set that has been in use for a while. */
    private static final Duration WRITES_BEFORE_JOIN = Duration.ofSeconds(3);

    private static final Duration QUIET_PERIOD = Duration.ofSeconds(2);

    /** More than the summaries of idle replicas take in one quiet period, and less than one round of repair. */
    private static final int MAX_QUIET_BYTES = 2000;

    @Override
    public void run(CrdtSubject subject, ResultSheet sheet) throws IOException, InterruptedException {
        if (subject != CrdtSubject.MUSTER) {
            return;
        }
        for (int size : sizes) {
            String cell = "B12 set of " + size + ", half removed";
            try (ReplicaCluster nodes = ReplicaCluster.start(JoinNode.class, NamedValues.empty(), JOINER + 1)
                    .join(JOINER)) {
                prefillAndStartWriting(nodes, size);
                measureJoin(nodes, size, cell, sheet);
            } catch (IllegalStateException failure) {
                sheet.addNote(cell + ": " + failure.getMessage());
                throw failure;
            }
        }
    }

    private void prefillAndStartWriting(ReplicaCluster nodes, int size) throws IOException, InterruptedException {
        nodes.ask(FIRST_MEMBER, "fill", NamedValues.empty().with("added", size));
        verify(nodes, SECOND_MEMBER, ExpectedSet.prefilled(size));
        for (int member = 0; member < JOINER; member++) {
            nodes.ask(
                    member, "start", NamedValues.empty().with("writer", member).with("rate", stepsPerSecond));
        }
        Thread.sleep(WRITES_BEFORE_JOIN.toMillis());
    }

    private void measureJoin(ReplicaCluster nodes, int size, String cell, ResultSheet sheet)
            throws IOException, InterruptedException {
        double memberBytesBefore = nodes.bytesBetween(FIRST_MEMBER, SECOND_MEMBER);
        long startNanos = System.nanoTime();
        nodes.join(JOINER + 1);
        double secondsUntilUp = (System.nanoTime() - startNanos) / 1e9;
        NamedValues arrival = nodes.ask(
                JOINER, "receive", NamedValues.empty().with("added", size).with("limit", limitSeconds));
        ExpectedSet expected =
                new ExpectedSet(size, List.of(stopWriting(nodes, FIRST_MEMBER), stopWriting(nodes, SECOND_MEMBER)));

        boolean hasArrived = Double.isFinite(arrival.getDouble("whole"));
        if (hasArrived) {
            verify(nodes, JOINER, expected);
        }
        boolean isFinished = hasArrived && awaitQuiet(nodes);
        double joinBytes = joinerBytes(nodes);
        double memberBytes = nodes.bytesBetween(FIRST_MEMBER, SECOND_MEMBER) - memberBytesBefore;
        double liveBytes = (double) expected.size() * CrdtTestData.ELEMENT_BYTES;

        String subject = CrdtSubject.MUSTER.label();
        sheet.add(cell, "kB to and from the new node", subject, joinBytes / 1e3);
        sheet.add(cell, "kB between the writing members", subject, memberBytes / 1e3);
        sheet.add(cell, "kB of live data", subject, liveBytes / 1e3);
        sheet.add(cell, "bytes sent/live", subject, isFinished ? joinBytes / liveBytes : Double.POSITIVE_INFINITY);
        sheet.add(cell, "seconds to the whole set", subject, secondsUntilUp + arrival.getDouble("whole"));
        sheet.add(cell, "seconds to readiness", subject, secondsUntilUp + arrival.getDouble("ready"));
        if (!hasArrived) {
            throw new IllegalStateException("The set did not reach the new node within " + limitSeconds
                    + " s; the node had " + arrival.getInt("size") + " elements instead of " + expected.size());
        }
        if (!isFinished) {
            throw new IllegalStateException(
                    "The new node's traffic did not subside within " + limitSeconds + " s after the last write");
        }
    }

    private static int stopWriting(ReplicaCluster nodes, int member) throws IOException, InterruptedException {
        return nodes.ask(member, "stop", NamedValues.empty()).getInt("steps");
    }

    private void verify(ReplicaCluster nodes, int node, ExpectedSet expected) throws IOException, InterruptedException {
        String steps = expected.writerSteps().stream().map(String::valueOf).collect(Collectors.joining(","));
        nodes.ask(
                node,
                "verify",
                NamedValues.empty()
                        .with("added", expected.added())
                        .with("steps", steps)
                        .with("limit", limitSeconds));
    }

    /** Returns whether the new node's traffic fell to that of an idle replica within the time limit. */
    private boolean awaitQuiet(ReplicaCluster nodes) throws IOException, InterruptedException {
        long deadlineNanos =
                System.nanoTime() + Duration.ofSeconds(limitSeconds).toNanos();
        do {
            double before = joinerBytes(nodes);
            Thread.sleep(QUIET_PERIOD.toMillis());
            if (joinerBytes(nodes) - before <= MAX_QUIET_BYTES) {
                return true;
            }
        } while (System.nanoTime() - deadlineNanos < 0);
        return false;
    }

    private static double joinerBytes(ReplicaCluster nodes) throws IOException, InterruptedException {
        return nodes.bytesBetween(JOINER, FIRST_MEMBER) + nodes.bytesBetween(JOINER, SECOND_MEMBER);
    }
}
