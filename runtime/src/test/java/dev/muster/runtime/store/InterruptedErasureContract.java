package dev.muster.runtime.store;

import static dev.muster.runtime.store.Secrets.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.storage.ErasureEntries;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.runtime.Node;
import dev.muster.runtime.store.Secrets.Kind;
import dev.muster.runtime.store.StoreInterrupter.Interruption;
import dev.muster.runtime.store.StoreInterrupter.Mode;
import dev.muster.sharding.WriteFailed;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Interrupts an erasure at every point, on real nodes. Afterward, the entity is either whole or in no table of the
 * store, although no request has reached it. Each point has an entity of its own, so that one restart serves them all.
 */
abstract class InterruptedErasureContract {
    private final List<Attempt> attempts = new ArrayList<>();

    /** An erasure, and what has happened to it. */
    private record Attempt(Kind kind, String id, String interruption, boolean isAcknowledged) {}

    /** Points a node to this test's store. */
    abstract Node.Builder stored(Node.Builder node);

    /** Returns the values in all tables of the store, with bytes as ASCII text. */
    abstract String readAllTables() throws Exception;

    /** Returns a number of events of which three times as many take the store several statements to remove. */
    abstract int eventsPerLargeWrite();

    /** Makes the database reject all but so many of the statements that are still to come for an entity's erasure. */
    abstract void limitStatements(String persistenceId, int allowed) throws Exception;

    abstract void removeStatementLimits() throws Exception;

    @Test
    void an_erasure_that_is_interrupted_at_any_store_call_is_all_or_nothing() throws Exception {
        Secrets secrets = new Secrets(1);
        try (Node node = StoreInterrupter.install(node(secrets)).start()) {
            completeSweep(node);
            for (Kind kind : Kind.values()) {
                for (Mode mode : Mode.values()) {
                    interruptEachCall(node, secrets, kind, mode);
                }
            }
        }

        List<Attempt> erased = assertAllOrNothingAfterRestart(secrets);

        assertThat(kindsOf(attempts.stream()
                        .filter(attempt -> !erased.contains(attempt))
                        .toList()))
                .as("interrupted before the commit")
                .isEqualTo(kindsOf(attempts));
    }

    @Test
    void a_deletion_that_is_interrupted_between_any_two_statements_is_finished() throws Exception {
        Secrets secrets = new Secrets(eventsPerLargeWrite());
        try (Node node = StoreInterrupter.install(node(secrets)).start()) {
            completeSweep(node);
            boolean isAcknowledged = false;
            for (int allowed = 0; !isAcknowledged; allowed++) {
                String id = create(node, secrets, Kind.EVENT_SOURCED);
                limitStatements("Diary|" + id, allowed);
                isAcknowledged = tryErase(node, Kind.EVENT_SOURCED, id);
                attempts.add(new Attempt(Kind.EVENT_SOURCED, id, "after " + allowed + " statements", isAcknowledged));
            }
        }
        removeStatementLimits();
        String leftovers = readAllTables();

        List<Attempt> erased = assertAllOrNothingAfterRestart(secrets);

        assertThat(erased)
                .as("the erasures that the second node had to finish")
                .anyMatch(attempt -> leftovers.contains(Secrets.markerOf(attempt.id())));
    }

    @Test
    void request_contexts_survive_a_restart_but_not_an_erasure() {
        StoredContexts.assertKeptUntilErasure(this::stored, this::readAllTables);
    }

    /** Erases one entity after another, each with a later interruption, until an erasure has no call left for it. */
    private void interruptEachCall(Node node, Secrets secrets, Kind kind, Mode mode) {
        for (int callsBefore = 0; ; callsBefore++) {
            String id = create(node, secrets, kind);
            Interruption interruption = StoreInterrupter.of(node).interrupt(id, mode, callsBefore);
            boolean isAcknowledged = tryErase(node, kind, id);
            Optional<String> call = interruption.end();
            attempts.add(
                    new Attempt(kind, id, call.map(name -> mode + " at " + name).orElse("none"), isAcknowledged));
            if (call.isEmpty()) {
                assertThat(isAcknowledged)
                        .as("the undisturbed erasure of %s", id)
                        .isTrue();
                return;
            }
        }
    }

