package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * Asks neighbours what they have seen of shards, for those who cannot wait until a comparison tells. Who still wants to know after a loss puts
 * the question again. Their numbers are -1 to -256, by shard; those of reads are positive.
 */
final class Questions {
    /** No further neighbour is asked in a tick once so many are sent. */
    private static final int MOST_IN_A_TICK = 256;

    private Questions() {}

    /** Sends the open questions, to each neighbour at most once in an interval. */
    static void tick(long nowNanos, long intervalNanos, Collection<Neighbour> neighbours, List<Send> sends) {
        int most = sends.size() + MOST_IN_A_TICK;
        List<Neighbour> due = neighbours.stream()
                .filter(neighbour -> !neighbour.questions.isEmpty() && nowNanos - neighbour.questionsAtNanos >= 0)
                .sorted(Comparator.comparingLong(neighbour -> neighbour.questionsAtNanos - nowNanos))
                .toList();
        for (Neighbour neighbour : due) {
            if (sends.size() < most) {
                neighbour.questionsAtNanos = nowNanos + intervalNanos;
                neighbour.questions.stream()
                        .forEach(shard -> sends.add(new Send(neighbour.node, new Message.Ask(~shard, shard))));
                neighbour.questions.clear();
            }
        }
    }

    /** Takes the answer if it is to one of these questions. */
    static void told(Neighbour from, Message.Told told) {
        if (told.number() < 0 && told.number() >= -Key.SHARDS) {
            int shard = (int) ~told.number();
            CausalContext acknowledged = from.seen(shard);
            from.says(shard, told.context());
            from.hasSeen(shard, acknowledged);
            from.questions.clear(shard);
        }
    }
}
