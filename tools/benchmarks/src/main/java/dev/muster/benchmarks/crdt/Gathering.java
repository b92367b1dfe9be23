package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.process.Words;
import java.io.IOException;
import java.util.List;

/**
 * Presence on three nodes, which only Muster has: how soon both others are told of who joins on one, and how long it takes to list a crowd.
 *
 * @param seconds for how long people join while it is timed, {@link #PER_SECOND} a second
 * @param crowd how many are there when they are listed
 */
record Gathering(int seconds, int crowd) implements Trial {
    private static final int NODES = 3;
    private static final int PER_SECOND = 20;
    private static final int LIMIT_SECONDS = 60;

    @Override
    public void run(Subject subject, Sheet sheet) throws IOException, InterruptedException {
        if (subject != Subject.MUSTER) {
            return;
        }
        try (Replicas nodes =
                Replicas.start(PresenceNode.class, Words.none(), NODES).join(NODES)) {
            Words order = Words.none()
                    .with("count", seconds * PER_SECOND)
                    .with("rate", PER_SECOND)
                    .with("limit", LIMIT_SECONDS);
            nodes.say(1, "meet", order);
            nodes.say(2, "meet", order);
            nodes.say(0, "enter", order);
            double[] millis = Times.delays(nodes.answer(0), List.of(nodes.answer(1), nodes.answer(2)));
            sheet.add("B11 joins", "visible ms, p50", subject.label(), Percentile.of(millis, 0.5));
            sheet.add("B11 joins", "visible ms, p99", subject.label(), Percentile.of(millis, 0.99));
            nodes.ask(0, "crowd", Words.none().with("count", crowd));
            Words list = Words.none().with("count", crowd).with("limit", LIMIT_SECONDS);
            sheet.add(
                    "B11 " + crowd + " present",
                    "ms to list them",
                    subject.label(),
                    nodes.ask(1, "list", list).value("millis"));
        }
    }
}
