package dev.muster.suites;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.util.List;
import java.util.stream.Stream;

/** Stores the ids of the requests that took effect. The first release has only one event. */
final class Register extends EventSourcedEntity<Register, Register.Entries, Register.Event> {
    record Enter(String id) implements Request<Register, Void> {}

    record Read() implements Request<Register, Entries> {}

    record Entries(List<String> ids) {}

    sealed interface Event {}

    record Entered(String id) implements Event {}

    Register() {
        super(new Entries(List.of()));
        on(Enter.class, enter -> persist(new Entered(enter.id())).thenDone());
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
