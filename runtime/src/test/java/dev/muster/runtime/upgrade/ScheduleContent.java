package dev.muster.runtime.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.time.ZoneOffset;
import java.util.concurrent.atomic.AtomicInteger;

/** The progress of a schedule, whose occurrences are missed once the writer has stopped. Added by d7d4f6ee. */
final class ScheduleContent implements StoreContent {
    final AtomicInteger rings = new AtomicInteger();
    private final StoreDatabase database;

    ScheduleContent(StoreDatabase database) {
        this.database = database;
    }

    static final class Bell extends DurableEntity<Bell, Integer> {
        record Ring() implements Request<Bell, Void> {}

        Bell(AtomicInteger rings) {
            super(0);
            on(Ring.class, ring -> save(state() + 1).thenRun(rings::set).thenDone());
        }
    }

    @Override
    public void register(Node.Builder builder) {
        builder.entity(Bell.class, () -> new Bell(rings))
                .schedule("chime", "*/20 * * * *", ZoneOffset.UTC, Bell.class, "tower", new Bell.Ring());
    }

    @Override
    public void write(Node node) {
        await().atMost(PATIENCE).until(this::isProgressStored);
    }

    @Override
    public void cleanUp() {
        assertThat(rings)
                .as("the occurrences while the writer ran; run it again")
                .hasValue(0);
    }

    private boolean isProgressStored() {
        return database.states().stream()
                .anyMatch(state -> state.persistenceId().endsWith("chime"));
    }
}
