package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Simulates {@link Programmable} entities for one test. Their outboxes hold {@value #OUTBOX_LIMIT} messages. */
record ProgrammableCluster(ClusterKit kit) implements AfterEachCallback {
    static final int OUTBOX_LIMIT = 1000;

    static ProgrammableCluster start(EntitySettings settings) {
        return start(settings, 1);
    }

    static ProgrammableCluster start(EntitySettings settings, int nodes) {
        return new ProgrammableCluster(ClusterKit.of(
                ClusterKit.application()
                        .settings(Map.of("muster.once.most", OUTBOX_LIMIT))
                        .entity(Programmable.class, Programmable::new, settings),
                nodes));
    }

    EntityRef<Programmable> entity(String id) {
        return kit.entity(Programmable.class, id);
    }

    void run(String id, Function<Programmable, Effect<Void>> script) {
        entity(id).await(Programmable.run(script));
    }

    List<String> notes(String id) {
        return entity(id).await(new Programmable.Notes());
    }

    void awaitNotes(String id, String... notes) {
        advanceUntil(() -> notes(id).equals(List.of(notes)));
    }

    void advanceUntil(BooleanSupplier condition) {
        Instant deadline = kit.now().plus(Duration.ofMinutes(1));
        while (!condition.getAsBoolean()) {
            assertThat(kit.now()).as("the time while waiting for the condition").isBefore(deadline);
            kit.advance(Duration.ofMillis(20));
        }
    }

    @Override
    public void afterEach(ExtensionContext context) {
        kit.close();
    }
}
