package dev.muster.samples.demo;

import dev.muster.runtime.Node;
import dev.muster.samples.Counter;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/** Reads a few hundred counters in turn, so that the ring has entities to show. Not thread safe. */
final class BackgroundLoad {
    static final int ENTITIES = 300;

    private static final int ASKS_PER_TICK = 10;
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(3);

    private final Node node;
    private int next = ThreadLocalRandom.current().nextInt(ENTITIES);

    BackgroundLoad(Node node) {
        this.node = node;
    }

    /** Sends the next requests. Their replies do not matter, and some fail whenever a node does. */
    void tick() {
        for (int sent = 0; sent < ASKS_PER_TICK; sent++) {
            next = (next + 1) % ENTITIES;
            var unused = node.entity(Counter.class, "counter-" + next).ask(new Counter.Get(), ASK_TIMEOUT);
        }
    }
}
