package dev.muster.testkit.history;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Checks that each receiver gets each sender's messages in order, without forbidden duplicates, and without losses that
 * the sender was not notified of.
 *
 * <p>This is Jepsen's {@code kafka} check for lost, duplicate and reordered messages, with one log per sender and
 * receiver. Arrivals are ordered by timestamp, so a receiver may move between nodes on the same machine.
 */
final class SenderOrderChecker {
    private static final String CHECK_NAME = "order per sender";

    private record SenderReceiver(String sender, String receiver) {
        @Override
        public String toString() {
            return "from " + sender + " to " + receiver;
        }
    }

    private final Delivery delivery;
    private final Findings findings = new Findings(CHECK_NAME);
    private final Map<SenderReceiver, List<Event.Delivered>> arrivals = new LinkedHashMap<>();
    private final Map<SenderReceiver, TreeMap<Long, RecordedCall>> sends = new LinkedHashMap<>();

    private SenderOrderChecker(Delivery delivery) {
        this.delivery = delivery;
    }

    static Verdict check(Transcript transcript, Delivery delivery) {
        SenderOrderChecker checker = new SenderOrderChecker(delivery);
        transcript.calls().forEach(checker::collectSend);
        for (Event.Delivered arrival : transcript.observations(Event.Delivered.class)) {
            SenderReceiver pair = new SenderReceiver(arrival.sender(), arrival.receiver());
            checker.sends.computeIfAbsent(pair, unused -> new TreeMap<>());
            checker.arrivals.computeIfAbsent(pair, unused -> new ArrayList<>()).add(arrival);
        }
        checker.sends.keySet().forEach(checker::checkPair);
        checker.findings.addExamined(checker.sends.size(), "pairs");
        return checker.findings.toVerdict();
    }

    private void collectSend(RecordedCall call) {
        if (call.operation() instanceof Operation.Send send) {
            SenderReceiver pair = new SenderReceiver(send.sender(), send.receiver());
            RecordedCall other =
                    sends.computeIfAbsent(pair, unused -> new TreeMap<>()).putIfAbsent(send.sequence(), call);
            if (other != null) {
                findings.markInconclusive("message " + send.sequence() + " " + pair
                        + " was sent by two calls, of which one may have arrived: " + other + " and " + call);
            }
        }
    }

    private void checkPair(SenderReceiver pair) {
        TreeSet<Long> arrived = new TreeSet<>();
        for (Event.Delivered arrival : arrivals.getOrDefault(pair, List.of())) {
            if (arrived.contains(arrival.sequence())) {
                checkDuplicate(pair, arrival);
            } else {
                checkOrder(pair, arrival, arrived);
                arrived.add(arrival.sequence());
            }
        }
        TreeMap<Long, RecordedCall> sent = sends.getOrDefault(pair, new TreeMap<>());
        if (sent.isEmpty()) {
            checkGaps(pair, arrived);
        } else {
            checkLostMessages(pair, sent, arrived);
            checkUnexpectedArrivals(pair, sent, arrived);
        }
    }

    private void checkDuplicate(SenderReceiver pair, Event.Delivered arrival) {
        if (delivery == Delivery.AT_MOST_ONCE) {
            findings.addViolation("duplicate: message " + arrival.sequence() + " " + pair + " arrived again at "
                    + arrival.atNanos() + " ns");
        }
    }

    private void checkOrder(SenderReceiver pair, Event.Delivered arrival, SortedSet<Long> arrived) {
        if (!arrived.isEmpty() && arrived.last() > arrival.sequence()) {
            findings.addViolation("out of order: message " + arrival.sequence() + " " + pair + " arrived at "
                    + arrival.atNanos() + " ns, after message " + arrived.last());
        }
    }

    /** Used when no sends were recorded. No failures were reported in that case, so every gap is a violation. */
    private void checkGaps(SenderReceiver pair, SortedSet<Long> arrived) {
        long expected = arrived.first();
        for (long sequence : arrived) {
            if (sequence > expected) {
                String missing = sequence == expected + 1 ? "message " + expected : expected + " to " + (sequence - 1);
                findings.addViolation("gap: " + missing + " " + pair + " never arrived, but message " + sequence
                        + " did, and no failure was reported");
            }
            expected = sequence + 1;
        }
    }

    private void checkLostMessages(SenderReceiver pair, SortedMap<Long, RecordedCall> sent, SortedSet<Long> arrived) {
        sent.forEach((sequence, call) -> {
            if (call.isOk() && !arrived.contains(sequence)) {
                findings.addViolation(
                        "lost: message " + sequence + " " + pair + " never arrived, but was acknowledged: " + call);
            }
        });
    }

    private void checkUnexpectedArrivals(
            SenderReceiver pair, SortedMap<Long, RecordedCall> sent, SortedSet<Long> arrived) {
        for (long sequence : arrived) {
            RecordedCall call = sent.get(sequence);
            if (call == null) {
                findings.addViolation("phantom: message " + sequence + " " + pair + " arrived, but was never sent");
            } else if (!call.mayHaveHappened()) {
                findings.addViolation(
                        "message " + sequence + " " + pair + " arrived, but was reported as failed: " + call);
            }
        }
    }
}
