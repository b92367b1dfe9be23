package dev.muster.crdt;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** One node's replicated data and presence, as a node, an entity and the test kits offer them. Thread safe. */
public interface ReplicatedData extends Values {
    /** Returns the bounded counters, which never fall below zero. */
    BoundedCounters boundedCounters();

    /** Returns the presence of a topic; see {@link Crdts#presence}. */
    Presence presence(String topic);

    /** Returns one page of the top-level keys; see {@link Crdts#keys}. */
    List<String> keys(KeyKind kind, String prefix, String after, int limit);

    /** Waits until enough members have this node's writes; see {@link Crdts#flush}. */
    CompletionStage<Void> flush(Level level, Duration timeout);

    /** Waits until this node has what a session has seen; see {@link Crdts#catchUp(SessionToken, Duration)}. */
    CompletionStage<Void> catchUp(SessionToken token, Duration timeout);
}
