package dev.muster.persistence.store;

import dev.muster.membership.Witness;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.reading.StoreReader;

/**
 * A database as one actor system uses it. Everything that Muster stores goes through this interface, and the Pekko
 * Persistence plugins are adapters to it. Obtain it from {@link OpenStores}. Its {@link EventLog} is named in the
 * journal's settings, because applications can replace it or turn it off.
 *
 * <p>A store is thread safe, and apart from {@link #close} and the calls of a {@link StoreReader}, nothing blocks.
 * Futures may complete on the store's own threads, so their callbacks must not block either.
 */
public interface Store extends AutoCloseable {
    /** Returns a new handle on the events of a persistence id. It holds no fence yet, and needs no closing. */
    EntityJournal journalOf(String persistenceId);

    Snapshots snapshots();

    States states();

    /** Opens a reader for one task; the caller closes it. */
    StoreReader openReader();

    /** Returns the access to a cluster's membership record, which is usable until the actor system terminates. */
    Witness witness(String clusterName);

    @Override
    void close();
}
