package dev.muster.entityapi.protocol;

import dev.muster.membership.marker.GuardedBy;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the entities of one type from deleting events that a release has kept a consumer from reading, and lists the
 * erasures whose events stay for that reason on this node (ADR 95). Thread safe.
 */
public final class DeletionHold {
    /** An erasure whose deletion has not been tried for this long has moved to another node. */
    private static final Duration EXPIRY = Duration.ofSeconds(90);

    private static final int MAX_LISTED = 10_000;
    private static final CompletableFuture<Optional<String>> ALLOWED =
            CompletableFuture.completedFuture(Optional.empty());

    private static final CompletableFuture<Boolean> NOT_HELD = CompletableFuture.completedFuture(false);

    private volatile @Nullable Readers readers;

    /** By entity id, in the order of their last attempts. */
    @GuardedBy("this")
    private final Map<String, WaitingErasure> waiting = new LinkedHashMap<>();

    /** The consumers of an entity type, and the clock of their node. */
    public interface Readers extends InstantSource {
        /** Returns why an entity must keep events up to a sequence number, if so. Fails if the store does. */
        CompletableFuture<Optional<String>> findReasonToKeep(String entityId, long toSequenceNr);
    }

    public record WaitingErasure(String entityId, Instant since, Instant triedAt, String reason, boolean isForced) {}

    boolean hasReaders() {
        return readers != null;
    }

    public void setReaders(Readers ofType) {
        readers = ofType;
    }

    /** Returns why the events up to a sequence number must not be deleted now, or empty if they may be. Never fails. */
    public CompletableFuture<Optional<String>> checkDeletion(String entityId, long toSequenceNr) {
        Readers current = readers;
        return current == null ? ALLOWED : ask(current, entityId, toSequenceNr).exceptionally(DeletionHold::reasonOf);
    }

    private static CompletableFuture<Optional<String>> ask(Readers current, String entityId, long toSequenceNr) {
        return ALLOWED.thenCompose(start -> current.findReasonToKeep(entityId, toSequenceNr));
    }

    /** Returns the reason to wait after a check has failed. */
    private static Optional<String> reasonOf(Throwable failure) {
        return Optional.of("its consumers could not be checked: " + failure);
    }

    /**
     * Is like {@link #checkDeletion} for all events of an erased entity. It lists the erasure for as long as they have to
     * stay, and lets those of a forced one go. Never fails.
     */
    public CompletableFuture<Boolean> holdsErasedEvents(String entityId) {
        Readers current = readers;
        if (current == null || isForced(entityId)) {
            return NOT_HELD;
        }
        return checkDeletion(entityId, Long.MAX_VALUE).thenApply(reason -> {
            reason.ifPresent(text -> recordAttempt(entityId, text, current.instant()));
            return reason.isPresent();
        });
    }

    public void onEventsDeleted(String entityId) {
        if (readers != null) {
            synchronized (this) {
                waiting.remove(entityId);
            }
        }
    }

    public synchronized List<WaitingErasure> listWaiting() {
        removeExpired();
        return List.copyOf(waiting.values());
    }

    /** Allows the next attempt of the waiting erasures whose entity ids match, and returns their number. */
    public synchronized int force(Predicate<String> entityIds) {
        List<WaitingErasure> selected = listWaiting().stream()
                .filter(erasure -> entityIds.test(erasure.entityId()))
                .toList();
        for (WaitingErasure erasure : selected) {
            waiting.put(
                    erasure.entityId(),
                    new WaitingErasure(erasure.entityId(), erasure.since(), erasure.triedAt(), erasure.reason(), true));
        }
        return selected.size();
    }

    private synchronized boolean isForced(String entityId) {
        removeExpired();
        WaitingErasure erasure = waiting.get(entityId);
        return erasure != null && erasure.isForced();
    }

    private synchronized void recordAttempt(String entityId, String reason, Instant now) {
        WaitingErasure earlier = waiting.remove(entityId);
        if (earlier != null) {
            waiting.put(entityId, new WaitingErasure(entityId, earlier.since(), now, reason, earlier.isForced()));
        } else if (waiting.size() < MAX_LISTED) {
            waiting.put(entityId, new WaitingErasure(entityId, now, now, reason, false));
        }
    }

    @GuardedBy("this")
    private void removeExpired() {
        Readers clock = readers;
        var oldest = waiting.values().iterator();
        while (clock != null
                && oldest.hasNext()
                && oldest.next().triedAt().plus(EXPIRY).isBefore(clock.instant())) {
            oldest.remove();
        }
    }
}
