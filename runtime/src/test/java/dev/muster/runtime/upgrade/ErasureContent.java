package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.ask;

import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** Entities whose erasure has finished, of which some have been written again. */
@SuppressWarnings("SameNameButDifferent") // Each entity type has its own requests.
final class ErasureContent implements StoreContent {
    static final class Tally extends EventSourcedEntity<Tally, Integer, Tally.Counted> {
        record Counted() {}

        /** Replies with the new count. */
        record Count() implements Request<Tally, Integer> {}

        record Erase() implements Request<Tally, Void> {}

        Tally() {
            super(0);
            on(Count.class, count -> persist(new Counted()).thenReply(total -> total));
            on(Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected Integer apply(Integer total, Counted event) {
            return total + 1;
        }
    }

    static final class Score extends DurableEntity<Score, Integer> {
        /** Replies with the new count. */
        record Count() implements Request<Score, Integer> {}

        record Erase() implements Request<Score, Void> {}

        Score() {
            super(0);
            on(Count.class, count -> save(state() + 1).thenReply(total -> total));
            on(Erase.class, erase -> forget().thenDone());
        }
    }

    @Override
    public void register(Node.Builder builder) {
        builder.entity(Tally.class, Tally::new, EntitySettings.defaults().withSnapshotEvery(10))
                .entity(Score.class, Score::new);
    }

    /** Each erased tally has had a snapshot, and on Cassandra two partitions. */
    @Override
    public void write(Node node) {
        for (String id : new String[] {"gone", "revived"}) {
            count(node, id, 25);
            ask(node, Tally.class, id, new Tally.Erase());
            ask(node, Score.class, id, new Score.Erase());
        }
        count(node, "revived", 2);
    }

    private static void count(Node node, String id, int times) {
        for (int counted = 0; counted < times; counted++) {
            ask(node, Tally.class, id, new Tally.Count());
            ask(node, Score.class, id, new Score.Count());
        }
    }
}
