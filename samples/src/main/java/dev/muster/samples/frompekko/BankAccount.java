package dev.muster.samples.frompekko;

import dev.muster.sharding.Effect;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * The entity that replaces {@link PekkoAccount}.
 *
 * <p>It stores the position of the copy in the same write as the copied events, and accepts a batch only at that
 * position. A batch therefore takes effect once, however often and however late it is sent.
 */
public final class BankAccount extends EventSourcedEntity<BankAccount, BankAccount.State, BankAccount.Event> {
    /** Deposits a positive amount or withdraws a negative one, and replies with the new balance. */
    public record Change(long cents) implements Request<BankAccount, Long> {}

    /** Requests the state. */
    public record Get() implements Request<BankAccount, State> {}

    /**
     * Appends the events that replace Pekko's sequence numbers from {@code after + 1} to {@code upTo}, unless the copy
     * is at another position. Replies with the position.
     */
    public record Import(long after, long upTo, List<Event> events) implements Request<BankAccount, Long> {}

    /** The events that an account stores. */
    public sealed interface Event permits Changed, Restored, Copied {}

    /** The balance changed. A copied event keeps its original time in {@code at}. */
    public record Changed(long cents, Instant at) implements Event {}

    /** The balance of a Pekko snapshot, which stands in for events that Pekko has deleted. */
    public record Restored(long cents) implements Event {}

    /** Ends each copied batch. */
    public record Copied(long upTo) implements Event {}

    /**
     * The state of an account.
     *
     * @param cents the balance
     * @param copiedUpTo the last sequence number of Pekko's journal that the balance includes
     * @param hasOwnEvents whether the account has changed outside the copy
     */
    public record State(long cents, long copiedUpTo, boolean hasOwnEvents) {}

    /** Creates an empty account and registers its request handlers. */
    public BankAccount() {
        super(new State(0, 0, false));
        on(Change.class, change -> persist(new Changed(change.cents(), now())).thenReply(State::cents));
        on(Get.class, get -> reply(state()));
        on(Import.class, this::importBatch);
    }

    private Effect<Long> importBatch(Import batch) {
        if (batch.after() != state().copiedUpTo()) {
            return reply(state().copiedUpTo());
        }
        if (state().hasOwnEvents()) {
            return reject("both systems have written after event " + batch.after());
        }
        List<Event> events = new ArrayList<>(batch.events());
        events.add(new Copied(batch.upTo()));
        return persist(events.toArray(Event[]::new)).thenReply(State::copiedUpTo);
    }

    @Override
    protected State apply(State state, Event event) {
        if (event instanceof Changed changed) {
            return new State(state.cents() + changed.cents(), state.copiedUpTo(), true);
        } else if (event instanceof Restored restored) {
            return new State(restored.cents(), state.copiedUpTo(), true);
        }
        // Copied commits together with the events before it, so they do not count as the account's own.
        return new State(state.cents(), ((Copied) event).upTo(), false);
    }
}
