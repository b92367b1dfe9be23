package dev.muster.sharding.core.journal;

import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * Gives event-sourced entities access to their events and snapshots.
 *
 * <p>{@link PluginJournals} works with any Pekko Persistence plugin, at the cost of one actor per entity. A node whose
 * store needs no actors passes another implementation in a {@link JournalSetup}, and so does a simulation.
 */
public interface EntityJournals {
    /** Returns the implementation that an actor system uses. */
    static EntityJournals of(ClassicActorSystemProvider system) {
        return JournalSetup.journalsOf(system);
    }

    /** Opens the journal of a persistence id for one recovery and the writes that follow it. */
    JournalSession open(String persistenceId);
}
