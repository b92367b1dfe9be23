package dev.muster.entityapi.protocol;

import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.entityapi.schema.SchemaComparison;
import dev.muster.entityapi.schema.WriteRisks;
import dev.muster.membership.marker.GuardedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The members whose release cannot read everything that the release contract allows for one entity type. They were
 * admitted because no such value is stored, so none may be stored while they serve.
 *
 * <p>Such a member searches the store once {@link #isInForce} holds on all others. Each write is either counted before
 * the readers change, and so ends before that search, or is checked against the new readers. Thread safe.
 */
public final class NarrowerReaders {
    private volatile Period current = new Period(List.of(), new AtomicInteger());

    private volatile boolean mayLoseSnapshots;
    private volatile boolean hasDeletedEvents;

    /** The earlier periods that may have writes in flight. */
    @GuardedBy("this")
    private final List<Period> ended = new ArrayList<>();

    private final Predicate<EncodedValue> isExempt;

    /** @param isExempt selects the values that may be stored whoever serves */
    public NarrowerReaders(Predicate<EncodedValue> isExempt) {
        this.isExempt = isExempt;
    }

    private record Reader(WriteRisks risks, boolean isEventSourced, Set<String> namesAtRisk) {}

    private record Period(List<Reader> readers, AtomicInteger writesInFlight) {}

    /** Sets the schemas of the members of other releases. Those that can read everything are ignored. */
    public synchronized void update(EntitySchema own, List<EntitySchema> members) {
        List<Reader> readers = new ArrayList<>();
        for (EntitySchema member : members) {
            WriteRisks risks = new WriteRisks(own, member);
            Set<String> names = risks.avoidableNames();
            if (!names.isEmpty()) {
                readers.add(new Reader(risks, own.isEventSourced(), names));
            }
        }
        mayLoseSnapshots = members.stream()
                .anyMatch(member -> !new SchemaComparison(own, member, name -> false)
                        .findRisksInSnapshots()
                        .isEmpty());
        ended.add(current);
        current = new Period(readers, new AtomicInteger());
        removeFinishedPeriods();
    }

    /** Returns whether all writes that started before the last {@link #update} have ended. */
    public synchronized boolean isInForce() {
        removeFinishedPeriods();
        return ended.isEmpty();
    }

    @GuardedBy("this")
    private void removeFinishedPeriods() {
        ended.removeIf(period -> period.writesInFlight().get() == 0);
    }

    /** Notes that a release has deleted old events of the type, even if this one keeps them all. */
    public void onEventsDeleted() {
        hasDeletedEvents = true;
    }

    public boolean hasDeletedEvents() {
        return hasDeletedEvents;
    }

    /** Returns whether a member may be unable to read a snapshot of this release. */
    public boolean mayLoseSnapshots() {
        return mayLoseSnapshots;
    }

    boolean isEmpty() {
        return current.readers().isEmpty();
    }

    /** Describes the part of an event or state that one of the readers cannot read; empty if there is none. */
    Optional<String> findUnreadable(EncodedValue value) {
        return current.readers().stream()
                .filter(reader -> reader.namesAtRisk().contains(value.name()) && !isExempt.test(value))
                .flatMap(reader -> RolloutGuard.findUnreadable(reader.risks(), reader.isEventSourced(), value).stream())
                .findFirst();
    }

    /** Starts a write. It fails instead if a reader that cannot read its values was added after they were encoded. */
    public CompletableFuture<?> startWrite(
            Supplier<Stream<EncodedValue>> values, Supplier<CompletableFuture<?>> write) {
        AtomicInteger writesInFlight = enterCurrentPeriod();
        try {
            Optional<String> unreadable = isEmpty()
                    ? Optional.empty()
                    : values.get()
                            .flatMap(value -> findUnreadable(value).stream())
                            .findFirst();
            CompletableFuture<?> outcome = unreadable.isEmpty()
                    ? write.get()
                    : CompletableFuture.failedFuture(RolloutGuard.newMismatch(unreadable.get()));
            return outcome.whenComplete((result, failure) -> writesInFlight.decrementAndGet());
        } catch (RuntimeException | Error thrown) {
            writesInFlight.decrementAndGet();
            throw thrown;
        }
    }

    private AtomicInteger enterCurrentPeriod() {
        while (true) {
            AtomicInteger counter = current.writesInFlight();
            counter.incrementAndGet();
            if (counter == current.writesInFlight()) {
                return counter;
            }
            counter.decrementAndGet();
        }
    }
}
