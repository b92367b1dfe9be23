package dev.muster.suites;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.util.List;
import java.util.stream.Stream;

/** Stores the ids of the requests that took effect. This release adds an event, so some tells wait for the rollout. */
final class Register extends EventSourcedEntity<Register, Register.Entries, Register.Event> {
    record Enter(String id) implements Request<Register, Void> {}

    record Read() implements Request<Register, Entries> {}

    record Entries(List<String> ids) {}

    sealed interface Event {}

    record Entered(String id) implements Event {}

    record Stamped() implements Event {}

    Register() {
        super(new Entries(List.of()));
        on(
                Enter.class,
                enter -> enter.id().startsWith(ShopLoad.Kind.STAMP.name())
                        ? persist(new Entered(enter.id()), new Stamped()).thenDone()
                        : persist(new Entered(enter.id())).thenDone());
        on(Read.class, read -> reply(state()));
    }

    @Override
    protected Entries apply(Entries entries, Event event) {
        return event instanceof Entered entered
                ? new Entries(Stream.concat(entries.ids().stream(), Stream.of(entered.id()))
                        .toList())
                : entries;
    }
}
