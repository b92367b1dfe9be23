package dev.muster.suites.flood;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** A stored count of the entries that it has received. */
@SuppressWarnings("ArrayRecordComponent") // A payload only takes up space, and is never compared.
final class Register extends EventSourcedEntity<Register, Long, Register.Added> {
    record Added(int entries) {}

    record Enter() implements Request<Register, Long> {}

    /** Like {@link Enter}, but slow while the {@link Brake} is on. */
    record EnterSlowly(byte[] payload) implements Request<Register, Long> {}

    /** Sends an entry to another register through the outbox. */
    record Forward(String target, byte[] payload) implements Request<Register, Long> {}

    record Count() implements Request<Register, Long> {}

    Register() {
        super(0L);
        on(Enter.class, enter -> persist(new Added(1)).thenReply(count -> count));
        on(EnterSlowly.class, enter -> {
            Brake.apply();
            return persist(new Added(1)).thenReply(count -> count);
        });
        on(
                Forward.class,
                forward -> persist(new Added(0))
                        .thenSend(entity(Register.class, forward.target()), new EnterSlowly(forward.payload()))
                        .thenReply(count -> count));
        on(Count.class, count -> reply(state()));
    }

    @Override
    protected Long apply(Long count, Added added) {
        return count + added.entries();
    }
}
