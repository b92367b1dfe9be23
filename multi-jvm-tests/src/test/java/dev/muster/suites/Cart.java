package dev.muster.suites;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;

/**
 * A shopping cart. Compared with the first release, {@code src/test/releases/1}, it has two more requests, one more
 * event, a new version of the first event, and a state with one component removed and one added.
 */
final class Cart extends EventSourcedEntity<Cart, Cart.Content, Cart.Changed> {
    sealed interface Command<R> extends Request<Cart, R> permits Put, Describe, Take {}

    record Put(int pieces) implements Command<Long> {}

    /** A read-only request. */
    record Describe() implements Command<String> {}

    /** Stores an event that the first release cannot read. */
    record Take(int pieces) implements Command<Long> {}

    sealed interface Changed permits WasPut, WasTaken {}

    @Wire(version = 2)
    record WasPut(long grams) implements Changed {}

    @Wire("WasPut")
    record FirstPut(int pieces) {}

    record WasTaken(long grams) implements Changed {}

    record Content(long pieces, long taken) {}

    private static final long GRAMS = 250;

    Cart() {
        super(new Content(0, 0));
        upcast(FirstPut.class, first -> new WasPut(first.pieces() * GRAMS));
        downcast(WasPut.class, FirstPut.class, put -> new FirstPut((int) (put.grams() / GRAMS)));
        on(Put.class, put -> persist(new WasPut(put.pieces() * GRAMS)).thenReply(Content::pieces));
        on(Describe.class, describe -> reply(state().pieces() + " pieces"));
        on(Take.class, take -> persist(new WasTaken(take.pieces() * GRAMS)).thenReply(Content::pieces));
    }

    @Override
    protected Content apply(Content content, Changed change) {
        if (change instanceof WasTaken taken) {
            long pieces = taken.grams() / GRAMS;
            return new Content(content.pieces() - pieces, content.taken() + pieces);
        }
        return new Content(content.pieces() + ((WasPut) change).grams() / GRAMS, content.taken());
    }
}
