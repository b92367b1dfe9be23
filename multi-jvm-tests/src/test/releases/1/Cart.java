package dev.muster.suites;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** A shopping cart, as the first release defined it. */
final class Cart extends EventSourcedEntity<Cart, Cart.Content, Cart.Changed> {
    sealed interface Command<R> extends Request<Cart, R> permits Put {}

    record Put(int pieces) implements Command<Long> {}

    sealed interface Changed permits WasPut {}

    record WasPut(int pieces) implements Changed {}

    record Content(long pieces, int changes) {}

    Cart() {
        super(new Content(0, 0));
        on(Put.class, put -> persist(new WasPut(put.pieces())).thenReply(Content::pieces));
    }

    @Override
    protected Content apply(Content content, Changed change) {
        return new Content(content.pieces() + ((WasPut) change).pieces(), content.changes() + 1);
    }
}
