package dev.muster.runtime.source;

import dev.muster.entities.behavior.OutboxController;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.util.List;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Stores which partitions a source has and whether it is paused. Each change reaches the {@link SourcePartition}s through
 * the outbox, so a crash cannot apply a start, a pause or a reset to only some of them.
 */
@Wire("muster-source")
public final class SourceEntity extends DurableEntity<SourceEntity, SourceEntity.State> implements OutboxController {
    private static final Logger LOG = OneLineLogger.of(Sources.class);

    private IntSupplier unansweredCount = () -> 0;

    /** A source without partitions has not started. */
    public record State(List<String> partitions, boolean isPaused) {}

    public record Place(String partition, String position) {}

    /** Adds partitions, unless others were added since the caller read the state. Replies with all partitions. */
    public record Add(int knownCount, List<Place> places) implements Request<SourceEntity, List<String>> {}

    public record SetPaused(boolean isPaused) implements Request<SourceEntity, Void> {}

    /** Replaces the partitions and positions of a paused source. A recreated log may have fewer partitions. */
    public record Reset(List<Place> places) implements Request<SourceEntity, Void> {}

    public record Describe() implements Request<SourceEntity, Description> {}

    /** A source is steady once every partition has stored the latest change. */
    public record Description(List<String> partitions, boolean isPaused, boolean isSteady) {}

    SourceEntity() {
        super(new State(List.of(), false));
        on(Add.class, this::add);
        on(SetPaused.class, set -> {
            Persisted<State> write = save(new State(state().partitions(), set.isPaused()));
            state().partitions().forEach(partition -> steer(write, partition, Optional.empty(), set.isPaused()));
            return write.thenDone();
        });
        on(Reset.class, this::reset);
        onQuery(
                Describe.class,
                describe -> reply(
                        new Description(state().partitions(), state().isPaused(), unansweredCount.getAsInt() == 0)));
    }

    private Effect<List<String>> add(Add add) {
        if (add.knownCount() != state().partitions().size()) {
            return reply(state().partitions());
        }
        return place(state().partitions(), add.places())
                .thenRun(saved -> {
                    if (add.knownCount() > 0) {
                        LOG.warn(
                                "The log of the source [{}] has grown from {} to {} partitions. Records whose key has"
                                        + " moved to another partition may overtake older ones",
                                id(),
                                add.knownCount(),
                                saved.partitions().size());
                    }
                })
                .thenReply(State::partitions);
    }

    private Effect<Void> reset(Reset reset) {
        if (!state().isPaused()) {
            return reject("it was resumed in the meantime");
        }
        Persisted<State> write = place(List.of(), reset.places());
        state().partitions().stream()
                .filter(old -> reset.places().stream().map(Place::partition).noneMatch(old::equals))
                .forEach(removed -> steer(write, removed, Optional.of(""), true));
        return write.thenRun(saved -> LOG.warn("An operator has reset the source [{}] to {}", id(), reset.places()))
                .thenDone();
    }

    private Persisted<State> place(List<String> kept, List<Place> places) {
        List<String> all = Stream.concat(kept.stream(), places.stream().map(Place::partition))
                .toList();
        Persisted<State> write = save(new State(all, state().isPaused()));
        places.forEach(place -> steer(write, place.partition(), Optional.of(place.position()), state().isPaused()));
        return write;
    }

    private void steer(Persisted<State> write, String partition, Optional<String> position, boolean isPaused) {
        write.thenSend(
                entity(SourcePartition.class, SourcePartition.idOf(id(), partition)),
                new SourcePartition.Steer(position, isPaused));
    }

    @Override
    public void attachOutbox(IntSupplier count) {
        unansweredCount = count;
    }

    @Override
    public @Nullable String checkSuspension() {
        return null;
    }
}
