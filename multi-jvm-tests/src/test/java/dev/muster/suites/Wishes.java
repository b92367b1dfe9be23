package dev.muster.suites;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;

/** A wish list. This entity type does not exist in the first release. */
final class Wishes extends DurableEntity<Wishes, String> {
    record Add(String wish) implements Request<Wishes, String> {}

    Wishes() {
        super("");
        on(Add.class, add -> save(state() + add.wish()).thenReply(all -> all));
    }
}
