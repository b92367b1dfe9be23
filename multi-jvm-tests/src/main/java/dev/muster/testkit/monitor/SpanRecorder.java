package dev.muster.testkit.monitor;

import dev.muster.entities.foundation.observation.TurnObserver;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Records the {@link ActiveSpan} of one instance. It is apart from {@link NodeReporter}, which also has to load on a
 * Muster that has no {@link TurnObserver}. Thread safe.
 */
final class SpanRecorder extends TurnObserver {
    private final String type;
    private final String id;
    private final Consumer<Supplier<ActiveSpan>> onChanged;
    private long firstNanos;
    private long lastNanos;
    private boolean hasTurn;
    private boolean isChanged;

    private SpanRecorder(String type, String id, Consumer<Supplier<ActiveSpan>> onChanged) {
        this.type = type;
        this.id = id;
        this.onChanged = onChanged;
    }

    /**
     * Records every new instance in this JVM whose node has a matching address.
     *
     * @param onChanged gets the source of a span that has changed, and gets it again only after it has been read
     */
    static void install(Predicate<String> isObserved, Consumer<Supplier<ActiveSpan>> onChanged) {
        setFactory((address, type, id) -> isObserved.test(address) ? new SpanRecorder(type, id, onChanged) : null);
    }

    @Override
    public synchronized void onTurnPermitted(long beforeCheckNanos) {
        if (!hasTurn) {
            hasTurn = true;
            firstNanos = System.nanoTime();
        }
        lastNanos = beforeCheckNanos;
        if (!isChanged) {
            isChanged = true;
            onChanged.accept(this::takeSpan);
        }
    }

    private synchronized ActiveSpan takeSpan() {
        isChanged = false;
        return new ActiveSpan(type + " [" + id + "]", firstNanos, lastNanos);
    }
}
