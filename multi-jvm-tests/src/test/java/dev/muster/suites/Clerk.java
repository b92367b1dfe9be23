package dev.muster.suites;

import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Waiting;
import java.util.ArrayList;
import java.util.List;

/** Enters an id in its {@link Register}, in each of the ways that the guides describe. */
final class Clerk extends Entity<Clerk> {
    record Forward(String id) implements Request<Clerk, Void> {}

    record Buffer(String id) implements Request<Clerk, Void> {}

    record Await(String id) implements Request<Clerk, Void> {}

    record Pay(String id) implements Request<Clerk, String> {}

    record Charged(String id) implements Request<Clerk, Void> {}

    private final List<String> buffered = new ArrayList<>();
    private final Waiting<String> payers = new Waiting<>();

    Clerk() {
        on(Forward.class, forward -> {
            enter(forward.id());
            return done();
        });
        on(Buffer.class, buffer -> {
            buffered.add(buffer.id());
            return done();
        });
        on(Await.class, await -> {
            entity(Register.class, ShopLoad.registerOf(await.id())).await(new Register.Enter(await.id()));
            return done();
        });
        on(Pay.class, pay -> {
            pipeBlocking(() -> {
                RequestLedger.append(RequestLedger.Fact.CHARGED, pay.id());
                Thread.sleep(100);
                return new Charged(pay.id());
            });
            return replyLater(payers);
        });
        on(Charged.class, charged -> {
            enter(charged.id());
            payers.replyAll("paid");
            return done();
        });
    }

    @Override
    protected void onPassivate() {
        buffered.forEach(this::enter);
    }

    private void enter(String id) {
        entity(Register.class, ShopLoad.registerOf(id)).tell(new Register.Enter(id));
    }
}
