package dev.muster.suites;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/** An entity that sets a reminder. Its state lists how many milliseconds late each reminder fired. */
final class Sleeper extends EventSourcedEntity<Sleeper, List<Long>, Sleeper.Woken> {
    record Woken(long lateMillis) {}

    record Sleep(long untilMillis) implements Request<Sleeper, Void> {}

    record Wake(long dueMillis) implements Request<Sleeper, Void> {}

    record Late() implements Request<Sleeper, List<Long>> {}

    Sleeper() {
        super(List.of());
        on(
                Sleep.class,
                sleep -> persist()
                        .remindAt("wake", Instant.ofEpochMilli(sleep.untilMillis()), new Wake(sleep.untilMillis()))
                        .thenDone());
        on(
                Wake.class,
                wake -> persist(new Woken(now().toEpochMilli() - wake.dueMillis()))
                        .thenDone());
        on(Late.class, asked -> reply(state()));
    }

    @Override
    protected List<Long> apply(List<Long> woken, Woken event) {
        return Stream.concat(woken.stream(), Stream.of(event.lateMillis())).toList();
    }
}
