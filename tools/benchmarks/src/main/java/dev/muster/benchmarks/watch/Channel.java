package dev.muster.benchmarks.watch;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** One entity or topic as a node sees it, reduced to the operations that the benchmark needs. */
interface Channel {
    /** Sends a tick. The stage completes with the subject's acknowledgment, or immediately if it has none. */
    CompletionStage<?> publish(Tick tick);

    /** Subscribes each of the subscribers separately, until the node stops. */
    void subscribe(List<Consumer<Tick>> subscribers);

    /** Returns whether a tick that this node publishes passes through no other node on its way to a subscriber. */
    boolean isOwnedLocally();
}
