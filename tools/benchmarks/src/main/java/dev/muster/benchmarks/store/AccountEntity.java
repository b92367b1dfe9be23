package dev.muster.benchmarks.store;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** An event-sourced entity that persists one event per payment. */
@Wire("Account")
public final class AccountEntity extends EventSourcedEntity<AccountEntity, Long, AccountEntity.Paid> {
    /** The ids of the accounts in this JVM that have been passivated and not activated again. */
    static final Set<String> PASSIVATED_IDS = ConcurrentHashMap.newKeySet();

    /** The requests that an account accepts. Each returns the balance. */
    public sealed interface Command<R> extends Request<AccountEntity, R> permits Pay, PayMany, Balance {}

    /** Persists one event. */
    public record Pay(long cents) implements Command<Long> {}

    /** Persists the given number of events in one write. */
    public record PayMany(int events) implements Command<Long> {}

    /** Returns the balance without persisting anything. */
    public record Balance() implements Command<Long> {}

    /** The event that records a payment. */
    public record Paid(long cents) {}

    /** Creates an account with a balance of zero. */
    public AccountEntity() {
        super(0L);
        on(Pay.class, pay -> persist(new Paid(pay.cents())).thenReply(balance -> balance));
        on(
                PayMany.class,
                pay -> persist(Collections.nCopies(pay.events(), new Paid(1)).toArray(Paid[]::new))
                        .thenReply(balance -> balance));
        on(Balance.class, ask -> reply(state()));
    }

    @Override
    protected Long apply(Long balance, Paid paid) {
        return balance + paid.cents();
    }

    @Override
    protected void onActivate() {
        PASSIVATED_IDS.remove(id());
    }

    @Override
    protected void onPassivate() {
        PASSIVATED_IDS.add(id());
    }
}