    /** Returns the attempts that have taken effect. */
    private List<Attempt> assertAllOrNothingAfterRestart(Secrets secrets) throws Exception {
        secrets.activatedLogbooks().clear();
        try (Node node = node(secrets).start()) {
            patiently().until(() -> attempts.stream().noneMatch(attempt -> hasErasedEvents(node, attempt)));
            Set<String> listed = Stream.of(Kind.values())
                    .flatMap(kind -> node.ids(kind.type()).stream())
                    .collect(Collectors.toSet());
            Map<Boolean, List<Attempt>> byListing =
                    attempts.stream().collect(Collectors.partitioningBy(attempt -> listed.contains(attempt.id())));
            List<Attempt> whole = byListing.get(true);
            List<Attempt> erased = byListing.get(false);

            patiently()
                    .untilAsserted(() -> assertThat(withMarkerInStore(erased)).isEmpty());
            patiently()
                    .until(
                            () -> NodeStore.open(node.system())
                                    .erasures()
                                    .listUnfinished(1)
                                    .join(),
                            List::isEmpty);

            assertThat(whole).noneMatch(Attempt::isAcknowledged);

            assertThat(kindsOf(erased.stream()
                            .filter(attempt -> !attempt.isAcknowledged())
                            .toList()))
                    .as("interrupted after the commit")
                    .isEqualTo(kindsOf(attempts));
            assertThat(whole).allMatch(attempt -> secrets.isWhole(node, attempt.kind(), attempt.id()));
            whole.forEach(attempt -> Secrets.erase(node, attempt.kind(), attempt.id()));
            assertThat(withMarkerInStore(attempts)).isEmpty();
            assertThat(erased)
                    .as("revived")
                    .noneMatch(attempt -> secrets.activatedLogbooks().contains(attempt.id()));
            return erased;
        }
    }

    /** Returns whether an erasure has committed, and still needs its wake-up to delete the events. */
    private static boolean hasErasedEvents(Node node, Attempt attempt) {
        AtomicBoolean isFound = new AtomicBoolean();
        try (StoreReader reader = NodeStore.open(node.system()).openReader()) {
            reader.replayToEnd(
                    attempt.kind().type().getSimpleName() + "|" + attempt.id(),
                    1,
                    entry -> isFound.compareAndSet(false, ErasureEntries.isErasure(entry.payload())));
        }
        return isFound.get();
    }

    private Node.Builder node(Secrets secrets) {
        return secrets.declare(stored(Node.named("secrets").shards(64)));
    }

    /** Keeps the weekly sweep from removing what the erasures have left. */
    private static void completeSweep(Node node) {
        DatabaseStore store = NodeStore.open(node.system());
        LeftoverSweep sweep = new LeftoverSweep(store.erasures(), store.states(), Clock.systemUTC());
        patiently().until(() -> sweep.step().join().compareTo(Duration.ofDays(1)) > 0);
    }

    private String create(Node node, Secrets secrets, Kind kind) {
        String id = "id-%03d".formatted(attempts.size());
        secrets.create(
                node,
                kind,
                id,
                text -> patiently().alias(text).until(() -> readAllTables().contains(text)));
        patiently().until(StoreInterrupter.of(node)::isIdle);
        return id;
    }

    private static boolean tryErase(Node node, Kind kind, String id) {
        try {
            Secrets.erase(node, kind, id);
            return true;
        } catch (WriteFailed interrupted) {
            return false;
        }
    }

    private List<Attempt> withMarkerInStore(List<Attempt> candidates) throws Exception {
        String contents = readAllTables();
        return candidates.stream()
                .filter(attempt -> contents.contains(Secrets.markerOf(attempt.id())))
                .toList();
    }

    private static Set<Kind> kindsOf(List<Attempt> some) {
        return some.stream().map(Attempt::kind).collect(Collectors.toSet());
    }
}
