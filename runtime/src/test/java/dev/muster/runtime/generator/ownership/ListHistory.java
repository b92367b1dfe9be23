package dev.muster.runtime.generator.ownership;

import java.util.Set;
import java.util.function.Consumer;

/** Checks that the replies of one list are linearizable. A write is acknowledged once any reply has contained it. */
final class ListHistory {
    private final String name;
    private final Findings findings;
    private Numbers acknowledged = Numbers.NONE;

    ListHistory(String name, Findings findings) {
        this.name = name;
        this.findings = findings;
    }

    /** Is called when a request begins, and returns the check of its reply. */
    Consumer<Numbers> begin() {
        Numbers before = acknowledged;
        return reply -> {
            findings.require(
                    reply.startsWith(before),
                    "A read must contain every write that was acknowledged before it began",
                    name,
                    reply,
                    before);
            findings.require(
                    reply.startsWith(acknowledged) || acknowledged.startsWith(reply),
                    "Two owners must not acknowledge different histories",
                    name,
                    reply,
                    acknowledged);
            findings.require(
                    Set.copyOf(reply.values()).size() == reply.values().size(),
                    "A write must take effect at most once",
                    name,
                    reply);
            if (reply.startsWith(acknowledged)) {
                acknowledged = reply;
            }
        };
    }
}
