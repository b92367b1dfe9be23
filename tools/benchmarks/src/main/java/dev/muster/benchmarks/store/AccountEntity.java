package dev.muster.benchmarks.store;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** An entity that stores each sum that it gets. */
@Wire("Account")
public final class AccountEntity extends EventSourcedEntity<AccountEntity, Long, AccountEntity.Paid> {
    /** Those that have left memory since their node started. */
    static final Set<String> PASSIVATED_IDS = ConcurrentHashMap.newKeySet();

    /** What an account is asked. */
    public sealed interface Command<R> extends Request<AccountEntity, R> permits Pay, PayMany, Balance {}

    /** Stores one event. */
    public record Pay(long cents) implements Command<Long> {}

    /** Stores so many events at once. */
    public record PayMany(int events) implements Command<Long> {}

    /** Stores nothing. */
    public record Balance() implements Command<Long> {}

    /** What happened. */
    public record Paid(long cents) {}

    /** An empty one. */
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
