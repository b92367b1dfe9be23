package dev.muster.persistence.cassandra;

import dev.muster.persistence.cassandra.index.CassandraOffset;
import dev.muster.persistence.cassandra.index.EventIndex;
import dev.muster.persistence.cassandra.index.IndexFollower;
import dev.muster.persistence.reading.CurrentHistory;
import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.EventFeed;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ExtendedActorSystem;

/** The changes in Cassandra: those of journals from the event log, and those of states from the {@link StateIndex}. */
final class CassandraChangeLog implements ChangeLog {
    private final ExtendedActorSystem system;
    private final CassandraSession session;
    private final StoreClock clock;
    private final StateIndex stateIndex;
    private final CassandraStates states;

    CassandraChangeLog(ExtendedActorSystem system, StateIndex stateIndex, CassandraStates states) {
        this.system = system;
        this.session = CassandraSession.of(system);
        this.clock = StoreClock.of(system);
        this.stateIndex = stateIndex;
        this.states = states;
    }

    @Override
    public CompletableFuture<String> begin(String entityType, IdSource source) {
        return clock.whenMeasured().thenCompose(measured -> {
            if (source == IdSource.STATES) {
                return stateIndex
                        .registrations()
                        .register(entityType)
                        .thenCompose(registration -> findStartSecond(stateIndex.tables(), StateIndex.keyOf(entityType))
                                .thenApply(second -> new StateFeed.Offset(second, registration).text()));
            }
            EventFeed.requireLog(system);
            return findStartSecond(new EventIndexTables(session), entityType)
                    .thenCombine(
                            session.storeIdentity(),
                            (second, store) -> CurrentHistory.of(system)
                                    .qualify(new CassandraOffset(store.identity(), second, "", 0).toEventOffset())
                                    .text());
        });
    }

    @Override
    public Feed follow(String entityType, IdSource source, String offset) {
        if (source == IdSource.STATES) {
            return new StateFeed(entityType, offset, stateIndex, states, clock, session.executor());
        }
        return EventFeed.start(system, entityType, offset);
    }

    /** The entries expire by themselves. */
    @Override
    public CompletableFuture<?> prune(Set<String> followedTypes) {
        return stateIndex.registrations().retain(followedTypes);
    }

    /**
     * Returns a second from which the index has every write that is not visible yet. A write may be announced long
     * before it is stored. A live writer then announces it again, because the past seconds are closed here. For one that
     * dies, the start lies further back than a write takes.
     */
    private CompletableFuture<Long> findStartSecond(EventIndex index, String key) {
        long nowSecond = clock.millis() / 1000;
        return new IndexFollower(index, clock, key, Duration.ZERO)
                .nextReadableSeconds(Long.MAX_VALUE)
                .thenApply(closed -> nowSecond - WriterWait.MAX_WAIT.toSeconds());
    }
}
