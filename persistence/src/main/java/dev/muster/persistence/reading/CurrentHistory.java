package dev.muster.persistence.reading;

import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Holds the {@link History} of a node's store. The node sets it before it reads any event, and it changes only while all
 * nodes are stopped. Thread safe.
 */
public final class CurrentHistory implements Extension {
    private static final PerSystemExtensionId<CurrentHistory> ID =
            new PerSystemExtensionId<>(system -> new CurrentHistory());

    private volatile History history = History.ORIGINAL;

    private CurrentHistory() {}

    public static History of(ClassicActorSystemProvider system) {
        return ID.get(system).history;
    }

    public static void set(ClassicActorSystemProvider system, History history) {
        ID.get(system).history = history;
    }

    /** Returns a log whose offsets and events name their history. An application's own log is returned as it is. */
    public static EventLog qualify(ClassicActorSystemProvider system, EventLog log) {
        History history = of(system);
        return history.id() != 0 && log instanceof ConsumerLog own ? new QualifiedLog(history, own) : log;
    }

    private record QualifiedLog(History history, ConsumerLog log) implements ConsumerLog {
        @Override
        public Source<EntityEvent<Object>, NotUsed> events(String entityType, Slices slices, EventOffset after) {
            return open(after, start -> log.events(entityType, slices, start)).map(this::qualify);
        }

        @Override
        public Source<EntityEvent<Object>, NotUsed> stripe(
                String entityType, int stripe, int stripes, EventOffset after) {
            return open(after, start -> log.stripe(entityType, stripe, stripes, start))
                    .map(this::qualify);
        }

        @Override
        public Source<EntityEvent<Object>, NotUsed> follow(Selection selection, EventOffset after) {
            return open(after, start -> log.follow(selection, start)).map(this::qualify);
        }

        @Override
        public Source<List<EntityEvent<Object>>, NotUsed> followClosely(Selection selection, EventOffset after) {
            return open(after, start -> log.followClosely(selection, start))
                    .map(items -> items.stream().map(this::qualify).toList());
        }

        @Override
        public Duration stalledFor() {
            return log.stalledFor();
        }

        @Override
        public boolean repeatsEarlierItems() {
            return log.repeatsEarlierItems();
        }

        private <T> Source<T, NotUsed> open(EventOffset after, Function<EventOffset, Source<T, NotUsed>> read) {
            EventOffset start;
            try {
                start = history.resolve(after);
            } catch (IllegalArgumentException lost) {
                return Source.failed(lost);
            }
            return read.apply(start);
        }

        private EntityEvent<Object> qualify(EntityEvent<Object> event) {
            return history.qualify(event, log.repeatsEarlierItems());
        }
    }
}
