package dev.muster.runtime.source;

import dev.muster.runtime.consumer.Sender;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.util.function.Predicate;

/** Stores the text of each payment as an event, and rejects those that begin with "rejected". */
public final class Wallet extends EventSourcedEntity<Wallet, Long, Wallet.Paid> {
    public record Pay(String text) implements Request<Wallet, Void> {}

    public record Count() implements Request<Wallet, Long> {}

    public record Paid(String text) {}

    public Wallet(Predicate<String> isBroken) {
        super(0L);
        on(Pay.class, pay -> {
            if (isBroken.test(id())) {
                throw new IllegalStateException("the wallet is broken");
            }
            return pay.text().startsWith("rejected")
                    ? reject("no funds")
                    : persist(new Paid(pay.text())).thenDone();
        });
        onQuery(Count.class, count -> reply(state()));
    }

    @Override
    protected Long apply(Long count, Paid paid) {
        return count + 1;
    }

    /** The function of a source. */
    public static void route(LogRecord record, Sender to) {
        if (record.text().startsWith("unreadable")) {
            throw new UnreadableRecord("not a payment");
        }
        to.send(Wallet.class, record.key(), new Pay(record.text()));
        if (record.text().startsWith("poison")) {
            throw new AssertionError("poison");
        }
    }
}
